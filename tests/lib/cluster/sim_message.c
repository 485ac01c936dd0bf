/* SPDX-License-Identifier: MIT */
#include "lib/cluster/sim_message.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "cluster/transport/inbox.h"

static size_t size_of(size_t count)
{
	return sizeof(struct sim_message) + count * sizeof(struct sim_record);
}

/* Returns how many of the COUNT RECORDS go into one message. As in the real program, long messages
 * are cut, and a membership change or a Jump travels alone. */
static size_t count_fitting(const struct sim_record *records, size_t count)
{
	size_t i = 0;

	while (i < count && i < SIM_MESSAGE_RECORDS_MAX && records[i].members == 0 &&
	       !sim_record_is_jump(&records[i]))
		i++;
	return i == 0 && count > 0 ? 1 : i;
}

void sim_mail_put(struct sim_mail *mail, const struct ary_raft_message *head, unsigned from,
		  const struct sim_record *records, size_t count)
{
	if (mail->count == SIM_MESSAGES_MAX)
		return;
	count = count_fitting(records, count);
	struct sim_message *message = ary_alloc(size_of(count));
	*message = (struct sim_message){.head = *head,
					.from = from,
					.to = (unsigned)head->peer_id,
					.count = count};
	message->head.count = count > 0 ? records[count - 1].seq - head->seq : 0;
	memcpy(message->records, records, count * sizeof(*records));
	mail->all[mail->count++] = message;
}

struct sim_message *sim_mail_take(struct sim_mail *mail, size_t i, bool stays)
{
	struct sim_message *message = mail->all[i];

	if (stays)
		return memcpy(ary_alloc(size_of(message->count)), message, size_of(message->count));
	mail->count--;
	memmove(mail->all + i, mail->all + i + 1, (mail->count - i) * sizeof(message));
	return message;
}

static bool has_members(const struct sim_message *message)
{
	return message->count > 0 && message->records[0].members != 0;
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
	size_t count = message->count + next->count;
	struct sim_message *joined = ary_alloc(size_of(count));

	memcpy(joined, message, size_of(message->count));
	memcpy(joined->records + message->count, next->records,
	       next->count * sizeof(*next->records));
	joined->head = *head;
	joined->count = count;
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
		    message->count + next->count > SIM_MESSAGE_RECORDS_MAX ||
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
