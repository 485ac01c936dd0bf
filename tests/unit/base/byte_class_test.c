/* SPDX-License-Identifier: MIT */
/* Promise: the byte classes match the standards, at every position of a text. */
/* Tier: asan */
#include <string.h>

#include "base/charclass.h"
#include "lib/test.h"

static const char alphanumeric[] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

static void expect_class(unsigned class, const char *others)
{
	for (unsigned byte = 0; byte < 256; byte++) {
		bool expected = byte != 0 && (strchr(alphanumeric, (int)byte) != NULL ||
					      strchr(others, (int)byte) != NULL);

		assert_int_equal(ary_byte_is((uint8_t)byte, class), expected);
	}
}

TEST(token_host_and_path_classes_match_the_rfcs)
{
	expect_class(ARY_BYTE_TOKEN, "!#$%&'*+-.^_`|~");
	expect_class(ARY_BYTE_HOST, "-._~!$&'()*+,;=%");
	expect_class(ARY_BYTE_PATH, "-._~/");
}

TEST(byte_outside_the_class_is_found_at_any_position)
{
	static const char text[] = "a-text.of_27~bytes-in-a-row";
	const struct ary_bytes bytes = ary_bytes_of(text);

	assert_true(ary_bytes_are_all((struct ary_bytes){NULL, 0}, ARY_BYTE_PATH));
	assert_true(ary_bytes_are_all(bytes, ARY_BYTE_PATH));
	for (size_t i = 0; i < bytes.size; i++) {
		char changed[sizeof(text)];

		memcpy(changed, text, sizeof(text));
		changed[i] = '?';
		assert_false(ary_bytes_are_all(ary_bytes_of(changed), ARY_BYTE_PATH));
	}
}

/* Tries every byte at every position of a text, next to bytes that a carry could come from. */
static void expect_least_in(struct ary_bytes bytes, uint8_t *text, uint8_t least)
{
	assert_true(ary_bytes_are_above(bytes, least));
	for (size_t i = 0; i < bytes.size; i++) {
		uint8_t filler = text[i];

		for (unsigned byte = 0; byte < 256; byte++) {
			text[i] = (uint8_t)byte;
			assert_int_equal(ary_bytes_are_above(bytes, least),
					 byte >= least && byte != 0x7f);
		}
		text[i] = filler;
	}
}

/* Texts shorter than a word, and of each length up to three vectors and a byte. */
static void expect_least(uint8_t least, uint8_t filler)
{
	uint8_t text[49];

	memset(text, filler, sizeof(text));
	for (size_t size = 0; size <= sizeof(text); size++)
		expect_least_in((struct ary_bytes){text, size}, text, least);
}

TEST(byte_below_a_minimum_or_ascii_del_is_detected_at_any_position)
{
	static const uint8_t fillers[] = {'!', '~', 0x80, 0xff};

	for (size_t i = 0; i < sizeof(fillers); i++) {
		expect_least(' ', fillers[i]);
		expect_least('!', fillers[i]);
	}
	expect_least(0x80, 0x80);
	expect_least(0, 0);
}
