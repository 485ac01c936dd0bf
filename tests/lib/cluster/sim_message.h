/* SPDX-License-Identifier: MIT */
/* Raft messages between simulated nodes, and the queue of messages in flight. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_MESSAGE_H
#define ARY_TESTS_LIB_CLUSTER_SIM_MESSAGE_H

#include <stddef.h>

#include "cluster/raft/raft.h"
#include "lib/cluster/sim_record.h"

enum { SIM_MESSAGES_MAX = 512, SIM_MESSAGE_RECORDS_MAX = 64 };

struct sim_message {
	struct ary_raft_message head;
	unsigned from;
	unsigned to;
	size_t count; /* of `records`, at most SIM_MESSAGE_RECORDS_MAX */
	struct sim_record records[];
};

struct sim_mail {
	struct sim_message *all[SIM_MESSAGES_MAX]; /* oldest first; owned */
	size_t count;
};

/* Queues the message HEAD with as many of its COUNT RECORDS as one message can have. RECORDS are
 * part of a log, and are copied. The message is lost if the queue is full. */
void sim_mail_put(struct sim_mail *mail, const struct ary_raft_message *head, unsigned from,
		  const struct sim_record *records, size_t count);

/* Takes message I from the queue. Returns owned. If STAYS, a duplicate stays in the queue. */
struct sim_message *sim_mail_take(struct sim_mail *mail, size_t i, bool stays);

/* Coalesces MESSAGE (taken) with the queued messages that follow it directly, as the real inbox
 * does. Returns owned. Without COMPARES, it also coalesces messages that are not consecutive: a
 * seeded bug. */
struct sim_message *sim_mail_join(struct sim_mail *mail, struct sim_message *message,
				  bool compares);

void sim_mail_clear(struct sim_mail *mail);

#endif
