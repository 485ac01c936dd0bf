/* SPDX-License-Identifier: MIT */
#include "app/restore/shortfall.h"

#include <string.h>

#include "api/admin/report.h"
#include "app/transfer/transfer.h"
#include "base/number.h"

enum {
	MIB = 1 << 20,
	/* The margin is for the writes in flight, for stale data that is not yet reclaimable, and
	 * for the reserve, which grows with the segments. */
	MARGIN_BYTES = 3 * MIB,
	MARGIN_DIVISOR = 32,
	/* A file system keeps up to this fraction of added space for itself and for root. */
	FILE_SYSTEM_DIVISOR = 10,
};

struct target_state {
	struct ary_stats stats; /* only the reserve is set unless `has_stats` */
	bool has_stats;
	bool is_follower; /* the leader has refused the write, and may have another volume */
	bool reclaims;	  /* compaction frees the overwritten values in time for the next writes */
	size_t by_bytes;
};

static bool get(struct ary_transfer *transfer, struct ary_endpoint *server, const char *path)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = path};
	struct ary_error ignored;

	return ary_transfer_run(transfer, server, &request, &ignored) == ARY_OK;
}

static void inspect_server(const struct ary_config *config, struct target_state *state)
{
	struct ary_transfer transfer = {.curl = NULL};
	const struct ary_reply *reply = &transfer.reply;
	struct ary_endpoint server;
	struct ary_error ignored;

	if (ary_endpoint_open(config, config->server, config->timeout_ms, &server, &ignored) !=
	    ARY_OK)
		return;
	state->has_stats = get(&transfer, &server, "/stats") &&
			   ary_report_read_stats(reply, &state->stats, &ignored) == ARY_OK;
	/* Before version 0.5.0, a server refuses writes instead of stalling them. */
	if (state->has_stats)
		state->reclaims = strverscmp(ary_reply_text(reply, "version", ""), "0.5") >= 0;
	if (!state->has_stats || !ary_reply_has(reply, "disk_reserve_bytes"))
		state->stats.disk_reserve_bytes = config->disk_reserve_bytes;
	state->is_follower =
		get(&transfer, &server, "/cluster") &&
		strcmp(ary_reply_text(reply, "leader", ""), ary_reply_text(reply, "self", "")) != 0;
	if (get(&transfer, &server, "/whoami"))
		state->by_bytes = strlen(ary_reply_text(reply, "name", ""));
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
}

static struct target_state inspect(const struct ary_backup_source *target)
{
	struct target_state state = {.reclaims = true};

	if (target->store == NULL) {
		inspect_server(target->config, &state);
		return state;
	}
	ary_store_stats(target->store, &state.stats);
	state.has_stats = true;
	state.reclaims = target->config->compact_stale_bytes > 0;
	return state;
}

/* Returns the free and reclaimable bytes of the target, the reserve included. 0: unknown. */
static uint64_t count_reclaimable(const struct target_state *state, uint64_t largest_bytes)
{
	const struct ary_stats *stats = &state->stats;
	uint64_t bytes = stats->disk_free_bytes;

	if (state->is_follower)
		return 0;
	if (state->reclaims)
		bytes += stats->history_bytes + ary_less_u64(stats->log_bytes, stats->live_bytes);
	/* If every write would fit, the limit is one that the statistics lack, such as a quota. */
	return bytes > stats->disk_reserve_bytes + largest_bytes + MARGIN_BYTES ? 0 : bytes;
}

/* Returns by how many bytes the target's log grows, at most, while the restore is repeated. */
static uint64_t count_growth(const struct target_state *state,
			     const struct ary_restore_footprint *footprint, bool has_other_keys)
{
	uint64_t live_bytes = state->has_stats ? state->stats.live_bytes : UINT64_MAX;
	uint64_t restored_bytes = state->has_stats && !has_other_keys ? live_bytes
								      : footprint->applied_bytes;
	/* An old value stays until the new one is complete. */
	uint64_t twice_bytes = ary_max_u64(ary_min_u64(footprint->largest_bytes, live_bytes),
					   footprint->overwritten_bytes);

	if (!state->reclaims)
		return footprint->appended_bytes;
	return ary_less_u64(footprint->live_bytes_max, restored_bytes) + twice_bytes;
}

/* Whether the target may spend some of ADDED_BYTES on a hint file. A store writes that file only
 * for a long log, and only if the size of its index is free beside the reserve. */
static bool may_write_hint(const struct ary_config *config, const struct ary_stats *stats,
			   const struct ary_restore_footprint *footprint, uint64_t added_bytes)
{
	return stats->log_bytes + footprint->appended_bytes >= config->checkpoint_bytes_min &&
	       added_bytes >= stats->index_bytes;
}

enum ary_status ary_restore_shortfall_estimate(const struct ary_backup_source *target,
					       struct ary_restore_footprint_query query,
					       bool has_other_keys, uint64_t *bytes_out,
					       struct ary_error *err)
{
	const struct target_state state = inspect(target);
	const struct ary_stats *stats = &state.stats;
	struct ary_restore_footprint footprint;

	query.seq = ary_max_u64(query.seq, stats->seq);
	query.by_bytes = state.by_bytes;
	enum ary_status status = ary_restore_footprint_measure(&query, &footprint, err);
	if (status != ARY_OK)
		return status;
	uint64_t bytes = ary_less_u64(count_growth(&state, &footprint, has_other_keys) +
					      stats->disk_reserve_bytes,
				      count_reclaimable(&state, footprint.largest_bytes));
	bytes += MARGIN_BYTES +
		 ary_max_u64(footprint.live_bytes_max, stats->live_bytes) / MARGIN_DIVISOR;
	bytes += bytes / FILE_SYSTEM_DIVISOR;
	if (may_write_hint(target->config, stats, &footprint, bytes))
		bytes += footprint.hint_bytes;
	*bytes_out = (bytes + MIB - 1) / MIB * MIB;
	return ARY_OK;
}
