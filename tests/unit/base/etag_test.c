/* SPDX-License-Identifier: MIT */
/* Promise: the number of an entity tag is found in every form that proxies make of the tag, and in
 * no other text. */
/* Tier: asan */
#include <stdio.h>
#include <string.h>

#include "base/etag.h"
#include "base/number.h"
#include "lib/test.h"

enum { UNTOUCHED = 12345, TEXTS = 200000 };

TEST(etags_with_a_proxy_encoding_suffix_are_parsed)
{
	static const char *const texts[] = {
		"17",	 "17-gzip", "17--gzip", "17;gzip",    "17/gzip",
		"17-br", "17--br",  "17-zstd",	"17-deflate",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		uint64_t seq = UNTOUCHED;

		if (!ary_etag_read(ary_bytes_of(texts[i]), &seq) || seq != 17)
			fail_msg("%s", texts[i]);
	}
}

TEST(unquote_accepts_only_etags_with_opening_and_closing_quotes)
{
	static const char *const quoted[][2] = {
		{"\"17\"", "17"},
		{"W/\"17-gzip\"", "17-gzip"},
		{"\"\"", ""},
	};
	static const char *const others[] = {"", "\"", "W/", "W/\"", "17", "W/17", "\"17", "17\""};

	for (size_t i = 0; i < sizeof(quoted) / sizeof(quoted[0]); i++) {
		struct ary_bytes tag = ary_bytes_of(quoted[i][0]);

		assert_true(ary_etag_unquote(&tag));
		assert_true(ary_bytes_equal(tag, ary_bytes_of(quoted[i][1])));
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		struct ary_bytes tag = ary_bytes_of(others[i]);

		assert_false(ary_etag_unquote(&tag));
		assert_true(ary_bytes_equal(tag, ary_bytes_of(others[i])));
	}
}

TEST(etags_with_a_malformed_revision_or_unknown_suffix_are_not_parsed)
{
	static const char *const texts[] = {
		"",	   "-",	       "-gzip",	   "gzip",	"abc",
		"017",	   "017-gzip", "+17",	   "17-",	"17--",
		"17-gz",   "17-gzipx", "17-1a2b",  "17---gzip", "17gzip",
		"17 gzip", "17-gzip-", "17-;gzip", "17.gzip",	"18446744073709551616-gzip",
		"17-GZIP",
	};
	uint64_t seq = UNTOUCHED;

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		if (ary_etag_read(ary_bytes_of(texts[i]), &seq))
			fail_msg("%s", texts[i]);
	}
	assert_int_equal(seq, UNTOUCHED);
}

/* Texts of random fragments: an ETag that is accepted begins with exactly its number, and only a
 * content coding with its separator may follow. */
TEST(accepted_random_etag_is_a_number_with_an_optional_encoding)
{
	static const char *const fragments[] = {"0", "1", "29",	  "-",	"--",
						";", "/", "gzip", "br", "x"};
	uint32_t random = 1;
	unsigned found = 0;

	for (unsigned i = 0; i < TEXTS; i++) {
		char text[32];
		size_t end = 0;
		char begin[ARY_U64_DIGITS_MAX + 1];
		uint64_t seq;

		for (unsigned j = 0; j < 1 + i % 4; j++) {
			random = random * 1664525U + 1013904223U;
			end += (size_t)snprintf(text + end, sizeof(text) - end, "%s",
						fragments[(random >> 8) % 10]);
		}
		if (!ary_etag_read(ary_bytes_of(text), &seq))
			continue;
		found++;
		(void)snprintf(begin, sizeof(begin), "%llu", (unsigned long long)seq);
		size_t size = strlen(begin);
		assert_memory_equal(text, begin, size);
		assert_true(text[size] == '\0' || strcmp(text + size + 1, "gzip") == 0 ||
			    strcmp(text + size + 1, "-gzip") == 0 ||
			    strcmp(text + size + 1, "br") == 0 ||
			    strcmp(text + size + 1, "-br") == 0);
	}
	assert_true(found > TEXTS / 100);
}
