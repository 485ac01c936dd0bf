/* SPDX-License-Identifier: MIT */
/* A copy-on-write snapshot of large values, for a feed that must reach an exact state.
 *
 * The store forgets where the parts of a large value are as soon as the value is replaced. Just
 * before that, each feed that has yet to emit the value gets the locations, and pins their
 * segments. The parts still become stale, so a slow feed delays no compaction and no eviction.
 *
 * Threads: one at a time for each struct ary_part_pins, beside the commit thread.
 * Memory: 24 bytes for each pinned part. */
#ifndef ARY_STORE_FEED_PART_PINS_H
#define ARY_STORE_FEED_PART_PINS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

#include "store/core/parts.h"

/* The parts of a replaced large value. */
struct ary_pinned_value;

/* All zero: not started. The fields are private. `pins_lock` of `parts` guards the others. */
struct ary_part_pins {
	struct ary_parts *parts; /* NULL: not started */
	LIST_ENTRY(ary_part_pins) link;
	uint64_t after_seq;
	uint64_t end_seq;
	bool has_failed; /* a value could not be pinned */
	LIST_HEAD(ary_pinned_value_list, ary_pinned_value) values;
};

/* From now on, pins each value of PARTS that is replaced or removed, if its Set is after AFTER_SEQ.
 * PINS must not be started, and must not move until it is stopped. */
void ary_part_pins_start(struct ary_part_pins *pins, struct ary_parts *parts, uint64_t after_seq);

/* From now on, pins only values whose Sets are after AFTER_SEQ, up to END_SEQ. Does nothing unless
 * PINS is started. */
void ary_part_pins_narrow(struct ary_part_pins *pins, uint64_t after_seq, uint64_t end_seq);

/* Looks up the Set with SEQ, which is no longer its key's value. *OUT gets the owned value, or NULL
 * if the value was replaced before the start of PINS. False: that is unknown, because PINS is not
 * started, memory ran out, or writes have needed the disk space. */
ARY_MUST_CHECK bool ary_part_pins_take(struct ary_part_pins *pins, uint64_t seq,
				       struct ary_pinned_value **out);

/* Unpins all values that were not taken. Does nothing unless PINS is started. */
void ary_part_pins_stop(struct ary_part_pins *pins);

/* As ary_parts_open. */
bool ary_pinned_value_open(const struct ary_pinned_value *value, uint64_t number,
			   struct ary_location *location_out, struct ary_segment **segment_out);

/* Unpins and frees VALUE (NULL is fine). */
void ary_pinned_value_destroy(struct ary_pinned_value *value);

#endif
