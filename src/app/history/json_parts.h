/* SPDX-License-Identifier: MIT */
/* Splits the nested JSON of a history reply into the texts of its parts. A command parses one part
 * at a time with api/reply/reply.h, or prints it as the server has sent it. Pure functions.
 *
 * Limits: validates nothing. Each result borrows from the input, whatever that is. */
#ifndef ARY_APP_HISTORY_JSON_PARTS_H
#define ARY_APP_HISTORY_JSON_PARTS_H

#include "base/bytes.h"

/* Returns the text between the brackets of an array or an object. Empty for another VALUE. */
struct ary_bytes ary_json_parts_of(struct ary_bytes value);

/* Cuts the first element or member off PARTS, and returns it. Empty: there is none. */
struct ary_bytes ary_json_parts_next(struct ary_bytes *parts);

/* Returns the text of the value of OBJECT's member NAME. Empty: there is no such member. */
struct ary_bytes ary_json_parts_member(struct ary_bytes object, const char *name);

#endif
