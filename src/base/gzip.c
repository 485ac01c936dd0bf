/* SPDX-License-Identifier: MIT */
/* Makes zlib declare its input as const. */
#define ZLIB_CONST
#include "base/gzip.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/pressure.h"
#include "base/number.h"

/* WINDOW_BITS: 15 selects the largest window, and adding 16 selects the gzip format. */
enum { WINDOW_BITS = 15 + 16, MEMORY_LEVEL = 8, STEP_BYTES = 4096, UNPACKED_BYTES = 16384 };

enum {
	FRAME_WINDOW_BITS_MIN = 10,
	FRAME_WINDOW_BITS_MAX = 15,
	DEFLATE_STATE_BYTES = 270 * 1024,
	/* A stored block (RFC 1951 section 3.2.4). */
	STORED_HEAD_BYTES = 5,
	STORED_BYTES_MAX = 65535,
};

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

/* ---- A stream that is compressed in independent frames ---- */

bool ary_gzip_put_header(struct ary_buf *out)
{
	/* Deflate, no optional fields, no time, an unknown operating system. */
	static const uint8_t header[] = {0x1f, 0x8b, Z_DEFLATED, 0, 0, 0, 0, 0, 0, 0xff};

	return ary_buf_append(out, (struct ary_bytes){header, sizeof(header)});
}

static void put_little_endian(uint8_t *out, uint32_t number)
{
	for (unsigned i = 0; i < 4; i++)
		out[i] = (uint8_t)(number >> (8 * i));
}

/* Writes the head of a stored block of SIZE bytes: its type, SIZE, and the complement of SIZE. */
static void put_stored_head(uint8_t *out, size_t size, bool is_final)
{
	out[0] = is_final;
	put_little_endian(out + 1, (uint32_t)(size | ~size << 16));
}

bool ary_gzip_put_trailer(struct ary_gzip_sum sum, struct ary_buf *out)
{
	uint8_t trailer[STORED_HEAD_BYTES + 8];

	put_stored_head(trailer, 0, true);
	put_little_endian(trailer + STORED_HEAD_BYTES, sum.crc);
	put_little_endian(trailer + STORED_HEAD_BYTES + 4, sum.size);
	return ary_buf_append(out, (struct ary_bytes){trailer, sizeof(trailer)});
}

static size_t count_stored_blocks(size_t text_bytes)
{
	return (text_bytes + STORED_BYTES_MAX - 1) / STORED_BYTES_MAX;
}

size_t ary_gzip_frame_overhead(size_t text_bytes)
{
	return text_bytes > 0 ? (count_stored_blocks(text_bytes) + 1) * STORED_HEAD_BYTES : 0;
}

/* Begins deflate blocks without a header or a trailer. zlib's window and hash table get no larger
 * than a text of SIZE bytes needs: clearing the largest ones costs more than a short frame does. */
static bool begin_frame(z_stream *stream, size_t size)
{
	int bits = FRAME_WINDOW_BITS_MIN;

	while (bits < FRAME_WINDOW_BITS_MAX && (size_t)1 << bits < size)
		bits++;
	return deflateInit2(stream, ARY_GZIP_FAST, Z_DEFLATED, -bits,
			    MEMORY_LEVEL - (FRAME_WINDOW_BITS_MAX - bits),
			    Z_DEFAULT_STRATEGY) == Z_OK;
}

/* Replaces the SIZE bytes at TEXT with flushed deflate blocks. Returns their size. 0: they would be
 * no shorter, or memory ran out; TEXT is then unchanged. */
static size_t deflate_text(uint8_t *text, size_t size)
{
	z_stream stream = {.zalloc = zlib_alloc, .zfree = zlib_free};
	uint8_t *blocks = ary_try_alloc(size);
	size_t blocks_bytes = 0;

	if (blocks != NULL && begin_frame(&stream, size)) {
		stream.next_in = text;
		stream.next_out = blocks;
		stream.avail_in = stream.avail_out = (unsigned)size;
		/* The flush is complete only if output space is left. */
		if (deflate(&stream, Z_SYNC_FLUSH) == Z_OK && stream.avail_out > 0) {
			blocks_bytes = size - stream.avail_out;
			memcpy(text, blocks, blocks_bytes);
		}
		(void)deflateEnd(&stream);
	}
	free(blocks);
	return blocks_bytes;
}

/* As deflate_text, if SIZE is worth it and BUDGET has plenty of room. */
static size_t deflate_within(struct ary_budget *budget, uint8_t *text, size_t size)
{
	uint64_t bytes = DEFLATE_STATE_BYTES + size;

	if (size < ARY_GZIP_FRAME_BYTES_MIN || !ary_pressure_admits(bytes) ||
	    !ary_budget_take_within(budget, bytes, ary_budget_max(budget) / 2))
		return 0;
	size_t blocks_bytes = deflate_text(text, size);

	ary_budget_give(budget, bytes);
	return blocks_bytes;
}

/* Replaces the bytes of BUF from offset START on with stored blocks; BUF has room for that. An
 * empty block follows, as in zlib's flush, because some decoders hold their output until then. */
static void store_text(struct ary_buf *buf, size_t start)
{
	uint8_t *text = buf->data + start;
	size_t left = buf->size - start;

	if (left == 0)
		return;
	buf->size += ary_gzip_frame_overhead(left);
	put_stored_head(buf->data + buf->size - STORED_HEAD_BYTES, 0, false);
	/* The last block moves first, so that no text is overwritten. */
	for (size_t i = count_stored_blocks(left); i-- > 0;) {
		size_t from = i * STORED_BYTES_MAX;
		uint8_t *block = text + from + i * STORED_HEAD_BYTES;

		memmove(block + STORED_HEAD_BYTES, text + from, left - from);
		put_stored_head(block, left - from, false);
		left = from;
	}
}

bool ary_gzip_frame(struct ary_buf *buf, size_t start, struct ary_gzip_limits limits,
		    struct ary_gzip_sum *sum_out)
{
	size_t size = buf->size - start;
	size_t front_bytes = (size_t)ary_min_u64(size, limits.bytes_max);

	if (size == 0) {
		*sum_out = (struct ary_gzip_sum){0};
		return true;
	}
	if (!ary_buf_reserve(buf, ary_gzip_frame_overhead(size)))
		return false;
	uint8_t *text = buf->data + start;

	*sum_out = (struct ary_gzip_sum){(uint32_t)crc32(0, text, (unsigned)size), (uint32_t)size};
	size_t blocks_bytes = deflate_within(limits.budget, text, front_bytes);

	if (blocks_bytes > 0) {
		memmove(text + blocks_bytes, text + front_bytes, size - front_bytes);
		buf->size -= front_bytes - blocks_bytes;
	}
	store_text(buf, start + blocks_bytes);
	return true;
}

struct ary_gzip_sum ary_gzip_sum_add(struct ary_gzip_sum stream, struct ary_gzip_sum frame)
{
	return (struct ary_gzip_sum){
		.crc = (uint32_t)crc32_combine(stream.crc, frame.crc, (z_off_t)frame.size),
		.size = (uint32_t)((uint64_t)stream.size + frame.size),
	};
}

/* ---- Decompression ---- */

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
