/* SPDX-License-Identifier: MIT */
#include "store/feed/store_id.h"

#include <inttypes.h>

#include "base/diag.h"
#include "store/core/state.h"
#include "store/feed/feed.h"
#include "store/placement/placement.h"
#include "store/timeline/timeline.h"

uint64_t ary_store_id(const struct ary_store *store, struct ary_error *err)
{
	uint64_t id = store->id;
	if (id == 0 && err != NULL)
		*err = store->id_error;
	return id;
}

static enum ary_status check_id(const struct ary_store *store, uint64_t id, struct ary_error *err)
{
	struct ary_error why;
	uint64_t own = ary_store_id(store, &why);
	if (own == 0)
		return ary_fail(err, ARY_CONFLICT,
				"this store has no store ID, so it may not be store %" PRIu64
				": %s",
				id, why.text);
	if (own != id)
		return ary_fail(err, ARY_CONFLICT,
				"this is store %" PRIu64 ", and not store %" PRIu64
				"; was its disk lost, or emptied?",
				own, id);
	return ARY_OK;
}

static enum ary_status check_timeline(struct ary_store *store, uint64_t timeline, uint64_t after,
				      struct ary_error *err)
{
	if (after == 0 || after > ary_visibility_seq(store))
		return ARY_OK;
	uint64_t own = ary_timeline_of(store, after);
	if (own == timeline)
		return ARY_OK;
	/* A released version of the command backup looks for the words up to the question mark. */
	return ary_fail(
		err, ARY_DIVERGED,
		"revision %" PRIu64 " is of another timeline here; was the disk rolled back?%s",
		after,
		own == 0 ? " Or the store has forgotten it, after many restarts or elections."
			 : "");
}

static enum ary_status check_changes(struct ary_store *store, uint64_t after,
				     struct ary_bytes prefix, struct ary_error *err)
{
	if (after == ARY_SEQ_MAX || ary_feed_has_all_after(store, after, prefix))
		return ARY_OK;
	uint64_t last = ary_visibility_seq(store);
	if (after > last)
		return ary_fail(err, ARY_NOT_FOUND,
				"the store is at revision %" PRIu64
				", so it has lost revision %" PRIu64,
				last, after);
	if (ary_placements_were_missed(store, prefix, after, after, last))
		return ary_fail(err, ARY_NOT_FOUND,
				"revision %" PRIu64
				" is from before the end of a move to this store",
				after);
	return ary_fail(err, ARY_NOT_FOUND,
			"the store has dropped tombstones that came after revision %" PRIu64,
			after);
}

enum ary_status ary_store_check_resume(struct ary_store *store,
				       const struct ary_resume_point *point, struct ary_error *err)
{
	enum ary_status status = point->store != 0 ? check_id(store, point->store, err) : ARY_OK;
	if (status == ARY_OK && point->timeline != 0)
		status = check_timeline(store, point->timeline, point->after, err);
	if (status == ARY_OK && point->store != 0)
		status = check_changes(store, point->after, point->prefix, err);
	return status;
}

enum ary_status ary_store_id_read(struct ary_store *store, struct ary_node *out,
				  struct ary_error *err)
{
	struct ary_error *why = &store->id_error;
	enum ary_status status = ary_node_read(store->root, out, why);
	if (status == ARY_CORRUPT)
		return ARY_OK;
	/* Sync the directory, because a killed process may have created the file NODE without doing
	 * so. Clients of the change feed are about to get the store ID in NODE, so the file must
	 * survive a power failure. */
	if (status == ARY_OK && out->id != 0 && !store->opened_read_only)
		status = ary_dir_sync_if_able(store->root, why);
	if (status != ARY_OK && err != NULL)
		*err = *why;
	if (status != ARY_OK)
		return status;
	*why = (struct ary_error){.status = ARY_OK};
	return ary_node_check_whole(out, store->options.path, err);
}

/* Generates and persists the ID of a store that was never in a cluster. */
static enum ary_status generate_id(struct ary_store *store, struct ary_node *node,
				   struct ary_error *err)
{
	enum ary_status status = ary_node_random_id(store->options.env, &node->store_id, err);
	/* Earlier versions of the program refuse a file NODE without a node ID. */
	if (node->id == 0)
		node->id = node->store_id;
	if (status == ARY_OK)
		status = ary_node_write(store->root, node, err);
	/* Overwrite the status in ERR: the calls above may have left the error of a failed attempt
	 * there, even if they succeeded in the end. */
	err->status = status;
	return status;
}

void ary_store_id_ensure(struct ary_store *store, struct ary_node *node)
{
	struct ary_error *why = &store->id_error;
	bool is_standalone = !store->is_replicated && store->options.replicator == NULL;
	/* A standalone store ignores a damaged file NODE, because it can generate a new one. */
	if (why->status == ARY_CORRUPT && is_standalone)
		why->status = ARY_OK;
	bool is_missing = why->status == ARY_OK && ary_node_store_id(node) == 0;
	/* Only a standalone store that is opened for writing generates a missing ID. Read-only
	 * commands change no file unless they must. */
	if (is_missing &&
	    (!is_standalone || store->opened_read_only || store->options.no_expiry_writes))
		(void)ary_fail(why, ARY_READ_ONLY,
			       "no process that writes has opened the store yet");
	else if (is_missing && generate_id(store, node, why) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "store_without_number", why);
	if (why->status == ARY_OK)
		store->id = ary_node_store_id(node);
}

void ary_store_id_set(struct ary_store *store, uint64_t id)
{
	store->id = id;
}
