/* SPDX-License-Identifier: MIT */
/* Turns on sharding for a store, before its first migration step (write_guard.h). */
#include "store/commit/append.h"
#include "store/commit/group.h"
#include "store/commit/precondition.h"
#include "store/core/visibility.h"
#include "store/placement/placement_private.h"

/* Tells all machines that the store can have places. */
static enum ary_status replicate_enable(struct ary_store *store, struct ary_error *err)
{
	struct ary_record record = {.op = ARY_OP_PLACEMENT};
	struct ary_append append;
	enum ary_status status = ary_replicator_check_leader(store, err);
	if (status == ARY_OK)
		status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	if (ary_append_line(store, &append, &record) != ARY_OK) {
		ary_append_discard(store, &append);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for places");
	}
	status = ary_append_commit(store, &append, err);
	if (status != ARY_OK)
		return status;
	ary_visibility_publish(store);
	/* The others have places now, so this machine must not go on without them. */
	status = ary_placements_enable(store, err);
	if (status != ARY_OK)
		ary_store_set_read_only(store, err);
	return status;
}

/* Makes STORE one that can have places. First the value says that there are none. Then a log with
 * the new format version begins, or a record says it. */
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
