/* SPDX-License-Identifier: MIT */
/* Replaces raft.c in a program that was built without libraft. ary_raft_start fails, so no other
 * function can be reached. */
#include "cluster/raft/raft.h"

#ifndef ARY_HAS_CLUSTER

#include "base/check.h"

enum ary_status ary_raft_start(const struct ary_raft_options *options, uint64_t term, uint64_t vote,
			       const struct ary_replicated_log *log,
			       const struct ary_raft_driver *driver, struct ary_raft **out,
			       struct ary_error *err)
{
	(void)options;
	(void)term;
	(void)vote;
	(void)log;
	(void)driver;
	*out = NULL;
	return ary_fail(err, ARY_UNSUPPORTED, "this program was built without libraft");
}

void ary_raft_stop(struct ary_raft *raft)
{
	ARY_CHECK(raft == NULL);
}

static _Noreturn void refuse(void)
{
	ary_check_failed("a program with libraft", __FILE__, __LINE__);
}

enum ary_status ary_raft_become_passive(struct ary_raft *raft, const struct ary_replicated_log *log,
					struct ary_error *err)
{
	(void)raft;
	(void)log;
	(void)err;
	refuse();
}

enum ary_status ary_raft_become_active(struct ary_raft *raft, struct ary_error *err)
{
	(void)raft;
	(void)err;
	refuse();
}

bool ary_raft_is_passive(const struct ary_raft *raft)
{
	(void)raft;
	refuse();
}

uint64_t ary_raft_due_ms(const struct ary_raft *raft)
{
	(void)raft;
	refuse();
}

enum ary_status ary_raft_tick(struct ary_raft *raft, uint64_t now_ms, struct ary_error *err)
{
	(void)raft;
	(void)now_ms;
	(void)err;
	refuse();
}

enum ary_status ary_raft_receive(struct ary_raft *raft, uint64_t now_ms,
				 const struct ary_raft_message *message, struct ary_error *err)
{
	(void)raft;
	(void)now_ms;
	(void)message;
	(void)err;
	refuse();
}

bool ary_raft_may_write(const struct ary_raft *raft)
{
	(void)raft;
	refuse();
}

enum ary_status ary_raft_open_group(struct ary_raft *raft, uint64_t now_ms, uint64_t last,
				    struct ary_error *err)
{
	(void)raft;
	(void)now_ms;
	(void)last;
	(void)err;
	refuse();
}

enum ary_status ary_raft_group_synced(struct ary_raft *raft, uint64_t now_ms, struct ary_error *err)
{
	(void)raft;
	(void)now_ms;
	(void)err;
	refuse();
}

enum ary_group_state ary_raft_group_state(const struct ary_raft *raft)
{
	(void)raft;
	refuse();
}

void ary_raft_close_group(struct ary_raft *raft)
{
	(void)raft;
	refuse();
}

const struct ary_members *ary_raft_members(const struct ary_raft *raft)
{
	(void)raft;
	refuse();
}

enum ary_status ary_raft_change_members(struct ary_raft *raft, uint64_t now_ms,
					const struct ary_members *members, struct ary_error *err)
{
	(void)raft;
	(void)now_ms;
	(void)members;
	(void)err;
	refuse();
}

enum ary_status ary_raft_transfer_leadership(struct ary_raft *raft, uint64_t now_ms, uint64_t to,
					     struct ary_error *err)
{
	(void)raft;
	(void)now_ms;
	(void)to;
	(void)err;
	refuse();
}

void ary_raft_set_election_ms(struct ary_raft *raft, uint64_t election_ms)
{
	(void)raft;
	(void)election_ms;
	refuse();
}

void ary_raft_defer_election(struct ary_raft *raft, bool defers)
{
	(void)raft;
	(void)defers;
	refuse();
}

enum ary_status ary_raft_trim(struct ary_raft *raft, uint64_t now_ms, uint64_t seq,
			      struct ary_error *err)
{
	(void)raft;
	(void)now_ms;
	(void)seq;
	(void)err;
	refuse();
}

void ary_raft_view(const struct ary_raft *raft, struct ary_raft_view *out)
{
	(void)raft;
	(void)out;
	refuse();
}

uint64_t ary_raft_match_seq(const struct ary_raft *raft, uint64_t id)
{
	(void)raft;
	(void)id;
	refuse();
}

uint64_t ary_raft_skipped_seqs(const struct ary_raft *raft, uint64_t seq)
{
	(void)raft;
	(void)seq;
	refuse();
}

#endif
