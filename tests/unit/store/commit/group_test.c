/* SPDX-License-Identifier: MIT */
/* Promise: whether a write may happen depends only on its conditions and on the present seq of its
 * key. The writes of one group count before they are on disk: the latest write of a key is found,
 * also in a full group, and the next group begins without any. */
/* Tier: asan */
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "lib/test.h"
#include "store/commit/group.h"
#include "store/commit/pending_private.h"
#include "store/commit/precondition.h"
#include "store/core/state.h"

static const uint64_t other_seqs[] = {3, 9};
static const uint64_t seqs_with_7[] = {3, 7, 9};

static const struct ary_match_set no_set = {.kind = ARY_MATCH_NONE};
static const struct ary_match_set any = {.kind = ARY_MATCH_ANY};
static const struct ary_match_set empty = {.kind = ARY_MATCH_LIST};
static const struct ary_match_set others = {.kind = ARY_MATCH_LIST, .seqs = other_seqs, .count = 2};
static const struct ary_match_set with_7 = {.kind = ARY_MATCH_LIST,
					    .seqs = seqs_with_7,
					    .count = 3};
static const uint64_t zero_seq[] = {0};
static const struct ary_match_set with_0 = {.kind = ARY_MATCH_LIST, .seqs = zero_seq, .count = 1};

/* A row of the table: what a set and a removal are answered when the key is missing, and when
 * its seq is 7. */
struct row {
	const struct ary_match_set *if_match;
	const struct ary_match_set *if_none_match;
	enum ary_status set_missing, set_present, remove_missing, remove_present;
};

static const struct row rows[] = {
	{&no_set, &no_set, ARY_OK, ARY_OK, ARY_NOT_FOUND, ARY_OK},
	{&any, &no_set, ARY_CONFLICT, ARY_OK, ARY_CONFLICT, ARY_OK},
	{&empty, &no_set, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT},
	{&others, &no_set, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT},
	{&with_7, &no_set, ARY_CONFLICT, ARY_OK, ARY_CONFLICT, ARY_OK},
	{&with_0, &no_set, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT},
	{&no_set, &any, ARY_OK, ARY_CONFLICT, ARY_NOT_FOUND, ARY_CONFLICT},
	{&no_set, &empty, ARY_OK, ARY_OK, ARY_NOT_FOUND, ARY_OK},
	{&no_set, &others, ARY_OK, ARY_OK, ARY_NOT_FOUND, ARY_OK},
	{&no_set, &with_7, ARY_OK, ARY_CONFLICT, ARY_NOT_FOUND, ARY_CONFLICT},
	{&no_set, &with_0, ARY_OK, ARY_OK, ARY_NOT_FOUND, ARY_OK},
	{&with_7, &others, ARY_CONFLICT, ARY_OK, ARY_CONFLICT, ARY_OK},
	{&with_7, &with_7, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT},
	{&any, &any, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT, ARY_CONFLICT},
};

TEST_WITH(preconditions_give_the_expected_status_for_missing_and_present_keys, NULL, NULL)
{
	static const struct ary_key_state missing = {.exists = false};
	static const struct ary_key_state present = {.exists = true, .seq = 7};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_write write = {
			.op = ARY_WRITE_SET,
			.if_match = *rows[i].if_match,
			.if_none_match = *rows[i].if_none_match,
		};
		assert_int_equal(ary_precondition_check(&write, missing), rows[i].set_missing);
		assert_int_equal(ary_precondition_check(&write, present), rows[i].set_present);
		write.op = ARY_WRITE_REMOVE;
		assert_int_equal(ary_precondition_check(&write, missing), rows[i].remove_missing);
		assert_int_equal(ary_precondition_check(&write, present), rows[i].remove_present);
	}
}

/* A store of an index and a group only: what deciding needs. */
static int setup(void **state)
{
	struct ary_store *store = ARY_NEW(struct ary_store);
	static const struct ary_hash_secret secret;

	store->options.env = ary_env_posix();
	store->index = ary_index_create(&secret);
	store->committer.group = ary_group_create(ARY_GROUP_WRITES_MAX);
	assert_non_null(store->committer.group);
	*state = store;
	return 0;
}

static int teardown(void **state)
{
	struct ary_store *store = *state;

	ary_index_destroy(store->index);
	ary_group_destroy(store->committer.group);
	free(store);
	return 0;
}

static void put(struct ary_store *store, const char *key, uint64_t seq)
{
	const struct ary_entry entry = {.seq = seq};
	struct ary_entry old;
	bool had;

	assert_int_equal(ary_index_put(store->index, ary_bytes_of(key), &entry, &had, &old),
			 ARY_OK);
}

enum { NOW_MS = 1000 };

/* A write as it is once it is submitted. */
static struct ary_write write_of(struct ary_store *store, enum ary_write_op op, const char *key)
{
	return (struct ary_write){
		.op = op,
		.key = ary_bytes_of(key),
		.key_hash = ary_index_hash(store->index, ary_bytes_of(key)),
	};
}

static void expect_present(struct ary_store *store, const char *key, uint64_t seq)
{
	const struct ary_write write = write_of(store, ARY_WRITE_SET, key);
	struct ary_key_state present = ary_precondition_key_state(store, &write, NOW_MS);

	assert_int_equal(present.exists, seq != 0);
	if (seq != 0)
		assert_int_equal(present.seq, seq);
}

TEST_WITH(key_state_comes_from_the_index_if_no_write_is_pending, setup, teardown)
{
	put(*state, "a", 7);
	expect_present(*state, "a", 7);
	expect_present(*state, "b", 0);
	expect_present(*state, "", 0);
}

TEST_WITH(key_state_lookup_prefers_a_pending_write_to_the_index, setup, teardown)
{
	struct ary_store *store = *state;
	struct ary_group *group = store->committer.group;
	struct ary_write set = write_of(store, ARY_WRITE_SET, "a");
	struct ary_write create = write_of(store, ARY_WRITE_SET, "b");
	struct ary_write remove = write_of(store, ARY_WRITE_REMOVE, "a");

	put(store, "a", 7);
	put(store, "c", 8);
	ary_group_add(group, &(struct ary_pending){.write = &set, .seq = 20});
	expect_present(store, "a", 20);
	ary_group_add(group, &(struct ary_pending){.write = &create, .seq = 21});
	expect_present(store, "b", 21);
	ary_group_add(group, &(struct ary_pending){.write = &remove, .seq = 22});
	expect_present(store, "a", 0);
	ary_group_add(group, &(struct ary_pending){.write = &set, .seq = 23});
	expect_present(store, "a", 23);
	expect_present(store, "c", 8);
	ary_group_clear(group);
	expect_present(store, "a", 7);
	expect_present(store, "b", 0);
}

/* At its millisecond, whether it is in the index or in the group. */
TEST_WITH(key_state_lookup_treats_an_expired_value_as_missing, setup, teardown)
{
	struct ary_store *store = *state;
	struct ary_group *group = store->committer.group;
	struct ary_write set = write_of(store, ARY_WRITE_SET, "a");

	for (uint64_t expires_ms = NOW_MS - 1; expires_ms <= NOW_MS + 1; expires_ms++) {
		const struct ary_entry entry = {.seq = expires_ms,
						.has_ttl = true,
						.expiry = {{expires_ms, UINT64_MAX}}};
		struct ary_entry old;
		bool had;
		assert_int_equal(ary_index_put(store->index, set.key, &entry, &had, &old), ARY_OK);
		expect_present(store, "a", expires_ms > NOW_MS ? expires_ms : 0);
		ary_group_add(group, &(struct ary_pending){.write = &set,
							   .seq = 20,
							   .expiry = entry.expiry});
		expect_present(store, "a", expires_ms > NOW_MS ? 20 : 0);
		ary_group_clear(group);
	}
}

/* ---- The writes of a group ---- */

static struct ary_group *lone_group;
static struct ary_write writes[ARY_GROUP_WRITES_MAX];
static char keys[ARY_GROUP_WRITES_MAX][16];

static int setup_group(void **state)
{
	(void)state;
	lone_group = ary_group_create(ARY_GROUP_WRITES_MAX);
	assert_non_null(lone_group);
	return 0;
}

static int teardown_group(void **state)
{
	(void)state;
	ary_group_destroy(lone_group);
	return 0;
}

EACH(setup_group, teardown_group);

/* Many keys share theirs, so that the keys themselves have to tell. */
static uint64_t hash_of(const char *key)
{
	return (uint8_t)key[0];
}

/* Adds a write of KEY as number I, with seq 1000 + I. */
static void add(size_t i, const char *key)
{
	snprintf(keys[i], sizeof(keys[i]), "%s", key);
	writes[i] = (struct ary_write){
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(keys[i]),
		.key_hash = hash_of(key),
	};
	ary_group_add(lone_group, &(struct ary_pending){.write = &writes[i], .seq = 1000 + i});
}

static uint64_t find(const char *key)
{
	const struct ary_pending *pending =
		ary_group_find(lone_group, ary_bytes_of(key), hash_of(key));

	return pending != NULL ? pending->seq : 0;
}

TEST(lookup_in_an_empty_group_finds_no_pending_write)
{
	assert_int_equal(find("a"), 0);
	assert_int_equal(find(""), 0);
}

TEST(lookup_finds_the_latest_pending_write_of_a_key)
{
	add(0, "a");
	add(1, "b");
	add(2, "a");
	assert_int_equal(find("a"), 1002);
	assert_int_equal(find("b"), 1001);
	assert_int_equal(find("c"), 0);
	assert_int_equal(lone_group->count, 3);
}

TEST(lookup_finds_every_key_of_a_full_group)
{
	char key[16];

	for (size_t i = 0; i < ARY_GROUP_WRITES_MAX; i++) {
		snprintf(key, sizeof(key), "k%zu", i);
		add(i, key);
	}
	for (size_t i = 0; i < ARY_GROUP_WRITES_MAX; i++) {
		snprintf(key, sizeof(key), "k%zu", i);
		assert_int_equal(find(key), 1000 + i);
		snprintf(key, sizeof(key), "other%zu", i);
		assert_int_equal(find(key), 0);
	}
}

/* A batch that cannot be stored as a whole leaves the group as it was before. */
TEST(truncating_a_group_restores_the_earlier_writes_of_its_keys)
{
	add(0, "a");
	add(1, "b");
	add(2, "a");
	add(3, "c");
	ary_group_truncate(lone_group, 2);
	assert_int_equal(lone_group->count, 2);
	assert_int_equal(find("a"), 1000);
	assert_int_equal(find("b"), 1001);
	assert_int_equal(find("c"), 0);
	add(2, "c");
	assert_int_equal(find("c"), 1002);
}

TEST(clear_drops_all_pending_writes)
{
	add(0, "a");
	ary_group_clear(lone_group);
	assert_int_equal(find("a"), 0);
	add(0, "b");
	assert_int_equal(find("a"), 0);
	assert_int_equal(find("b"), 1000);
}

/* The count of the groups begins again after 2^32 of them. */
TEST(lookup_finds_no_cleared_write_after_the_generation_counter_wraps)
{
	lone_group->generation = UINT32_MAX - 1;
	ary_group_clear(lone_group);
	add(0, "last before");
	ary_group_clear(lone_group);
	assert_int_equal(find("last before"), 0);
	add(0, "first after");
	assert_int_equal(find("last before"), 0);
	assert_int_equal(find("first after"), 1000);
	assert_true(lone_group->generation > 0);
}
