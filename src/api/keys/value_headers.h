/* SPDX-License-Identifier: MIT */
/* What a PUT says about its value in headers, and a GET returns: type, encoding, metadata, and when
 * the value expires.
 *
 * The server ignores the type of a form (application/x-www-form-urlencoded), because curl, PHP,
 * axios and others send it if they were told no type. It stores a type that depends on the bytes
 * instead, when all have arrived: text if they are text and have no Content-Encoding, or else
 * application/octet-stream. Threads: any. */
#ifndef ARY_API_KEYS_VALUE_HEADERS_H
#define ARY_API_KEYS_VALUE_HEADERS_H

#include "api/api.h"

/* Checks Content-Type, Content-Encoding, the Aryavarth-Meta- fields and the time to live (parameter
 * ttl, or Aryavarth-TTL) of CALL, an admitted PUT, and notes them in CALL. RESPOND: one of them
 * cannot be stored (bad-content-type, bad-content-encoding, bad-metadata, metadata-too-large,
 * bad-ttl, invalid-parameter, bad-percent-encoding), or memory ran out (out-of-memory). */
enum ary_step ary_value_headers_check(struct ary_call *call);

/* Looks at the bytes in CALL's body, if the type depends on them. Call this once for each piece of
 * the value, in their order. */
void ary_value_headers_sniff(struct ary_call *call);

/* Puts the noted type, encoding and metadata into the write of CALL. The write borrows from CALL,
 * but not from the head of the request. False: out of memory. */
ARY_MUST_CHECK bool ary_value_headers_fill(struct ary_call *call);

/* Adds the encoding of VALUE, when it expires, and its metadata in the order of the names. */
void ary_value_headers_add(struct ary_response *response, const struct ary_value *value);

/* Adds Aryavarth-Expires for a value that expires at EXPIRES_MS, unless that is 0 (never) or after
 * the year 9999. */
void ary_value_headers_add_expires(struct ary_response *response, uint64_t expires_ms);

/* Appends what is known about VALUE to OUT, as members of a JSON object, each with a comma before
 * it: type, modified, encoding, expires, meta. False: out of memory; some of it may have been
 * appended. */
ARY_MUST_CHECK bool ary_value_headers_append(struct ary_buf *out, const struct ary_value *value);

#endif
