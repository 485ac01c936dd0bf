/* SPDX-License-Identifier: MIT */
/* Promise: every implementation of base64, UTF-8 validation, JSON escaping and CRC-32C that this
 * processor can run gives the results of the standards, and stays inside its buffers.
 * script/check-codecs runs the same cases on other processors. */
/* Tier: asan */
#include "lib/codec/cases.h"
#include "lib/codec/check.h"
#include "lib/test.h"

static int print_versions(void **state)
{
	(void)state;
	codec_print_versions();
	return 0;
}

GROUP(print_versions, NULL);

TEST(simd_and_portable_codecs_agree_at_every_length_and_alignment)
{
	codec_try_lengths();
}

TEST(simd_and_portable_codecs_agree_on_a_bad_byte_at_every_position)
{
	codec_try_defects();
}

TEST(simd_and_portable_codecs_agree_on_every_byte)
{
	codec_try_bytes();
}

TEST(simd_and_portable_codecs_agree_on_every_pair_of_bytes)
{
	codec_try_pairs();
}

TEST(crc32c_implementations_agree_at_every_length)
{
	codec_try_checksums();
}

TEST(simd_and_portable_codecs_agree_on_random_text)
{
	codec_try_random();
}
