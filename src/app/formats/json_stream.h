/* SPDX-License-Identifier: MIT */
/* A pull parser for the readers of JSON. The caller walks through the outer objects and arrays, and
 * loads one inner value at a time. Comments and trailing commas (JSONC) are accepted and dropped.
 * The text may have several values, as JSON Lines does.
 *
 * Errors are sticky: `error` keeps the first one, and the input seems to end there.
 *
 * Limits: ARY_READER_ENTRY_BYTES_MAX for a name, and for a loaded value without its white space.
 * ARY_JSON_STREAM_DEPTH_MAX objects and arrays inside each other. */
#ifndef ARY_APP_FORMATS_JSON_STREAM_H
#define ARY_APP_FORMATS_JSON_STREAM_H

#include "app/formats/reader.h"

enum { ARY_JSON_STREAM_DEPTH_MAX = 512, ARY_JSON_STREAM_END = -1 };

/* The caller sets `reader`, and zeroes the other fields. */
struct ary_json_stream {
	struct ary_reader *reader; /* its `line` follows the current item, or a syntax error */
	struct ary_error error;
	struct ary_buf name;  /* of the current member, with its quotes; empty for another item */
	struct ary_buf value; /* the loaded value, as compact JSON */
	unsigned depth;	      /* how many objects and arrays are open */
	uint64_t roots;	      /* how many outermost values have begun */
	bool has_ended;	      /* the parser has reached the end of the text */
	/* Private. */
	struct ary_bytes rest; /* of the last chunk */
	uint64_t read_bytes;
	uint64_t line_offset; /* where the current line begins */
	uint64_t newlines;
	bool needs_comma;
	uint8_t closings[ARY_JSON_STREAM_DEPTH_MAX];
};

/* Advances to the next item of the innermost open object or array, or to the next outermost value.
 * The caller must then enter or load that item. False: the object or array is closed now, or the
 * text has ended and the reader's `is_done` is set, or an error. An empty text is an error. */
bool ary_json_stream_next(struct ary_json_stream *stream);

/* Returns the next byte after white space and comments, or ARY_JSON_STREAM_END. */
int ary_json_stream_peek(struct ary_json_stream *stream);

/* Opens the current item if it begins with BRACKET, `{` or `[`. False: it does not, or an error. */
bool ary_json_stream_enter(struct ary_json_stream *stream, char bracket);

/* Validates the current item, and copies it to `value`. False: an error. */
bool ary_json_stream_load(struct ary_json_stream *stream);

/* Consumes as much of WORD as follows. Returns whether that was all of WORD. */
bool ary_json_stream_take(struct ary_json_stream *stream, const char *word);

/* Fails with CORRUPT and the printf-style FORMAT, unless STREAM has an error. Returns false. */
bool ary_json_stream_refuse(struct ary_json_stream *stream, const char *format, ...)
	ARY_PRINTF(2, 3);

/* Likewise, with NO_MEMORY. */
bool ary_json_stream_lack_memory(struct ary_json_stream *stream);

void ary_json_stream_release(struct ary_json_stream *stream);

#endif
