/* SPDX-License-Identifier: MIT */
/* Parses the parameters of GET /keys, and encodes and decodes continuation tokens.
 *
 * A token is the base64url of a checksum (4 bytes, little-endian), a letter, and a key. The letter
 * says where to resume: 'k' after the key, 'p' after all keys with this prefix, 's' at the key. The
 * checksum covers the letter, the key, and the parameters that select and order keys. It does not
 * prevent forgery, which would be harmless. It rejects the token of another listing, which would
 * silently skip keys. */
#include "api/list/list_query.h"

#include <stdlib.h>
#include <string.h>

#include "api/message/problem.h"
#include "api/message/uri.h"
#include "base/base64.h"
#include "base/hash.h"

enum { CHECKSUM_BYTES = 4, TOKEN_HEAD_BYTES = CHECKSUM_BYTES + 1 };

static const char *const text_names[ARY_LIST_TEXT_COUNT] = {
	[ARY_LIST_PREFIX] = "prefix",	    [ARY_LIST_START] = "start",
	[ARY_LIST_AFTER] = "after",	    [ARY_LIST_END] = "end",
	[ARY_LIST_DELIMITER] = "delimiter", [ARY_LIST_NEXT] = "next",
	[ARY_LIST_INCLUDE] = "include",	    [ARY_LIST_CONTAINS] = "contains",
};

static enum ary_step refuse(struct ary_call *call, const char *detail)
{
	return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER, "%s", detail);
}

static enum ary_step out_of_memory(struct ary_call *call)
{
	return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
}

static enum ary_step read_texts(struct ary_call *call, uint64_t key_bytes_max,
				struct ary_list_query *query)
{
	for (unsigned i = 0; i < ARY_LIST_TEXT_COUNT; i++) {
		struct ary_bytes *text = &query->texts[i];
		enum ary_step step = ary_query_text(call, text_names[i], &query->storage[i], text);

		if (step != ARY_STEP_GO_ON)
			return step;
		/* Copy the parameter, because a streamed listing outlives the call. */
		if (text->size > 0 && query->storage[i].size == 0) {
			if (!ary_buf_append(&query->storage[i], *text))
				return out_of_memory(call);
			*text = ary_buf_view(&query->storage[i]);
		}
		if (i < ARY_LIST_NEXT && text->size > key_bytes_max)
			return ary_problem_respond(call, ARY_PROBLEM_INVALID_PARAMETER,
						   "%s has %zu bytes; the limit is %llu",
						   text_names[i], text->size,
						   (unsigned long long)key_bytes_max);
	}
	return ARY_STEP_GO_ON;
}

static enum ary_step read_include(struct ary_call *call, bool is_list, struct ary_list_query *query)
{
	struct ary_bytes rest = query->texts[ARY_LIST_INCLUDE];

	while (rest.size > 0) {
		struct ary_bytes word = ary_bytes_cut(rest, ',', &rest);

		if (ary_bytes_equal(word, ary_bytes_of("meta")))
			query->with_meta = true;
		else if (ary_bytes_equal(word, ary_bytes_of("value")))
			query->with_value = true;
		else if (is_list && ary_bytes_equal(word, ary_bytes_of("by")))
			query->with_by = true;
		else if (query->count && ary_bytes_equal(word, ary_bytes_of("bytes")))
			query->with_bytes = true;
		else
			return refuse(
				call,
				"include must be meta, value or meta,value; in a list, also by; "
				"with count, bytes");
	}
	return ARY_STEP_GO_ON;
}

static enum ary_step read_flags(struct ary_call *call, struct ary_list_query *query)
{
	enum ary_step step = ary_query_flag(call, "reverse", &query->reverse);

	if (step == ARY_STEP_GO_ON)
		step = ary_query_flag(call, "count", &query->count);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_number(call, "limit", 1, ARY_LIST_LIMIT_MAX, &query->limit);
	if (step == ARY_STEP_GO_ON)
		step = read_include(call, true, query);
	return step;
}

static bool is_page_only(const struct ary_call *call, const struct ary_list_query *query)
{
	return ary_query_has(call, "limit") || query->reverse ||
	       query->texts[ARY_LIST_DELIMITER].size > 0 || query->texts[ARY_LIST_NEXT].size > 0 ||
	       query->with_meta || query->with_value || query->with_by ||
	       query->texts[ARY_LIST_CONTAINS].size > 0;
}

static enum ary_step check_combination(struct ary_call *call, const struct ary_list_query *query)
{
	struct ary_bytes start = query->texts[ARY_LIST_START];
	struct ary_bytes after = query->texts[ARY_LIST_AFTER];
	struct ary_bytes end = query->texts[ARY_LIST_END];

	if (ary_query_has(call, "delimiter") && query->texts[ARY_LIST_DELIMITER].size == 0)
		return refuse(call, "delimiter must not be empty");
	if (start.size > 0 && after.size > 0)
		return refuse(call, "start and after both say where to begin; use one of them");
	if (end.size > 0 && ary_bytes_compare(start, end) > 0)
		return refuse(call, "end comes before start");
	if (end.size > 0 && ary_bytes_compare(after, end) > 0)
		return refuse(call, "end comes before after");
	if (query->count && is_page_only(call, query))
		return refuse(call, "count can be combined only with prefix, start, after, end and "
				    "include=bytes");
	return ARY_STEP_GO_ON;
}

/* Computes the key range from prefix, start, after and end. Returns false if out of memory. */
static bool make_range(struct ary_list_query *query)
{
	struct ary_bytes prefix = query->texts[ARY_LIST_PREFIX];
	struct ary_bytes after = query->texts[ARY_LIST_AFTER];
	struct ary_key_range *range = &query->range;
	struct ary_bytes behind;

	if (!ary_bytes_prefix_end(prefix, &query->prefix_end))
		return false;
	*range = (struct ary_key_range){.from = query->texts[ARY_LIST_START],
					.to = query->texts[ARY_LIST_END],
					.reverse = query->reverse};
	if (after.size > 0) {
		range->from = after;
		range->after = true;
	}
	if (ary_bytes_compare(range->from, prefix) < 0) {
		range->from = prefix;
		range->after = false;
	}
	behind = ary_buf_view(&query->prefix_end);
	if (range->to.size == 0 || (behind.size > 0 && ary_bytes_compare(behind, range->to) < 0))
		range->to = behind;
	query->full_range = *range;
	return true;
}

/* Returns false if out of memory. */
static bool make_needle(struct ary_list_query *query)
{
	if (query->texts[ARY_LIST_CONTAINS].size == 0)
		return true;
	query->needle = ary_needle_create(query->texts[ARY_LIST_CONTAINS]);
	return query->needle != NULL;
}

const struct ary_placement *ary_list_query_enter_shard(struct ary_list_query *query,
						       struct ary_store *store)
{
	struct ary_key_range *range = &query->range;
	struct ary_placement_range shard;

	ary_placements_release(query->placements);
	query->placements = ary_placements_hold(store);
	query->boundary = (struct ary_bytes){NULL, 0};
	ary_placements_range(query->placements, query->reverse ? range->to : range->from,
			     query->reverse, &shard);
	if (query->is_at_end) {
		return shard.placement;
	} else if (query->reverse && ary_bytes_compare(shard.first, range->from) > 0) {
		query->boundary = range->from = shard.first;
		range->after = false;
	} else if (!query->reverse && shard.end.size > 0 &&
		   (range->to.size == 0 || ary_bytes_compare(shard.end, range->to) < 0)) {
		query->boundary = range->to = shard.end;
	}
	return shard.placement;
}

bool ary_list_query_advance(struct ary_list_query *query, struct ary_bytes key, bool is_prefix)
{
	struct ary_key_range *range = &query->range;
	struct ary_buf *position = &query->position;
	bool fits;

	position->size = 0;
	if (is_prefix && !query->reverse)
		fits = ary_bytes_prefix_end(key, position);
	else
		fits = ary_buf_append(position, key);
	if (!fits)
		return false;
	if (position->size == 0)
		query->is_at_end = true;
	else if (query->reverse)
		range->to = ary_buf_view(position);
	else
		range->from = ary_buf_view(position);
	if (!query->reverse)
		range->after = !is_prefix;
	return true;
}

static uint32_t checksum(const struct ary_list_query *query, char kind, struct ary_bytes key)
{
	struct ary_bytes contains = query->texts[ARY_LIST_CONTAINS];
	uint8_t head[2] = {(uint8_t)kind, query->reverse};
	uint32_t crc = ary_crc32c(head, sizeof(head));

	for (unsigned i = ARY_LIST_PREFIX; i <= ARY_LIST_DELIMITER; i++) {
		struct ary_bytes text = query->texts[i];
		uint8_t size[] = {(uint8_t)text.size, (uint8_t)(text.size >> 8),
				  (uint8_t)(text.size >> 16)};

		crc = ary_crc32c_more(crc, size, sizeof(size));
		crc = ary_crc32c_more(crc, text.data, text.size);
	}
	/* Without its size, so that the tokens of a plain list suit shards that lack searches. */
	crc = ary_crc32c_more(crc, contains.data, contains.size);
	return ary_crc32c_more(crc, key.data, key.size);
}

static void put_head(const struct ary_list_query *query, char kind, struct ary_bytes key,
		     uint8_t out[TOKEN_HEAD_BYTES])
{
	uint32_t crc = checksum(query, kind, key);

	for (unsigned i = 0; i < CHECKSUM_BYTES; i++)
		out[i] = (uint8_t)(crc >> 8 * i);
	out[CHECKSUM_BYTES] = (uint8_t)kind;
}

bool ary_list_query_is_current(const struct ary_list_query *query, struct ary_store *store)
{
	struct ary_placements *placements = ary_placements_hold(store);
	bool is_current = placements == query->placements;

	ary_placements_release(placements);
	return is_current;
}

static bool append_token(const struct ary_list_query *query, struct ary_bytes key, char kind,
			 struct ary_buf *out)
{
	uint8_t head[TOKEN_HEAD_BYTES];
	struct ary_buf plain = {0};
	bool fits;

	put_head(query, kind, key, head);
	fits = ary_buf_append(&plain, (struct ary_bytes){head, sizeof(head)}) &&
	       ary_buf_append(&plain, key) && ary_base64url_encode(ary_buf_view(&plain), out);
	ary_buf_release(&plain);
	return fits;
}

bool ary_list_query_token(const struct ary_list_query *query, struct ary_bytes key, bool is_prefix,
			  struct ary_buf *out)
{
	return append_token(query, key, is_prefix ? 'p' : 'k', out);
}

/* The token normally makes the next page begin at the shard boundary. But the cursor may be beyond
 * the boundary already, after a common prefix that has keys in both shards. The next page then
 * begins at the cursor.
 *
 * A boundary is a moved prefix, which may be the name of another client. So the token skips the
 * keys that the client may not read. */
bool ary_list_query_boundary_token(const struct ary_list_query *query,
				   const struct ary_prefixes *readable, struct ary_buf *out)
{
	const struct ary_key_range *full = &query->full_range;
	struct ary_bytes from = query->range.from, to = query->range.to, key = query->boundary;

	if (key.size == 0 || query->is_at_end)
		return true;
	if (query->reverse) {
		if (to.size > 0 && ary_bytes_compare(to, key) < 0)
			key = to;
		if (readable != NULL && (!ary_prefixes_round_down(readable, key, &key) ||
					 ary_bytes_compare(key, full->from) <= 0))
			return true;
		return append_token(query, key, 'k', out);
	}
	if (ary_bytes_compare(from, key) > 0)
		key = from;
	if (readable != NULL && (!ary_prefixes_round_up(readable, key, &key) ||
				 (full->to.size > 0 && ary_bytes_compare(key, full->to) >= 0)))
		return true;
	return append_token(query, key, 's', out);
}

/* Whether PLAIN, a decoded continuation token, was made for a listing with the same parameters as
 * QUERY. */
static bool is_valid_token(const struct ary_list_query *query, struct ary_bytes plain)
{
	uint8_t head[TOKEN_HEAD_BYTES];
	struct ary_bytes key;

	if (plain.size <= TOKEN_HEAD_BYTES)
		return false;
	key = (struct ary_bytes){plain.data + TOKEN_HEAD_BYTES, plain.size - TOKEN_HEAD_BYTES};
	if (!ary_bytes_start_with(key, query->texts[ARY_LIST_PREFIX]))
		return false;
	put_head(query, (char)plain.data[CHECKSUM_BYTES], key, head);
	return memcmp(plain.data, head, sizeof(head)) == 0 &&
	       memchr("kps", head[CHECKSUM_BYTES], 3) != NULL;
}

/* Whether RANGE, the key range that a continuation token resumes, starts within BEFORE, the full
 * range of the query. This keeps a forged token from listing keys outside the query's range. */
static bool is_in_bounds(const struct ary_key_range *before, const struct ary_key_range *range)
{
	if (range->reverse)
		return before->to.size == 0 || ary_bytes_compare(range->to, before->to) <= 0;
	return ary_bytes_compare(range->from, before->from) >= 0;
}

enum ary_status ary_list_query_resume(struct ary_list_query *query, struct ary_bytes token)
{
	struct ary_buf plain = {0};
	enum ary_status status = ary_base64url_decode(token, &plain);

	query->range = query->full_range;
	query->is_at_end = false;
	if (status == ARY_OK && is_valid_token(query, ary_buf_view(&plain))) {
		struct ary_bytes key = {plain.data + TOKEN_HEAD_BYTES,
					plain.size - TOKEN_HEAD_BYTES};

		if (!ary_list_query_advance(query, key, plain.data[CHECKSUM_BYTES] == 'p'))
			status = ARY_NO_MEMORY;
		else if (!is_in_bounds(&query->full_range, &query->range))
			status = ARY_INVALID;
		if (plain.data[CHECKSUM_BYTES] == 's')
			query->range.after = false;
	} else if (status == ARY_OK && token.size > 0) {
		status = ARY_INVALID;
	}
	ary_buf_release(&plain);
	return status;
}

static enum ary_step apply_token(struct ary_call *call, struct ary_list_query *query)
{
	struct ary_bytes token = query->texts[ARY_LIST_NEXT];
	enum ary_status status = token.size > 0 ? ary_list_query_resume(query, token) : ARY_OK;

	if (status == ARY_NO_MEMORY)
		return out_of_memory(call);
	return status == ARY_OK ? ARY_STEP_GO_ON
				: refuse(call, "next must be what the previous page gave as its "
					       "next, with the same parameters");
}

enum ary_step ary_list_query_parse(struct ary_call *call, uint64_t key_bytes_max,
				   struct ary_list_query *out)
{
	enum ary_step step;

	*out = (struct ary_list_query){.limit = ARY_LIST_LIMIT_DEFAULT};
	step = read_texts(call, key_bytes_max, out);
	if (step == ARY_STEP_GO_ON)
		step = read_flags(call, out);
	if (step == ARY_STEP_GO_ON)
		step = check_combination(call, out);
	if (step == ARY_STEP_GO_ON && !(make_range(out) && make_needle(out)))
		step = out_of_memory(call);
	if (step == ARY_STEP_GO_ON)
		step = apply_token(call, out);
	return step;
}

enum ary_step ary_list_query_parse_include(struct ary_call *call, struct ary_list_query *out)
{
	*out = (struct ary_list_query){.limit = 0};
	enum ary_step step = ary_query_text(call, text_names[ARY_LIST_INCLUDE],
					    &out->storage[ARY_LIST_INCLUDE],
					    &out->texts[ARY_LIST_INCLUDE]);

	return step == ARY_STEP_GO_ON ? read_include(call, false, out) : step;
}

void ary_list_query_release(struct ary_list_query *query)
{
	for (unsigned i = 0; i < ARY_LIST_TEXT_COUNT; i++)
		ary_buf_release(&query->storage[i]);
	free(query->needle);
	ary_buf_release(&query->prefix_end);
	ary_buf_release(&query->position);
	ary_placements_release(query->placements);
}
