/* SPDX-License-Identifier: MIT */
#include "store/expiry.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "store/append.h"
#include "store/group.h"

/* The place of an entry that is not in the heaps. */
#define NO_PLACE UINT32_MAX

/* About what malloc adds to an entry. */
enum { ENTRY_OVERHEAD_BYTES = 8 };

static struct ary_ending **heap_of(const struct ary_expiry *expiry, enum ary_clock clock)
{
	return (struct ary_ending **)(void *)expiry->heaps[clock].data;
}

static struct ary_ending **table_of(const struct ary_expiry *expiry)
{
	return (struct ary_ending **)(void *)expiry->table.data;
}

static size_t chain_count(const struct ary_expiry *expiry)
{
	return expiry->table.size / sizeof(struct ary_ending *);
}

static size_t heap_count(const struct ary_expiry *expiry)
{
	return expiry->heaps[ARY_CLOCK_STORE].size / sizeof(struct ary_ending *);
}

void ary_expiry_init(struct ary_expiry *expiry)
{
	*expiry = (struct ary_expiry){.count = 0};
	ary_mutex_init(&expiry->lock);
}

void ary_expiry_release(struct ary_expiry *expiry)
{
	for (size_t i = 0; i < chain_count(expiry); i++) {
		struct ary_ending *ending = table_of(expiry)[i];
		while (ending != NULL) {
			struct ary_ending *next = ending->next;
			free(ending);
			ending = next;
		}
	}
	for (enum ary_clock clock = 0; clock < ARY_CLOCKS; clock++)
		ary_buf_release(&expiry->heaps[clock]);
	ary_buf_release(&expiry->table);
	ary_mutex_release(&expiry->lock);
}

/* ---- The table: linear hashing, so that it grows by one chain at a time ---- */

static uint64_t hash_of(uint64_t seq)
{
	return seq * UINT64_C(0x9e3779b97f4a7c15) >> 16;
}

/* Returns the number of the chain that SEQ belongs to. The hash chooses one of `round` chains. If
 * that one does not exist yet, its entries are in the chain `round / 2` before it. */
static size_t chain_of(const struct ary_expiry *expiry, uint64_t seq)
{
	size_t chain = (size_t)hash_of(seq) & (expiry->round - 1);
	return chain < chain_count(expiry) ? chain : chain - expiry->round / 2;
}

/* Adds a chain, and moves the entries to it that belong there. The caller has reserved room. */
static void add_chain(struct ary_expiry *expiry)
{
	struct ary_ending **table = table_of(expiry);
	size_t added = chain_count(expiry);
	table[added] = NULL;
	expiry->table.size += sizeof(*table);
	if (added == expiry->round)
		expiry->round *= 2;
	if (added == 0) {
		expiry->round = 1;
		return;
	}
	struct ary_ending **at = &table[added - expiry->round / 2];
	while (*at != NULL) {
		struct ary_ending *ending = *at;
		if (chain_of(expiry, ending->seq) != added) {
			at = &ending->next;
			continue;
		}
		*at = ending->next;
		ending->next = table[added];
		table[added] = ending;
	}
}

/* Returns the link to the entry of SEQ, or the empty link at the end of its chain. The table has at
 * least one chain. */
static struct ary_ending **find(const struct ary_expiry *expiry, uint64_t seq)
{
	struct ary_ending **at = &table_of(expiry)[chain_of(expiry, seq)];
	while (*at != NULL && (*at)->seq != seq)
		at = &(*at)->next;
	return at;
}

/* ---- The heaps: both have the same entries ---- */

/* Returns the time of the entry at PLACE, by the clock of the heap. */
static uint64_t time_at(const struct ary_expiry *expiry, enum ary_clock clock, size_t place)
{
	return heap_of(expiry, clock)[place]->end.ms[clock];
}

static void put_at(struct ary_expiry *expiry, enum ary_clock clock, size_t place,
		   struct ary_ending *ending)
{
	heap_of(expiry, clock)[place] = ending;
	ending->places[clock] = (uint32_t)place;
}

/* Puts ENDING at PLACE, which is free, or nearer to the top. */
static void rise(struct ary_expiry *expiry, enum ary_clock clock, size_t place,
		 struct ary_ending *ending)
{
	while (place > 0 && time_at(expiry, clock, (place - 1) / 2) > ending->end.ms[clock]) {
		put_at(expiry, clock, place, heap_of(expiry, clock)[(place - 1) / 2]);
		place = (place - 1) / 2;
	}
	put_at(expiry, clock, place, ending);
}

/* Puts ENDING at PLACE, which is free, or further down. */
static void sink(struct ary_expiry *expiry, enum ary_clock clock, size_t place,
		 struct ary_ending *ending)
{
	size_t count = heap_count(expiry);
	for (;;) {
		size_t below = 2 * place + 1;
		if (below + 1 < count &&
		    time_at(expiry, clock, below + 1) < time_at(expiry, clock, below))
			below++;
		if (below >= count || time_at(expiry, clock, below) >= ending->end.ms[clock])
			break;
		put_at(expiry, clock, place, heap_of(expiry, clock)[below]);
		place = below;
	}
	put_at(expiry, clock, place, ending);
}

static void add_to_heaps(struct ary_expiry *expiry, struct ary_ending *ending)
{
	size_t count = heap_count(expiry);
	for (enum ary_clock clock = 0; clock < ARY_CLOCKS; clock++) {
		expiry->heaps[clock].size += sizeof(ending);
		rise(expiry, clock, count, ending);
	}
}

static void take_from_heaps(struct ary_expiry *expiry, struct ary_ending *ending)
{
	for (enum ary_clock clock = 0; clock < ARY_CLOCKS; clock++)
		expiry->heaps[clock].size -= sizeof(ending);
	for (enum ary_clock clock = 0; clock < ARY_CLOCKS; clock++) {
		size_t place = ending->places[clock];
		struct ary_ending *last = heap_of(expiry, clock)[heap_count(expiry)];
		ending->places[clock] = NO_PLACE;
		if (last == ending)
			continue;
		/* The last entry fills the gap. It may belong further up or further down. */
		if (place > 0 && time_at(expiry, clock, (place - 1) / 2) > last->end.ms[clock])
			rise(expiry, clock, place, last);
		else
			sink(expiry, clock, place, last);
	}
}

static bool is_in_heaps(const struct ary_ending *ending)
{
	return ending->places[ARY_CLOCK_STORE] != NO_PLACE;
}

/* ---- Entries ---- */

/* Reserves room for all entries, including those that are only made, and for one more. */
static bool reserve_locked(struct ary_expiry *expiry) ARY_REQUIRES(&expiry->lock)
{
	size_t all = (expiry->count + expiry->made + 1) * sizeof(struct ary_ending *);
	for (enum ary_clock clock = 0; clock < ARY_CLOCKS; clock++) {
		if (!ary_buf_reserve(&expiry->heaps[clock], all - expiry->heaps[clock].size))
			return false;
	}
	return expiry->count + expiry->made < NO_PLACE &&
	       (all <= expiry->table.size ||
		ary_buf_reserve(&expiry->table, all - expiry->table.size));
}

struct ary_ending *ary_expiry_make(struct ary_expiry *expiry, struct ary_bytes key,
				   struct ary_moment end)
{
	struct ary_ending *ending = ary_try_alloc(sizeof(*ending) + key.size);
	if (ending == NULL)
		return NULL;
	*ending = (struct ary_ending){.end = end,
				      .places = {NO_PLACE, NO_PLACE},
				      .key_size = (uint32_t)key.size};
	memcpy(ending->key, key.data, key.size);
	ary_mutex_lock(&expiry->lock);
	bool reserved = reserve_locked(expiry);
	expiry->made += reserved;
	ary_mutex_unlock(&expiry->lock);
	if (reserved)
		return ending;
	free(ending);
	return NULL;
}

void ary_expiry_forget(struct ary_expiry *expiry, struct ary_ending *ending)
{
	if (ending == NULL)
		return;
	ary_mutex_lock(&expiry->lock);
	expiry->made--;
	ary_mutex_unlock(&expiry->lock);
	free(ending);
}

void ary_expiry_add(struct ary_expiry *expiry, struct ary_ending *ending, uint64_t seq)
{
	ary_mutex_lock(&expiry->lock);
	expiry->made--;
	expiry->count++;
	expiry->key_bytes += ending->key_size;
	if (chain_count(expiry) < expiry->count)
		add_chain(expiry);
	ending->seq = seq;
	struct ary_ending **at = find(expiry, seq);
	ARY_CHECK(*at == NULL);
	ending->next = NULL;
	*at = ending;
	add_to_heaps(expiry, ending);
	ary_mutex_unlock(&expiry->lock);
}

void ary_expiry_remove(struct ary_expiry *expiry, uint64_t seq)
{
	ary_mutex_lock(&expiry->lock);
	ARY_CHECK(expiry->count > 0);
	struct ary_ending **at = find(expiry, seq);
	struct ary_ending *ending = *at;
	ARY_CHECK(ending != NULL);
	*at = ending->next;
	if (is_in_heaps(ending))
		take_from_heaps(expiry, ending);
	expiry->count--;
	expiry->key_bytes -= ending->key_size;
	ary_mutex_unlock(&expiry->lock);
	free(ending);
}

void ary_expiry_rebase(struct ary_expiry *expiry, uint64_t seq, struct ary_moment now)
{
	ary_mutex_lock(&expiry->lock);
	for (size_t place = 0; place < heap_count(expiry); place++) {
		struct ary_ending *ending = heap_of(expiry, ARY_CLOCK_STEADY)[place];
		uint64_t end_ms =
			ary_max_u64(ending->end.ms[ARY_CLOCK_STORE], now.ms[ARY_CLOCK_STORE]);
		if (ending->seq <= seq)
			ending->end.ms[ARY_CLOCK_STEADY] = now.ms[ARY_CLOCK_STEADY] +
							   (end_ms - now.ms[ARY_CLOCK_STORE]);
		/* The entries before it are a heap again. */
		rise(expiry, ARY_CLOCK_STEADY, place, ending);
	}
	ary_mutex_unlock(&expiry->lock);
}

/* Whether MOMENT has come, by any clock. */
static bool has_come(struct ary_moment moment, struct ary_moment now)
{
	return moment.ms[ARY_CLOCK_STORE] <= now.ms[ARY_CLOCK_STORE] ||
	       moment.ms[ARY_CLOCK_STEADY] <= now.ms[ARY_CLOCK_STEADY];
}

/* ENDING has expired. From now on it has, whatever the clocks say. */
static void settle(struct ary_expiry *expiry, struct ary_ending *ending)
{
	ending->end.ms[ARY_CLOCK_STORE] = 0;
	if (is_in_heaps(ending))
		rise(expiry, ARY_CLOCK_STORE, ending->places[ARY_CLOCK_STORE], ending);
}

enum ary_end ary_expiry_judge(struct ary_expiry *expiry, uint64_t seq, struct ary_moment now)
{
	enum ary_end end = ARY_END_AHEAD;
	ary_mutex_lock(&expiry->lock);
	struct ary_ending *ending = expiry->count > 0 ? *find(expiry, seq) : NULL;
	if (ending == NULL) {
		end = ARY_END_GONE;
	} else if (has_come(ending->end, now)) {
		end = ARY_END_EXPIRED;
		settle(expiry, ending);
	}
	ary_mutex_unlock(&expiry->lock);
	return end;
}

uint64_t ary_expiry_when_ms(struct ary_expiry *expiry, uint64_t seq)
{
	ary_mutex_lock(&expiry->lock);
	const struct ary_ending *ending = expiry->count > 0 ? *find(expiry, seq) : NULL;
	/* One that has settled has expired at any time. */
	uint64_t when_ms = ending != NULL ? ary_max_u64(ending->end.ms[ARY_CLOCK_STORE], 1) : 0;
	ary_mutex_unlock(&expiry->lock);
	return when_ms;
}

static struct ary_moment next_locked(const struct ary_expiry *expiry) ARY_REQUIRES(&expiry->lock)
{
	struct ary_moment next = {{UINT64_MAX, UINT64_MAX}};
	for (enum ary_clock clock = 0; heap_count(expiry) > 0 && clock < ARY_CLOCKS; clock++)
		next.ms[clock] = time_at(expiry, clock, 0);
	return next;
}

struct ary_moment ary_expiry_next(struct ary_expiry *expiry)
{
	ary_mutex_lock(&expiry->lock);
	struct ary_moment next = next_locked(expiry);
	ary_mutex_unlock(&expiry->lock);
	return next;
}

struct ary_ending *ary_expiry_take(struct ary_expiry *expiry, struct ary_moment now)
{
	struct ary_ending *ending = NULL;
	ary_mutex_lock(&expiry->lock);
	struct ary_moment next = next_locked(expiry);
	for (enum ary_clock clock = 0; ending == NULL && clock < ARY_CLOCKS; clock++) {
		if (heap_count(expiry) > 0 && next.ms[clock] <= now.ms[clock])
			ending = heap_of(expiry, clock)[0];
	}
	if (ending != NULL)
		take_from_heaps(expiry, ending);
	ary_mutex_unlock(&expiry->lock);
	return ending;
}

void ary_expiry_put_back(struct ary_expiry *expiry, struct ary_ending *ending)
{
	ary_mutex_lock(&expiry->lock);
	add_to_heaps(expiry, ending);
	ary_mutex_unlock(&expiry->lock);
}

struct ary_bytes ary_ending_key(const struct ary_ending *ending)
{
	return (struct ary_bytes){ending->key, ending->key_size};
}

uint64_t ary_expiry_count(struct ary_expiry *expiry)
{
	ary_mutex_lock(&expiry->lock);
	uint64_t count = expiry->count;
	ary_mutex_unlock(&expiry->lock);
	return count;
}

/* Returns how many entries were taken because their Expire records are being written. */
static size_t count_taken(const struct ary_expiry *expiry)
{
	return expiry->count - heap_count(expiry);
}

bool ary_expiry_has_expired(struct ary_expiry *expiry, struct ary_moment now)
{
	ary_mutex_lock(&expiry->lock);
	bool has_expired = count_taken(expiry) > 0 || has_come(next_locked(expiry), now);
	ary_mutex_unlock(&expiry->lock);
	return has_expired;
}

/* Returns the place of the heap after PLACE that is not below it, in the order of a tree: that of
 * the next sibling, or of the next one of a parent. 0: there is none. */
static size_t place_beside(size_t place)
{
	while (place > 0 && place % 2 == 0)
		place = (place - 1) / 2;
	return place == 0 ? 0 : place + 1;
}

/* Returns how many entries have expired by CLOCK, and by none before it. */
static uint64_t count_expired_by(const struct ary_expiry *expiry, enum ary_clock clock,
				 struct ary_moment now)
{
	uint64_t count = 0;
	size_t place = 0;
	do {
		/* What is below an entry expires later. */
		bool has_expired = place < heap_count(expiry) &&
				   time_at(expiry, clock, place) <= now.ms[clock];
		count += has_expired && (clock == ARY_CLOCK_STORE ||
					 heap_of(expiry, clock)[place]->end.ms[ARY_CLOCK_STORE] >
						 now.ms[ARY_CLOCK_STORE]);
		place = has_expired ? 2 * place + 1 : place_beside(place);
	} while (place > 0);
	return count;
}

uint64_t ary_expiry_count_expired(struct ary_expiry *expiry, struct ary_moment now)
{
	ary_mutex_lock(&expiry->lock);
	uint64_t count = count_taken(expiry) + count_expired_by(expiry, ARY_CLOCK_STORE, now) +
			 count_expired_by(expiry, ARY_CLOCK_STEADY, now);
	ary_mutex_unlock(&expiry->lock);
	return count;
}

uint64_t ary_expiry_memory_bytes(struct ary_expiry *expiry)
{
	ary_mutex_lock(&expiry->lock);
	uint64_t bytes = expiry->heaps[ARY_CLOCK_STORE].capacity +
			 expiry->heaps[ARY_CLOCK_STEADY].capacity + expiry->table.capacity +
			 expiry->key_bytes +
			 expiry->count * (sizeof(struct ary_ending) + ENTRY_OVERHEAD_BYTES);
	ary_mutex_unlock(&expiry->lock);
	return bytes;
}

enum ary_end ary_expiry_judge_entry(struct ary_store *store, const struct ary_entry *entry)
{
	if (!entry->ends)
		return ARY_END_AHEAD;
	/* The caller found ENTRY before this reads the time. The other way round the time could be
	 * that of an earlier record, and say nothing about a value that was written since. */
	if (!ary_clock_is_guessed(store))
		return ary_expiry_judge(&store->expiry, entry->seq, ary_clock_now(store));
	uint64_t when_ms = ary_expiry_when_ms(&store->expiry, entry->seq);
	if (when_ms == 0)
		return ARY_END_GONE;
	return when_ms <= ary_clock_now_ms(store) ? ARY_END_EXPIRED : ARY_END_AHEAD;
}

/* ---- Expire records ---- */

/* After a failure, Expire records are tried again this much later. */
static const uint64_t RETRY_NS = 1000000000;

/* If no write comes, Expire records wait this long for others, because each group costs a sync. */
static const uint64_t GATHER_NS = 100000000;

/* The commit thread looks at the clock at least this often, because somebody may set it. */
static const uint64_t LOOK_MS = 1000;

/* Adds the Expire record of ENDING. False: out of memory. */
static bool append_record(struct ary_store *store, struct ary_append *append,
			  const struct ary_ending *ending)
{
	struct ary_record record = {
		.op = ARY_OP_EXPIRE,
		.key = ary_ending_key(ending),
		.prev = ending->seq,
	};
	return ary_append_line(store, append, &record) == ARY_OK;
}

void ary_expiry_append(struct ary_store *store, struct ary_append *append)
{
	struct ary_committer *committer = &store->committer;
	committer->ended_count = 0;
	if (store->options.leave_ended)
		return;
	/* This comes first: if no value expires, the clock need not be read. */
	if (ary_expiry_count(&store->expiry) == 0) {
		committer->expire_due_ns = 0;
		return;
	}
	uint64_t steady_ns = ary_monotonic_ns(store->options.env);
	const struct ary_moment now = {{append->time_ms, steady_ns / 1000000}};
	if (steady_ns < committer->expire_retry_ns && ary_expiry_has_expired(&store->expiry, now))
		return;
	while (committer->ended_count < ARY_GROUP_ENDED_MAX) {
		struct ary_ending *ending = ary_expiry_take(&store->expiry, now);
		if (ending == NULL) {
			/* None is left. The next value to expire waits for others again. */
			committer->expire_due_ns = 0;
			return;
		}
		if (!append_record(store, append, ending)) {
			ary_expiry_put_back(&store->expiry, ending);
			return;
		}
		committer->ended[committer->ended_count++] = ending;
	}
}

void ary_expiry_stored(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	for (size_t i = 0; i < committer->ended_count; i++)
		ary_group_remove_key(store, ary_ending_key(committer->ended[i]));
	atomic_fetch_add(&store->counters.expired, committer->ended_count);
	committer->ended_count = 0;
}

static void set_retry(struct ary_store *store)
{
	store->committer.expire_retry_ns = ary_monotonic_ns(store->options.env) + RETRY_NS;
}

bool ary_expiry_failed(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	size_t count = committer->ended_count;
	for (size_t i = 0; i < count; i++)
		ary_expiry_put_back(&store->expiry, committer->ended[i]);
	committer->ended_count = 0;
	if (count > 0)
		set_retry(store);
	return count > 0;
}

void ary_expiry_rest(struct ary_store *store)
{
	if (ary_expiry_has_expired(&store->expiry, ary_clock_now(store)))
		set_retry(store);
}

/* A value has expired. Returns for how long its Expire record waits for others. This goes by the
 * monotonic clock, because the store's time may stand still. */
static uint64_t gather_ms(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	if (committer->expire_due_ns == 0)
		committer->expire_due_ns = now_ns + GATHER_NS;
	uint64_t due_ns = ary_max_u64(committer->expire_due_ns, committer->expire_retry_ns);
	return now_ns < due_ns ? 1 + (due_ns - now_ns) / 1000000 : 0;
}

uint64_t ary_expiry_wait_ms(struct ary_store *store)
{
	struct ary_moment next = ary_expiry_next(&store->expiry);
	if (store->options.leave_ended || atomic_load(&store->read_only) ||
	    !ary_order_may_write(store))
		return UINT64_MAX;
	if (next.ms[ARY_CLOCK_STORE] == UINT64_MAX) {
		store->committer.expire_due_ns = 0;
		return UINT64_MAX;
	}
	struct ary_moment now = ary_clock_now(store);
	if (has_come(next, now))
		return gather_ms(store);
	store->committer.expire_due_ns = 0;
	/* The machine's clock may be far behind the store's time, or may have just passed the
	 * end. */
	uint64_t own_ms = ary_clock_own_ms(store);
	uint64_t wait_ms = next.ms[ARY_CLOCK_STEADY] - now.ms[ARY_CLOCK_STEADY];
	if (next.ms[ARY_CLOCK_STORE] <= own_ms)
		return 0;
	return ary_min_u64(ary_min_u64(next.ms[ARY_CLOCK_STORE] - own_ms, wait_ms), LOOK_MS);
}
