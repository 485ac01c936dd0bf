/* SPDX-License-Identifier: MIT */
/* Promise: random keys and values that jansson writes in each JSON format, with any layout and
 * escapes, are read back exactly.
 *
 * ARYAVARTH_SEED draws them. */
/* Tier: asan */
#include <jansson.h>
#include <time.h>

#include "app/formats/cloudflare.h"
#include "app/formats/consul.h"
#include "app/formats/etcd.h"
#include "app/formats/json.h"
#include "base/base64.h"
#include "lib/reading.h"
#include "lib/settings.h"
#include "lib/test.h"

enum { PAIRS = 6, TOKENS_MAX = 40, TOKEN_BYTES_MAX = 5 };

static uint64_t seed;
static struct ary_buf keys[PAIRS], values[PAIRS];

static unsigned draw(size_t count)
{
	seed = seed * 6364136223846793005u + 1442695040888963407u;
	return (unsigned)((seed >> 33) % count);
}

static void draw_text(struct ary_buf *out, bool allows_nul)
{
	static const char *const tokens[] = {"a", " ",	"\"", "\\", "u0000", "/", "*", "\n", "\x01",
					     "ä", "😀", "{",  "}",  "[",     "]", ",", ":"};

	assert_true(ary_buf_reserve(out, 1));
	for (unsigned left = draw(TOKENS_MAX); left > 0; left--) {
		const char *token = tokens[draw(sizeof(tokens) / sizeof(tokens[0]))];

		assert_true(allows_nul && draw(20) == 0 ? ary_buf_append_nul(out)
							: ary_buf_append(out, ary_bytes_of(token)));
	}
}

static json_t *text_of(const struct ary_buf *buf)
{
	return json_stringn((const char *)buf->data, buf->size);
}

static json_t *base64_of(const struct ary_buf *buf)
{
	uint8_t text[2 * TOKENS_MAX * TOKEN_BYTES_MAX];

	ary_base64_encode(ary_buf_view(buf), text);
	return json_stringn((const char *)text, ary_base64_size(buf->size));
}

/* Returns an owned array of the pairs. Each has the true field FLAG, unless FLAG is NULL. */
static json_t *records_of(json_t *(*key)(const struct ary_buf *),
			  json_t *(*value)(const struct ary_buf *), const char *flag)
{
	json_t *array = json_array();

	for (size_t i = 0; i < PAIRS; i++) {
		json_t *record =
			json_pack("{soso}", "key", key(&keys[i]), "value", value(&values[i]));

		if (flag != NULL)
			json_object_set_new(record, flag, json_true());
		json_array_append_new(array, record);
	}
	return array;
}

static json_t *object_of_pairs(void)
{
	json_t *object = json_object();

	for (size_t i = 0; i < PAIRS; i++)
		json_object_setn_new(object, (const char *)keys[i].data, keys[i].size,
				     text_of(&values[i]));
	return object;
}

/* Takes DOCUMENT. */
static void expect_pairs(const struct ary_format *format, const char *value_name, json_t *document)
{
	size_t flags = JSON_INDENT(draw(3));

	flags |= draw(2) == 0 ? JSON_COMPACT : JSON_ENSURE_ASCII | JSON_ESCAPE_SLASH;
	char *text = json_dumps(document, flags);
	struct reading reading = {.text = ary_bytes_of(text),
				  .chunk_bytes = draw(70),
				  .value_name = value_name};
	struct ary_buf scratch = {0};

	assert_int_equal(reading_run(&reading, format), ARY_OK);
	struct ary_bytes rest = ary_buf_view(&reading.lines);
	for (size_t i = 0; i < PAIRS; i++) {
		struct ary_bytes line = ary_bytes_cut(rest, '\n', &rest);
		struct ary_change set;

		line.size++;
		assert_int_equal(ary_change_decode(line, &scratch, &set, NULL), ARY_OK);
		assert_true(ary_bytes_equal(set.key, ary_buf_view(&keys[i])));
		assert_true(ary_bytes_equal(set.value, ary_buf_view(&values[i])));
	}
	assert_int_equal(rest.size + reading.omitted.size, 0);
	ary_buf_release(&scratch);
	reading_release(&reading);
	free(text);
	json_decref(document);
}

TEST(random_pairs_round_trip_in_json_etcd_consul_and_cloudflare_formats)
{
	seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	for (unsigned round = 0; round < 1000 / one_in(); round++) {
		for (size_t i = 0; i < PAIRS; i++) {
			draw_text(&keys[i], false);
			assert_true(ary_buf_printf(&keys[i], "%zu", i));
			draw_text(&values[i], true);
		}
		expect_pairs(ary_json_format(), NULL, object_of_pairs());
		expect_pairs(ary_json_format(), "value", records_of(text_of, text_of, NULL));
		expect_pairs(ary_etcd_format(), NULL,
			     json_pack("{so}", "kvs", records_of(base64_of, base64_of, NULL)));
		expect_pairs(ary_consul_format(), NULL, records_of(text_of, base64_of, NULL));
		expect_pairs(ary_cloudflare_format(), NULL, object_of_pairs());
		expect_pairs(ary_cloudflare_format(), NULL,
			     records_of(text_of, base64_of, "base64"));
		for (size_t i = 0; i < PAIRS; i++) {
			ary_buf_release(&keys[i]);
			ary_buf_release(&values[i]);
		}
	}
}
