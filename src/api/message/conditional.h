/* SPDX-License-Identifier: MIT */
/* Conditional requests and ranges (RFC 9110 sections 13 and 14).
 *
 * If-Match and If-None-Match are parsed into sets of seqs. Our ETags are numbers in quotes: the seq
 * of a value, or the checksum of a built-in page. Any other ETag matches nothing.
 *
 * Proxies that compress replies make ETags weak, or append the coding (base/etag.h). In RFC 9110, a
 * weak ETag fails If-Match. Here it matches: no other value ever has the same seq, and a client
 * behind such a proxy never sees a strong ETag.
 *
 * If-Match takes precedence over If-Unmodified-Since, and If-None-Match over If-Modified-Since. An
 * invalid date is ignored. A write time is rounded up to the end of its second (date.h), so a value
 * written in the same second as the client's date counts as modified.
 *
 * The server sends a single byte range. It ignores a Range with several ranges, another unit or
 * another syntax, as RFC 9110 allows or requires. Threads: any. */
#ifndef ARY_API_MESSAGE_CONDITIONAL_H
#define ARY_API_MESSAGE_CONDITIONAL_H

#include "api/api.h"

/* Parses the headers If-Match and If-None-Match into `if_match` and `if_none_match` of CALL. Fails
 * with INVALID if a header is neither `*` nor a list of entity tags, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_conditional_parse(struct ary_call *call);

/* Calls ary_conditional_parse. On failure, composes the error response and returns RESPOND. */
enum ary_step ary_conditional_check(struct ary_call *call);

enum { ARY_CONDITION_TEXT_BYTES = 64 };

/* Writes the error detail for a failed precondition. SEQ is the key's current revision; 0: the key
 * has no value. */
void ary_conditional_explain(uint64_t seq, char out[ARY_CONDITION_TEXT_BYTES]);

/* Refuses CALL with 412. SEQ is the key's current revision; 0: the key has no value. */
ARY_COLD enum ary_step ary_conditional_fail(struct ary_call *call, uint64_t seq);

/* Refuses CALL with 400 and the detail REASON if it has any precondition header. */
enum ary_step ary_conditional_refuse(struct ary_call *call, const char *reason);

/* The fields that make a request conditional. */
#define ARY_CONDITION_BITS                                                                         \
	(ARY_FIELD_BIT(ARY_FIELD_IF_MATCH) | ARY_FIELD_BIT(ARY_FIELD_IF_NONE_MATCH) |              \
	 ARY_FIELD_BIT(ARY_FIELD_IF_MODIFIED_SINCE) |                                              \
	 ARY_FIELD_BIT(ARY_FIELD_IF_UNMODIFIED_SINCE))

/* The result of evaluating a request's preconditions. */
enum ary_verdict {
	ARY_VERDICT_GO_ON,
	ARY_VERDICT_NOT_MODIFIED, /* 304: only for GET and HEAD */
	ARY_VERDICT_FAILED,	  /* 412 Precondition Failed */
};

/* Evaluates the preconditions of CALL against the current value, in the order of RFC 9110 section
 * 13.2.2. That value has the revision SEQ, and was written at TIME_MS (0: unknown). CALL must have
 * passed ary_api_admit and ary_conditional_parse. */
enum ary_verdict ary_conditional_evaluate(const struct ary_call *call, uint64_t seq,
					  uint64_t time_ms, uint64_t now_ms);

/* Whether CALL, a write, depends on a date: it has an If-Unmodified-Since with a valid date, and no
 * If-Match. */
bool ary_conditional_needs_time(const struct ary_call *call, uint64_t now_ms);

enum ary_range_kind {
	ARY_RANGE_WHOLE, /* no range applies: send the whole value */
	ARY_RANGE_PART,
	ARY_RANGE_UNSATISFIABLE, /* 416 Range Not Satisfiable */
};

/* A byte range of a value. */
struct ary_range {
	uint64_t first;
	uint64_t size; /* at least 1 */
};

/* Parses TEXT, the value of a Range header, for a value of VALUE_BYTES. Fills *OUT if the result is
 * PART. */
enum ary_range_kind ary_range_parse(struct ary_bytes text, uint64_t value_bytes,
				    struct ary_range *out);

/* As ary_range_parse, for the Range header of CALL. The requested value has the revision SEQ. The
 * range applies only to a GET, and only if If-Range is absent or has exactly the ETag of this
 * value. Otherwise the whole value is sent, which is always correct. CALL must have passed
 * ary_api_admit.
 *
 * A date in If-Range never matches. Clocks can be set back, so a date is not a strong validator
 * (RFC 9110 section 13.1.5). */
enum ary_range_kind ary_range_of(const struct ary_call *call, uint64_t seq, uint64_t value_bytes,
				 struct ary_range *out);

#endif
