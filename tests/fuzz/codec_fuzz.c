/* SPDX-License-Identifier: MIT */
/* Promise: for any bytes, every implementation of base64, UTF-8 validation, JSON escaping and
 * CRC-32C gives the results of the standards, and stays inside its buffers.
 *
 * The first byte is the alignment; the rest is the input. */
/* Tier: asan */
#include "fuzz/fuzz.h"
#include "lib/codec/check.h"

const char fuzz_name[] = "codec";
const unsigned long fuzz_runs = 10000;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_bytes input = {data, size};
	size_t alignment = fuzz_take_byte(&input) % CODEC_ALIGNMENTS;

	codec_check_text(input, alignment, alignment);
	codec_check_crc(input, alignment, alignment);
	return 0;
}
