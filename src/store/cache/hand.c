/* SPDX-License-Identifier: MIT */
#include "store/cache/hand.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "change/restoring.h"
#include "log/lock_mark.h"
#include "store/core/state.h"
#include "store/placement/placement.h"

enum {
	WINDOWS = 32,
	/* The values of the last windows count as used, because they were just written. Otherwise a
	 * new value would be the first victim in a cache whose other values were all read. */
	YOUNG_WINDOWS = 4,
	SAMPLES_MAX = 1024,
	/* Laps without a victim, after which the hand ignores recent use. Otherwise readers
	 * that are faster than the hand could keep a full cache from taking writes. */
	POLITE_LAPS = 2,
};

/* A key of the current window. Its bytes are in `keys` of struct ary_hand. */
struct candidate {
	uint64_t seq;
	uint64_t record_bytes;
	size_t key_offset;
	size_t key_size;
};

struct ary_hand {
	struct ary_store *store;
	/* Window N has the seqs above bounds[N - 1], up to bounds[N]. "Window" 0 is the scan that
	 * takes samples of the seqs, to find these bounds. */
	unsigned window;
	uint64_t bounds[WINDOWS + 1];
	uint64_t samples[SAMPLES_MAX];
	size_t sample_count;
	uint64_t sample_stride; /* every so many keys, one is a sample */
	uint64_t sampled_keys;
	unsigned barren_laps; /* laps begun since the last victim */
	bool has_spared;      /* this lap has passed over a value because of its recent use */
	struct ary_buf after; /* the scan of the window goes on after this key */
	struct ary_scanned scanned;
	/* What the last step of the scan has found. The first `passed` are dealt with. */
	struct candidate candidates[ARY_SCAN_KEYS_MAX];
	size_t count;
	size_t passed;
	struct ary_buf keys;
};

struct ary_hand *ary_hand_create(struct ary_store *store)
{
	struct ary_hand *hand = ARY_NEW(struct ary_hand);
	hand->store = store;
	return hand;
}

void ary_hand_destroy(struct ary_hand *hand)
{
	ary_buf_release(&hand->after);
	ary_buf_release(&hand->scanned.last);
	ary_buf_release(&hand->keys);
	free(hand);
}

/* ---- Finding the keys of a window ---- */

static void begin_lap(struct ary_hand *hand)
{
	hand->bounds[WINDOWS] = atomic_load(&hand->store->counters.seq);
	hand->sample_stride = ary_index_count(hand->store->index) / SAMPLES_MAX + 1;
	hand->sample_count = 0;
	hand->barren_laps++;
	hand->has_spared = false;
}

static bool take_sample(void *context, struct ary_bytes key, uint64_t seq)
{
	struct ary_hand *hand = context;
	(void)key;
	if (seq <= hand->bounds[WINDOWS] && hand->sampled_keys++ % hand->sample_stride == 0 &&
	    hand->sample_count < SAMPLES_MAX)
		hand->samples[hand->sample_count++] = seq;
	return true;
}

static int compare_seqs(const void *left, const void *right)
{
	uint64_t a = *(const uint64_t *)left;
	uint64_t b = *(const uint64_t *)right;
	return (a > b) - (a < b);
}

static void find_bounds(struct ary_hand *hand)
{
	qsort(hand->samples, hand->sample_count, sizeof(hand->samples[0]), compare_seqs);
	for (size_t i = 1; i < WINDOWS; i++) {
		size_t below = hand->sample_count * i / WINDOWS;
		hand->bounds[i] = below > 0 ? hand->samples[below - 1] : 0;
	}
}

/* Without memory for KEY, the value stays until the next lap. */
static bool take_candidate(void *context, struct ary_bytes key, uint64_t seq)
{
	struct ary_hand *hand = context;
	if (seq > hand->bounds[hand->window - 1] && seq <= hand->bounds[hand->window] &&
	    ary_buf_append(&hand->keys, key))
		hand->candidates[hand->count++] = (struct candidate){
			.seq = seq,
			.record_bytes = hand->scanned.entry->location.size,
			.key_offset = hand->keys.size - key.size,
			.key_size = key.size,
		};
	return true;
}

/* Scans the next keys of the index. At its end, or without memory, goes to the next window. */
static void scan(struct ary_hand *hand)
{
	const struct ary_key_range range = {.from = ary_buf_view(&hand->after), .after = true};
	hand->count = hand->passed = hand->keys.size = 0;
	hand->scanned.keys = 0;
	enum ary_status status = ary_store_scan(hand->store, &range,
						hand->window == 0 ? take_sample : take_candidate,
						hand, &hand->scanned);
	hand->after.size = 0;
	if (status == ARY_OK && hand->scanned.is_cut &&
	    ary_buf_append(&hand->after, ary_buf_view(&hand->scanned.last)))
		return;
	if (hand->window == 0)
		find_bounds(hand);
	hand->window = (hand->window + 1) % (WINDOWS + 1);
}

/* ---- Choosing a victim ---- */

/* A value that cannot be read may be a lock, so it counts as one. */
static bool is_lock(struct ary_store *store, struct ary_bytes key)
{
	struct ary_value value;
	struct ary_error err;
	if (!ary_lock_mark_has_suffix(key))
		return false;
	if (ary_store_get(store, key, &value, &err) != ARY_OK)
		return true;
	bool is_marked = ary_lock_mark_is_set(key, value.attributes.meta);
	ary_value_release(&value);
	return is_marked;
}

static bool choose(struct ary_hand *hand, const struct candidate *candidate, struct ary_victim *out)
{
	struct ary_store *store = hand->store;
	const struct ary_bytes key = {hand->keys.data + candidate->key_offset, candidate->key_size};
	uint64_t part_bytes;
	if (ary_store_seq_of(store, key) != candidate->seq ||
	    ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) || ary_restoring_is_key(key) ||
	    ary_placements_check(store, key) != ARY_OK ||
	    !ary_parts_measure(&store->parts, candidate->seq, &part_bytes) || is_lock(store, key))
		return false;
	bool is_recent = candidate->seq > hand->bounds[WINDOWS - YOUNG_WINDOWS] ||
			 ary_index_swap_referenced(store->index, key, false);
	if (is_recent && hand->barren_laps <= POLITE_LAPS) {
		hand->has_spared = true;
		return false;
	}
	*out = (struct ary_victim){key, candidate->seq, candidate->record_bytes + part_bytes};
	return true;
}

enum ary_hand_result ary_hand_advance(struct ary_hand *hand, struct ary_victim *out)
{
	if (hand->passed < hand->count) {
		if (!choose(hand, &hand->candidates[hand->passed++], out))
			return ARY_HAND_SEARCHING;
		hand->barren_laps = 0;
		return ARY_HAND_FOUND;
	}
	if (hand->window == 0 && hand->after.size == 0) {
		if (hand->barren_laps > 0 && !hand->has_spared) {
			hand->barren_laps = 0;
			return ARY_HAND_EXHAUSTED;
		}
		begin_lap(hand);
	}
	scan(hand);
	return ARY_HAND_SEARCHING;
}
