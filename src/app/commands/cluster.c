/* SPDX-License-Identifier: MIT */
/* The commands cluster (status, membership changes, disaster recovery) and cluster-key. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/admin/report.h"
#include "api/message/uri.h"
#include "app/client/local.h"
#include "app/transfer/health.h"
#include "app/transfer/transfer.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/shards/stale_routes.h"
#include "base/number.h"
#include "cluster/repair/force_new_cluster.h"
#include "env/env.h"

/* ---- cluster ---- */

/* Prints NUMBER in a column of WIDTH, or "-" if it is negative, which means unknown. */
static void print_number(int width, int64_t number)
{
	if (number < 0)
		printf("  %*s", width, "-");
	else
		printf("  %*" PRId64, width, number);
}

static const char *connection_of(const struct ary_cluster_state *state, size_t peer)
{
	if (peer == state->self)
		return "self";
	return state->members[peer].is_connected ? "yes" : "no";
}

/* Whether the connected nodes run different versions, as during a rolling upgrade. */
static bool has_version_skew(const struct ary_cluster_state *state)
{
	const char *first = NULL;

	for (size_t peer = 0; peer < state->count; peer++) {
		const struct ary_cluster_member *member = &state->members[peer];

		if (!member->is_connected)
			continue;
		if (first != NULL && strcmp(member->version, first) != 0)
			return true;
		first = member->version;
	}
	return false;
}

static bool has_clock_skew(const struct ary_cluster_state *state)
{
	size_t peer = 0;

	while (peer < state->count && !ary_report_has_clock_skew(&state->members[peer]))
		peer++;
	return peer < state->count;
}

/* Prints the last columns of PEER's row. The clock column appears only if the nodes' clocks differ,
 * and the version column only if their versions do. */
static void print_last_columns(const struct ary_cluster_state *state, size_t peer, bool has_clocks,
			       bool has_mixed_versions)
{
	const struct ary_cluster_member *member = &state->members[peer];

	printf("  %-*s", has_clocks || has_mixed_versions ? 9 : 0, connection_of(state, peer));
	if (has_clocks && member->has_clock)
		printf("  %+12.3f", (double)member->ahead_ms / 1000);
	else if (has_clocks)
		printf("  %12s", "-");
	if (has_mixed_versions)
		printf("  %s", *member->version != '\0' ? member->version : "-");
	putchar('\n');
}

/* For REMOVED, see ary_report_role. An older server reports that node as joining. */
static void print_table(const struct ary_cluster_state *state, struct ary_bytes removed)
{
	int width = (int)strlen("address");
	bool is_mixed = has_version_skew(state);
	bool has_clocks = has_clock_skew(state);

	for (size_t peer = 0; peer < state->count; peer++) {
		int size = (int)strlen(state->members[peer].address);

		width = size > width ? size : width;
	}
	printf("%-*s  %-8s  %12s  %8s  connected%s%s\n", width, "address", "role", "seq", "lag",
	       has_clocks ? "   clock ahead" : "", is_mixed ? "  version" : "");
	for (size_t peer = 0; peer < state->count; peer++) {
		const struct ary_cluster_member *member = &state->members[peer];

		printf("%-*s  %-8s", width, member->address, ary_report_role(state, peer, removed));
		print_number(12, member->seq > 0 ? (int64_t)member->seq : -1);
		print_number(8, ary_report_lag(state, peer));
		print_last_columns(state, peer, has_clocks, is_mixed);
	}
}

/* Rounds up, so that 0 means none. */
static uint64_t room_mib(uint64_t bytes)
{
	return bytes < ARY_ROOM_SHORT_BYTES ? 0 : (bytes - 1) / ARY_MIB + 1;
}

/* The rooms are no columns, because scripts match the ends of the table's rows. */
static void print_rooms(const struct ary_cluster_state *state)
{
	const char *separator = "\n";

	for (size_t peer = 0; peer < state->count; peer++) {
		const struct ary_member_room *room = &state->members[peer].room;

		if (!room->is_known)
			continue;
		printf("%sroom at %s: %" PRIu64 " MiB on disk, ", separator,
		       state->members[peer].address, room_mib(room->disk_bytes));
		if (room->memory_bytes == UINT64_MAX)
			puts("no memory limit");
		else
			printf("%" PRIu64 " MiB in memory\n", room_mib(room->memory_bytes));
		separator = "";
	}
}

/* Warns if member PEER is full, and returns whether it is. A refusal of new keys is no fault. */
static bool report_full(const struct ary_cluster_state *state, size_t peer)
{
	const struct ary_cluster_member *member = &state->members[peer];
	bool lacks_disk = ary_cluster_lacks_disk(member);
	bool has_stopped = member->room.stop == ARY_ROOM_STOP_MEMORY;

	if (lacks_disk)
		ary_warn("the disk of %s is full%s", member->address,
			 peer != state->leader
				 ? ""
				 : "; it is the leader, so only deletes are accepted");
	if (has_stopped)
		ary_warn("the memory of %s is full, so it replicates no more writes",
			 member->address);
	return lacks_disk || has_stopped;
}

/* Warns about each full node, and about the effect on writes. Returns whether there is one. */
static bool report_full_nodes(const struct ary_cluster_state *state)
{
	size_t voters = 0, full = 0, stopped = 0;
	bool is_any = false;

	for (size_t peer = 0; peer < state->count; peer++) {
		const struct ary_cluster_member *member = &state->members[peer];
		bool is_full = report_full(state, peer);

		voters += member->is_voter;
		full += member->is_voter && (is_full || !member->is_connected);
		stopped += member->is_voter && peer != state->leader &&
			   (ary_cluster_full_resource(member) != NULL || !member->is_connected);
		is_any = is_any || is_full;
	}
	if (is_any && 2 * stopped >= voters)
		ary_warn("no quorum has room, so nothing can be written");
	else if (is_any && 2 * full >= voters)
		ary_warn("no quorum has room for values; free some space, or delete keys");
	return is_any;
}

static void report_copy(const struct ary_cluster_member *member)
{
	const struct ary_copy_progress *copied = &member->copied;

	if (copied->stop != ARY_ROOM_NO_STOP)
		ary_warn("%s cannot join: its %s is too small for the "
			 "store; " ARY_COPY_TOO_LARGE_HINT,
			 member->address, copied->stop == ARY_ROOM_STOP_DISK ? "disk" : "memory");
	else if (copied->total_bytes > 0)
		ary_warn("%s is still joining: it has copied %" PRIu64 " of %" PRIu64
			 " bytes (%" PRIu64 " %%)",
			 member->address, copied->bytes, copied->total_bytes,
			 100 * copied->bytes / copied->total_bytes);
	else if (copied->bytes > 0)
		ary_warn("%s is still joining: it has copied %" PRIu64 " bytes", member->address,
			 copied->bytes);
	else
		ary_warn("%s is still joining: it is copying the store", member->address);
	if (copied->outdated > 0)
		ary_warn("compaction has outdated the copy of %s %" PRIu64
			 " time%s: " ARY_COPY_OUTDATED_HINT,
			 member->address, copied->outdated, copied->outdated > 1 ? "s" : "");
}

/* Warns about a problem of member PEER, other than its room. Returns whether it has warned.
 * Without IS_CHECK (--check), skips problems that the table already shows. */
static bool report_member(const struct ary_cluster_state *state, size_t peer, bool is_check)
{
	const struct ary_cluster_member *member = &state->members[peer];
	const char *address = member->address;
	const char *problem = NULL;

	if (member->has_lost_data) {
		ary_warn("%s has lost its data and does not count toward the quorum; run "
			 "'aryavarth cluster replace %s %s'",
			 address, address, address);
		return true;
	}
	if (member->is_connected && member->is_copying) {
		report_copy(member);
		return true;
	}
	if (!member->is_connected)
		problem = is_check ? "is not connected" : NULL;
	else if (member->is_lagging)
		problem = "does not keep up with the leader; see its log messages";
	else if (is_check && !member->is_voter && !member->is_learner)
		problem = "is still joining";
	else if (is_check && ary_report_has_clock_skew(member))
		problem = "has a clock that differs from that of the node that has answered";
	if (problem != NULL)
		ary_warn("%s %s", address, problem);
	return problem != NULL;
}

/* Whether the node that has reported STATE would know a leader that it can reach. */
static bool takes_part(const struct ary_cluster_state *state)
{
	if (state->self >= state->count || state->is_removed)
		return false;
	return !state->members[state->self].is_copying &&
	       !state->members[state->self].has_lost_data;
}

/* Warns about the problems of the cluster, and returns whether there are any. Unless IS_CHECK
 * (--check) is set, skips the problems that the printed table of members already shows. */
static bool report_problems(const struct ary_cluster_state *state, bool is_check)
{
	bool has_problem = false;

	if (state->is_removed) {
		ary_warn("%s was removed from the cluster; ask another node",
			 state->members[state->self].address);
		return true;
	}
	for (size_t peer = 0; peer < state->count; peer++)
		has_problem = report_member(state, peer, is_check) || has_problem;
	if (state->leader != SIZE_MAX)
		return report_full_nodes(state) || has_problem;
	if (!takes_part(state))
		ary_warn("this node does not know the other roles yet; ask another node");
	else
		ary_warn("no leader, so nothing can be written");
	return true;
}

static enum ary_exit show(const struct ary_config *config, const struct ary_transfer *transfer)
{
	bool has_removed = config->argument_count == 2 &&
			   strcmp(config->arguments[0], "remove") == 0;
	struct ary_cluster_state state;
	struct ary_error err;

	if (ary_report_read_cluster(&transfer->reply, &state, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	if (config->cluster_json)
		ary_console_write(ary_buf_view(&transfer->body));
	else
		print_table(&state, ary_bytes_of(has_removed ? config->arguments[1] : ""));
	print_rooms(&state);
	if (config->cluster_check)
		return report_problems(&state, true) ? ARY_EXIT_MISS : ARY_EXIT_OK;
	if (!config->cluster_json)
		(void)report_problems(&state, false);
	return ARY_EXIT_OK;
}

/* Checks /readyz. Even a healthy cluster may serve no key, for example if it is a shard that was
 * just restored from a backup. */
static enum ary_exit check_ready(struct ary_endpoint *server, struct ary_transfer *transfer)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/readyz",
		.is_pinned = true,
	};
	struct ary_error err;

	if (ary_transfer_run(transfer, server, &request, &err) == ARY_OK)
		return ARY_EXIT_OK;
	/* /readyz gives its reason as plain text. */
	struct ary_bytes rest;
	struct ary_bytes reason = ary_bytes_cut(ary_buf_view(&transfer->body), '\n', &rest);
	if (transfer->status != 503 || reason.size == 0)
		return ary_complain(ARY_EXIT_MISS, "%s", err.text);
	return ary_complain(ARY_EXIT_MISS, "%s is not ready: %.*s", server->url.base,
			    (int)reason.size, (const char *)reason.data);
}

/* How much a node's view says about the cluster. */
enum view_rank { VIEW_UNREADABLE, VIEW_OF_OUTSIDER, VIEW_WITHOUT_LEADER, VIEW_WITH_LEADER };

static enum view_rank rank_view(const struct ary_transfer *transfer)
{
	struct ary_cluster_state state;

	if (ary_report_read_cluster(&transfer->reply, &state, NULL) != ARY_OK)
		return VIEW_UNREADABLE;
	if (state.leader != SIZE_MAX && !state.is_removed)
		return VIEW_WITH_LEADER;
	return takes_part(&state) ? VIEW_WITHOUT_LEADER : VIEW_OF_OUTSIDER;
}

/* Shows the view in FIRST, which is that of the current address of SERVER. If that node knows no
 * leader, it may only be cut off. Then asks the remaining addresses, and shows the best view. */
static enum ary_exit show_best_view(const struct ary_endpoint *server, struct ary_transfer *first)
{
	struct ary_transfer_request request = first->request;
	struct ary_transfer spare = {.curl = NULL}, *best = first, *next = &spare;
	struct ary_endpoint node = *server;

	request.is_pinned = true;
	for (size_t i = 0; i < node.addresses.count && rank_view(best) != VIEW_WITH_LEADER; i++) {
		struct ary_transfer *other = next;

		node.url = node.addresses.urls[i];
		if (ary_health_of(node.url.base).turn == 0 &&
		    ary_transfer_run(other, &node, &request, NULL) == ARY_OK &&
		    rank_view(other) > rank_view(best)) {
			next = best;
			best = other;
		}
	}
	enum ary_exit code = show(server->config, best);
	ary_transfer_release(&spare);
	return code;
}

/* After a change of members, says how to correct the routes to a shard. */
static void advise_routes(const struct ary_config *config, const struct ary_endpoint *server,
			  const struct ary_reply *reply)
{
	const char *const *words = config->arguments;
	struct ary_member_change change = {.added = NULL};
	struct ary_cluster_state state;

	if (strcmp(words[0], "lead") == 0 || ary_report_read_cluster(reply, &state, NULL) != ARY_OK)
		return;
	if (strcmp(words[0], "add") != 0)
		change.removed = words[1];
	if (strcmp(words[0], "remove") != 0)
		change.added = words[config->argument_count - 1];
	ary_stale_routes_advise(server, &state, &change);
}

/* Sends a request to the server, and prints the cluster members in its reply. */
static enum ary_exit send_request(const struct ary_config *config, enum ary_method method,
				  const char *path)
{
	const struct ary_transfer_request request = {
		.method = method,
		.path = path,
		.is_slow = method == ARY_POST && !config->is_set[ARY_OPTION_health_timeout_ms],
	};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint server;
	struct ary_error err;
	enum ary_exit code;

	if (ary_endpoint_open(config, config->running_server, config->health_timeout_ms, &server,
			      &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	if (!config->is_set[ARY_OPTION_health_timeout_ms])
		ary_endpoint_prefetch(&server, NULL, NULL);
	if (ary_transfer_run(&transfer, &server, &request, &err) == ARY_OK) {
		code = method == ARY_GET ? show_best_view(&server, &transfer)
					 : show(config, &transfer);
		if (code == ARY_EXIT_OK && method == ARY_POST)
			advise_routes(config, &server, &transfer.reply);
		if (code == ARY_EXIT_OK && config->cluster_check)
			code = check_ready(&server, &transfer);
	} else {
		ary_transfer_note_foreign(&transfer, &err);
		code = ary_local_refused(&err);
	}
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	return code;
}

/* ---- Membership changes ---- */

/* Appends NAME=ADDRESS to the PATH of a request. Returns false if memory runs out. */
static bool add_parameter(struct ary_buf *path, const char *name, const char *address)
{
	return ary_buf_printf(path, "%s=", name) && ary_percent_encode(ary_bytes_of(address), path);
}

static enum ary_exit change_membership(const struct ary_config *config)
{
	const char *const *words = config->arguments;
	bool replaces = strcmp(words[0], "replace") == 0;
	struct ary_buf path = {0};
	enum ary_exit code = ARY_EXIT_STORE;

	if (config->argument_count != (replaces ? 3 : 2))
		return ary_complain(
			ARY_EXIT_USAGE,
			replaces ? "cluster replace needs two addresses: the old one and the new"
				 : "cluster %s needs one address: HOST:PORT",
			words[0]);
	if (ary_buf_printf(&path, "/cluster?") && add_parameter(&path, words[0], words[1]) &&
	    (!replaces || (ary_buf_printf(&path, "&") && add_parameter(&path, "by", words[2]))) &&
	    (!config->cluster_copy || ary_buf_printf(&path, "&copy")) && ary_buf_append_nul(&path))
		code = send_request(config, ARY_POST, (const char *)path.data);
	else
		ary_warn("no memory for an address");
	ary_buf_release(&path);
	return code;
}

/* Disaster recovery after quorum loss: prepares a directory to be the first node of a new
 * cluster. */
static enum ary_exit recover(const struct ary_config *config)
{
	struct ary_store_options options;
	struct ary_force_new_report report;
	struct ary_error err;

	if (config->argument_count != 2)
		return ary_complain(ARY_EXIT_USAGE, "cluster recover needs one directory: DIR");
	ary_local_options(config, &options);
	options.path = config->arguments[1];
	options.compact_stale_bytes = 0;
	if (ary_cluster_force_new(&options, &report, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	printf("%s can begin a new cluster now. It has all writes up to seq %" PRIu64 ".\n",
	       options.path, report.last);
	if (report.last > report.committed)
		printf("It is unknown whether those after seq %" PRIu64
		       " were acknowledged. They are kept.\n",
		       report.committed);
	printf("Later writes may have been acknowledged, and are lost then.\nStart it with "
	       "'aryavarth serve --peers ...'. The other nodes of --peers need empty "
	       "directories.\nThe store has a new store ID, so its backups need a new folder.\n");
	/* A node that has missed the first move has no map, and cannot know that it is a shard. */
	printf("If the store is a shard, its placement map may be older than a move. Before "
	       "clients use it, run 'aryavarth places --server URL' with its address, and with "
	       "that of another shard.\n");
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_cluster(const struct ary_config *config)
{
	static const char *const changes[] = {"add", "remove", "replace", "lead"};
	bool has_change = config->argument_count > 0;
	const char *word = has_change ? config->arguments[0] : "";

	if (config->cluster_copy && strcmp(word, "add") != 0)
		return ary_complain(ARY_EXIT_USAGE, "--copy belongs to 'cluster add ADDRESS'");
	if (config->cluster_check && has_change)
		return ary_complain(ARY_EXIT_USAGE, "--check takes no change; run it afterwards");
	if (!has_change) {
		enum ary_exit code =
			send_request(config, ARY_GET,
				     config->cluster_json ? "/cluster" : "/cluster?progress&room");

		/* With --check, a node that does not answer counts as unhealthy. */
		return config->cluster_check && code == ARY_EXIT_STORE ? ARY_EXIT_MISS : code;
	}
	if (strcmp(word, "recover") == 0)
		return recover(config);
	for (size_t i = 0; i < sizeof(changes) / sizeof(changes[0]); i++) {
		if (strcmp(word, changes[i]) == 0)
			return change_membership(config);
	}
	return ary_complain(ARY_EXIT_USAGE,
			    "cluster takes add, remove, replace, lead or recover, not '%s'", word);
}

/* ---- The command cluster-key ---- */

enum { KEY_BYTES = 32 };

enum ary_exit ary_cmd_cluster_key(const struct ary_config *config)
{
	uint8_t key[KEY_BYTES], digits[2 * KEY_BYTES];
	struct ary_error err;

	(void)config;
	if (ary_random(ary_env_posix(), key, sizeof(key), &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	ary_format_hex((struct ary_bytes){key, sizeof(key)}, digits);
	printf("%.*s\n", (int)sizeof(digits), (const char *)digits);
	return ARY_EXIT_OK;
}
