/* SPDX-License-Identifier: MIT */
/* Streaming conversion of an import to plain UTF-8. Some programs compress their files with gzip,
 * and some on Windows write UTF-16. Both are detected from the first bytes. Other text passes
 * through unchanged, including its byte order marks.
 *
 * Threads: one at a time for each transcoder. Limits: none on the length of the text. Only gzip and
 * UTF-16 need memory: 80 KiB. */
#ifndef ARY_CHANGE_TRANSCODE_H
#define ARY_CHANGE_TRANSCODE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

struct ary_gunzip;

enum ary_transcode_form {
	ARY_TRANSCODE_UNKNOWN, /* no input yet */
	ARY_TRANSCODE_BEGUN,   /* one byte so far; it may be half of a UTF-16 code unit */
	ARY_TRANSCODE_PLAIN,
	ARY_TRANSCODE_UTF16,
};

/* Converts gzip or UTF-16 input to plain UTF-8. Starts all zero. All fields are private. */
struct ary_transcoder {
	enum ary_transcode_form form;
	struct ary_gunzip *gunzip; /* owned; NULL: the text is not compressed */
	struct ary_bytes unpacked; /* pending output of `gunzip`, borrowed from it */
	bool has_begun;
	/* The state of the UTF-16 decoder. */
	unsigned high_at; /* index of the high byte in a code unit: 0 or 1 */
	bool has_half;
	uint8_t half;	    /* the first byte of an incomplete code unit */
	uint32_t surrogate; /* a pending high surrogate; 0: none */
	uint8_t *out;	    /* the UTF-8 output of the UTF-16 decoder; owned */
};

/* Whether the rest of the input is plain text, which needs no conversion. */
static inline bool ary_transcode_is_plain(const struct ary_transcoder *transcoder)
{
	return transcoder->form == ARY_TRANSCODE_PLAIN && transcoder->gunzip == NULL;
}

/* For a text that is not plain: names its form, and says how to make it plain. */
const char *ary_transcode_hint(const struct ary_transcoder *transcoder);

/* Converts bytes from the front of *INPUT, and advances *INPUT. *TEXT is the UTF-8 output. It
 * borrows from *INPUT, or from TRANSCODER until the next call. *TEXT is empty only if all of *INPUT
 * is consumed and no output is pending.
 * CORRUPT if the input is not valid in the detected format. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_transcode_next(struct ary_transcoder *transcoder,
						  struct ary_bytes *input, struct ary_bytes *text,
						  struct ary_error *err);

/* Checks the end of the input. CORRUPT if it ends inside a gzip stream or a UTF-16 character. */
ARY_MUST_CHECK enum ary_status ary_transcode_finish(const struct ary_transcoder *transcoder,
						    struct ary_error *err);

/* Replaces TEXT, a whole file, by its UTF-8 form if it is valid UTF-16. Drops an incomplete last
 * character. Any other TEXT stays as it is. False: no memory; TEXT is unchanged. */
ARY_MUST_CHECK bool ary_transcode_utf16(struct ary_buf *text);

/* Frees the memory of TRANSCODER, which can then be used for another text. */
void ary_transcode_release(struct ary_transcoder *transcoder);

#endif
