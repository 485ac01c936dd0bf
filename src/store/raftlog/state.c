/* SPDX-License-Identifier: MIT */
/* The functions of the Raft log that only touch its memory. The read path depends on this file,
 * through store/core/parts.c, so nothing here may call the write path. */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "store/raftlog/raft_log_private.h"

struct ary_raft_log *ary_raft_log_create(void)
{
	struct ary_raft_log *raft_log = ARY_NEW(struct ary_raft_log);
	raft_log->replicated_seq = UINT64_MAX;
	raft_log->awaited_seq = UINT64_MAX;
	return raft_log;
}

void ary_raft_log_destroy(struct ary_raft_log *raft_log)
{
	ary_buf_release(&raft_log->terms);
	ary_buf_release(&raft_log->dropped);
	free(raft_log);
}

void ary_raft_log_queue_drop(struct ary_store *store, uint64_t seq)
{
	struct ary_buf *dropped = &store->committer.raft_log->dropped;
	/* A Drop record tells all nodes to release the parts of an abandoned upload. A follower
	 * queues none, and neither does a leader that is out of memory. The parts then stay until
	 * the next term, which drops all unfinished uploads. */
	if (!atomic_load(&store->is_follower) && ary_buf_reserve(dropped, sizeof(seq)))
		ARY_CHECK(ary_buf_append(dropped,
					 (struct ary_bytes){(const uint8_t *)&seq, sizeof(seq)}));
}
