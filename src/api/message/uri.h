/* SPDX-License-Identifier: MIT */
/* Request targets, percent-encoding and query strings. Strings have lengths instead of terminators:
 * a key may hold any byte, and %00 must not end it.
 *
 * Raw bytes from 0x80 on stand for themselves, because curl sends them unencoded. A slash and %2F
 * are the same byte. A plus in a path is a plus. In a query it is a space, as in form encoding (URL
 * Standard, section 5).
 *
 * A query has `name=value` pairs between ampersands. Admission has checked the parameters of a
 * call (api/parameters.h): each known one but `key` is given once. The functions that read a
 * parameter of a call return ARY_STEP_GO_ON, or ARY_STEP_RESPOND if they composed a problem. If
 * the parameter is not given, *OUT is untouched, so that it may hold a default. Threads: any. */
#ifndef ARY_API_MESSAGE_URI_H
#define ARY_API_MESSAGE_URI_H

#include "api/api.h"
#include "base/bytes.h"
#include "base/status.h"

/* The parts of a request target. They borrow from the raw target. */
struct ary_target {
	struct ary_bytes authority; /* host and port of an absolute URL; else empty */
	struct ary_bytes path;	    /* still encoded; "*" for the asterisk form */
	struct ary_bytes query;	    /* still encoded, without its question mark */
};

/* Splits the request target RAW. INVALID if it has a space, a control character or a '#', or is
 * neither a path, nor an http or https URL, nor `*`. */
ARY_MUST_CHECK enum ary_status ary_target_split(struct ary_bytes raw, struct ary_target *out);

/* Percent-decodes TEXT, which is from a path, once. *OUT borrows from TEXT if there was nothing to
 * decode. Otherwise *OUT borrows from STORAGE, which is emptied first. Fails with INVALID for a
 * broken escape, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_percent_decode(struct ary_bytes text, struct ary_buf *storage,
						  struct ary_bytes *out);

/* As ary_percent_decode, for a query value: a plus becomes a space. */
ARY_MUST_CHECK enum ary_status ary_form_decode(struct ary_bytes text, struct ary_buf *storage,
					       struct ary_bytes *out);

/* Appends the canonical form of BYTES to OUT. It encodes everything except '/' and the unreserved
 * characters of RFC 3986. The form is the same in a path and in a query. False: out of memory. */
ARY_MUST_CHECK bool ary_percent_encode(struct ary_bytes bytes, struct ary_buf *out);

/* Whether TEXT is the canonical form of BYTES, as ary_percent_encode writes it. */
bool ary_percent_is_canonical(struct ary_bytes text, struct ary_bytes bytes);

/* Whether PATH has a segment that is "." or "..". */
bool ary_path_has_dot_segment(struct ary_bytes path);

/* Appends the URL path of KEY. Uses /keys-b64/ if IN_BASE64, or if KEY has a dot segment, which
 * clients and proxies would remove. False: no memory. */
bool ary_path_put_key(struct ary_bytes key, bool in_base64, struct ary_buf *out);

/* Takes the next `name` or `name=value` off *QUERY, both still encoded. Skips `_=value`, which
 * clients add to bypass caches. False: there are no more. */
bool ary_query_next(struct ary_bytes *query, struct ary_bytes *name_out,
		    struct ary_bytes *value_out);

/* Whether QUERY has a parameter NAME. If so, *VALUE_OUT is its value, still encoded, and borrows
 * from QUERY. */
bool ary_query_find(struct ary_bytes query, struct ary_bytes name, struct ary_bytes *value_out);

/* Whether CALL gives parameter NAME, with a value or without one. */
bool ary_query_has(const struct ary_call *call, const char *name);

/* Reads the query parameter NAME as a flag. Sets *OUT to true for `NAME`, `NAME=1` or `NAME=true`,
 * and to false for `NAME=0` or `NAME=false`. Leaves *OUT unchanged if NAME is absent. */
enum ary_step ary_query_flag(struct ary_call *call, const char *name, bool *out);

/* Whether CALL has the query parameter NAME as a flag that is true. Unlike ary_query_flag, treats
 * an invalid value as false. This is for the routes that do not validate their query. */
bool ary_query_is_set(const struct ary_call *call, const char *name);

/* Reads parameter NAME as a decimal number from MIN to MAX. */
enum ary_step ary_query_number(struct ary_call *call, const char *name, uint64_t min, uint64_t max,
			       uint64_t *out);

/* Reads the query parameter NAME, percent-decoded. Its value may be any bytes, or empty. *OUT
 * borrows from the request target if there was nothing to decode. Otherwise it borrows from
 * STORAGE, which is emptied first. */
enum ary_step ary_query_text(struct ary_call *call, const char *name, struct ary_buf *storage,
			     struct ary_bytes *out);

#endif
