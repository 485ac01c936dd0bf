/* SPDX-License-Identifier: MIT */
#include "cluster/transport/peer_sender.h"

#include <stdio.h>

#include "base/check.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "cluster/timeouts.h"

enum {
	/* The size limit of the send queue. It is more than can be in flight to a healthy peer: the
	 * largest frame, plus the frames that may follow it. */
	PENDING_BYTES_MAX = ARY_FRAME_BYTES_MAX + (32 << 20),
	/* The same limit with little memory, in caps. Flow control keeps the queue far below it. */
	PENDING_CAPS_MAX = 4,
};

/* Appends to FRAME the HELLO, the first frame of a connection. It has this node's name, and the
 * fields that the callback `put_hello` adds. If earlier frames for this peer were lost, also
 * appends ARY_FRAME_LOST and sets *TELLS_LOSS_OUT. */
static bool put_hello(struct ary_peer_sender *sender, struct ary_buf *frame, bool *tells_loss_out)
{
	const struct ary_peers_options *options = sender->options;
	const struct ary_peers_handler *handler = &options->handler;
	bool is_data = sender->channel == ARY_CHANNEL_DATA;
	size_t start;

	/* Clear `must_reconnect` before the HELLO frame is built. If the contents of HELLO change
	 * after this point, the flag is set again, and a new HELLO is sent. */
	ary_mutex_lock(&sender->lock);
	sender->must_reconnect = false;
	*tells_loss_out = is_data && sender->has_lost_frames;
	ary_mutex_unlock(&sender->lock);
	if (!ary_frame_begin(frame, is_data ? ARY_FRAME_HELLO : ARY_FRAME_CONTROL_HELLO, &start) ||
	    !ary_wire_put_text(frame, ary_bytes_of(options->names[options->self])) ||
	    !handler->put_hello(handler->context, sender->to, frame))
		return false;
	ary_frame_end(frame, start);
	return !*tells_loss_out || ary_wire_put_numbers(frame, ARY_FRAME_LOST, NULL, 0);
}

/* Drops the queued frames, and notes the loss. */
static void lose_pending_locked(struct ary_peer_sender *sender) ARY_REQUIRES(&sender->lock)
{
	sender->has_lost_frames = sender->has_lost_frames || sender->pending.size > 0;
	ary_outbox_clear(&sender->pending);
}

/* Connects and sends HELLO. After a failure, drops the queued frames and backs off. */
static void open_link(struct ary_peer_sender *sender)
{
	const struct ary_peers_options *options = sender->options;
	struct ary_link *link = NULL;
	struct ary_buf hello = {0};
	struct ary_error err;
	bool tells_loss = false;
	enum ary_status status = ary_link_connect(&sender->address, &options->keys,
						  ARY_CONNECT_TIMEOUT_MS, &link, &err);

	if (status == ARY_OK && (!put_hello(sender, &hello, &tells_loss) ||
				 ary_link_send(link, hello.data, hello.size, &err) != ARY_OK)) {
		ary_link_close(link);
		link = NULL;
	}
	ary_buf_release(&hello);
	ary_mutex_lock(&sender->lock);
	sender->link = link;
	sender->state = link != NULL ? ARY_SENDER_SENDING : ARY_SENDER_CONNECTING;
	sender->connection++;
	if (link == NULL)
		lose_pending_locked(sender);
	else if (tells_loss)
		sender->has_lost_frames = false;
	uint64_t pause_ms = ary_max_u64(sender->retry_ms, ARY_CONNECT_RETRY_MS);
	sender->retry_ms = link == NULL ? ary_min_u64(2 * pause_ms, ARY_CONNECT_RETRY_MS_MAX) : 0;
	if (link == NULL && !sender->is_paused)
		(void)ary_cond_wait_ms(&sender->changed, &sender->lock, pause_ms);
	ary_mutex_unlock(&sender->lock);
}

/* Closes the connection. If IS_BROKEN, frames may have been lost, and the queued frames are dropped
 * too. If the close is a planned reconnect instead, the queued frames wait for the next
 * connection. */
static void close_link(struct ary_peer_sender *sender, bool is_broken)
{
	const struct ary_peers_handler *handler = &sender->options->handler;

	ary_mutex_lock(&sender->lock);
	struct ary_link *link = sender->link;
	sender->link = NULL;
	sender->must_reconnect = false;
	sender->has_lost_frames = sender->has_lost_frames || is_broken;
	sender->state = is_broken || sender->is_paused ? ARY_SENDER_CONNECTING
						       : ARY_SENDER_RENEWING;
	if (sender->state != ARY_SENDER_RENEWING)
		lose_pending_locked(sender);
	ary_mutex_unlock(&sender->lock);
	ary_link_close(link);
	if (sender->channel == ARY_CHANNEL_DATA)
		handler->on_lost(handler->context, sender->to);
}

static bool must_close_locked(const struct ary_peer_sender *sender) ARY_REQUIRES(&sender->lock)
{
	return sender->must_reconnect || sender->is_paused;
}

static bool has_work_locked(const struct ary_peer_sender *sender) ARY_REQUIRES(&sender->lock)
{
	return sender->pending.size > 0 || ary_link_has_backlog(sender->link) ||
	       must_close_locked(sender);
}

/* Waits for queued frames, and moves them to FRAMES, which must be empty. Returns false if the
 * caller must close the connection after it has sent FRAMES. */
static bool take_pending(struct ary_peer_sender *sender, struct ary_outbox *frames)
{
	ary_mutex_lock(&sender->lock);
	sender->state = ARY_SENDER_WAITING;
	while (!has_work_locked(sender)) {
		if (!ary_cond_wait_ms(&sender->changed, &sender->lock, ARY_SENDER_POLL_MS))
			sender->must_reconnect = sender->must_reconnect ||
						 ary_link_is_closed(sender->link);
	}
	sender->state = ARY_SENDER_SENDING;
	struct ary_outbox empty = *frames;
	*frames = sender->pending;
	sender->pending = empty;
	bool goes_on = !must_close_locked(sender);
	ary_mutex_unlock(&sender->lock);
	return goes_on;
}

/* False: the sender is paused. The thread must then end, and not take the lock again. */
static bool may_connect(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	bool goes_on = !sender->is_paused;
	if (!goes_on) {
		lose_pending_locked(sender);
		ary_outbox_release(&sender->pending);
		sender->state = ARY_SENDER_ENDED;
		ary_cond_signal(&sender->changed);
	}
	ary_mutex_unlock(&sender->lock);
	return goes_on;
}

static void run_sender(void *context)
{
	struct ary_peer_sender *sender = context;
	struct ary_outbox frames = {0};
	struct ary_error err;

	while (sender->link != NULL || may_connect(sender)) {
		if (sender->link == NULL) {
			open_link(sender);
			continue;
		}
		bool goes_on = take_pending(sender, &frames);
		bool is_broken = ary_link_flush(sender->link, &err) != ARY_OK ||
				 ary_outbox_send(&frames, sender->link, &err) != ARY_OK ||
				 (!goes_on && ary_link_is_closed(sender->link));
		if (is_broken || !goes_on)
			close_link(sender, is_broken);
		ary_outbox_clear(&frames);
	}
	ary_outbox_release(&frames);
}

/* Whether PENDING takes another frame. A small one, such as an acknowledgement, may follow a shared
 * frame that exceeds the cap. */
static bool has_room(const struct ary_outbox *pending, bool is_large)
{
	size_t bytes = is_large ? pending->size : pending->bytes.size;

	return pending->size < PENDING_BYTES_MAX &&
	       bytes / PENDING_CAPS_MAX < ary_memory_cap(ARY_MEMORY_PEERS);
}

bool ary_peer_sender_send(struct ary_peer_sender *sender, struct ary_bytes frames,
			  struct ary_shared_frames *shared)
{
	ary_mutex_lock(&sender->lock);
	bool is_taken = (sender->link != NULL || sender->state == ARY_SENDER_RENEWING) &&
			has_room(&sender->pending, shared != NULL) &&
			(shared != NULL ? ary_outbox_put_shared(&sender->pending, shared)
					: ary_outbox_put(&sender->pending, frames));
	if (is_taken)
		ary_cond_signal(&sender->changed);
	ary_mutex_unlock(&sender->lock);
	return is_taken;
}

bool ary_peer_sender_send_now(struct ary_peer_sender *sender, struct ary_bytes frames)
{
	ary_mutex_lock(&sender->lock);
	bool is_free = sender->state == ARY_SENDER_WAITING && !has_work_locked(sender);
	if (is_free) {
		ary_link_send_now(sender->link, frames.data, frames.size);
		if (ary_link_has_backlog(sender->link))
			ary_cond_signal(&sender->changed);
	}
	ary_mutex_unlock(&sender->lock);
	return is_free || ary_peer_sender_send(sender, frames, NULL);
}

void ary_peer_sender_note_loss(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	sender->has_lost_frames = true;
	sender->must_reconnect = true;
	ary_cond_signal(&sender->changed);
	ary_mutex_unlock(&sender->lock);
}

uint64_t ary_peer_sender_connection(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	uint64_t connection = sender->link != NULL ? sender->connection : 0;
	ary_mutex_unlock(&sender->lock);
	return connection;
}

bool ary_peer_sender_is_open(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	bool is_open = sender->link != NULL && !ary_link_is_closed(sender->link);
	if (sender->link != NULL && !is_open) {
		sender->must_reconnect = true;
		ary_cond_signal(&sender->changed);
	}
	ary_mutex_unlock(&sender->lock);
	return is_open;
}

uint64_t ary_peer_sender_rtt_ms(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	uint64_t rtt_ms = sender->link != NULL ? ary_link_rtt_ms(sender->link) : 0;
	ary_mutex_unlock(&sender->lock);
	return rtt_ms;
}

void ary_peer_sender_resend_hello(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	/* Reconnect even if a connect is in progress, because that connection's HELLO may have been
	 * built already. */
	sender->must_reconnect = true;
	ary_cond_signal(&sender->changed);
	ary_mutex_unlock(&sender->lock);
}

static enum ary_status start_thread_locked(struct ary_peer_sender *sender, struct ary_error *err)
	ARY_REQUIRES(&sender->lock)
{
	enum ary_status status =
		ary_thread_start(&sender->thread, "peer-out", run_sender, sender, err);

	sender->state = status == ARY_OK ? ARY_SENDER_CONNECTING : ARY_SENDER_ENDED;
	sender->retry_ms = 0;
	return status;
}

void ary_peer_sender_pause(struct ary_peer_sender *sender, bool is_paused)
{
	ary_mutex_lock(&sender->lock);
	if (sender->is_paused != is_paused) {
		sender->is_paused = is_paused;
		ary_cond_signal(&sender->changed);
	}
	if (sender->state == ARY_SENDER_ENDED)
		ary_thread_join(&sender->thread);
	/* If the thread cannot start, the peer is unreachable until the next call. */
	if (!is_paused && sender->state == ARY_SENDER_ENDED)
		(void)start_thread_locked(sender, NULL);
	ary_mutex_unlock(&sender->lock);
}

bool ary_peer_sender_is_idle(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	if (sender->state == ARY_SENDER_ENDED)
		ary_thread_join(&sender->thread);
	bool is_idle = sender->is_paused && sender->state == ARY_SENDER_ENDED;
	ary_mutex_unlock(&sender->lock);
	return is_idle;
}

void ary_peer_sender_check(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	if (sender->link == NULL)
		sender->retry_ms = 0;
	else if (ary_link_is_closed(sender->link))
		sender->must_reconnect = true;
	ary_cond_signal(&sender->changed);
	ary_mutex_unlock(&sender->lock);
}

void ary_peer_sender_init(struct ary_peer_sender *sender, const struct ary_peers_options *options,
			  size_t to, enum ary_channel channel)
{
	*sender = (struct ary_peer_sender){.options = options,
					   .to = to,
					   .channel = channel,
					   .is_paused = true};
	ary_mutex_init(&sender->lock);
	ary_cond_init(&sender->changed);
}

enum ary_status ary_peer_sender_start(struct ary_peer_sender *sender, const char *name,
				      const struct ary_address *address, struct ary_error *err)
{
	bool is_paused = sender->channel == ARY_CHANNEL_CONTROL;
	enum ary_status status = ARY_OK;

	ary_mutex_lock(&sender->lock);
	ARY_CHECK(!sender->thread.running);
	sender->address = *address;
	sender->has_lost_frames = false;
	if (!is_paused && sender->to != sender->options->self)
		status = start_thread_locked(sender, err);
	if (status == ARY_OK) {
		snprintf(sender->name, sizeof(sender->name), "%s", name);
		sender->is_paused = is_paused;
	}
	ary_mutex_unlock(&sender->lock);
	return status;
}

void ary_peer_sender_release(struct ary_peer_sender *sender)
{
	ary_mutex_lock(&sender->lock);
	sender->is_paused = true;
	ary_cond_signal(&sender->changed);
	/* Give the thread time to send the last replies to the peer. */
	while (sender->state != ARY_SENDER_ENDED &&
	       ary_cond_wait_ms(&sender->changed, &sender->lock, ARY_SENDER_LINGER_MS))
		continue;
	if (sender->link != NULL)
		ary_link_shutdown(sender->link);
	ary_mutex_unlock(&sender->lock);
	ary_thread_join(&sender->thread);
	ary_outbox_release(&sender->pending);
	ary_cond_release(&sender->changed);
	ary_mutex_release(&sender->lock);
}
