/* SPDX-License-Identifier: MIT */
/* The formats folder has the readers of `import --format`. Each one streams a file of another
 * program, and yields ordinary changes. A reader knows no store and prints nothing, so an import
 * can run it twice: once to check the whole file, and once to write.
 *
 * Threads: one for each reader. Limits: ARY_READER_ENTRY_BYTES_MAX. */
#ifndef ARY_APP_FORMATS_READER_H
#define ARY_APP_FORMATS_READER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"

/* The most text of one variable, row, member or record, which a reader holds in memory. It fits the
 * largest value of Workers KV, 25 MiB, in base64. */
enum { ARY_READER_ENTRY_BYTES_MAX = 36 * 1024 * 1024 };

#define ARY_READER_TEXT_TYPE "text/plain; charset=utf-8"
#define ARY_READER_JSON_TYPE "application/json"

/* One pass over one input. The caller sets the fields up to `context`, and zeroes the others. */
struct ary_reader {
	const char *path;
	const char *key_name;	/* --key: a column or field; NULL: not given */
	const char *value_name; /* --value, likewise */
	uint64_t now_ms;	/* the wall clock; an entry that has expired by then is omitted */
	/* Sets *OUT to the next text of the input, borrowed until the next call; empty at the end.
	 * The whole text is valid UTF-8 without a byte order mark, but is split anywhere. */
	enum ary_status (*read)(void *context, struct ary_bytes *out, struct ary_error *err);
	/* Takes a Set with a value of any size, or a Part. Borrows CHANGE during the call. */
	enum ary_status (*yield)(void *context, const struct ary_change *change,
				 struct ary_error *err);
	/* Reports something that is not carried over. WHAT is its kind, in the plural, such as
	 * "keys with a lease". NAME is the key, path or field. Both are borrowed during the
	 * call. */
	void (*omit)(void *context, const char *what, struct ary_bytes name);
	/* Optional. Reports, after `omit`, that the whole entry with KEY is left out. */
	void (*skip)(void *context, struct ary_bytes key);
	/* Reports a variable of a .env file that Docker Compose reads differently. Borrows NAME. */
	void (*note_dialect)(void *context, struct ary_bytes name);
	void *context;
	/* Set by the format: */
	uint64_t line; /* of the entry that is yielded, or of the error; from 1; 0: none */
	bool is_done;
	void *state; /* `state_bytes` of the format, zeroed before the first step */
};

struct ary_format {
	const char *name; /* for --format */
	size_t state_bytes;
	bool allows_repeats; /* of a key, whose last value wins; else the caller refuses them */
	/* Set only for a kind of .env file: whether such a file can have a variable NAME. No such
	 * name has a slash. */
	bool (*is_variable)(struct ary_bytes name);
	/* Reads on, yields a few changes or none, and sets `is_done` at the end of the input. Fails
	 * with CORRUPT, INVALID, TOO_LARGE or NO_MEMORY, or as a callback has. The caller puts the
	 * path and `line` before the text of ERR. */
	enum ary_status (*step)(struct ary_reader *reader, struct ary_error *err);
	/* Frees what STATE owns, after any number of steps. */
	void (*release)(void *state);
};

/* Calls `step` of FORMAT, and allocates the state before the first one. */
ARY_MUST_CHECK enum ary_status ary_reader_step(const struct ary_format *format,
					       struct ary_reader *reader, struct ary_error *err);

/* For a format: reports that the entry with KEY is left out. WHAT is as for `omit`. */
void ary_reader_skip(const struct ary_reader *reader, const char *what, struct ary_bytes key);

/* Frees the state of READER, if it has one. */
void ary_reader_release(const struct ary_format *format, struct ary_reader *reader);

#endif
