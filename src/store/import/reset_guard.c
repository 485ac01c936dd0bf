/* SPDX-License-Identifier: MIT */
/* Knows which values the intake has written, so that a Reset among its lines removes no others. */
#include <stdlib.h>
#include <string.h>

#include "log/placement_map.h"
#include "store/import/importer_private.h"

void ary_intake_own_add(struct ary_intake_own *own, uint64_t seq)
{
	if (own->count > 0 && own->runs[own->count - 1].last + 1 == seq) {
		own->runs[own->count - 1].last = seq;
		return;
	}
	if (own->count == ARY_INTAKE_RUNS_MAX) {
		own->count /= 2;
		memmove(own->runs, own->runs + own->count, own->count * sizeof(*own->runs));
	}
	own->runs[own->count++] = (struct ary_intake_run){.first = seq, .last = seq};
}

static int compare(const void *key, const void *element)
{
	const uint64_t *seq = key;
	const struct ary_intake_run *run = element;
	return *seq < run->first ? -1 : *seq > run->last;
}

struct search {
	const struct ary_intake *intake;
	const struct ary_intake_own *own;
	bool has_found;
};

static bool look_at(void *context, struct ary_bytes key, uint64_t seq)
{
	struct search *search = context;
	const struct ary_intake_own *own = search->own;
	const struct ary_intake *intake = search->intake;
	/* What is written from now on stays. */
	search->has_found = seq <= intake->reset_seq && !ary_intake_keeps(intake, key) &&
			    !ary_prefixes_contain(&intake->copied, key) &&
			    bsearch(&seq, own->runs, own->count, sizeof(*own->runs), compare) ==
				    NULL;
	return !search->has_found;
}

enum ary_status ary_intake_check_reset(struct ary_intake *intake, struct ary_error *err)
{
	struct search search = {.intake = intake, .own = &intake->answers.own};
	enum ary_status status = ary_intake_scan(intake, &intake->doubtful, look_at, &search);
	if (status != ARY_OK)
		return ary_fail(err, status, "no memory to look for the keys of a Reset");
	if (!search.has_found)
		return ARY_OK;
	return ary_fail(err, ARY_INVALID,
			"this Reset comes after other changes, and would remove keys that are not "
			"from them; restore to a new, empty server, or send the lines from here on "
			"by themselves");
}

static bool note_key(void *context, struct ary_bytes key, uint64_t seq)
{
	bool *is_found = context;
	(void)seq;
	*is_found = !ary_bytes_equal(key, ary_bytes_of(ARY_PLACES_KEY));
	return !*is_found;
}

bool ary_intake_has_keys(struct ary_store *store)
{
	const struct ary_key_range range = {.reverse = false};
	struct ary_scanned scanned = {.is_cut = false};
	bool is_found = false;
	enum ary_status status = ary_store_scan(store, &range, note_key, &is_found, &scanned);
	ary_buf_release(&scanned.last);
	return is_found || status != ARY_OK || scanned.is_cut;
}
