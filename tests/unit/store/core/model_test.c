/* SPDX-License-Identifier: MIT */
/* Promise: whatever the operations and their order, the store answers like a simple map. Values
 * that expire are there until their last millisecond, and never after it, however the clock is set.
 *
 * The commands are drawn at random; a failure prints the seed, and ARYAVARTH_SEED repeats it. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/alloc.h"
#include "base/check.h"
#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/store/fixture.h"
#include "lib/test.h"

enum { STEPS = 4000, KEYS = 60, KEY_BYTES_MAX = 40, VALUE_BYTES_MAX = 200 * 1024 };

/* ---- The obvious map: what the store should hold. Linear in the number of keys. ---- */

struct model_entry {
	struct ary_buf key;
	struct ary_buf value;
	uint64_t seq;
	uint64_t expires_ms; /* 0: never */
};

/* All zero is an empty model. */
struct model {
	struct model_entry *entries; /* sorted by key */
	size_t count;
	size_t capacity;
};

static void release_entry(struct model_entry *entry)
{
	ary_buf_release(&entry->key);
	ary_buf_release(&entry->value);
}

static void model_release(struct model *model)
{
	for (size_t i = 0; i < model->count; i++)
		release_entry(&model->entries[i]);
	free(model->entries);
	*model = (struct model){.entries = NULL};
}

/* Where KEY is, or belongs. */
static size_t position_of(const struct model *model, struct ary_bytes key)
{
	size_t position = 0;

	while (position < model->count &&
	       ary_bytes_compare(ary_buf_view(&model->entries[position].key), key) < 0)
		position++;
	return position;
}

static bool is_at(const struct model *model, size_t position, struct ary_bytes key)
{
	return position < model->count &&
	       ary_bytes_equal(ary_buf_view(&model->entries[position].key), key);
}

/* The entry of KEY, or NULL; returns borrowed until the model changes. */
static const struct model_entry *model_find(const struct model *model, struct ary_bytes key)
{
	size_t position = position_of(model, key);

	return is_at(model, position, key) ? &model->entries[position] : NULL;
}

static void make_room(struct model *model, size_t position)
{
	if (model->count == model->capacity) {
		model->capacity = model->capacity ? model->capacity * 2 : 64;
		model->entries =
			ary_try_realloc(model->entries, model->capacity * sizeof(*model->entries));
		ARY_CHECK(model->entries);
	}
	memmove(model->entries + position + 1, model->entries + position,
		(model->count - position) * sizeof(*model->entries));
	model->entries[position] = (struct model_entry){.seq = 0};
	model->count++;
}

/* Copies KEY and VALUE, which does not expire. Returns borrowed until the model changes. */
static struct model_entry *model_set(struct model *model, struct ary_bytes key,
				     struct ary_bytes value, uint64_t seq)
{
	size_t position = position_of(model, key);

	if (!is_at(model, position, key)) {
		make_room(model, position);
		ARY_CHECK(ary_buf_append(&model->entries[position].key, key));
	}
	struct model_entry *entry = &model->entries[position];
	entry->value.size = 0;
	ARY_CHECK(ary_buf_append(&entry->value, value));
	entry->seq = seq;
	entry->expires_ms = 0;
	return entry;
}

static void remove_at(struct model *model, size_t position)
{
	release_entry(&model->entries[position]);
	model->count--;
	memmove(model->entries + position, model->entries + position + 1,
		(model->count - position) * sizeof(*model->entries));
}

/* Whether KEY was there. */
static bool model_remove(struct model *model, struct ary_bytes key)
{
	size_t position = position_of(model, key);

	if (!is_at(model, position, key))
		return false;
	remove_at(model, position);
	return true;
}

/* Removes all that expires at NOW_MS or before. */
static void model_expire(struct model *model, uint64_t now_ms)
{
	for (size_t i = model->count; i > 0; i--) {
		uint64_t expires_ms = model->entries[i - 1].expires_ms;
		if (expires_ms != 0 && expires_ms <= now_ms)
			remove_at(model, i - 1);
	}
}

/* ---- The store beside it ---- */

static struct store_test store;
static struct model model;
static struct sim_random generator;
static uint64_t seed;
static uint64_t seq_last;
static uint64_t wall_ms = 4000000000000; /* later than the host's real clock */
/* All TTLs and all changes of the wall clock are multiples of this. So no value expires by the
 * monotonic clock during a test. */
static const uint64_t UNIT_MS = 1000000;
static uint64_t noted_ms; /* the time of the last write */
static uint8_t value_bytes[VALUE_BYTES_MAX];

static uint64_t draw(uint64_t below)
{
	return sim_draw(&generator, below);
}

static void read_seed(void)
{
	seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL));
	generator.state = seed;
	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
}

/* By which a value has expired. What is written now has the time of the clock all the same, even if
 * that is earlier. */
static uint64_t now_ms(void)
{
	return wall_ms > noted_ms ? wall_ms : noted_ms;
}

static void set_wall(uint64_t to_ms)
{
	wall_ms = to_ms;
	fault_env_set_wall_ms(store.faults, wall_ms);
	model_expire(&model, now_ms());
}

/* Key NUMBER: some text, some not; some the beginning of others. */
static struct ary_bytes make_key(uint64_t number, uint8_t out[KEY_BYTES_MAX])
{
	static const uint8_t binary[] = {0x00, 0xff, '"', '\\', 0x80, '\n'};
	int size = snprintf((char *)out, KEY_BYTES_MAX, "%c/%llu", (char)('a' + number % 3),
			    (unsigned long long)number / 3);

	if (number % 4 == 0) {
		memcpy(out + size, binary, sizeof(binary));
		size += (int)sizeof(binary);
	} else if (number % 5 == 0) {
		size += snprintf((char *)out + size, KEY_BYTES_MAX - (size_t)size, "/\xc3\xa9");
	}
	return (struct ary_bytes){out, (size_t)size};
}

/* Mostly small, now and then large; text or any bytes. */
static struct ary_bytes make_value(void)
{
	uint64_t size = draw(100);
	bool is_text = draw(2) == 0;

	if (draw(50) == 0)
		size = draw(VALUE_BYTES_MAX);
	for (uint64_t i = 0; i < size; i++)
		value_bytes[i] = is_text ? (uint8_t)(' ' + draw(95)) : (uint8_t)draw(256);
	return (struct ary_bytes){value_bytes, size};
}

/* A set that the present seq is in, or is not; answers whether it is. */
static bool make_match(struct ary_match_set *set, uint64_t seqs[2], uint64_t present)
{
	set->seqs = seqs;
	switch (draw(4)) {
	case 0:
		set->kind = ARY_MATCH_ANY;
		return present > 0;
	case 1:
		set->kind = ARY_MATCH_LIST;
		set->count = 0;
		return false;
	case 2:
		set->kind = ARY_MATCH_LIST;
		set->count = 1;
		seqs[0] = seq_last + 1000;
		return false;
	default:
		set->kind = ARY_MATCH_LIST;
		set->count = 2;
		seqs[0] = seq_last + 1000;
		seqs[1] = present;
		return present > 0;
	}
}

static enum ary_status expected_status(const struct ary_write *write, bool exists, bool matches,
				       bool none_matches)
{
	if (write->if_match.kind != ARY_MATCH_NONE && !matches)
		return ARY_CONFLICT;
	if (write->if_none_match.kind != ARY_MATCH_NONE && none_matches)
		return ARY_CONFLICT;
	return write->op == ARY_WRITE_REMOVE && !exists ? ARY_NOT_FOUND : ARY_OK;
}

static void step_write(enum ary_write_op op)
{
	uint8_t key[KEY_BYTES_MAX];
	uint64_t seqs[4];
	bool matches = false;
	bool none_matches = false;
	struct ary_write write = {.op = op, .key = make_key(draw(KEYS), key)};

	if (op == ARY_WRITE_SET)
		write.value = make_value();
	if (op == ARY_WRITE_SET && draw(3) == 0)
		write.attributes.type = ary_bytes_of("text/plain; charset=utf-8");
	if (op == ARY_WRITE_SET && draw(3) == 0)
		write.ttl_ms = (1 + draw(2000)) * UNIT_MS;
	else if (op == ARY_WRITE_SET && draw(6) == 0)
		write.attributes.expires_ms = wall_ms - 100 * UNIT_MS + draw(1000) * UNIT_MS;
	uint64_t expires_ms = write.ttl_ms > 0 ? wall_ms + write.ttl_ms
					       : write.attributes.expires_ms;
	const struct model_entry *there = model_find(&model, write.key);
	bool exists = there != NULL;
	uint64_t present = there != NULL ? there->seq : 0;
	if (draw(4) == 0)
		matches = make_match(&write.if_match, seqs, present);
	if (draw(4) == 0)
		none_matches = make_match(&write.if_none_match, seqs + 2, present);
	assert_int_equal(ary_store_write(store.store, &write),
			 expected_status(&write, exists, matches, none_matches));
	if (write.status != ARY_OK)
		return;
	assert_true(write.seq > seq_last);
	assert_int_equal(write.replaced, exists);
	assert_int_equal(write.attributes.expires_ms, expires_ms);
	seq_last = write.seq;
	noted_ms = wall_ms;
	if (op == ARY_WRITE_SET)
		model_set(&model, write.key, write.value, write.seq)->expires_ms = expires_ms;
	else
		model_remove(&model, write.key);
	model_expire(&model, now_ms());
}

/* A write that changes nothing else: what is over is ended by it, and its time is noted. */
static void write_aside(void)
{
	seq_last = store_test_set(&store, "aside", "x");
	seq_last = store_test_remove(&store, "aside");
	noted_ms = wall_ms;
	model_expire(&model, noted_ms);
}

static void check_key(uint64_t number)
{
	uint8_t bytes[KEY_BYTES_MAX];
	struct ary_bytes key = make_key(number, bytes);
	const struct model_entry *expected = model_find(&model, key);
	struct ary_value got;

	enum ary_status status = ary_store_get(store.store, key, &got, NULL);
	assert_int_equal(status, expected ? ARY_OK : ARY_NOT_FOUND);
	if (expected == NULL)
		return;
	assert_int_equal(got.seq, expected->seq);
	assert_int_equal(got.value.size, expected->value.size);
	assert_true(ary_bytes_equal(got.value, ary_buf_view(&expected->value)));
	ary_value_release(&got);
}

/* A listing that is held against the model, entry by entry. */
struct expected_list {
	size_t next;
	struct ary_bytes prefix;
	uint64_t visited;
	uint64_t end_after; /* the visitor ends the listing after this many */
};

static bool check_entry(void *context, struct ary_bytes key, uint64_t seq)
{
	struct expected_list *list = context;

	assert_true(list->next < model.count);
	const struct model_entry *entry = &model.entries[list->next++];
	assert_true(ary_bytes_equal(key, ary_buf_view(&entry->key)));
	assert_int_equal(seq, entry->seq);
	return ++list->visited < list->end_after;
}

static void step_list(void)
{
	uint8_t after_bytes[KEY_BYTES_MAX];
	struct ary_bytes after = {NULL, 0};
	struct expected_list list = {.end_after = draw(5) == 0 ? 1 + draw(3) : UINT64_MAX};
	uint64_t limit = draw(3) == 0 ? draw(6) : UINT64_MAX;
	static const char *const prefixes[] = {"", "a", "a/1", "b/", "c/2", "zz"};

	list.prefix = ary_bytes_of(prefixes[draw(6)]);
	if (draw(2) == 0)
		after = make_key(draw(KEYS), after_bytes);
	while (list.next < model.count) {
		struct ary_bytes key = ary_buf_view(&model.entries[list.next].key);
		if (ary_bytes_compare(key, after) > 0 && ary_bytes_compare(key, list.prefix) >= 0)
			break;
		list.next++;
	}
	uint64_t expected = 0;
	for (size_t i = list.next; i < model.count && expected < limit && expected < list.end_after;
	     i++, expected++) {
		if (!ary_bytes_start_with(ary_buf_view(&model.entries[i].key), list.prefix))
			break;
	}
	ary_store_list(store.store, list.prefix, after, limit, check_entry, &list);
	assert_int_equal(list.visited, expected);
}

/* Some value is there in its last millisecond, and gone in the next, unless it is gone already. */
static void step_end(void)
{
	uint8_t bytes[KEY_BYTES_MAX];

	for (size_t i = 0; i < model.count; i++) {
		/* A copy: the entry goes when the clock is set. */
		struct ary_bytes key = {bytes, model.entries[i].key.size};
		memcpy(bytes, model.entries[i].key.data, key.size);
		uint64_t expires_ms = model.entries[i].expires_ms;
		struct ary_value got;
		if (expires_ms == 0 || expires_ms - 1 < now_ms())
			continue;
		set_wall(expires_ms - 1);
		assert_int_equal(ary_store_get(store.store, key, &got, NULL), ARY_OK);
		ary_value_release(&got);
		set_wall(expires_ms);
		assert_int_equal(ary_store_get(store.store, key, &got, NULL), ARY_NOT_FOUND);
		break;
	}
	/* Whether a line was written at that time is not known else. */
	write_aside();
}

/* The clock goes on, or is set forwards or back. */
static void step_clock(void)
{
	uint64_t kind = draw(10);

	if (kind < 7)
		set_wall(wall_ms + draw(300) * UNIT_MS);
	else if (kind < 9)
		set_wall(wall_ms - draw(5000) * UNIT_MS);
	else
		set_wall(wall_ms + draw(5000) * UNIT_MS);
	write_aside();
}

static size_t count_expiring(void)
{
	size_t count = 0;

	for (size_t i = 0; i < model.count; i++)
		count += model.entries[i].expires_ms != 0;
	return count;
}

static void check_all(void)
{
	write_aside();
	for (uint64_t number = 0; number < KEYS; number++)
		check_key(number);
	struct ary_stats stats = store_test_stats(&store);
	assert_int_equal(stats.keys, model.count);
	assert_int_equal(stats.keys_with_expiry, count_expiring());
	assert_true(stats.live_bytes + stats.stale_bytes <= stats.log_bytes);
}

/* Returns `live_bytes` when no compaction changes it any more: the second compaction begins after
 * all stale data is gone. */
static uint64_t stable_live_bytes(void)
{
	for (int i = 0; i < 2; i++)
		assert_int_equal(store_test_compact(&store).status, ARY_OK);
	return store_test_stats(&store).live_bytes;
}

/* What counts as live does not depend on whether it was counted or replayed. */
static void step_reopen(bool kill)
{
	/* A copy of files that a compaction is changing is not a state that a kill leaves. */
	bool is_stable = kill || draw(2) == 0;
	write_aside();
	uint64_t live_bytes = is_stable ? stable_live_bytes() : 0;
	size_t expiring = count_expiring();

	if (kill)
		store_test_kill(&store);
	else
		store_test_close(&store);
	store.options.durability = (enum ary_durability)draw(3);
	/* The clock may have been set meanwhile, and a kill has forgotten it. */
	set_wall(draw(2) == 0 ? wall_ms : wall_ms + draw(3000) * UNIT_MS - 1500 * UNIT_MS);
	store_test_open(&store);
	if (is_stable && count_expiring() == expiring)
		assert_int_equal(store_test_stats(&store).live_bytes, live_bytes);
	check_all();
}

static void step(void)
{
	uint64_t choice = draw(1000);

	if (draw(8) == 0)
		step_clock();
	if (draw(40) == 0)
		step_end();
	if (choice < 500)
		step_write(ARY_WRITE_SET);
	else if (choice < 700)
		step_write(ARY_WRITE_REMOVE);
	else if (choice < 850)
		check_key(draw(KEYS));
	else if (choice < 980)
		step_list();
	else if (choice < 990)
		assert_int_equal(store_test_compact(&store).status, ARY_OK);
	else if (choice < 992)
		check_all();
	else
		step_reopen(choice < 995);
}

TEST(random_operations_match_a_map_model)
{
	read_seed();
	store_test_begin(&store);
	fault_env_skip_syncs(store.faults);
	store.options.rotate_bytes = 20000;
	store.options.compact_stale_bytes = 60000;
	store.options.durability = ARY_DURABILITY_NEVER;
	store_test_open(&store);
	set_wall(wall_ms);
	for (int i = 0; i < STEPS; i++)
		step();
	check_all();
	step_reopen(false);
	store_test_end(&store);
	model_release(&model);
}
