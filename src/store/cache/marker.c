/* SPDX-License-Identifier: MIT */
#include "store/cache/marker.h"

#include <errno.h>
#include <stdio.h>

#include "base/diag.h"
#include "log/filename.h"
#include "store/archive/archive.h"
#include "store/core/blank.h"
#include "store/core/state.h"
#include "store/datadir/small_file.h"

static enum ary_status read_marker(struct ary_store *store, bool *is_marked_out,
				   struct ary_error *err)
{
	uint8_t line[ARY_SMALL_FILE_BYTES_MAX];
	struct ary_error why = {.os_errno = 0};
	size_t size;
	enum ary_status status =
		ary_small_file_read(store->root, ARY_FILENAME_CACHE_MARKER, line, &size, &why);
	*is_marked_out = status == ARY_OK && size > 0;
	/* On a file system that ignores case, the name may be that of a user's folder. */
	if (status == ARY_OK || status == ARY_CORRUPT || why.os_errno == EISDIR)
		return ARY_OK;
	if (err != NULL)
		*err = why;
	return status;
}

/* Whether undo could bring deleted keys back. A cache would drop that history. */
static bool has_history(struct ary_store *store)
{
	struct ary_stats stats = {.history_bytes = 0};
	ary_archive_stats(store, &stats);
	return stats.history_bytes > 0 || ary_store_has_tombstones(store);
}

static enum ary_status create_marker(struct ary_store *store, struct ary_error *err)
{
	char line[ARY_SMALL_FILE_BYTES_MAX];
	if (!store->options.becomes_cache && (ary_store_has_keys(store) || has_history(store)))
		return ary_fail(err, ARY_INVALID,
				"the store has keys or history and is not a cache, and "
				"--cache-bytes would drop them; remove that option, or add "
				"--become-cache once");
	return ary_small_file_replace(store->root, ARY_FILENAME_CACHE_MARKER, line,
				      snprintf(line, sizeof(line), "{\"cache\":true"), err);
}

static enum ary_status remove_marker(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status = ary_dir_unlink(store->root, ARY_FILENAME_CACHE_MARKER, err);
	if (status == ARY_OK)
		status = ary_store_sync_dir(store, store->root, err);
	if (status == ARY_OK)
		ary_diag(ARY_DIAG_WARN, "cache_ended",
			 "hint=\"this store was a cache, and evicts nothing without --cache-bytes; "
			 "to make it a cache again, also add --become-cache\"");
	return status;
}

enum ary_status ary_marker_update(struct ary_store *store, struct ary_error *err)
{
	bool is_cache = store->options.cache_bytes > 0;
	bool is_marked;
	if (!is_cache && !store->options.ends_cache)
		return ARY_OK;
	enum ary_status status = read_marker(store, &is_marked, err);
	if (status != ARY_OK || is_marked == is_cache)
		return status;
	return is_cache ? create_marker(store, err) : remove_marker(store, err);
}

bool ary_marker_is_set(struct ary_store *store)
{
	bool is_marked;
	return read_marker(store, &is_marked, NULL) == ARY_OK && is_marked;
}
