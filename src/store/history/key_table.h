/* SPDX-License-Identifier: MIT */
/* A key table lists the lines of one block of a file in key order, like the index of an SSTable. It
 * finds the lines of a key, or of all keys with a prefix, in a few reads. key_index.h has the
 * header that goes before it.
 *
 * A table keeps only the beginning of each key, its *stub*, so that its size is a small part of the
 * block's. So a look-up finds *candidates*: all matching lines, and a few others. The caller checks
 * the key of each line. A stub may add a 32nd of its line's size to the stub before it, so the
 * false candidates of a look-up are few, or short.
 *
 * Format: pages, and then the directory. Numbers are in the host's byte order. The lines are
 * divided into *runs*, each as long as fits into memory. A run is sorted by key, and fills one or
 * more pages.
 *
 *   bytes  the directory, for each page
 *   4      the page's size
 *   4      a CRC-32C of the page
 *   2      1 if the page begins a run
 *   2      the size of the fence
 *   ...    the fence: the key of the page's first line, cut to 1,024 bytes
 *
 *   bytes  a page, for each Set, Rm and Expire (front coding)
 *   4      the line's offset in the block (low 24 bits), and the size of the suffix
 *   2      how many bytes the stub shares with the previous one, or with the fence (low 15 bits),
 *          and 1 if the stub is the whole key
 *   ...    the suffix: the rest of the stub
 *
 * Threads: one at a time for each table. Memory: the directory, and 5 KiB for each run. */
#ifndef ARY_STORE_HISTORY_KEY_TABLE_H
#define ARY_STORE_HISTORY_KEY_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"

enum {
	ARY_KEY_TABLE_OFFSET_BITS = 24,
	ARY_KEY_TABLE_STUB_BYTES_MAX = 1024,
	ARY_KEY_TABLE_ENTRY_BYTES = 6, /* without the suffix */
	ARY_KEY_TABLE_WHOLE_BIT = 1 << 15,
};

/* A row of the directory, without its fence. */
struct ary_key_table_row {
	uint32_t bytes;
	uint32_t crc;
	uint16_t begins_run;
	uint16_t fence_bytes;
};

/* What a reader must know of a table, besides where it begins. */
struct ary_key_table_layout {
	uint64_t pages_bytes;
	uint32_t directory_bytes;
	uint32_t directory_crc;
};

static inline uint64_t ary_key_table_bytes(const struct ary_key_table_layout *layout)
{
	return layout->pages_bytes + layout->directory_bytes;
}

/* The offsets of lines in a block. All zero: none. */
struct ary_offsets {
	uint32_t *items; /* owned */
	size_t count;
	size_t capacity;
};

/* Sorts OFFSETS in ascending order, and removes duplicates. */
void ary_offsets_sort(struct ary_offsets *offsets);

void ary_offsets_release(struct ary_offsets *offsets);

struct ary_key_table;

/* Opens the table at OFFSET of FILE, which is borrowed until the close. Returns owned. CORRUPT or
 * IO if the table is unusable. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_key_table_open(struct ary_file *file, uint64_t offset,
						  const struct ary_key_table_layout *layout,
						  struct ary_key_table **out,
						  struct ary_error *err);

/* Adds to OUT the candidates for the key TEXT, or with IS_PREFIX for all keys that begin with it.
 * TEXT must not sort before that of the previous call. Fails as ary_key_table_open; TABLE can then
 * only be closed. */
ARY_MUST_CHECK enum ary_status ary_key_table_find(struct ary_key_table *table,
						  struct ary_bytes text, bool is_prefix,
						  struct ary_offsets *out, struct ary_error *err);

/* Takes TABLE (NULL is fine). */
void ary_key_table_close(struct ary_key_table *table);

#endif
