/* SPDX-License-Identifier: MIT */
/* Turns on sharding for a store, before its first migration step (write_guard.h). */
#include "store/commit/append.h"
#include "store/commit/group.h"
#include "store/commit/precondition.h"
#include "store/core/visibility.h"
#include "store/placement/placement_private.h"

/* Commits a Places record (ARY_OP_PLACEMENT), which turns on sharding on all nodes of the
 * cluster. */
static enum ary_status replicate_enable(struct ary_store *store, struct ary_error *err)
{
	struct ary_record record = {.op = ARY_OP_PLACEMENT};
	struct ary_append append;
	enum ary_status status = ary_replicator_check_leader(store, err);
	if (status == ARY_OK)
		status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	status = ary_append_line(store, &append, &record, err);
	if (status != ARY_OK) {
		ary_append_discard(store, &append);
		return status;
	}
	status = ary_append_commit(store, &append, err);
	if (status != ARY_OK)
		return status;
	ary_visibility_publish(store);
	/* The committed record turns on sharding on the other nodes. If this node cannot turn it on
	 * too, it must stop writing. */
	status = ary_placements_enable(store, err);
	if (status != ARY_OK)
		ary_store_set_read_only(store, err);
	return status;
}

/* Turns on sharding for STORE. First stores an empty placement map. Then begins a segment with the
 * sharded format version or, in a replicated store, commits a Places record. */
static enum ary_status enable_sharding(struct ary_store *store, struct ary_error *err)
{
	struct ary_write first = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.value = ary_bytes_of(ARY_PLACEMENT_MAP_EMPTY),
		.attributes = {.type = ary_bytes_of("application/json")},
		.durability = ARY_DURABILITY_ALWAYS,
	};
	bool had_expires;
	enum ary_status status = ary_commit_validate(store, &first);
	if (status == ARY_OK)
		status = ary_group_try(store, &first, &had_expires, err);
	if (status != ARY_OK)
		return status;
	if (first.status != ARY_OK) {
		*err = first.error;
		return first.status;
	}
	if (store->is_replicated)
		return replicate_enable(store, err);
	status = ary_append_seal(store, err);
	return status == ARY_OK ? ary_placements_enable(store, err) : status;
}

enum ary_status ary_placements_bootstrap_for(struct ary_store *store,
					     const struct ary_write *writes, struct ary_error *err)
{
	struct ary_error *why = &store->placements->error;
	while (writes != NULL && writes->step == NULL)
		writes = writes->next;
	if (store->placements->table != NULL)
		atomic_store(&store->wants_sharding, false);
	else if (writes != NULL && ary_placements_may_enable(store, &writes->step->placement, why))
		why->status = enable_sharding(store, why);
	return ary_replicator_check_leader(store, err);
}
