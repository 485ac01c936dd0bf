/* SPDX-License-Identifier: MIT */
/* Takes the place of raft.c in a program that was built without libraft. It cannot start, so
 * nothing else can be called. */
#include "cluster/raft/raft.h"

#ifndef ARY_HAS_CLUSTER

#include "base/check.h"

enum ary_status ary_consensus_start(const struct ary_consensus_options *options, uint64_t term,
				    uint64_t vote, const struct ary_ordered_log *log,
				    const struct ary_consensus_owner *owner,
				    struct ary_consensus **out, struct ary_error *err)
{
	(void)options;
	(void)term;
	(void)vote;
	(void)log;
	(void)owner;
	*out = NULL;
	return ary_fail(err, ARY_UNSUPPORTED, "this program was built without libraft");
}

void ary_consensus_stop(struct ary_consensus *consensus)
{
	ARY_CHECK(consensus == NULL);
}

static _Noreturn void refuse(void)
{
	ary_check_failed("a program with libraft", __FILE__, __LINE__);
}

uint64_t ary_consensus_due_ms(const struct ary_consensus *consensus)
{
	(void)consensus;
	refuse();
}

enum ary_status ary_consensus_tick(struct ary_consensus *consensus, uint64_t now_ms,
				   struct ary_error *err)
{
	(void)consensus;
	(void)now_ms;
	(void)err;
	refuse();
}

enum ary_status ary_consensus_receive(struct ary_consensus *consensus, uint64_t now_ms,
				      const struct ary_raft_message *message, struct ary_error *err)
{
	(void)consensus;
	(void)now_ms;
	(void)message;
	(void)err;
	refuse();
}

bool ary_consensus_may_write(const struct ary_consensus *consensus)
{
	(void)consensus;
	refuse();
}

enum ary_status ary_consensus_open_group(struct ary_consensus *consensus, uint64_t now_ms,
					 uint64_t last, struct ary_error *err)
{
	(void)consensus;
	(void)now_ms;
	(void)last;
	(void)err;
	refuse();
}

enum ary_status ary_consensus_group_synced(struct ary_consensus *consensus, uint64_t now_ms,
					   struct ary_error *err)
{
	(void)consensus;
	(void)now_ms;
	(void)err;
	refuse();
}

enum ary_group_state ary_consensus_group(const struct ary_consensus *consensus)
{
	(void)consensus;
	refuse();
}

void ary_consensus_close_group(struct ary_consensus *consensus)
{
	(void)consensus;
	refuse();
}

const struct ary_members *ary_consensus_members(const struct ary_consensus *consensus)
{
	(void)consensus;
	refuse();
}

enum ary_status ary_consensus_change(struct ary_consensus *consensus, uint64_t now_ms,
				     const struct ary_members *members, struct ary_error *err)
{
	(void)consensus;
	(void)now_ms;
	(void)members;
	(void)err;
	refuse();
}

enum ary_status ary_consensus_hand_over(struct ary_consensus *consensus, uint64_t now_ms,
					uint64_t to, struct ary_error *err)
{
	(void)consensus;
	(void)now_ms;
	(void)to;
	(void)err;
	refuse();
}

void ary_consensus_defer(struct ary_consensus *consensus, bool defers)
{
	(void)consensus;
	(void)defers;
	refuse();
}

enum ary_status ary_consensus_forget(struct ary_consensus *consensus, uint64_t now_ms, uint64_t seq,
				     struct ary_error *err)
{
	(void)consensus;
	(void)now_ms;
	(void)seq;
	(void)err;
	refuse();
}

void ary_consensus_view(const struct ary_consensus *consensus, struct ary_consensus_view *out)
{
	(void)consensus;
	(void)out;
	refuse();
}

uint64_t ary_consensus_progress(const struct ary_consensus *consensus, uint64_t id)
{
	(void)consensus;
	(void)id;
	refuse();
}

#endif
