/* SPDX-License-Identifier: MIT */
/* Promise: every line format that a store of this kind ever wrote is decoded correctly, and encoded
 * changes round-trip byte for byte. */
/* Tier: asan */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "change/change.h"
#include "change/feed_line.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "log/record.h"

struct row {
	const char *line; /* without its newline */
	enum ary_change_op op;
	const char *key;
	const char *value;
	const char *type;
};

static enum ary_status decode(struct ary_bytes body, struct ary_buf *line, struct ary_buf *scratch,
			      struct ary_change *out, struct ary_error *err)
{
	line->size = 0;
	assert_true(ary_buf_append(line, body));
	assert_true(ary_buf_append(line, ary_bytes_of("\n")));
	return ary_change_decode(ary_buf_view(line), scratch, out, err);
}

static void assert_bytes(struct ary_bytes bytes, const char *expected)
{
	struct ary_bytes wanted = ary_bytes_of(expected != NULL ? expected : "");

	if (!ary_bytes_equal(bytes, wanted))
		fail_msg("'%.*s' is not '%s'", (int)bytes.size, (const char *)bytes.data, expected);
}

TEST(every_supported_line_format_is_decoded)
{
	static const struct row rows[] = {
		/* As the article prints them. */
		{"{\"cmd\":\"set\",\"key\":\"key1\",\"value\":\"hello\"}", ARY_CHANGE_SET, "key1",
		 "hello", NULL},
		{"{\"key\":\"username\",\"value\":\"john\",\"cmd\":\"Set\"}", ARY_CHANGE_SET,
		 "username", "john", NULL},
		{"{\"key\":\"username\",\"cmd\":\"Rm\"}", ARY_CHANGE_RM, "username", NULL, NULL},
		{"{\"cmd\":\"rm\",\"key\":\"k\"}", ARY_CHANGE_RM, "k", NULL, NULL},
		{"{\"cmd\":\"Expire\",\"key\":\"k\",\"prev\":5}", ARY_CHANGE_RM, "k", NULL, NULL},
		/* As its library writes them. */
		{"{\"Set\":{\"key\":\"k\",\"value\":\"v\"}}", ARY_CHANGE_SET, "k", "v", NULL},
		{"{\"Set\":{\"value\":\"v\",\"key\":\"k\"}}", ARY_CHANGE_SET, "k", "v", NULL},
		{"{\"Rm\":{\"key\":\"k\"}}", ARY_CHANGE_RM, "k", NULL, NULL},
		{"{\"set\":{\"key\":\"k\",\"value\":\"\"}}", ARY_CHANGE_SET, "k", "", NULL},
		{"{\"rm\":{\"key\":\"k\"}}", ARY_CHANGE_RM, "k", NULL, NULL},
		/* A key may be called like a field. */
		{"{\"Set\":{\"key\":\"cmd\",\"value\":\"crc\"}}", ARY_CHANGE_SET, "cmd", "crc",
		 NULL},
		/* Reading commands change nothing. */
		{"{\"cmd\":\"Get\",\"key\":\"k\"}", ARY_CHANGE_NONE, NULL, NULL, NULL},
		{"{\"cmd\":\"get\"}", ARY_CHANGE_NONE, NULL, NULL, NULL},
		{"{\"Get\":{\"key\":\"k\"}}", ARY_CHANGE_NONE, NULL, NULL, NULL},
		/* Nor does what is not there, or has lost its checksum. */
		{"", ARY_CHANGE_NONE, NULL, NULL, NULL},
		{" \t\r", ARY_CHANGE_NONE, NULL, NULL, NULL},
		{"{\"cmd\":\"Log\",\"version\":1}", ARY_CHANGE_NONE, NULL, NULL, NULL},
		{"{\"cmd\":\"Mark\"}", ARY_CHANGE_MARK, NULL, NULL, NULL},
		{"{\"cmd\":\"Reset\",\"prefix\":\"\"}", ARY_CHANGE_RESET, "", NULL, NULL},
		/* What export adds, and what others may. */
		{"{\"cmd\":\"Set\",\"key\":\"k\",\"type\":\"text/html\",\"value\":\"v\"}",
		 ARY_CHANGE_SET, "k", "v", "text/html"},
		{"{\"cmd\":\"Set\",\"key_b64\":\"/w==\",\"value_b64\":\"gIE=\"}", ARY_CHANGE_SET,
		 "\xff", "\x80\x81", NULL},
		{" { \"cmd\" : \"Set\", \"key\" : \"k\", \"value\" : \"v\", \"more\" : [1] } \r",
		 ARY_CHANGE_SET, "k", "v", NULL},
		/* An id of theirs, which no field of ours could have. */
		{"{\"id\":18446744073709551615,\"Set\":1,\"cmd\":\"Set\",\"key\":\"k\","
		 "\"expires\":9007199254740991,\"value\":\"v\"}",
		 ARY_CHANGE_SET, "k", "v", NULL},
		{"{\"cmd\":\"Set\",\"key\":\"a\\u00e4\\ud83d\\ude00\",\"value\":\"\\n\\/\"}",
		 ARY_CHANGE_SET, "a\xc3\xa4\xf0\x9f\x98\x80", "\n/", NULL},
	};
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_change foreign;
		struct ary_error err;
		if (decode(ary_bytes_of(rows[i].line), &line, &scratch, &foreign, &err) != ARY_OK)
			fail_msg("%s: %s", rows[i].line, err.text);
		assert_int_equal(foreign.op, rows[i].op);
		assert_bytes(foreign.key, rows[i].key);
		assert_bytes(foreign.value, rows[i].value);
		assert_bytes(foreign.attributes.type, rows[i].type);
	}
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

/* Decodes BODY with the trailer of our log. */
static enum ary_status decode_sealed(const char *body, struct ary_buf *line,
				     struct ary_buf *scratch, struct ary_change *out)
{
	line->size = 0;
	lines_sealf(line, "%s", body);
	return ary_change_decode(ary_buf_view(line), scratch, out, NULL);
}

TEST(log_records_are_decoded_as_changes)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;

	assert_int_equal(decode_sealed("{\"seq\":1,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\","
				       "\"type\":\"t\",\"prev\":7,\"value\":\"v\"",
				       &line, &scratch, &foreign),
			 ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_SET);
	assert_bytes(foreign.key, "k");
	assert_bytes(foreign.value, "v");
	assert_bytes(foreign.attributes.type, "t");
	assert_int_equal(decode_sealed("{\"seq\":1,\"time\":1,\"cmd\":\"Rm\",\"key\":\"k\"", &line,
				       &scratch, &foreign),
			 ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_RM);
	assert_bytes(foreign.key, "k");
	assert_int_equal(decode_sealed("{\"seq\":1,\"time\":1,\"cmd\":\"Expire\",\"key\":\"k\","
				       "\"prev\":7",
				       &line, &scratch, &foreign),
			 ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_RM);
	assert_bytes(foreign.key, "k");
	assert_int_equal(decode_sealed("{\"seq\":1,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\","
				       "\"encoding\":\"br\",\"expires\":9,"
				       "\"meta\":{\"a\":\"b\"},\"value\":\"v\"",
				       &line, &scratch, &foreign),
			 ARY_OK);
	assert_bytes(foreign.attributes.encoding, "br");
	assert_int_equal(foreign.attributes.expires_ms, 9);
	assert_bytes(foreign.attributes.meta, "{\"a\":\"b\"}");
	assert_int_equal(foreign.attributes.sha256.size, 0);
	assert_int_equal(decode_sealed("{\"seq\":1,\"time\":1,\"cmd\":\"Seal\",\"lines\":3", &line,
				       &scratch, &foreign),
			 ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_NONE);
	assert_int_equal(decode_sealed("{\"seq\":1,\"time\":1,\"cmd\":\"Batch\",\"ops\":[]", &line,
				       &scratch, &foreign),
			 ARY_UNSUPPORTED);
	assert_int_equal(decode_sealed("{\"seq\":1,\"time\":1,\"cmd\":\"Log\",\"version\":5,"
				       "\"log\":0,\"durability\":\"always\"",
				       &line, &scratch, &foreign),
			 ARY_UNSUPPORTED);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

static void assert_reset(struct ary_bytes prefix, uint64_t time_ms, const char *text)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;

	assert_true(ary_feed_line_reset(prefix, time_ms, &line));
	assert_true(ary_record_intact(ary_buf_view(&line)));
	assert_in_range(line.size, strlen(text), strlen(text) + ARY_RECORD_TRAILER_BYTES);
	assert_memory_equal(line.data, text, strlen(text));
	assert_int_equal(ary_change_decode(ary_buf_view(&line), &scratch, &foreign, NULL), ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_RESET);
	assert_int_equal(foreign.seq, 0);
	assert_true(ary_bytes_equal(foreign.key, prefix));
	line.data[line.size - 5] ^= 1;
	assert_int_equal(ary_change_decode(ary_buf_view(&line), &scratch, &foreign, NULL),
			 ARY_CORRUPT);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

/* START is the beginning of a Mark with SEQ. */
static void assert_marks_say_of_what(const char *start, uint64_t seq)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;

	lines_sealf(&line, "%s,\"store\":5161852333811861,\"partial\":true", start);
	assert_int_equal(ary_change_decode(ary_buf_view(&line), &scratch, &foreign, NULL), ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_MARK);
	assert_int_equal(foreign.seq, seq);
	assert_int_equal(foreign.store, UINT64_C(5161852333811861));
	assert_true(foreign.partial);
	line.size = 0;
	lines_sealf(&line, "%s,\"partial\":1", start);
	assert_int_equal(ary_change_decode(ary_buf_view(&line), &scratch, &foreign, NULL),
			 ARY_CORRUPT);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

TEST(reset_and_progress_mark_lines_of_a_feed_are_decoded)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;

	assert_reset(ary_bytes_of(""), 7,
		     "{\"seq\":0,\"time\":7,\"cmd\":\"Reset\","
		     "\"prefix\":\"\"");
	assert_reset(ary_bytes_of("a\"b/"), ARY_SEQ_MAX,
		     "{\"seq\":0,\"time\":9007199254740991,"
		     "\"cmd\":\"Reset\",\"prefix\":\"a\\\"b/\"");
	assert_reset(ary_bytes_of("\xff"), 0,
		     "{\"seq\":0,\"time\":0,\"cmd\":\"Reset\","
		     "\"prefix_b64\":\"/w==\"");
	assert_int_equal(decode_sealed("{\"seq\":9,\"time\":1,\"cmd\":\"Mark\"", &line, &scratch,
				       &foreign),
			 ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_MARK);
	assert_int_equal(foreign.seq, 9);
	assert_int_equal(foreign.time_ms, 1);
	assert_int_equal(foreign.store, 0);
	assert_false(foreign.partial);
	assert_marks_say_of_what("{\"seq\":9,\"time\":1,\"cmd\":\"Mark\"", 9);
	assert_marks_say_of_what("{\"seq\":0,\"time\":1,\"cmd\":\"Mark\"", 0);
	/* Of a store that nobody has written to. */
	assert_int_equal(decode_sealed("{\"seq\":0,\"time\":1,\"cmd\":\"Mark\"", &line, &scratch,
				       &foreign),
			 ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_MARK);
	/* No log and no feed has a Set without a seq. */
	assert_int_equal(decode_sealed("{\"seq\":0,\"time\":1,\"cmd\":\"Set\",\"key\":\"k\","
				       "\"value\":\"v\"",
				       &line, &scratch, &foreign),
			 ARY_UNSUPPORTED);
	/* Without a prefix it could remove everything. */
	assert_int_equal(decode(ary_bytes_of("{\"cmd\":\"Reset\"}"), &line, &scratch, &foreign,
				NULL),
			 ARY_CORRUPT);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

/* Lines of segments and of the change feed, without their trailers. */
static const char *const own_lines[] = {
	"{\"seq\":9007199254740991,\"time\":1763796000123,\"cmd\":\"Set\",\"durable\":493,"
	"\"key\":\"a/\u00e4\x7f\xf0\x9f\x98\x80\",\"type\":\"text/plain; a=\\\"b\\\"\","
	"\"encoding\":\"gzip\",\"expires\":1763796000124,\"meta\":{\"a\":\"1/2\",\"b\":\"\\\\\"},"
	"\"sha256\":\"0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef\","
	"\"prev\":1,\"by\":\"al\",\"batch\":9007199254740991,"
	"\"value\":\"\\n\\\"\\\\\\u0001/\xc3\xa4\x7f\"",
	"{\"seq\":5,\"time\":0,\"cmd\":\"Set\",\"key_b64\":\"/w==\",\"value_b64\":\"/wAB\"",
	("{\"seq\":5,\"time\":7,\"cmd\":\"Set\",\"key\":\"k\",\"parts\":{\"upload\":2,\"count\":2,"
	 "\"part_bytes\":4,\"size\":6}"),
	"{\"seq\":5,\"time\":7,\"cmd\":\"Part\",\"upload\":5,\"part\":0,\"value_b64\":\"am8=\"",
	"{\"seq\":5,\"time\":7,\"cmd\":\"Rm\",\"key\":\"k\",\"prev\":3",
	"{\"seq\":5,\"time\":7,\"cmd\":\"Expire\",\"key\":\"k\",\"prev\":3",
	"{\"seq\":5,\"time\":7,\"cmd\":\"Mark\",\"clean\":true,\"durability\":\"always\"",
	"{\"seq\":5,\"time\":7,\"cmd\":\"Mark\"",
	"{\"seq\":5,\"time\":7,\"cmd\":\"Mark\",\"store\":5161852333811861,\"partial\":true",
	"{\"seq\":0,\"time\":7,\"cmd\":\"Mark\"",
	"{\"seq\":0,\"time\":7,\"cmd\":\"Reset\",\"prefix\":\"a/\xc3\xa4\"",
	"{\"seq\":0,\"time\":7,\"cmd\":\"Reset\",\"prefix_b64\":\"/w==\"",
};

/* ROOT is the line that was decoded as WANTED. Writes it as another program does, which takes FLAGS
 * of the JSON library, and decodes that. */
static void assert_same_if_rewritten(const json_t *root, size_t flags,
				     const struct ary_change *wanted)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;
	struct ary_error err;
	char *text = json_dumps(root, flags);

	assert_non_null(text);
	if (decode(ary_bytes_of(text), &line, &scratch, &foreign, &err) != ARY_OK)
		fail_msg("%s: %s", text, err.text);
	assert_int_equal(foreign.op, wanted->op);
	assert_int_equal(foreign.seq, wanted->seq);
	assert_int_equal(foreign.attributes.expires_ms, wanted->attributes.expires_ms);
	assert_int_equal(foreign.large.size, wanted->large.size);
	assert_true(ary_bytes_equal(foreign.key, wanted->key));
	assert_true(ary_bytes_equal(foreign.value, wanted->value));
	assert_true(ary_bytes_equal(foreign.attributes.type, wanted->attributes.type));
	assert_true(ary_bytes_equal(foreign.attributes.meta, wanted->attributes.meta));
	assert_true(ary_bytes_equal(foreign.attributes.sha256, wanted->attributes.sha256));
	free(text);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

/* Whichever member of ROOT is changed or removed, the line is refused. */
static void assert_refused_if_changed(json_t *root)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;
	json_t *copy = json_deep_copy(root);
	const char *name;
	json_t *value;

	json_object_foreach(copy, name, value) {
		json_t *other = json_is_integer(value) ? json_integer(json_integer_value(value) - 1)
						       : json_string("am8w");
		for (int removes = 0; removes < 2; removes++) {
			assert_int_equal(removes ? json_object_del(root, name)
						 : json_object_set(root, name, other),
					 0);
			char *text = json_dumps(root, 0);
			if (decode(ary_bytes_of(text), &line, &scratch, &foreign, NULL) !=
			    ARY_CORRUPT)
				fail_msg("%s was taken", text);
			free(text);
		}
		json_decref(other);
		assert_int_equal(json_object_set(root, name, value), 0);
	}
	json_decref(copy);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

/* jq, Python and others write the same fields with other spaces, escapes, and another order. */
TEST(reformatted_json_line_still_passes_its_checksum)
{
	static const size_t flags[] = {
		0, JSON_COMPACT, JSON_ENSURE_ASCII, JSON_ESCAPE_SLASH, JSON_SORT_KEYS,
	};
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};

	for (size_t i = 0; i < sizeof(own_lines) / sizeof(own_lines[0]); i++) {
		struct ary_change foreign;

		assert_int_equal(decode_sealed(own_lines[i], &line, &scratch, &foreign), ARY_OK);
		json_t *root = json_loadb((const char *)line.data, line.size, 0, NULL);
		assert_non_null(root);
		for (size_t flag = 0; flag < sizeof(flags) / sizeof(flags[0]); flag++)
			assert_same_if_rewritten(root, flags[flag], &foreign);
		json_t *time = json_real((double)json_integer_value(json_object_get(root, "time")));
		assert_int_equal(json_object_set_new(root, "time", time), 0);
		assert_same_if_rewritten(root, 0, &foreign);
		assert_refused_if_changed(root);
		json_decref(root);
	}
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

/* Whichever bit of a line of ours is flipped: it is not read as another write. */
TEST(log_record_with_any_flipped_bit_is_refused)
{
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;

	lines_set(&line, 5, -1, "key", "value");
	for (size_t i = 0; i < (line.size - 1) * 8; i++) {
		line.data[i / 8] ^= (uint8_t)(1 << i % 8);
		enum ary_status status =
			ary_change_decode(ary_buf_view(&line), &scratch, &foreign, NULL);
		assert_int_equal(status, ARY_CORRUPT);
		line.data[i / 8] ^= (uint8_t)(1 << i % 8);
	}
	assert_int_equal(ary_change_decode(ary_buf_view(&line), &scratch, &foreign, NULL), ARY_OK);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

static void assert_round_trip(struct ary_bytes key, struct ary_bytes value, const char *type)
{
	const struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.key = key,
		.value = value,
		.attributes.type = ary_bytes_of(type),
		/* With a type, all that can be said of a value; else nothing. */
		.attributes.encoding = ary_bytes_of(*type != '\0' ? "a, b" : ""),
		.attributes.expires_ms = *type != '\0' ? ARY_SEQ_MAX : 0,
		.attributes.meta =
			ary_bytes_of(*type != '\0' ? "{\"a\":\"\\\"\",\"b\":\"%s\"}" : ""),
		.attributes.sha256 = ary_bytes_of(*type != '\0' ? "\x80"
								  "1234567890123456789012345678901"
								: ""),
	};
	struct ary_buf line = {0};
	struct ary_buf scratch = {0};
	struct ary_change foreign;

	assert_true(ary_change_encode(&set, &line));
	assert_true(line.size <= ARY_CHANGE_LINE_BYTES_MAX);
	assert_ptr_equal(memchr(line.data, '\n', line.size), line.data + line.size - 1);
	assert_int_equal(ary_change_decode(ary_buf_view(&line), &scratch, &foreign, NULL), ARY_OK);
	assert_int_equal(foreign.op, ARY_CHANGE_SET);
	assert_true(ary_bytes_equal(foreign.key, key));
	assert_true(ary_bytes_equal(foreign.value, value));
	assert_bytes(foreign.attributes.type, type);
	assert_true(ary_bytes_equal(foreign.attributes.encoding, set.attributes.encoding));
	assert_int_equal(foreign.attributes.expires_ms, set.attributes.expires_ms);
	assert_true(ary_bytes_equal(foreign.attributes.meta, set.attributes.meta));
	assert_true(ary_bytes_equal(foreign.attributes.sha256, set.attributes.sha256));
	ary_buf_release(&line);
	ary_buf_release(&scratch);
}

TEST(keys_and_values_of_any_bytes_round_trip)
{
	static const char *const texts[] = {
		"k",
		"\"\\/\b\f\n\r\t\x01\x1f\x7f",
		"\xc3\xa4\xe2\x80\xa8",
		"\xff\xfe",
		"\xed\xa0\x80",
	};
	struct ary_buf big = {0};
	uint8_t bytes[256];

	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)i;
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		assert_round_trip(ary_bytes_of(texts[i]), ary_bytes_of(texts[i]), "");
		assert_round_trip(ary_bytes_of(texts[i]), (struct ary_bytes){NULL, 0}, "a \"b\"");
	}
	for (size_t i = 0; i < sizeof(bytes); i++)
		assert_round_trip((struct ary_bytes){bytes + i, 1}, ary_bytes_of("v"), "");
	assert_round_trip((struct ary_bytes){bytes, 256}, (struct ary_bytes){bytes, 256}, "t");
	/* Every byte of the longest value takes the longest escape. */
	lines_fill(&big, 0x01, 4 * 1024 * 1024);
	assert_round_trip((struct ary_bytes){big.data, 4096}, ary_buf_view(&big), "t");
	ary_buf_release(&big);
}

TEST(set_and_delete_encode_to_the_expected_json_lines)
{
	struct ary_change foreign = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of("k"),
		.value = ary_bytes_of("\xff"),
		.attributes.type = ary_bytes_of("a/b"),
	};
	struct ary_buf line = {0};

	assert_true(ary_change_encode(&foreign, &line));
	assert_bytes(ary_buf_view(&line), "{\"cmd\":\"Set\",\"key\":\"k\",\"type\":\"a/b\","
					  "\"value_b64\":\"/w==\"}\n");
	line.size = 0;
	foreign.attributes.encoding = ary_bytes_of("gzip");
	foreign.attributes.expires_ms = 5;
	foreign.attributes.meta = ary_bytes_of("{\"a\":\"b\"}");
	foreign.attributes.sha256 = ary_bytes_of("0123456789abcdef0123456789abcdef");
	assert_true(ary_change_encode(&foreign, &line));
	assert_bytes(ary_buf_view(&line),
		     "{\"cmd\":\"Set\",\"key\":\"k\",\"type\":\"a/b\","
		     "\"encoding\":\"gzip\",\"expires\":5,\"meta\":{\"a\":\"b\"},"
		     "\"sha256\":\"30313233343536373839616263646566"
		     "30313233343536373839616263646566\",\"value_b64\":\"/w==\"}\n");
	line.size = 0;
	foreign.op = ARY_CHANGE_RM;
	assert_true(ary_change_encode(&foreign, &line));
	assert_bytes(ary_buf_view(&line), "{\"cmd\":\"Rm\",\"key\":\"k\"}\n");
	ary_buf_release(&line);
}

/* Encodes FOREIGN into a buffer that has room for each number of bytes, and cannot grow. */
static void encode_without_memory(const struct ary_change *foreign)
{
	struct ary_buf whole = {0};

	assert_true(ary_change_encode(foreign, &whole));
	for (size_t room = 0; room <= whole.size; room++) {
		struct ary_buf out = {malloc(room + 1), 0, room};

		assert_non_null(out.data);
		ary_alloc_fail_at(1, 1);
		bool is_encoded = ary_change_encode(foreign, &out);
		ary_alloc_fail_at(0, 0);
		assert_int_equal(out.size, is_encoded ? whole.size : 0);
		assert_true(room >= whole.size || !is_encoded);
		ary_buf_release(&out);
	}
	ary_buf_release(&whole);
}

TEST(out_of_memory_in_the_middle_of_encoding_is_reported)
{
	const struct ary_bytes sha256 = ary_bytes_of("hhhhhhhhhhhhhhhhhhhhhhhhhhhhhhhh");
	struct ary_change foreign = {
		.op = ARY_CHANGE_SET,
		.key = ary_bytes_of("k"),
		.value = ary_bytes_of("\xff"),
		.attributes = {.type = ary_bytes_of("t"),
			       .encoding = ary_bytes_of("gzip"),
			       .expires_ms = 5,
			       .meta = ary_bytes_of("{\"a\":\"b\"}"),
			       .sha256 = sha256},
	};

	encode_without_memory(&foreign);
	foreign.large =
		(struct ary_record_large){.upload = 1, .count = 2, .part_bytes = 7, .size = 13};
	encode_without_memory(&foreign);
	const struct ary_change part = {.op = ARY_CHANGE_PART,
					.upload = 1,
					.part = 2,
					.value = ary_bytes_of("v")};
	encode_without_memory(&part);
}

/* Each try for memory fails in turn: it is told, and OUT is left alone. */
TEST(decode_and_encode_out_of_memory_leave_their_output_unchanged)
{
	const struct ary_bytes line =
		ary_bytes_of("{\"cmd\":\"Set\",\"key\":\"k\",\"value_b64\":\"gIE=\"}\n");
	const struct ary_change set = {.op = ARY_CHANGE_SET, .key = ary_bytes_of("k")};
	struct ary_change foreign = {.op = ARY_CHANGE_RM};
	struct ary_buf scratch = {0};
	struct ary_buf out = {0};

	ary_alloc_fail_at(1, 1);
	assert_int_equal(ary_change_decode(line, &scratch, &foreign, NULL), ARY_NO_MEMORY);
	assert_false(ary_change_encode(&set, &out));
	assert_false(ary_feed_line_reset(set.key, 1, &out));
	ary_alloc_fail_at(0, 0);
	assert_int_equal(foreign.op, ARY_CHANGE_RM);
	assert_int_equal(out.size, 0);
	ary_buf_release(&scratch);
	ary_buf_release(&out);
}

/* The JSON library's tries, too, none of which may make a good line a bad one. */
TEST(out_of_memory_is_never_reported_as_corruption)
{
	static const char *const texts[] = {
		"{\"cmd\":\"Set\",\"k\\u0065y\":\"k\",\"value_b64\":\"gIE=\",\"ttl\":\"1m\"}\n",
		"{\"Set\":{\"key\":\"k\\u00e9\",\"value\":\"v\"}}\n",
		"{\"cmd\":\"rm\",\"key\":\"k\",\"more\":[1,2.5,null,{\"a\":true}]}\n",
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		enum ary_status status = ARY_NO_MEMORY;
		unsigned long nth = 0;
		while (status == ARY_NO_MEMORY) {
			struct ary_buf scratch = {0};
			struct ary_change foreign;
			nth++;
			ary_alloc_fail_at(nth, nth % 2 == 0);
			status =
				ary_change_decode(ary_bytes_of(texts[i]), &scratch, &foreign, NULL);
			assert_true(ary_alloc_failed() == (status != ARY_OK));
			ary_alloc_fail_at(0, 0);
			ary_buf_release(&scratch);
		}
		assert_int_equal(status, ARY_OK);
		assert_in_range(nth, 8, 100);
	}
}

TEST(fractional_ttl_is_rounded_up_to_seconds_when_decoded)
{
	static const struct {
		const char *json;
		uint64_t seconds;
	} ttls[] = {{"1800.0", 1800},
		    {"1e-9", 1},
		    {"1.5", 2},
		    {"\"1500ms\"", 2},
		    {"\"5m0s\"", 300}};
	struct ary_buf text = {0};
	struct ary_buf strings = {0};
	struct ary_change change;

	for (size_t i = 0; i < sizeof(ttls) / sizeof(ttls[0]); i++) {
		text.size = 0;
		assert_true(ary_buf_printf(
			&text, "{\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"\",\"ttl\":%s}\n",
			ttls[i].json));
		assert_int_equal(ary_change_decode(ary_buf_view(&text), &strings, &change, NULL),
				 ARY_OK);
		assert_int_equal(change.ttl_s, ttls[i].seconds);
	}
	ary_buf_release(&text);
	ary_buf_release(&strings);
}
