/* SPDX-License-Identifier: MIT */
#include "api/admin/admin.h"

#include <stdlib.h>

#include "api/admin/cluster.h"
#include "api/admin/report.h"
#include "api/admin/traffic.h"
#include "api/auth/describe.h"
#include "api/message/await_data.h"
#include "api/message/context.h"
#include "api/message/host.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "store/placement/placement.h"

/* ---- Compaction and statistics ---- */

enum ary_step ary_admin_compact_progress(struct ary_api *api, struct ary_call *call)
{
	struct ary_compaction_report report;
	uint64_t run = 0;
	enum ary_step step = ary_query_number(call, "run", 1, UINT64_MAX, &run);

	if (step != ARY_STEP_GO_ON)
		return step;
	if (run == 0)
		ary_store_compaction_report(ary_api_store(api), &report);
	else if (!ary_store_compaction_find(ary_api_store(api), run, &report))
		return ary_problem_respond(call, ARY_PROBLEM_NO_SUCH_RESOURCE,
					   "compaction %llu is unknown: it was cancelled before it "
					   "began, is too old, or the server has restarted since",
					   (unsigned long long)run);
	ary_report_write_compaction(&call->response, 200, &report);
	return ARY_STEP_RESPOND;
}

static void wake(struct ary_compaction_request *request)
{
	struct ary_call *call = request->context;

	call->wake(call);
}

/* Starts a compaction and responds with 202. The client does not wait for the result, so this first
 * checks that the compaction can run. */
static enum ary_step compact_async(struct ary_api *api, struct ary_call *call)
{
	struct ary_store *store = ary_api_store(api);
	struct ary_compaction_report report;
	struct ary_error err = {0};
	enum ary_status status = ary_store_ready(store, &err);
	struct ary_bytes prefix = ary_forwarded_prefix(call);
	uint64_t run;

	if (ary_api_phase(api) == ARY_PHASE_DRAINING)
		return ary_problem_respond_status(call, ARY_SHUTDOWN, NULL);
	if (status == ARY_READ_ONLY)
		return ary_problem_respond_status(call, status, &err);
	run = ary_store_compact_start(store, call->compaction.full);
	/* The run is not found if another client has cancelled it already. Then report the current
	 * or the last compaction. */
	if (!ary_store_compaction_find(store, run, &report))
		ary_store_compaction_report(store, &report);
	ary_report_write_compaction(&call->response, 202, &report);
	ary_response_field(&call->response, "Location", "%.*s/compact?run=%llu", (int)prefix.size,
			   (const char *)prefix.data, (unsigned long long)run);
	ary_response_constant(&call->response, "Preference-Applied", "respond-async");
	return ARY_STEP_RESPOND;
}

enum ary_step ary_admin_compact_check(struct ary_api *api, struct ary_call *call)
{
	(void)api;
	return ary_query_flag(call, "full", &call->compaction.full);
}

enum ary_step ary_admin_compact(struct ary_api *api, struct ary_call *call)
{
	if (ary_prefer_has(call, "respond-async"))
		return compact_async(api, call);
	call->compaction.done = wake;
	call->compaction.context = call;
	return ARY_STEP_PARK;
}

void ary_admin_compact_launch(struct ary_api *api, struct ary_call *call)
{
	ary_replica_compact(atomic_load(&api->replica), &call->compaction);
}

void ary_admin_compact_finish(struct ary_api *api, struct ary_call *call)
{
	const struct ary_compaction_report *report = &call->compaction.report;

	(void)api;
	if (report->status == ARY_OK)
		ary_report_write_compaction(&call->response, 200, report);
	else
		(void)ary_problem_respond_status(call, report->status, &report->error);
}

/* Cancels the running compaction, which may take a moment to stop. Its finished merges stay. */
enum ary_step ary_admin_compact_cancel(struct ary_api *api, struct ary_call *call)
{
	struct ary_store *store = ary_api_store(api);
	bool is_running = ary_store_compact_cancel(store);
	struct ary_compaction_report report;

	ary_store_compaction_report(store, &report);
	ary_report_write_compaction(&call->response, is_running ? 202 : 200, &report);
	return ARY_STEP_RESPOND;
}

enum ary_step ary_admin_stats(struct ary_api *api, struct ary_call *call)
{
	struct ary_issuers *issuers = ary_describe_ref_issuers(api);
	struct ary_report_server server = {
		.flight_bytes = ary_budget_used(ary_api_flight_bytes(api)),
		.has_history = ary_query_is_set(call, "history"),
		.has_memory = ary_query_is_set(call, "memory"),
		.has_traffic = ary_query_is_set(call, "traffic"),
		.has_issuers = issuers != NULL,
	};
	struct ary_stats stats;

	if (server.has_traffic)
		server.traffic = ary_traffic_describe(api, ary_monotonic_ms(api->options.env));
	if (server.has_issuers)
		server.jwt = ary_describe_issuers(api, issuers);
	ary_issuers_unref(issuers);
	ary_store_stats(ary_api_store(api), &stats);
	ary_report_write_stats(&call->response, api->options.version, &stats,
			       call->is_inner ? NULL : &server);
	return ARY_STEP_RESPOND;
}

/* ---- Probes ---- */

/* Liveness means that the server replies. /livez checks nothing else, because a failure would get
 * the server restarted. Readiness means that the server can serve requests now. */

/* The body of the response to a probe. */
struct report {
	struct ary_buf text;
	bool verbose;
	bool is_for_reads; /* `?reads`: omit the checks that only writes must pass */
	bool omits_data;   /* `?exclude=data` */
	bool failed;
	bool incomplete; /* memory ran out */
};

static void append(struct report *report, const char *text)
{
	if (!ary_buf_append(&report->text, ary_bytes_of(text)))
		report->incomplete = true;
}

/* Adds the result of check NAME. REASON is NULL if the check passed. Passed checks are shown only
 * in a verbose report. */
static void add_check(struct report *report, const char *name, const char *reason)
{
	if (reason == NULL && !report->verbose)
		return;
	append(report, reason == NULL ? "[+]" : "[-]");
	append(report, name);
	append(report, reason == NULL ? " ok" : " failed: ");
	append(report, reason == NULL ? "" : reason);
	append(report, "\n");
	report->failed = report->failed || reason != NULL;
}

/* Returns an empty report for CALL. Does not validate the query: a bad parameter must not fail a
 * probe. */
static struct report begin_report(const struct ary_call *call)
{
	struct ary_bytes excluded;

	return (struct report){
		.verbose = ary_query_is_set(call, "verbose"),
		.is_for_reads = ary_query_is_set(call, "reads"),
		.omits_data = ary_query_find(call->query, ary_bytes_of("exclude"), &excluded) &&
			      ary_bytes_equal(excluded, ary_bytes_of("data")),
	};
}

static enum ary_step respond(struct ary_call *call, struct report *report)
{
	struct ary_response *response = &call->response;

	append(report, report->failed ? "not ready\n" : "ok\n");
	ary_respond_owned(response, report->failed ? 503 : 200, ARY_TYPE_TEXT, &report->text);
	response->incomplete = response->incomplete || report->incomplete;
	ary_response_constant(response, "Cache-Control", "no-store");
	if (report->failed)
		ary_response_constant(response, "Retry-After", "1");
	return ARY_STEP_RESPOND;
}

enum ary_step ary_admin_livez(struct ary_api *api, struct ary_call *call)
{
	struct report report = begin_report(call);

	(void)api;
	add_check(&report, "process", NULL);
	return respond(call, &report);
}

static void check_replay(struct ary_api *api, struct report *report)
{
	uint64_t done = atomic_load(&api->replay_done_bytes);
	uint64_t total = atomic_load(&api->replay_total_bytes);
	double percent = total > 0 ? 100.0 * (double)done / (double)total : 0.0;
	struct ary_error reason;

	if (atomic_load(&api->is_locked_out)) {
		add_check(report, "replay", "another process has the directory open");
		return;
	}
	/* `done` can exceed `total`, because the two counters are not updated together. */
	if (percent > 100.0)
		percent = 100.0;
	(void)ary_fail(&reason, ARY_BUSY, "%.1f %% of %llu bytes are read", percent,
		       (unsigned long long)total);
	add_check(report, "replay", reason.text);
}

static void check_writes(struct ary_api *api, struct report *report)
{
	struct ary_error err = {0};
	enum ary_status status = ary_store_probe(ary_api_store(api), &err);

	add_check(report, "log", status == ARY_OK || status == ARY_NO_SPACE ? NULL : err.text);
	add_check(report, "disk", status == ARY_NO_SPACE ? err.text : NULL);
}

static void check_store(struct ary_api *api, struct report *report)
{
	add_check(report, "replay", NULL);
	if (!report->is_for_reads)
		check_writes(api, report);
	if (ary_placements_exist(ary_api_store(api)))
		add_check(report, "places",
			  ary_placements_are_known(ary_api_store(api)) ? NULL : ARY_PLACEMENT_HINT);
	bool is_due = ary_await_data_is_due(api);
	if ((api->options.awaits_data || is_due) && !report->omits_data)
		add_check(report, "data", is_due ? ary_await_data_hint(api) : NULL);
}

/* Adds the cluster's readiness check to REPORT, if this node is in a cluster. Returns false if that
 * check failed. The caller then omits the replay check, because a node that waits for its peers has
 * no log to replay. */
static bool check_cluster(struct ary_api *api, struct report *report)
{
	struct ary_error err;
	bool is_ready = ary_admin_cluster_ready(api, report->is_for_reads, &err) == ARY_OK;

	if (api->cluster != NULL)
		add_check(report, "cluster", is_ready ? NULL : err.text);
	return is_ready;
}

/* Adds a warning for each peer with clock skew. Skew does not fail the readiness probe. */
static void add_clock_skew(struct ary_api *api, struct report *report)
{
	struct ary_cluster_state state;

	if (api->cluster == NULL)
		return;
	ary_cluster_describe(api->cluster, &state);
	for (size_t peer = 0; peer < state.count; peer++) {
		const struct ary_cluster_member *member = &state.members[peer];

		if (!ary_report_has_clock_skew(member))
			continue;
		if (!ary_buf_printf(&report->text,
				    "[!]clock of %s is %.3f s %s that of this node\n",
				    member->address, (double)llabs(member->ahead_ms) / 1000,
				    member->ahead_ms > 0 ? "ahead of" : "behind"))
			report->incomplete = true;
	}
}

/* Returns the report of all readiness checks that need no wait. */
static struct report check_readiness(struct ary_api *api, const struct ary_call *call)
{
	bool draining = ary_api_phase(api) == ARY_PHASE_DRAINING;
	struct report report = begin_report(call);
	bool has_store = atomic_load(&api->replica) != NULL;
	if (has_store)
		check_store(api, &report);
	if (check_cluster(api, &report) && !has_store)
		check_replay(api, &report);
	add_clock_skew(api, &report);
	add_check(&report, "drain", draining ? "the server is stopping" : NULL);
	return report;
}

/* A node's state does not tell whether it can read: a follower with a full disk can, until it
 * misses a write. So `?reads` waits for a ReadIndex, as a read does. */
enum ary_step ary_admin_readyz(struct ary_api *api, struct ary_call *call)
{
	struct report report = check_readiness(api, call);

	if (!report.is_for_reads || report.failed || api->cluster == NULL)
		return respond(call, &report);
	ary_buf_release(&report.text);
	return ARY_STEP_PARK;
}

void ary_admin_readyz_finish(struct ary_api *api, struct ary_call *call)
{
	struct report report = check_readiness(api, call);

	add_check(&report, "read",
		  call->read_index.request.status == ARY_OK
			  ? NULL
			  : "this node cannot confirm that it has the latest writes");
	(void)respond(call, &report);
}
