/* SPDX-License-Identifier: MIT */
/* Gzip compression of the bodies that this server generates, if the client accepts it (RFC 9110
 * section 12.5.3). Stored values are sent as they were stored.
 *
 * Threads: any. A constant body that is compiled into the program is compressed once, under a lock,
 * and cached. */
#ifndef ARY_API_MESSAGE_COMPRESS_H
#define ARY_API_MESSAGE_COMPRESS_H

#include "api/message/call.h"
#include "env/thread.h"

enum { ARY_COMPRESSED_LITERALS_MAX = 16 };

/* A cache entry: a constant response body, such as an embedded page, and its gzipped form. */
struct ary_compressed_literal {
	const uint8_t *data; /* the literal; NULL: this entry is free */
	struct ary_buf compressed;
};

struct ary_compressor {
	uint64_t bytes_min; /* shorter bodies are not compressed; 0: compression is off */
	struct ary_mutex lock;
	struct ary_compressed_literal literals[ARY_COMPRESSED_LITERALS_MAX]; /* under lock */
};

void ary_compressor_init(struct ary_compressor *compressor, uint64_t bytes_min);
void ary_compressor_release(struct ary_compressor *compressor);

/* Compresses the response body of CALL, a GET or HEAD, if the body is long enough and CALL accepts
 * gzip. Adds `Vary: Accept-Encoding`. If memory runs out, the body is sent uncompressed. For a
 * constant body (a literal), the response borrows a cached compressed copy from COMPRESSOR. */
void ary_compressor_apply(struct ary_compressor *compressor, struct ary_call *call);

/* Whether CALL allows gzip for a change feed of the media type TYPE. Accept-Encoding is not enough,
 * because the usual readers of Ruby and Python accept gzip, but wait for a full buffer. So Accept
 * must also have `compress=allowed`. That needs no CORS preflight, and older nodes ignore it. */
bool ary_compressor_takes_feed(const struct ary_compressor *compressor, const struct ary_call *call,
			       const char *type);

/* Adds the headers of a change feed in gzip to RESPONSE, whose body is streamed. */
void ary_compressor_label_feed(struct ary_response *response);

#endif
