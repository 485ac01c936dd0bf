/* SPDX-License-Identifier: MIT */
#include "app/move/monitor.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/admin/report.h"
#include "api/message/uri.h"
#include "base/number.h"
#include "app/command.h"
#include "env/input.h"

enum {
	RENEWAL_MS = 250,
	PROGRESS_MS = 1000,
	/* A slow request must not delay the next renewal until the hold has lapsed. */
	REQUEST_MS_MAX = ARY_MONITOR_HOLD_MS / 2,
};

static bool is_stopped(void *context)
{
	struct ary_monitor *monitor = context;

	return atomic_load(&monitor->is_stopped);
}

/* Sends GET PATH to the source. Returns whether its transfer has the reply. */
static bool fetch(struct ary_monitor *monitor, const char *path)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = path,
		.should_stop = is_stopped,
		.sink_context = monitor,
	};

	return ary_transfer_run(&monitor->source.transfer, &monitor->source.server, &request,
				NULL) == ARY_OK;
}

/* Returns the number of keys with the prefix, or 0 if the source does not tell it. */
static uint64_t count_keys(struct ary_monitor *monitor)
{
	struct ary_endpoint *server = &monitor->source.server;
	struct ary_buf path = {.size = 0};
	uint64_t keys = 0;

	/* A count takes time in proportion to the keys. The first round has no hold to renew. */
	server->timeout_ms = server->config->timeout_ms;
	if (!ary_buf_printf(&path, "/keys?count&prefix=") ||
	    !ary_percent_encode(monitor->copy->prefix, &path) || !ary_buf_append_nul(&path) ||
	    !fetch(monitor, (const char *)path.data) ||
	    !ary_reply_number(&monitor->source.transfer.reply, "count", &keys))
		keys = 0;
	server->timeout_ms = REQUEST_MS_MAX;
	ary_buf_release(&path);
	return keys;
}

/* Returns where the copy of ROUND would have to end, or 0 if the source does not tell. The first
 * round counts values, because revisions jump. Later rounds count revisions, of any key. */
static uint64_t find_source_position(struct ary_monitor *monitor, unsigned round)
{
	struct ary_stats stats;

	if (round == 1 && monitor->keys == UINT64_MAX)
		monitor->keys = count_keys(monitor);
	if (round == 1)
		return monitor->keys;
	if (!fetch(monitor, "/stats") ||
	    ary_report_read_stats(&monitor->source.transfer.reply, &stats, NULL) != ARY_OK)
		return 0;
	return stats.seq;
}

static void print_progress(struct ary_monitor *monitor)
{
	const struct ary_copy *copy = monitor->copy;
	unsigned round = atomic_load(&monitor->round);
	uint64_t position = find_source_position(monitor, round);
	uint64_t sets = atomic_load(&copy->sets);
	uint64_t done = round == 1 ? sets : atomic_load(&copy->upto);
	char backlog[40] = "unknown";

	if (position > 0)
		snprintf(backlog, sizeof(backlog), "%" PRIu64 " %s",
			 position - ary_min_u64(done, position),
			 round == 1 ? "values" : "revisions");
	/* On a terminal, the line replaces the copy's progress meter, which is shorter. */
	if (!is_stopped(monitor))
		fprintf(stderr, "%sround %u: %" PRIu64 " values, %" PRIu64 " bytes, backlog %s%s\n",
			ary_is_terminal(2) ? "\r" : "", round, sets, atomic_load(&copy->bytes),
			backlog,
			ary_command_now_ms() < atomic_load(&monitor->hold_until_ms)
				? "; writes are paused"
				: "");
}

static void renew_hold(struct ary_monitor *monitor)
{
	uint64_t seq;

	if (ary_command_now_ms() + ARY_MONITOR_HOLD_MS > atomic_load(&monitor->hold_until_ms))
		return;
	/* The refusal of the step is the renewal. If the hold lapses, the handover fails safely. */
	enum ary_status refusal = ary_shard_step(&monitor->source, &monitor->renewal, &seq, NULL);
	(void)refusal;
}

/* Waits until the next renewal. Returns false once the monitor is stopped. */
static bool await_tick(struct ary_monitor *monitor)
{
	ary_mutex_lock(&monitor->lock);
	if (!is_stopped(monitor))
		(void)ary_cond_wait_ms(&monitor->changed, &monitor->lock, RENEWAL_MS);
	ary_mutex_unlock(&monitor->lock);
	return !is_stopped(monitor);
}

static void watch(void *context)
{
	struct ary_monitor *monitor = context;
	uint64_t progress_ms = ary_command_now_ms() + PROGRESS_MS;

	while (await_tick(monitor)) {
		renew_hold(monitor);
		if (ary_command_now_ms() < progress_ms)
			continue;
		progress_ms = ary_command_now_ms() + PROGRESS_MS;
		print_progress(monitor);
	}
}

enum ary_status ary_monitor_start(struct ary_monitor *monitor, const struct ary_copy *copy,
				  struct ary_placement handover, struct ary_error *err)
{
	*monitor = (struct ary_monitor){
		.round = 1,
		.copy = copy,
		.renewal = handover,
		.keys = UINT64_MAX,
	};
	/* A renewal must never give the prefix away in the middle of a round. The hold has begun
	 * with a change after some copied revision, so a copy up to revision 1 is always behind. */
	monitor->renewal.copied = 1;
	enum ary_status status = ary_endpoint_copy(copy->from, &monitor->source.server, err);
	if (status != ARY_OK)
		return status;
	monitor->source.server.timeout_ms = REQUEST_MS_MAX;
	ary_mutex_init(&monitor->lock);
	ary_cond_init(&monitor->changed);
	status = ary_thread_start(&monitor->thread, "monitor", watch, monitor, err);
	if (status != ARY_OK)
		ary_monitor_stop(monitor);
	return status;
}

void ary_monitor_stop(struct ary_monitor *monitor)
{
	ary_mutex_lock(&monitor->lock);
	atomic_store(&monitor->is_stopped, true);
	ary_cond_signal(&monitor->changed);
	ary_mutex_unlock(&monitor->lock);
	ary_thread_join(&monitor->thread);
	ary_cond_release(&monitor->changed);
	ary_mutex_release(&monitor->lock);
	ary_shard_close(&monitor->source);
}
