/* SPDX-License-Identifier: MIT */
/* The reader of what another Aryavarth server replies, for the commands and for the proxy. A body
 * is parsed once, and code decides by its members, never by its text. released.h has the
 * exceptions.
 *
 * A body that is not a complete JSON object has no members, and is not a problem of Aryavarth.
 *
 * Threads: one for each reply. Limits: the caller must limit the size of the input. */
#ifndef ARY_API_REPLY_REPLY_H
#define ARY_API_REPLY_REPLY_H

#include <stdbool.h>
#include <stdint.h>

#include "api/message/problem.h"
#include "base/attr.h"
#include "base/bytes.h"

/* A zeroed reply has no members. */
struct ary_reply {
	struct json_t *root;	       /* private to the api layer */
	bool is_problem;	       /* of Aryavarth (RFC 9457), perhaps of a later version */
	bool is_known;		       /* this version knows the problem */
	enum ary_problem_kind problem; /* only if `is_known` */
};

/* Parses BODY. Release the result. Without memory, it has no members. */
struct ary_reply ary_reply_parse(struct ary_bytes body);

/* Leaves REPLY without members. */
void ary_reply_release(struct ary_reply *reply);

static inline bool ary_reply_is(const struct ary_reply *reply, enum ary_problem_kind kind)
{
	return reply->is_known && reply->problem == kind;
}

bool ary_reply_has(const struct ary_reply *reply, const char *name);

/* Reads the member NAME. False: it is missing, or no integer from 0 on; OUT is untouched. */
ARY_MUST_CHECK bool ary_reply_number(const struct ary_reply *reply, const char *name,
				     uint64_t *out);

/* Returns the member NAME, borrowed until release. FALLBACK: it is missing, or no string. */
const char *ary_reply_text(const struct ary_reply *reply, const char *name, const char *fallback);

/* Whether REPLY is a problem of Aryavarth that reports no partial work. An import that fails
 * halfway has `line` in its reply, and a delete of a prefix has `deleted`. */
bool ary_reply_is_refusal(const struct ary_reply *reply);

/* Returns the number of the input line at which an import has failed; 0: REPLY names none. */
uint64_t ary_reply_failed_line(const struct ary_reply *reply);

/* Whether REPLY is the summary of an import by POST /changes. Sets *CONFLICTS_OUT to the number of
 * lines that were skipped because their `if_seq` did not match. */
bool ary_reply_is_import(const struct ary_reply *reply, uint64_t *conflicts_out);

/* Explains REPLY, an error with HTTP_STATUS. Fills ERR with the title and the detail of the
 * problem, or with the HTTP status if there is no title. Returns a status that is never OK:
 * - for a problem that this version knows: the result of ary_problem_status
 * - for any other 503 or 429: BUSY
 * - for any other 5xx, if IS_WRITE: UNCERTAIN, because a proxy may have lost only the response
 * - otherwise: IO */
enum ary_status ary_reply_failure(const struct ary_reply *reply, unsigned http_status,
				  bool is_write, struct ary_error *err);

#endif
