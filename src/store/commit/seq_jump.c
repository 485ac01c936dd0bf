/* SPDX-License-Identifier: MIT */
#include "store/commit/seq_jump.h"

#include <inttypes.h>

#include "base/number.h"
#include "log/placement_map.h"
#include "store/core/replicator.h"
#include "store/core/visibility.h"

/* Returns the seq that the store must jump beyond before the restored WRITE: usually its
 * `source_seq`.
 *
 * No store counts up to RESTORED_MAX, so a higher seq comes from a forged backup line. Jumping that
 * far would use up the seqs. Refusing the line would refuse every backup of a store that once
 * accepted it. So the store jumps to RESTORED_MAX / 2, into the range of seqs that the forged line
 * skipped. A shard migration needs the real seq, so it has a higher limit. */
static uint64_t jump_base(const struct ary_write *write)
{
	static const uint64_t RESTORED_MAX = ARY_SEQ_MAX / 4;
	bool is_migration = write->step != NULL &&
			    write->step->placement.state != ARY_PLACEMENT_UNKNOWN;
	if (write->source_seq <= (is_migration ? ARY_SOURCE_SEQ_MAX : RESTORED_MAX))
		return write->source_seq;
	return RESTORED_MAX / 2;
}

enum ary_status ary_seq_jump_before(struct ary_store *store, struct ary_append *append,
				    const struct ary_write *write, struct ary_error *err)
{
	uint64_t seq = store->committer.seq;
	uint64_t base = jump_base(write);
	if (!store->is_replicated)
		return ary_append_jump_beyond(store, append, base, err);
	if (seq > base + ARY_SEQ_JUMP_MIN)
		return ARY_OK;
	const char *old_member = ary_replicator_old_member(store);
	if (old_member == NULL)
		append->jump_base = ary_max_u64(append->jump_base, base);
	else if (write->source_seq > seq)
		return ary_fail(err, ARY_CONFLICT,
				"the line has revision %" PRIu64
				", but the cluster is only at %" PRIu64
				", so this is the backup of another store; upgrade %s, "
				"which cannot jump to higher revisions",
				write->source_seq, seq, old_member);
	return ARY_OK;
}

enum ary_status ary_seq_jump_commit(struct ary_store *store, uint64_t base, struct ary_error *err)
{
	struct ary_append append;
	enum ary_status status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	status = ary_append_jump_beyond(store, &append, base, err);
	if (status != ARY_OK) {
		ary_append_discard(store, &append);
		return status;
	}
	status = ary_append_commit(store, &append, err);
	if (status == ARY_UNCERTAIN)
		return ary_fail(err, ARY_NOT_LEADER, "%s", ary_status_text(ARY_NOT_LEADER));
	if (status != ARY_OK)
		return status;
	ary_visibility_publish(store);
	return ary_replicator_check_leader(store, err);
}
