/* SPDX-License-Identifier: MIT */
/* Tables that say where the lines of a key are, so that a reader of the past need not read all
 * files. Each log and each file of the folder `history` is divided into blocks of
 * `key_index_block_bytes`. The tables of its blocks are in one file in `history`. docs/FORMAT.md
 * has the format.
 *
 * They are caches. What is read from them is verified, and tables that do not belong to their file
 * do not count. If a block has no table, the reader searches the block itself. The compaction
 * thread makes the tables (key_index_builder.h).
 *
 * Threads: one at a time for each table. Memory: 32 bytes for each block. */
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
	ARY_KEY_INDEX_OFFSET_BITS = 24, /* of an entry: where the line begins in its block */
	ARY_KEY_INDEX_BUCKET_BITS = 9,	/* of a hash: the part of the table that has it */
	ARY_KEY_INDEX_BUCKETS = 1 << ARY_KEY_INDEX_BUCKET_BITS,
};

/* The highest bits of the hash of a key, and the place of one of its lines. */
static inline uint64_t ary_key_index_entry(uint64_t hash, uint64_t offset)
{
	return (hash >> ARY_KEY_INDEX_OFFSET_BITS << ARY_KEY_INDEX_OFFSET_BITS) | offset;
}

uint64_t ary_key_index_hash(struct ary_bytes key);

/* Sorts hashes or entries. */
void ary_key_index_sort(uint64_t *numbers, size_t count);

/* Each table begins with this, in the byte order of the machine. Its entries follow, 8 bytes
 * each and in rising order. */
struct ary_key_index_header {
	uint64_t magic;
	uint64_t end;	      /* the lines begin before this offset of the file */
	uint64_t last;	      /* the last one of them begins here */
	uint64_t fingerprint; /* see ary_key_index_fingerprint */
	uint64_t time_min;    /* of the changes */
	uint64_t is_ordered;  /* 1: no change has an earlier time than the one before it */
	struct {
		uint32_t end; /* its entries end with this number */
		uint32_t crc; /* CRC-32C of them */
	} buckets[ARY_KEY_INDEX_BUCKETS];
	uint64_t hash; /* of the fields above */
};

/* Sets `magic`, and `hash` of the other fields. */
void ary_key_index_header_sign(struct ary_key_index_header *header);

/* Computes a number from the first line of FILE and the one at offset LAST. Both have their time
 * and their seq, so no file with other lines between them has the same number. IO. */
ARY_MUST_CHECK enum ary_status ary_key_index_fingerprint(const struct ary_line_file *file,
							 uint64_t last, uint64_t *out,
							 struct ary_error *err);

struct ary_key_index_block {
	uint64_t offset;   /* of its table */
	uint64_t time_min; /* these as in the head */
	uint64_t last;
	bool is_ordered;
};

struct ary_key_index {
	struct ary_file *file;		    /* NULL: no block has a table */
	struct ary_key_index_block *blocks; /* the first ones of the file; owned */
	size_t count;
	uint64_t bytes; /* the next table begins here */
	uint64_t last;	/* as in the last head */
};

/* Where block NUMBER of FILE ends. */
uint64_t ary_key_index_block_end(const struct ary_store *store, const struct ary_line_file *file,
				 size_t number);

/* Opens the tables of FILE. Without any, OUT is all zero. */
void ary_key_index_open(struct ary_store *store, const struct ary_line_file *file,
			struct ary_key_index *out);

void ary_key_index_close(struct ary_key_index *key_index);

/* Removes the tables of FILE, because one is damaged. The compaction thread makes new ones. */
void ary_key_index_drop(struct ary_store *store, const struct ary_line_file *file);

/* What was read last from a table. All zero: nothing. */
struct ary_key_index_bucket {
	const struct ary_key_index_block *block;
	struct ary_key_index_header header;
	uint64_t number;
	struct ary_buf entries; /* of that part; owned */
	size_t first;		/* the entries that were asked for begin with this number */
	size_t end;		/* and end before this one */
};

/* Returns where the line of entry NUMBER begins in its block. */
static inline uint64_t ary_key_index_bucket_offset(const struct ary_key_index_bucket *bucket,
						   size_t number)
{
	uint64_t entry;
	memcpy(&entry, bucket->entries.data + number * sizeof(entry), sizeof(entry));
	return entry & ((UINT64_C(1) << ARY_KEY_INDEX_OFFSET_BITS) - 1);
}

/* Lets BUCKET have the entries with HASH in the table of BLOCK. CORRUPT, IO: the table cannot be
 * used. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_key_index_find(const struct ary_key_index *key_index,
						  size_t block, uint64_t hash,
						  struct ary_key_index_bucket *bucket,
						  struct ary_error *err);

#endif
