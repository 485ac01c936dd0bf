/* SPDX-License-Identifier: MIT */
/* Promise: a value's attributes (type, encoding, metadata, digest, expiry) are returned byte for
 * byte, also after a restart and a compaction. Invalid attributes are refused. A value is gone from
 * the millisecond of its expiry, even if the clock is then set back. */
/* Tier: tsan_soak */
#include <string.h>

#include "lib/store/fixture.h"
#include "lib/test.h"
#include "log/meta.h"
#include "log/record.h"

EACH(store_test_setup, store_test_teardown);

static const uint64_t NOW_MS = 1800000000000;

static const struct ary_write sample = {
	.op = ARY_WRITE_SET,
	.key = {(const uint8_t *)"k\n", 2},
	.value = {(const uint8_t *)"\0\xff", 2},
	.attributes.type = {(const uint8_t *)"text/\"x\"", 8},
	.attributes.encoding = {(const uint8_t *)"gzip, br", 8},
	.attributes.meta = {(const uint8_t *)"{\"a\":\"\\\"\",\"b\":\"\"}", 17},
	.attributes.sha256 = {(const uint8_t *)"\x80"
					       "1234567890123456789012345678901",
			      32},
};

static void assert_bytes(struct ary_bytes actual, struct ary_bytes expected)
{
	assert_true(ary_bytes_equal(actual, expected));
}

/* The value of WRITE's key is what WRITE said. */
static void expect_content(struct store_test *test, const struct ary_write *write)
{
	struct ary_error err;
	struct ary_value value;

	if (ary_store_get(test->store, write->key, &value, &err) != ARY_OK)
		fail_msg("%s", err.text);
	assert_bytes(value.value, write->value);
	assert_bytes(value.attributes.type, write->attributes.type);
	assert_bytes(value.attributes.encoding, write->attributes.encoding);
	assert_bytes(value.attributes.meta, write->attributes.meta);
	assert_bytes(value.attributes.sha256, write->attributes.sha256);
	assert_int_equal(value.attributes.expires_ms, write->attributes.expires_ms);
	assert_int_equal(value.seq, write->seq);
	ary_value_release(&value);
}

TEST(value_attributes_survive_restart_and_compaction)
{
	struct store_test *test = *state;
	struct ary_write write = sample;
	struct ary_write plain = {.op = ARY_WRITE_SET, .key = ary_bytes_of("plain")};

	test->options.rotate_bytes = 512;
	store_test_open(test);
	write.attributes.expires_ms = ARY_SEQ_MAX;
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	assert_int_equal(ary_store_write(test->store, &plain), ARY_OK);
	assert_int_equal(plain.attributes.expires_ms, 0);
	expect_content(test, &write);
	expect_content(test, &plain);
	store_test_reopen(test);
	expect_content(test, &write);
	store_test_fill(test, 30);
	store_test_fill(test, 30);
	assert_int_equal(store_test_compact_full(test).status, ARY_OK);
	expect_content(test, &write);
	expect_content(test, &plain);
	store_test_kill(test);
	store_test_open(test);
	expect_content(test, &write);
	expect_content(test, &plain);
	/* What replaces it says all anew. */
	plain.key = write.key;
	assert_int_equal(ary_store_write(test->store, &plain), ARY_OK);
	assert_true(plain.replaced);
	expect_content(test, &plain);
}

struct refusal {
	struct ary_write write;
	enum ary_status status;
	const char *word;
};

TEST(write_with_an_invalid_type_encoding_metadata_digest_or_ttl_is_refused)
{
	static const uint8_t text[ARY_META_BYTES_MAX + 1] = {'{'};
	const struct refusal rows[] = {
		{{.attributes.type = ary_bytes_of("a\tb")}, ARY_INVALID, "type"},
		{{.attributes.encoding = ary_bytes_of("\xc3\xa9")}, ARY_INVALID, "coding"},
		{{.attributes.encoding = {text, 256}}, ARY_INVALID, "coding"},
		{{.attributes.meta = ary_bytes_of("{}")}, ARY_INVALID, "metadata"},
		{{.attributes.meta = ary_bytes_of("{\"b\":\"\",\"a\":\"\"}")},
		 ARY_INVALID,
		 "metadata"},
		{{.attributes.meta = {text, sizeof(text)}}, ARY_TOO_LARGE, "4096"},
		{{.attributes.sha256 = {text, 31}}, ARY_INVALID, "31"},
		{{.attributes.expires_ms = 5, .ttl_ms = 5}, ARY_INVALID, "both"},
		{{.attributes.expires_ms = ARY_SEQ_MAX + 1}, ARY_INVALID, "range"},
		{{.ttl_ms = UINT64_MAX}, ARY_INVALID, "range"},
	};
	struct store_test *test = *state;

	store_test_open(test);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_write write = rows[i].write;
		write.key = ary_bytes_of("k");
		assert_int_equal(ary_store_write(test->store, &write), rows[i].status);
		if (strstr(write.error.text, rows[i].word) == NULL)
			fail_msg("row %zu: %s", i, write.error.text);
		store_test_expect(test, "k", NULL);
	}
}

/* A value expires by the monotonic clock, too. That must not go on while a test is slow. */
static void set_clocks(struct store_test *test, uint64_t wall_ms)
{
	fault_env_set_wall_ms(test->faults, wall_ms);
	fault_env_hold_clock(test->faults, true);
}

TEST(ttl_counts_from_the_commit_time_and_is_clamped_to_the_maximum)
{
	struct store_test *test = *state;
	struct ary_write write = {.op = ARY_WRITE_SET, .key = ary_bytes_of("k"), .ttl_ms = 1500};

	store_test_open(test);
	set_clocks(test, NOW_MS);
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	assert_int_equal(write.attributes.expires_ms, NOW_MS + 1500);
	expect_content(test, &write);
	/* A TTL that reaches beyond the largest time is clamped to that time. */
	write.ttl_ms = ARY_SEQ_MAX;
	write.attributes.expires_ms = 0;
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	assert_int_equal(write.attributes.expires_ms, ARY_SEQ_MAX);
	expect_content(test, &write);
}

TEST(value_expires_at_its_exact_millisecond)
{
	struct store_test *test = *state;
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("k"),
				  .value = ary_bytes_of("v"),
				  .attributes.expires_ms = NOW_MS + 1};

	store_test_open(test);
	set_clocks(test, NOW_MS);
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	store_test_expect(test, "k", "v");
	fault_env_set_wall_ms(test->faults, NOW_MS + 1);
	store_test_expect(test, "k", NULL);
	/* A write at that time is the proof that it was so, whatever the clock says then. */
	store_test_set(test, "other", "x");
	fault_env_set_wall_ms(test->faults, NOW_MS - 5000);
	store_test_expect(test, "k", NULL);
	store_test_kill(test);
	set_clocks(test, NOW_MS - 5000);
	store_test_open(test);
	store_test_expect(test, "k", NULL);
	store_test_expect(test, "other", "x");
	/* But a new TTL counts from the present time of the clock. */
	write.attributes.expires_ms = 0;
	write.ttl_ms = 1;
	assert_int_equal(ary_store_write(test->store, &write), ARY_OK);
	assert_int_equal(write.attributes.expires_ms, NOW_MS - 5000 + 1);
	store_test_expect(test, "k", "v");
}
