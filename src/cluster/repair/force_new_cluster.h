/* SPDX-License-Identifier: MIT */
/* Takes a machine's directory out of its cluster, when most of the other machines are gone for
 * good. It becomes the first machine of a new cluster with all that it has. */
#ifndef ARY_CLUSTER_REPAIR_FORCE_NEW_CLUSTER_H
#define ARY_CLUSTER_REPAIR_FORCE_NEW_CLUSTER_H

#include "env/env.h"
#include "store/store.h"

struct ary_force_new_report {
	uint64_t committed; /* records up to this seq are known to be committed */
	uint64_t last;	    /* those up to this one are there. A later one may have been
			     * acknowledged, and is lost then */
};

/* The directory is that of OPTIONS, and no process may have it open. INVALID: it belongs to no
 * cluster. LOCKED, CORRUPT, IO: nothing has changed. */
ARY_MUST_CHECK enum ary_status ary_cluster_force_new(const struct ary_store_options *options,
						     struct ary_force_new_report *out,
						     struct ary_error *err);

#endif
