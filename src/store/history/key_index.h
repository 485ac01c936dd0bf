/* SPDX-License-Identifier: MIT */
/* The key index: an on-disk index from a key or a prefix to its lines, so that a history query need
 * not scan all files. Each segment and each archive file is divided into blocks of a fixed size,
 * and each block gets one table (key_table.h). The tables of one file are its key index, which is a
 * file in the folder `history`.
 *
 * Key indexes are caches. What is read from them is verified, and an index that does not match its
 * file is ignored. If a block has no table, the reader scans the block. The compaction thread
 * builds the tables (key_index_builder.h).
 *
 * Format: N.keys indexes the segment N.log, and SEQ-ID.keys an archive file. Each complete block
 * of 16 MiB has a table. If a file of at least 1 MiB has stopped growing, its rest has one too.
 * Before each table is its header, struct ary_key_index_header. Numbers are in the host's byte
 * order. Hashes are XXH3 (64 bits), with a secret of 192 zero bytes.
 *
 * Threads: one at a time for each key index. Memory: 64 bytes for each block. */
#ifndef ARY_STORE_HISTORY_KEY_INDEX_H
#define ARY_STORE_HISTORY_KEY_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/line_search.h"
#include "store/history/key_table.h"

struct ary_store;

/* The ranges of the changes and Parts that begin in a block. Without any, each minimum is above its
 * maximum. */
struct ary_key_index_summary {
	uint64_t seq_min;
	uint64_t seq_max;
	uint64_t time_min;
	uint64_t time_max;
	uint64_t is_ordered; /* 1: the times never decrease */
};

struct ary_key_index_header {
	uint64_t magic;
	/* all lines of the indexed block begin before this offset in the indexed file */
	uint64_t end;
	uint64_t last; /* file offset of the last line up to `end` that is not a control record */
	uint64_t fingerprint; /* identifies the indexed file; see ary_key_index_fingerprint */
	struct ary_key_index_summary summary;
	struct ary_key_table_layout layout;
	uint64_t hash; /* checksum of the fields above */
};

/* Sets `magic`, and sets `hash` to the checksum of the other fields. */
void ary_key_index_header_sign(struct ary_key_index_header *header);

/* Computes a fingerprint that identifies FILE, from its first line and its line at offset LAST.
 * These two lines are enough: each has a time and a seq, so they differ in a file with other
 * contents. Fails with IO. */
ARY_MUST_CHECK enum ary_status ary_key_index_fingerprint(const struct ary_line_file *file,
							 uint64_t last, uint64_t *out,
							 struct ary_error *err);

struct ary_key_index_block {
	uint64_t offset; /* where the block's table begins in the key index file */
	struct ary_key_index_summary summary;
	struct ary_key_table_layout layout;
};

struct ary_key_index {
	/* the key index file; NULL if no block of the indexed file has a table yet */
	struct ary_file *file;
	/* Describes the first `count` blocks of the indexed file. Only these blocks have a table.
	 * Owned. */
	struct ary_key_index_block *blocks;
	size_t count;
	/* total size of the valid tables in the key index file; the next table is written at this
	 * offset */
	uint64_t bytes;
	uint64_t last; /* file offset of the last indexed line */
};

/* Returns the offset at which block NUMBER of FILE ends. */
uint64_t ary_key_index_block_end(const struct ary_store *store, const struct ary_line_file *file,
				 size_t number);

/* Opens the key index of FILE. OUT is all zero if FILE has no valid one. */
void ary_key_index_open(struct ary_store *store, const struct ary_line_file *file,
			struct ary_key_index *out);

void ary_key_index_close(struct ary_key_index *key_index);

/* Removes the key index of FILE. Call this if it is damaged. The compaction thread rebuilds it. */
void ary_key_index_drop(struct ary_store *store, const struct ary_line_file *file);

#endif
