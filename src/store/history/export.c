/* SPDX-License-Identifier: MIT */
/* What only a point-in-time export does (undo.h): it reads the unchanged values from a change feed,
 * and finds the keys that are written meanwhile. */
#include "store/core/state.h"
#include "store/feed/feed.h"
#include "store/history/excepted.h"
#include "store/history/history_private.h"
#include "store/history/undo_private.h"
#include "store/placement/placement.h"

enum ary_status ary_history_export_begin(struct ary_history_changes *changes, struct ary_error *err)
{
	const struct ary_history_keys *keys = &changes->options.keys;
	changes->feed = ary_feed_open(changes->store, 0, keys->prefix, true);
	if (changes->feed == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for changes");
	ary_feed_set_filter(changes->feed, keys->only);
	ary_feed_set_limit(changes->feed, changes->at.seq);
	return ARY_OK;
}

/* Appends LINE, a Set or Part from the log, to OUT without its seq and time. Skips the line if its
 * key is left out, or if its value had expired at the requested point in time. */
static enum ary_status put_unchanged(struct ary_history_changes *changes, struct ary_bytes line,
				     struct ary_buf *out, struct ary_error *err)
{
	struct ary_change change;
	enum ary_status status = ary_change_decode(line, &changes->scratch, &change, err);
	if (status != ARY_OK || (change.op != ARY_CHANGE_PART && change.op != ARY_CHANGE_SET) ||
	    (change.op == ARY_CHANGE_SET &&
	     (ary_history_is_foreign(changes->store, changes->placements, change.key) ||
	      ary_prefixes_contain(&changes->excepted, change.key))) ||
	    !ary_history_exists(change.attributes.expires_ms, changes->at.time_ms))
		return status;
	return ary_history_put_line(&change, out, err);
}

enum ary_status ary_history_export_step(struct ary_history_changes *changes, struct ary_buf *out,
					struct ary_error *err)
{
	struct ary_feed_item item;
	enum ary_status status = ary_feed_next(changes->feed, &item, err);
	if (status == ARY_OK && item.kind == ARY_FEED_LINE)
		return put_unchanged(changes, item.line, out, err);
	if (status != ARY_OK || item.kind != ARY_FEED_END)
		return status;
	ary_feed_close(changes->feed);
	changes->feed = NULL;
	return ARY_OK;
}

/* Opens `later`: the files that have the changes made since this query began. */
static enum ary_status open_later(struct ary_history_changes *changes, struct ary_error *err)
{
	uint64_t last = changes->files->last;
	enum ary_status status = ary_history_files_open(changes->store, changes->files->stopped,
							&changes->later, err);
	/* One change of each key is enough, and only a purge of tombstones drops the last one. */
	if (status == ARY_OK && atomic_load(&changes->store->purged_seq) > last &&
	    ary_excepted_has_more(&changes->later->archive.horizons, &changes->options.keys,
				  &changes->excepted, last))
		return ary_history_refuse_excepted(err);
	return status;
}

enum ary_status ary_history_export_add_later(struct ary_history_changes *changes,
					     struct ary_error *err)
{
	enum ary_status status = changes->later == NULL ? open_later(changes, err) : ARY_OK;
	if (status != ARY_OK)
		return status;
	changes->later->is_abandoned = changes->files->is_abandoned;
	changes->later->abandoned_context = changes->files->abandoned_context;
	return ary_changed_keys_add(&changes->keys, changes->later, changes->files->last + 1,
				    UINT64_MAX, err);
}

bool ary_history_export_put_unknown_placement(struct ary_buf *out)
{
	const struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.value = ary_bytes_of(ARY_PLACEMENT_MAP_UNKNOWN),
		.attributes = {.type = ary_bytes_of("application/json")},
	};

	return ary_change_encode(&set, out);
}
