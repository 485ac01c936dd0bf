/* SPDX-License-Identifier: MIT */
/* Gives one shard its desired placement map, and checks that the new routes work.
 *
 * Threads: one. */
#ifndef ARY_APP_SHARDS_INSTALL_H
#define ARY_APP_SHARDS_INSTALL_H

#include "app/shards/desired_map.h"

/* The caller sets `request` and `is_thorough`, and zeroes the rest. */
struct ary_install {
	struct ary_desired_map_request request;
	/* Also probes the routes that stay, and removes left-over keys whose entries stay. */
	bool is_thorough;
	bool has_written;
	bool has_bad_route; /* the shard cannot reach an owner; standard error says which */
	bool is_outdated;   /* the failure is only that the shard's map has changed meanwhile */
	uint64_t revision;  /* private: of the shard's map */
};

/* Computes and writes the shard's map, unless nothing would change. Takes new routes back if the
 * shard cannot reach their owners. Leaves the topology's maps as they were read. Fails like
 * ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_install_run(struct ary_install *install, struct ary_error *err);

#endif
