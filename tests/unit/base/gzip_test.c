/* SPDX-License-Identifier: MIT */
/* Promise: an independent decoder restores the compressed bytes, compression is deterministic, and
 * a failed allocation leaves the buffer unchanged. A frame of a stream decodes at once. */
/* Tier: asan */
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/gzip.h"
#include "lib/gunzip.h"
#include "lib/test.h"

enum { LARGE_BYTES = 300000 };

static uint8_t large[LARGE_BYTES];

/* Half text that repeats itself, half noise. */
static int setup(void **state)
{
	uint32_t random = 1;

	(void)state;
	for (size_t i = 0; i < LARGE_BYTES; i++) {
		random = random * 1664525u + 1013904223u;
		large[i] = i < LARGE_BYTES / 2 ? (uint8_t)('a' + i % 23) : (uint8_t)(random >> 24);
	}
	return 0;
}

GROUP(setup, NULL);

static void expect_round_trip(struct ary_bytes bytes)
{
	static const enum ary_gzip_effort efforts[] = {ARY_GZIP_FAST, ARY_GZIP_BEST};

	for (unsigned i = 0; i < 2; i++) {
		struct ary_buf first = {0}, second = {0};

		assert_true(ary_gzip(bytes, efforts[i], &first));
		assert_true(ary_gzip(bytes, efforts[i], &second));
		assert_true(ary_bytes_equal(ary_buf_view(&first), ary_buf_view(&second)));
		struct ary_buf unpacked = gunzip(ary_buf_view(&first));
		assert_true(ary_bytes_equal(ary_buf_view(&unpacked), bytes));
		ary_buf_release(&unpacked);
		ary_buf_release(&first);
		ary_buf_release(&second);
	}
}

TEST(all_sizes_round_trip)
{
	static const size_t sizes[] = {0, 1, 2, 4095, 4096, 4097, 65536, LARGE_BYTES};

	for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++) {
		expect_round_trip((struct ary_bytes){large, sizes[i]});
		expect_round_trip((struct ary_bytes){large + LARGE_BYTES - sizes[i], sizes[i]});
	}
}

TEST(repetitive_input_compresses_a_hundredfold)
{
	struct ary_buf packed = {0};

	assert_true(ary_gzip((struct ary_bytes){large, LARGE_BYTES / 2}, ARY_GZIP_FAST, &packed));
	assert_true(packed.size < LARGE_BYTES / 100);
	/* Nor does it hold much more than that. */
	assert_true(packed.capacity < LARGE_BYTES / 20);
	ary_buf_release(&packed);
}

TEST(gzip_out_of_memory_leaves_the_output_buffer_unchanged)
{
	unsigned long nth = 0;
	bool ran_out = true;

	while (ran_out) {
		struct ary_buf out = {0};

		assert_true(ary_buf_append(&out, ary_bytes_of("before")));
		ary_alloc_fail_at(++nth, 0);
		bool packed = ary_gzip((struct ary_bytes){large, LARGE_BYTES}, ARY_GZIP_FAST, &out);
		ran_out = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(packed, !ran_out);
		assert_true(ary_bytes_start_with(ary_buf_view(&out), ary_bytes_of("before")));
		assert_true(packed || out.size == strlen("before"));
		ary_buf_release(&out);
	}
	assert_true(nth > 4);
}

/* ---- Streams ---- */

enum { PLENTY_BYTES = 16 << 20 };

/* Appends the frame of TEXT to STREAM, and adds it to *SUM. Returns the size of the frame. */
static size_t add_frame(struct ary_buf *stream, struct ary_bytes text,
			struct ary_gzip_limits limits, struct ary_gzip_sum *sum)
{
	size_t start = stream->size;
	struct ary_gzip_sum frame;

	assert_true(ary_buf_append(stream, text));
	assert_true(ary_gzip_frame(stream, start, limits, &frame));
	assert_true(stream->size - start <= text.size + ary_gzip_frame_overhead(text.size));
	*sum = ary_gzip_sum_add(*sum, frame);
	return stream->size - start;
}

/* DECODER must yield all of TEXT for FRAME, without any later byte. */
static void expect_decoded(struct ary_gunzip *decoder, struct ary_bytes frame,
			   struct ary_bytes text)
{
	struct ary_bytes out;

	do {
		assert_int_equal(ary_gunzip_inflate(decoder, &frame, &out, NULL), ARY_OK);
		assert_true(ary_bytes_start_with(text, out));
		text = ary_bytes_skip(text, out.size);
	} while (out.size > 0);
	assert_int_equal(text.size, 0);
	assert_false(ary_gunzip_is_complete(decoder));
}

TEST(frames_of_all_sizes_and_limits_decode_at_once_and_form_one_member)
{
	static const size_t sizes[] = {1,     0,     8191,   8192,   65534,
				       65535, 65536, 131070, 131071, 200000};
	static const size_t limits[] = {0, 8192, 65535, 140000, LARGE_BYTES};
	enum { SIZES = sizeof(sizes) / sizeof(sizes[0]), LIMITS = 5 };
	struct ary_gunzip *decoder = ary_gunzip_open();
	struct ary_buf stream = {0}, all = {0};
	struct ary_gzip_sum sum = {0};
	struct ary_budget budget;
	size_t decoded = 0;

	ary_budget_init(&budget, PLENTY_BYTES);
	assert_true(ary_gzip_put_header(&stream));
	for (size_t i = 0; i < (size_t)2 * SIZES * LIMITS; i++) {
		size_t size = sizes[i / 2 % SIZES];
		struct ary_bytes text = {large + (i % 2 == 0 ? 0 : LARGE_BYTES - size), size};

		add_frame(&stream, text, (struct ary_gzip_limits){limits[i / 2 / SIZES], &budget},
			  &sum);
		expect_decoded(decoder, ary_bytes_skip(ary_buf_view(&stream), decoded), text);
		decoded = stream.size;
		assert_true(ary_buf_append(&all, text));
	}
	assert_true(ary_gzip_put_trailer(sum, &stream));
	struct ary_buf unpacked = gunzip(ary_buf_view(&stream));
	assert_true(ary_bytes_equal(ary_buf_view(&unpacked), ary_buf_view(&all)));
	assert_int_equal(ary_budget_used(&budget), 0);
	ary_buf_release(&unpacked);
	ary_buf_release(&all);
	ary_buf_release(&stream);
	ary_gunzip_close(decoder);
}

static size_t frame_bytes(size_t text_bytes, struct ary_gzip_limits limits)
{
	struct ary_buf stream = {0};
	struct ary_gzip_sum sum = {0};
	size_t size = add_frame(&stream, (struct ary_bytes){large, text_bytes}, limits, &sum);

	ary_buf_release(&stream);
	return size;
}

TEST(frame_below_8_kib_is_not_compressed)
{
	struct ary_budget budget;

	ary_budget_init(&budget, PLENTY_BYTES);
	assert_int_equal(frame_bytes(8191, (struct ary_gzip_limits){60000, &budget}), 8201);
	assert_in_range(frame_bytes(8192, (struct ary_gzip_limits){60000, &budget}), 1, 1000);
}

TEST(frame_is_compressed_only_up_to_its_limit_and_within_half_the_budget)
{
	struct ary_budget budget;

	ary_budget_init(&budget, PLENTY_BYTES);
	assert_in_range(frame_bytes(60000, (struct ary_gzip_limits){60000, &budget}), 1, 1000);
	assert_in_range(frame_bytes(60000, (struct ary_gzip_limits){20000, &budget}), 40000, 41000);
	assert_int_equal(frame_bytes(60000, (struct ary_gzip_limits){0}), 60010);
	ary_budget_charge(&budget, PLENTY_BYTES / 2 - 100000);
	assert_int_equal(frame_bytes(60000, (struct ary_gzip_limits){60000, &budget}), 60010);
}

TEST(frame_is_stored_if_any_allocation_for_zlib_fails)
{
	const struct ary_bytes text = {large, 60000};
	unsigned long nth = 0;
	struct ary_budget budget;

	ary_budget_init(&budget, PLENTY_BYTES);
	for (bool ran_out = true; ran_out;) {
		struct ary_buf stream = {0};
		struct ary_gzip_sum sum = {0};

		assert_true(ary_gzip_put_header(&stream) &&
			    ary_buf_reserve(&stream, 2 * text.size));
		ary_alloc_fail_at(++nth, 0);
		size_t size = add_frame(&stream, text, (struct ary_gzip_limits){text.size, &budget},
					&sum);
		ran_out = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(size > text.size, ran_out);
		assert_true(ary_gzip_put_trailer(sum, &stream));
		struct ary_buf unpacked = gunzip(ary_buf_view(&stream));
		assert_true(ary_bytes_equal(ary_buf_view(&unpacked), text));
		ary_buf_release(&unpacked);
		ary_buf_release(&stream);
	}
	assert_true(nth > 4);
	assert_int_equal(ary_budget_used(&budget), 0);
}

TEST(frame_that_cannot_grow_leaves_its_text_unchanged)
{
	struct ary_buf buf = {0};
	struct ary_gzip_sum sum;

	assert_true(ary_buf_append(&buf, (struct ary_bytes){large, 60000}));
	ary_alloc_fail_at(1, 0);
	assert_false(ary_gzip_frame(&buf, 0, (struct ary_gzip_limits){0}, &sum));
	ary_alloc_fail_at(0, 0);
	assert_true(ary_bytes_equal(ary_buf_view(&buf), (struct ary_bytes){large, 60000}));
	ary_buf_release(&buf);
}
