/* SPDX-License-Identifier: MIT */
#include "store/archive/horizons.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/number.h"
#include "store/datadir/except_list.h"

/* Parses the number before the next colon of *TEXT, and skips both. */
static bool take_number(struct ary_bytes *text, uint64_t *out)
{
	return ary_parse_u64(ary_bytes_cut(*text, ':', text), out) && *out <= ARY_SEQ_MAX;
}

bool ary_horizons_next(const struct ary_horizons *horizons, size_t *at, struct ary_horizon *out)
{
	struct ary_bytes rest = {horizons->list + *at, horizons->size - *at};
	struct ary_horizon horizon = {.prefix = ary_bytes_cut(rest, ',', &rest)};

	if (!take_number(&horizon.prefix, &horizon.seq) ||
	    !take_number(&horizon.prefix, &horizon.time_ms) || horizon.prefix.size == 0)
		return false;
	*at = horizons->size - rest.size;
	*out = horizon;
	return true;
}

struct ary_horizon ary_horizons_find(const struct ary_horizons *horizons, struct ary_bytes key)
{
	struct ary_horizon latest = {.seq = 0};
	struct ary_horizon each;

	for (size_t at = 0; ary_horizons_next(horizons, &at, &each);) {
		if (each.seq > latest.seq && ary_bytes_start_with(key, each.prefix))
			latest = each;
	}
	return latest;
}

struct ary_horizon ary_horizons_latest(const struct ary_horizons *horizons)
{
	struct ary_horizon latest = {.seq = 0};
	struct ary_horizon each;

	for (size_t at = 0; ary_horizons_next(horizons, &at, &each);) {
		if (each.seq > latest.seq)
			latest = each;
	}
	return latest;
}

/* ---- Raising horizons ---- */

static void remove_bytes(struct ary_horizons *horizons, size_t from, size_t to)
{
	memmove(horizons->list + from, horizons->list + to, horizons->size - to);
	horizons->size -= to - from;
}

/* Removes the horizons that COVER makes redundant. */
static void remove_covered(struct ary_horizons *horizons, struct ary_horizon cover)
{
	struct ary_horizon each;

	for (size_t from = 0, at = 0; ary_horizons_next(horizons, &at, &each); from = at) {
		if (each.seq <= cover.seq && ary_bytes_start_with(each.prefix, cover.prefix)) {
			remove_bytes(horizons, from, at);
			at = from;
		}
	}
}

static void add(struct ary_horizons_update *update, struct ary_horizon horizon)
{
	struct ary_horizons *horizons = &update->horizons;
	struct ary_horizon oldest;
	char item[ARY_EXCEPT_LIST_BYTES_MAX + 2 * ARY_U64_DIGITS_MAX + 4];
	size_t size = (size_t)snprintf(item, sizeof(item), "%" PRIu64 ":%" PRIu64 ":%.*s,",
				       horizon.seq, ary_min_u64(horizon.time_ms, ARY_SEQ_MAX),
				       (int)horizon.prefix.size, (const char *)horizon.prefix.data);

	remove_covered(horizons, horizon);
	for (size_t at = 0; horizons->size + size > sizeof(horizons->list) &&
			    ary_horizons_next(horizons, &at, &oldest);
	     at = 0) {
		if (oldest.seq > update->general.seq) {
			update->general.seq = oldest.seq;
			update->general.time_ms = oldest.time_ms;
		}
		remove_bytes(horizons, 0, at);
	}
	memcpy(horizons->list + horizons->size, item, size);
	horizons->size += size;
}

static void add_summary(struct ary_horizons_summary *sum, const struct ary_horizons_summary *more)
{
	uint64_t batch_seq = ary_max_u64(sum->batch_seq, more->batch_seq);

	if (more->searched_seq > sum->searched_seq)
		*sum = *more;
	sum->batch_seq = batch_seq;
}

/* ---- The field `except` of a Seal ---- */

/* Returns the field for the results of UPDATE, which have at least one prefix. */
static struct ary_bytes print_field(struct ary_horizons_update *update)
{
	const struct ary_horizons *horizons = &update->horizons;
	const struct ary_horizons_summary *summary = &horizons->summary;
	size_t size = (size_t)snprintf(update->field, sizeof(update->field),
				       "%" PRIu64 ":%" PRIu64 ":%" PRIu64 ":%" PRIu64 ":%" PRIu64
				       ":%" PRIu64 ",",
				       update->general.seq, update->general.time_ms,
				       summary->searched_seq, summary->restored_seq,
				       summary->restored_ms, summary->batch_seq);

	memcpy(update->field + size, horizons->list, horizons->size);
	return (struct ary_bytes){(const uint8_t *)update->field, size + horizons->size - 1};
}

void ary_horizons_seal(struct ary_horizons_update *update, const struct ary_horizons *old,
		       const char *except_list, struct ary_horizon to,
		       struct ary_record_archive *seal)
{
	struct ary_horizons *horizons = &update->horizons;
	struct ary_bytes rest = ary_except_list_text(except_list);

	*horizons = *old;
	update->general = (struct ary_horizon){ary_bytes_of(""), seal->since, seal->since_ms};
	add_summary(&horizons->summary, &update->summary);
	for (uint32_t bits = update->except_bits; bits != 0; bits >>= 1) {
		to.prefix = ary_bytes_cut(rest, ',', &rest);
		if (bits & 1)
			add(update, to);
	}
	remove_covered(horizons, update->general);
	struct ary_horizon latest = update->general;
	if (horizons->size > 0) {
		latest = ary_horizons_latest(horizons);
		seal->except = print_field(update);
	}
	seal->since = latest.seq;
	seal->since_ms = latest.time_ms;
}

static bool parse_field(struct ary_bytes field, struct ary_horizon *general,
			struct ary_horizons *out)
{
	struct ary_horizons_summary *summary = &out->summary;
	struct ary_bytes list;
	struct ary_bytes head = ary_bytes_cut(field, ',', &list);
	struct ary_horizon each;

	if (list.size == 0 || list.size >= sizeof(out->list))
		return false;
	memcpy(out->list, list.data, list.size);
	out->list[list.size] = ',';
	out->size = list.size + 1;
	for (size_t at = 0; at < out->size;) {
		if (!ary_horizons_next(out, &at, &each))
			return false;
	}
	return take_number(&head, &general->seq) && take_number(&head, &general->time_ms) &&
	       take_number(&head, &summary->searched_seq) &&
	       take_number(&head, &summary->restored_seq) &&
	       take_number(&head, &summary->restored_ms) &&
	       take_number(&head, &summary->batch_seq) && head.size == 0;
}

void ary_horizons_read(struct ary_record_archive *seal, struct ary_horizons *out)
{
	struct ary_horizon general;

	if (seal->except.size > 0 && parse_field(seal->except, &general, out)) {
		seal->since = general.seq;
		seal->since_ms = general.time_ms;
	} else {
		*out = (struct ary_horizons){.size = 0};
	}
	seal->except = (struct ary_bytes){NULL, 0};
}
