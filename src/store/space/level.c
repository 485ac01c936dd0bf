/* SPDX-License-Identifier: MIT */
#include "store/space/level.h"

enum yield { KEPT, IF_NEEDED, AT_ONCE };

/* clang-format off */
static const enum yield yields[][ARY_SPACE_EXTRAS] = {
	/*                     key indexes  tombstones  spared log  pinned log  history */
	[ARY_SPACE_AMPLE]   = {KEPT,        KEPT,       KEPT,       KEPT,       KEPT},
	[ARY_SPACE_TIGHT]   = {IF_NEEDED,   IF_NEEDED,  KEPT,       KEPT,       IF_NEEDED},
	[ARY_SPACE_STALLED] = {IF_NEEDED,   IF_NEEDED,  IF_NEEDED,  IF_NEEDED,  IF_NEEDED},
	[ARY_SPACE_FULL]    = {AT_ONCE,     AT_ONCE,    AT_ONCE,    IF_NEEDED,  IF_NEEDED},
};
/* clang-format on */

enum ary_space_level ary_space_level_of(uint64_t lacking_bytes,
					struct ary_space_reclaimable reclaimable,
					enum ary_space_level previous, uint64_t refused_ms)
{
	if (previous == ARY_SPACE_FULL && refused_ms < ARY_SPACE_FULL_MS)
		return ARY_SPACE_FULL;
	if (lacking_bytes <= reclaimable.at_once_bytes)
		return lacking_bytes == 0 ? ARY_SPACE_AMPLE : ARY_SPACE_TIGHT;
	lacking_bytes -= reclaimable.at_once_bytes;
	return lacking_bytes <= reclaimable.merge_bytes ? ARY_SPACE_STALLED : ARY_SPACE_FULL;
}

bool ary_space_yields(enum ary_space_level level, enum ary_space_extra extra, bool is_needed)
{
	return yields[level][extra] >= (is_needed ? IF_NEEDED : AT_ONCE);
}
