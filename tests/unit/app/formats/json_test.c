/* SPDX-License-Identifier: MIT */
/* Promise: the members of a JSON object, and records with --key, become Sets with their exact text
 * and digits, in the memory of one entry. Other input is refused with its line and cause. */
/* Tier: asan */
#include "app/formats/json.h"
#include "app/formats/json_entry.h"
#include "unit/app/formats/json_cases.h"

static const struct options members = {ary_json_format, NULL, NULL};
static const struct options records = {ary_json_format, "id", NULL};
static const struct options pairs = {ary_json_format, "id", "v"};

TEST(strings_are_imported_as_text_and_other_values_as_compact_json)
{
	expect(members, "{`\\u00e4\\/`: `\\ud83d\\ude00 \\`\\n`}", TEXT("ä/", "😀 \\`\\n"), "");
	expect(members, "{`a`:``,`b`:`{}`}", TEXT("a", "") TEXT("b", "{}"), "");
	expect(members, "{`a`:null,`b`:true}", JSON("a", "null") JSON("b", "true"), "");
	expect(members, "{`a` : [ { `b c` :\r\n\t[ ] } , { } ] }", JSON("a", "[{\\`b c\\`:[]},{}]"),
	       "");
	expect(members, " {}\n", "", "");
}

TEST(numbers_are_imported_verbatim_without_rounding)
{
	expect(members, "{`a`:[-0,1.10,1E+999]}", JSON("a", "[-0,1.10,1E+999]"), "");
	expect(pairs, "{`id`:-123456789012345678901,`v`:1.0}",
	       JSON("-123456789012345678901", "1.0"), "");
}

TEST(comments_and_trailing_commas_are_dropped)
{
	expect(members, "// `\n{/*/ } **/`a`/**/:[1/**/,// ]\r2,],`b`:`//x/*`,} // end",
	       JSON("a", "[1,2]") TEXT("b", "//x/*"), "");
}

TEST(a_lone_surrogate_is_refused_in_text_and_kept_in_json)
{
	expect_refusal(members, "{\n`a`:`\\ud83d`}", 2, "the value has a lone surrogate");
	expect_refusal(members, "{`\\ude00`:1}", 1, "the key has a lone surrogate");
	expect(records, "{`\\ud83d`:0,`id`:1}", JSON("1", "{\\`\\\\ud83d\\`:0,\\`id\\`:1}"), "");
}

TEST(records_are_parsed_from_json_arrays_and_from_json_lines)
{
	const char *lines = JSON("1", "{\\`id\\`:1}") JSON("b", "{\\`id\\`:\\`b\\`}");

	expect(records, "[{`id`: 1}, {`id`: `b`}]", lines, "");
	expect(records, "{`id`: 1}\r\n\r\n{\n`id`: `b`\n}", lines, "");
	expect(records, "[{`id`: 1}][]\n[{`id`: `b`}]", lines, "");
}

TEST(value_option_stores_one_field_and_reports_the_others_as_skipped)
{
	expect(pairs, "{`x`:{`id`:2},`v`:`a`,`\\u0069d`:1}", TEXT("1", "a"), "other fields: x\n");
	expect((struct options){ary_json_format, NULL, "v"}, "{`key`:1,`v`:2}", JSON("1", "2"), "");
}

TEST(record_with_a_missing_or_invalid_key_or_value_field_is_refused)
{
	expect_refusal(records, "[{`id`:1},\n{`ID`:2,`\\u001b`:0,\n`b`:3}]", 2,
		       "no field `id`; its fields include `ID`, `b`");
	expect_refusal(records, "{}", 1, "no field `id`");
	expect_refusal(pairs, "{`id`:1}", 1, "no field `v`");
	expect_refusal(records, "{`id`:null}", 1, "neither a string nor a number");
	expect_refusal(records, "{`id`:``}", 1, "the key is empty");
	expect_refusal(records, "{`id`:1,`id`:2}", 1, "repeated");
	expect_refusal(records, "[[{`id`:1}]]", 1, "not a JSON object");
}

TEST(unsupported_shape_is_refused_with_a_hint)
{
	expect_refusal(records, "{`total`:1,`users`:[{`id`:1}]}", 1, "jq '.`users`'");
	expect_refusal(members, "[{`id`:1}]", 1, "an array; add --key FIELD");
	expect_refusal(members, "{`id`:1}\n{`id`:2}", 2, "several objects; add --key FIELD");
	expect_refusal(members, "{}\n\nSuccess!", 3, "--format cloudflare");
	expect_refusal(members, "{}}", 1, "text follows");
	expect_refusal(members, "a=1", 1, "not a JSON object");
	expect_refusal(members, " \n", 0, "empty");
}

TEST(a_syntax_error_has_its_line_and_column)
{
	expect_refusal(members, "{`a`:[/*\n*/1\n 2]}", 3, "column 2: expected ',' or ']'");
	expect_refusal(members, "{`a`:1]", 1, "column 7: expected ',' or '}'");
	expect_refusal(members, "{'a':1}", 1, "column 2: expected a name in double quotes");
	expect_refusal(members, "{`a`=1}", 1, "column 5: expected ':'");
	expect_refusal(members, "{`a`:NaN}", 1, "column 6: expected a value");
	expect_refusal(members, "{`a`:01}", 1, "column 6: expected a value");
	expect_refusal(members, "{`a`:[,]}", 1, "column 7: expected a value");
	expect_refusal(members, "{`a`:1,,}", 1, "column 8: expected a name");
	expect_refusal(members, "{`a`:/etc}", 1, "column 6: a slash");
	expect_refusal(members, "{`a`:`C:\\Users`}", 1,
		       "column 6: the string has an invalid escape");
	expect_refusal(members, "{`a`:`b\\\n`}", 1, "closing quote");
	expect_refusal(members, "{}\n/* *\n", 2, "closing */");
}

TEST(json_in_a_markdown_code_fence_is_refused_with_a_hint)
{
	struct reading reading = {.text = ary_bytes_of("```json\n{}\n```\n")};

	assert_int_equal(reading_run(&reading, ary_json_format()), ARY_CORRUPT);
	assert_non_null(strstr(reading.error.text, "code fence"));
	reading_release(&reading);
}

TEST(a_truncated_file_is_refused)
{
	expect_refusal_of_each_cut(members, "{`a`: -1.5e3, `b`: [true, {`c`: `\\u00e4`}]}");
	expect_refusal_of_each_cut(records, "[{`id`: 1}, {`id`: 2}]");
}

TEST(nesting_of_512_levels_is_accepted_and_513_is_refused)
{
	for (size_t extra = 0; extra < 2; extra++) {
		const size_t arrays = ARY_JSON_STREAM_DEPTH_MAX - 1 + extra;
		char text[2 * ARY_JSON_STREAM_DEPTH_MAX + 32] = "{`id`:1,`v`:2,`x`:";

		memset(text + strlen(text), '[', arrays);
		memset(text + strlen(text), ']', arrays);
		text[strlen(text)] = '}';
		if (extra == 0)
			expect(pairs, text, JSON("1", "2"), "other fields: x\n");
		else
			expect_refusal(pairs, text, 1, "deeper than 512");
	}
}

/* A long input: `head`, `times` copies of `middle`, and `tail`. */
struct generator {
	const char *head;
	struct ary_bytes middle;
	size_t times;
	const char *tail;
	size_t reads;
	size_t value_bytes; /* out: of all Sets */
	size_t held_bytes;  /* out: the reader's buffers at the end */
};

static enum ary_status generate(void *context, struct ary_bytes *out, struct ary_error *err)
{
	struct generator *input = context;

	if (input->reads == 0)
		*out = ary_bytes_of(input->head);
	else if (input->reads <= input->times)
		*out = input->middle;
	else if (input->tail == NULL)
		return ary_fail(err, ARY_IO, "the disk failed");
	else
		*out = ary_bytes_of(input->reads == input->times + 1 ? input->tail : "");
	input->reads++;
	return ARY_OK;
}

static enum ary_status count(void *context, const struct ary_change *set, struct ary_error *err)
{
	(void)err;
	((struct generator *)context)->value_bytes += set->value.size;
	return ARY_OK;
}

static enum ary_status read_generated(struct generator *input)
{
	struct ary_reader reader = {.read = generate, .yield = count, .context = input};
	enum ary_status status;

	do
		status = ary_reader_step(ary_json_format(), &reader, NULL);
	while (status == ARY_OK && !reader.is_done);
	const struct ary_json_entry *entry = reader.state;
	input->held_bytes = entry->stream.name.capacity + entry->stream.value.capacity +
			    entry->key.capacity + entry->value.capacity;
	ary_reader_release(ary_json_format(), &reader);
	return status;
}

TEST(entry_at_the_size_limit_is_read_and_one_byte_more_is_refused)
{
	enum { BLOCK_BYTES = 4096 };
	char block[BLOCK_BYTES], tail[BLOCK_BYTES];
	struct generator fitting = {.head = "{\"a\":[ \"",
				    .middle = {(uint8_t *)block, BLOCK_BYTES},
				    .times = ARY_READER_ENTRY_BYTES_MAX / BLOCK_BYTES - 1,
				    .tail = tail};
	struct generator larger = fitting;

	memset(block, 'x', BLOCK_BYTES);
	memset(tail, 'x', BLOCK_BYTES);
	memcpy(tail + BLOCK_BYTES - 4, "\"]}", 4);
	assert_int_equal(read_generated(&fitting), ARY_OK);
	assert_int_equal(fitting.value_bytes, ARY_READER_ENTRY_BYTES_MAX);
	larger.head = "{\"a\":[ \"x";
	assert_int_equal(read_generated(&larger), ARY_TOO_LARGE);
}

TEST(long_single_line_object_is_parsed_in_bounded_memory)
{
	struct generator input = {.head = "{",
				  .middle = ary_bytes_of("\"a\":\"b\","),
				  .times = 20000,
				  .tail = "}"};

	assert_int_equal(read_generated(&input), ARY_OK);
	assert_int_equal(input.value_bytes, input.times);
	assert_true(input.held_bytes <= 4096);
}

TEST(read_error_is_returned_and_yields_no_partial_value)
{
	struct generator input = {.head = "{\"a\":12"};

	assert_int_equal(read_generated(&input), ARY_IO);
	assert_int_equal(input.value_bytes, 0);
}
