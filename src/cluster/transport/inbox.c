/* SPDX-License-Identifier: MIT */
#include "cluster/transport/inbox.h"

#include <stdlib.h>

#include "base/number.h"

static const uint64_t INBOX_BYTES_MAX = 64 << 20;

/* So many bytes of records are handled together. With more, the leader would wait too long for an
 * answer. */
static const uint64_t JOINED_BYTES_MAX = 8 << 20;

void ary_inbox_init(struct ary_inbox *inbox)
{
	*inbox = (struct ary_inbox){.first = NULL};
	inbox->end = &inbox->first;
	ary_mutex_init(&inbox->lock);
}

void ary_inbox_release(struct ary_inbox *inbox)
{
	while (inbox->first != NULL) {
		struct ary_arrival *arrival = inbox->first;

		inbox->first = arrival->next;
		ary_arrival_free(arrival);
	}
	ary_mutex_release(&inbox->lock);
}

void ary_arrival_free(struct ary_arrival *arrival)
{
	ary_buf_release(&arrival->lines);
	ary_buf_release(&arrival->terms);
	free(arrival->members);
	free(arrival);
}

bool ary_inbox_put(struct ary_inbox *inbox, struct ary_arrival *arrival)
{
	ary_mutex_lock(&inbox->lock);
	bool has_room = inbox->bytes <= INBOX_BYTES_MAX;
	if (has_room) {
		*inbox->end = arrival;
		inbox->end = &arrival->next;
		inbox->bytes += arrival->lines.size;
	}
	ary_mutex_unlock(&inbox->lock);
	return has_room;
}

/* Both are from one leader in one term, so what MESSAGE says still holds when NEXT comes. */
bool ary_inbox_join(struct ary_message *message, const struct ary_message *next)
{
	uint64_t last = message->seq + message->count;
	uint64_t committed = ary_max_u64(message->committed, next->committed);

	if (message->kind != ARY_MESSAGE_APPEND || next->kind != ARY_MESSAGE_APPEND ||
	    message->peer != next->peer || message->term != next->term ||
	    message->members != NULL || next->members != NULL)
		return false;
	if (next->count > 0 && next->seq == last)
		message->count += next->count;
	else if (message->count == 0 && next->seq > last)
		*message = *next;
	else if (next->count > 0 || next->seq > last)
		return false;
	message->committed = committed;
	message->time_ms = ary_max_u64(message->time_ms, next->time_ms);
	return true;
}

/* Adds NEXT to ARRIVAL. False: both are as they were. */
static bool join(struct ary_arrival *arrival, struct ary_arrival *next)
{
	struct ary_message message = arrival->message;
	struct ary_message last = next->message;

	/* The records up to there may still be on their way. */
	if (next->is_hint)
		last.seq = ary_min_u64(last.seq, message.seq + message.count);
	if (arrival->lines.size + next->lines.size > JOINED_BYTES_MAX ||
	    !ary_inbox_join(&message, &last) ||
	    !ary_buf_reserve(&arrival->lines, next->lines.size) ||
	    !ary_buf_reserve(&arrival->terms, next->terms.size))
		return false;
	arrival->message = message;
	arrival->is_hint = arrival->is_hint && next->is_hint;
	return ary_buf_append(&arrival->lines, ary_buf_view(&next->lines)) &&
	       ary_buf_append(&arrival->terms, ary_buf_view(&next->terms));
}

static struct ary_arrival *take_first_locked(struct ary_inbox *inbox) ARY_REQUIRES(&inbox->lock)
{
	struct ary_arrival *arrival = inbox->first;

	if (arrival == NULL)
		return NULL;
	inbox->first = arrival->next;
	inbox->bytes -= arrival->lines.size;
	if (inbox->first == NULL)
		inbox->end = &inbox->first;
	return arrival;
}

struct ary_arrival *ary_inbox_take(struct ary_inbox *inbox)
{
	ary_mutex_lock(&inbox->lock);
	struct ary_arrival *arrival = take_first_locked(inbox);
	while (arrival != NULL && inbox->first != NULL && join(arrival, inbox->first))
		ary_arrival_free(take_first_locked(inbox));
	ary_mutex_unlock(&inbox->lock);
	return arrival;
}

void ary_inbox_put_back(struct ary_inbox *inbox, struct ary_arrival *arrival)
{
	ary_mutex_lock(&inbox->lock);
	arrival->next = inbox->first;
	if (inbox->first == NULL)
		inbox->end = &arrival->next;
	inbox->first = arrival;
	inbox->bytes += arrival->lines.size;
	ary_mutex_unlock(&inbox->lock);
}
