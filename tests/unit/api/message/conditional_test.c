/* SPDX-License-Identifier: MIT */
/* Promise: If-Match and If-None-Match find our tags in any list, also those that a proxy has
 * changed. Foreign tags match nothing, and a malformed list is refused, not ignored. */
/* Tier: asan */
#include <string.h>
#include <strings.h>

#include "api/message/conditional.h"
#include "base/alloc.h"
#include "lib/test.h"

enum { SEQS_MAX = 4 };

/* Two fields of one header (NULL: not there), and what they come to. */
struct row {
	const char *first;
	const char *second;
	bool valid;
	enum ary_match kind;
	size_t count;
	uint64_t seqs[SEQS_MAX];
};

#define LIST ARY_MATCH_LIST

static const struct row rows[] = {
	{NULL, NULL, true, ARY_MATCH_NONE, 0, {0}},
	{"*", NULL, true, ARY_MATCH_ANY, 0, {0}},
	{" * ", NULL, true, ARY_MATCH_ANY, 0, {0}},
	{"\"17\"", NULL, true, LIST, 1, {17}},
	{" \"17\"\t", NULL, true, LIST, 1, {17}},
	{"\"1\",\"2\"", NULL, true, LIST, 2, {1, 2}},
	{"\"1\" , \"2\"", NULL, true, LIST, 2, {1, 2}},
	{"\"1\"", "\"2\", \"3\"", true, LIST, 3, {1, 2, 3}},
	{", ,\"1\",,", NULL, true, LIST, 1, {1}},
	{"\"1\"", "", true, LIST, 1, {1}},
	{"W/\"17\"", NULL, true, LIST, 1, {17}},
	{"W/\"1\", \"2\"", NULL, true, LIST, 2, {1, 2}},
	{"\"\"", NULL, true, LIST, 0, {0}},
	{"\"*\"", NULL, true, ARY_MATCH_ANY, 0, {0}},
	{"\"abc\"", NULL, true, LIST, 0, {0}},
	{"\"017\"", NULL, true, LIST, 0, {0}},
	{"\"+17\"", NULL, true, LIST, 0, {0}},
	{"\"17-gz\"", NULL, true, LIST, 0, {0}},
	{"\"17-gzip\"", NULL, true, LIST, 1, {17}},
	{"W/\"17--gzip\"", NULL, true, LIST, 1, {17}},
	{"\"1-br\", W/\"2\"", "\"3;gzip\"", true, LIST, 3, {1, 2, 3}},
	{"\"a,b\", \"3\"", NULL, true, LIST, 1, {3}},
	{"\"a\\\", \"3\"", NULL, true, LIST, 1, {3}},
	{"\"\xc3\xbc\"", NULL, true, LIST, 0, {0}},
	{"\"18446744073709551616\"", NULL, true, LIST, 0, {0}},
	{"\"18446744073709551615\"", NULL, true, LIST, 1, {UINT64_MAX}},
	{"", NULL, false, 0, 0, {0}},
	{",", NULL, false, 0, 0, {0}},
	{"17", NULL, false, 0, 0, {0}},
	{"\"17", NULL, false, 0, 0, {0}},
	{"17\"", NULL, false, 0, 0, {0}},
	{"\"1\" \"2\"", NULL, false, 0, 0, {0}},
	{"\"1\";q=1", NULL, false, 0, 0, {0}},
	{"w/\"1\"", NULL, false, 0, 0, {0}},
	{"W/ \"1\"", NULL, false, 0, 0, {0}},
	{"W/", NULL, false, 0, 0, {0}},
	{"W/\"", NULL, false, 0, 0, {0}},
	{"W", NULL, false, 0, 0, {0}},
	{"\"", NULL, false, 0, 0, {0}},
	{"\"a b\"", NULL, false, 0, 0, {0}},
	{"\"a\x7f\"", NULL, false, 0, 0, {0}},
	{"*, \"1\"", NULL, false, 0, 0, {0}},
	{"\"1\", *", NULL, false, 0, 0, {0}},
	{"*, *", NULL, false, 0, 0, {0}},
	{"*", "*", false, 0, 0, {0}},
	{"*", "\"1\"", false, 0, 0, {0}},
	{"\"1\"", "x", false, 0, 0, {0}},
};

static void expect_set(const struct ary_match_set *set, const struct row *row)
{
	if (set->kind != row->kind || set->count != row->count)
		fail_msg("%s: kind %d, %zu seqs", row->first, (int)set->kind, set->count);
	for (size_t i = 0; i < row->count; i++)
		assert_int_equal(set->seqs[i], row->seqs[i]);
}

/* Parses ROW as the two fields NAME, among others. */
static enum ary_status parse(struct ary_call *call, const char *name, const struct row *row)
{
	static const char other[] = "\"99\"";
	struct ary_field fields[3];
	enum ary_status status;
	size_t count = 0;

	fields[count++] = ary_field_of(ary_bytes_of("If-Range"), ary_bytes_of(other));
	if (row->first != NULL)
		fields[count++] = ary_field_of(ary_bytes_of(name), ary_bytes_of(row->first));
	if (row->second != NULL)
		fields[count++] = ary_field_of(ary_bytes_of(name), ary_bytes_of(row->second));
	ary_call_init(call);
	call->request.fields = fields;
	call->request.field_count = count;
	status = ary_conditional_parse(call);
	call->request.field_count = 0;
	return status;
}

static void expect_rows(const char *name)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_call call;
		enum ary_status status = parse(&call, name, &rows[i]);
		bool is_match = strcasecmp(name, "If-Match") == 0;

		if (status != (rows[i].valid ? ARY_OK : ARY_INVALID))
			fail_msg("%s: %s", rows[i].first, ary_status_name(status));
		if (status == ARY_OK) {
			expect_set(is_match ? &call.if_match : &call.if_none_match, &rows[i]);
			assert_int_equal((is_match ? &call.if_none_match : &call.if_match)->kind,
					 ARY_MATCH_NONE);
		}
		ary_api_release_call(&call);
	}
}

TEST(etag_lists_are_parsed_in_if_match_and_if_none_match)
{
	expect_rows("if-MATCH");
	expect_rows("If-None-Match");
}

TEST(if_match_and_if_none_match_keep_separate_etag_sets)
{
	const struct ary_field fields[] = {
		ary_field_of(ary_bytes_of("If-None-Match"), ary_bytes_of("\"3\", W/\"4\"")),
		ary_field_of(ary_bytes_of("If-Match"), ary_bytes_of("\"1\", \"2\"")),
	};
	struct ary_call call;

	ary_call_init(&call);
	call.request.fields = fields;
	call.request.field_count = 2;
	assert_int_equal(ary_conditional_parse(&call), ARY_OK);
	assert_int_equal(call.if_match.count, 2);
	assert_int_equal(call.if_none_match.count, 2);
	assert_true(ary_match_set_has(&call.if_match, 2));
	assert_false(ary_match_set_has(&call.if_match, 3));
	assert_true(ary_match_set_has(&call.if_none_match, 4));
	assert_false(ary_match_set_has(&call.if_none_match, 1));
	ary_api_release_call(&call);
}

TEST(star_matches_any_revision_and_an_absent_header_matches_none)
{
	const struct ary_match_set any = {.kind = ARY_MATCH_ANY};
	const struct ary_match_set none = {.kind = ARY_MATCH_NONE};

	assert_true(ary_match_set_has(&any, 1));
	assert_false(ary_match_set_has(&none, 1));
}

TEST(parsing_reports_out_of_memory)
{
	struct ary_call call;
	enum ary_status status;

	ary_alloc_fail_at(1, 1);
	status = parse(&call, "If-Match", &rows[3]);
	ary_alloc_fail_at(0, 0);
	assert_int_equal(status, ARY_NO_MEMORY);
	ary_api_release_call(&call);
}
