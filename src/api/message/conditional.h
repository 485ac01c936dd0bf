/* SPDX-License-Identifier: MIT */
/* Conditional requests and ranges (RFC 9110 sections 13 and 14).
 *
 * If-Match and If-None-Match are sets of seqs. Our entity tags are numbers in quotes: the seq of a
 * value, or the checksum of a page. Any other tag matches nothing.
 *
 * Proxies that compress replies make the tags weak, or append the coding (base/etag.h). RFC 9110
 * lets weak tags fail in If-Match. Here they match: no other value ever has the same number, and a
 * client behind such a proxy never sees another tag.
 *
 * A date counts only if the field with entity tags that takes precedence over it is missing. An
 * invalid date is ignored. A value counts as written at the end of its second (date.h), so one that
 * was written in the same second as the date is newer than what the client has.
 *
 * The server sends one range of bytes. It ignores a Range with several ranges, another unit or
 * another syntax, as RFC 9110 allows or requires. Threads: any. */
#ifndef ARY_API_MESSAGE_CONDITIONAL_H
#define ARY_API_MESSAGE_CONDITIONAL_H

#include "api/api.h"

/* Parses If-Match and If-None-Match of CALL into its match sets. INVALID: a field is neither `*`
 * nor a list of entity tags. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_conditional_parse(struct ary_call *call);

/* As ary_conditional_parse. RESPOND: it failed, and the problem is composed. */
enum ary_step ary_conditional_check(struct ary_call *call);

enum { ARY_CONDITION_TEXT_BYTES = 64 };

/* Says why a condition does not hold for the present value, which has SEQ; 0: the key has none. */
void ary_conditional_explain(uint64_t seq, char out[ARY_CONDITION_TEXT_BYTES]);

/* Refuses CALL for that reason. */
ARY_COLD enum ary_step ary_conditional_fail(struct ary_call *call, uint64_t seq);

/* Refuses CALL for REASON if it has a condition. */
enum ary_step ary_conditional_refuse(struct ary_call *call, const char *reason);

/* The fields that make a request conditional. */
#define ARY_CONDITION_BITS                                                                         \
	(ARY_FIELD_BIT(ARY_FIELD_IF_MATCH) | ARY_FIELD_BIT(ARY_FIELD_IF_NONE_MATCH) |              \
	 ARY_FIELD_BIT(ARY_FIELD_IF_MODIFIED_SINCE) |                                              \
	 ARY_FIELD_BIT(ARY_FIELD_IF_UNMODIFIED_SINCE))

/* The result of checking a request's conditions. */
enum ary_verdict {
	ARY_VERDICT_GO_ON,
	ARY_VERDICT_NOT_MODIFIED, /* 304: only for GET and HEAD */
	ARY_VERDICT_FAILED,	  /* 412 */
};

/* Checks the conditions of CALL against the present value, in the order of RFC 9110 section 13.2.2.
 * CALL was admitted, and its match sets were parsed. The value has SEQ and was written at TIME_MS
 * (0: not known). */
enum ary_verdict ary_conditional_evaluate(const struct ary_call *call, uint64_t seq,
					  uint64_t time_ms, uint64_t now_ms);

/* Whether CALL, a write, depends on a date: it has an If-Unmodified-Since with a valid date, and no
 * If-Match. */
bool ary_conditional_needs_time(const struct ary_call *call, uint64_t now_ms);

enum ary_range_kind {
	ARY_RANGE_WHOLE, /* no range applies: send the whole value */
	ARY_RANGE_PART,
	ARY_RANGE_UNSATISFIABLE, /* 416 */
};

/* A part of a value. */
struct ary_range {
	uint64_t first;
	uint64_t size; /* at least 1 */
};

/* Reads TEXT, the value of a Range field, for a value of VALUE_BYTES. PART: *OUT is filled. */
enum ary_range_kind ary_range_parse(struct ary_bytes text, uint64_t value_bytes,
				    struct ary_range *out);

/* As ary_range_parse, for the Range of CALL, which was admitted and asks for the value with SEQ.
 * The range applies only to a GET. If there is an If-Range, it must have the entity tag of this
 * very value. Otherwise the whole value is sent, which is right whatever the client already has.
 *
 * A date in If-Range never matches. Clocks can be set back, so a date is not a strong validator
 * (RFC 9110 section 13.1.5). */
enum ary_range_kind ary_range_of(const struct ary_call *call, uint64_t seq, uint64_t value_bytes,
				 struct ary_range *out);

#endif
