/* SPDX-License-Identifier: MIT */
/* Seq jumps for writes that come from another store, by a restore or a shard migration. Such a
 * write must get a seq that the other store has not used (ARY_SEQ_JUMP in append.h).
 *
 * A single node jumps inside the group. In a replicated store a jump is a Raft entry, the Jump
 * record, and a group of its own. So the leader discards a group that needs a jump, commits the
 * Jump, and builds the group again.
 *
 * Threads: the commit thread. */
#ifndef ARY_STORE_COMMIT_SEQ_JUMP_H
#define ARY_STORE_COMMIT_SEQ_JUMP_H

#include "store/commit/append.h"

/* Call this before adding WRITE, which is accepted and has a `source_seq`, to the group APPEND. If
 * a jump is needed, a single node makes it, and a replicated store sets `jump_base` in APPEND.
 * CONFLICT: the cluster may not jump, and has not reached `source_seq`. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_seq_jump_before(struct ary_store *store,
						   struct ary_append *append,
						   const struct ary_write *write,
						   struct ary_error *err);

/* On the leader: commits a Jump far beyond the seq BASE, as a group of its own. Fails as
 * ary_append_commit does, but with NOT_LEADER instead of UNCERTAIN: a Jump changes no key, so the
 * writes that wait for it are certainly not stored, and may go to the next leader. */
ARY_MUST_CHECK enum ary_status ary_seq_jump_commit(struct ary_store *store, uint64_t base,
						   struct ary_error *err);

#endif
