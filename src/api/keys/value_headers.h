/* SPDX-License-Identifier: MIT */
/* A value's attributes as HTTP headers, which a PUT sets and a GET returns: type, encoding,
 * metadata and expiry.
 *
 * The server ignores the type application/x-www-form-urlencoded, because curl, PHP, axios and
 * others send it by default. It sniffs the type from the whole body instead: text if the bytes are
 * text and have no Content-Encoding, otherwise application/octet-stream.
 * Threads: any. */
#ifndef ARY_API_KEYS_VALUE_HEADERS_H
#define ARY_API_KEYS_VALUE_HEADERS_H

#include "api/api.h"

/* Checks the attributes that CALL, an admitted PUT, gives for its value, and notes them in CALL.
 * They are Content-Type, Content-Encoding, the Aryavarth-Meta- headers, and the TTL (the parameter
 * ttl, or Aryavarth-TTL). If an attribute is invalid, returns RESPOND with one of the problems
 * bad-content-type, bad-content-encoding, bad-metadata, metadata-too-large, bad-ttl,
 * invalid-parameter or bad-percent-encoding. May also respond with out-of-memory.
 * A value that names no TTL gets the default TTL. */
enum ary_step ary_value_headers_check(const struct ary_api *api, struct ary_call *call);

/* Parses only the TTL of CALL into `call->write.ttl_ms`, and applies no default. *IS_GIVEN_OUT says
 * whether the request names a TTL; `none` is given, and 0. Returns GO_ON, or RESPOND with bad-ttl,
 * invalid-parameter, bad-percent-encoding or out-of-memory. */
enum ary_step ary_value_headers_check_ttl(struct ary_call *call, bool *is_given_out);

/* Gives the write of CALL the default TTL of API, unless its key ends with `.lock`. */
void ary_value_headers_default_ttl(const struct ary_api *api, struct ary_call *call);

/* Content sniffing: checks whether the bytes in CALL's body are text, if the value's type is to be
 * guessed. Call this once for each chunk of the value, in order. */
void ary_value_headers_sniff(struct ary_call *call);

/* Sets the type, encoding and metadata of CALL's write to what ary_value_headers_check has parsed.
 * The write borrows from CALL, but not from the request's headers. Returns false if out of
 * memory. */
ARY_MUST_CHECK bool ary_value_headers_fill(struct ary_call *call);

/* Adds the headers for VALUE's encoding, expiry and metadata. Metadata is sorted by name. */
void ary_value_headers_add(struct ary_response *response, const struct ary_value *value);

/* Adds Aryavarth-Expires for a value that expires at EXPIRES_MS, unless that is 0 (never) or after
 * the year 9999. */
void ary_value_headers_add_expires(struct ary_response *response, uint64_t expires_ms);

/* Appends the attributes of VALUE to OUT as JSON members, each with a comma before it: type,
 * modified, encoding, expires, meta. Returns false if out of memory; partial text may have been
 * appended. */
ARY_MUST_CHECK bool ary_value_headers_append(struct ary_buf *out, const struct ary_value *value);

#endif
