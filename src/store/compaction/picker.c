/* SPDX-License-Identifier: MIT */
#include "store/compaction/picker.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"

enum {
	/* The log counts as small if it has at most 1/SMALL_DIVISOR of `bytes_max`, the size limit
	 * of a merged segment. In a small log, a merge is worthwhile if it frees any bytes at
	 * all. */
	SMALL_DIVISOR = 256,
	/* A merge may include neighbouring segments that are not worth a merge themselves. The
	 * bytes that it copies from them are limited to about 1/EXTRA_DIVISOR of the bytes that it
	 * frees. */
	EXTRA_DIVISOR = 4,
};

struct score {
	uint64_t gain; /* bytes that a merge drops */
	uint64_t kept; /* bytes that a merge copies */
	bool is_worthwhile;
	/* This segment's dead values force newer segments to keep tombstones, which take more space
	 * than this segment. So it is worth a merge, however small its own gain. */
	bool blocks;
};

/* A candidate merge: the segments from `first` to `end`, exclusive. */
struct group {
	size_t first;
	size_t end;
	uint64_t gain;
	uint64_t kept;
	uint64_t extra; /* bytes of `kept` in segments that alone are not worth a merge */
};

struct picker {
	const struct ary_picker_segment *segments;
	size_t count;
	const struct ary_picker_limits *limits;
	struct score *scores;
	uint64_t small_bytes;
	struct ary_pick *pick;
};

struct ary_picker_segment ary_picker_segment_of(const struct ary_segment_entry *entry,
						uint64_t retain_ms)
{
	uint64_t retained = ary_segment_entry_retained_bytes(entry, retain_ms);
	return (struct ary_picker_segment){
		.bytes = atomic_load(&entry->bytes),
		.live = atomic_load(&entry->live_bytes),
		.tombstones = atomic_load(&entry->tombstone_bytes) - retained,
		.retained = retained,
		.dead = ary_segment_entry_dead_bytes(entry),
		.marks = atomic_load(&entry->mark_bytes),
		.active = !entry->sealed,
	};
}

/* Whether dropping BYTES of SEGMENT is worth a merge. */
static bool is_enough(const struct picker *picker, const struct ary_picker_segment *segment,
		      uint64_t bytes)
{
	return bytes > 0 && bytes >= segment->bytes / 100 * picker->limits->percent;
}

/* Whether SEGMENT can be merged: it is readable, and the disk has space for the KEPT_BYTES that the
 * merge would copy from it. */
static bool can_merge(const struct picker *picker, const struct ary_picker_segment *segment,
		      uint64_t kept_bytes)
{
	return !segment->unreadable && kept_bytes <= picker->limits->free_bytes;
}

/* Estimates how many bytes a merge of each segment would free. A segment's tombstones count only if
 * no older segment will still have overwritten or deleted values after the planned merges. */
static void estimate(struct picker *picker)
{
	bool clean = true;
	for (size_t i = 0; i < picker->count; i++) {
		const struct ary_picker_segment *segment = &picker->segments[i];
		struct score *score = &picker->scores[i];
		score->gain = segment->dead + segment->marks + (clean ? segment->tombstones : 0);
		score->kept = segment->live + segment->retained + (clean ? 0 : segment->tombstones);
		bool is_due = picker->limits->takes_dead && segment->dead > 0;
		score->is_worthwhile =
			!segment->unreadable &&
			(is_due || score->blocks || is_enough(picker, segment, score->gain));
		bool is_merged = score->is_worthwhile && can_merge(picker, segment, score->kept);
		clean = clean && (is_merged || segment->dead == 0);
	}
}

/* Returns how many bytes of tombstones a merge of SEGMENT could drop, assuming that they hide no
 * values in older segments. Returns 0 if SEGMENT would not be merged even under that assumption. */
static uint64_t blocked_bytes(const struct picker *picker, const struct ary_picker_segment *segment)
{
	uint64_t gain = segment->dead + segment->marks + segment->tombstones;
	bool is_merged = is_enough(picker, segment, gain) &&
			 can_merge(picker, segment, segment->live + segment->retained);
	return is_merged ? segment->tombstones : 0;
}

/* Finds segments that are worth a merge only because they block tombstones in newer segments. A
 * tombstone must stay while an older segment has dead values. Without this rule, a key that is set
 * and deleted repeatedly would take more and more space. */
static void find_blocking(struct picker *picker)
{
	uint64_t blocked = 0;
	/* size of the older segments whose dead values keep newer tombstones from being dropped;
	 * `blocked` is the size of those tombstones */
	uint64_t blocking = 0;
	size_t below = 0; /* `blocks` is final for the segments before this one */
	for (size_t i = 0; i < picker->count; i++) {
		const struct ary_picker_segment *segment = &picker->segments[i];
		const struct score *score = &picker->scores[i];
		blocked += blocking > 0 ? blocked_bytes(picker, segment) : 0;
		for (; blocked > blocking && below < i; below++)
			picker->scores[below].blocks = picker->segments[below].dead > 0;
		if (blocked > blocking)
			blocked = blocking = 0;
		/* If this segment has dead values and cannot be merged, the tombstones in newer
		 * segments must stay whatever else is merged. So stop searching. */
		if (segment->dead > 0 && !can_merge(picker, segment, score->kept))
			return;
		blocking += segment->dead > 0 && !score->is_worthwhile ? segment->bytes : 0;
	}
}

/* Whether GROUP, a merge of several segments, is within the size limits. */
static bool fits(const struct picker *picker, const struct group *group)
{
	const struct ary_picker_limits *limits = picker->limits;
	return group->kept <= ary_min_u64(limits->bytes_max, limits->free_bytes) &&
	       (limits->output_bytes_max == 0 || group->kept <= limits->output_bytes_max) &&
	       (limits->input_bytes_max == 0 ||
		group->kept + group->gain <= limits->input_bytes_max);
}

static void add_step(struct ary_pick *pick, const struct group *group)
{
	pick->steps[pick->count++] = (struct ary_pick_step){
		.first = group->first,
		.count = group->end - group->first,
		.kept_bytes = group->kept,
	};
	pick->gain_bytes += group->gain;
}

/* If all segments together are small, picks one merge of all of them, because copying costs next to
 * nothing. Returns whether it picked that merge. */
static bool pick_all(struct picker *picker)
{
	uint64_t bytes = 0;
	struct group all = {.end = picker->count};
	for (size_t i = 0; i < picker->count; i++) {
		const struct ary_picker_segment *segment = &picker->segments[i];
		if (segment->unreadable)
			return false;
		bytes += segment->bytes;
		all.gain += segment->dead + segment->marks + segment->tombstones;
		all.kept += segment->live + segment->retained;
	}
	if (bytes > picker->small_bytes || all.gain == 0 || !fits(picker, &all))
		return false;
	add_step(picker->pick, &all);
	return true;
}

/* Adds the adjacent segment I to GROUP if that is worthwhile. Returns whether it did. */
static bool extend(const struct picker *picker, struct group *group, size_t i)
{
	const struct score *score = &picker->scores[i];
	struct group wider = *group;
	wider.gain += score->gain;
	wider.kept += score->kept;
	wider.extra += score->is_worthwhile ? 0 : score->kept;
	if (picker->segments[i].unreadable || !fits(picker, &wider) ||
	    wider.extra > wider.gain / EXTRA_DIVISOR + picker->small_bytes ||
	    (picker->segments[i].active && !score->is_worthwhile))
		return false;
	wider.first = i < group->first ? i : group->first;
	wider.end = i < group->first ? group->end : i + 1;
	*group = wider;
	return true;
}

/* Builds one merge around segment I, which is worth merging, by adding neighbouring segments on
 * both sides. Adds no segment below index LOW. */
static struct group gather(const struct picker *picker, size_t i, size_t low)
{
	struct group group = {
		.first = i,
		.end = i + 1,
		.gain = picker->scores[i].gain,
		.kept = picker->scores[i].kept,
	};
	while (group.end < picker->count && extend(picker, &group, group.end))
		continue;
	while (group.first > low && extend(picker, &group, group.first - 1))
		continue;
	return group;
}

static void pick_groups(struct picker *picker)
{
	struct ary_pick *pick = picker->pick;
	size_t low = 0;
	size_t i = 0;
	while (i < picker->count) {
		const struct score *score = &picker->scores[i];
		uint64_t lacking_bytes = ary_less_u64(score->kept, picker->limits->free_bytes);
		if (score->is_worthwhile && lacking_bytes > 0) {
			pick->too_large++;
			pick->lacking_bytes = ary_max_u64(pick->lacking_bytes, lacking_bytes);
			pick->dead_bytes = ary_max_u64(pick->dead_bytes, score->gain);
		}
		if (!score->is_worthwhile || lacking_bytes > 0) {
			i++;
			continue;
		}
		struct group group = gather(picker, i, low);
		add_step(pick, &group);
		low = group.end;
		i = group.end;
	}
}

void ary_picker_pick(const struct ary_picker_segment *segments, size_t count,
		     const struct ary_picker_limits *limits, struct ary_pick *out)
{
	struct picker picker = {
		.segments = segments,
		.count = count,
		.limits = limits,
		.scores = ary_alloc((count + 1) * sizeof(*picker.scores)),
		.small_bytes = limits->bytes_max / SMALL_DIVISOR,
		.pick = out,
	};
	*out = (struct ary_pick){.steps = ary_alloc((count + 1) * sizeof(*out->steps))};
	if (picker.small_bytes > limits->free_bytes)
		picker.small_bytes = limits->free_bytes;
	estimate(&picker);
	find_blocking(&picker);
	estimate(&picker);
	if (!pick_all(&picker))
		pick_groups(&picker);
	free(picker.scores);
}

void ary_pick_release(struct ary_pick *pick)
{
	free(pick->steps);
	*pick = (struct ary_pick){0};
}
