/* SPDX-License-Identifier: MIT */
#include "lib/codec/cases.h"

#include <inttypes.h>
#include <stdio.h>
#include <time.h>

#include "lib/codec/check.h"
#include "lib/codec/oracle.h"
#include "lib/settings.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

enum { BLOCK = 64, TOKEN_BYTES_MAX = 12, RANDOM_ROUNDS = 5000 };

enum kind {
	DIGITS,	   /* valid base64, and plain ASCII */
	UNICODE,   /* characters of 1 to 4 bytes */
	DOCUMENT,  /* has much to escape */
	ESCAPED,   /* escapes of two bytes, and runs of backslashes */
	ESCAPED_U, /* the same, with some escapes that the kernels leave to the portable code */
	BINARY,
	KINDS,
};

/* clang-format off */
static const char *const defects[] = {
	"\"", "\\", "\\\\\\", "\n", "\x01", "\x1f", "=", "==", "\\b", "\\x", "\\u0000", "\\u00e9",
	"\\ud83d", "\\ud83d\\ude00", "\x80", "\xc3", "\xc3\xa9", "\xc0\x80", "\xe0\x9f\xbf",
	"\xe2\x82", "\xed\xa0\x80", "\xf0\x9f\x98", "\xf0\x9f\x98\x80", "\xf0\x9f\x98\x80\x80",
	"\xf4\x90\x80\x80", "\xff",
};
/* clang-format on */

static uint8_t sample[CODEC_INPUT_BYTES_MAX + TOKEN_BYTES_MAX];
static uint64_t random_state;

static uint32_t draw(size_t limit)
{
	random_state = random_state * UINT64_C(6364136223846793005) + 1442695040888963407;
	return (uint32_t)((random_state >> 33) % limit);
}

/* Whether the next case is tried. Drawn, because every Nth case could miss whole kinds. */
static bool is_chosen(void)
{
	static unsigned many;

	if (many == 0)
		many = one_in();
	return draw(many) == 0;
}

static size_t put_string(const char *string, uint8_t *out)
{
	size_t size = strlen(string);

	memcpy(out, string, size);
	return size;
}

static size_t put_one_of(const char *bytes, uint8_t *out)
{
	*out = (uint8_t)bytes[draw(strlen(bytes))];
	return 1;
}

/* Writes one character or escape of KIND, and returns its size. */
static size_t put_token(enum kind kind, uint8_t *out)
{
	static const uint32_t ranges[][2] = {
		{'a', 'z'}, {0x80, 0x7ff}, {0x800, 0xd7ff}, {0xe000, 0xffff}, {0x10000, 0x10ffff},
	};
	static const char *const escapes[] = {"\\\"", "\\\"", "\\\\", "\\\\", "\\\\",
					      "\\n",  "\\r",  "\\t",  "\\f",  "\\/"};
	static const char *const rare[] = {"\\b", "\\u001b", "\\u20AC", "\\ud83d\\ude00"};
	const uint32_t *range = ranges[draw(COUNT(ranges))];

	if (kind == BINARY) {
		*out = (uint8_t)draw(256);
		return 1;
	}
	if (kind == UNICODE)
		return oracle_put_utf8(range[0] + draw(range[1] - range[0] + 1), out);
	if (kind == DOCUMENT && draw(2) == 0)
		return put_one_of(draw(20) == 0 ? "\b\f\n\r\t" : "\"\"\\", out);
	if (kind == ESCAPED_U && draw(40) == 0)
		return put_string(rare[draw(COUNT(rare))], out);
	if ((kind == ESCAPED || kind == ESCAPED_U) && draw(2) == 0)
		return put_string(escapes[draw(COUNT(escapes))], out);
	return put_one_of("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/", out);
}

/* Fills `sample` from FROM up to SIZE with whole tokens of KIND, and returns all SIZE bytes. */
static struct ary_bytes fill(enum kind kind, size_t from, size_t size)
{
	while (from < size) {
		size_t token = put_token(kind, sample + from);

		if (token <= size - from)
			from += token;
	}
	return (struct ary_bytes){sample, size};
}

void codec_try_lengths(void)
{
	for (enum kind kind = 0; kind < KINDS; kind++) {
		for (size_t size = 0; size <= 4 * BLOCK + 4; size++) {
			if (is_chosen())
				codec_check_text(fill(kind, 0, size), 0, CODEC_ALIGNMENTS - 1);
		}
	}
}

/* Checks SIZE bytes of KIND that have DEFECT at position AT, as much of it as fits. */
static void try_defect(enum kind kind, size_t size, size_t at, struct ary_bytes defect)
{
	if (!is_chosen())
		return;
	fill(kind, 0, at);
	memcpy(sample + at, defect.data, defect.size);
	codec_check_text(fill(kind, at + defect.size, size), 0, 0);
}

void codec_try_defects(void)
{
	/* The last block overlaps by nothing, by nearly all, and by a part. */
	static const size_t sizes[] = {BLOCK, BLOCK + 1, BLOCK + 2, 3 * BLOCK + 28};

	for (enum kind kind = 0; kind <= ESCAPED; kind++) {
		for (size_t i = 0; i < COUNT(sizes) * COUNT(defects); i++) {
			size_t size = sizes[i % COUNT(sizes)];

			for (size_t at = 0; at < size; at++)
				try_defect(kind, size, at, ary_bytes_of(defects[i / COUNT(sizes)]));
		}
	}
}

void codec_try_bytes(void)
{
	static const size_t positions[] = {0, 1, 2, 3, 15, 16, 31, 32, 62, 63, 64, 127, 128, 155};

	for (size_t i = 0; i < 256 * COUNT(positions); i++) {
		const uint8_t bytes[] = {'\\', (uint8_t)i};
		size_t at = positions[i / 256];

		try_defect(DIGITS, 156, at, (struct ary_bytes){bytes + 1, 1});
		try_defect(UNICODE, 156, at, (struct ary_bytes){bytes + 1, 1});
		try_defect(ESCAPED, 156, at, (struct ary_bytes){bytes, 2});
	}
}

void codec_try_pairs(void)
{
	enum { SIZE = BLOCK + 8 };

	for (size_t i = 0; i < (size_t)3 * 65536; i++) {
		size_t at = draw(BLOCK + 1);

		if (!is_chosen())
			continue;
		memset(sample, 'a', SIZE);
		sample[at] = (uint8_t)(i >> 8);
		sample[at + 1] = (uint8_t)i;
		memset(sample + at + 2, 0x80, i >> 16);
		codec_check_utf8((struct ary_bytes){sample, SIZE});
	}
}

void codec_try_checksums(void)
{
	fill(BINARY, 0, CODEC_INPUT_BYTES_MAX);
	for (size_t size = 0; size <= 6400; size++) {
		size_t first = size < 400 ? 0 : size % CODEC_ALIGNMENTS;

		if (is_chosen())
			codec_check_crc((struct ary_bytes){sample + draw(1024), size}, first,
					size < 400 ? CODEC_ALIGNMENTS - 1 : first);
	}
}

/* Runs of two kinds, so that a kernel changes between its loops, and up to two defects. */
static struct ary_bytes mix(void)
{
	const enum kind kinds[] = {(enum kind)draw(KINDS), (enum kind)draw(BINARY)};
	size_t size = 1 + draw(draw(50) == 0 ? CODEC_INPUT_BYTES_MAX : 12 * BLOCK);

	for (size_t from = 0, to; from < size; from = to) {
		to = from + 1 + draw((size_t)4 * BLOCK);
		fill(kinds[draw(2)], from, to < size ? to : size);
	}
	for (uint32_t count = draw(2) * (1 + draw(2)); count > 0; count--) {
		uint8_t *at = sample + draw(size);

		put_string(defects[draw(COUNT(defects))], at);
	}
	return (struct ary_bytes){sample, size};
}

/* Also checks the encoded forms of each input, which are valid for the decoders. */
void codec_try_random(void)
{
	static struct codec_output encoded;

	random_state = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	printf("ARYAVARTH_SEED=%" PRIu64 "\n", random_state);
	fflush(stdout);
	for (unsigned round = 0; round < RANDOM_ROUNDS / one_in(); round++) {
		size_t alignment = draw(CODEC_ALIGNMENTS);
		struct ary_bytes input = mix();

		codec_check_text(input, alignment, alignment);
		(round % 2 == 0 ? oracle_base64 : oracle_escape)(input, &encoded);
		if (encoded.size <= CODEC_INPUT_BYTES_MAX)
			codec_check_text((struct ary_bytes){encoded.data, encoded.size}, alignment,
					 alignment);
	}
}
