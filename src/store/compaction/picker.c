/* SPDX-License-Identifier: MIT */
#include "store/compaction/picker.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"

enum {
	/* If all logs together are at most this part of bytes_max, any gain is worth a merge. */
	SMALL_PART = 256,
	/* Logs that are not worth a merge are included up to this part of the gain. */
	ALONG_PART = 4,
};

struct figure {
	uint64_t gain; /* bytes that a merge drops */
	uint64_t kept; /* bytes that it copies */
	bool pays;
	bool blocks; /* keeps more bytes of tombstones than it has, so any gain pays */
};

/* A merge that is being planned: the logs from `first` up to `end`, without that. */
struct group {
	size_t first;
	size_t end;
	uint64_t gain;
	uint64_t kept;
	uint64_t along; /* part of `kept`: from logs that do not pay */
};

struct planner {
	const struct ary_plan_log *logs;
	size_t count;
	const struct ary_plan_rules *rules;
	struct figure *figures;
	uint64_t small_bytes;
	struct ary_plan *plan;
};

struct ary_plan_log ary_plan_log_of(const struct ary_log *log, uint64_t kept_ms)
{
	uint64_t followed = ary_log_kept_bytes(log, kept_ms);
	return (struct ary_plan_log){
		.bytes = atomic_load(&log->bytes),
		.live = atomic_load(&log->live_bytes),
		.tombstones = atomic_load(&log->tombstone_bytes) - followed,
		.followed = followed,
		.dead = ary_log_dead_bytes(log),
		.marks = atomic_load(&log->mark_bytes),
		.active = !log->sealed,
		.merged = log->merged,
	};
}

size_t ary_plan_spare(const struct ary_plan_log *logs, size_t count, uint64_t free_bytes,
		      uint64_t bytes_min)
{
	uint64_t spared_max = 0;
	uint64_t spared = 0;
	for (size_t i = 0; i < count; i++)
		spared_max += logs[i].live;
	spared_max = ary_max_u64(ary_min_u64(spared_max, free_bytes), bytes_min);
	while (count > 0 && spared < spared_max && !logs[count - 1].merged)
		spared += logs[--count].bytes;
	return count;
}

/* Whether dropping BYTES of LOG is worth a merge. */
static bool is_enough(const struct planner *planner, const struct ary_plan_log *log, uint64_t bytes)
{
	return bytes > 0 && bytes >= log->bytes / 100 * planner->rules->percent;
}

/* Whether LOG can be merged, if the new log has KEPT_BYTES of it. */
static bool can_go(const struct planner *planner, const struct ary_plan_log *log,
		   uint64_t kept_bytes)
{
	return !log->unreadable && kept_bytes <= planner->rules->room_bytes;
}

/* Estimates the gain of each log. It includes the tombstones if all lower logs are clean, or will
 * be after their own merges. */
static void estimate(struct planner *planner)
{
	bool clean = true;
	for (size_t i = 0; i < planner->count; i++) {
		const struct ary_plan_log *log = &planner->logs[i];
		struct figure *figure = &planner->figures[i];
		figure->gain = log->dead + log->marks + (clean ? log->tombstones : 0);
		figure->kept = log->live + log->followed + (clean ? 0 : log->tombstones);
		figure->pays = !log->unreadable &&
			       (figure->blocks || is_enough(planner, log, figure->gain));
		bool goes = figure->pays && can_go(planner, log, figure->kept);
		clean = clean && (goes || log->dead == 0);
	}
}

/* Returns the bytes of tombstones in LOG, if it were worth a merge without them. Otherwise 0. */
static uint64_t waiting_bytes(const struct planner *planner, const struct ary_plan_log *log)
{
	uint64_t gain = log->dead + log->marks + log->tombstones;
	bool goes = is_enough(planner, log, gain) &&
		    can_go(planner, log, log->live + log->followed);
	return goes ? log->tombstones : 0;
}

/* Finds logs that are worth a merge only because of tombstones in higher logs. Those must stay as
 * long as a lower log is not clean. Without this, a key that comes and goes would take more and
 * more space. */
static void find_blocking(struct planner *planner)
{
	uint64_t waiting = 0;
	uint64_t blocking = 0; /* bytes of the logs because of which they must stay */
	for (size_t i = 0; i < planner->count; i++) {
		const struct ary_plan_log *log = &planner->logs[i];
		const struct figure *figure = &planner->figures[i];
		waiting += blocking > 0 ? waiting_bytes(planner, log) : 0;
		for (size_t below = 0; waiting > blocking && below < i; below++)
			planner->figures[below].blocks = planner->logs[below].dead > 0;
		if (waiting > blocking)
			waiting = blocking = 0;
		/* If this log cannot be merged, the tombstones above it must stay in any case. */
		if (log->dead > 0 && !can_go(planner, log, figure->kept))
			return;
		blocking += log->dead > 0 && !figure->pays ? log->bytes : 0;
	}
}

/* Merges all logs into one if they are small, because copying them costs next to nothing. */
static bool take_all(struct planner *planner)
{
	uint64_t bytes = 0;
	struct group all = {.end = planner->count};
	for (size_t i = 0; i < planner->count; i++) {
		const struct ary_plan_log *log = &planner->logs[i];
		if (log->unreadable)
			return false;
		bytes += log->bytes;
		all.gain += log->dead + log->marks + log->tombstones;
		all.kept += log->live + log->followed;
	}
	if (bytes > planner->small_bytes || all.gain == 0)
		return false;
	planner->plan->steps[planner->plan->count++] =
		(struct ary_plan_step){.first = 0, .count = all.end, .kept_bytes = all.kept};
	return true;
}

static uint64_t group_bytes_max(const struct planner *planner)
{
	const struct ary_plan_rules *rules = planner->rules;
	return rules->bytes_max < rules->room_bytes ? rules->bytes_max : rules->room_bytes;
}

/* Adds log I, a neighbour of GROUP, if that is worth it. */
static bool extend(const struct planner *planner, struct group *group, size_t i)
{
	const struct figure *figure = &planner->figures[i];
	struct group wider = *group;
	wider.gain += figure->gain;
	wider.kept += figure->kept;
	wider.along += figure->pays ? 0 : figure->kept;
	if (planner->logs[i].unreadable || wider.kept > group_bytes_max(planner) ||
	    wider.along > wider.gain / ALONG_PART + planner->small_bytes ||
	    (planner->logs[i].active && !figure->pays))
		return false;
	wider.first = i < group->first ? i : group->first;
	wider.end = i < group->first ? group->end : i + 1;
	*group = wider;
	return true;
}

/* Returns the group around log I, which pays, without logs below LOW. */
static struct group gather(const struct planner *planner, size_t i, size_t low)
{
	struct group group = {
		.first = i,
		.end = i + 1,
		.gain = planner->figures[i].gain,
		.kept = planner->figures[i].kept,
	};
	while (group.end < planner->count && extend(planner, &group, group.end))
		continue;
	while (group.first > low && extend(planner, &group, group.first - 1))
		continue;
	return group;
}

static void take_groups(struct planner *planner)
{
	struct ary_plan *plan = planner->plan;
	size_t low = 0;
	size_t i = 0;
	while (i < planner->count) {
		const struct figure *figure = &planner->figures[i];
		bool fits = figure->kept <= planner->rules->room_bytes;
		if (!figure->pays || !fits) {
			plan->too_large += figure->pays;
			i++;
			continue;
		}
		struct group group = gather(planner, i, low);
		plan->steps[plan->count++] = (struct ary_plan_step){
			.first = group.first,
			.count = group.end - group.first,
			.kept_bytes = group.kept,
		};
		low = group.end;
		i = group.end;
	}
}

void ary_plan_make(const struct ary_plan_log *logs, size_t count,
		   const struct ary_plan_rules *rules, struct ary_plan *out)
{
	struct planner planner = {
		.logs = logs,
		.count = count,
		.rules = rules,
		.figures = ary_alloc((count + 1) * sizeof(*planner.figures)),
		.small_bytes = rules->bytes_max / SMALL_PART,
		.plan = out,
	};
	*out = (struct ary_plan){.steps = ary_alloc((count + 1) * sizeof(*out->steps))};
	if (planner.small_bytes > rules->room_bytes)
		planner.small_bytes = rules->room_bytes;
	estimate(&planner);
	find_blocking(&planner);
	estimate(&planner);
	if (!take_all(&planner))
		take_groups(&planner);
	free(planner.figures);
}

void ary_plan_release(struct ary_plan *plan)
{
	free(plan->steps);
	*plan = (struct ary_plan){0};
}
