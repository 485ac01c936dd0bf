/* SPDX-License-Identifier: MIT */
#include "cluster/transport/peer_sender.h"

#include <stdio.h>

#include "base/number.h"

enum {
	/* More than all that may be on its way to a machine which takes it: the largest frame, and
	 * what may come behind it. */
	PENDING_BYTES_MAX = ARY_FRAME_BYTES_MAX + (32 << 20),
	OPEN_TIMEOUT_MS = 2000,
	/* After a failure the next attempt waits for so long, and then twice as long each time. */
	RETRY_MS = 50,
	RETRY_MS_MAX = 1000,
	/* While there is nothing to send, how often to look whether the other machine is there. */
	LOOK_MS = 200,
	/* At the end, another machine may take so long for the last frames. */
	FAREWELL_MS = 500,
};

/* Appends the frame with which a connection begins: the name of this machine, and what the handler
 * adds. *TELLS_LOSS_OUT: another frame says that replies may be lost. */
static bool put_hello(struct ary_peer_out *out, struct ary_buf *frame, bool *tells_loss_out)
{
	const struct ary_peers_options *options = out->options;
	const struct ary_peers_handler *handler = &options->handler;
	size_t start;

	/* If something changes from here on, this must be said again. */
	ary_mutex_lock(&out->lock);
	out->is_old = false;
	*tells_loss_out = out->has_lost;
	ary_mutex_unlock(&out->lock);
	if (!ary_frame_begin(frame, ARY_FRAME_HELLO, &start) ||
	    !ary_wire_put_text(frame, ary_bytes_of(options->names[options->self])) ||
	    !handler->greet(handler->context, out->to, frame))
		return false;
	ary_frame_end(frame, start);
	return !*tells_loss_out || ary_wire_put_numbers(frame, ARY_FRAME_LOST, NULL, 0);
}

/* What waits to be sent will never be. */
static void lose_pending_locked(struct ary_peer_out *out) ARY_REQUIRES(&out->lock)
{
	out->has_lost = out->has_lost || out->pending.size > 0;
	ary_outbox_clear(&out->pending);
}

/* Connects, and puts HELLO in front of what is sent next. */
static void open_link(struct ary_peer_out *out)
{
	const struct ary_peers_options *options = out->options;
	struct ary_link *link = NULL;
	struct ary_buf hello = {0};
	struct ary_error err;
	bool tells_loss = false;
	enum ary_status status = ary_link_connect(&out->address,
						  options->has_key ? &options->key : NULL,
						  OPEN_TIMEOUT_MS, &link, &err);

	if (status == ARY_OK && (!put_hello(out, &hello, &tells_loss) ||
				 ary_link_send(link, hello.data, hello.size, &err) != ARY_OK)) {
		ary_link_close(link);
		link = NULL;
	}
	ary_buf_release(&hello);
	ary_mutex_lock(&out->lock);
	out->link = link;
	out->connection++;
	if (link == NULL)
		lose_pending_locked(out);
	else if (tells_loss)
		out->has_lost = false;
	out->renews = false;
	uint64_t pause_ms = ary_max_u64(out->retry_ms, RETRY_MS);
	out->retry_ms = link == NULL ? ary_min_u64(2 * pause_ms, RETRY_MS_MAX) : 0;
	if (link == NULL && !out->stopping)
		(void)ary_cond_wait_ms(&out->changed, &out->lock, pause_ms);
	ary_mutex_unlock(&out->lock);
}

/* IS_BROKEN: frames may be lost. Otherwise those that come now wait for the next connection. */
static void close_link(struct ary_peer_out *out, bool is_broken)
{
	const struct ary_peers_handler *handler = &out->options->handler;

	ary_mutex_lock(&out->lock);
	struct ary_link *link = out->link;
	out->link = NULL;
	out->is_old = false;
	out->has_lost = out->has_lost || is_broken;
	out->renews = !is_broken && !out->rests && !out->stopping;
	if (!out->renews)
		lose_pending_locked(out);
	ary_mutex_unlock(&out->lock);
	ary_link_close(link);
	handler->lost(handler->context, out->to);
}

/* Waits for frames, and moves them to FRAMES, which are empty. False: then the connection must be
 * closed. */
static bool take_pending(struct ary_peer_out *out, struct ary_outbox *frames)
{
	ary_mutex_lock(&out->lock);
	while (out->pending.size == 0 && !out->is_old && !out->stopping) {
		if (!ary_cond_wait_ms(&out->changed, &out->lock, LOOK_MS))
			out->is_old = out->is_old || ary_link_has_ended(out->link);
	}
	struct ary_outbox empty = *frames;
	*frames = out->pending;
	out->pending = empty;
	bool goes_on = !out->is_old && !out->stopping;
	ary_mutex_unlock(&out->lock);
	return goes_on;
}

/* Waits until there is somebody to connect to. False: this machine stops. */
static bool may_connect(struct ary_peer_out *out)
{
	ary_mutex_lock(&out->lock);
	while (out->rests && !out->stopping)
		ary_cond_wait(&out->changed, &out->lock);
	bool goes_on = !out->stopping;
	ary_mutex_unlock(&out->lock);
	return goes_on;
}

static void run_sender(void *context)
{
	struct ary_peer_out *out = context;
	struct ary_outbox frames = {0};
	struct ary_error err;

	while (out->link != NULL || may_connect(out)) {
		if (out->link == NULL) {
			open_link(out);
			continue;
		}
		bool goes_on = take_pending(out, &frames);
		bool is_broken = ary_outbox_send(&frames, out->link, &err) != ARY_OK ||
				 (!goes_on && ary_link_has_ended(out->link));
		if (is_broken || !goes_on)
			close_link(out, is_broken);
		ary_outbox_clear(&frames);
	}
	ary_outbox_release(&frames);
	ary_mutex_lock(&out->lock);
	out->has_ended = true;
	ary_cond_signal(&out->changed);
	ary_mutex_unlock(&out->lock);
}

bool ary_peer_out_send(struct ary_peer_out *out, struct ary_bytes frames, struct ary_parcel *parcel)
{
	ary_mutex_lock(&out->lock);
	bool is_taken = (out->link != NULL || out->renews) &&
			out->pending.size < PENDING_BYTES_MAX &&
			(parcel != NULL ? ary_outbox_put_parcel(&out->pending, parcel)
					: ary_outbox_put(&out->pending, frames));
	if (is_taken)
		ary_cond_signal(&out->changed);
	ary_mutex_unlock(&out->lock);
	return is_taken;
}

void ary_peer_out_note_loss(struct ary_peer_out *out)
{
	ary_mutex_lock(&out->lock);
	out->has_lost = true;
	out->is_old = true;
	ary_cond_signal(&out->changed);
	ary_mutex_unlock(&out->lock);
}

uint64_t ary_peer_out_connection(struct ary_peer_out *out)
{
	ary_mutex_lock(&out->lock);
	uint64_t connection = out->link != NULL ? out->connection : 0;
	ary_mutex_unlock(&out->lock);
	return connection;
}

void ary_peer_out_greet_again(struct ary_peer_out *out)
{
	ary_mutex_lock(&out->lock);
	/* Also while it is being opened: the HELLO may be made already. */
	out->is_old = true;
	ary_cond_signal(&out->changed);
	ary_mutex_unlock(&out->lock);
}

void ary_peer_out_rest(struct ary_peer_out *out, bool rests)
{
	ary_mutex_lock(&out->lock);
	if (out->rests != rests) {
		out->rests = rests;
		out->is_old = rests && out->link != NULL;
		ary_cond_signal(&out->changed);
	}
	ary_mutex_unlock(&out->lock);
}

void ary_peer_out_check(struct ary_peer_out *out)
{
	ary_mutex_lock(&out->lock);
	if (out->link == NULL)
		out->retry_ms = 0;
	else if (ary_link_has_ended(out->link))
		out->is_old = true;
	ary_cond_signal(&out->changed);
	ary_mutex_unlock(&out->lock);
}

enum ary_status ary_peer_out_start(struct ary_peer_out *out,
				   const struct ary_peers_options *options, size_t to,
				   const char *name, const struct ary_address *address,
				   struct ary_error *err)
{
	out->options = options;
	out->to = to;
	out->address = *address;
	snprintf(out->name, sizeof(out->name), "%s", name);
	ary_mutex_init(&out->lock);
	ary_cond_init(&out->changed);
	if (to == options->self)
		return ARY_OK;
	enum ary_status status = ary_thread_start(&out->thread, "peer-out", run_sender, out, err);
	if (status != ARY_OK) {
		ary_cond_release(&out->changed);
		ary_mutex_release(&out->lock);
	}
	return status;
}

void ary_peer_out_stop(struct ary_peer_out *out)
{
	ary_mutex_lock(&out->lock);
	out->stopping = true;
	ary_cond_signal(&out->changed);
	/* The last replies to other machines are still to be sent. */
	while (out->thread.running && !out->has_ended &&
	       ary_cond_wait_ms(&out->changed, &out->lock, FAREWELL_MS))
		continue;
	if (out->link != NULL)
		ary_link_break(out->link);
	ary_mutex_unlock(&out->lock);
	ary_thread_join(&out->thread);
	ary_outbox_release(&out->pending);
	ary_cond_release(&out->changed);
	ary_mutex_release(&out->lock);
}
