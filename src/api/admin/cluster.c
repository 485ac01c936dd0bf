/* SPDX-License-Identifier: MIT */
#include "api/admin/cluster.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/admin/report.h"
#include "api/message/context.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/uri.h"
#include "base/number.h"

void ary_api_set_cluster(struct ary_api *api, struct ary_cluster *cluster)
{
	api->cluster = cluster;
}

/* ---- Writing the JSON ---- */

static json_t *address_of(const struct ary_cluster_state *state, size_t peer)
{
	return peer < state->count ? json_string(state->members[peer].address) : json_null();
}

int64_t ary_report_lag(const struct ary_cluster_state *state, size_t peer)
{
	uint64_t leader_seq = state->leader < state->count ? state->members[state->leader].seq : 0;
	uint64_t seq = state->members[peer].seq;

	if (leader_seq == 0 || seq == 0)
		return -1;
	uint64_t distance = leader_seq - ary_min_u64(leader_seq, seq);
	/* The three numbers are not from one moment. So DISTANCE may span no Jump yet, or no Jump
	 * any more. */
	if (distance < ARY_SEQ_JUMP_MIN)
		return (int64_t)distance;
	return (int64_t)(distance - ary_min_u64(distance - 1, state->members[peer].skipped));
}

bool ary_report_has_clock_skew(const struct ary_cluster_member *member)
{
	return member->is_connected && member->has_clock &&
	       llabs(member->ahead_ms) >= ARY_CLOCK_OFF_MS;
}

const char *ary_report_role(const struct ary_cluster_state *state, size_t peer,
			    struct ary_bytes removed)
{
	if ((peer == state->self && state->is_removed) ||
	    ary_bytes_equal(removed, ary_bytes_of(state->members[peer].address)))
		return "removed";
	if (peer == state->leader)
		return "leader";
	if (state->members[peer].is_learner)
		return "copy";
	if (state->members[peer].is_copying)
		return "joining";
	return state->members[peer].is_voter || state->is_forming ? "follower" : "joining";
}

static const char *const STOP_NAMES[ARY_ROOM_STOPS] = {
	[ARY_ROOM_STOP_DISK] = "disk",
	[ARY_ROOM_STOP_MEMORY] = "memory",
};

static json_t *describe_stop(enum ary_room_stop stop)
{
	return stop != ARY_ROOM_NO_STOP ? json_string(STOP_NAMES[stop]) : json_null();
}

static json_t *describe_copy(struct ary_copy_progress progress, unsigned details)
{
	json_t *root = json_object();

	ary_json_number(&root, "bytes", progress.bytes);
	ary_json_number(&root, "total_bytes", progress.total_bytes);
	if ((details & ARY_REPORT_ROOM) != 0) {
		ary_json_number(&root, "outdated", progress.outdated);
		ary_json_set(&root, "stopped_by", describe_stop(progress.stop));
	}
	return root;
}

static json_t *describe_room(const struct ary_member_room *room)
{
	if (!room->is_known)
		return json_null();
	json_t *root = json_object();

	ary_json_number(&root, "disk_bytes", room->disk_bytes);
	if (room->memory_bytes == UINT64_MAX)
		ary_json_set(&root, "memory_bytes", json_null());
	else
		ary_json_number(&root, "memory_bytes", room->memory_bytes);
	ary_json_set(&root, "stopped_by", describe_stop(room->stop));
	return root;
}

static json_t *describe(const struct ary_cluster_state *state, size_t peer,
			struct ary_bytes removed, unsigned details)
{
	const struct ary_cluster_member *member = &state->members[peer];
	int64_t lag = ary_report_lag(state, peer);
	json_t *root = json_object();

	ary_json_set(&root, "address", json_string(member->address));
	ary_json_set(&root, "role", json_string(ary_report_role(state, peer, removed)));
	ary_json_set(&root, "connected", json_boolean(member->is_connected));
	ary_json_set(&root, "seq",
		     member->seq > 0 ? json_integer((json_int_t)member->seq) : json_null());
	ary_json_set(&root, "lag", lag >= 0 ? json_integer(lag) : json_null());
	ary_json_set(&root, "disk_full", json_boolean(member->is_full));
	ary_json_set(&root, "data_lost", json_boolean(member->has_lost_data));
	ary_json_set(&root, "lagging", json_boolean(member->is_lagging));
	ary_json_set(&root, "version",
		     *member->version != '\0' ? json_string(member->version) : json_null());
	ary_json_set(&root, "clock_ahead_ms",
		     member->has_clock ? json_integer(member->ahead_ms) : json_null());
	if ((details & ARY_REPORT_ROOM) != 0)
		ary_json_set(&root, "room", describe_room(&member->room));
	if ((details & ARY_REPORT_PROGRESS) != 0)
		ary_json_set(&root, "copying",
			     member->is_copying ? describe_copy(member->copied, details)
						: json_null());
	return root;
}

void ary_report_write_cluster(struct ary_response *response, const struct ary_cluster_state *state,
			      struct ary_bytes removed, unsigned details)
{
	json_t *root = json_object();
	json_t *members = json_array();

	for (size_t peer = 0; peer < state->count; peer++)
		ary_json_append(&members, describe(state, peer, removed, details));
	ary_json_set(&root, "leader", address_of(state, state->leader));
	ary_json_set(&root, "self", address_of(state, state->self));
	ary_json_number(&root, "term", state->term);
	ary_json_set(&root, "members", members);
	ary_respond_json(response, 200, ARY_TYPE_JSON, root);
	ary_response_constant(response, "Cache-Control", "no-store");
}

enum ary_step ary_admin_cluster(struct ary_api *api, struct ary_call *call)
{
	struct ary_cluster_state state;
	bool with_progress = false, with_room = false;

	if (api->cluster == NULL)
		return ary_problem_respond(call, ARY_PROBLEM_NO_SUCH_RESOURCE,
					   "this server is not part of a cluster; start it with "
					   "--peers for replication");
	enum ary_step step = ary_query_flag(call, "progress", &with_progress);
	if (step == ARY_STEP_GO_ON)
		step = ary_query_flag(call, "room", &with_room);
	if (step != ARY_STEP_GO_ON)
		return step;
	ary_cluster_describe(api->cluster, &state);
	ary_report_write_cluster(&call->response, &state, ary_bytes_of(""),
				 (with_progress ? ARY_REPORT_PROGRESS : 0U) |
					 (with_room ? ARY_REPORT_ROOM : 0U));
	return ARY_STEP_RESPOND;
}

/* ---- Readiness ---- */

/* A node that lags behind the leader for longer than this is not ready. This is also the default
 * timeout of a read that waits for the node to catch up. */
enum { LAG_MS_MAX = 2000 };

/* Fails with BUSY and TEXT, followed by the addresses of the disconnected nodes. */
static enum ary_status fail_with_missing(const struct ary_cluster_state *state, const char *text,
					 struct ary_error *err)
{
	char names[ARY_ERROR_TEXT_BYTES / 2] = "";
	size_t size = 0;

	for (size_t peer = 0; peer < state->count && size < sizeof(names); peer++) {
		const struct ary_cluster_member *member = &state->members[peer];

		if (!member->is_connected)
			size += (size_t)snprintf(names + size, sizeof(names) - size, " %s",
						 member->address);
	}
	return ary_fail(err, ARY_BUSY, "%s%s%s", text, size > 0 ? "; missing:" : "", names);
}

/* Fails with BUSY and TEXT, followed by the addresses of the full nodes. */
static enum ary_status fail_with_full(const struct ary_cluster_state *state, const char *text,
				      struct ary_error *err)
{
	(void)ary_fail(err, ARY_BUSY, "%s", text);
	if (err != NULL)
		ary_cluster_name_full(state, err);
	return ARY_BUSY;
}

/* BUSY if this node cannot accept a write now, or cannot answer a read in time. */
static enum ary_status check_can_serve(const struct ary_cluster_state *state, struct ary_error *err)
{
	const char *resource = ary_cluster_own_full_resource(state);

	/* A full follower is not ready: it cannot store the next write, and its linearizable reads
	 * would then time out. */
	if (resource != NULL && state->leader != state->self)
		return ary_fail(err, ARY_BUSY,
				"this node's %s is full, so it replicates no more writes",
				resource);
	/* Only a follower reports the leader's full disk here. The leader itself reports it in the
	 * "disk" check of /readyz. */
	if (state->stall == ARY_STALL_LEADER_FULL && state->leader != state->self)
		return ary_fail(err, ARY_BUSY,
				"the disk of the leader, %s, is full; deletes are still accepted",
				state->members[state->leader].address);
	if (state->lag_ms > LAG_MS_MAX)
		return ary_fail(err, ARY_BUSY, "this node lags %llu seconds behind the leader",
				(unsigned long long)state->lag_ms / 1000);
	/* A rolling restart must not go on to the next node yet. */
	if (state->is_catching_up)
		return ary_fail(err, ARY_BUSY,
				"this node is fetching the writes that it has missed");
	if (state->stall == ARY_STALL_QUORUM_FULL)
		return fail_with_full(state, "no quorum has room for values", err);
	return state->stall == ARY_STALL_NO_QUORUM
		       ? fail_with_full(state, "no quorum acknowledges writes", err)
		       : ARY_OK;
}

/* BUSY if this node is not a full member yet. A rolling update that went on would stop a voter that
 * the quorum still needs. */
static enum ary_status check_has_joined(const struct ary_cluster_state *state,
					struct ary_error *err)
{
	if (state->self < state->count &&
	    (state->members[state->self].is_voter || state->members[state->self].is_learner))
		return ARY_OK;
	return ary_fail(err, ARY_BUSY, "this node is still joining the cluster");
}

enum ary_status ary_admin_cluster_check(const struct ary_cluster_state *state, bool has_store,
					bool is_for_reads, struct ary_error *err)
{
	enum ary_room_stop stop = state->self < state->count
					  ? state->members[state->self].copied.stop
					  : ARY_ROOM_NO_STOP;

	if (stop != ARY_ROOM_NO_STOP)
		return ary_fail(
			err, ARY_BUSY,
			"this node's %s is too small for the store; " ARY_COPY_TOO_LARGE_HINT,
			STOP_NAMES[stop]);
	if (state->is_forming)
		return fail_with_missing(state,
					 "this node waits for all nodes of a new cluster, or for "
					 "'cluster add' or 'replace'",
					 err);
	if (state->is_copying)
		return ary_fail(err, ARY_BUSY, "this node is copying the store from another node");
	if (state->is_removed)
		return ary_fail(err, ARY_BUSY, "this node was removed from the cluster");
	/* While a node replays its log, it knows no leader. That is not an error here, because the
	 * "replay" check of /readyz already reports it. */
	if (!has_store)
		return ARY_OK;
	if (state->leader == SIZE_MAX)
		return fail_with_missing(state,
					 state->self < state->count &&
							 state->members[state->self].is_full
						 ? "no leader, and this node's disk is full"
						 : "no leader",
					 err);
	return is_for_reads ? check_has_joined(state, err) : check_can_serve(state, err);
}

enum ary_status ary_admin_cluster_ready(struct ary_api *api, bool is_for_reads,
					struct ary_error *err)
{
	struct ary_cluster_state state;

	if (api->cluster == NULL)
		return ARY_OK;
	ary_cluster_describe(api->cluster, &state);
	return ary_admin_cluster_check(&state, atomic_load(&api->replica) != NULL, is_for_reads,
				       err);
}

/* ---- Parsing the JSON ---- */

static uint64_t number_of(const json_t *object, const char *name)
{
	json_int_t number = json_integer_value(json_object_get(object, name));

	return number > 0 ? (uint64_t)number : 0;
}

static const char *role_of(const json_t *object)
{
	const char *role = json_string_value(json_object_get(object, "role"));

	return role != NULL ? role : "";
}

static enum ary_room_stop read_stop(const json_t *object)
{
	const char *name = json_string_value(json_object_get(object, "stopped_by"));

	for (enum ary_room_stop i = ARY_ROOM_STOP_DISK; name != NULL && i < ARY_ROOM_STOPS; i++) {
		if (strcmp(name, STOP_NAMES[i]) == 0)
			return i;
	}
	return ARY_ROOM_NO_STOP;
}

static struct ary_member_room read_room(const json_t *object)
{
	return (struct ary_member_room){
		.is_known = json_is_object(object),
		.disk_bytes = number_of(object, "disk_bytes"),
		.memory_bytes = json_is_integer(json_object_get(object, "memory_bytes"))
					? number_of(object, "memory_bytes")
					: UINT64_MAX,
		.stop = read_stop(object),
	};
}

/* Fills MEMBER from OBJECT. Returns false if the address is missing or too long. */
static bool read_member(const json_t *object, struct ary_cluster_member *member)
{
	const char *address = json_string_value(json_object_get(object, "address"));
	const json_t *copying = json_object_get(object, "copying");

	if (address == NULL || strlen(address) >= sizeof(member->address))
		return false;
	*member = (struct ary_cluster_member){
		.seq = number_of(object, "seq"),
		.is_connected = json_is_true(json_object_get(object, "connected")),
		.has_clock = json_is_integer(json_object_get(object, "clock_ahead_ms")),
		.ahead_ms = json_integer_value(json_object_get(object, "clock_ahead_ms")),
		.is_full = json_is_true(json_object_get(object, "disk_full")),
		.has_lost_data = json_is_true(json_object_get(object, "data_lost")),
		.is_lagging = json_is_true(json_object_get(object, "lagging")),
		.is_copying = json_is_object(copying),
		.copied = {number_of(copying, "bytes"), number_of(copying, "total_bytes"),
			   number_of(copying, "outdated"), read_stop(copying)},
		.room = read_room(json_object_get(object, "room")),
	};
	const char *version = json_string_value(json_object_get(object, "version"));
	if (version != NULL && strlen(version) < sizeof(member->version))
		memcpy(member->version, version, strlen(version) + 1);
	member->is_learner = strcmp(role_of(object), "copy") == 0;
	member->is_voter = !member->is_learner && strcmp(role_of(object), "joining") != 0 &&
			   strcmp(role_of(object), "removed") != 0;
	memcpy(member->address, address, strlen(address) + 1);
	return true;
}

/* Returns the peer index of the member whose address is in the JSON field NAME of ROOT. SIZE_MAX:
 * there is no such member. */
static size_t peer_of(const json_t *root, const char *name, const struct ary_cluster_state *state)
{
	const char *address = json_string_value(json_object_get(root, name));

	for (size_t peer = 0; address != NULL && peer < state->count; peer++) {
		if (strcmp(state->members[peer].address, address) == 0)
			return peer;
	}
	return SIZE_MAX;
}

/* Sets `skipped` in the members of STATE, so that ary_report_lag gives the `lag` in MEMBERS. */
static void read_lags(const json_t *members, struct ary_cluster_state *state)
{
	for (size_t peer = 0; peer < state->count; peer++) {
		int64_t distance = ary_report_lag(state, peer);
		uint64_t lag = number_of(json_array_get(members, peer), "lag");

		if (distance > 0 && (uint64_t)distance > lag)
			state->members[peer].skipped = (uint64_t)distance - lag;
	}
}

enum ary_status ary_report_read_cluster(const struct ary_reply *reply,
					struct ary_cluster_state *out, struct ary_error *err)
{
	const json_t *root = reply->root;
	const json_t *members = json_object_get(root, "members");
	struct ary_cluster_state state = {.count = json_array_size(members)};
	bool is_good = state.count > 0 && state.count <= ARY_MEMBERS_MAX;

	for (size_t peer = 0; is_good && peer < state.count; peer++)
		is_good = read_member(json_array_get(members, peer), &state.members[peer]);
	if (is_good) {
		state.leader = peer_of(root, "leader", &state);
		read_lags(members, &state);
		state.self = peer_of(root, "self", &state);
		state.is_removed =
			state.self != SIZE_MAX &&
			strcmp(role_of(json_array_get(members, state.self)), "removed") == 0;
		state.term = number_of(root, "term");
		*out = state;
	}
	return is_good ? ARY_OK
		       : ary_fail(err, ARY_CORRUPT, "the response lists no cluster members");
}
