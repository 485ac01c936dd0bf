/* SPDX-License-Identifier: MIT */
/* The targets of a restore of shards: which store gets which shard of a manifest, and whether it
 * may. Nothing here writes.
 *
 * Threads: one. */
#ifndef ARY_APP_RESTORE_TARGETS_H
#define ARY_APP_RESTORE_TARGETS_H

#include "app/backup/manifest.h"
#include "app/command.h"
#include "app/restore/flag.h"

enum ary_restore_target_state {
	ARY_RESTORE_TARGET_MISSING, /* no argument names the shard, and it does not serve */
	ARY_RESTORE_TARGET_LIVING,  /* the store is the one that was backed up, and serves */
	ARY_RESTORE_TARGET_DONE,    /* the store is a restored shard, and serves */
	ARY_RESTORE_TARGET_BEGUN,   /* the store is a restored shard that does not serve yet */
	ARY_RESTORE_TARGET_NEW,	    /* the store is empty, or --merge allows its keys */
};

struct ary_restore_target {
	/* Owned; those of the argument. NULL: none names the shard. */
	char *urls;
	enum ary_restore_target_state state;
	struct ary_restore_flag flag;
	uint64_t store;					  /* the store ID; 0: MISSING */
	char living_url[ARY_PLACEMENT_URL_BYTES_MAX + 1]; /* where a shard without `urls` serves */
};

/* Fills OUT, which is zeroed, with a target for each shard of MANIFEST. CONFIG's arguments after
 * the first are [OLD=]URLS. A password among them replaces CONFIG's `token`, so that it serves for
 * all shards. Prints errors, but a MISSING shard is not an error. The caller frees the `urls` in
 * any case. */
enum ary_exit ary_restore_targets_find(struct ary_config *config,
				       const struct ary_backup_manifest *manifest,
				       struct ary_restore_target *out);

#endif
