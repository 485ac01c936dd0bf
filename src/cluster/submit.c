/* SPDX-License-Identifier: MIT */
/* On the leader: passes a write, its own or a forwarded one, to the module that decides it. */
#include "cluster/cluster_private.h"
#include "store/update/update.h"

void ary_cluster_submit(struct ary_cluster *cluster, struct ary_store *store,
			struct ary_write *write)
{
	if (write->op == ARY_WRITE_MEMBERS)
		ary_membership_begin(&cluster->membership, write);
	else if (write->op == ARY_WRITE_UPDATE)
		ary_update_submit(store, write);
	else
		ary_store_submit(store, write);
}
