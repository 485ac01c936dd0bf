/* SPDX-License-Identifier: MIT */
/* Promise: a malformed or ambiguous line is refused, and the error names the defect. */
/* Tier: asan */
#include <string.h>

#include "change/change.h"
#include "lib/test.h"

/* A line with another FIELD. */
#define SET_WITH(field) "{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\"," field "}"

/* The line, and a word of the reason. */
static const char *const rows[][2] = {
	{"x", "JSON"},
	{"{", "JSON"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\"", "JSON"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\"}{}", "JSON"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"key\":\"l\",\"value\":\"v\"}", "JSON"},
	{"{\"cmd\":\"Set\",\"key\":\"\xff\",\"value\":\"v\"}", "JSON"},
	{"{\"cmd\":\"Set\",\"key\":\"\\ud800\",\"value\":\"v\"}", "JSON"},
	{"[]", "object"},
	{"null", ""},
	{"{}", "cmd"},
	{"{\"key\":\"k\",\"value\":\"v\"}", "cmd"},
	{"{\"cmd\":1}", "cmd"},
	{"{\"cmd\":\"SET\",\"key\":\"k\",\"value\":\"v\"}", "command"},
	{"{\"cmd\":\"Batch\",\"ops\":[]}", "command"},
	{"{\"cmd\":\"Expire\",\"prev\":1}", "key"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"expires\":0}", "expires"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"expires\":9223372036854775808}",
	 "expires"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"expires\":1.5,"
	 "\"id\":9223372036854775808}",
	 "expires"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"encoding\":1}", "encoding"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"meta\":{\"a\":1}}", "meta"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"meta\":{\"a b\":\"\"}}", "token"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"sha256\":\"00\"}", "sha256"},
	{"{\"cmd\":\"Set\",\"value\":\"v\"}", "key"},
	{"{\"cmd\":\"Set\",\"key\":\"\",\"value\":\"v\"}", "key"},
	{"{\"cmd\":\"Set\",\"key_b64\":\"\",\"value\":\"v\"}", "key"},
	{"{\"cmd\":\"Set\",\"key\":1,\"value\":\"v\"}", "key"},
	{"{\"cmd\":\"Set\",\"key\":\"k\"}", "value"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":null}", "value"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":5}", "value"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"value_b64\":\"\"}", "value"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value_b64\":\"a\"}", "base64"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"key_b64\":\"aw==\",\"value\":\"v\"}", "key"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"type\":\"\\u0001\",\"value\":\"v\"}", "type"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"type\":7,\"value\":\"v\"}", "type"},
	{"{\"cmd\":\"Rm\"}", "key"},
	{"{\"Set\":{\"key\":\"k\",\"value\":\"v\"},\"Rm\":{\"key\":\"k\"}}", "cmd"},
	{"{\"Set\":\"k\"}", "Set"},
	{"{\"Set\":{\"key\":\"k\"}}", "value"},
	{"{\"Rm\":{}}", "key"},
	{"{\"Put\":{\"key\":\"k\",\"value\":\"v\"}}", "command"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"crc\":\"00000000\"}", "checksum"},
	{"{\"seq\":1,\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\"}", "checksum"},
	/* Nothing that somebody asks for is ignored. */
	{SET_WITH("\"if_seq\":-1"), "if_seq"},
	{SET_WITH("\"ifSeq\":0"), "\"if_seq\" may be meant"},
	{SET_WITH("\"ttl\":0"), "ttl"},
	{SET_WITH("\"ttl\":0.0"), "ttl"},
	{SET_WITH("\"ttl\":-0.5"), "ttl"},
	{SET_WITH("\"ttl\":1e300"), "ttl"},
	{SET_WITH("\"ttl\":3155760000.5"), "100 years"},
	{SET_WITH("\"ttl\":3155760001"), "100 years"},
	{SET_WITH("\"ttl\":1,\"expires\":1763796000123"), "cannot be combined with"},
	{SET_WITH("\"TTL\":\"1\""), "\"ttl\" may be meant"},
	{SET_WITH("\"expire\":1763796000123"), "\"expires\" may be meant"},
	{SET_WITH("\"content-type\":\"a/b\""), "\"type\" may be meant"},
	{SET_WITH("\"value_B64\":\"\""), "\"value_b64\" may be meant"},
	{"{\"Set\":{\"key\":\"k\",\"value\":\"v\",\"ttl\":\"x\"}}", "ttl"},
	{"{\"cmd\":\"Rm\",\"key\":\"k\",\"ttl\":1}", "Set only"},
	{"{\"cmd\":\"Rm\",\"key\":\"k\",\"expires\":1763796000123}", "Set only"},
	{"{\"cmd\":\"Check\",\"key\":\"k\",\"if_seq\":1}", "batch"},
	/* Expiry times in wrong units: in seconds, as a TTL, and in microseconds. */
	{SET_WITH("\"expires\":1763796000"), "milliseconds"},
	{SET_WITH("\"expires\":3600"), "milliseconds"},
	{SET_WITH("\"expires\":1763796000123456"), "milliseconds"},
	/* Not JSON at all. */
	{"\x1f\x8b\x08", "gzip"},
	{"PK\x03\x04", "zip"},
	{SET_WITH("\"type\":\"\xe4\""), "iconv"},
	{"[{}]", "not atomic"},
	{"key,value\r", "aryavarth import --format csv"},
	{"\"key\";\"value\"", "CSV"},
	{"key\tvalue", "CSV"},
	{",key,value", "CSV"},
	{"a,{\"b\":1}", "CSV"},
	{"#TYPE System.Object", "CSV"},
	{"\"key\": \"k\",", "not JSON"},
	{",{\"cmd\":\"Rm\",\"key\":\"k\"}", "not JSON"},
	{"},", "not JSON"},
	{"data: {}", "event-stream"},
	{"{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\",\"crc\":1}", "checksum"},
};

TEST(malformed_lines_are_refused_with_a_reason)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_change foreign = {.op = ARY_CHANGE_RM};
		struct ary_error err = {.text = ""};

		line.size = 0;
		assert_true(ary_buf_append(&line, ary_bytes_of(rows[i][0])));
		assert_true(ary_buf_append(&line, ary_bytes_of("\n")));
		enum ary_status status =
			ary_change_decode(ary_buf_view(&line), &scratch, &foreign, &err);
		if (status != ARY_CORRUPT)
			fail_msg("%s: %s", rows[i][0], ary_status_name(status));
		if (strstr(err.text, rows[i][1]) == NULL)
			fail_msg("%s: '%s' says nothing of '%s'", rows[i][0], err.text, rows[i][1]);
		assert_int_equal(foreign.op, ARY_CHANGE_RM);
	}
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}
