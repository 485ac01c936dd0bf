/* SPDX-License-Identifier: MIT */
#include "http/deadline.h"

#include <string.h>

#include "base/number.h"
#include "net/socket.h"

/* How often to check for clients that have closed their connections. This frees their memory soon,
 * and one check per second costs next to nothing. */
enum { CHECK_MS = 1000 };

/* An upload of lines may mirror a change feed, which is silent for up to 15 seconds. */
enum { STREAM_STALLED_MS = 20 * 1000 };

/* The kinds of deadline during which a connection waits for bytes from the client. */
static const enum ary_deadline_kind waiting_kinds[] = {ARY_DEADLINE_HEADER, ARY_DEADLINE_BODY,
						       ARY_DEADLINE_IDLE};

void ary_deadlines_init(struct ary_deadlines *deadlines, const struct ary_server_options *options)
{
	memset(deadlines, 0, sizeof(*deadlines));
	for (int kind = 0; kind < ARY_DEADLINE_KINDS; kind++)
		TAILQ_INIT(&deadlines->queues[kind].list);
	deadlines->queues[ARY_DEADLINE_HEADER].length_ms = options->header_timeout_ms;
	deadlines->queues[ARY_DEADLINE_BODY].length_ms = options->body_timeout_ms;
	deadlines->queues[ARY_DEADLINE_REPLY].length_ms = options->reply_timeout_ms;
	deadlines->queues[ARY_DEADLINE_IDLE].length_ms = options->idle_timeout_ms;
	deadlines->opened_max = options->connections_max / 8 / options->loops;
}

void ary_deadline_init(struct ary_deadline *deadline, int fd)
{
	memset(deadline, 0, sizeof(*deadline));
	deadline->kind = ARY_DEADLINE_KINDS;
	deadline->fd = fd;
}

void ary_deadline_set(struct ary_deadlines *deadlines, struct ary_deadline *deadline,
		      enum ary_deadline_kind kind, uint64_t now_ms)
{
	struct ary_deadline_queue *queue = &deadlines->queues[kind];

	ary_deadline_clear(deadlines, deadline);
	deadline->kind = kind;
	deadline->was_at_eof = false;
	deadline->at_ms = now_ms + queue->length_ms;
	TAILQ_INSERT_TAIL(&queue->list, deadline, link);
}

void ary_deadline_clear(struct ary_deadlines *deadlines, struct ary_deadline *deadline)
{
	if (deadline->kind == ARY_DEADLINE_KINDS)
		return;
	TAILQ_REMOVE(&deadlines->queues[deadline->kind].list, deadline, link);
	deadline->kind = ARY_DEADLINE_KINDS;
}

static bool has_waiting(const struct ary_deadlines *deadlines)
{
	for (size_t i = 0; i < sizeof(waiting_kinds) / sizeof(waiting_kinds[0]); i++)
		if (!TAILQ_EMPTY(&deadlines->queues[waiting_kinds[i]].list))
			return true;
	return false;
}

/* Returns the time of the next check for sockets at EOF. The check is needed only while a
 * connection waits for bytes. */
static uint64_t next_check_ms(const struct ary_deadlines *deadlines)
{
	return deadlines->checked_ms + CHECK_MS;
}

static int64_t rest_ms(uint64_t at_ms, uint64_t now_ms)
{
	return at_ms > now_ms ? (int64_t)(at_ms - now_ms) : 0;
}

int64_t ary_deadlines_wait_ms(const struct ary_deadlines *deadlines, uint64_t now_ms)
{
	uint64_t at_ms = UINT64_MAX;

	for (int kind = 0; kind < ARY_DEADLINE_KINDS; kind++) {
		const struct ary_deadline *first = TAILQ_FIRST(&deadlines->queues[kind].list);

		if (first != NULL && first->at_ms < at_ms)
			at_ms = first->at_ms;
	}
	if (at_ms == UINT64_MAX)
		return -1;
	if (has_waiting(deadlines) && next_check_ms(deadlines) < at_ms)
		at_ms = next_check_ms(deadlines);
	return rest_ms(at_ms, now_ms);
}

bool ary_deadlines_abort_bodies(struct ary_deadlines *deadlines)
{
	struct ary_deadline *deadline = TAILQ_FIRST(&deadlines->queues[ARY_DEADLINE_BODY].list);
	bool is_any = false;

	for (; deadline != NULL; deadline = TAILQ_NEXT(deadline, link)) {
		deadline->keeps_output = true;
		ary_net_shutdown_read(deadline->fd);
		is_any = true;
	}
	return is_any;
}

static void expire(struct ary_deadlines *deadlines, struct ary_deadline *deadline)
{
	ary_deadline_clear(deadlines, deadline);
	if (deadline->keeps_output)
		ary_net_shutdown_read(deadline->fd);
	else
		ary_net_shutdown(deadline->fd);
}

void ary_deadlines_expire(struct ary_deadlines *deadlines, uint64_t now_ms)
{
	for (int kind = 0; kind < ARY_DEADLINE_KINDS; kind++) {
		struct ary_deadline_queue *queue = &deadlines->queues[kind];
		struct ary_deadline *deadline;

		while ((deadline = TAILQ_FIRST(&queue->list)) != NULL && deadline->at_ms <= now_ms)
			expire(deadlines, deadline);
	}
}

uint64_t ary_deadlines_hasten(struct ary_deadlines *deadlines, struct ary_deadline_choice choice,
			      uint64_t now_ms)
{
	struct ary_deadline_queue *queue = &deadlines->queues[choice.kind];
	struct ary_deadline *next = TAILQ_FIRST(&queue->list);
	uint64_t count = 0;

	while (next != NULL && count < choice.count_max &&
	       next->at_ms - queue->length_ms + ary_max_u64(choice.age_ms, choice.stalled_ms) <=
		       now_ms) {
		struct ary_deadline *deadline = next;
		uint64_t stalled_ms = ary_max_u64(choice.stalled_ms,
						  deadline->keeps_output ? STREAM_STALLED_MS : 0);

		next = TAILQ_NEXT(deadline, link);
		if (deadline->progress_ms + stalled_ms > now_ms)
			continue;
		expire(deadlines, deadline);
		count++;
	}
	return count;
}

static void drop_gone_of(struct ary_deadlines *deadlines, enum ary_deadline_kind kind)
{
	struct ary_deadline *next = TAILQ_FIRST(&deadlines->queues[kind].list);

	while (next != NULL) {
		struct ary_deadline *deadline = next;
		bool was_at_eof = deadline->was_at_eof;

		next = TAILQ_NEXT(deadline, link);
		deadline->was_at_eof = ary_net_is_at_eof(deadline->fd);
		if (!deadline->was_at_eof || !was_at_eof)
			continue;
		ary_deadline_clear(deadlines, deadline);
		ary_net_shutdown(deadline->fd);
	}
}

void ary_deadlines_drop_gone(struct ary_deadlines *deadlines, uint64_t now_ms)
{
	if (now_ms < next_check_ms(deadlines) && deadlines->opened <= deadlines->opened_max)
		return;
	deadlines->opened = 0;
	deadlines->checked_ms = now_ms;
	for (size_t i = 0; i < sizeof(waiting_kinds) / sizeof(waiting_kinds[0]); i++)
		drop_gone_of(deadlines, waiting_kinds[i]);
}
