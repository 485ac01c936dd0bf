/* SPDX-License-Identifier: MIT */
/* The text of one input as any server takes it: plain UTF-8, without a byte order mark. If it is an
 * array, spaces replace its brackets and commas, so only the objects in it are left. Lines keep
 * their numbers.
 *
 * Threads: one. Limits: none. */
#ifndef ARY_APP_COMMANDS_IMPORT_TEXT_H
#define ARY_APP_COMMANDS_IMPORT_TEXT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "change/object_splitter.h"
#include "change/transcode.h"
#include "env/input.h"

/* All zero at the start, and all private. */
struct ary_import_text {
	struct ary_transcoder recode;
	uint8_t *buffer;       /* owned; has bytes as they were read */
	struct ary_bytes raw;  /* of these: not recoded yet */
	struct ary_bytes text; /* recoded, and not given yet */
	bool has_more;	       /* `recode` may have more */
	bool has_begun;	       /* some of the text was recoded */
	bool is_known;	       /* something has come that is no space */
	bool is_array;
	uint64_t depth; /* how many arrays are open */
	bool is_in_object;
	struct ary_object_scan scan; /* of that object */
};

/* Reads up to SIZE bytes (at least 1) of INPUT's text to OUT; *GOT_OUT of 0 is its end.
 * IO, NO_MEMORY, CORRUPT: the text is cut off, or not what its first bytes say. */
ARY_MUST_CHECK enum ary_status ary_import_text_read(struct ary_import_text *text,
						    struct ary_input *input, void *out, size_t size,
						    size_t *got_out, struct ary_error *err);

/* Whether TEXT has bytes without another read of the input. */
bool ary_import_text_has_more(const struct ary_import_text *text);

/* Frees what TEXT owns, which may then take another input. */
void ary_import_text_release(struct ary_import_text *text);

#endif
