/* SPDX-License-Identifier: MIT */
/* Reads single members of a JSON object that a server has sent, for the client commands. Each call
 * parses all of OBJECT. Text that is no JSON object has no members.
 *
 * Threads: any. Limits: the caller must limit the size of the input. */
#ifndef ARY_API_ADMIN_REPLY_H
#define ARY_API_ADMIN_REPLY_H

#include <stdbool.h>
#include <stdint.h>

#include "api/message/problem.h"
#include "base/attr.h"
#include "base/bytes.h"

/* Whether OBJECT has the member NAME. */
bool ary_reply_has(struct ary_bytes object, const char *name);

/* Reads the member NAME of OBJECT. False: it is missing, or no integer from 0 on; OUT is
 * untouched. */
ARY_MUST_CHECK bool ary_reply_number(struct ary_bytes object, const char *name, uint64_t *out);

/* Sets OUT to the member NAME of OBJECT. False: it is missing or no string, or memory ran out. */
ARY_MUST_CHECK bool ary_reply_text(struct ary_bytes object, const char *name, struct ary_buf *out);

/* Whether OBJECT is a problem (RFC 9457) of KIND. */
bool ary_reply_is_problem(struct ary_bytes object, enum ary_problem_kind kind);

#endif
