/* SPDX-License-Identifier: MIT */
#include "store/commit/key_memory.h"

#include <inttypes.h>
#include <string.h>

#include "base/diag.h"
#include "base/memory/activity.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "base/memory/shortage.h"
#include "base/number.h"
#include "change/restoring.h"
#include "env/pages.h"
#include "index/expiry_queue.h"
#include "log/lock_mark.h"
#include "log/placement_map.h"
#include "store/core/state.h"

enum {
	/* What a key is taken to cost beyond its bytes, until its group is applied. */
	ENTRY_BYTES = 48,
	/* The caps follow the index in steps of this size. */
	STEP_BYTES = 256 * 1024,
};

#define SIZES "keys_bytes=%" PRIu64 " keys_bytes_max=%" PRIu64
#define REMEDY "delete keys, move some to another shard, or raise the memory limit"
#define PRESSED_REMEDY "other programs use the memory; stop some, add memory, or delete keys"

static void warn_of_excess(const struct ary_key_memory *memory, uint64_t bytes)
{
	ary_diag(ARY_DIAG_WARN, "memory_exceeded", SIZES " hint=\"%s\"", bytes, memory->bytes_max,
		 "this node may be killed for lack of memory; give it as much as its "
		 "leader has, or as the store had before, or delete keys");
}

void ary_key_memory_init(struct ary_store *store)
{
	struct ary_key_memory *memory = &store->key_memory;

	memory->limit_bytes = ary_memory_limit();
	memory->bytes_max = ary_budgets_keys_bytes(memory->limit_bytes);
	memory->margin_bytes = ary_budgets_margin_bytes(memory->limit_bytes);
	ary_index_confine(store->index, memory->bytes_max + memory->margin_bytes,
			  memory->margin_bytes);
}

/* Keys that exceed a lowered limit keep their margins on top. */
static void follow_limit(struct ary_store *store)
{
	struct ary_key_memory *memory = &store->key_memory;

	if (memory->limit_bytes == ary_memory_limit())
		return;
	ary_key_memory_init(store);
	memory->is_full |= memory->excess_bytes > 0;
	memory->excess_bytes = ary_less_u64(atomic_load(&memory->bytes), memory->bytes_max);
	if (memory->excess_bytes > 2 * memory->margin_bytes)
		warn_of_excess(memory, atomic_load(&memory->bytes));
}

uint64_t ary_key_memory_max(struct ary_store *store)
{
	uint64_t limit_bytes = ary_memory_limit(), bytes = atomic_load(&store->key_memory.bytes);
	uint64_t max = ary_budgets_keys_bytes(limit_bytes), ceiling = ary_memory_keys_ceiling();

	if (limit_bytes == 0)
		return 0;
	/* A distant ceiling changes with each sample, and says nothing yet. */
	return ceiling < bytes + bytes / 4 ? ary_min_u64(ary_max_u64(ceiling, bytes), max) : max;
}

/* ---- Measuring ---- */

/* Logs each shortage once. It ends well below where it began, so that turnover logs nothing. */
static void report_change(struct ary_key_memory *memory, uint64_t bytes)
{
	if (memory->excess_bytes == 0 && bytes > memory->bytes_max + 2 * memory->margin_bytes) {
		memory->excess_bytes = bytes - memory->bytes_max;
		warn_of_excess(memory, bytes);
	} else if ((memory->is_full || memory->excess_bytes > 0) &&
		   bytes + memory->margin_bytes <
			   ary_min_u64(memory->bytes_max, ary_memory_keys_ceiling())) {
		memory->is_full = false;
		memory->excess_bytes = 0;
		ary_diag(ARY_DIAG_INFO, "memory_has_room", SIZES, bytes, memory->bytes_max);
	}
}

void ary_key_memory_update(struct ary_store *store)
{
	struct ary_key_memory *memory = &store->key_memory;

	ary_activity_note();
	follow_limit(store);
	ary_index_reclaim(store->index);
	const struct ary_index_usage usage = ary_index_usage(store->index);
	uint64_t part_bytes = atomic_load(&store->parts.memory_bytes);
	uint64_t held_bytes = usage.held_bytes + part_bytes;

	atomic_store_explicit(&memory->bytes, usage.needed_bytes + part_bytes,
			      memory_order_relaxed);
	report_change(memory, usage.needed_bytes + part_bytes);
	if (held_bytes + STEP_BYTES > memory->capped_bytes &&
	    held_bytes < memory->capped_bytes + STEP_BYTES)
		return;
	bool has_grown = held_bytes > memory->capped_bytes;

	memory->capped_bytes = held_bytes;
	if (ary_memory_set_index_bytes(held_bytes))
		ary_pages_retain_freed(ary_memory_cap(ARY_MEMORY_FREED));
	if (has_grown)
		ary_pressure_await_clients();
}

/* ---- Refusing ---- */

/* What a write or a batch adds to the memory of the keys. */
struct growth {
	uint64_t bytes;
	int64_t keys; /* without locks */
	bool has_lock;
};

static bool has_ttl(const struct ary_write *write)
{
	return write->ttl_ms != 0 || write->attributes.expires_ms != 0;
}

/* Returns what SET needs beyond the value that it replaces. The parts of an upload are counted as
 * they are stored, so a value that becomes large only has to be within the bound. */
static uint64_t growth_of_overwrite(struct ary_store *store, const struct ary_write *set)
{
	struct ary_entry old = {.has_ttl = false};
	uint64_t part_bytes = 0;

	if (!has_ttl(set) && set->upload == NULL)
		return 0;
	(void)ary_index_get_unlocked(store->index, set->key, set->key_hash, &old);
	if (has_ttl(set) && !old.has_ttl)
		return ARY_EXPIRY_TIMER_BYTES;
	return set->upload != NULL && ary_parts_measure(&store->parts, old.seq, &part_bytes) &&
	       part_bytes == 0;
}

static void add_growth(struct ary_store *store, const struct ary_write *write, struct growth *sum)
{
	if (write->op == ARY_WRITE_REMOVE)
		sum->keys -= write->replaced;
	if (write->op != ARY_WRITE_SET)
		return;
	if (write->replaced) {
		sum->bytes += growth_of_overwrite(store, write);
		return;
	}
	sum->bytes += write->key.size + ENTRY_BYTES + (has_ttl(write) ? ARY_EXPIRY_TIMER_BYTES : 0);
	if (write->attributes.meta.size > 0 &&
	    ary_lock_mark_is_set(write->key, write->attributes.meta))
		sum->has_lock = true;
	else
		sum->keys++;
}

/* Whether WRITE brings a key back: as a line of a restore, or of an undo plan, which has a
 * precondition. */
static bool is_recovery(const struct ary_store *store, const struct ary_write *write)
{
	return write->may_restore &&
	       (write->if_none_match.kind == ARY_MATCH_ANY || atomic_load(&store->is_restoring));
}

/* New keys may go up to `max_bytes`. The keys had `excess_bytes` more when that bound came. */
struct bound {
	uint64_t max_bytes;
	uint64_t margin_bytes;
	uint64_t excess_bytes;
};

/* Returns up to which size FIRST may go. Half of the margin is for TTLs and renames, and locks also
 * have the other half. A store with an excess has its margin on top. A recovery must bring all of
 * the margin back, into an index that may be less dense. */
static uint64_t bound_of(const struct ary_store *store, const struct ary_write *first,
			 const struct growth *growth, struct bound bound)
{
	uint64_t bytes = bound.margin_bytes;

	if (growth->keys > 0)
		return bound.max_bytes + (is_recovery(store, first) ? bytes + bytes / 2 : 0);
	return bound.max_bytes + bound.excess_bytes + (growth->has_lock ? bytes : bytes / 2);
}

/* There is only one placement map and one restore flag, so they always fit. */
static bool is_exempt(const struct ary_write *first)
{
	return !first->is_batch && (ary_restoring_is_key(first->key) ||
				    ary_bytes_equal(first->key, ary_bytes_of(ARY_PLACEMENT_KEY)));
}

static enum ary_status refuse(struct ary_key_memory *memory, struct ary_write *first, uint64_t max,
			      const char *remedy)
{
	if (!memory->is_full)
		ary_diag(ARY_DIAG_WARN, "memory_full", SIZES " hint=\"new keys are refused; %s\"",
			 atomic_load(&memory->bytes), max, remedy);
	memory->is_full = true;
	ary_shortage_note(ARY_SHORTAGE_KEY);
	return ary_fail(&first->error, ARY_MEMORY_FULL, "%s; %s", ary_status_text(ARY_MEMORY_FULL),
			remedy);
}

/* Returns the bound for a ceiling that can fall below the keys at any time. A write would take the
 * keys to BYTES. *SINCE_BYTES is their size when the ceiling began to matter; 0: it does not. */
static struct bound follow_ceiling(const struct ary_key_memory *memory, struct bound ceiling,
				   uint64_t bytes, uint64_t *since_bytes)
{
	uint64_t held_bytes = atomic_load(&memory->bytes);

	/* Keys that are beyond all margins have grown under another leader. */
	if (bytes <= ceiling.max_bytes)
		*since_bytes = 0;
	else if (*since_bytes == 0 || held_bytes > ary_max_u64(*since_bytes, ceiling.max_bytes) +
							   2 * ceiling.margin_bytes)
		*since_bytes = held_bytes;
	ceiling.excess_bytes = ary_less_u64(*since_bytes, ceiling.max_bytes);
	return ceiling;
}

static bool exceeds(const struct ary_store *store, const struct ary_write *first,
		    const struct growth *growth, uint64_t bytes, struct bound bound)
{
	return bytes > bound.max_bytes && !is_exempt(first) &&
	       bytes > bound_of(store, first, growth, bound);
}

/* Checks FIRST, whose GROWTH would take the keys to BYTES, against this node's limit, and against
 * what other programs leave. */
static enum ary_status check_own(struct ary_store *store, struct ary_write *first,
				 const struct growth *growth, uint64_t bytes)
{
	struct ary_key_memory *memory = &store->key_memory;
	struct bound bound = {memory->bytes_max, memory->margin_bytes, memory->excess_bytes};

	if (store->cache == NULL && exceeds(store, first, growth, bytes, bound))
		return refuse(memory, first, bound.max_bytes, REMEDY);
	bound.max_bytes = ary_memory_keys_ceiling();
	bound = follow_ceiling(memory, bound, bytes, &memory->pressed_bytes);
	return exceeds(store, first, growth, bytes, bound)
		       ? refuse(memory, first, bound.max_bytes, PRESSED_REMEDY)
		       : ARY_OK;
}

/* As check_own, for the quorum. All nodes have the same keys, so this node's size serves. */
static enum ary_status check_quorum(struct ary_store *store, struct ary_write *first,
				    const struct growth *growth, uint64_t bytes)
{
	struct ary_key_memory *memory = &store->key_memory;
	const struct ary_quorum_room *quorum = &store->committer.quorum;
	struct bound bound = {quorum->keys_bytes_max, quorum->margin_bytes, 0};

	bound = follow_ceiling(memory, bound, bytes, &memory->outgrown_bytes);
	if (!exceeds(store, first, growth, bytes, bound))
		return ARY_OK;
	ary_shortage_note(ARY_SHORTAGE_KEY);
	return ary_fail(&first->error, ARY_MEMORY_FULL, "%s; " REMEDY,
			ary_status_text(ARY_MEMORY_FULL));
}

enum ary_status ary_key_memory_take(struct ary_store *store, struct ary_append *append,
				    struct ary_write *first)
{
	struct ary_key_memory *memory = &store->key_memory;
	struct growth growth = {0};

	/* The deletes of an undo make room for its Sets, also within one group. */
	if (first->op == ARY_WRITE_REMOVE && first->replaced && !first->is_batch)
		append->freed_key_bytes += first->key.size + ENTRY_BYTES;
	for (const struct ary_write *write = first; write != NULL; write = write->batch_next)
		add_growth(store, write, &growth);
	if (growth.bytes == 0)
		return ARY_OK;
	uint64_t bytes = ary_less_u64(atomic_load(&memory->bytes), append->freed_key_bytes) +
			 append->key_bytes + growth.bytes;

	follow_limit(store);
	bool is_own = check_own(store, first, &growth, bytes) != ARY_OK;

	if (is_own || check_quorum(store, first, &growth, bytes) != ARY_OK)
		return ary_replicator_explain_refusal(
			store, (struct ary_room_need){ARY_ROOM_FOR_KEYS, .keys_bytes = bytes},
			is_own, &first->error);
	append->key_bytes += growth.bytes;
	return ARY_OK;
}

/* ---- Following ---- */

/* Keys that are beyond the fatal size when it comes keep a margin on top. Otherwise one lock would
 * keep all later deletes from this node. */
static uint64_t fatal_bytes(struct ary_key_memory *memory)
{
	uint64_t limit_bytes = ary_memory_kernel_limit(), bytes = atomic_load(&memory->bytes);
	uint64_t max = ary_budgets_fatal_bytes(limit_bytes);

	if (memory->fatal_bytes == 0 || memory->fatal_limit_bytes != limit_bytes)
		memory->fatal_bytes = bytes > max ? bytes + ary_budgets_margin_bytes(limit_bytes)
						  : max;
	memory->fatal_limit_bytes = limit_bytes;
	return memory->fatal_bytes;
}

/* Returns about how much memory RECORD adds; negative: it frees memory. */
static int64_t growth_of_entry(struct ary_store *store, const struct ary_record *record)
{
	struct ary_entry old = {.has_ttl = false};
	int64_t bytes = (int64_t)record->key.size + ENTRY_BYTES;

	if (record->op != ARY_OP_SET && record->op != ARY_OP_RM && record->op != ARY_OP_EXPIRE)
		return 0;
	bool exists = ary_index_get_unlocked(store->index, record->key,
					     ary_index_hash(store->index, record->key), &old);
	if (record->op != ARY_OP_SET)
		return exists ? -bytes : 0;
	bool adds_timer = record->attributes.expires_ms != 0 && !old.has_ttl;
	return (exists ? 0 : bytes) + (adds_timer ? ARY_EXPIRY_TIMER_BYTES : 0);
}

/* Returns the most that the keys have grown at any entry of LINES, which are valid. */
static uint64_t growth_of_entries(struct ary_store *store, struct ary_bytes lines)
{
	struct ary_buf scratch = {0};
	int64_t bytes = 0, peak_bytes = 0;

	while (lines.size > 0) {
		const uint8_t *end = memchr(lines.data, '\n', lines.size);
		size_t size = end != NULL ? (size_t)(end - lines.data) + 1 : lines.size;
		struct ary_record record;

		if (ary_record_decode_head((struct ary_bytes){lines.data, size}, &scratch, &record,
					   NULL) == ARY_OK)
			bytes += growth_of_entry(store, &record);
		else
			bytes += (int64_t)size;
		peak_bytes = bytes > peak_bytes ? bytes : peak_bytes;
		lines = (struct ary_bytes){lines.data + size, lines.size - size};
	}
	ary_buf_release(&scratch);
	return (uint64_t)peak_bytes;
}

/* An entry adds less memory than its line has bytes. So only a follower near the fatal size decodes
 * the entries. */
bool ary_key_memory_admit_entries(struct ary_store *store, struct ary_bytes lines,
				  uint64_t unapplied_bytes)
{
	struct ary_key_memory *memory = &store->key_memory;
	uint64_t room_bytes =
		ary_less_u64(fatal_bytes(memory), atomic_load(&memory->bytes) + unapplied_bytes);
	uint64_t bytes = lines.size <= room_bytes ? 0 : growth_of_entries(store, lines);

	memory->refused_bytes = bytes > room_bytes ? bytes : 0;
	return memory->refused_bytes == 0;
}

void ary_key_memory_measure_room(struct ary_store *store, struct ary_room *room)
{
	struct ary_key_memory *memory = &store->key_memory;

	follow_limit(store);
	room->keys_bytes = atomic_load(&memory->bytes);
	room->keys_bytes_max = ary_min_u64(memory->bytes_max, ary_memory_keys_ceiling());
	room->margin_bytes = memory->margin_bytes;
	room->keys_bytes_fatal = fatal_bytes(memory);
	if (!atomic_load(&store->is_follower))
		memory->refused_bytes = 0;
	if (memory->refused_bytes > ary_less_u64(room->keys_bytes_fatal, room->keys_bytes))
		room->stop = ARY_ROOM_STOP_MEMORY;
}
