/* SPDX-License-Identifier: MIT */
/* Promise: objects in a text are found wherever they end, however the text is cut. After a line
 * that is damaged, the next line begins a new object. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "change/object_splitter.h"
#include "lib/test.h"

/* Puts a | after each object in TEXT, which comes CHUNK bytes at a time. */
static void mark_ends(const char *text, size_t chunk, char *out)
{
	struct ary_object_scan scan = {.has_ended = false};
	size_t left = strlen(text);

	while (left > 0) {
		size_t size =
			ary_object_scan(&scan, (struct ary_bytes){(const uint8_t *)text,
								  chunk < left ? chunk : left});
		assert_true(size > 0 || scan.has_ended);
		memcpy(out, text, size);
		out += size;
		text += size;
		left -= size;
		if (!scan.has_ended)
			continue;
		*out++ = '|';
		scan = (struct ary_object_scan){.has_ended = false};
	}
	*out = '\0';
}

TEST(object_boundaries_are_found_at_any_chunk_size)
{
	static const char *const rows[] = {
		"{\"a\":1}\n|{\"a\":{\"b\":2}}\r\n|\n|{}",
		"{\"a\":1}|{\"b\":2}|{\"c\":3}\n|",
		"{\n  \"a\": {\n    \"b\": [\n      {},\n {}\n    ]\n  }\n}\n|{\n}\n|",
		"{\"}{\":\"\\\"}{\\\\\"}|{\"\\n\":1}\n|",
		"\xef\xbb\xbf{}\n|\xef\xbb\xbf{}|\xef\xbb\xbf{}\n|",
		/* Damaged: what follows an object is part of it. */
		"{}, \n|{}\n|{} x |{}\n|x{}\n|]}{}\n|",
		"{\"a\":\"b\n|{\"a\":1}\n|{\"a\":\"b\\\n|{}\n|",
		"{\"a\":1\n|{\"a\":1}\n|{\"a\":1,\n|{\"a\":{\"b\":1\n|{\"a\":1}\n|",
		"[{}\n|",
	};
	char text[200], marked[200];

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		size_t size = 0;

		for (const char *at = rows[i]; *at != '\0'; at++)
			if (*at != '|')
				text[size++] = *at;
		text[size] = '\0';
		for (size_t chunk = 1; chunk <= size; chunk++) {
			mark_ends(text, chunk, marked);
			assert_string_equal(marked, rows[i]);
		}
	}
}

TEST(scan_counts_the_newlines_inside_a_multiline_json_object)
{
	struct ary_object_scan scan = {.has_ended = false};
	struct ary_bytes text = ary_bytes_of("{\n\"a\":\n1\n}\n\n");
	size_t size = ary_object_scan(&scan, text);

	assert_true(scan.has_object && !scan.has_ended);
	size += ary_object_scan(&scan, (struct ary_bytes){text.data + size, text.size - size});
	assert_true(scan.has_ended);
	assert_int_equal(size, text.size - 1);
	assert_int_equal(scan.newlines, 3);
}
