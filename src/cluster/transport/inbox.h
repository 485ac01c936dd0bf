/* SPDX-License-Identifier: MIT */
/* Messages of other machines that wait for the commit thread. All that can be handled as one
 * message is: then one write and one sync serve them, however many have come in the meantime.
 *
 * Threads: any may put, one takes. Limits: 64 MiB of records; what comes then is lost, as on a
 * broken connection. */
#ifndef ARY_CLUSTER_TRANSPORT_INBOX_H
#define ARY_CLUSTER_TRANSPORT_INBOX_H

#include <sys/queue.h>

#include "base/bytes.h"
#include "cluster/raft/raft.h"
#include "env/thread.h"

struct ary_inbound_message {
	STAILQ_ENTRY(ary_inbound_message) link;
	struct ary_raft_message message;
	struct ary_buf lines;	     /* the records that it brings */
	struct ary_buf terms;	     /* of each record, 8 bytes */
	struct ary_members *members; /* that its only record names; owned; NULL: none */
	bool is_commit_hint;	     /* this machine made it: see ary_read_index_handle_reply */
};

struct ary_inbox {
	struct ary_mutex lock;
	STAILQ_HEAD(ary_inbound_message_list, ary_inbound_message) messages;
	uint64_t bytes;
};

void ary_inbox_init(struct ary_inbox *inbox);
void ary_inbox_release(struct ary_inbox *inbox);

/* Takes INBOUND. False: there is no room, and it stays the caller's. */
ARY_MUST_CHECK bool ary_inbox_put(struct ary_inbox *inbox, struct ary_inbound_message *inbound);

/* Returns owned: the first message, with those after it that can be handled together with it.
 * NULL: there is none. */
struct ary_inbound_message *ary_inbox_take(struct ary_inbox *inbox);

/* Puts back INBOUND (taken), which is the next one then. */
void ary_inbox_put_back(struct ary_inbox *inbox, struct ary_inbound_message *inbound);

void ary_inbound_message_free(struct ary_inbound_message *inbound);

/* NEXT has come after MESSAGE. If both can be handled as one APPEND, makes MESSAGE that one. The
 * records of NEXT then follow those of MESSAGE. */
bool ary_inbox_coalesce(struct ary_raft_message *message, const struct ary_raft_message *next);

#endif
