/* SPDX-License-Identifier: MIT */
/* Promise: a JSON merge patch follows RFC 7396, and keeps the order and the text of the members
 * that it does not name. Input that is not JSON, is ambiguous or exceeds a limit is refused with
 * its cause.
 *
 * ARYAVARTH_SEED draws the random documents. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/alloc.h"
#include "change/merge_patch.h"
#include "lib/merge_patch_model.h"
#include "lib/settings.h"
#include "lib/test.h"

#define BOM "\xef\xbb\xbf"
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static void add(struct ary_buf *buf, const char *text, size_t times)
{
	for (size_t i = 0; i < times; i++)
		assert_true(ary_buf_append(buf, ary_bytes_of(text)));
}

/* Returns the text of BUF, borrowed until BUF changes. */
static const char *text_of(struct ary_buf *buf)
{
	assert_true(ary_buf_append_nul(buf));
	buf->size--;
	return (const char *)buf->data;
}

/* Also tries the limit of the size at its edge. */
static void expect(const char *target, const char *patch, const char *result)
{
	struct ary_bytes old = ary_bytes_of(target), changes = ary_bytes_of(patch);
	struct ary_buf out = {0};

	assert_int_equal(ary_merge_patch_check(changes, NULL), ARY_OK);
	assert_int_equal(ary_merge_patch_apply(old, changes, UINT64_MAX, &out, NULL), ARY_OK);
	assert_string_equal(text_of(&out), result);
	assert_int_equal(ary_merge_patch_apply(old, changes, out.size, &out, NULL), ARY_OK);
	assert_int_equal(ary_merge_patch_apply(old, changes, out.size - 1, &out, NULL),
			 ARY_TOO_LARGE);
	assert_string_equal(text_of(&out), result);
	ary_buf_release(&out);
}

static void expect_cause(const struct ary_error *err, const char *subject, const char *cause)
{
	char text[ARY_ERROR_TEXT_BYTES];

	(void)snprintf(text, sizeof(text), "%s %s", subject, cause);
	assert_string_equal(err->text, text);
}

static void expect_bad_patch(struct ary_bytes patch, const char *cause)
{
	struct ary_buf out = {0};
	struct ary_error checked, applied;

	assert_int_equal(ary_merge_patch_check(patch, &checked), ARY_INVALID);
	expect_cause(&checked, "the patch", cause);
	assert_int_equal(ary_merge_patch_apply(ary_bytes_of("{}"), patch, 99, &out, &applied),
			 ARY_INVALID);
	expect_cause(&applied, "the patch", cause);
}

/* TEXT is refused as a patch and as a target. */
static void expect_bad_text(struct ary_bytes text, const char *cause)
{
	struct ary_buf out = {0};
	struct ary_error err;

	expect_bad_patch(text, cause);
	assert_int_equal(ary_merge_patch_apply(text, ary_bytes_of("{}"), 99, &out, &err),
			 ARY_INVALID);
	expect_cause(&err, "the value", cause);
}

TEST(merge_patch_gives_the_results_of_the_rfc_examples)
{
	expect("{\"a\":\"b\"}", "{\"a\":\"c\"}", "{\"a\":\"c\"}");
	expect("{\"a\":\"b\"}", "{\"b\":\"c\"}", "{\"a\":\"b\",\"b\":\"c\"}");
	expect("{\"a\":\"b\"}", "{\"a\":null}", "{}");
	expect("{\"a\":\"b\",\"b\":\"c\"}", "{\"a\":null}", "{\"b\":\"c\"}");
	expect("{\"a\":[\"b\"]}", "{\"a\":\"c\"}", "{\"a\":\"c\"}");
	expect("{\"a\":\"c\"}", "{\"a\":[\"b\"]}", "{\"a\":[\"b\"]}");
	expect("{\"a\":{\"b\":\"c\"}}", "{\"a\":{\"b\":\"d\",\"c\":null}}",
	       "{\"a\":{\"b\":\"d\"}}");
	expect("{\"a\":[{\"b\":\"c\"}]}", "{\"a\":[1]}", "{\"a\":[1]}");
	expect("{\"e\":null}", "{\"a\":1}", "{\"e\":null,\"a\":1}");
	expect("[1,2]", "{\"a\":\"b\",\"c\":null}", "{\"a\":\"b\"}");
	expect("{}", "{\"a\":{\"bb\":{\"ccc\":null}}}", "{\"a\":{\"bb\":{}}}");
	/* As in section 3: one patch replaces, adds, removes inside, and shortens an array. */
	expect("{\"name\":\"old\",\"owner\":{\"id\":7,\"team\":\"x\"},\"tags\":[1,2],\"body\":"
	       "\"b\"}",
	       "{\"name\":\"new\",\"port\":80,\"owner\":{\"team\":null},\"tags\":[1]}",
	       "{\"name\":\"new\",\"owner\":{\"id\":7},\"tags\":[1],\"body\":\"b\",\"port\":80}");
}

TEST(non_object_patch_is_refused)
{
	static const char *const rows[] = {"[\"c\",\"d\"]", "[\"c\"]", "null", "\"bar\"", "1"};

	for (size_t i = 0; i < COUNT(rows); i++)
		expect_bad_patch(ary_bytes_of(rows[i]),
				 "is not a JSON object: expected '{' at offset 0");
}

TEST(patch_preserves_the_exact_text_of_numbers_strings_and_arrays)
{
#define MEMBERS \
	"\"a\":0.1,\"b\":12345678901234567890,\"c\":1E400,\"d\":-0.0e-0," \
	"\"\\u0065\":\"\\/\\u00E9\\u0000\\ud800\xc3\xa9\",\"f\":[ null , {\"x\":null,\"x\":1} ]"
	expect("{" MEMBERS "}", "{\"z\":1.0}", "{" MEMBERS ",\"z\":1.0}");
	expect("{\"z\":1.0}", "{" MEMBERS "}", "{\"z\":1.0," MEMBERS "}");
	expect("null", "{\"z\":{" MEMBERS "}}", "{\"z\":{" MEMBERS "}}");
}

TEST(patch_preserves_the_whitespace_and_indentation_of_the_document)
{
	const char *pretty = "{\n  \"a\": 1,\n  \"b\": {\n    \"c\": 2\n  }\n}\n";

	expect(pretty, "{}", pretty);
	expect(pretty, "{\"b\":null}", "{\n  \"a\": 1\n}\n");
	expect(pretty, "{\"a\":null,\"b\":null}", "{}\n");
	expect(pretty, "{\"a\":null,\"b\":null,\"c\":3}", "{\n  \"c\": 3\n}\n");
	expect(pretty, "{\"e\": { \"f\": 4 },\"a\":null,\"b\":{\"d\":3}}",
	       "{\n  \"b\": {\n    \"c\": 2,\n    \"d\": 3\n  },\n  \"e\": {\"f\":4}\n}\n");
	expect("{\"a\": 1}", "{\"b\":2}", "{\"a\": 1, \"b\": 2}");
	expect(BOM " {\"a\":1}\r\n", BOM "\t{\"a\":2}\n", BOM " {\"a\":2}\r\n");
	expect(BOM "7\n", "{\"a\":2}", BOM "{\"a\":2}\n");
}

TEST(added_member_copies_existing_whitespace_only_below_128_bytes)
{
	char target[400], result[800];

	for (int blanks = 127; blanks <= 128; blanks++) {
		int copied = blanks == 127 ? blanks : 0;

		(void)snprintf(target, sizeof(target), "{\"a\":1,%*s\"b\":%*s2}", blanks, "",
			       blanks, "");
		(void)snprintf(result, sizeof(result), "%.*s,%*s\"c\":%*s3}",
			       (int)strlen(target) - 1, target, copied, "", copied, "");
		expect(target, "{\"c\":3}", result);
	}
}

TEST(names_are_compared_after_unescaping)
{
	static const struct {
		const char *a, *b;
		bool are_equal;
	} rows[] = {
		{"a", "\\u0061", true},
		{"\\\"\\\\/\\b\\f\\n\\r\\t", "\\u0022\\u005C\\/\\u0008\\u000c\\u000a\\u000d\\u0009",
		 true},
		{"\xc3\xa9\xe2\x82\xac\xf0\x9f\x98\x80", "\\u00e9\\u20AC\\ud83d\\ude00", true},
		{"\\ud83d\\u0061", "\\uD83Da", true},
		{"a\\u0000b", "\\u0061\\u0000b", true},
		{"", "", true},
		{"a\\u0000b", "a\\u0000c", false},
		{"", "\\u0000", false},
		{"\\ud800", "\\ud801", false},
		{"\\ud800", "\xef\xbf\xbd", false},
		{"\\\\u0061", "\\u0061", false},
		{"a", "A", false},
		{"costarring", "liquid", false}, /* equal hashes */
	};
	char target[200], patch[200], both[200], result[200];

	for (size_t i = 0; i < COUNT(rows); i++) {
		(void)snprintf(target, sizeof(target), "{\"%s\":1}", rows[i].a);
		(void)snprintf(patch, sizeof(patch), "{\"%s\":2}", rows[i].b);
		(void)snprintf(result, sizeof(result), "{\"%s\":2}", rows[i].a);
		(void)snprintf(both, sizeof(both), "{\"%s\":1,\"%s\":2}", rows[i].a, rows[i].b);
		expect(target, patch, rows[i].are_equal ? result : both);
		assert_int_equal(ary_merge_patch_check(ary_bytes_of(both), NULL),
				 rows[i].are_equal ? ARY_INVALID : ARY_OK);
	}
}

TEST(patching_a_duplicated_name_removes_its_other_occurrences)
{
	const char *target = "{\"a\":{\"x\":1},\"b\":1,\"\\u0061\":{\"y\":2},\"b\":2}";

	expect(target, "{\"a\":null}", "{\"b\":1,\"b\":2}");
	expect(target, "{\"a\":{\"x\":3}}", "{\"b\":1,\"\\u0061\":{\"y\":2,\"x\":3},\"b\":2}");
	expect_bad_patch(ary_bytes_of("{\"a\":{\"a\":1,\"b\":2,\"a\":null}}"),
			 "has a duplicate name at offset 18");
}

TEST(invalid_json_is_refused_with_cause_and_offset)
{
	static const char *const rows[][2] = {
		{"", "it is empty"},
		{BOM "\n", "expected a value at offset 4, where the text ends"},
		{" " BOM "{}", "expected a value at offset 1"},
		{"{}{}", "expected the end of the text at offset 2"},
		{"{a:1}", "expected a name in double quotes at offset 1"},
		{"{\"a\":1,}", "expected a name in double quotes at offset 7"},
		{"{\"a\" 1}", "expected ':' at offset 5"},
		{"{\"a\":01}", "expected ',' or '}' at offset 6"},
		{"[1}", "expected ',' or ']' at offset 2"},
		{"[1,]", "expected a value at offset 3"},
		{"[nul]", "expected a value at offset 1"},
		{"[+1]", "expected a value at offset 1"},
		{"[-]", "expected a digit at offset 2"},
		{"[1.]", "expected a digit at offset 3"},
		{"[1e+-1]", "expected a digit at offset 4"},
		{"\"a", "expected a closing quote at offset 2, where the text ends"},
		{"\"\n\"", "an unescaped control character at offset 1"},
		{"\"\\x\"", "an invalid escape at offset 1"},
		{"\"\\u12g4\"", "an invalid escape at offset 1"},
		{"\"\\", "an invalid escape at offset 1"},
		{"\"a\xc3\"", "invalid UTF-8 at offset 2"},
		{"\"\xed\xa0\x80\"", "invalid UTF-8 at offset 1"},
	};
	char cause[200];

	for (size_t i = 0; i < COUNT(rows); i++) {
		(void)snprintf(cause, sizeof(cause), "is not JSON: %s", rows[i][1]);
		expect_bad_text(ary_bytes_of(rows[i][0]), cause);
	}
	expect_bad_text((struct ary_bytes){0}, "is not JSON: it is empty");
	expect_bad_text((struct ary_bytes){(const uint8_t *)"{}", 3},
			"is not JSON: expected the end of the text at offset 2");
#if SIZE_MAX > UINT32_MAX
	/* The size alone is refused; no byte is read. */
	expect_bad_text((struct ary_bytes){(const uint8_t *)"", (size_t)UINT32_MAX + 1},
			"has 4 GiB or more");
#endif
}

/* Sets BUF to LEAF inside DEPTH objects. Returns the text, borrowed until BUF changes. */
static const char *nest(struct ary_buf *buf, size_t depth, const char *leaf)
{
	buf->size = 0;
	add(buf, "{\"a\":", depth);
	add(buf, leaf, 1);
	add(buf, "}", depth);
	return text_of(buf);
}

TEST(json_nested_deeper_than_64_levels_is_refused)
{
	const char *cause = "is nested deeper than 64 levels at offset 320";
	struct ary_buf a = {0}, b = {0};
	const char *patch = nest(&b, 64, "2");

	expect(nest(&a, 64, "1"), patch, patch);
	patch = nest(&b, 63, "[1]");
	expect(nest(&a, 63, "[]"), patch, patch);
	expect_bad_text(ary_bytes_of(nest(&a, 64, "[]")), cause);
	expect_bad_text(ary_bytes_of(nest(&a, 65, "1")), cause);
	expect_bad_text(ary_bytes_of(nest(&a, 100000, "1")), cause);
	ary_buf_release(&a);
	ary_buf_release(&b);
}

/* Sets BUF to an object with the members FIRST to END, exclusive. Returns as `nest`. */
static const char *numbered(struct ary_buf *buf, unsigned first, unsigned end)
{
	buf->size = 0;
	for (unsigned i = first; i < end; i++)
		assert_true(ary_buf_printf(buf, "%c\"%x\":0", i == first ? '{' : ',', i));
	add(buf, "}", 1);
	return text_of(buf);
}

TEST(objects_of_100000_members_are_merged)
{
	struct ary_buf a = {0}, b = {0}, c = {0};

	expect(numbered(&a, 0, 100000), numbered(&b, 50000, 150000), numbered(&c, 0, 150000));
	ary_buf_release(&a);
	ary_buf_release(&b);
	ary_buf_release(&c);
}

/* The target borrows from the output, which a failure must leave as it was. */
TEST(failed_allocation_leaves_the_target_unchanged)
{
	struct ary_buf a = {0}, b = {0}, out = {0};
	struct ary_bytes patch = ary_bytes_of(numbered(&a, 100, 300));
	unsigned long nth = 0;
	bool has_failed;

	(void)numbered(&out, 0, 200);
	do {
		ary_alloc_fail_at(++nth, false);
		enum ary_status status = ary_merge_patch_check(patch, NULL);
		if (status == ARY_OK)
			status = ary_merge_patch_apply(ary_buf_view(&out), patch, 9999, &out, NULL);
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, false);
		assert_int_equal(status, has_failed ? ARY_NO_MEMORY : ARY_OK);
		assert_string_equal(text_of(&out), numbered(&b, 0, has_failed ? 200 : 300));
	} while (has_failed);
	assert_true(nth > 6);
	ary_buf_release(&a);
	ary_buf_release(&b);
	ary_buf_release(&out);
}

/* In the model's documents, a leaf is the index of one of these texts. So the model can write its
 * result with the spelling that must have survived. */
static const char *const leaves[] = {
	"0.1",
	"12345678901234567890",
	"1E400",
	"-0",
	"true",
	"\"\\u0041\\n}\"",
	"[null,{\"a\":null}]",
};

/* Two spellings of each name. The model's name is the index of the row, as a digit. */
static const char *const names[][2] = {
	{"a", "\\u0061"},
	{"ab", "a\\u0062"},
	{"\\/", "/"},
	{"\xef\xbf\xbd", "\\ufffd"},
	{"\\ud83d\\ude00", "\xf0\x9f\x98\x80"},
	{"", ""},
};

static unsigned draw(uint64_t *seed, size_t count)
{
	*seed = *seed * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)((*seed >> 33) % count);
}

/* NOLINTNEXTLINE(misc-no-recursion): no deeper than the drawn value */
static json_t *draw_value(uint64_t *seed, unsigned depth)
{
	if (depth > 0 && (depth == 4 || draw(seed, 2) == 0))
		return draw(seed, 3) == 0 ? json_null() : json_integer(draw(seed, COUNT(leaves)));
	json_t *object = json_object();

	for (unsigned left = draw(seed, 7); left > 0; left--) {
		char name[] = {(char)('0' + draw(seed, COUNT(names))), 0};

		assert_int_equal(json_object_set_new(object, name, draw_value(seed, depth + 1)), 0);
	}
	return object;
}

/* Writes the model's VALUE. A name has its first spelling if SPELT has that member too, and else
 * its second one. With a SEED, random blanks surround the members. */
/* NOLINTNEXTLINE(misc-no-recursion): no deeper than the drawn value */
static void write_value(struct ary_buf *out, json_t *value, const json_t *spelt, uint64_t *seed)
{
	if (!json_is_object(value)) {
		add(out, json_is_null(value) ? "null" : leaves[json_integer_value(value)], 1);
		return;
	}
	add(out, "{", 1);
	for (void *at = json_object_iter(value); at != NULL;
	     at = json_object_iter_next(value, at)) {
		const char *name = json_object_iter_key(at);
		const json_t *inner = json_object_get(spelt, name);
		int blanks = seed != NULL ? (int)draw(seed, 8) : 0;

		add(out, ",", at != json_object_iter(value));
		assert_true(ary_buf_printf(out, "%*s\"%s\":%*s", blanks & 1, "",
					   names[name[0] - '0'][inner == NULL], blanks & 2, ""));
		write_value(out, json_object_iter_value(at), inner, seed);
		add(out, " ", blanks >= 4);
	}
	add(out, "}", 1);
}

static void remove_blanks(struct ary_buf *buf)
{
	size_t size = 0;

	for (size_t i = 0; i < buf->size; i++) {
		if (buf->data[i] != ' ')
			buf->data[size++] = buf->data[i];
	}
	buf->size = size;
}

/* jansson keeps the order of insertion, so the texts are equal, blanks aside. */
TEST(random_patches_match_the_model_in_order_and_text)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	for (unsigned round = 0; round < 3000 / one_in(); round++) {
		json_t *target = draw_value(&seed, 0), *patch = draw_value(&seed, 0);
		json_t *result = merge_patch_model_apply(json_deep_copy(target), patch);
		struct ary_buf found = {0}, changes = {0}, expected = {0};

		write_value(&found, target, target, &seed);
		write_value(&changes, patch, NULL, &seed);
		write_value(&expected, result, target, NULL);
		assert_int_equal(ary_merge_patch_apply(ary_buf_view(&found), ary_buf_view(&changes),
						       UINT64_MAX, &found, NULL),
				 ARY_OK);
		remove_blanks(&found);
		assert_string_equal(text_of(&found), text_of(&expected));
		ary_buf_release(&found);
		ary_buf_release(&changes);
		ary_buf_release(&expected);
		json_decref(target);
		json_decref(patch);
		json_decref(result);
	}
}
