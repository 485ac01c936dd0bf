/* SPDX-License-Identifier: MIT */
#include "cluster/promotion.h"

#include "store/raftlog/raft_log.h"

/* A new member may lack at most this many seqs. So it must have each Jump, which an older program
 * refuses. */
enum { LAG_MAX = 10000 };

bool ary_promotion_can_follow(struct ary_promotion_round *round, const struct ary_raft_view *view,
			      struct ary_promotion_member member, uint64_t now_ms)
{
	/* The member has no store yet, or is about to replace it by another copy. */
	if (member.match_seq == 0 || member.match_seq < member.base) {
		round->id = 0;
		return false;
	}
	bool is_current = round->id == member.id && round->term == view->term;
	if (is_current && member.match_seq < round->seq) {
		round->is_late = now_ms > round->begun_ms + ARY_PROMOTION_ROUND_MS;
		return false;
	}
	bool is_in_time = is_current && !round->is_late;
	*round = (struct ary_promotion_round){.id = member.id,
					      .term = view->term,
					      .seq = view->last,
					      .begun_ms = now_ms};
	return member.match_seq + (is_in_time ? LAG_MAX : 0) >= view->last;
}

bool ary_promotion_is_due(struct ary_promotion_round *round, const struct ary_raft *raft,
			  struct ary_store *store, uint64_t id, uint64_t now_ms)
{
	struct ary_replicated_log log;
	struct ary_raft_view view;

	ary_raft_view(raft, &view);
	ary_raft_log_describe(store, &log);
	const struct ary_promotion_member member = {id, ary_raft_match_seq(raft, id), log.base};
	return ary_promotion_can_follow(round, &view, member, now_ms);
}
