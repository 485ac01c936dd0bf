/* SPDX-License-Identifier: MIT */
#include "store/core/segment_table.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"

void ary_logs_init(struct ary_logs *logs)
{
	memset(logs, 0, sizeof(*logs));
	ary_rwlock_init(&logs->lock);
}

static void release_log(struct ary_log *log)
{
	ary_segment_unref(log->segment);
	free(log);
}

void ary_logs_release(struct ary_logs *logs)
{
	for (size_t i = 0; i < logs->slot_count; i++) {
		if (logs->by_slot[i] != NULL)
			release_log(logs->by_slot[i]);
	}
	free(logs->ordered);
	free(logs->by_slot);
	ary_rwlock_release(&logs->lock);
}

uint32_t ary_logs_slot(struct ary_logs *logs)
{
	return atomic_fetch_add(&logs->slot_next, 1);
}

/* Makes room for COUNT pointers in *ARRAY. The program itself decides how many logs there are, so
 * this aborts if memory is out. */
static void grow(struct ary_log ***array, size_t *capacity, size_t count)
{
	if (count <= *capacity)
		return;
	size_t wanted = *capacity == 0 ? 16 : *capacity * 2;
	while (wanted < count)
		wanted *= 2;
	struct ary_log **bigger = ary_alloc(wanted * sizeof(*bigger));
	if (*capacity > 0)
		memcpy(bigger, *array, *capacity * sizeof(*bigger));
	free(*array);
	*array = bigger;
	*capacity = wanted;
}

static void set_slot_locked(struct ary_logs *logs, struct ary_log *log)
{
	size_t slot = ary_segment_slot(log->segment);
	grow(&logs->by_slot, &logs->slot_capacity, slot + 1);
	if (logs->slot_count < slot + 1)
		logs->slot_count = slot + 1;
	logs->by_slot[slot] = log;
}

struct ary_log *ary_logs_append(struct ary_logs *logs, struct ary_segment *segment)
{
	struct ary_log *log = ARY_NEW(struct ary_log);
	log->segment = segment;
	log->base = ary_segment_log(segment);
	ary_rwlock_write(&logs->lock);
	grow(&logs->ordered, &logs->ordered_capacity, logs->count + 1);
	logs->ordered[logs->count++] = log;
	set_slot_locked(logs, log);
	ary_rwlock_unlock(&logs->lock);
	return log;
}

struct ary_log *ary_logs_find(struct ary_logs *logs, uint32_t slot)
{
	return slot < logs->slot_count ? logs->by_slot[slot] : NULL;
}

void ary_logs_count_stale(struct ary_logs *logs, uint32_t slot, uint32_t size)
{
	struct ary_log *log = ary_logs_find(logs, slot);
	ARY_CHECK(log != NULL);
	atomic_fetch_sub(&log->live_bytes, size);
}

struct ary_log *ary_logs_last(struct ary_logs *logs)
{
	return logs->count == 0 ? NULL : logs->ordered[logs->count - 1];
}

struct ary_segment *ary_logs_ref(struct ary_logs *logs, uint32_t slot)
{
	struct ary_segment *segment = NULL;
	ary_rwlock_read(&logs->lock);
	if (slot < logs->slot_count && logs->by_slot[slot] != NULL)
		segment = ary_segment_ref(logs->by_slot[slot]->segment);
	ary_rwlock_unlock(&logs->lock);
	return segment;
}

void ary_logs_announce(struct ary_logs *logs, struct ary_log *log)
{
	ary_rwlock_write(&logs->lock);
	set_slot_locked(logs, log);
	logs->announced = log;
	ary_rwlock_unlock(&logs->lock);
}

static void forget_locked(struct ary_logs *logs, struct ary_log *log)
{
	logs->by_slot[ary_segment_slot(log->segment)] = NULL;
}

/* Returns the place of LOG in the order. */
static size_t position(const struct ary_logs *logs, const struct ary_log *log)
{
	size_t i = 0;
	while (i < logs->count && logs->ordered[i] != log)
		i++;
	return i;
}

void ary_logs_replace(struct ary_logs *logs, const struct ary_log *first, size_t count,
		      struct ary_log *log)
{
	size_t at = position(logs, first);
	ARY_CHECK(count >= 1 && at + count <= logs->count);
	struct ary_log **gone = ary_alloc(count * sizeof(*gone));
	ary_rwlock_write(&logs->lock);
	memcpy(gone, logs->ordered + at, count * sizeof(*gone));
	for (size_t i = 0; i < count; i++)
		forget_locked(logs, gone[i]);
	logs->ordered[at] = log;
	logs->announced = NULL;
	memmove(logs->ordered + at + 1, logs->ordered + at + count,
		(logs->count - at - count) * sizeof(*logs->ordered));
	logs->count -= count - 1;
	ary_rwlock_unlock(&logs->lock);
	for (size_t i = 0; i < count; i++)
		release_log(gone[i]);
	free(gone);
}

/* Returns the bytes of LOG without PART. Another thread may change the counters one by one while
 * this thread reads them, so PART may seem to be the larger one. Then this returns 0. */
static uint64_t rest_of(const struct ary_log *log, uint64_t part)
{
	uint64_t bytes = atomic_load(&log->bytes);
	return bytes > part ? bytes - part : 0;
}

uint64_t ary_log_kept_bytes(const struct ary_log *log, uint64_t kept_ms)
{
	bool is_kept = atomic_load(&log->removed_ms) >= kept_ms;
	return is_kept ? atomic_load(&log->tombstone_bytes) : 0;
}

uint64_t ary_log_stale_bytes(const struct ary_log *log, uint64_t kept_ms)
{
	return rest_of(log, atomic_load(&log->live_bytes) + atomic_load(&log->overhead_bytes) +
				    ary_log_kept_bytes(log, kept_ms));
}

uint64_t ary_log_dead_bytes(const struct ary_log *log)
{
	return rest_of(log, atomic_load(&log->live_bytes) + atomic_load(&log->overhead_bytes) +
				    atomic_load(&log->tombstone_bytes) +
				    atomic_load(&log->mark_bytes));
}

void ary_logs_sum(struct ary_logs *logs, uint64_t kept_ms, struct ary_logs_sum *out)
{
	*out = (struct ary_logs_sum){0};
	ary_rwlock_read(&logs->lock);
	out->logs = logs->count;
	for (size_t i = 0; i < logs->count; i++) {
		const struct ary_log *log = logs->ordered[i];
		out->bytes += atomic_load(&log->bytes);
		out->live_bytes += atomic_load(&log->live_bytes);
		out->stale_bytes += ary_log_stale_bytes(log, kept_ms);
	}
	ary_rwlock_unlock(&logs->lock);
}
