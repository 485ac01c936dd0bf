/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_message.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "cluster/transport/inbox.h"

void sim_mail_put(struct sim_mail *mail, const struct ary_raft_message *head, unsigned from,
		  const struct sim_record *log)
{
	/* Long messages are cut, as those of the real program are. */
	uint64_t count = head->count < SIM_MESSAGE_RECORDS_MAX ? head->count
							       : SIM_MESSAGE_RECORDS_MAX;
	size_t size = sizeof(struct sim_message) + count * sizeof(struct sim_record);

	if (mail->count == SIM_MESSAGES_MAX)
		return;
	struct sim_message *message = ary_alloc(size);
	*message = (struct sim_message){.head = *head,
					.from = from,
					.to = (unsigned)head->peer_id,
					.size = size};
	message->head.count = count;
	for (uint64_t i = 0; i < message->head.count; i++) {
		message->records[i] = log[head->seq + 1 + i];
		if (message->records[i].members != 0)
			message->head.count = i == 0 ? 1 : i;
	}
	mail->all[mail->count++] = message;
}

struct sim_message *sim_mail_take(struct sim_mail *mail, size_t i, bool stays)
{
	struct sim_message *message = mail->all[i];

	if (stays)
		return memcpy(ary_alloc(message->size), message, message->size);
	mail->count--;
	memmove(mail->all + i, mail->all + i + 1, (mail->count - i) * sizeof(message));
	return message;
}

static bool has_members(const struct sim_message *message)
{
	return message->head.count > 0 && message->records[0].members != 0;
}

static bool join_heads(struct ary_raft_message *head, const struct ary_raft_message *next,
		       bool compares)
{
	if (compares || next->count == 0)
		return ary_inbox_coalesce(head, next);
	head->count += next->count;
	return head->kind == ARY_RAFT_APPEND_ENTRIES;
}

/* Returns MESSAGE (taken) with HEAD, and the records of NEXT behind its own. */
static struct sim_message *append(struct sim_message *message, const struct ary_raft_message *head,
				  const struct sim_message *next)
{
	size_t before = message->head.count * sizeof(struct sim_record);
	size_t more = next->head.count * sizeof(struct sim_record);
	size_t size = sizeof(struct sim_message) + before + more;
	struct sim_message *joined = ary_alloc(size);

	*joined = (struct sim_message){.head = *head,
				       .from = message->from,
				       .to = message->to,
				       .size = size};
	memcpy(joined->records, message->records, before);
	memcpy((uint8_t *)joined->records + before, next->records, more);
	free(message);
	return joined;
}

struct sim_message *sim_mail_join(struct sim_mail *mail, struct sim_message *message, bool compares)
{
	size_t i = 0;

	while (i < mail->count) {
		const struct sim_message *next = mail->all[i];
		struct ary_raft_message head = message->head;

		if (next->from != message->from || next->to != message->to ||
		    has_members(message) || has_members(next) ||
		    head.count + next->head.count > SIM_MESSAGE_RECORDS_MAX ||
		    !join_heads(&head, &next->head, compares)) {
			i++;
			continue;
		}
		message = append(message, &head, next);
		free(sim_mail_take(mail, i, false));
	}
	return message;
}

void sim_mail_clear(struct sim_mail *mail)
{
	while (mail->count > 0)
		free(mail->all[--mail->count]);
}
