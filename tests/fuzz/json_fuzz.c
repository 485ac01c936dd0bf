/* SPDX-License-Identifier: MIT */
/* Promise: the readers of JSON yield only valid changes, and give the same result however the text
 * is split. The members of an object are those that jansson finds. */
/* Tier: asan */
#include <jansson.h>

#include "app/formats/cloudflare.h"
#include "app/formats/consul.h"
#include "app/formats/etcd.h"
#include "app/formats/json.h"
#include "app/formats/json_detect.h"
#include "app/formats/json_stream.h"
#include "base/charclass.h"
#include "change/json_outline.h"
#include "fuzz/fuzz.h"
#include "lib/reading.h"

const char fuzz_name[] = "json";
const unsigned long fuzz_runs = 10000;

static json_t *load(struct ary_bytes text)
{
	return json_loadb((const char *)text.data, text.size,
			  JSON_DECODE_ANY | JSON_ALLOW_NUL | JSON_REJECT_DUPLICATES, NULL);
}

static bool is_json(struct ary_bytes text)
{
	struct ary_json_outline outline;

	if (ary_json_outline_init(&outline, text, ARY_JSON_STREAM_DEPTH_MAX, "", NULL) != ARY_OK)
		return false;
	ary_json_outline_release(&outline);
	return true;
}

/* Returns the keys and values of LINES as an owned object. */
static json_t *check_lines(struct ary_bytes lines)
{
	json_t *object = json_object();
	struct ary_buf scratch = {0};

	while (lines.size > 0) {
		struct ary_bytes line = ary_bytes_cut(lines, '\n', &lines);
		struct ary_change set;

		line.size++;
		ARY_CHECK(ary_change_decode(line, &scratch, &set, NULL) == ARY_OK);
		const bool has_json =
			ary_bytes_equal(set.attributes.type, ary_bytes_of(ARY_READER_JSON_TYPE));
		const char *text = set.value.size > 0 ? (const char *)set.value.data : "";
		ARY_CHECK(!has_json || is_json(set.value));
		json_object_setn_new(object, (const char *)set.key.data, set.key.size,
				     has_json ? load(set.value)
					      : json_stringn(text, set.value.size));
	}
	ary_buf_release(&scratch);
	return object;
}

/* EXPECTED has the keys and values that must result; NULL: any. */
static void check(const struct ary_format *format, struct reading whole, const json_t *expected)
{
	struct reading split = whole;

	split.chunk_bytes = 1 + whole.text.size % 5;
	const enum ary_status status = reading_run(&whole, format);
	ARY_CHECK(status == ARY_OK || (status == ARY_CORRUPT && expected == NULL));
	ARY_CHECK(reading_run(&split, format) == status && split.line == whole.line);
	ARY_CHECK(strcmp(split.error.text, whole.error.text) == 0);
	ARY_CHECK(ary_bytes_equal(ary_buf_view(&split.lines), ary_buf_view(&whole.lines)));
	json_t *found = check_lines(ary_buf_view(&whole.lines));
	ARY_CHECK(expected == NULL || json_equal(expected, found));
	json_decref(found);
	reading_release(&whole);
	reading_release(&split);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reading reading = {.text = {data, size}, .now_ms = UINT64_C(2000000000000)};
	const struct ary_format *format;
	const enum ary_status status = ary_json_detect_format(reading.text, false, &format, NULL);

	ARY_CHECK(status == ARY_OK || status == ARY_INVALID);
	if (!ary_utf8_valid(reading.text))
		return 0;
	json_t *model = is_json(reading.text) ? load(reading.text) : NULL;
	const bool has_members = json_is_object(model) && json_object_get(model, "") == NULL;
	check(ary_json_format(), reading, has_members ? model : NULL);
	json_decref(model);
	check(ary_etcd_format(), reading, NULL);
	check(ary_consul_format(), reading, NULL);
	check(ary_cloudflare_format(), reading, NULL);
	reading.key_name = "key";
	reading.value_name = size % 2 == 0 ? "value" : NULL;
	check(ary_json_format(), reading, NULL);
	return 0;
}
