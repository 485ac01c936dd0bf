/* SPDX-License-Identifier: MIT */
#include "http/reply_cache.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/memory/pressure.h"
#include "base/number.h"
#include "env/thread.h"
#include "store/core/upload.h"

enum {
	/* The table has a slot for so many bytes of the size. */
	BYTES_PER_SLOT = 2048,
	SLOTS_MAX = 1 << 20,
	VALUE_DIVISOR = 8,
	READS_MIN = 2,
	/* A cached value counts no more reads, but a candidate does. So a value that has become hot
	 * need not wait for the counts of the others to age. */
	READS_MAX = 15,
	/* A head is at its variant modulo this number. */
	HEADS = 4,
	AGED_AT_ONCE_MAX = 16384,
};

struct ary_reply_cache_entry {
	LIST_ENTRY(ary_reply_cache_entry) in_slot;
	TAILQ_ENTRY(ary_reply_cache_entry) in_queue;
	struct ary_reply_cache *replies;
	_Atomic unsigned refs; /* one of the cache until the eviction, and one of each look-up */
	unsigned reads;
	struct ary_value value; /* points into `data` */
	/* The loop changes these without the lock, while it has a reference. */
	uint64_t bytes;
	struct ary_reply_cache_head heads[HEADS];
	uint8_t data[];
};

/* The entries whose seqs have the same low bits, and one candidate that is not cached yet. */
struct slot {
	LIST_HEAD(slot_entries, ary_reply_cache_entry) entries;
	uint32_t candidate; /* the low half of its seq */
	uint16_t candidate_reads;
	uint16_t epoch; /* when `candidate_reads` was last aged */
};

struct ary_reply_cache {
	LIST_ENTRY(ary_reply_cache) in_all;
	_Atomic uint64_t bytes;
	struct ary_mutex lock; /* guards all below, and the links and counts of the entries */
	uint64_t bytes_max;
	struct slot *slots;
	size_t slot_count; /* a power of two, or 0 */
	/* All entries. The first is the next one to be challenged, or aged. */
	TAILQ_HEAD(entry_queue, ary_reply_cache_entry) queue;
	size_t count;
	size_t unaged_count; /* how many are still to be aged in this epoch */
	uint16_t epoch;	     /* the time in half-lives; may wrap */
	uint64_t random;
};

static struct ary_mutex all_lock = ARY_MUTEX_INIT;
static LIST_HEAD(all_caches, ary_reply_cache) all = LIST_HEAD_INITIALIZER(all);

/* ---- Eviction ---- */

static void clear_head(struct ary_reply_cache_entry *entry, struct ary_reply_cache_head *head)
{
	if (head->made == NULL)
		return;
	MHD_destroy_response(head->made);
	entry->bytes -= head->bytes;
	entry->replies->bytes -= head->bytes;
	*head = (struct ary_reply_cache_head){0};
}

static void unref(struct ary_reply_cache_entry *entry)
{
	if (--entry->refs > 0)
		return;
	for (size_t i = 0; i < HEADS; i++)
		clear_head(entry, &entry->heads[i]);
	entry->replies->bytes -= entry->bytes;
	free(entry);
}

static void evict_locked(struct ary_reply_cache *replies, struct ary_reply_cache_entry *entry)
	ARY_REQUIRES(&replies->lock)
{
	LIST_REMOVE(entry, in_slot);
	TAILQ_REMOVE(&replies->queue, entry, in_queue);
	replies->count--;
	unref(entry);
}

static void requeue_locked(struct ary_reply_cache *replies, struct ary_reply_cache_entry *entry)
	ARY_REQUIRES(&replies->lock)
{
	TAILQ_REMOVE(&replies->queue, entry, in_queue);
	TAILQ_INSERT_TAIL(&replies->queue, entry, in_queue);
}

static void shrink_locked(struct ary_reply_cache *replies, uint64_t bytes_max)
	ARY_REQUIRES(&replies->lock)
{
	struct ary_reply_cache_entry *entry = TAILQ_FIRST(&replies->queue);

	replies->bytes_max = bytes_max;
	while (entry != NULL && replies->bytes > bytes_max) {
		struct ary_reply_cache_entry *next = TAILQ_NEXT(entry, in_queue);

		evict_locked(replies, entry);
		entry = next;
	}
}

/* Charges BYTES for a value with READS, and evicts values with fewer reads to make room. False: a
 * value has resisted. So does one that is being sent, because its eviction would free nothing. */
static bool charge_locked(struct ary_reply_cache *replies, uint64_t bytes, unsigned reads)
	ARY_REQUIRES(&replies->lock)
{
	struct ary_reply_cache_entry *victim = TAILQ_FIRST(&replies->queue);

	while (replies->bytes + bytes > replies->bytes_max) {
		if (victim == NULL)
			return false;
		if (victim->reads >= reads || victim->refs > 1) {
			requeue_locked(replies, victim);
			return false;
		}
		struct ary_reply_cache_entry *next = TAILQ_NEXT(victim, in_queue);

		evict_locked(replies, victim);
		victim = next;
	}
	replies->bytes += bytes;
	return true;
}

static bool charge(struct ary_reply_cache *replies, uint64_t bytes, unsigned reads)
{
	ary_mutex_lock(&replies->lock);
	bool is_charged = charge_locked(replies, bytes, reads);

	ary_mutex_unlock(&replies->lock);
	return is_charged;
}

/* Nothing is allocated under a cache's lock, so a claim of the loop itself may call this. */
static bool empty_all(void)
{
	struct ary_reply_cache *replies;
	bool had_values = false;

	ary_mutex_lock(&all_lock);
	LIST_FOREACH(replies, &all, in_all)
	{
		ary_mutex_lock(&replies->lock);
		had_values = had_values || replies->count > 0;
		shrink_locked(replies, 0);
		ary_mutex_unlock(&replies->lock);
	}
	ary_mutex_unlock(&all_lock);
	return had_values;
}

/* ---- The size ---- */

struct ary_reply_cache *ary_reply_cache_create(void)
{
	struct ary_reply_cache *replies = ARY_NEW(struct ary_reply_cache);

	ary_mutex_init(&replies->lock);
	TAILQ_INIT(&replies->queue);
	ary_mutex_lock(&all_lock);
	LIST_INSERT_HEAD(&all, replies, in_all);
	ary_mutex_unlock(&all_lock);
	ary_pressure_set_shrinker(empty_all);
	return replies;
}

/* Empties the cache, and gives it COUNT slots, or none if memory runs out. */
static void replace_table(struct ary_reply_cache *replies, size_t count)
{
	struct slot *slots = count > 0 ? ary_try_alloc_zeroed(count * sizeof(*slots)) : NULL;

	ary_mutex_lock(&replies->lock);
	shrink_locked(replies, 0);
	free(replies->slots);
	replies->bytes -= replies->slot_count * sizeof(*slots);
	replies->slots = slots;
	replies->slot_count = slots != NULL ? count : 0;
	replies->bytes += replies->slot_count * sizeof(*slots);
	ary_mutex_unlock(&replies->lock);
}

void ary_reply_cache_destroy(struct ary_reply_cache *replies)
{
	ary_mutex_lock(&all_lock);
	LIST_REMOVE(replies, in_all);
	ary_mutex_unlock(&all_lock);
	replace_table(replies, 0);
	ARY_CHECK(replies->bytes == 0);
	ary_mutex_release(&replies->lock);
	free(replies);
}

/* Halves the count of each entry once in each epoch, and frees the entries that reach 0. */
static void age_locked(struct ary_reply_cache *replies, uint64_t now_ms)
	ARY_REQUIRES(&replies->lock)
{
	uint16_t epoch = (uint16_t)(now_ms / ARY_REPLY_CACHE_HALF_LIFE_MS);

	if (epoch != replies->epoch || replies->unaged_count > replies->count)
		replies->unaged_count = replies->count;
	replies->epoch = epoch;
	for (size_t i = 0; i < AGED_AT_ONCE_MAX && replies->unaged_count > 0; i++) {
		struct ary_reply_cache_entry *entry = TAILQ_FIRST(&replies->queue);

		replies->unaged_count--;
		entry->reads /= 2;
		if (entry->reads == 0)
			evict_locked(replies, entry);
		else
			requeue_locked(replies, entry);
	}
}

void ary_reply_cache_fit(struct ary_reply_cache *replies, uint64_t bytes_max, uint64_t now_ms)
{
	size_t count = SLOTS_MAX;

	while (count > bytes_max / BYTES_PER_SLOT)
		count /= 2;
	if (count != replies->slot_count)
		replace_table(replies, count);
	ary_mutex_lock(&replies->lock);
	age_locked(replies, now_ms);
	shrink_locked(replies, bytes_max);
	ary_mutex_unlock(&replies->lock);
}

uint64_t ary_reply_cache_bytes(const struct ary_reply_cache *replies)
{
	return replies->bytes;
}

/* ---- Values ---- */

static struct slot *slot_of(const struct ary_reply_cache *replies, uint64_t seq)
{
	return &replies->slots[seq & (replies->slot_count - 1)];
}

static struct ary_reply_cache_entry *find_in(const struct slot *slot, uint64_t seq)
{
	struct ary_reply_cache_entry *entry = LIST_FIRST(&slot->entries);

	while (entry != NULL && entry->value.seq != seq)
		entry = LIST_NEXT(entry, in_slot);
	return entry;
}

/* Knuth's linear congruential generator. */
static bool toss_coin(struct ary_reply_cache *replies)
{
	replies->random = replies->random * UINT64_C(6364136223846793005) + 1;
	return replies->random >> 63 != 0;
}

/* Counts a read of the uncached value with SEQ, and returns its reads. A rival wears the candidate
 * of its slot down by chance, as in HeavyKeeper. Two values that are read in turns would otherwise
 * displace each other for ever. */
static unsigned count_miss(struct ary_reply_cache *replies, struct slot *slot, uint64_t seq)
{
	for (; slot->epoch != replies->epoch && slot->candidate_reads > 1; slot->epoch++)
		slot->candidate_reads /= 2;
	slot->epoch = replies->epoch;
	if (slot->candidate != (uint32_t)seq) {
		if (slot->candidate_reads > 0 && toss_coin(replies))
			slot->candidate_reads--;
		if (slot->candidate_reads > 0)
			return 1;
		slot->candidate = (uint32_t)seq;
	}
	if (slot->candidate_reads <= READS_MAX)
		slot->candidate_reads++;
	return slot->candidate_reads;
}

const struct ary_value *ary_reply_cache_find(struct ary_reply_cache *replies, uint64_t seq,
					     struct ary_reply_cache_lookup *lookup)
{
	ary_reply_cache_unref(lookup);
	if (replies->slot_count == 0)
		return NULL;
	ary_mutex_lock(&replies->lock);
	struct slot *slot = slot_of(replies, seq);
	struct ary_reply_cache_entry *entry = find_in(slot, seq);

	if (entry != NULL) {
		entry->refs++;
		entry->reads += entry->reads < READS_MAX;
	}
	*lookup = (struct ary_reply_cache_lookup){entry, seq,
						  entry != NULL ? entry->reads
								: count_miss(replies, slot, seq)};
	ary_mutex_unlock(&replies->lock);
	return entry != NULL ? &entry->value : NULL;
}

static uint64_t entry_bytes(const struct ary_value *value)
{
	return sizeof(struct ary_reply_cache_entry) + value->size + value->by.size +
	       ary_attributes_size(&value->attributes);
}

static void copy_value(struct ary_reply_cache_entry *entry, const struct ary_value *value)
{
	struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS + 2] = {&entry->value.value, &entry->value.by};
	uint8_t *end = entry->data;

	entry->value = (struct ary_value){.value = value->value,
					  .size = value->size,
					  .attributes = value->attributes,
					  .seq = value->seq,
					  .time_ms = value->time_ms,
					  .by = value->by};
	ary_attributes_texts(&entry->value.attributes, texts + 2);
	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		if (texts[i]->size > 0)
			memcpy(end, texts[i]->data, texts[i]->size);
		texts[i]->data = end;
		end += texts[i]->size;
	}
}

/* Charges BYTES for the value of LOOKUP if it is admitted. Another request may have cached the
 * value since the look-up. */
static bool admit(struct ary_reply_cache *replies, const struct ary_reply_cache_lookup *lookup,
		  uint64_t bytes)
{
	ary_mutex_lock(&replies->lock);
	bool is_admitted = replies->slot_count > 0 && bytes <= replies->bytes_max / VALUE_DIVISOR &&
			   find_in(slot_of(replies, lookup->seq), lookup->seq) == NULL &&
			   charge_locked(replies, bytes, lookup->reads);

	ary_mutex_unlock(&replies->lock);
	return is_admitted;
}

static void insert(struct ary_reply_cache *replies, struct ary_reply_cache_entry *entry)
{
	ary_mutex_lock(&replies->lock);
	struct slot *slot = slot_of(replies, entry->value.seq);

	slot->candidate_reads = 0;
	replies->count++;
	LIST_INSERT_HEAD(&slot->entries, entry, in_slot);
	TAILQ_INSERT_TAIL(&replies->queue, entry, in_queue);
	ary_mutex_unlock(&replies->lock);
}

void ary_reply_cache_offer(struct ary_reply_cache *replies,
			   const struct ary_reply_cache_lookup *lookup,
			   const struct ary_value *value)
{
	if (lookup->reads < READS_MIN || lookup->entry != NULL || lookup->seq != value->seq ||
	    ary_value_is_large(value))
		return;
	uint64_t bytes = entry_bytes(value);

	if (!admit(replies, lookup, bytes))
		return;
	struct ary_reply_cache_entry *entry = ary_try_alloc((size_t)bytes);

	if (entry == NULL) {
		replies->bytes -= bytes;
		return;
	}
	*entry = (struct ary_reply_cache_entry){
		.replies = replies,
		.refs = 1,
		.reads = (unsigned)ary_min_u64(lookup->reads, READS_MAX),
		.bytes = bytes,
	};
	copy_value(entry, value);
	insert(replies, entry);
}

const struct ary_value *ary_reply_cache_value(const struct ary_reply_cache_lookup *lookup,
					      uint64_t seq)
{
	return lookup->entry != NULL && lookup->seq == seq ? &lookup->entry->value : NULL;
}

void ary_reply_cache_unref(struct ary_reply_cache_lookup *lookup)
{
	if (lookup->entry == NULL)
		return;
	unref(lookup->entry);
	*lookup = (struct ary_reply_cache_lookup){0};
}

/* ---- Heads ---- */

struct MHD_Response *ary_reply_cache_find_head(const struct ary_reply_cache_lookup *lookup,
					       uint32_t variant)
{
	const struct ary_reply_cache_head *head = &lookup->entry->heads[variant % HEADS];

	return head->variant == variant ? head->made : NULL;
}

void ary_reply_cache_put_head(const struct ary_reply_cache_lookup *lookup,
			      struct ary_reply_cache_head head)
{
	struct ary_reply_cache_entry *entry = lookup->entry;
	struct ary_reply_cache_head *kept = &entry->heads[head.variant % HEADS];

	clear_head(entry, kept);
	if (head.bytes > ARY_REPLY_CACHE_HEAD_BYTES_MAX ||
	    !charge(entry->replies, head.bytes, lookup->reads)) {
		MHD_destroy_response(head.made);
		return;
	}
	entry->bytes += head.bytes;
	*kept = head;
}
