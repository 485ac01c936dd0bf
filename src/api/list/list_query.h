/* SPDX-License-Identifier: MIT */
/* The query of a listing: the parameters of GET /keys, the cursor, and continuation tokens. */
#ifndef ARY_API_LIST_LIST_QUERY_H
#define ARY_API_LIST_LIST_QUERY_H

#include "api/api.h"
#include "api/list/needle.h"
#include "base/prefix_set.h"
#include "store/placement/placement.h"

enum { ARY_LIST_LIMIT_MAX = 1000, ARY_LIST_LIMIT_DEFAULT = 100 };

/* The string parameters. They are decoded, and empty if not given. */
enum ary_list_text {
	ARY_LIST_PREFIX,
	ARY_LIST_START,
	ARY_LIST_AFTER,
	ARY_LIST_END,
	ARY_LIST_DELIMITER,
	ARY_LIST_CONTAINS,
	ARY_LIST_NEXT,
	ARY_LIST_INCLUDE,
	ARY_LIST_TEXT_COUNT,
};

struct ary_list_query {
	struct ary_bytes texts[ARY_LIST_TEXT_COUNT];
	struct ary_needle *needle; /* of `contains`; NULL: the listing is not a search */
	uint64_t limit;
	bool reverse;
	bool count; /* only the number of keys is wanted */
	bool with_meta;
	bool with_value;
	bool with_by;	 /* not for a multi-get */
	bool with_bytes; /* only with `count` */
	/* The keys that are still to be listed: the part of `full_range` beyond the cursor. */
	struct ary_key_range range;
	bool is_at_end; /* no key can follow the cursor */
	/* The first key that the next shard owns. ary_list_query_enter_shard has made `range` end
	 * at this key. Empty if the listing ends in this shard. */
	struct ary_bytes boundary;
	struct ary_placements *placements; /* a reference to the placement table, or NULL */
	/* The fields below are private. The fields `texts` and `range` above point into the buffers
	 * below. */
	struct ary_key_range full_range; /* all keys that the query parameters select */
	struct ary_buf storage[ARY_LIST_TEXT_COUNT];
	struct ary_buf prefix_end;
	/* the bound at which the listing resumes; set by ary_list_query_advance */
	struct ary_buf position;
};

/* Parses the query parameters of CALL into OUT. The caller must release OUT, even after a failure.
 * Returns RESPOND if a parameter is invalid, or two contradict each other. */
enum ary_step ary_list_query_parse(struct ary_call *call, uint64_t key_bytes_max,
				   struct ary_list_query *out);

/* As ary_list_query_parse, for a multi-get: reads only the parameter `include`. */
enum ary_step ary_list_query_parse_include(struct ary_call *call, struct ary_list_query *out);
void ary_list_query_release(struct ary_list_query *query);

/* Advances the cursor past KEY. With IS_PREFIX, also past all keys that begin with KEY. Returns
 * false if out of memory. */
ARY_MUST_CHECK bool ary_list_query_advance(struct ary_list_query *query, struct ary_bytes key,
					   bool is_prefix);

/* Cuts the range of QUERY at the next shard boundary. Returns the placement of the keys before the
 * boundary. It is borrowed until this function is called again, or QUERY is released. */
const struct ary_placement *ary_list_query_enter_shard(struct ary_list_query *query,
						       struct ary_store *store);

/* Whether the placement table of STORE is unchanged since ary_list_query_enter_shard. If not, some
 * keys of QUERY may have moved to another shard. */
bool ary_list_query_is_current(const struct ary_list_query *query, struct ary_store *store);

/* Appends a continuation token to OUT. A request with the same parameters and this token as `next`
 * resumes after KEY. With IS_PREFIX, it resumes after all keys that begin with KEY. Returns false
 * if out of memory. */
ARY_MUST_CHECK bool ary_list_query_token(const struct ary_list_query *query, struct ary_bytes key,
					 bool is_prefix, struct ary_buf *out);

/* Moves the cursor to TOKEN, as if TOKEN were the parameter `next`. INVALID if TOKEN is not from a
 * listing with the same parameters. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_list_query_resume(struct ary_list_query *query,
						     struct ary_bytes token);

/* Appends a continuation token that resumes at the shard boundary. Call this when the whole range
 * is listed. Appends nothing if QUERY has no `boundary`, or if READABLE (NULL: all keys) has none
 * of the keys beyond it. */
ARY_MUST_CHECK bool ary_list_query_boundary_token(const struct ary_list_query *query,
						  const struct ary_prefixes *readable,
						  struct ary_buf *out);

#endif
