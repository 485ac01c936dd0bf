/* SPDX-License-Identifier: MIT */
/* The pass of a salvage over the damaged segments. It copies each intact data line that is in
 * order to the new store, except values that lack parts. It collects the losses in a list.
 *
 * This pass does not decide which value a key has. Log replay does that when the new store is
 * opened, as for any other store.
 *
 * Threads: one for each struct. Memory: see store/datadir/lenient_scan.h, losses.h, order.h and,
 * for values in parts, store/datadir/validate.h. */
#ifndef ARY_STORE_SALVAGE_COPY_H
#define ARY_STORE_SALVAGE_COPY_H

#include "log/watermark.h"
#include "store/datadir/inventory.h"
#include "store/datadir/validate.h"
#include "store/salvage/losses.h"
#include "store/salvage/order.h"
#include "store/salvage/output.h"
#include "store/salvage/salvage.h"

struct ary_salvage_copy {
	/* Set by the caller, who zeroes all other fields. */
	const struct ary_salvage_options *options;
	struct ary_dir *dir;		/* the damaged store's directory of segments */
	struct ary_inventory inventory; /* the segments in `dir`; owned */
	struct ary_watermark watermark;
	/* Writes the new store; owned. The caller sets `output.dir` and `output.rotate_bytes`. */
	struct ary_salvage_output output;
	/* The results. */
	struct ary_losses losses;
	uint64_t lines; /* number of intact lines */
	/* Private state. */
	struct ary_validator_parts parts;
	struct ary_salvage_order order;
	uint64_t seq_seen; /* the highest seq that any intact line has or refers to */
	size_t position;   /* the segment being read, as an index into the inventory's list */
	bool is_sealed;
	uint64_t done_bytes;
};

/* Copies the intact records of all segments to the new store. Syncs the new segments, but not their
 * directory. UNSUPPORTED if a later version wrote the store. Other errors: IO, NO_SPACE,
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_copy_all(struct ary_salvage_copy *copy,
						    struct ary_error *err);

void ary_salvage_copy_release(struct ary_salvage_copy *copy);

#endif
