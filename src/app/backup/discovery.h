/* SPDX-License-Identifier: MIT */
/* Finds the shards that a backup must save: the one at --server, those that routes name, and those
 * of the last manifest. Unlike a survey (app/shards/survey.h), a discovery goes on if the first
 * shard is down, and prints nothing: a shard that does not reply matters only if it owns keys.
 * It asks each address of a shard once, because the old hosts of a restored shard may be back.
 *
 * Threads: one. Limits: ARY_SURVEY_SHARDS_MAX shards. */
#ifndef ARY_APP_BACKUP_DISCOVERY_H
#define ARY_APP_BACKUP_DISCOVERY_H

#include "app/backup/manifest.h"

/* The caller sets the first two fields, and zeroes the others. */
struct ary_backup_discovery {
	const struct ary_config *config;
	const struct ary_backup_manifest *last; /* borrowed; empty: there is none */
	/* Results. The shards have their IDs and `urls`. The arrays have the same order. */
	struct ary_backup_manifest found;
	struct ary_endpoint servers[ARY_SURVEY_SHARDS_MAX];
	struct ary_placement_map maps[ARY_SURVEY_SHARDS_MAX];
	struct ary_buf failures; /* why shards are not among those found; each ends with a NUL */
	bool has_first_failed;	 /* the first of `failures` is that of --server */
	/* The store may be stale, as another one stands for its shard. It must not be saved. */
	bool is_in_doubt[ARY_SURVEY_SHARDS_MAX];
	struct ary_error doubt; /* why, for one of those stores; `status` OK: there is none */
	/* Private. */
	struct ary_address_set given; /* --server, for its credentials */
	struct ary_address_set down;  /* the addresses of --server, if none of them has replied */
	struct ary_buf tried;	      /* the addresses that were asked, each with the shard ID */
};

/* Runs DISCOVERY. Release it in any case. CONFLICT if the shard at --server and those that it names
 * are all unknown to the last manifest. IO if it finds no shard. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_backup_discovery_run(struct ary_backup_discovery *discovery,
							struct ary_error *err);

void ary_backup_discovery_release(struct ary_backup_discovery *discovery);

#endif
