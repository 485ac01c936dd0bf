/* SPDX-License-Identifier: MIT */
/* Promise: a header is recognized only by its whole name, in any case. */
/* Tier: asan */
#include <ctype.h>
#include <string.h>

#include "api/message/call.h"
#include "lib/test.h"

static const struct {
	const char *name;
	enum ary_field_id id;
} rows[] = {
	{"Accept", ARY_FIELD_ACCEPT},
	{"Accept-Encoding", ARY_FIELD_ACCEPT_ENCODING},
	{"Access-Control-Request-Headers", ARY_FIELD_ACCESS_CONTROL_REQUEST_HEADERS},
	{"Access-Control-Request-Method", ARY_FIELD_ACCESS_CONTROL_REQUEST_METHOD},
	{"Aryavarth-Durability", ARY_FIELD_ARYAVARTH_DURABILITY},
	{"Aryavarth-Passes", ARY_FIELD_ARYAVARTH_PASSES},
	{"Aryavarth-Permissions", ARY_FIELD_ARYAVARTH_PERMISSIONS},
	{"Aryavarth-Rate", ARY_FIELD_ARYAVARTH_RATE},
	{"Aryavarth-Store", ARY_FIELD_ARYAVARTH_STORE},
	{"Aryavarth-Store-Passes", ARY_FIELD_ARYAVARTH_STORE_PASSES},
	{"Authorization", ARY_FIELD_AUTHORIZATION},
	{"Content-Digest", ARY_FIELD_CONTENT_DIGEST},
	{"Content-Encoding", ARY_FIELD_CONTENT_ENCODING},
	{"Content-Length", ARY_FIELD_CONTENT_LENGTH},
	{"Content-Range", ARY_FIELD_CONTENT_RANGE},
	{"Content-Type", ARY_FIELD_CONTENT_TYPE},
	{"Expect", ARY_FIELD_EXPECT},
	{"Forwarded", ARY_FIELD_FORWARDED},
	{"Host", ARY_FIELD_HOST},
	{"If-Match", ARY_FIELD_IF_MATCH},
	{"If-Modified-Since", ARY_FIELD_IF_MODIFIED_SINCE},
	{"If-None-Match", ARY_FIELD_IF_NONE_MATCH},
	{"If-Range", ARY_FIELD_IF_RANGE},
	{"If-Unmodified-Since", ARY_FIELD_IF_UNMODIFIED_SINCE},
	{"Last-Event-ID", ARY_FIELD_LAST_EVENT_ID},
	{"Origin", ARY_FIELD_ORIGIN},
	{"Prefer", ARY_FIELD_PREFER},
	{"Range", ARY_FIELD_RANGE},
	{"Repr-Digest", ARY_FIELD_REPR_DIGEST},
	{"Sec-Fetch-Mode", ARY_FIELD_SEC_FETCH_MODE},
	{"Sec-Fetch-Site", ARY_FIELD_SEC_FETCH_SITE},
	{"Transfer-Encoding", ARY_FIELD_TRANSFER_ENCODING},
	{"Aryavarth-TTL", ARY_FIELD_TTL},
	{"Via", ARY_FIELD_VIA},
	{"Want-Content-Digest", ARY_FIELD_WANT_CONTENT_DIGEST},
	{"Want-Repr-Digest", ARY_FIELD_WANT_REPR_DIGEST},
	{"X-Forwarded-For", ARY_FIELD_X_FORWARDED_FOR},
	{"X-Forwarded-Host", ARY_FIELD_X_FORWARDED_HOST},
	{"X-Forwarded-Prefix", ARY_FIELD_X_FORWARDED_PREFIX},
	{"X-Forwarded-Proto", ARY_FIELD_X_FORWARDED_PROTO},
	{"X-Real-IP", ARY_FIELD_X_REAL_IP},
	{"X-Request-Id", ARY_FIELD_X_REQUEST_ID},
};

enum { ROWS = sizeof(rows) / sizeof(rows[0]) };

static enum ary_field_id id_of(const char *name)
{
	return ary_field_of(ary_bytes_of(name), ary_bytes_of("")).id;
}

static void copy_in_other_case(const char *text, char *out)
{
	do {
		*out = *text;
		if (isalpha((unsigned char)*text))
			*out = (char)(*text ^ 0x20);
		out++;
	} while (*text++ != '\0');
}

TEST(header_names_are_recognized_in_any_case)
{
	assert_int_equal(ROWS, ARY_FIELD_NAMED_COUNT - 1);
	for (size_t i = 0; i < ROWS; i++) {
		char name[64];

		assert_int_equal(id_of(rows[i].name), rows[i].id);
		copy_in_other_case(rows[i].name, name);
		assert_int_equal(id_of(name), rows[i].id);
	}
}

/* A byte more, a byte less, a byte changed. */
TEST(near_misses_of_header_names_are_not_recognized)
{
	assert_int_equal(id_of(""), ARY_FIELD_OTHER);
	for (size_t i = 0; i < ROWS; i++) {
		size_t size = strlen(rows[i].name);
		char name[64];

		memcpy(name, rows[i].name, size);
		memcpy(name + size, "s", 2);
		assert_int_equal(id_of(name), ARY_FIELD_OTHER);
		name[size] = '\0';
		name[size - 1] = '_';
		assert_int_equal(id_of(name), ARY_FIELD_OTHER);
		name[size - 1] = '\0';
		assert_int_equal(id_of(name), ARY_FIELD_OTHER);
	}
}

TEST(lookup_returns_the_first_of_repeated_headers)
{
	struct ary_field fields[] = {
		ary_field_of(ary_bytes_of("X-Host"), ary_bytes_of("x")),
		ary_field_of(ary_bytes_of("host"), ary_bytes_of("a")),
		ary_field_of(ary_bytes_of("Host"), ary_bytes_of("b")),
	};

	assert_ptr_equal(ary_field_find(fields, 3, ARY_FIELD_HOST), &fields[1]);
	assert_null(ary_field_find(fields, 3, ARY_FIELD_ORIGIN));
	assert_null(ary_field_find(NULL, 0, ARY_FIELD_HOST));
	assert_true(ary_bytes_equal(fields[1].value, ary_bytes_of("a")));
}

TEST(metadata_header_is_recognized_by_the_aryavarth_meta_prefix)
{
	assert_int_equal(id_of("Aryavarth-Meta-a"), ARY_FIELD_META);
	assert_int_equal(id_of("aryaVARTH-meta-Content-Type"), ARY_FIELD_META);
	assert_int_equal(id_of("Aryavarth-Meta-"), ARY_FIELD_OTHER);
	assert_int_equal(id_of("Aryavarth-Meta"), ARY_FIELD_OTHER);
	assert_int_equal(id_of("Aryavarth-Metb-a"), ARY_FIELD_OTHER);
	assert_int_equal(id_of("XAryavarth-Meta-a"), ARY_FIELD_OTHER);
}

TEST(token_syntax_follows_rfc_9110)
{
	static const uint8_t with_nul[] = {'a', 0};

	assert_true(ary_field_is_token(ary_bytes_of("aZ09!#$%&'*+-.^_`|~")));
	assert_false(ary_field_is_token(ary_bytes_of("")));
	assert_false(ary_field_is_token((struct ary_bytes){with_nul, 2}));
	for (unsigned byte = 1; byte < 256; byte++) {
		char text[3] = {'a', (char)byte, '\0'};
		bool is_delimiter = strchr("\"(),/:;<=>?@[\\]{}", (int)byte) != NULL;

		assert_int_equal(ary_field_is_token(ary_bytes_of(text)),
				 byte > 0x20 && byte < 0x7f && !is_delimiter);
	}
}
