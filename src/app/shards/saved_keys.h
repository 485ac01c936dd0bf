/* SPDX-License-Identifier: MIT */
/* The file with the keys that a shard is about to lose. It has only Set and Part lines, as an
 * export of a prefix has. So an import of it deletes nothing, and is not a restore.
 *
 * The file gets its name when its first lines are durable, and only grows after that.
 *
 * Threads: one. Limits: memory for the longest line. */
#ifndef ARY_APP_SHARDS_SAVED_KEYS_H
#define ARY_APP_SHARDS_SAVED_KEYS_H

#include "change/change.h"
#include "env/env.h"

struct ary_saved_keys {
	bool existed;	/* the file was there at the opening */
	uint64_t count; /* Set lines */
	/* Private. */
	struct ary_dir *dir;
	const char *name;
	struct ary_buf temp_name; /* the name until the first commit; empty after it */
	struct ary_file *file;
	uint64_t size;	/* up to the last Set */
	uint64_t parts; /* bytes after `size`: Part lines that wait for their Set */
	struct ary_buf line;
};

/* Prepares OUT for the file PATH (borrowed), and changes nothing. Close OUT in any case. Fails like
 * ary_dir_open and ary_file_open. */
ARY_MUST_CHECK enum ary_status ary_saved_keys_open(const char *path, struct ary_saved_keys *out,
						   struct ary_error *err);

/* Starts an empty temporary file. A file that `existed` is renamed to PATH.NUMBER. */
ARY_MUST_CHECK enum ary_status ary_saved_keys_begin(struct ary_saved_keys *saved, uint64_t number,
						    struct ary_error *err);

/* Adds CHANGE, a Set or a Part. The parts of a value must come directly before its Set. */
ARY_MUST_CHECK enum ary_status ary_saved_keys_add(struct ary_saved_keys *saved,
						  const struct ary_change *change,
						  struct ary_error *err);

/* Drops the parts since the last Set. */
static inline void ary_saved_keys_drop_parts(struct ary_saved_keys *saved)
{
	saved->parts = 0;
}

/* Makes all Sets so far durable under the file's name. */
ARY_MUST_CHECK enum ary_status ary_saved_keys_commit(struct ary_saved_keys *saved,
						     struct ary_error *err);

/* Removes a temporary file that has had no commit. */
void ary_saved_keys_close(struct ary_saved_keys *saved);

#endif
