/* SPDX-License-Identifier: MIT */
/* The key index: an on-disk hash index from a key to its lines, so that a history query need not
 * scan all files. Each segment and each archive file is divided into blocks of a fixed size, and
 * each block gets one table. The tables of one file are its key index, which is a file in the
 * folder `history`.
 *
 * Key indexes are caches. What is read from them is verified, and an index that does not match its
 * file is ignored. If a block has no table, the reader scans the block. The compaction thread
 * builds the tables (key_index_builder.h).
 *
 * Format: N.keys indexes the segment N.log, and SEQ-ID.keys an archive file. Each complete block
 * of 16 MiB has a table. If a file has stopped growing, a rest of at least 1 MiB has one too.
 * Numbers are in the host's byte order. Hashes are XXH3 (64 bits), with a secret of 192 zero
 * bytes.
 *
 *   bytes     content of a table
 *   8         0x6172792d6b657973
 *   8         the offset at which the block ends; records that begin before it are in the block
 *   8         the offset of the block's last change
 *   8         a hash of the file's first record and of that change; reveals another file's table
 *   8         the lowest `time` of the changes
 *   8         1 if no change has a lower `time` than the one before it
 *   512 * 8   the buckets, one for each value of an entry's highest 9 bits
 *   8         a hash of all bytes above
 *   8 each    the entries, ascending: one for each Set, Rm and Expire
 *
 * - A bucket's first 4 bytes are the number of entries up to the bucket's end. Its other 4 bytes
 *   are a CRC-32C of its entries.
 * - An entry's highest 40 bits are those of the key's hash. The other 24 are the record's offset
 *   in the block.
 *
 * Threads: one at a time for each key index. Memory: 32 bytes for each block. */
#ifndef ARY_STORE_HISTORY_KEY_INDEX_H
#define ARY_STORE_HISTORY_KEY_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/line_search.h"

struct ary_store;

enum {
	ARY_KEY_INDEX_OFFSET_BITS = 24, /* a table entry's low bits: a line's offset in its block */
	ARY_KEY_INDEX_BUCKET_BITS = 9,	/* high bits of a hash: its bucket */
	ARY_KEY_INDEX_BUCKETS = 1 << ARY_KEY_INDEX_BUCKET_BITS,
};

/* Builds one entry of a key index. Its high bits are those of a key's HASH. Its low bits are the
 * OFFSET of a line with that key, counted from the start of the indexed block of the file. */
static inline uint64_t ary_key_index_entry(uint64_t hash, uint64_t offset)
{
	return (hash >> ARY_KEY_INDEX_OFFSET_BITS << ARY_KEY_INDEX_OFFSET_BITS) | offset;
}

uint64_t ary_key_index_hash(struct ary_bytes key);

/* Sorts NUMBERS, which are key hashes or entries of a key index table, in ascending order. */
void ary_key_index_sort(uint64_t *numbers, size_t count);

/* A key index has one table for each block of the indexed file. This is a table's header, in host
 * byte order. The table's entries follow, 8 bytes each and in ascending order. */
struct ary_key_index_header {
	uint64_t magic;
	/* all lines of the indexed block begin before this offset in the indexed file */
	uint64_t end;
	uint64_t last; /* file offset of the block's last line that is not a control record */
	uint64_t fingerprint; /* identifies the indexed file; see ary_key_index_fingerprint */
	uint64_t time_min;    /* the earliest time of a change in the block */
	uint64_t is_ordered;  /* 1: the times of the block's changes never decrease */
	struct {
		/* position after the bucket's last entry, among the table's entries */
		uint32_t end;
		uint32_t crc; /* CRC-32C of the bucket's entries */
	} buckets[ARY_KEY_INDEX_BUCKETS];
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
	uint64_t offset; /* where the hash table for this block begins in the key index file */
	/* `time_min`, `last` and `is_ordered` are copies from the block's struct
	 * ary_key_index_header. */
	uint64_t time_min;
	uint64_t last;
	bool is_ordered;
};

struct ary_key_index {
	/* the key index file; NULL if no block of the indexed file has a hash table yet */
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

/* Caches the hash bucket that was last read from a key index, for the next lookup. All zero: the
 * cache is empty. */
struct ary_key_index_bucket {
	const struct ary_key_index_block *block;
	struct ary_key_index_header header;
	uint64_t number;
	struct ary_buf entries; /* the entries of the hash bucket with this `number`; owned */
	size_t first; /* index of the first entry that matches the hash of the last lookup */
	size_t end;   /* index after the last matching entry */
};

/* Entry NUMBER of BUCKET points to a line. Returns the offset of that line, from the start of the
 * indexed block. */
static inline uint64_t ary_key_index_bucket_offset(const struct ary_key_index_bucket *bucket,
						   size_t number)
{
	uint64_t entry;
	memcpy(&entry, bucket->entries.data + number * sizeof(entry), sizeof(entry));
	return entry & ((UINT64_C(1) << ARY_KEY_INDEX_OFFSET_BITS) - 1);
}

/* Looks up HASH, the hash of a key, in the hash table that indexes block number BLOCK of the file.
 * Loads the bucket of HASH into BUCKET, and sets its `first` and `end` to the range of matching
 * entries. Fails with CORRUPT or IO if the table is unusable, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_key_index_find(const struct ary_key_index *key_index,
						  size_t block, uint64_t hash,
						  struct ary_key_index_bucket *bucket,
						  struct ary_error *err);

#endif
