/* SPDX-License-Identifier: MIT */
/* The keys that a multi-get names: in its query, as in `key=a&key_b64=Yg`, or in the body of a POST
 * (key_array.h). Authorization and the handler both read them here, so that they cannot disagree.
 *
 * Threads: any. */
#ifndef ARY_API_MESSAGE_KEY_QUERY_H
#define ARY_API_MESSAGE_KEY_QUERY_H

#include "api/api.h"

struct ary_key_query {
	struct ary_bytes *keys; /* decoded, in the order of the request, with repetitions */
	size_t count;
	struct ary_buf storage; /* private: the bytes of all keys */
};

/* Whether NAME is a parameter that names a key. Only these parameters may be repeated. */
bool ary_key_query_is_key(struct ary_bytes name);

/* Reads the keys of CALL into OUT, which the caller must release in any case. A POST has none until
 * its body has come. Returns RESPOND if there are too many keys, or if one is empty or wrongly
 * encoded. */
enum ary_step ary_key_query_read(struct ary_call *call, struct ary_key_query *out);
void ary_key_query_release(struct ary_key_query *query);

#endif
