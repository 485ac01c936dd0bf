/* SPDX-License-Identifier: MIT */
#include "api/admin/metrics.h"

#include <inttypes.h>
#include <stddef.h>
#include <string.h>

#include "api/admin/cluster.h"
#include "api/admin/report.h"
#include "api/admin/request_stats.h"
#include "api/auth/describe.h"
#include "api/auth/refusals.h"
#include "api/changes/feed.h"
#include "api/message/await_data.h"
#include "api/message/context.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/proxy/failover.h"
#include "api/rate/rate.h"
#include "api/rate/shed.h"
#include "base/memory/clients.h"
#include "base/memory/shortage.h"
#include "env/rusage.h"
#include "store/placement/placement.h"

#define TYPE_METRICS "text/plain; version=0.0.4; charset=utf-8"

/* The response body that is being built. If memory runs out, the response is a 503. */
struct report {
	struct ary_buf text;
	bool incomplete;
};

#define PUT(report, ...) \
	((report)->incomplete = !ary_buf_printf(&(report)->text, __VA_ARGS__) || \
				(report)->incomplete)

static void begin(struct report *report, const char *name, const char *type, const char *help)
{
	PUT(report, "# HELP %s %s\n# TYPE %s %s\n", name, help, name, type);
}

static void add(struct report *report, const char *name, const char *type, const char *help,
		uint64_t number)
{
	begin(report, name, type, help);
	PUT(report, "%s %" PRIu64 "\n", name, number);
}

static void add_histogram(struct report *report, const char *name, const char *help,
			  const struct ary_histogram *histogram)
{
	uint64_t count = 0;
	uint64_t sum_ns = atomic_load(&histogram->sum_ns);

	begin(report, name, "histogram", help);
	for (size_t i = 0; i < ARY_HISTOGRAM_BOUNDS; i++) {
		count += atomic_load(&histogram->counts[i]);
		PUT(report, "%s_bucket{le=\"%s\"} %" PRIu64 "\n", name,
		    ary_histogram_bounds[i].seconds, count);
	}
	count += atomic_load(&histogram->counts[ARY_HISTOGRAM_BOUNDS]);
	PUT(report, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n", name, count);
	PUT(report, "%s_sum %" PRIu64 ".%09" PRIu64 "\n%s_count %" PRIu64 "\n", name,
	    sum_ns / 1000000000, sum_ns % 1000000000, name, count);
}

/* ---- The store ---- */

static const struct {
	const char *name;
	const char *type;
	const char *help;
	size_t offset;
} store_metrics[] = {
	{"aryavarth_keys", "gauge", "Keys that have a value.", offsetof(struct ary_stats, keys)},
	{"aryavarth_seq", "gauge", "Revision of the last write.", offsetof(struct ary_stats, seq)},
	{"aryavarth_log_bytes", "gauge", "Size of all segments.",
	 offsetof(struct ary_stats, log_bytes)},
	{"aryavarth_log_stale_bytes", "gauge", "Bytes in segments that a compaction could free.",
	 offsetof(struct ary_stats, stale_bytes)},
	{"aryavarth_disk_free_bytes", "gauge", "Free disk space for the log.",
	 offsetof(struct ary_stats, disk_free_bytes)},
	{"aryavarth_memory_limit_bytes", "gauge", "The memory limit. 0: none.",
	 offsetof(struct ary_stats, memory_limit_bytes)},
	{"aryavarth_memory_keys_bytes", "gauge", "Memory that the keys take.",
	 offsetof(struct ary_stats, memory_keys_bytes)},
	{"aryavarth_memory_keys_bytes_max", "gauge",
	 "Memory of keys beyond which new ones are refused, or a cache evicts. 0: no limit.",
	 offsetof(struct ary_stats, memory_keys_bytes_max)},
	{"aryavarth_history_bytes", "gauge", "Size of the history: earlier values and tombstones.",
	 offsetof(struct ary_stats, history_bytes)},
	{"aryavarth_history_early_drops_total", "counter",
	 "Times that history was dropped before --history was over.",
	 offsetof(struct ary_stats, history_early_drops)},
	{"aryavarth_cold_reads_total", "counter",
	 "Reads that missed the page cache. A page of a list counts once.",
	 offsetof(struct ary_stats, cold_reads)},
	{"aryavarth_cache_bytes", "gauge", "Size beyond which values are evicted. 0: never.",
	 offsetof(struct ary_stats, cache_bytes)},
	{"aryavarth_cache_evictions_total", "counter",
	 "Evicted values. They also count as writes with op=remove.",
	 offsetof(struct ary_stats, evicted)},
	{"aryavarth_cache_waits_total", "counter", "Writes that waited for room in the cache.",
	 offsetof(struct ary_stats, cache_waits)},
	{"aryavarth_syncs_total", "counter", "Fsyncs of the log.",
	 offsetof(struct ary_stats, syncs)},
};

static void add_store(struct report *report, struct ary_store *store)
{
	struct ary_stats stats;

	ary_store_stats(store, &stats);
	for (size_t i = 0; i < sizeof(store_metrics) / sizeof(store_metrics[0]); i++) {
		uint64_t number;

		memcpy(&number, (const char *)&stats + store_metrics[i].offset, sizeof(number));
		add(report, store_metrics[i].name, store_metrics[i].type, store_metrics[i].help,
		    number);
	}
	add(report, "aryavarth_read_only", "gauge",
	    "1: the store is read-only until it is restarted.", stats.read_only);
	add(report, "aryavarth_disk_hung", "gauge",
	    "1: writes are refused until the disk responds.", ary_store_is_hung(store));
	add(report, "aryavarth_history_overdue", "gauge",
	    "1: deleted values may stay in the files for longer than --history-max.",
	    stats.is_history_overdue);
	add(report, "aryavarth_history_since_timestamp_seconds", "gauge",
	    "Time since which the history is complete. 0: since the store was created.",
	    stats.history_since_ms / 1000);
	begin(report, "aryavarth_writes_total", "counter",
	      "Writes that changed a key, by op: set, remove or expire.");
	PUT(report, "aryavarth_writes_total{op=\"set\"} %" PRIu64 "\n", stats.sets);
	PUT(report, "aryavarth_writes_total{op=\"remove\"} %" PRIu64 "\n", stats.removes);
	PUT(report, "aryavarth_writes_total{op=\"expire\"} %" PRIu64 "\n", stats.expired);
	begin(report, "aryavarth_compactions_total", "counter",
	      "Finished compactions, by result: ok, failed or cancelled.");
	PUT(report, "aryavarth_compactions_total{result=\"ok\"} %" PRIu64 "\n",
	    stats.compactions_done);
	PUT(report, "aryavarth_compactions_total{result=\"failed\"} %" PRIu64 "\n",
	    stats.compactions_failed);
	PUT(report, "aryavarth_compactions_total{result=\"cancelled\"} %" PRIu64 "\n",
	    stats.compactions_cancelled);
	add_histogram(report, "aryavarth_sync_duration_seconds", "Duration of fsyncs of the log.",
		      ary_store_sync_durations(store));
}

/* ---- The cluster ---- */

/* Only the leader exports replication lag, so that a sum over all nodes counts each member once. */
static void add_lags(struct report *report, const struct ary_cluster_state *state)
{
	begin(report, "aryavarth_cluster_lag_records", "gauge",
	      "Replication lag of a member, in records. Only the leader exports it.");
	for (size_t peer = 0; peer < state->count; peer++) {
		int64_t lag = ary_report_lag(state, peer);

		if (lag >= 0 && peer != state->self)
			PUT(report, "aryavarth_cluster_lag_records{member=\"%s\"} %" PRId64 "\n",
			    state->members[peer].address, lag);
	}
}

static void add_clocks(struct report *report, const struct ary_cluster_state *state)
{
	begin(report, "aryavarth_cluster_clock_ahead_seconds", "gauge",
	      "How far the clock of a member is ahead of this node's.");
	for (size_t peer = 0; peer < state->count; peer++) {
		const struct ary_cluster_member *member = &state->members[peer];

		if (member->has_clock && member->is_connected && peer != state->self)
			PUT(report, "aryavarth_cluster_clock_ahead_seconds{member=\"%s\"} %.3f\n",
			    member->address, (double)member->ahead_ms / 1000);
	}
}

static void add_cluster(struct report *report, struct ary_cluster *cluster)
{
	struct ary_cluster_state state;
	uint64_t connected = 0;
	uint64_t failing = 0;

	ary_cluster_describe(cluster, &state);
	for (size_t peer = 0; peer < state.count; peer++) {
		const struct ary_cluster_member *member = &state.members[peer];

		connected += peer != state.self && member->is_connected;
		failing += !member->is_connected || member->has_lost_data || member->is_lagging;
	}
	add(report, "aryavarth_cluster_has_leader", "gauge", "1: this node knows a leader.",
	    state.leader != SIZE_MAX);
	add(report, "aryavarth_cluster_is_leader", "gauge", "1: this node is the leader.",
	    state.leader == state.self);
	add(report, "aryavarth_cluster_term", "gauge", "The current Raft term.", state.term);
	add(report, "aryavarth_cluster_leader_changes_total", "counter",
	    "Leader changes that this node has seen.", state.elections);
	add(report, "aryavarth_cluster_peers", "gauge", "Other nodes of the cluster.",
	    state.count - 1);
	add(report, "aryavarth_cluster_peers_connected", "gauge",
	    "Other nodes that this node is connected to.", connected);
	add(report, "aryavarth_cluster_members_failing", "gauge",
	    "Members that are not connected, have lost their data, or lag.", failing);
	add(report, "aryavarth_cluster_forwarded_writes_total", "counter",
	    "Writes that this node has forwarded to the leader.", state.forwarded);
	begin(report, "aryavarth_cluster_lag_seconds", "gauge",
	      "How long this node has been behind the leader.");
	PUT(report, "aryavarth_cluster_lag_seconds %" PRIu64 ".%03" PRIu64 "\n",
	    state.lag_ms / 1000, state.lag_ms % 1000);
	add_clocks(report, &state);
	if (state.leader == state.self)
		add_lags(report, &state);
}

/* ---- Requests ---- */

static void add_requests(void *context, const struct ary_route *route, enum ary_method method,
			 unsigned status, uint64_t count)
{
	struct report *report = context;
	const char *placeholder = "";

	if (route != NULL && route->has_key)
		placeholder = route->is_base64 ? "{key64}" : "{key}";
	else if (route != NULL && route->has_suffix)
		placeholder = "{slug}";
	PUT(report,
	    "aryavarth_http_requests_total{method=\"%s\",route=\"%s%s\",code=\"%u\"} %" PRIu64 "\n",
	    ary_method_name(method), route != NULL ? route->path : "other", placeholder, status,
	    count);
}

static void add_request_stats(struct report *report, struct ary_api *api)
{
	const struct ary_request_stats *first = atomic_load(&api->request_stats);
	struct ary_histogram durations = {0};

	begin(report, "aryavarth_http_requests_total", "counter",
	      "Completed requests. 499: the client disconnected before the response.");
	ary_request_stats_each(first, add_requests, report);
	ary_request_stats_durations(first, &durations);
	add_histogram(report, "aryavarth_http_request_duration_seconds",
		      "Time from the end of a request to the start of its response. "
		      "Omits long polls.",
		      &durations);
	add(report, "aryavarth_reads_shed_total", "counter", "Reads that got 503 in an overload.",
	    ary_shed_count(api->shed));
	add(report, "aryavarth_connections", "gauge", "Open connections, without watchers.",
	    ary_request_stats_connections(first));
	add(report, "aryavarth_watchers", "gauge", "Clients that read the change feed.",
	    ary_budget_used(&api->watchers));
	add(report, "aryavarth_connections_max", "gauge",
	    "The limit of connections, or how many fit into memory now.", api->connections_max);
	add(report, "aryavarth_watchers_max", "gauge",
	    "The limit of watchers, or how many fit into memory now.",
	    ary_changes_watchers_max(api));
}

static void add_memory(struct report *report)
{
	add(report, "aryavarth_memory_clients_bytes", "gauge",
	    "Memory of connections and watchers, with their socket buffers.", ary_clients_bytes());
	begin(report, "aryavarth_memory_refusals_total", "counter",
	      "Refused for lack of memory: a connection, waiter, watcher, request or key. "
	      "eviction: a client was disconnected.");
	for (enum ary_shortage kind = 0; kind < ARY_SHORTAGE_KINDS; kind++)
		PUT(report, "aryavarth_memory_refusals_total{kind=\"%s\"} %" PRIu64 "\n",
		    ary_shortage_name(kind), ary_shortage_count(kind));
}

static void add_rate(struct report *report, struct ary_rate *rate)
{
	static const char *const limits[ARY_RATE_LIMITS] = {
		[ARY_RATE_WRITES] = "writes",
		[ARY_RATE_STREAMS] = "streams",
		[ARY_RATE_REQUESTS] = "requests",
		[ARY_RATE_BYTES] = "bytes",
	};

	begin(report, "aryavarth_rate_refusals_total", "counter",
	      "Requests beyond their caller's limit: writes, streams, requests or bytes.");
	for (size_t i = 0; i < ARY_RATE_LIMITS; i++)
		PUT(report, "aryavarth_rate_refusals_total{limit=\"%s\"} %" PRIu64 "\n", limits[i],
		    atomic_load(&rate->refusals[i]));
	add(report, "aryavarth_rate_subjects", "gauge", "Callers that the rate limiter remembers.",
	    ary_subjects_count(rate->subjects));
	add(report, "aryavarth_user_streams", "gauge",
	    "Open streams that count for --user-streams.", atomic_load(&rate->streams));
}

static void add_proxy(struct report *report, const struct ary_failover_stats *stats)
{
	static const char *const outcomes[ARY_FAILOVER_OUTCOME_COUNT] = {
		[ARY_FAILOVER_REPLIED] = "replied",
		[ARY_FAILOVER_FAILED] = "failed",
		[ARY_FAILOVER_UNCERTAIN] = "unknown",
		[ARY_FAILOVER_CANCELLED] = "cancelled",
	};

	begin(report, "aryavarth_proxy_requests_total", "counter", "Requests to other shards.");
	for (size_t i = 0; i < ARY_FAILOVER_OUTCOME_COUNT; i++)
		PUT(report, "aryavarth_proxy_requests_total{outcome=\"%s\"} %" PRIu64 "\n",
		    outcomes[i], atomic_load(&stats->requests[i]));
	add(report, "aryavarth_proxy_failovers_total", "counter",
	    "Times that a request went on to another address of its shard.",
	    atomic_load(&stats->failovers));
	add(report, "aryavarth_proxy_requests_in_flight", "gauge",
	    "Open requests to other shards, including watches.", atomic_load(&stats->in_flight));
	add_histogram(report, "aryavarth_proxy_request_duration_seconds",
		      "Time from the end of a request to another shard to the start of its reply, "
		      "over all addresses tried. Omits long polls and change feeds.",
		      &stats->durations);
}

/* ---- Tokens and JWTs ---- */

static void add_tokens(struct report *report, struct ary_api *api)
{
	add(report, "aryavarth_tokens_expiring", "gauge",
	    "Tokens of the token file that expire within 7 days.",
	    ary_describe_count_tokens(api, ARY_TOKEN_EXPIRING));
	add(report, "aryavarth_tokens_expired", "gauge",
	    "Expired tokens that the token file still has.",
	    ary_describe_count_tokens(api, ARY_TOKEN_EXPIRED));
}

/* Begins a sample of METRIC, and leaves its labels open. No name of an issuer needs an escape. */
static void put_issuer(struct report *report, const char *metric, struct ary_bytes name)
{
	PUT(report, "%s{issuer=\"%.*s\"", metric, (int)name.size, (const char *)name.data);
}

static void add_key_sets(struct report *report, const struct ary_issuer_status *issuers,
			 size_t count)
{
	begin(report, "aryavarth_jwks_keys", "gauge", "Usable keys in the JWK set of an issuer.");
	for (size_t i = 0; i < count; i++) {
		put_issuer(report, "aryavarth_jwks_keys", issuers[i].name);
		PUT(report, "} %zu\n", issuers[i].keys);
	}
	begin(report, "aryavarth_jwks_age_seconds", "gauge",
	      "Time since the JWK set of an issuer was last fetched, or read from a valid file. "
	      "Without a set: since the first try.");
	for (size_t i = 0; i < count; i++) {
		put_issuer(report, "aryavarth_jwks_age_seconds", issuers[i].name);
		PUT(report, "} %" PRIu64 "\n", issuers[i].age_ms / 1000);
	}
}

static void add_refusals(struct report *report, struct ary_api *api, struct ary_bytes issuer)
{
	const struct ary_jwt_counts counts = ary_refusals_summarize(api, issuer).total;

	for (unsigned reason = 0; reason < ARY_JWT_REASON_COUNT; reason++) {
		put_issuer(report, "aryavarth_jwt_refusals_total", issuer);
		PUT(report, ",reason=\"%s\"} %" PRIu64 "\n",
		    ary_reason_name((enum ary_jwt_reason)reason), counts.refused[reason]);
	}
}

static void add_issuers(struct report *report, struct ary_api *api)
{
	struct ary_issuers *issuers = ary_describe_ref_issuers(api);
	struct ary_issuer_status statuses[ARY_ISSUERS_MAX];

	if (issuers == NULL)
		return;
	size_t count = ary_describe_statuses(issuers, statuses);

	add_key_sets(report, statuses, count);
	begin(report, "aryavarth_jwt_accepted_total", "counter", "Requests with a valid JWT.");
	for (size_t i = 0; i < count; i++) {
		put_issuer(report, "aryavarth_jwt_accepted_total", statuses[i].name);
		PUT(report, "} %" PRIu64 "\n",
		    ary_refusals_summarize(api, statuses[i].name).total.accepted);
	}
	begin(report, "aryavarth_jwt_refusals_total", "counter",
	      "Requests whose JWT was refused. An empty issuer: the token fits no issuer line.");
	add_refusals(report, api, ary_bytes_of(""));
	for (size_t i = 0; i < count; i++)
		add_refusals(report, api, statuses[i].name);
	ary_issuers_unref(issuers);
}

/* ---- The process ---- */

static void add_process(struct report *report, const struct ary_api *api)
{
	struct ary_rusage usage;

	ary_rusage_read(&usage);
	begin(report, "process_cpu_seconds_total", "counter", "Processor time used.");
	PUT(report, "process_cpu_seconds_total %" PRIu64 ".%06" PRIu64 "\n", usage.cpu_us / 1000000,
	    usage.cpu_us % 1000000);
	begin(report, "process_start_time_seconds", "gauge", "When the process started.");
	PUT(report, "process_start_time_seconds %" PRIu64 ".%03" PRIu64 "\n",
	    api->started_ms / 1000, api->started_ms % 1000);
	add(report, "process_resident_memory_bytes", "gauge",
	    "Memory in use, with the mapped pages of the log.", usage.resident_bytes);
	add(report, "process_virtual_memory_bytes", "gauge", "Size of the address space.",
	    usage.virtual_bytes);
	add(report, "process_open_fds", "gauge", "Open file descriptors.", usage.files);
	add(report, "process_max_fds", "gauge", "Limit of open file descriptors.", usage.files_max);
}

static bool is_ready(struct ary_api *api)
{
	return ary_api_phase(api) == ARY_PHASE_SERVING &&
	       ary_store_probe(ary_api_store(api), NULL) == ARY_OK &&
	       ary_placements_are_known(ary_api_store(api)) && !ary_await_data_is_due(api) &&
	       ary_admin_cluster_ready(api, false, NULL) == ARY_OK;
}

enum ary_step ary_metrics_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_response *response = &call->response;
	struct report report = {.incomplete = false};

	begin(&report, "aryavarth_build_info", "gauge", "The version that runs.");
	PUT(&report, "aryavarth_build_info{version=\"%s\"} 1\n", api->options.version);
	add(&report, "aryavarth_ready", "gauge", "1: /readyz answers 200.", is_ready(api));
	if (atomic_load(&api->replica) != NULL)
		add_store(&report, ary_api_store(api));
	if (api->cluster != NULL)
		add_cluster(&report, api->cluster);
	add_request_stats(&report, api);
	add_memory(&report);
	add_rate(&report, api->rate);
	add_tokens(&report, api);
	add_issuers(&report, api);
	if (api->failover != NULL)
		add_proxy(&report, ary_failover_stats(api->failover));
	add_process(&report, api);
	ary_respond_owned(response, 200, TYPE_METRICS, &report.text);
	response->incomplete = response->incomplete || report.incomplete;
	ary_response_constant(response, "Cache-Control", "no-store");
	return ARY_STEP_RESPOND;
}
