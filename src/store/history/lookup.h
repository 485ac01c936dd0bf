/* SPDX-License-Identifier: MIT */
/* Finds the lines of given keys, or of a prefix, in the segments and the archive. Uses the key
 * indexes (key_index.h). A block is scanned instead if its table is missing or damaged, or if a
 * scan is faster.
 *
 * Threads: one at a time. Memory: a line, a table, and 8 bytes for each matching line of a
 * block. */
#ifndef ARY_STORE_HISTORY_LOOKUP_H
#define ARY_STORE_HISTORY_LOOKUP_H

#include "base/prefix_set.h"
#include "index/index.h"
#include "store/history/key_index.h"
#include "store/history/sources.h"

/* The keys of a query: those that begin with `prefix`, and that the client may see. */
struct ary_history_keys {
	struct ary_bytes prefix;	 /* borrowed */
	const struct ary_prefixes *only; /* prefix filter; borrowed; NULL: all keys */
};

bool ary_history_keys_contain(const struct ary_history_keys *keys, struct ary_bytes key);

/* Whether KEYS include a key that begins with PREFIX. */
bool ary_history_keys_overlap(const struct ary_history_keys *keys, struct ary_bytes prefix);

/* Whether the filter leaves out some of the keys with the prefix. */
bool ary_history_keys_are_filtered(const struct ary_history_keys *keys);

/* Iterates over the prefixes that make up KEYS, as ary_prefixes_next_below. */
bool ary_history_keys_next(const struct ary_history_keys *keys, size_t *at, struct ary_bytes *out);

/* Calls VISIT for the Set, Rm and Expire lines of KEYS in FILES, up to seq LAST. For each key, at
 * least the newest WANTED lines are visited. If WANTED is 1, the caller needs only the state at
 * LAST, so a key that had no value then may get no visit. Lines come in any order, and may come
 * twice. RANGE includes all KEYS; if they are many, it is looked up instead of each of them.
 * Fails with CORRUPT, IO, NO_MEMORY, SHUTDOWN, or the error of VISIT. VISIT must not return
 * CORRUPT, IO or NOT_FOUND. */
ARY_MUST_CHECK enum ary_status ary_lookup_keys(struct ary_history_files *files,
					       const struct ary_history_keys *range,
					       struct ary_index *keys, uint64_t last, size_t wanted,
					       ary_history_visit visit, void *context,
					       struct ary_error *err);

/* As ary_lookup_keys, for all lines of KEYS with a seq from FIRST to LAST. */
ARY_MUST_CHECK enum ary_status ary_lookup_prefix(struct ary_history_files *files,
						 const struct ary_history_keys *keys,
						 uint64_t first, uint64_t last,
						 ary_history_visit visit, void *context,
						 struct ary_error *err);

/* ---- One file, block by block ---- */

struct ary_lookup {
	struct ary_history_files *files;
	size_t file;
	struct ary_key_index key_index;
	/* The result of a look-up: the lines that may match, in the block at the offset `start`. */
	struct ary_offsets candidates;
	uint64_t start;
	struct ary_history_line line; /* the candidate that was read last */
	struct ary_record record;
	struct ary_buf text;
	struct ary_buf scratch;
};

/* Pins file NUMBER of FILES, and opens its key index. Close OUT only after OK. Fails as
 * ary_history_files_pin. */
ARY_MUST_CHECK enum ary_status ary_lookup_open(struct ary_history_files *files, size_t number,
					       struct ary_lookup *out, struct ary_error *err);
void ary_lookup_close(struct ary_lookup *lookup);

size_t ary_lookup_block_count(const struct ary_lookup *lookup);

/* Returns all lines of BLOCK. */
struct ary_history_extent ary_lookup_extent(const struct ary_lookup *lookup, size_t block);

/* Returns NULL if BLOCK has no table. */
const struct ary_key_index_summary *ary_lookup_summary(const struct ary_lookup *lookup,
						       size_t block);

/* The next three functions fail with NO_MEMORY, BUSY, FORGOTTEN (see ary_history_files_read), or
 * with a status for ary_lookup_has_dropped. */

/* Sets `candidates` to the lines of BLOCK that may belong to KEYS, in file order. BLOCK must have a
 * table. */
ARY_MUST_CHECK enum ary_status ary_lookup_find(struct ary_lookup *lookup, size_t block,
					       const struct ary_history_keys *keys,
					       struct ary_error *err);

/* Reads candidate NUMBER into `line`. */
ARY_MUST_CHECK enum ary_status ary_lookup_read(struct ary_lookup *lookup, size_t number,
					       struct ary_error *err);

/* Removes the candidates whose seq is above LAST. */
ARY_MUST_CHECK enum ary_status ary_lookup_cut(struct ary_lookup *lookup, uint64_t last,
					      struct ary_error *err);

/* Whether STATUS means that the key index may be damaged. It is then dropped, so that no block has
 * a table. A scan shows whether the file itself is damaged. */
bool ary_lookup_has_dropped(struct ary_lookup *lookup, enum ary_status status);

#endif
