/* SPDX-License-Identifier: MIT */
/* The thread of the courier, and what other threads ask of it. */
#include "http/upstream/client.h"

#include <stdlib.h>

#include "api/auth/tokens.h"
#include "base/alloc.h"
#include "base/number.h"
#include "env/env.h"
#include "http/upstream/client_private.h"

enum {
	/* A reply that has begun may rest for longer. Streams send a sign of life every 15
	 * seconds. */
	SILENCE_MS = 60000,
	/* How often to look for errands that take too long. */
	REVIEW_MS = 1000,
	EVENTS_MAX = 64,
};

/* ---- Turns ---- */

/* The HTTP library does not look at a connection that waits for the courier. If the system has no
 * room for the socket, the errand lasts as long as the other store lets it. */
static void watch_client(struct ary_errand *errand)
{
	int fd = errand->outgoing.client_fd;

	if (fd > 0 && ary_sockets_add(&errand->loop->sockets, fd, &errand->client))
		errand->client = (struct ary_courier_socket){.fd = fd, .errand = errand};
}

static void begin_turn(struct ary_errand *errand)
{
	struct ary_courier_loop *loop = errand->loop;

	errand->turn = ARY_TURN_COURIER;
	errand->piece = errand->outgoing.piece;
	errand->is_last = errand->outgoing.is_last;
	watch_client(errand);
	/* There may be news already. */
	ary_errand_touch(errand);
	if (errand->is_paused && errand->curl != NULL) {
		errand->is_paused = false;
		curl_easy_pause(errand->curl, CURLPAUSE_CONT);
	}
	if (errand->lines != NULL)
		return;
	LIST_INSERT_HEAD(&loop->errands, errand, link);
	errand->is_listed = true;
	if (!ary_errand_launch(errand))
		ary_errand_end(errand, ARY_NO_MEMORY, "no memory for a request");
}

/* Whether the courier has done what api waits for. */
static bool is_done(const struct ary_errand *errand)
{
	const struct ary_outgoing *outgoing = &errand->outgoing;

	if (errand->has_ended)
		return true;
	if (!errand->is_last)
		return errand->is_paused && errand->piece.size == 0;
	return outgoing->status != 0 && !errand->is_short &&
	       (!errand->has_begun || outgoing->body.size > 0);
}

static void end_turn(struct ary_errand *errand)
{
	struct ary_outgoing *outgoing = &errand->outgoing;

	if (errand->client.errand != NULL)
		ary_sockets_remove(&errand->loop->sockets, errand->client.fd);
	errand->client.errand = NULL;
	errand->turn = ARY_TURN_API;
	errand->has_begun = errand->is_last;
	outgoing->is_over = errand->has_ended;
	outgoing->error = errand->error;
	outgoing->wake(outgoing->wake_context);
}

static void free_errand(struct ary_errand *errand)
{
	free(errand->lines);
	ary_buf_release(&errand->outgoing.url);
	ary_buf_release(&errand->outgoing.target);
	ary_buf_release(&errand->outgoing.fields);
	ary_buf_release(&errand->outgoing.head);
	ary_buf_release(&errand->outgoing.body);
	free(errand);
}

static void see_touched(struct ary_courier_loop *loop)
{
	while (loop->touched != NULL) {
		struct ary_errand *errand = loop->touched;

		loop->touched = errand->next_touched;
		errand->is_touched = false;
		if (errand->turn == ARY_TURN_NOBODY)
			free_errand(errand);
		else if (errand->turn == ARY_TURN_COURIER && is_done(errand))
			end_turn(errand);
	}
}

/* ---- The thread ---- */

static void take_event(struct ary_courier_loop *loop, const struct ary_socket_event *event)
{
	const struct ary_courier_socket *socket = event->context;

	if (socket->errand == NULL)
		ary_courier_take_event(loop, event);
	else if ((event->is_ended || event->is_gone) && !socket->errand->has_ended)
		ary_errand_end(socket->errand, ARY_CANCELLED, "the client has left");
}

static void take_given(struct ary_errand *errand)
{
	while (errand != NULL) {
		struct ary_errand *next = errand->next_given;

		if (errand->is_destroyed) {
			ary_errand_let_go(errand);
			errand->turn = ARY_TURN_NOBODY;
			ary_errand_touch(errand);
		} else {
			begin_turn(errand);
		}
		errand = next;
	}
}

static uint64_t patience_ms(const struct ary_errand *errand)
{
	uint64_t patience_ms = errand->outgoing.patience_ms;

	return errand->has_begun ? ary_max_u64(patience_ms, SILENCE_MS) : patience_ms;
}

/* Ends the errands that have taken too long or lost their permit, and those that must not go on
 * while the server stops. */
static void review(struct ary_courier_loop *loop, bool wants_end, bool wants_cut)
{
	struct ary_errand *next;

	for (struct ary_errand *errand = LIST_FIRST(&loop->errands); errand != NULL;
	     errand = next) {
		next = LIST_NEXT(errand, link);
		if (wants_cut || (wants_end && errand->outgoing.is_endless))
			ary_errand_end(errand, ARY_SHUTDOWN, "this server stops");
		else if (errand->turn == ARY_TURN_COURIER &&
			 ary_permit_is_over(errand->outgoing.permit))
			ary_errand_end(errand, ARY_CANCELLED,
				       "the client's permissions have changed");
		else if (errand->turn == ARY_TURN_COURIER &&
			 errand->moved_ms + patience_ms(errand) <= loop->now_ms)
			ary_errand_end(errand, ARY_IO, "the store does not answer");
	}
	loop->review_ms = loop->now_ms + REVIEW_MS;
}

static int wait_ms(struct ary_courier_loop *loop)
{
	uint64_t until_ms = ary_min_u64(loop->library_ms,
					LIST_EMPTY(&loop->errands) ? UINT64_MAX : loop->review_ms);
	bool may_wait;

	ary_mutex_lock(&loop->lock);
	may_wait = loop->given == NULL;
	loop->is_waiting = may_wait;
	ary_mutex_unlock(&loop->lock);
	if (!may_wait || until_ms <= loop->now_ms)
		return 0;
	return (int)ary_min_u64(until_ms - loop->now_ms, SILENCE_MS);
}

/* False: the thread must end. */
static bool turn(struct ary_courier_loop *loop)
{
	struct ary_socket_event events[EVENTS_MAX];
	size_t count = ary_sockets_wait(&loop->sockets, wait_ms(loop), events, EVENTS_MAX);

	ary_mutex_lock(&loop->lock);
	struct ary_errand *given = loop->given;
	bool wants_end = loop->wants_end, wants_cut = loop->wants_cut;
	bool wants_stop = loop->wants_stop;
	loop->given = NULL;
	loop->is_waiting = false;
	ary_mutex_unlock(&loop->lock);

	loop->now_ms = ary_monotonic_ms(ary_env_posix());
	for (size_t i = 0; i < count; i++)
		take_event(loop, &events[i]);
	take_given(given);
	ary_courier_run_library(loop);
	if (wants_end || loop->review_ms <= loop->now_ms)
		review(loop, wants_end, wants_cut);
	see_touched(loop);
	return !wants_stop;
}

static void run(void *context)
{
	struct ary_courier_loop *loop = context;

	ary_courier_open_library(loop);
	while (turn(loop))
		continue;
	ary_courier_close_library(loop);
}

/* ---- Other threads ---- */

static struct ary_courier_loop *loop_of(struct ary_courier *calls)
{
	return (struct ary_courier_loop *)(void *)calls;
}

static struct ary_errand *errand_of(struct ary_outgoing *outgoing)
{
	return (struct ary_errand *)(void *)outgoing;
}

static struct ary_outgoing *create(struct ary_courier *calls)
{
	struct ary_errand *errand = ary_try_alloc_zeroed(sizeof(*errand));

	if (errand == NULL)
		return NULL;
	errand->loop = loop_of(calls);
	errand->outgoing.courier = calls;
	return &errand->outgoing;
}

/* Gives ERRAND to the thread, which begins with the first one. */
static enum ary_status hand(struct ary_errand *errand, struct ary_error *err)
{
	struct ary_courier_loop *loop = errand->loop;
	enum ary_status status = ARY_OK;
	bool must_wake;

	ary_mutex_lock(&loop->lock);
	if (!loop->has_thread)
		status = ary_thread_start(&loop->thread, "courier", run, loop, err);
	loop->has_thread = status == ARY_OK;
	if (status == ARY_OK) {
		errand->next_given = loop->given;
		loop->given = errand;
	}
	must_wake = loop->is_waiting;
	loop->is_waiting = false;
	ary_mutex_unlock(&loop->lock);
	if (must_wake)
		ary_wake_give(&loop->sockets.wake);
	return status;
}

static void carry(struct ary_outgoing *outgoing)
{
	struct ary_errand *errand = errand_of(outgoing);

	errand->is_known = true;
	if (hand(errand, &outgoing->error) == ARY_OK)
		return;
	outgoing->is_over = true;
	outgoing->wake(outgoing->wake_context);
}

static void destroy(struct ary_outgoing *outgoing)
{
	struct ary_errand *errand = errand_of(outgoing);

	errand->is_destroyed = true;
	if (!errand->is_known || outgoing->is_over || hand(errand, NULL) != ARY_OK)
		free_errand(errand);
}

enum ary_status ary_courier_start(const char *tls_ca, struct ary_courier **out,
				  struct ary_error *err)
{
	struct ary_courier_loop *loop = ARY_NEW(struct ary_courier_loop);
	enum ary_status status = ary_sockets_init(&loop->sockets, err);

	if (status != ARY_OK) {
		free(loop);
		return status;
	}
	loop->calls = (struct ary_courier){create, carry, destroy};
	loop->tls_ca = tls_ca;
	loop->library_ms = UINT64_MAX;
	ary_mutex_init(&loop->lock);
	*out = &loop->calls;
	return ARY_OK;
}

void ary_courier_end(struct ary_courier *courier, bool everything)
{
	struct ary_courier_loop *loop = loop_of(courier);

	ary_mutex_lock(&loop->lock);
	loop->wants_end = true;
	loop->wants_cut = loop->wants_cut || everything;
	ary_mutex_unlock(&loop->lock);
	ary_wake_give(&loop->sockets.wake);
}

void ary_courier_stop(struct ary_courier *courier)
{
	struct ary_courier_loop *loop = loop_of(courier);

	if (loop == NULL)
		return;
	ary_mutex_lock(&loop->lock);
	loop->wants_stop = true;
	ary_mutex_unlock(&loop->lock);
	ary_wake_give(&loop->sockets.wake);
	if (loop->has_thread)
		ary_thread_join(&loop->thread);
	ary_mutex_release(&loop->lock);
	ary_sockets_release(&loop->sockets);
	free(loop);
}
