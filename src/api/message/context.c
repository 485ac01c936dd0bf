/* SPDX-License-Identifier: MIT */
#include "api/message/context.h"

#include "store/import/importer.h"
#include "store/update/update.h"

void ary_api_set_progress(struct ary_api *api, uint64_t done_bytes, uint64_t total_bytes)
{
	atomic_store(&api->replay_total_bytes, total_bytes);
	atomic_store(&api->replay_done_bytes, done_bytes);
}

void ary_api_set_locked_out(struct ary_api *api, bool is_locked_out)
{
	atomic_store(&api->is_locked_out, is_locked_out);
}

void ary_api_set_serving(struct ary_api *api, struct ary_replica *replica)
{
	ary_update_set_budget(ary_replica_store(replica), &api->flight_bytes);
	atomic_store(&api->replica, replica);
}

void ary_api_set_draining(struct ary_api *api)
{
	atomic_store(&api->draining, true);
}

void ary_api_cancel_reads(struct ary_api *api)
{
	atomic_store(&api->cancels_reads, true);
}

bool ary_api_are_reads_cancelled(struct ary_api *api)
{
	return atomic_load(&api->cancels_reads);
}

bool ary_api_is_disk_hung(struct ary_api *api)
{
	return atomic_load(&api->replica) != NULL && ary_store_is_hung(ary_api_store(api));
}

struct ary_budget *ary_api_delete_bytes(struct ary_api *api)
{
	struct ary_budget *budget = ary_api_capped_bytes(api);

	return budget == NULL || ary_budget_fits(budget, ary_importer_base_bytes_max())
		       ? budget
		       : &api->delete_bytes;
}

struct ary_budget *ary_api_loan_bytes(struct ary_api *api)
{
	struct ary_cluster_state state;

	if (api->cluster == NULL)
		return NULL;
	ary_cluster_describe(api->cluster, &state);
	return state.leader != state.self ? &api->flight_bytes : NULL;
}

struct ary_budget *ary_api_flight_bytes(struct ary_api *api)
{
	return &api->flight_bytes;
}

struct ary_budget *ary_api_long_body_bytes(struct ary_api *api)
{
	return &api->long_body_bytes;
}

struct ary_budget *ary_api_watchers(struct ary_api *api)
{
	return &api->watchers;
}
