/* SPDX-License-Identifier: MIT */
/* Sends text to watchers, and ends their connections. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/changes/feed.h"
#include "api/rate/rate.h"
#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/charge.h"
#include "base/memory/clients.h"
#include "base/memory/shortage.h"
#include "http/watch/watchers_private.h"
#include "net/buffers.h"
#include "net/socket.h"

/* Room for the size line of an HTTP chunk, which is filled in once the text is complete. */
enum { CHUNK_HEAD_BYTES = 18 };

/* How long a client may take to close its connection after the end of the reply. */
enum { CLOSE_MS = 5000 };

/* How soon a watcher that lacks room tries again. */
enum { RETRY_MS = 50 };

/* At most this many watchers have a wide socket pair (fit_pair). */
enum { WIDE_MAX = 2 };

/* ---- Frames ---- */

bool ary_watch_frame_begin(struct ary_buf *out)
{
	out->size = 0;
	if (!ary_buf_reserve(out, CHUNK_HEAD_BYTES))
		return false;
	out->size = CHUNK_HEAD_BYTES;
	return true;
}

bool ary_watch_frame_reserve(struct ary_buf *text, struct ary_topic_kind kind)
{
	return ary_buf_reserve(
		text, strlen("\r\n") + (kind.is_gzip ? ary_gzip_frame_overhead(text->size) : 0));
}

/* Turns the text of a frame into gzip. False: out of memory. */
static bool encode(struct ary_buf *text, const struct ary_watch_framing *framing,
		   struct ary_gzip_sum *sum_out)
{
	return ary_gzip_frame(text, CHUNK_HEAD_BYTES, framing->limits, sum_out) &&
	       (!framing->is_last ||
		ary_gzip_put_trailer(ary_gzip_sum_add(framing->sent_sum, *sum_out), text));
}

bool ary_watch_frame_end(struct ary_buf *text, const struct ary_watch_framing *framing,
			 struct ary_watch_frame *out)
{
	const bool is_chunked = framing->kind.is_chunked;
	struct ary_gzip_sum sum = {0};

	if (framing->kind.is_gzip && !encode(text, framing, &sum))
		return false;
	char head[CHUNK_HEAD_BYTES + 1];
	size_t text_bytes = text->size - CHUNK_HEAD_BYTES;
	size_t start = CHUNK_HEAD_BYTES;

	if (is_chunked && text_bytes > 0) {
		size_t head_bytes = (size_t)snprintf(head, sizeof(head), "%zx\r\n", text_bytes);

		if (!ary_buf_append(text, ary_bytes_of("\r\n")))
			return false;
		start -= head_bytes;
		memcpy(text->data + start, head, head_bytes);
	}
	if (is_chunked && framing->is_last && !ary_buf_append(text, ary_bytes_of("0\r\n\r\n")))
		return false;
	*out = (struct ary_watch_frame){
		.text = text,
		.bytes = {text->data + start, text->size - start},
		.gzip_sum = sum,
	};
	return true;
}

bool ary_watch_frame_head(struct ary_buf *head, struct ary_topic_kind kind,
			  struct ary_watch_frame *out)
{
	struct ary_buf body = {0};
	struct ary_gzip_sum sum = {0};
	bool fits = !kind.is_gzip || ary_gzip_put_header(&body);
	size_t start = body.size;

	if (fits && kind.are_events)
		fits = ary_buf_append(&body, ary_bytes_of(ARY_CHANGES_RETRY));
	if (fits && kind.is_gzip)
		fits = ary_gzip_frame(&body, start, (struct ary_gzip_limits){0}, &sum);
	if (fits && body.size > 0)
		fits = (!kind.is_chunked || ary_buf_printf(head, "%zx\r\n", body.size)) &&
		       ary_buf_append(head, ary_buf_view(&body)) &&
		       (!kind.is_chunked || ary_buf_append(head, ary_bytes_of("\r\n")));
	ary_buf_release(&body);
	if (fits)
		*out = (struct ary_watch_frame){head, ary_buf_view(head), .gzip_sum = sum};
	return fits;
}

static void unref_chunk(struct ary_watch_chunk *chunk)
{
	if (chunk == NULL || --chunk->refs > 0)
		return;
	ary_budget_give(chunk->flight_bytes, chunk->charged_bytes);
	ary_buf_release(&chunk->text);
	free(chunk);
}

void ary_watch_frame_release(struct ary_watch_frame *frame)
{
	unref_chunk(frame->chunk);
	frame->chunk = NULL;
}

/* Moves the text of FRAME into a reference-counted chunk, which blocked watchers share. Charges it
 * to the budget of bytes in flight. False: out of memory or budget. */
static bool make_chunk(struct ary_watchers *watchers, struct ary_watch_frame *frame)
{
	struct ary_budget *flight_bytes = watchers->options.flight_bytes;
	uint64_t bytes = frame->text->capacity;
	struct ary_watch_chunk *chunk;

	if (frame->chunk != NULL)
		return true;
	if (frame->has_priority)
		ary_budget_charge(flight_bytes, bytes);
	else if (!ary_charge_take(flight_bytes, bytes))
		return false;
	chunk = ary_try_alloc(sizeof(*chunk));
	if (chunk == NULL) {
		ary_budget_give(flight_bytes, bytes);
		return false;
	}
	*chunk = (struct ary_watch_chunk){1, *frame->text, flight_bytes, bytes};
	*frame->text = (struct ary_buf){0};
	frame->chunk = chunk;
	return true;
}

/* ---- Watchers ---- */

static void block(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	ary_watcher_move(watchers, watcher, ARY_WATCHER_BLOCKED);
	if (watcher->awaits_room)
		ary_timer_set(&watchers->timers, &watcher->timer, watchers->now_ms + RETRY_MS);
	/* A socket pair hides a slow client's progress. The TLS thread sees it, and has the same
	 * timeout. */
	else if (watchers->options.is_behind_tls)
		ary_timer_clear(&watchers->timers, &watcher->timer);
	else
		ary_timer_set(&watchers->timers, &watcher->timer,
			      watchers->now_ms + watchers->options.reply_timeout_ms);
}

/* With HTTPS, WATCHER sends into a socket pair, which holds one TLS record while memory is short.
 * Each record then waits for a turn of this thread and of the TLS thread. On a busy server, a
 * backup would hardly keep up with the writes. So a FRAME with priority widens the pair.
 *
 * The last frame narrows it again, because the pair outlives the watcher, which alone is
 * counted. */
static void fit_pair(struct ary_watchers *watchers, struct ary_watcher *watcher,
		     const struct ary_watch_frame *frame)
{
	if (watcher->is_last) {
		if (watcher->is_wide)
			ary_buffers_bound_pair(watcher->fd);
	} else if (frame->has_priority && !watcher->is_wide && watchers->wide_count < WIDE_MAX) {
		watcher->is_wide = ary_buffers_widen_pair(watcher->fd);
		watchers->wide_count += watcher->is_wide;
	}
}

/* Sends as many of BYTES as the socket takes, or none while the sockets have no room. False: the
 * connection is broken, and WATCHER is destroyed. */
static bool send_some(struct ary_watchers *watchers, struct ary_watcher *watcher,
		      struct ary_bytes bytes, size_t *sent_out)
{
	bool has_waited = watcher->awaits_room;

	*sent_out = 0;
	watcher->awaits_room = bytes.size > 0 && !ary_watcher_may_send(watcher);
	if (watcher->awaits_room)
		ary_watcher_note_starved(watchers, watcher);
	else if (has_waited)
		watcher->starved_ms = 0;
	if (bytes.size == 0 || watcher->awaits_room)
		return true;
	if (!ary_sender_send(&watcher->sender, watcher->fd, bytes, watchers->now_ms, sent_out)) {
		ary_watcher_destroy(watchers, watcher, false);
		return false;
	}
	ary_meter_note_sent(&watcher->meter, *sent_out);
	if (*sent_out > 0)
		watcher->sent_ms = watchers->now_ms;
	return true;
}

static enum ary_sent send_frame(struct ary_watchers *watchers, struct ary_watcher *watcher,
				struct ary_watch_frame *frame)
{
	struct ary_bytes bytes = frame->bytes;
	size_t sent;

	ARY_CHECK(!watcher->chunk);
	if (watchers->options.is_behind_tls)
		fit_pair(watchers, watcher, frame);
	if (!send_some(watchers, watcher, bytes, &sent))
		return ARY_SENT_GONE;
	if (sent == bytes.size)
		return ARY_SENT_ALL;
	/* A watcher that only awaits room keeps a shared frame. If it left that out, it would later
	 * read a chunk of its own. */
	bool may_skip = sent == 0 && frame->is_optional;
	bool has_chunk = (!may_skip || (watcher->awaits_room && frame->is_fanned_out)) &&
			 make_chunk(watchers, frame);

	if (!has_chunk && may_skip) {
		block(watchers, watcher);
		return ARY_SENT_NONE;
	}
	if (!has_chunk) {
		ary_shortage_note(ARY_SHORTAGE_EVICTION);
		ary_watcher_destroy(watchers, watcher, true);
		return ARY_SENT_GONE;
	}
	frame->chunk->refs++;
	watcher->chunk = frame->chunk;
	watcher->rest = (struct ary_bytes){bytes.data + sent, bytes.size - sent};
	block(watchers, watcher);
	return ARY_SENT_LATER;
}

enum ary_sent ary_watcher_send(struct ary_watchers *watchers, struct ary_watcher *watcher,
			       struct ary_watch_frame *frame)
{
	enum ary_sent sent = send_frame(watchers, watcher, frame);

	if (frame->gzip_sum.size > 0 && (sent == ARY_SENT_ALL || sent == ARY_SENT_LATER))
		watcher->gzip_sum = ary_gzip_sum_add(watcher->gzip_sum, frame->gzip_sum);
	return sent;
}

/* Sends more of WATCHER's buffered chunk. True: all of it is sent. False: WATCHER is still blocked,
 * or is destroyed. */
static bool send_rest(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	struct ary_bytes *rest = &watcher->rest;
	bool has_waited = watcher->awaits_room;
	size_t sent;

	if (watcher->chunk == NULL) {
		watcher->awaits_room = has_waited && !ary_watcher_may_send(watcher);
		if (watcher->awaits_room)
			block(watchers, watcher);
		return !watcher->awaits_room;
	}
	if (!send_some(watchers, watcher, *rest, &sent))
		return false;
	if (sent > 0 || has_waited || watcher->awaits_room)
		block(watchers, watcher);
	*rest = (struct ary_bytes){rest->data + sent, rest->size - sent};
	if (rest->size > 0)
		return false;
	unref_chunk(watcher->chunk);
	watcher->chunk = NULL;
	return true;
}

void ary_watcher_unblock(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	if (!send_rest(watchers, watcher))
		return;
	if (watcher->is_last)
		ary_watcher_finish(watchers, watcher);
	else
		ary_watcher_resume(watchers, watcher);
}

void ary_watcher_on_blocked(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	if (watcher->awaits_room &&
	    watchers->now_ms - watcher->starved_ms < watchers->options.reply_timeout_ms)
		ary_watcher_unblock(watchers, watcher);
	else
		ary_watcher_destroy(watchers, watcher, true);
}

static struct ary_watcher_list *list_of(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	switch (watcher->state) {
	case ARY_WATCHER_UNSYNCED:
		return &watchers->unsynced.levels[watcher->share.level];
	case ARY_WATCHER_SYNCED:
		return &watcher->topic->members;
	default:
		return &watchers->others;
	}
}

void ary_watcher_add(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	struct ary_watcher_list *list = list_of(watchers, watcher);

	if (watcher->state == ARY_WATCHER_UNSYNCED)
		ary_schedule_add(&watchers->unsynced, watcher, ary_visibility_seq(watchers->store));
	else
		TAILQ_INSERT_TAIL(list, watcher, link);
}

void ary_watcher_move(struct ary_watchers *watchers, struct ary_watcher *watcher,
		      enum ary_watcher_state state)
{
	if (watcher->state == ARY_WATCHER_SYNCED)
		watcher->seq = watchers->live_seq;
	TAILQ_REMOVE(list_of(watchers, watcher), watcher, link);
	watcher->state = state;
	ary_watcher_add(watchers, watcher);
}

void ary_watcher_finish(struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	/* A client that polls must not be refused because of its previous, complete reply. */
	ary_rate_end_stream(&watcher->usage);
	ary_net_shutdown_write(watcher->fd);
	if (watcher->is_half_closed || watchers->is_draining) {
		ary_watcher_destroy(watchers, watcher, false);
		return;
	}
	ary_watcher_move(watchers, watcher, ARY_WATCHER_CLOSING);
	ary_watcher_close_feed(watchers, watcher);
	ary_timer_set(&watchers->timers, &watcher->timer, watchers->now_ms + CLOSE_MS);
}

static void close_socket(struct ary_watchers *watchers, struct ary_watcher *watcher, bool is_broken)
{
	ary_poller_remove(&watchers->poller, watcher->fd);
	if (is_broken)
		ary_net_reset_on_close(watcher->fd);
	else
		ary_net_discard(watcher->fd);
	ary_meter_close(&watcher->meter);
	ary_net_close(watcher->fd);
}

void ary_watcher_destroy(struct ary_watchers *watchers, struct ary_watcher *watcher, bool is_broken)
{
	TAILQ_REMOVE(list_of(watchers, watcher), watcher, link);
	ary_timer_clear(&watchers->timers, &watcher->timer);
	ary_watcher_close_feed(watchers, watcher);
	unref_chunk(watcher->chunk);
	watchers->wide_count -= watcher->is_wide;
	if (watcher->follows || watcher->until_ms > 0)
		ary_live_unref(watchers);
	ary_topics_unref(&watchers->topics, watcher->topic);
	ary_rate_release(&watcher->usage);
	ary_clients_charge(&watcher->charged_bytes, 0);
	close_socket(watchers, watcher, is_broken);
	if (watcher->on_end != NULL)
		watcher->on_end(watcher->end_context);
	free(watcher);
	ary_watchers_free_slot(watchers);
}
