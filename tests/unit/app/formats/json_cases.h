/* SPDX-License-Identifier: MIT */
/* Assertions for the readers of JSON. In all their texts, a backquote stands for a double quote. */
#ifndef ARY_TESTS_UNIT_APP_FORMATS_JSON_CASES_H
#define ARY_TESTS_UNIT_APP_FORMATS_JSON_CASES_H

#include "base/alloc.h"
#include "lib/reading.h"
#include "lib/test.h"

#define SET(key, value, type, more) \
	"{`cmd`:`Set`,`key`:`" key "`,`type`:`" type "`" more ",`value`:`" value "`}\n"
#define TEXT_WITH(key, value, more) SET(key, value, ARY_READER_TEXT_TYPE, "," more)
#define TEXT(key, value) SET(key, value, ARY_READER_TEXT_TYPE, "")
#define JSON(key, value) SET(key, value, ARY_READER_JSON_TYPE, "")

struct options {
	const struct ary_format *(*format)(void);
	const char *key_name;
	const char *value_name;
};

/* Returns TEXT with its double quotes, borrowed until the next call. */
static inline const char *quoted(const char *text)
{
	static char out[8192];
	const size_t size = strlen(text);

	assert_true(size < sizeof(out));
	for (size_t i = 0; i <= size; i++)
		out[i] = (char)(text[i] == '`' ? '"' : text[i]);
	return out;
}

/* Returns owned. The time is 2,000,000,000 seconds. */
static inline struct reading read_case(struct options options, const char *text, size_t chunk_bytes)
{
	struct reading reading = {
		.text = ary_bytes_of(quoted(text)),
		.chunk_bytes = chunk_bytes,
		.key_name = options.key_name,
		.value_name = options.value_name,
		.now_ms = UINT64_C(2000000000000),
	};

	reading_run(&reading, options.format());
	return reading;
}

/* Tries several sizes of chunks, and then lets each allocation fail. */
static inline void expect(struct options options, const char *text, const char *lines,
			  const char *omitted)
{
	for (size_t chunk_bytes = 0; chunk_bytes < 4; chunk_bytes++) {
		struct reading reading = read_case(options, text, chunk_bytes);

		assert_string_equal(reading.error.text, "");
		assert_string_equal((const char *)reading.lines.data, quoted(lines));
		assert_string_equal((const char *)reading.omitted.data, omitted);
		reading_release(&reading);
	}
	bool has_failed = true;
	for (unsigned long n = 1; has_failed; n++) {
		ary_alloc_fail_at(n, 0);
		struct reading reading = read_case(options, text, 0);
		has_failed = ary_alloc_failed();
		ary_alloc_fail_at(0, 0);
		assert_int_equal(reading.error.status, has_failed ? ARY_NO_MEMORY : ARY_OK);
		reading_release(&reading);
	}
}

static inline void expect_refusal(struct options options, const char *text, uint64_t line,
				  const char *cause)
{
	for (size_t chunk_bytes = 0; chunk_bytes < 4; chunk_bytes++) {
		struct reading reading = read_case(options, text, chunk_bytes);

		if (strstr(reading.error.text, quoted(cause)) == NULL || reading.line != line)
			fail_msg("%s: line %d: %s", text, (int)reading.line, reading.error.text);
		assert_int_equal(reading.error.status, ARY_CORRUPT);
		reading_release(&reading);
	}
}

/* TEXT is one object or array on one line. */
static inline void expect_refusal_of_each_cut(struct options options, const char *text)
{
	char *cut = ary_strdup(text);

	for (size_t size = strlen(text) - 1; size > 0; size--) {
		cut[size] = '\0';
		expect_refusal(options, cut, 1, "truncated");
	}
	free(cut);
}

#endif
