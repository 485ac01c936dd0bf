/* SPDX-License-Identifier: MIT */
#include "store/history/excepted.h"

#include "store/history/history_private.h"

bool ary_excepted_has_more(const struct ary_horizons *horizons, const struct ary_history_keys *keys,
			   const struct ary_prefixes *skipped, uint64_t seq)
{
	struct ary_horizon each;

	for (size_t i = 0; ary_horizons_next(horizons, &i, &each);) {
		if (each.seq > seq && ary_history_keys_overlap(keys, each.prefix) &&
		    !ary_prefixes_contain(skipped, each.prefix))
			return true;
	}
	return false;
}

enum ary_status ary_excepted_find(struct ary_history *history, const struct ary_history_keys *keys,
				  const struct ary_history_point *at, struct ary_prefixes *out,
				  struct ary_error *err)
{
	const struct ary_horizons *horizons = &history->files->archive.horizons;
	struct ary_horizon each;

	for (size_t i = 0; ary_horizons_next(horizons, &i, &each);) {
		if (each.seq > at->seq && ary_history_keys_overlap(keys, each.prefix) &&
		    !ary_prefixes_add(out, each.prefix))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a prefix");
	}
	if (ary_prefixes_contain(out, keys->prefix)) {
		(void)ary_history_begin_at_prefix(history, keys->prefix);
		return ary_history_refuse_excepted(err);
	}
	if (ary_excepted_has_more(horizons, keys, out, ary_history_unambiguous_seq(at)))
		return ary_history_refuse_ambiguous(history, at, err);
	return ARY_OK;
}
