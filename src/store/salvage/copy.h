/* SPDX-License-Identifier: MIT */
/* The pass of a salvage over the damaged logs: copies each intact line with data whose seq rises to
 * the new store, except values that lack parts. What is lost goes into a list.
 *
 * Which value a key has is not decided here. Opening the new store finds that out, as for any other
 * store.
 *
 * Threads: one for each struct. Memory: see store/datadir/lenient_scan.h, losses.h and, for values
 * in parts, store/datadir/validate.h. */
#ifndef ARY_STORE_SALVAGE_COPY_H
#define ARY_STORE_SALVAGE_COPY_H

#include "log/watermark.h"
#include "store/datadir/inventory.h"
#include "store/datadir/validate.h"
#include "store/salvage/losses.h"
#include "store/salvage/output.h"
#include "store/salvage/salvage.h"

struct ary_salvage_copy {
	/* Set by the caller; all else is zero. */
	const struct ary_salvage_options *options;
	struct ary_dir *dir;		/* the damaged store's folder of logs */
	struct ary_inventory inventory; /* of it; owned */
	struct ary_watermark watermark;
	struct ary_salvage_output output; /* see there; owned */
	/* The results. */
	struct ary_losses losses;
	uint64_t lines; /* that are intact */
	/* The state. */
	struct ary_validator_parts parts;
	uint64_t seq_seen; /* the highest of any intact line, or that one states */
	size_t position;   /* that is being read, by its place in the inventory */
	const struct ary_lenient_scan *scan; /* of it */
	bool is_sealed;
	bool is_after_damage;	/* no line with data came after a damaged place yet */
	uint64_t misplaced_seq; /* lines from this one on are at a wrong place; 0: none */
	uint64_t done_bytes;
};

/* Copies all logs, and makes the new ones durable, but not their names.
 * UNSUPPORTED: see ary_salvage_store. IO, NO_SPACE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_salvage_copy_all(struct ary_salvage_copy *copy,
						    struct ary_error *err);

void ary_salvage_copy_release(struct ary_salvage_copy *copy);

#endif
