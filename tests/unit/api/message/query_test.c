/* SPDX-License-Identifier: MIT */
/* Promise: a query parameter is found by its whole name and decoded once. An invalid flag, number
 * or escape gives a problem that names the parameter. An absent parameter keeps its default. */
/* Tier: asan */
#include <string.h>

#include "api/message/uri.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

static void expect_pair(struct ary_bytes *query, const char *name, const char *value)
{
	struct ary_bytes found_name, found_value;

	assert_true(ary_query_next(query, &found_name, &found_value));
	assert_true(ary_bytes_equal(found_name, ary_bytes_of(name)));
	assert_true(ary_bytes_equal(found_value, ary_bytes_of(value)));
}

TEST(query_is_split_into_name_value_pairs)
{
	struct ary_bytes query = ary_bytes_of("&a=1&&b&_=7&c=&=d&_&e=f=g&_=8");
	struct ary_bytes name, value;

	expect_pair(&query, "a", "1");
	expect_pair(&query, "b", "");
	expect_pair(&query, "c", "");
	expect_pair(&query, "", "d");
	expect_pair(&query, "e", "f=g");
	assert_false(ary_query_next(&query, &name, &value));
	query = ary_bytes_of("__=1&_a");
	expect_pair(&query, "__", "1");
	expect_pair(&query, "_a", "");
}

TEST(a_parameter_is_found_by_its_whole_name)
{
	struct ary_bytes query = ary_bytes_of("ab=1&a=2&&c&=3&abc=");
	struct ary_bytes value = {0};

	assert_true(ary_query_find(query, ary_bytes_of("a"), &value));
	assert_true(ary_bytes_equal(value, ary_bytes_of("2")));
	assert_true(ary_query_find(query, ary_bytes_of("c"), &value));
	assert_int_equal(value.size, 0);
	assert_true(ary_query_find(query, ary_bytes_of(""), &value));
	assert_true(ary_bytes_equal(value, ary_bytes_of("3")));
	assert_false(ary_query_find(query, ary_bytes_of("abcd"), &value));
	assert_false(ary_query_find(query, ary_bytes_of("A"), &value));
	assert_false(ary_query_find((struct ary_bytes){NULL, 0}, ary_bytes_of("a"), &value));
	assert_true(ary_bytes_equal(value, ary_bytes_of("3")));
}

/* A call that is past its admission, with QUERY. */
static void call_init(struct ary_call *call, const char *query)
{
	ary_call_init(call);
	call->query = ary_bytes_of(query);
}

/* Fails the test unless STEP is OK, or else a problem whose body holds DETAIL. */
static void expect_step(struct ary_call *call, enum ary_step step, const char *detail)
{
	struct ary_bytes body = call->response.body;

	if (detail == NULL) {
		assert_int_equal(step, ARY_STEP_GO_ON);
		assert_int_equal(call->response.status, 0);
	} else {
		assert_int_equal(step, ARY_STEP_RESPOND);
		assert_int_equal(call->response.status, 400);
		if (memmem(body.data, body.size, detail, strlen(detail)) == NULL)
			fail_msg("%.*s", (int)body.size, (const char *)body.data);
	}
	ary_api_release_call(call);
}

static const struct {
	const char *query;
	bool before, after;
	const char *detail; /* NULL: it is a flag */
} flags[] = {
	{"", false, false, NULL},
	{"", true, true, NULL},
	{"g", false, false, NULL},
	{"f", false, true, NULL},
	{"f=", false, true, NULL},
	{"g=x&f=1", false, true, NULL},
	{"f=true", false, true, NULL},
	{"f=%31", false, true, NULL},
	{"f=0", true, false, NULL},
	{"f=false", true, false, NULL},
	{"f=2", false, false, "f must be 1, true, 0, false or empty"},
	{"f=True", false, true, NULL},
	{"f=FALSE", true, false, NULL},
	{"f=yes", false, false, "f must be 1"},
	{"f=+1", false, false, "f must be 1"},
	{"f=+", false, false, "f must be 1"},
	{"f=%", false, false, "a % in f lacks its two hexadecimal digits"},
};

TEST(boolean_parameters_are_parsed_and_invalid_values_refused)
{
	for (size_t i = 0; i < sizeof(flags) / sizeof(flags[0]); i++) {
		bool out = flags[i].before;
		struct ary_call call;

		call_init(&call, flags[i].query);
		expect_step(&call, ary_query_flag(&call, "f", &out), flags[i].detail);
		if (out != flags[i].after)
			fail_msg("%s", flags[i].query);
	}
}

static const struct {
	const char *query;
	uint64_t after; /* 7: as it was */
	const char *detail;
} numbers[] = {
	{"", 7, NULL},
	{"m=3", 7, NULL},
	{"n=1", 1, NULL},
	{"n=%31%30", 10, NULL},
	{"m=5&n=1000", 1000, NULL},
	{"n=0", 7, "n must be a number from 1 to 1000"},
	{"n=1001", 7, "n must be a number from 1 to 1000"},
	{"n=18446744073709551617", 7, "n must be a number"},
	{"n", 7, "n must be a number"},
	{"n=", 7, "n must be a number"},
	{"n=-1", 7, "n must be a number"},
	{"n=+1", 7, "n must be a number"},
	{"n=1.0", 7, "n must be a number"},
	{"n=01", 7, "n must be a number"},
	{"n=%2", 7, "a % in n lacks"},
};

TEST(number_parameters_are_parsed_and_refused_if_out_of_range)
{
	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++) {
		uint64_t out = 7;
		struct ary_call call;

		call_init(&call, numbers[i].query);
		expect_step(&call, ary_query_number(&call, "n", 1, 1000, &out), numbers[i].detail);
		if (out != numbers[i].after)
			fail_msg("%s", numbers[i].query);
	}
}

TEST(text_parameters_decode_to_arbitrary_bytes)
{
	struct ary_bytes out = ary_bytes_of("default");
	struct ary_buf storage = {0};
	struct ary_call call;

	call_init(&call, "a=1+1%2B&b=%00%2f%ff&c=&d=%zz");
	assert_true(ary_query_has(&call, "c"));
	assert_false(ary_query_has(&call, "e"));
	assert_int_equal(ary_query_text(&call, "e", &storage, &out), ARY_STEP_GO_ON);
	assert_true(ary_bytes_equal(out, ary_bytes_of("default")));
	assert_int_equal(ary_query_text(&call, "a", &storage, &out), ARY_STEP_GO_ON);
	assert_true(ary_bytes_equal(out, ary_bytes_of("1 1+")));
	assert_int_equal(ary_query_text(&call, "b", &storage, &out), ARY_STEP_GO_ON);
	assert_true(ary_bytes_equal(out, (struct ary_bytes){(const uint8_t *)"\0/\xff", 3}));
	assert_int_equal(ary_query_text(&call, "c", &storage, &out), ARY_STEP_GO_ON);
	assert_int_equal(out.size, 0);
	expect_step(&call, ary_query_text(&call, "d", &storage, &out),
		    "a % in d lacks its two hexadecimal digits");
	assert_int_equal(out.size, 0);
	ary_buf_release(&storage);
}
