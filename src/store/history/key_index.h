/* SPDX-License-Identifier: MIT */
/* The key index: an on-disk hash index from a key to its lines, so that a history query need not
 * scan all files. Each segment and each archive file is divided into blocks of a fixed size, and
 * each block gets one table. The tables of one file are its key index, which is a file in the
 * folder `history`. docs/FORMAT.md has the format.
 *
 * Key indexes are caches. What is read from them is verified, and an index that does not match its
 * file is ignored. If a block has no table, the reader scans the block. The compaction thread
 * builds the tables (key_index_builder.h).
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
	ARY_KEY_INDEX_OFFSET_BITS = 24, /* low bits of an entry: the line's offset in its block */
	ARY_KEY_INDEX_BUCKET_BITS = 9,	/* high bits of a hash: its bucket */
	ARY_KEY_INDEX_BUCKETS = 1 << ARY_KEY_INDEX_BUCKET_BITS,
};

/* Returns a table entry: the high bits of a key's HASH, and the OFFSET of one of its lines in the
 * block. */
static inline uint64_t ary_key_index_entry(uint64_t hash, uint64_t offset)
{
	return (hash >> ARY_KEY_INDEX_OFFSET_BITS << ARY_KEY_INDEX_OFFSET_BITS) | offset;
}

uint64_t ary_key_index_hash(struct ary_bytes key);

/* Sorts hashes or entries. */
void ary_key_index_sort(uint64_t *numbers, size_t count);

/* The header of one block's table, in host byte order. The entries follow, 8 bytes each and in
 * rising order. */
struct ary_key_index_header {
	uint64_t magic;
	uint64_t end;	      /* the block's lines begin before this file offset */
	uint64_t last;	      /* file offset of the block's last data line */
	uint64_t fingerprint; /* identifies the indexed file; see ary_key_index_fingerprint */
	uint64_t time_min;    /* the earliest time of a change in the block */
	uint64_t is_ordered;  /* 1: the times of the block's changes never decrease */
	struct {
		uint32_t end; /* index after the bucket's last entry */
		uint32_t crc; /* CRC-32C of the bucket's entries */
	} buckets[ARY_KEY_INDEX_BUCKETS];
	uint64_t hash; /* checksum of the fields above */
};

/* Sets `magic`, and sets `hash` to the checksum of the other fields. */
void ary_key_index_header_sign(struct ary_key_index_header *header);

/* Computes a fingerprint of FILE from its first line and its line at offset LAST. Both lines have a
 * time and a seq, so a file with other lines between them has another fingerprint. IO. */
ARY_MUST_CHECK enum ary_status ary_key_index_fingerprint(const struct ary_line_file *file,
							 uint64_t last, uint64_t *out,
							 struct ary_error *err);

struct ary_key_index_block {
	uint64_t offset;   /* of the block's table in the key index file */
	uint64_t time_min; /* `time_min`, `last`, `is_ordered`: as in the table's header */
	uint64_t last;
	bool is_ordered;
};

struct ary_key_index {
	struct ary_file *file; /* NULL: no block has a table */
	/* the blocks that have a table: the first `count` of the indexed file; owned */
	struct ary_key_index_block *blocks;
	size_t count;
	uint64_t bytes; /* total size of the valid tables, and offset of the next one */
	uint64_t last;	/* file offset of the last indexed line */
};

/* Returns the offset at which block NUMBER of FILE ends. */
uint64_t ary_key_index_block_end(const struct ary_store *store, const struct ary_line_file *file,
				 size_t number);

/* Opens the key index of FILE. OUT is all zero if FILE has no valid one. */
void ary_key_index_open(struct ary_store *store, const struct ary_line_file *file,
			struct ary_key_index *out);

void ary_key_index_close(struct ary_key_index *key_index);

/* Removes the key index of FILE, because a table is damaged. The compaction thread rebuilds it. */
void ary_key_index_drop(struct ary_store *store, const struct ary_line_file *file);

/* The bucket that was last read from a table, as a cache for the next lookup. All zero: empty. */
struct ary_key_index_bucket {
	const struct ary_key_index_block *block;
	struct ary_key_index_header header;
	uint64_t number;
	struct ary_buf entries; /* of bucket `number`; owned */
	size_t first;		/* index of the first entry that matches the hash */
	size_t end;		/* index after the last matching entry */
};

/* Returns the offset in its block of the line that entry NUMBER of BUCKET points to. */
static inline uint64_t ary_key_index_bucket_offset(const struct ary_key_index_bucket *bucket,
						   size_t number)
{
	uint64_t entry;
	memcpy(&entry, bucket->entries.data + number * sizeof(entry), sizeof(entry));
	return entry & ((UINT64_C(1) << ARY_KEY_INDEX_OFFSET_BITS) - 1);
}

/* Looks up HASH in the table of BLOCK: loads BUCKET, and sets its `first` and `end` to the matching
 * entries. CORRUPT or IO if the table is unusable. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_key_index_find(const struct ary_key_index *key_index,
						  size_t block, uint64_t hash,
						  struct ary_key_index_bucket *bucket,
						  struct ary_error *err);

#endif
