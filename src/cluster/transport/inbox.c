/* SPDX-License-Identifier: MIT */
#include "cluster/transport/inbox.h"

#include <stdlib.h>

#include "base/memory/memory.h"
#include "base/number.h"

static const uint64_t INBOX_BYTES_MAX = 64 << 20;

/* Consecutive AppendEntries in the inbox are coalesced into one message, with at most this many
 * bytes of entries. With more, the leader would wait too long for the result. */
static const uint64_t COALESCED_BYTES_MAX = 8 << 20;

void ary_inbox_init(struct ary_inbox *inbox)
{
	*inbox = (struct ary_inbox){.bytes = 0};
	STAILQ_INIT(&inbox->messages);
	ary_mutex_init(&inbox->lock);
	ary_cond_init(&inbox->has_finished);
}

void ary_inbox_release(struct ary_inbox *inbox)
{
	struct ary_inbound_message *inbound;

	while ((inbound = STAILQ_FIRST(&inbox->messages)) != NULL) {
		STAILQ_REMOVE_HEAD(&inbox->messages, link);
		ary_inbound_message_free(inbound);
	}
	ary_cond_release(&inbox->has_finished);
	ary_mutex_release(&inbox->lock);
}

void ary_inbound_message_free(struct ary_inbound_message *inbound)
{
	ary_buf_release(&inbound->lines);
	ary_buf_release(&inbound->terms);
	free(inbound->members);
	free(inbound);
}

static bool has_room_locked(const struct ary_inbox *inbox, uint64_t bytes)
	ARY_REQUIRES(&inbox->lock)
{
	return inbox->bytes == 0 || inbox->bytes + bytes <= ary_memory_cap(ARY_MEMORY_PEER_INBOX);
}

bool ary_inbox_wait_for_room(struct ary_inbox *inbox, uint64_t bytes, uint64_t timeout_ms)
{
	ary_mutex_lock(&inbox->lock);
	while (!has_room_locked(inbox, bytes) && !inbox->is_stalled)
		inbox->is_stalled =
			!ary_cond_wait_ms(&inbox->has_finished, &inbox->lock, timeout_ms);
	bool has_room = has_room_locked(inbox, bytes);
	ary_mutex_unlock(&inbox->lock);
	return has_room;
}

bool ary_inbox_put(struct ary_inbox *inbox, struct ary_inbound_message *inbound)
{
	ary_mutex_lock(&inbox->lock);
	/* Messages without entries never wait, and would pile up during a long fsync. */
	bool has_room = inbox->bytes <= INBOX_BYTES_MAX &&
			inbox->count * sizeof(*inbound) < ary_memory_cap(ARY_MEMORY_PEER_INBOX);
	if (has_room) {
		STAILQ_INSERT_TAIL(&inbox->messages, inbound, link);
		inbox->count++;
		inbox->bytes += inbound->lines.size;
	}
	ary_mutex_unlock(&inbox->lock);
	return has_room;
}

/* Merges the AppendEntries NEXT into MESSAGE, if possible. Both must come from the same leader in
 * the same term, so they cannot contradict each other. */
bool ary_inbox_coalesce(struct ary_raft_message *message, const struct ary_raft_message *next)
{
	uint64_t last = message->seq + message->count;
	const struct ary_raft_message first = *message;

	if (message->kind != ARY_RAFT_APPEND_ENTRIES || next->kind != ARY_RAFT_APPEND_ENTRIES ||
	    message->peer_id != next->peer_id || message->term != next->term ||
	    message->members != NULL || next->members != NULL ||
	    ary_raft_message_is_jump(message) || ary_raft_message_is_jump(next))
		return false;
	if (next->count > 0 && next->seq == last)
		message->count += next->count;
	else if (message->count == 0 && next->seq > last)
		*message = *next;
	else if (next->count > 0 || next->seq > last)
		return false;
	message->committed = ary_max_u64(first.committed, next->committed);
	message->time_ms = next->time_ms != 0 ? next->time_ms : first.time_ms;
	message->is_ping = first.is_ping && next->is_ping;
	message->sends_entries = first.sends_entries || next->sends_entries;
	message->holds_writes = first.holds_writes || next->holds_writes;
	return true;
}

/* Merges the message NEXT, with its entries, into INBOUND. Returns false, and changes neither, if
 * they cannot be merged. */
static bool coalesce(struct ary_inbound_message *inbound, struct ary_inbound_message *next)
{
	struct ary_raft_message message = inbound->message;
	struct ary_raft_message last = next->message;

	/* A commit hint (a locally made heartbeat) may name entries that have not arrived yet. So
	 * it merges only into entries, and its seq is clamped to the last of them. */
	if (inbound->is_commit_hint || (next->is_commit_hint && message.count == 0))
		return false;
	if (next->is_commit_hint)
		last.seq = ary_min_u64(last.seq, message.seq + message.count);
	uint64_t bytes = inbound->lines.size + next->lines.size;
	if (bytes > ary_min_u64(COALESCED_BYTES_MAX, ary_memory_cap(ARY_MEMORY_PEER_INBOX)) ||
	    !ary_inbox_coalesce(&message, &last) ||
	    !ary_buf_reserve(&inbound->lines, next->lines.size) ||
	    !ary_buf_reserve(&inbound->terms, next->terms.size))
		return false;
	inbound->message = message;
	return ary_buf_append(&inbound->lines, ary_buf_view(&next->lines)) &&
	       ary_buf_append(&inbound->terms, ary_buf_view(&next->terms));
}

/* Removes the first message from INBOX, which must not be empty, and returns it owned. */
static struct ary_inbound_message *take_first_locked(struct ary_inbox *inbox)
	ARY_REQUIRES(&inbox->lock)
{
	struct ary_inbound_message *inbound = STAILQ_FIRST(&inbox->messages);

	STAILQ_REMOVE_HEAD(&inbox->messages, link);
	inbox->count--;
	return inbound;
}

struct ary_inbound_message *ary_inbox_take(struct ary_inbox *inbox)
{
	ary_mutex_lock(&inbox->lock);
	struct ary_inbound_message *inbound =
		STAILQ_EMPTY(&inbox->messages) ? NULL : take_first_locked(inbox);
	while (inbound != NULL && !STAILQ_EMPTY(&inbox->messages) &&
	       coalesce(inbound, STAILQ_FIRST(&inbox->messages)))
		ary_inbound_message_free(take_first_locked(inbox));
	ary_mutex_unlock(&inbox->lock);
	return inbound;
}

void ary_inbox_finish(struct ary_inbox *inbox, struct ary_inbound_message *inbound)
{
	size_t size = inbound->lines.size;

	ary_inbound_message_free(inbound);
	if (size == 0)
		return;
	ary_mutex_lock(&inbox->lock);
	inbox->bytes -= size;
	inbox->is_stalled = false;
	ary_cond_broadcast(&inbox->has_finished);
	ary_mutex_unlock(&inbox->lock);
}

void ary_inbox_put_back(struct ary_inbox *inbox, struct ary_inbound_message *inbound)
{
	ary_mutex_lock(&inbox->lock);
	STAILQ_INSERT_HEAD(&inbox->messages, inbound, link);
	inbox->count++;
	ary_mutex_unlock(&inbox->lock);
}
