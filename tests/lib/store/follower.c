/* SPDX-License-Identifier: MIT */
#include "lib/store/follower.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "base/alloc.h"
#include "base/check.h"
#include "lib/store/large.h"

const char *follower_key(unsigned number, char out[FOLLOWER_KEY_BYTES])
{
	snprintf(out, FOLLOWER_KEY_BYTES, "%c/%u", number % 2 == 0 ? 'a' : 'b', number / 2);
	return out;
}

size_t follower_value(uint64_t id, bool is_large, uint8_t out[FOLLOWER_VALUE_BYTES_MAX])
{
	size_t size = is_large ? 1 + (size_t)(id * 7919 % FOLLOWER_VALUE_BYTES_MAX)
			       : (size_t)(id * 31 % 60);

	for (size_t i = 0; i < size; i++)
		out[i] = is_large ? large_byte((uint32_t)id, i) : (uint8_t)('a' + (id + i) % 26);
	return size;
}

/* ---- The history ---- */

void history_init(struct history *history)
{
	memset(history, 0, sizeof(*history));
	ary_mutex_init(&history->lock);
	ary_cond_init(&history->changed);
}

void history_release(struct history *history)
{
	free(history->changes);
	ary_cond_release(&history->changed);
	ary_mutex_release(&history->lock);
}

void history_add(struct history *history, const struct change *change)
{
	ary_mutex_lock(&history->lock);
	if (history->count == history->capacity) {
		history->capacity = history->capacity * 2 + 64;
		history->changes = ary_try_realloc(history->changes,
						   history->capacity * sizeof(*history->changes));
		ARY_CHECK(history->changes != NULL);
	}
	ARY_CHECK(history->count == 0 || history->changes[history->count - 1].seq < change->seq);
	struct change *added = &history->changes[history->count++];
	*added = *change;
	added->before = history->last[change->key];
	history->last[change->key] = history->count;
	ary_cond_broadcast(&history->changed);
	ary_mutex_unlock(&history->lock);
}

void history_cut(struct history *history, uint64_t seq)
{
	ary_mutex_lock(&history->lock);
	while (history->count > 0 && history->changes[history->count - 1].seq > seq) {
		const struct change *lost = &history->changes[--history->count];
		history->last[lost->key] = lost->before;
	}
	ary_mutex_unlock(&history->lock);
}

/* The change with SEQ, in OUT. A reader may see a change a moment before its writer does, so this
 * waits for later ones. False: there is none. */
static bool find_change(struct history *history, uint64_t seq, struct change *out)
{
	ary_mutex_lock(&history->lock);
	while (history->count == 0 || history->changes[history->count - 1].seq < seq) {
		if (!ary_cond_wait_ms(&history->changed, &history->lock, 60000))
			break;
	}
	size_t low = 0;
	size_t high = history->count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (history->changes[middle].seq < seq)
			low = middle + 1;
		else
			high = middle;
	}
	bool found = low < history->count && history->changes[low].seq == seq;
	if (found)
		*out = history->changes[low];
	ary_mutex_unlock(&history->lock);
	return found;
}

/* What KEY had at SEQ. */
static struct follower_key state_at(struct history *history, unsigned key, uint64_t seq)
{
	struct follower_key state = {.id = 0};

	ary_mutex_lock(&history->lock);
	size_t position = history->last[key];
	while (position > 0 && history->changes[position - 1].seq > seq)
		position = history->changes[position - 1].before;
	if (position > 0) {
		const struct change *change = &history->changes[position - 1];
		/* Else other changes of its batch are missing. */
		assert_true(change->batch <= seq);
		state = (struct follower_key){change->id, change->expires_ms};
	}
	ary_mutex_unlock(&history->lock);
	return state;
}

/* ---- A follower ---- */

static void forget_parts(struct follower *follower)
{
	follower->parts.size = 0;
	follower->upload = 0;
	follower->part_count = 0;
}

void follower_begin(struct follower *follower, struct history *history, const char *prefix)
{
	ary_buf_release(&follower->parts);
	follower->history = history;
	follower->prefix = prefix;
	memset(follower->keys, 0, sizeof(follower->keys));
	follower->seq = 0;
	follower_resume(follower);
}

void follower_release(struct follower *follower)
{
	ary_buf_release(&follower->parts);
}

void follower_resume(struct follower *follower)
{
	follower->order = 0;
	forget_parts(follower);
}

static unsigned key_number(const struct follower *follower, struct ary_bytes key)
{
	char name[FOLLOWER_KEY_BYTES];

	assert_true(ary_bytes_start_with(key, ary_bytes_of(follower->prefix)));
	for (unsigned i = 0; i < FOLLOWER_KEYS; i++) {
		if (ary_bytes_equal(key, ary_bytes_of(follower_key(i, name))))
			return i;
	}
	fail_msg("a key that nobody wrote: %.*s", (int)key.size, (const char *)key.data);
	return 0;
}

static void take_part(struct follower *follower, const struct ary_record *record)
{
	if (record->part == 0)
		forget_parts(follower);
	if (follower->part_count == 0)
		follower->upload = record->upload;
	assert_int_equal(record->upload, follower->upload);
	assert_int_equal(record->part, follower->part_count);
	follower->part_count++;
	ARY_CHECK(ary_buf_append(&follower->parts, record->value));
	if (follower->stops_in_parts || record->seq > follower->seq)
		follower->seq = record->seq;
}

static void take_set(struct follower *follower, const struct ary_record *record)
{
	uint8_t bytes[FOLLOWER_VALUE_BYTES_MAX];
	struct change change = {.seq = 0};
	bool is_large = record->large.count > 0;
	unsigned key = key_number(follower, record->key);

	if (!find_change(follower->history, record->seq, &change))
		fail_msg("nobody made change %llu", (unsigned long long)record->seq);
	assert_int_equal(change.key, key);
	assert_int_not_equal(change.id, 0);
	assert_int_equal(change.expires_ms, record->attributes.expires_ms);
	const struct ary_bytes expected = {bytes, follower_value(change.id, is_large, bytes)};
	assert_int_equal(follower->part_count, record->large.count);
	assert_int_equal(follower->upload, record->large.upload);
	assert_true(ary_bytes_equal(is_large ? ary_buf_view(&follower->parts) : record->value,
				    expected));
	follower->keys[key] = (struct follower_key){change.id, change.expires_ms};
}

static void take_removal(struct follower *follower, const struct ary_record *record,
			 uint64_t now_ms)
{
	struct change change = {.seq = 0};
	unsigned key = key_number(follower, record->key);

	if (record->op == ARY_OP_EXPIRE) {
		assert_true(find_change(follower->history, record->prev, &change));
		assert_in_range(change.expires_ms, 1, now_ms);
	} else {
		assert_true(find_change(follower->history, record->seq, &change));
		assert_int_equal(change.id, 0);
	}
	assert_int_equal(change.key, key);
	follower->keys[key] = (struct follower_key){.id = 0};
}

void follower_take(struct follower *follower, struct ary_bytes line, uint64_t now_ms)
{
	struct ary_buf scratch = {0};
	struct ary_record record;
	struct ary_error err;

	if (ary_record_decode(line, &scratch, &record, &err) != ARY_OK)
		fail_msg("%s: %.*s", err.text, (int)line.size, (const char *)line.data);
	follower->lines++;
	if (record.op == ARY_OP_PART) {
		take_part(follower, &record);
	} else {
		assert_true(record.seq > follower->order);
		if (record.op == ARY_OP_SET)
			take_set(follower, &record);
		else
			take_removal(follower, &record, now_ms);
		forget_parts(follower);
		follower->seq = record.seq;
		follower->order = record.seq;
	}
	ary_buf_release(&scratch);
}

void follower_reset(struct follower *follower)
{
	memset(follower->keys, 0, sizeof(follower->keys));
	follower->seq = 0;
	follower->resets++;
	follower_resume(follower);
}

static uint64_t present_id(struct follower_key key, uint64_t now_ms)
{
	return key.expires_ms != 0 && key.expires_ms <= now_ms ? 0 : key.id;
}

void follower_mark(struct follower *follower, uint64_t seq, uint64_t now_ms)
{
	char name[FOLLOWER_KEY_BYTES];

	assert_true(seq >= follower->order);
	for (unsigned i = 0; i < FOLLOWER_KEYS; i++) {
		if (!ary_bytes_start_with(ary_bytes_of(follower_key(i, name)),
					  ary_bytes_of(follower->prefix)))
			continue;
		uint64_t expected = present_id(state_at(follower->history, i, seq), now_ms);
		uint64_t got = present_id(follower->keys[i], now_ms);
		if (got != expected)
			fail_msg("%s has value %llu at seq %llu, not %llu", name,
				 (unsigned long long)got, (unsigned long long)seq,
				 (unsigned long long)expected);
	}
	follower->seq = seq;
	follower->order = seq;
	follower->marks++;
	forget_parts(follower);
}
