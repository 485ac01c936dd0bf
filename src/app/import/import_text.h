/* SPDX-License-Identifier: MIT */
/* Normalizes one import input to text that every server accepts: plain UTF-8 without a byte order
 * mark. In a JSON array of changes, spaces replace the brackets and commas, so only the objects are
 * left. Line numbers do not change.
 *
 * Threads: one. Limits: none. */
#ifndef ARY_APP_IMPORT_IMPORT_TEXT_H
#define ARY_APP_IMPORT_IMPORT_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "app/import/import_files.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/object_splitter.h"
#include "change/transcode.h"
#include "env/input.h"

struct ary_import_text {
	uint64_t offset; /* how many bytes of the file were read */
	/* Private. */
	struct ary_import_file *file;
	struct ary_input *input; /* NULL: the file's copy is read */
	struct ary_transcoder recode;
	uint8_t *buffer;       /* owned; the input bytes as they were read, before transcoding */
	struct ary_bytes raw;  /* the bytes of `buffer` that are not recoded yet */
	struct ary_bytes text; /* converted to UTF-8, but not returned yet */
	bool has_more;	       /* the transcoder `recode` may have more output */
	bool has_begun;	       /* some of the text was recoded */
	bool is_known;	       /* a non-space byte was seen, so `is_array` is valid */
	bool is_array;
	uint64_t depth; /* how many arrays are open */
	bool is_in_object;
	struct ary_object_scan scan; /* finds the end of the current object */
};

/* Opens FILE, which OUT borrows. Release OUT whatever the result. Fails as ary_input_open. */
ARY_MUST_CHECK enum ary_status ary_import_text_open(struct ary_import_file *file,
						    struct ary_import_text *out,
						    struct ary_error *err);

/* Reads up to SIZE bytes (at least 1) of TEXT to OUT. *GOT_OUT is 0 at the end. Fails with
 * CORRUPT if the input is truncated, or not in the format that its first bytes indicate. Also fails
 * with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_import_text_read(struct ary_import_text *text, void *out,
						    size_t size, size_t *got_out,
						    struct ary_error *err);

/* Whether TEXT is open, and has nothing to read for WAIT_MS. */
bool ary_import_text_is_idle(const struct ary_import_text *text, int wait_ms);

/* Closes TEXT, which may also be all zero, and zeroes it. */
void ary_import_text_release(struct ary_import_text *text);

#endif
