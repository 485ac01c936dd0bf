/* SPDX-License-Identifier: MIT */
/* Turns on sharding for a store, before its first migration step (write_guard.h). */
#include "store/commit/append.h"
#include "store/commit/group.h"
#include "store/commit/precondition.h"
#include "store/core/visibility.h"
#include "store/placement/placement_private.h"

/* Tells all machines that the store can have places. */
static enum ary_status announce_places(struct ary_store *store, struct ary_error *err)
{
	struct ary_record record = {.op = ARY_OP_PLACES};
	struct ary_append append;
	enum ary_status status = ary_order_check_leader(store, err);
	if (status == ARY_OK)
		status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	if (ary_append_line(store, &append, &record) != ARY_OK) {
		ary_append_forget(store, &append);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for places");
	}
	status = ary_append_commit(store, &append, err);
	if (status != ARY_OK)
		return status;
	ary_feed_publish(store);
	/* The others have places now, so this machine must not go on without them. */
	status = ary_places_found(store, err);
	if (status != ARY_OK)
		ary_store_latch(store, err);
	return status;
}

/* Makes STORE one that can have places. First the value says that there are none. Then a log with
 * the new format version begins, or a record says it. */
static enum ary_status found_places(struct ary_store *store, struct ary_error *err)
{
	struct ary_write first = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACES_KEY),
		.value = ary_bytes_of(ARY_PLACES_NONE),
		.about = {.type = ary_bytes_of("application/json")},
		.durability = ARY_DURABILITY_ALWAYS,
	};
	bool ended;
	enum ary_status status = ary_decide_form(store, &first);
	if (status == ARY_OK)
		status = ary_group_try(store, &first, &ended, err);
	if (status != ARY_OK)
		return status;
	if (first.status != ARY_OK) {
		*err = first.error;
		return first.status;
	}
	if (store->is_shared)
		return announce_places(store, err);
	status = ary_append_seal(store, err);
	return status == ARY_OK ? ary_places_found(store, err) : status;
}

enum ary_status ary_places_found_for(struct ary_store *store, const struct ary_write *writes,
				     struct ary_error *err)
{
	struct ary_error *why = &store->places->error;
	while (writes != NULL && writes->step == NULL)
		writes = writes->next;
	if (store->places->table != NULL)
		atomic_store(&store->wants_places, false);
	else if (writes != NULL && ary_places_may_found(store, &writes->step->place, why))
		why->status = found_places(store, why);
	return ary_order_check_leader(store, err);
}
