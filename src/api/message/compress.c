/* SPDX-License-Identifier: MIT */
#include "api/message/compress.h"

#include <string.h>

#include "api/message/negotiate.h"
#include "api/message/response.h"
#include "base/gzip.h"

void ary_compressor_init(struct ary_compressor *compressor, uint64_t bytes_min)
{
	memset(compressor, 0, sizeof(*compressor));
	compressor->bytes_min = bytes_min;
	ary_mutex_init(&compressor->lock);
}

void ary_compressor_release(struct ary_compressor *compressor)
{
	for (size_t i = 0; i < ARY_COMPRESSED_LITERALS_MAX; i++)
		ary_buf_release(&compressor->literals[i].compressed);
	ary_mutex_release(&compressor->lock);
}

/* Whether the response may be compressed: a 200 or 304 whose body this server generated, with a
 * known size of at least `bytes_min`. */
static bool is_compressible(const struct ary_compressor *compressor, const struct ary_call *call)
{
	const struct ary_response *response = &call->response;

	if (compressor->bytes_min == 0 || response->has_value || call->is_proxied ||
	    response->body.size == ARY_BODY_SIZE_UNKNOWN)
		return false;
	return (response->status == 200 || response->status == 304) &&
	       response->body.size >= compressor->bytes_min && response->body.data != NULL;
}

/* Looks up DATA, the address of a constant response body, in the cache of compressed bodies.
 * Returns its entry, or else a free entry, or NULL if the cache is full. */
static struct ary_compressed_literal *find_literal_locked(struct ary_compressor *compressor,
							  const uint8_t *data)
	ARY_REQUIRES(&compressor->lock)
{
	for (size_t i = 0; i < ARY_COMPRESSED_LITERALS_MAX; i++) {
		struct ary_compressed_literal *literal = &compressor->literals[i];

		if (literal->data == data || literal->data == NULL)
			return literal;
	}
	return NULL;
}

static bool compress_literal(struct ary_compressor *compressor, struct ary_response *response)
{
	struct ary_compressed_literal *literal;
	bool compressed = false;

	ary_mutex_lock(&compressor->lock);
	literal = find_literal_locked(compressor, response->body.data);
	if (literal != NULL && literal->data == NULL &&
	    ary_gzip(response->body, ARY_GZIP_BEST, &literal->compressed))
		literal->data = response->body.data;
	if (literal != NULL && literal->data != NULL) {
		response->body = ary_buf_view(&literal->compressed);
		compressed = true;
	}
	ary_mutex_unlock(&compressor->lock);
	return compressed;
}

static bool compress_owned(struct ary_response *response)
{
	struct ary_buf compressed = {0};

	if (!ary_gzip(response->body, ARY_GZIP_FAST, &compressed)) {
		ary_buf_release(&compressed);
		return false;
	}
	ary_buf_release(&response->owned);
	response->owned = compressed;
	response->body = ary_buf_view(&compressed);
	return true;
}

/* Makes the ETag weak, because the compressed and the original body must not share a strong ETag
 * (RFC 9110 section 8.8.3.3). A precondition with the weak ETag matches either form. */
static void weaken_etag(struct ary_response *response)
{
	for (size_t i = 0; i < response->field_count; i++) {
		const struct ary_response_field *field = ary_response_at(response, i);

		if (strcmp(ary_response_name(response, field), "ETag") == 0 &&
		    ary_response_value(response, field)[0] == '"')
			ary_response_prefix(response, i, "W/");
	}
}

void ary_compressor_apply(struct ary_compressor *compressor, struct ary_call *call)
{
	struct ary_response *response = &call->response;
	bool compressed;

	if (!is_compressible(compressor, call))
		return;
	ary_response_constant(response, "Vary", "Accept-Encoding");
	if (!ary_call_has(call, ARY_FIELD_ACCEPT_ENCODING) || !ary_accept_gzip(call))
		return;
	compressed = response->owned.data != NULL ? compress_owned(response)
						  : compress_literal(compressor, response);
	if (!compressed)
		return;
	if (response->status == 200)
		ary_response_constant(response, "Content-Encoding", "gzip");
	weaken_etag(response);
}

bool ary_compressor_takes_feed(const struct ary_compressor *compressor, const struct ary_call *call,
			       const char *type)
{
	return compressor->bytes_min > 0 && ary_call_has(call, ARY_FIELD_ACCEPT_ENCODING) &&
	       ary_accept_is(call, type, "compress", "allowed") && ary_accept_gzip(call);
}

void ary_compressor_label_feed(struct ary_response *response)
{
	ary_response_constant(response, "Content-Encoding", "gzip");
	ary_response_constant(response, "Vary", "Accept");
	ary_response_constant(response, "Vary", "Accept-Encoding");
}
