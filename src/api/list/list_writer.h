/* SPDX-License-Identifier: MIT */
/* Formats the response of GET /keys: keys, common prefixes or a count, as JSON, NDJSON or plain
 * text. */
#ifndef ARY_API_LIST_LIST_WRITER_H
#define ARY_API_LIST_LIST_WRITER_H

#include "api/api.h"

enum ary_list_format { ARY_LIST_JSON, ARY_LIST_NDJSON, ARY_LIST_PLAIN };

/* A page is full when its text has ARY_LIST_TEXT_BYTES, or when the records of its keys have
 * ARY_LIST_READ_BYTES, so that it does not block the event loop. Finishing it on another thread
 * would hold memory for clients that may have gone. */
enum { ARY_LIST_TEXT_BYTES = 1024 * 1024, ARY_LIST_READ_BYTES = 4 * 1024 * 1024 };

/* Builds the reply to a key listing: a page of keys, or their count. Set the first five fields,
 * and zero the rest. If memory runs out, the functions below set `failed`. */
struct ary_list_writer {
	enum ary_list_format format;
	bool is_keys_only; /* only for NDJSON: a line has no `size`, which the index lacks */
	bool with_meta;
	bool with_value;
	bool with_by;
	struct ary_buf text;
	/* only for JSON: the common prefixes (as in S3 listings), which are written after the
	 * keys */
	struct ary_buf prefixes;
	size_t offered_keys; /* how many keys ary_list_writer_offer_key has added */
	uint64_t read_bytes; /* the size of the records of the values that were added */
	bool failed;
};

/* Returns the format that the Accept header of CALL prefers. */
enum ary_list_format ary_list_format_of(const struct ary_call *call);

/* Whether `include=value` shows the content of VALUE. It omits that of values above 1 MiB, and of
 * large values, which are stored as Part records. */
bool ary_list_shows_value(const struct ary_value *value);

/* Whether WRITER shows more of a key than the index has. */
bool ary_list_writer_needs_values(const struct ary_list_writer *writer);

/* Adds KEY, whose revision is SEQ, to a WRITER that needs no values. */
void ary_list_writer_add_key_only(struct ary_list_writer *writer, struct ary_bytes key,
				  uint64_t seq);

/* Adds KEY with its VALUE. Plain text ignores VALUE. */
void ary_list_writer_add_key(struct ary_list_writer *writer, struct ary_bytes key,
			     const struct ary_value *value);

/* A visitor for a multi-get: adds KEY with its VALUE to WRITER, unless its page is full. */
bool ary_list_writer_offer_key(void *writer, struct ary_bytes key, struct ary_value *value);

/* Adds PREFIX, which stands for all keys that begin with it. */
void ary_list_writer_add_prefix(struct ary_list_writer *writer, struct ary_bytes prefix);

/* Whether the page in WRITER is full, so that no further key may be added. */
bool ary_list_writer_is_full(const struct ary_list_writer *writer);

/* Ends a page. NEXT is the token of the next page, or empty. */
void ary_list_writer_end(struct ary_list_writer *writer, struct ary_bytes next);

/* Writes COUNT, the number of matching keys, as the reply in place of a page of keys. Adds *BYTES,
 * unless BYTES is NULL. */
void ary_list_writer_count(struct ary_list_writer *writer, uint64_t count, const uint64_t *bytes);

/* Makes the text of WRITER the response to CALL. */
void ary_list_writer_respond(struct ary_call *call, struct ary_list_writer *writer);

/* Frees what WRITER holds. */
void ary_list_writer_release(struct ary_list_writer *writer);

#endif
