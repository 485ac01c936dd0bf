/* SPDX-License-Identifier: MIT */
/* What a listing asks for: the parameters of GET /keys, and where an earlier page ended. */
#ifndef ARY_API_LIST_LIST_QUERY_H
#define ARY_API_LIST_LIST_QUERY_H

#include "api/api.h"
#include "store/placement/placement.h"

enum { ARY_LIST_LIMIT_MAX = 1000, ARY_LIST_LIMIT_DEFAULT = 100 };

/* Parameters that are texts: decoded, and empty if not given. */
enum ary_list_text {
	ARY_LIST_PREFIX,
	ARY_LIST_START,
	ARY_LIST_AFTER,
	ARY_LIST_END,
	ARY_LIST_DELIMITER,
	ARY_LIST_NEXT,
	ARY_LIST_INCLUDE,
	ARY_LIST_TEXT_COUNT,
};

struct ary_list_query {
	struct ary_bytes texts[ARY_LIST_TEXT_COUNT];
	uint64_t limit;
	bool reverse;
	bool count; /* only the number of keys is wanted */
	bool with_meta;
	bool with_value;
	/* The keys that are still to be listed: those that the parameters select, without those
	 * that were passed. */
	struct ary_key_range range;
	bool is_at_end; /* no keys follow those that were passed */
	/* Set by ary_list_query_enter_shard: the range ends here, and the listing goes on in
	 * another store. Empty: it does not. */
	struct ary_bytes boundary;
	struct ary_placements *placements; /* held */
	/* Private: the memory from which the views borrow. */
	struct ary_key_range full_range; /* what the parameters select */
	struct ary_buf storage[ARY_LIST_TEXT_COUNT];
	struct ary_buf prefix_end;
	struct ary_buf position; /* the bound that ary_list_query_advance set */
};

/* Reads the parameters of CALL into OUT. Release OUT whatever this returns. RESPOND: a parameter is
 * wrong, or two contradict each other, and the problem is composed. */
enum ary_step ary_list_query_parse(struct ary_call *call, uint64_t key_bytes_max,
				   struct ary_list_query *out);
void ary_list_query_release(struct ary_list_query *query);

/* Passes KEY and all that comes before it in the listing. IS_PREFIX: also passes all keys that
 * begin with KEY. False: out of memory. */
ARY_MUST_CHECK bool ary_list_query_advance(struct ary_list_query *query, struct ary_bytes key,
					   bool is_prefix);

/* Ends the range of QUERY where the keys of another store begin. Returns the place of the keys up
 * to there, borrowed until the next call or the release. */
const struct ary_placement *ary_list_query_enter_shard(struct ary_list_query *query,
						       struct ary_store *store);

/* Whether the places of STORE are still those that QUERY has. Otherwise some of its keys may have
 * moved away. */
bool ary_list_query_is_current(const struct ary_list_query *query, struct ary_store *store);

/* Appends a token to OUT. If another request with the same parameters has it as `next`, its listing
 * begins after KEY, as after ary_list_query_advance. False: out of memory. */
ARY_MUST_CHECK bool ary_list_query_token(const struct ary_list_query *query, struct ary_bytes key,
					 bool is_prefix, struct ary_buf *out);

/* Goes on where TOKEN says, as if it was `next` in the request. INVALID: TOKEN is not from such a
 * listing. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_list_query_resume(struct ary_list_query *query,
						     struct ary_bytes token);

/* As ary_list_query_token, after the whole range was listed. Appends nothing if the listing has no
 * edge. */
ARY_MUST_CHECK bool ary_list_query_boundary_token(const struct ary_list_query *query,
						  struct ary_buf *out);

#endif
