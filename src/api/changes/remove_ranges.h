/* SPDX-License-Identifier: MIT */
/* DELETE /keys with `shards=all`: a prefix delete that walks over all shards (api/list/walk.h).
 *
 * A key is deleted by compare-and-swap, and only if it was there when its range began. The keys of
 * other shards' ranges are never touched, even if this shard has a copy of them.
 *
 * Limits: the keys of one scan, and the writes in flight of one importer. */
#ifndef ARY_API_CHANGES_REMOVE_RANGES_H
#define ARY_API_CHANGES_REMOVE_RANGES_H

#include "api/api.h"

/* The `check_selectors` of DELETE /keys, and the `begin` of its variant; see struct ary_action. */
enum ary_step ary_remove_ranges_check_selectors(struct ary_call *call);
enum ary_step ary_remove_ranges_begin(struct ary_api *api, struct ary_call *call);

#endif
