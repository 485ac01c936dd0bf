/* SPDX-License-Identifier: MIT */
/* Tracks the seqs that the importer has written. With them it checks that a Reset line in the
 * middle of the input would not remove values that other clients have written. */
#include <stdlib.h>
#include <string.h>

#include "change/restoring.h"
#include "log/placement_map.h"
#include "store/import/importer_private.h"

void ary_importer_own_seqs_add(struct ary_importer_own_seqs *own, uint64_t seq)
{
	if (own->count > 0 && own->ranges[own->count - 1].last + 1 == seq) {
		own->ranges[own->count - 1].last = seq;
		return;
	}
	if (own->count == ARY_IMPORTER_RANGES_MAX) {
		own->count /= 2;
		memmove(own->ranges, own->ranges + own->count, own->count * sizeof(*own->ranges));
	}
	own->ranges[own->count++] = (struct ary_importer_range){.first = seq, .last = seq};
}

static int compare(const void *key, const void *element)
{
	const uint64_t *seq = key;
	const struct ary_importer_range *range = element;
	return *seq < range->first ? -1 : *seq > range->last;
}

struct search {
	const struct ary_importer *importer;
	const struct ary_importer_own_seqs *own;
	bool has_found;
};

static bool check_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct search *search = context;
	const struct ary_importer_own_seqs *own = search->own;
	const struct ary_importer *importer = search->importer;
	/* Look for a key of another client that the Reset would remove. A key that was written
	 * after the Reset (above `reset_seq`) is not removed, so it does not count. */
	search->has_found =
		seq <= importer->reset_seq && !ary_importer_is_protected(importer, key) &&
		!ary_prefixes_contain(&importer->mirrored, key) &&
		bsearch(&seq, own->ranges, own->count, sizeof(*own->ranges), compare) == NULL;
	return !search->has_found;
}

enum ary_status ary_importer_check_reset(struct ary_importer *importer, struct ary_error *err)
{
	struct search search = {.importer = importer, .own = &importer->results.own};
	enum ary_status status =
		ary_importer_scan(importer, &importer->unchecked, check_key, &search);
	if (status != ARY_OK)
		return ary_fail(err, status, "no memory to look for the keys of a Reset");
	if (!search.has_found)
		return ARY_OK;
	return ary_fail(err, ARY_INVALID,
			"this Reset comes after other changes, and would delete keys that are not "
			"from them; restore to a new, empty server, or send the lines from here on "
			"by themselves");
}

static bool note_key(void *context, struct ary_bytes key, uint64_t seq)
{
	bool *is_found = context;
	(void)seq;
	*is_found = !ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)) &&
		    !ary_restoring_is_key(key);
	return !*is_found;
}

bool ary_importer_has_keys(struct ary_store *store)
{
	const struct ary_key_range range = {.reverse = false};
	struct ary_scanned scanned = {.is_cut = false};
	bool is_found = false;
	enum ary_status status = ary_store_scan(store, &range, note_key, &is_found, &scanned);
	ary_buf_release(&scanned.last);
	return is_found || status != ARY_OK || scanned.is_cut;
}
