/* SPDX-License-Identifier: MIT */
/* Makes zlib declare its input as const. */
#define ZLIB_CONST
#include "base/gzip.h"

#include <limits.h>
#include <stdlib.h>
#include <zlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

/* WINDOW_BITS: 15 selects the largest window, and adding 16 selects the gzip format. */
enum { WINDOW_BITS = 15 + 16, MEMORY_LEVEL = 8, STEP_BYTES = 4096, UNPACKED_BYTES = 16384 };

static void *zlib_alloc(void *context, unsigned count, unsigned size)
{
	(void)context;
	return ary_try_alloc((size_t)count * size);
}

static void zlib_free(void *context, void *memory)
{
	(void)context;
	free(memory);
}

bool ary_gzip(struct ary_bytes bytes, enum ary_gzip_effort effort, struct ary_buf *out)
{
	z_stream stream = {.zalloc = zlib_alloc, .zfree = zlib_free};
	size_t size_before = out->size;
	int status = Z_OK;

	if (bytes.size > UINT_MAX || deflateInit2(&stream, effort, Z_DEFLATED, WINDOW_BITS,
						  MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
		return false;
	stream.next_in = bytes.data;
	stream.avail_in = (unsigned)bytes.size;
	while (status != Z_STREAM_END && ary_buf_reserve(out, STEP_BYTES)) {
		stream.next_out = out->data + out->size;
		stream.avail_out = STEP_BYTES;
		status = deflate(&stream, Z_FINISH);
		ARY_CHECK(status == Z_OK || status == Z_BUF_ERROR || status == Z_STREAM_END);
		out->size += STEP_BYTES - stream.avail_out;
	}
	(void)deflateEnd(&stream);
	if (status != Z_STREAM_END)
		out->size = size_before;
	return status == Z_STREAM_END;
}

struct ary_gunzip {
	z_stream stream;
	bool is_complete; /* the input so far ends with a complete gzip stream */
	uint8_t out[UNPACKED_BYTES];
};

struct ary_gunzip *ary_gunzip_open(void)
{
	struct ary_gunzip *gunzip = ary_try_alloc_zeroed(sizeof(*gunzip));

	if (gunzip == NULL)
		return NULL;
	gunzip->stream.zalloc = zlib_alloc;
	gunzip->stream.zfree = zlib_free;
	if (inflateInit2(&gunzip->stream, WINDOW_BITS) == Z_OK)
		return gunzip;
	free(gunzip);
	return NULL;
}

void ary_gunzip_close(struct ary_gunzip *gunzip)
{
	if (gunzip != NULL)
		(void)inflateEnd(&gunzip->stream);
	free(gunzip);
}

/* Calls inflate once, and advances *PACKED. Returns zlib's status. */
static int inflate_some(z_stream *stream, struct ary_bytes *packed)
{
	stream->next_in = packed->data;
	stream->avail_in = (unsigned)ary_min_u64(packed->size, UINT_MAX);
	int status = inflate(stream, Z_NO_FLUSH);
	size_t taken = packed->size > 0 ? (size_t)(stream->next_in - packed->data) : 0;
	*packed = (struct ary_bytes){packed->data + taken, packed->size - taken};
	return status;
}

enum ary_status ary_gunzip_inflate(struct ary_gunzip *gunzip, struct ary_bytes *packed,
				   struct ary_bytes *out, struct ary_error *err)
{
	z_stream *stream = &gunzip->stream;
	int status = Z_OK;

	stream->next_out = gunzip->out;
	stream->avail_out = UNPACKED_BYTES;
	while (status == Z_OK && stream->avail_out > 0 &&
	       (packed->size > 0 || !gunzip->is_complete)) {
		/* The input may be several gzip files, concatenated. */
		if (gunzip->is_complete)
			(void)inflateReset(stream);
		status = inflate_some(stream, packed);
		gunzip->is_complete = status == Z_STREAM_END;
		if (gunzip->is_complete)
			status = Z_OK;
	}
	if (status == Z_MEM_ERROR)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to unpack");
	/* Z_BUF_ERROR only means that more input is needed. */
	if (status != Z_OK && status != Z_BUF_ERROR)
		return ary_fail(err, ARY_CORRUPT, "gzip cannot unpack this: %s",
				stream->msg != NULL ? stream->msg : "it is damaged");
	*out = (struct ary_bytes){gunzip->out, UNPACKED_BYTES - stream->avail_out};
	return ARY_OK;
}

size_t ary_gunzip_dropped_bytes(const struct ary_gunzip *gunzip)
{
	return UNPACKED_BYTES - gunzip->stream.avail_out;
}

bool ary_gunzip_is_complete(const struct ary_gunzip *gunzip)
{
	return gunzip->is_complete;
}
