/* SPDX-License-Identifier: MIT */
/* Turns a text as people save it into plain UTF-8. Some programs compress their files with gzip,
 * and some on Windows write UTF-16. The first bytes say so. Other text stays as it is, also its
 * byte order marks.
 *
 * Threads: each belongs to one at a time. Limits: none; a text may be as long as it likes. Only
 * texts of other forms take memory: 80 KiB. */
#ifndef ARY_CHANGE_TRANSCODE_H
#define ARY_CHANGE_TRANSCODE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

struct ary_gunzip;

enum ary_transcode_form {
	ARY_TRANSCODE_UNKNOWN, /* no byte has come */
	ARY_TRANSCODE_BEGUN,   /* one byte has come; it may be half a character */
	ARY_TRANSCODE_PLAIN,
	ARY_TRANSCODE_UTF16,
};

/* All zero at the start, and all private. */
struct ary_transcoder {
	enum ary_transcode_form form;
	struct ary_gunzip *gunzip; /* owned; NULL: the text is not compressed */
	struct ary_bytes unpacked; /* borrowed from it */
	bool has_begun;
	/* UTF-16. */
	unsigned high_at; /* which byte of two is the high one: 0 or 1 */
	bool has_half;
	uint8_t half;	    /* the first byte of two */
	uint32_t surrogate; /* the first half of a pair; 0: there is none */
	uint8_t *out;	    /* owned */
};

/* Whether the rest of the text is plain and need not be recoded. */
static inline bool ary_transcode_is_plain(const struct ary_transcoder *transcoder)
{
	return transcoder->form == ARY_TRANSCODE_PLAIN && transcoder->gunzip == NULL;
}

/* Takes bytes from the front of INPUT, and sets *TEXT to what they say; returns borrowed from INPUT
 * or until the next call. *TEXT is empty only if all of INPUT was taken and nothing more comes of
 * it.
 * CORRUPT: the text is not what its first bytes say. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_transcode_next(struct ary_transcoder *transcoder,
						  struct ary_bytes *input, struct ary_bytes *text,
						  struct ary_error *err);

/* Checks that the text may end here. CORRUPT: it may not. */
ARY_MUST_CHECK enum ary_status ary_transcode_finish(const struct ary_transcoder *transcoder,
						    struct ary_error *err);

/* Frees what TRANSCODER owns, which may then take another text. */
void ary_transcode_release(struct ary_transcoder *transcoder);

#endif
