/* SPDX-License-Identifier: MIT */
/* A node whose disk has refused a write stays in Raft as a passive node (cluster/raft/raft.h), and
 * periodically tries a write. When that succeeds, it takes entries again.
 *
 * A failed sync, or a repair of the log that lacked space, leaves the store read-only. Only a
 * recovery can tell what is on the disk then. So the node reopens its store, but only once, when
 * the disk has room for that. */
#include "base/diag.h"
#include "cluster/cluster_private.h"
#include "cluster/timeouts.h"
#include "store/raftlog/raft_log.h"
#include "store/space/quota.h"

enum {
	/* Enough for a vote, a Term record or the file NODE. It is small, because a cluster without
	 * a leader cannot even delete. */
	CONTROL_BYTES = 16 << 10,
	/* What a reopened store needs besides the repair of its log. */
	REOPEN_BYTES = 1 << 20,
};

static struct ary_store *store_of(const struct ary_cluster *cluster)
{
	return atomic_load(&cluster->store);
}

void ary_cluster_note_passive(struct ary_cluster *cluster, const struct ary_error *cause)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	cluster->room.is_outdated = true;
	cluster->trial_ms = ary_cluster_now_ms(cluster) + ARY_SPACE_TRIAL_MS;
	ary_diag(ARY_DIAG_ERROR, "node_passive",
		 "error=%s hint=\"this node stores no entries, and does not lead; free some disk "
		 "space\"",
		 ary_diag_quote(cause->text, quoted));
}

enum ary_status ary_cluster_become_passive(struct ary_cluster *cluster, struct ary_error *err)
{
	const struct ary_error cause = *err;
	struct ary_replicated_log log;

	/* After a failure in the start of a copy, only the file NODE says whether it has begun. */
	if (!ary_error_lacks_space(err) || atomic_load(&cluster->is_broken) ||
	    cluster->node.is_copying)
		return err->status;
	ary_raft_log_describe(store_of(cluster), &log);
	enum ary_status status = ary_raft_become_passive(cluster->raft, &log, err);
	if (status != ARY_OK)
		return status;
	ary_membership_abort_all(&cluster->membership);
	ary_cluster_note_passive(cluster, &cause);
	return ARY_OK;
}

bool ary_cluster_can_write(struct ary_cluster *cluster)
{
	struct ary_store *store = store_of(cluster);

	return !atomic_load(&store->read_only) && ary_space_try(store, CONTROL_BYTES);
}

enum ary_status ary_cluster_check_store(struct ary_cluster *cluster, struct ary_error *err)
{
	struct ary_store *store = store_of(cluster);
	bool is_read_only = ary_store_ready(store, err) == ARY_READ_ONLY;

	if (is_read_only && (atomic_load(&cluster->is_broken) || !ary_error_lacks_space(err) ||
			     !ary_raft_is_passive(cluster->raft)))
		return ARY_READ_ONLY;
	if (ary_cluster_now_ms(cluster) < cluster->trial_ms)
		return ARY_OK;
	cluster->trial_ms = ary_cluster_now_ms(cluster) + ARY_SPACE_TRIAL_MS;
	if (is_read_only ? !ary_space_try(store, store->recovered_unsynced_bytes + REOPEN_BYTES)
			 : !ary_cluster_can_write(cluster))
		return ARY_OK;
	enum ary_status status = is_read_only ? ARY_OK : ary_raft_become_active(cluster->raft, err);
	if (status != ARY_OK)
		return ary_error_lacks_space(err) ? ARY_OK : status;
	cluster->trial_ms = UINT64_MAX;
	ary_diag(ARY_DIAG_INFO, "node_active", "reopens=%s", is_read_only ? "true" : "false");
	if (is_read_only)
		cluster->options.must_reopen(cluster->options.context);
	return ARY_OK;
}
