/* SPDX-License-Identifier: MIT */
#include "lib/codec/check.h"

#include <stdio.h>
#include <sys/mman.h>

#include "base/base64.h"
#include "base/charclass.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/simd/cpu.h"
#include "lib/codec/oracle.h"
#include "log/json_string.h"

/* A multiple of every page size, and enough for the longest output. */
enum { AREA_BYTES = 65536, STOPS_COUNT = ARY_STOPS_JSON + 1 };

struct version {
	const char *name;
	unsigned features;
};

static const struct version versions[] = {
	{"portable", 0},
#if defined(__x86_64__)
	{"sse4.2", ARY_CPU_CRC},
	{"pclmul", ARY_CPU_CRC | ARY_CPU_CLMUL},
	{"avx2", ARY_CPU_VECTORS},
	{"vpclmul", ARY_CPU_CRC | ARY_CPU_CLMUL | ARY_CPU_VECTORS | ARY_CPU_VCLMUL},
#else
	{"crc", ARY_CPU_CRC},
	{"neon", ARY_CPU_VECTORS},
#endif
};

enum { VERSION_COUNT = sizeof(versions) / sizeof(versions[0]) };

/* What is being checked. */
static const struct version *version;
static struct ary_bytes placed;

#define EXPECT(condition) ((condition) ? (void)0 : report(#condition, __LINE__))

ARY_NORETURN static void report(const char *condition, int line)
{
	fprintf(stderr, "version %s, %zu bytes at alignment %zu:", version->name, placed.size,
		(size_t)((uintptr_t)placed.data % CODEC_ALIGNMENTS));
	for (size_t i = 0; i < placed.size; i++)
		fprintf(stderr, " %02x", placed.data[i]);
	fputc('\n', stderr);
	ary_check_failed(condition, __FILE__, line);
}

static bool can_run(const struct version *candidate)
{
	return (candidate->features & ~ary_cpu_features) == 0;
}

void codec_print_versions(void)
{
	printf("versions:");
	for (size_t i = 0; i < VERSION_COUNT; i++) {
		if (can_run(&versions[i]))
			printf(" %s", versions[i].name);
	}
	printf("\n");
	fflush(stdout);
}

/* AREA_BYTES between two guards. They are never unmapped. */
static uint8_t *map_area(void)
{
	uint8_t *all =
		mmap(NULL, (size_t)3 * AREA_BYTES, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	ARY_CHECK(all != MAP_FAILED);
	ARY_CHECK(mprotect(all + AREA_BYTES, AREA_BYTES, PROT_READ | PROT_WRITE) == 0);
	return all + AREA_BYTES;
}

/* Exactly SIZE bytes before a guard, without the output of the last call. */
static uint8_t *room_for(size_t size)
{
	static uint8_t *area;

	if (area == NULL)
		area = map_area();
	return memset(area + AREA_BYTES - size, 0xa5, size);
}

static void copy_to_offset(struct ary_bytes input, size_t offset)
{
	static uint8_t *area;

	if (area == NULL)
		area = map_area();
	if (input.size > 0)
		memcpy(area + offset, input.data, input.size);
	placed = (struct ary_bytes){area + offset, input.size};
}

/* Calls CHECK with each version that needs only FEATURES, and with each placement of INPUT. */
static void check_all(void (*check)(void), unsigned features, struct ary_bytes input, size_t first,
		      size_t last)
{
	const unsigned detected = ary_cpu_features;

	for (version = versions; version < versions + VERSION_COUNT; version++) {
		if (!can_run(version) || (version->features & ~features) != 0)
			continue;
		ary_cpu_features = version->features;
		for (size_t offset = first; offset <= last + 1; offset++) {
			copy_to_offset(input, offset <= last ? offset : AREA_BYTES - input.size);
			check();
		}
		ary_cpu_features = detected;
	}
}

/* The results of the oracle. */
static struct {
	struct codec_output base64, unbase64, escaped, unescaped;
	size_t spans[STOPS_COUNT];
	size_t string_span;
	uint32_t crc;
} expected;

static bool is_output(const struct codec_output *output, const uint8_t *data, size_t size)
{
	return size == output->size && memcmp(data, output->data, size) == 0;
}

static void check_base64(void)
{
	size_t size = ary_base64_size(placed.size);
	uint8_t *text = room_for(size);

	ary_base64_encode(placed, text);
	EXPECT(is_output(&expected.base64, text, size));

	/* The buffer is large enough, so the decoder does not reallocate it. */
	size = placed.size / 4 * 3;
	struct ary_buf out = {room_for(size), 0, size};
	enum ary_status status = ary_base64_decode(placed, &out);

	EXPECT(status == (expected.unbase64.is_valid ? ARY_OK : ARY_INVALID));
	EXPECT(status == ARY_OK ? is_output(&expected.unbase64, out.data, out.size)
				: out.size == 0);
}

static void check_escapes(void)
{
	uint8_t *out = room_for(placed.size * ARY_JSON_ESCAPE_BYTES_MAX);
	size_t size = (size_t)(ary_json_string_escape(placed, out) - out);

	EXPECT(is_output(&expected.escaped, out, size));
	out = room_for(placed.size * ARY_JSON_ESCAPE_BYTES_MAX);
	const uint8_t *end = ary_json_string_try_escape(placed, out);

	EXPECT((end != NULL) == (expected.spans[ARY_STOPS_NUL] == placed.size));
	EXPECT(end == NULL || is_output(&expected.escaped, out, (size_t)(end - out)));
	out = room_for(placed.size);
	bool is_valid = ary_json_string_unescape(placed, out, &size);

	EXPECT(is_valid == expected.unescaped.is_valid);
	EXPECT(!is_valid || is_output(&expected.unescaped, out, size));
	EXPECT(ary_json_string_span(placed) == expected.string_span);
}

/* Whether the input is valid UTF-8 if it comes in two fragments, the first of CUT bytes. */
static bool is_valid_in_fragments(size_t cut, enum ary_stops stops)
{
	struct ary_utf8 utf8 = {0};

	return ary_utf8_update(&utf8, (struct ary_bytes){placed.data, cut}, stops) &&
	       ary_utf8_update(&utf8, ary_bytes_skip(placed, cut), stops) && utf8.more == 0;
}

static void check_utf8(void)
{
	EXPECT(ary_utf8_span(placed, ARY_STOPS_NONE) == expected.spans[ARY_STOPS_NONE]);
}

static void check_text(void)
{
	/* Each placement cuts at another byte. */
	size_t cut = (placed.size / 2 + (uintptr_t)placed.data % 97) % (placed.size + 1);

	check_base64();
	check_escapes();
	for (int stops = 0; stops < STOPS_COUNT; stops++)
		EXPECT(ary_utf8_span(placed, (enum ary_stops)stops) == expected.spans[stops]);
	EXPECT(is_valid_in_fragments(cut, ARY_STOPS_BINARY) ==
	       (expected.spans[ARY_STOPS_BINARY] == placed.size));
}

void codec_check_text(struct ary_bytes input, size_t first, size_t last)
{
	ARY_CHECK(input.size <= CODEC_INPUT_BYTES_MAX);
	oracle_base64(input, &expected.base64);
	oracle_unbase64(input, &expected.unbase64);
	oracle_escape(input, &expected.escaped);
	oracle_unescape(input, &expected.unescaped);
	for (int stops = 0; stops < STOPS_COUNT; stops++)
		expected.spans[stops] = oracle_utf8_span(input, (enum ary_stops)stops);
	expected.string_span = oracle_string_span(input);
	check_all(check_text, ARY_CPU_VECTORS, input, first, last);
}

void codec_check_utf8(struct ary_bytes input)
{
	expected.spans[ARY_STOPS_NONE] = oracle_utf8_span(input, ARY_STOPS_NONE);
	check_all(check_utf8, ARY_CPU_VECTORS, input, 0, 0);
}

static void check_crc(void)
{
	size_t cut = placed.size % 7;

	EXPECT(ary_crc32c(placed.data, placed.size) == expected.crc);
	EXPECT(ary_crc32c_more(ary_crc32c(placed.data, cut), placed.data + cut,
			       placed.size - cut) == expected.crc);
}

void codec_check_crc(struct ary_bytes input, size_t first, size_t last)
{
	ARY_CHECK(input.size <= CODEC_INPUT_BYTES_MAX);
	expected.crc = oracle_crc32c(input);
	check_all(check_crc, ~0U, input, first, last);
}
