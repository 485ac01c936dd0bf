/* SPDX-License-Identifier: MIT */
/* Runs a reader of app/formats over a text in memory, for unit tests and fuzzers. */
#ifndef ARY_TESTS_LIB_READING_H
#define ARY_TESTS_LIB_READING_H

#include "app/formats/reader.h"

/* The caller sets the fields up to `value_name` as needed, and zeroes the others. */
struct reading {
	struct ary_bytes text; /* valid UTF-8 */
	size_t chunk_bytes;    /* the reader gets `text` in chunks of this size; 0: all at once */
	const char *path;
	uint64_t now_ms;
	const char *key_name;
	const char *value_name;
	/* The results. After an OK, a NUL follows both buffers, so `data` is a C string. */
	struct ary_buf lines;	/* the changes, as ary_change_encode writes them */
	struct ary_buf omitted; /* a line "WHAT: NAME" for each omission, or "dialect: NAME" */
	struct ary_error error;
	uint64_t line; /* the reader's last `line` */
	/* Private. */
	uint8_t *chunk;
};

/* Reads all of `text`, which is used up afterwards. Release READING whatever the result. */
enum ary_status reading_run(struct reading *reading, const struct ary_format *format);

void reading_release(struct reading *reading);

#endif
