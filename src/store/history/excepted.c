/* SPDX-License-Identifier: MIT */
#include "store/history/excepted.h"

#include "store/history/history_private.h"

/* Whether OPTIONS select some key that begins with EXCEPTED. */
static bool is_selected(const struct ary_history_changes_options *options,
			struct ary_bytes excepted)
{
	struct ary_bytes longer = excepted.size > options->prefix.size ? excepted : options->prefix;

	return ary_bytes_start_with(longer, excepted) &&
	       ary_bytes_start_with(longer, options->prefix) &&
	       (options->only == NULL || ary_prefixes_overlap(options->only, longer));
}

bool ary_excepted_has_more(const struct ary_horizons *horizons,
			   const struct ary_history_changes_options *options,
			   const struct ary_prefixes *skipped, uint64_t seq)
{
	struct ary_horizon each;

	for (size_t i = 0; ary_horizons_next(horizons, &i, &each);) {
		if (each.seq > seq && is_selected(options, each.prefix) &&
		    !ary_prefixes_contain(skipped, each.prefix))
			return true;
	}
	return false;
}

enum ary_status ary_excepted_find(struct ary_history *history,
				  const struct ary_history_changes_options *options,
				  const struct ary_history_point *at, struct ary_prefixes *out,
				  struct ary_error *err)
{
	const struct ary_horizons *horizons = &history->files->archive.horizons;
	struct ary_horizon each;

	for (size_t i = 0; ary_horizons_next(horizons, &i, &each);) {
		if (each.seq > at->seq && is_selected(options, each.prefix) &&
		    !ary_prefixes_add(out, each.prefix))
			return ary_fail(err, ARY_NO_MEMORY, "no memory for a prefix");
	}
	if (ary_prefixes_contain(out, options->prefix)) {
		(void)ary_history_begin_at_prefix(history, options->prefix);
		return ary_history_refuse_excepted(err);
	}
	if (ary_excepted_has_more(horizons, options, out, ary_history_unambiguous_seq(at)))
		return ary_history_refuse_ambiguous(history, at, err);
	return ARY_OK;
}
