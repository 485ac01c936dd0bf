/* SPDX-License-Identifier: MIT */
/* Promise: the same changes are made whether a text is plain, compressed, or UTF-16, with an object
 * in each line, in several lines, or without newlines, and however it is cut. What is wrong in it
 * is reported with its line. Texts that unpack to very much take no memory. */
/* Tier: tsan_soak */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/gzip.h"
#include "lib/settings.h"
#include "lib/store/fixture.h"
#include "lib/test.h"
#include "log/record.h"
#include "store/import/importer.h"

EACH(store_test_setup, store_test_teardown);

enum { CHANGES = 12, VALUE_BYTES_MAX = 60, RUNS = 150, BOMB_MIB = 64 };

static unsigned random_state;

static unsigned draw(unsigned below)
{
	random_state = random_state * 1664525u + 1013904223u;
	return (random_state >> 8) % below;
}

/* ---- Forms ---- */

static void append(struct ary_buf *out, const void *data, size_t size)
{
	assert_true(ary_buf_append(out, (struct ary_bytes){data, size}));
}

/* Appends the code units of TEXT, which is UTF-8. IS_BIG: the high byte comes first. */
static void append_utf16(struct ary_buf *out, struct ary_bytes text, bool is_big)
{
	for (size_t i = 0; i < text.size;) {
		const uint8_t first = text.data[i];
		unsigned more = first < 0x80 ? 0 : first < 0xe0 ? 1 : first < 0xf0 ? 2 : 3;
		uint32_t character = more == 0 ? first : first & (0x3fu >> more);
		uint32_t units[2];

		for (i++; more > 0; more--)
			character = character << 6 | (text.data[i++] & 0x3f);
		units[0] = character < 0x10000 ? character : 0xd7c0 + (character >> 10);
		units[1] = 0xdc00 + (character & 0x3ff);
		for (unsigned unit = 0; unit < 1 + (character >= 0x10000); unit++) {
			const uint8_t high = (uint8_t)(units[unit] >> 8);
			const uint8_t low = (uint8_t)units[unit];
			append(out, is_big ? &high : &low, 1);
			append(out, is_big ? &low : &high, 1);
		}
	}
}

/* Writes each line of TEXT with FLAGS of the JSON library, and BETWEEN after it. */
static struct ary_buf rewrite(struct ary_bytes text, size_t flags, const char *between)
{
	struct ary_buf out = {0};
	struct ary_bytes rest = text;

	while (rest.size > 0) {
		struct ary_bytes line = ary_bytes_cut(rest, '\n', &rest);
		json_t *root = json_loadb((const char *)line.data, line.size, 0, NULL);
		assert_non_null(root);
		char *again = json_dumps(root, flags);
		append(&out, again, strlen(again));
		append(&out, between, strlen(between));
		free(again);
		json_decref(root);
	}
	return out;
}

enum structure { LINES, WINDOWS, PRETTY, JOINED, MARKED, STRUCTURES };
enum packing { PLAIN, GZIP, TWO_GZIPS, LITTLE, BIG, LITTLE_MARKED, GZIP_LITTLE, PACKINGS };

static struct ary_buf structured(struct ary_bytes text, enum structure structure)
{
	struct ary_buf out = {0};

	if (structure == WINDOWS)
		return rewrite(text, JSON_COMPACT, "\r\n");
	if (structure == PRETTY)
		return rewrite(text, JSON_INDENT(2), "\n");
	if (structure == JOINED)
		return rewrite(text, JSON_COMPACT, "");
	if (structure == MARKED)
		return rewrite(text, JSON_ENSURE_ASCII, "\n\xef\xbb\xbf");
	append(&out, text.data, text.size);
	return out;
}

static struct ary_buf packed(struct ary_bytes text, enum packing packing)
{
	const size_t half = text.size / 2;
	struct ary_buf out = {0};
	struct ary_buf inner = {0};

	if (packing == PLAIN)
		append(&out, text.data, text.size);
	else if (packing == GZIP)
		assert_true(ary_gzip(text, ARY_GZIP_FAST, &out));
	else if (packing == TWO_GZIPS)
		assert_true(ary_gzip((struct ary_bytes){text.data, half}, ARY_GZIP_FAST, &out) &&
			    ary_gzip((struct ary_bytes){text.data + half, text.size - half},
				     ARY_GZIP_FAST, &out));
	else if (packing == LITTLE_MARKED)
		append(&out, "\xff\xfe", 2);
	if (packing == LITTLE || packing == BIG || packing == LITTLE_MARKED)
		append_utf16(&out, text, packing == BIG);
	if (packing == GZIP_LITTLE) {
		append_utf16(&inner, text, false);
		assert_true(ary_gzip(ary_buf_view(&inner), ARY_GZIP_FAST, &out));
	}
	ary_buf_release(&inner);
	return out;
}

/* ---- Importers ---- */

/* Feeds TEXT to an importer, up to CHUNK bytes at a time. */
static struct ary_importer_report take(struct store_test *test, struct ary_bytes text,
				       unsigned chunk)
{
	const struct ary_importer_options options = {
		.store = test->store,
		.key_bytes_max = 100,
		.value_bytes_max = 1000,
	};
	enum ary_importer_state state = ARY_IMPORTER_TAKEN;
	struct ary_importer_report report;
	struct ary_importer *importer;

	assert_int_equal(ary_importer_open(&options, &importer, NULL), ARY_OK);
	while (text.size > 0 && state == ARY_IMPORTER_TAKEN) {
		size_t size = 1 + draw(chunk);
		struct ary_bytes part = {text.data, size < text.size ? size : text.size};

		text = (struct ary_bytes){text.data + part.size, text.size - part.size};
		while ((state = ary_importer_push(importer, &part)) == ARY_IMPORTER_FULL) {
			assert_true(part.size > 0);
			ary_importer_wait(importer);
		}
	}
	while (state != ARY_IMPORTER_FAILED &&
	       (state = ary_importer_finish(importer)) == ARY_IMPORTER_FULL)
		ary_importer_wait(importer);
	ary_importer_report(importer, &report);
	assert_int_equal(state == ARY_IMPORTER_FAILED, report.error.status != ARY_OK);
	ary_importer_close(importer);
	return report;
}

/* Draws a text of characters that are escaped, or take several bytes. */
static void draw_value(char value[VALUE_BYTES_MAX])
{
	static const char *const chunks[] = {
		"a",
		"}",
		"{",
		"\"",
		"\\",
		"\n",
		"\r",
		"/",
		"[",
		"]",
		",",
		" ",
		"\x01",
		"\x7f",
		"\xc3\xa4",
		"\xe0\xa8\x8a",
		"\xe2\x80\xa8",
		"\xef\xbb\xbf",
		"\xf0\x9f\x98\x80",
	};

	size_t size = 0;

	for (unsigned count = draw(VALUE_BYTES_MAX / 5); count > 0; count--) {
		const char *chunk = chunks[draw(sizeof(chunks) / sizeof(chunks[0]))];

		memcpy(value + size, chunk, strlen(chunk));
		size += strlen(chunk);
	}
	value[size] = '\0';
}

TEST(all_encodings_and_layouts_import_the_same_changes)
{
	struct store_test *test = *state;
	char values[CHANGES][VALUE_BYTES_MAX];
	char key[16];

	random_state = (unsigned)number_from("ARYAVARTH_SEED", 1);
	print_message("ARYAVARTH_SEED=%u\n", random_state);
	store_test_open(test);
	for (unsigned run = 0; run < RUNS / one_in() + 1; run++) {
		struct ary_buf lines = {0};

		for (unsigned i = 0; i < CHANGES; i++) {
			draw_value(values[i]);
			snprintf(key, sizeof(key), "k%u", i);
			const struct ary_record record = {
				.seq = 1 + i,
				.time_ms = run,
				.op = ARY_OP_SET,
				.key = ary_bytes_of(key),
				.value = ary_bytes_of(values[i]),
			};
			assert_int_equal(ary_record_encode(&record, &lines, NULL), ARY_OK);
		}
		enum structure structure = (enum structure)draw(STRUCTURES);
		enum packing packing = (enum packing)draw(PACKINGS);
		struct ary_buf text = structured(ary_buf_view(&lines), structure);
		struct ary_buf bytes = packed(ary_buf_view(&text), packing);
		struct ary_importer_report report =
			take(test, ary_buf_view(&bytes), draw(2) == 0 ? 3 : 5000);
		if (report.error.status != ARY_OK)
			fail_msg("run %u, forms %d and %d, line %u: %s", run, (int)structure,
				 (int)packing, (unsigned)report.line, report.error.text);
		assert_int_equal(report.sets, CHANGES);
		for (unsigned i = 0; i < CHANGES; i++) {
			snprintf(key, sizeof(key), "k%u", i);
			store_test_expect(test, key, values[i]);
		}
		ary_buf_release(&lines);
		ary_buf_release(&text);
		ary_buf_release(&bytes);
	}
}

TEST(error_names_the_line_number_in_the_decoded_text)
{
	static const struct {
		const char *text;
		unsigned line;
	} rows[] = {
		{"{\n\"cmd\":\"Get\"\n}\n\n{\n\"cmd\":\n\"Wrong\"}\n", 5},
		{"{\"cmd\":\"Get\"}{\"cmd\":\"Get\"}\n{\"cmd\":\"Get\"}{\"cmd\":\"Wrong\"}", 2},
		{"{\"cmd\":\"Get\"}\n{\"cmd\":\"Get\n{\"cmd\":\"Get\"}\n", 2},
		{"{\"cmd\":\"Get\"}\n{\"cmd\":\"Get\"\n\n{\"cmd\":\"Get\"}\n", 2},
		{"\n{\"cmd\":\n", 2},
	};
	struct store_test *test = *state;

	store_test_open(test);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		for (int packing = 0; packing < PACKINGS; packing++) {
			struct ary_buf text =
				packed(ary_bytes_of(rows[i].text), (enum packing)packing);
			struct ary_importer_report report = take(test, ary_buf_view(&text), 9);

			assert_int_equal(report.error.status, ARY_CORRUPT);
			assert_int_equal(report.line, rows[i].line);
			ary_buf_release(&text);
		}
	}
}

TEST(truncated_gzip_or_utf16_input_is_refused)
{
	static const char line[] = "{\"cmd\":\"Set\",\"key\":\"a\",\"value\":\"1\"}";
	struct store_test *test = *state;

	store_test_open(test);
	for (int packing = GZIP; packing < PACKINGS; packing++) {
		struct ary_buf text = packed(ary_bytes_of(line), (enum packing)packing);

		text.size--;
		assert_int_equal(take(test, ary_buf_view(&text), 9).error.status, ARY_CORRUPT);
		store_test_expect(test, "a", NULL);
		ary_buf_release(&text);
	}
}

/* A few KiB that unpack to blank lines, and then to a line without an end. */
TEST(gzip_bomb_is_refused_as_corrupt_or_too_large)
{
	struct store_test *test = *state;
	struct ary_buf mib = {0};
	struct ary_buf text = {0};
	struct ary_buf bomb = {0};

	store_test_open(test);
	assert_true(ary_buf_reserve(&mib, 1024 * 1024));
	mib.size = 1024 * 1024;
	memset(mib.data, '\n', mib.size);
	assert_true(ary_gzip(ary_buf_view(&mib), ARY_GZIP_FAST, &text));
	append(&bomb, text.data, text.size);
	memset(mib.data, '{', mib.size);
	text.size = 0;
	assert_true(ary_gzip(ary_buf_view(&mib), ARY_GZIP_FAST, &text));
	for (int i = 0; i < BOMB_MIB; i++)
		append(&bomb, text.data, text.size);
	struct ary_importer_report report = take(test, ary_buf_view(&bomb), 100000);
	assert_int_equal(report.error.status, ARY_CORRUPT);
	assert_int_equal(report.line, 1024 * 1024 + 1);
	memset(mib.data, ' ', mib.size);
	text.size = 0;
	bomb.size = 0;
	assert_true(ary_gzip(ary_buf_view(&mib), ARY_GZIP_FAST, &text));
	for (int i = 0; i < BOMB_MIB; i++)
		append(&bomb, text.data, text.size);
	report = take(test, ary_buf_view(&bomb), 100000);
	assert_int_equal(report.error.status, ARY_TOO_LARGE);
	ary_buf_release(&mib);
	ary_buf_release(&text);
	ary_buf_release(&bomb);
}
