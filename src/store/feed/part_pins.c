/* SPDX-License-Identifier: MIT */
#include "store/feed/part_pins.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"
#include "log/segment.h"
#include "store/core/hooks.h"
#include "store/core/state.h"

struct pinned_part {
	struct ary_location location;
	struct ary_segment *segment; /* holds one pin, or a reference once the value is taken */
};

struct ary_pinned_value {
	LIST_ENTRY(ary_pinned_value) link;
	uint64_t seq; /* of the Set */
	uint64_t count;
	struct pinned_part parts[];
};

/* Returns owned, or NULL: no memory. A missing part is left for the reader to report. */
static struct ary_pinned_value *pin_value(struct ary_upload *upload, uint64_t seq)
{
	struct ary_pinned_value *value = ary_try_alloc_zeroed(
		sizeof(*value) + (size_t)upload->large.count * sizeof(struct pinned_part));
	if (value == NULL)
		return NULL;
	value->seq = seq;
	for (; value->count < upload->large.count; value->count++) {
		struct pinned_part *part = &value->parts[value->count];
		if (!ary_parts_open(upload, value->count, &part->location, &part->segment))
			break;
		ary_segment_unref(ary_segment_pin(part->segment));
	}
	return value;
}

/* Turns the pins of VALUE into references, because a value cannot be given up halfway. If a pin is
 * revoked, frees VALUE and returns false. */
static bool hold_value(struct ary_pinned_value *value)
{
	uint64_t held = 0;
	while (held < value->count && ary_segment_try_ref(value->parts[held].segment) != NULL)
		held++;
	for (uint64_t i = 0; i < value->count; i++)
		ary_segment_unpin(value->parts[i].segment);
	if (held == value->count)
		return true;
	value->count = held;
	ary_pinned_value_destroy(value);
	return false;
}

bool ary_pinned_value_open(const struct ary_pinned_value *value, uint64_t number,
			   struct ary_location *location_out, struct ary_segment **segment_out)
{
	if (number >= value->count)
		return false;
	*location_out = value->parts[number].location;
	*segment_out = ary_segment_ref(value->parts[number].segment);
	return true;
}

void ary_pinned_value_destroy(struct ary_pinned_value *value)
{
	for (uint64_t i = 0; value != NULL && i < value->count; i++)
		ary_segment_unref(value->parts[i].segment);
	free(value);
}

void ary_part_pins_offer(struct ary_upload *upload, uint64_t seq)
{
	struct ary_parts *parts = &upload->store->parts;
	ary_mutex_lock(&parts->pins_lock);
	for (struct ary_part_pins *pins = LIST_FIRST(&parts->pins); pins != NULL;
	     pins = LIST_NEXT(pins, link)) {
		if (seq <= pins->after_seq || seq > pins->end_seq)
			continue;
		struct ary_pinned_value *value = pin_value(upload, seq);
		if (value != NULL)
			LIST_INSERT_HEAD(&pins->values, value, link);
		else
			pins->has_failed = true;
	}
	ary_mutex_unlock(&parts->pins_lock);
}

void ary_part_pins_start(struct ary_part_pins *pins, struct ary_parts *parts, uint64_t after_seq)
{
	ARY_CHECK(pins->parts == NULL);
	*pins = (struct ary_part_pins){
		.parts = parts,
		.after_seq = after_seq,
		.end_seq = UINT64_MAX,
	};
	ary_mutex_lock(&parts->pins_lock);
	LIST_INSERT_HEAD(&parts->pins, pins, link);
	ary_mutex_unlock(&parts->pins_lock);
}

void ary_part_pins_narrow(struct ary_part_pins *pins, uint64_t after_seq, uint64_t end_seq)
{
	if (pins->parts == NULL)
		return;
	ary_mutex_lock(&pins->parts->pins_lock);
	pins->after_seq = after_seq;
	pins->end_seq = end_seq;
	ary_mutex_unlock(&pins->parts->pins_lock);
}

bool ary_part_pins_take(struct ary_part_pins *pins, uint64_t seq, struct ary_pinned_value **out)
{
	if (pins->parts == NULL)
		return false;
	ary_mutex_lock(&pins->parts->pins_lock);
	struct ary_pinned_value *value = LIST_FIRST(&pins->values);
	while (value != NULL && value->seq != seq)
		value = LIST_NEXT(value, link);
	if (value != NULL)
		LIST_REMOVE(value, link);
	bool is_known = value != NULL || !pins->has_failed;
	ary_mutex_unlock(&pins->parts->pins_lock);
	if (value != NULL)
		is_known = hold_value(value);
	if (is_known)
		*out = value;
	return is_known;
}

void ary_part_pins_stop(struct ary_part_pins *pins)
{
	struct ary_pinned_value *next;
	if (pins->parts == NULL)
		return;
	ary_mutex_lock(&pins->parts->pins_lock);
	LIST_REMOVE(pins, link);
	ary_mutex_unlock(&pins->parts->pins_lock);
	for (struct ary_pinned_value *value = LIST_FIRST(&pins->values); value != NULL;
	     value = next) {
		next = LIST_NEXT(value, link);
		for (uint64_t i = 0; i < value->count; i++)
			ary_segment_unpin(value->parts[i].segment);
		free(value);
	}
	*pins = (struct ary_part_pins){.parts = NULL};
}
