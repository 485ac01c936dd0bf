/* SPDX-License-Identifier: MIT */
/* Writes a key table (key_table.h).
 *
 * Threads: one at a time. Memory: at most about twice `run_bytes`, and the directory. */
#ifndef ARY_STORE_HISTORY_KEY_TABLE_WRITER_H
#define ARY_STORE_HISTORY_KEY_TABLE_WRITER_H

#include "store/history/key_table.h"

/* Set the first four fields, and zero the rest. */
struct ary_key_table_writer {
	struct ary_file *file;		    /* borrowed */
	uint64_t offset;		    /* where the table begins in `file` */
	size_t run_bytes;		    /* a run ends when its keys take this much memory */
	size_t page_bytes;		    /* a page ends when it has this size */
	struct ary_key_table_layout layout; /* the result of ary_key_table_writer_end */
	/* Private: */
	struct ary_buf lines; /* of the current run */
	size_t count;
	struct ary_buf pages; /* not yet written */
	struct ary_buf directory;
};

/* Adds the line of LINE_BYTES at OFFSET of the block, which has KEY. Fails with NO_MEMORY, or as a
 * write to the file. */
ARY_MUST_CHECK enum ary_status ary_key_table_writer_add(struct ary_key_table_writer *writer,
							struct ary_bytes key, uint32_t offset,
							size_t line_bytes, struct ary_error *err);

/* Writes the rest of the table. Fails as ary_key_table_writer_add. */
ARY_MUST_CHECK enum ary_status ary_key_table_writer_end(struct ary_key_table_writer *writer,
							struct ary_error *err);

void ary_key_table_writer_release(struct ary_key_table_writer *writer);

#endif
