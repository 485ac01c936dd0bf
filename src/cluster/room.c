/* SPDX-License-Identifier: MIT */
#include "cluster/room.h"

#include <stdio.h>
#include <string.h>

#include "base/diag.h"
#include "base/number.h"
#include "cluster/cluster_private.h"
#include "cluster/room_policy.h"
#include "cluster/timeouts.h"
#include "store/raftlog/capacity.h"
#include "store/raftlog/raft_log.h"
#include "store/space/space.h"

enum {
	/* A node reports again when it has used this fraction of its room. */
	REPORT_DIVISOR = 8,
	/* With less room, it also reports when it has applied entries, as deletes give it room. */
	SHORT_BYTES = 2 << 20,
	/* Less dead data is not worth a compaction before a copy. */
	DEAD_BYTES_MIN = 256 << 10,
};

static struct ary_store *store_of(const struct ary_cluster *cluster)
{
	return atomic_load(&cluster->store);
}

/* ---- Reports ---- */

static void broadcast(struct ary_cluster *cluster, const struct ary_room *room)
{
	const uint64_t numbers[] = {
		room->seq,
		room->stop,
		room->value_bytes,
		room->entry_bytes,
		room->capacity_bytes,
		room->live_bytes,
		room->keys_bytes,
		room->keys_bytes_max,
		room->margin_bytes,
		room->keys_bytes_fatal,
	};
	struct ary_buf frame = {0};
	bool fits = ary_wire_put_numbers(&frame, ARY_FRAME_ROOM, numbers,
					 sizeof(numbers) / sizeof(*numbers));

	/* A lost report does no harm: the next one follows soon. */
	for (size_t peer = 0; fits && peer < ary_peers_count(cluster->peers); peer++) {
		if (peer != cluster->options.peers.self && cluster->view.ids[peer] != 0)
			(void)ary_peers_send_control(cluster->peers, peer, ary_buf_view(&frame));
	}
	ary_buf_release(&frame);
}

static void note_report(struct ary_cluster *cluster, size_t peer, const struct ary_room *room)
{
	ary_mutex_lock(&cluster->lock);
	cluster->by_peer[peer].report = (struct ary_room_report){
		.id = ary_cluster_id_at_locked(cluster, peer),
		.received_ms = ary_cluster_now_ms(cluster),
		.room = *room,
	};
	ary_mutex_unlock(&cluster->lock);
}

/* A later version may add numbers, and reasons for a stop. */
bool ary_room_handle_report(struct ary_cluster *cluster, size_t from, struct ary_bytes body)
{
	struct ary_wire wire = {.rest = body};
	struct ary_room room = {.seq = ary_wire_number(&wire)};
	uint64_t stop = ary_wire_number(&wire);

	room.stop = stop < ARY_ROOM_STOPS ? (enum ary_room_stop)stop : ARY_ROOM_STOP_DISK;
	room.value_bytes = ary_wire_number(&wire);
	room.entry_bytes = ary_wire_number(&wire);
	room.capacity_bytes = ary_wire_number(&wire);
	room.live_bytes = ary_wire_number(&wire);
	room.keys_bytes = ary_wire_number(&wire);
	room.keys_bytes_max = ary_wire_number(&wire);
	room.margin_bytes = ary_wire_number(&wire);
	room.keys_bytes_fatal = ary_wire_number(&wire);
	if (!wire.is_bad)
		note_report(cluster, from, &room);
	return !wire.is_bad;
}

struct ary_room_report ary_room_report_of(struct ary_cluster *cluster, uint64_t id)
{
	struct ary_room_report report = {.id = 0};

	ary_mutex_lock(&cluster->lock);
	for (size_t peer = 0; id != 0 && peer < ARY_PEERS_MAX; peer++) {
		if (cluster->by_peer[peer].report.id == id)
			report = cluster->by_peer[peer].report;
	}
	ary_mutex_unlock(&cluster->lock);
	return report;
}

/* The receiver replays the whole copy. So it holds the deleted keys too, until their tombstones. */
bool ary_room_needs_compaction(struct ary_store *store, const struct ary_room *receiver)
{
	struct ary_stats stats;

	ary_store_stats(store, &stats);
	uint64_t dead_bytes = ary_less_u64(stats.log_bytes, stats.live_bytes);
	const struct ary_room copy = {
		.live_bytes = stats.log_bytes,
		.keys_bytes = stats.memory_keys_bytes +
			      ary_min_u64(stats.stale_bytes, ary_capacity_tombstone_bytes(store)),
	};
	return dead_bytes > DEAD_BYTES_MIN &&
	       ary_room_policy_fit_copy(receiver, &copy) != ARY_ROOM_NO_STOP;
}

/* ---- The voters ---- */

struct voters {
	struct ary_voter_rooms rooms;
	size_t peers[ARY_MEMBERS_MAX]; /* the peer index of each room */
	size_t self;		       /* this node's index in `rooms`; SIZE_MAX: it is no voter */
};

/* On the leader: takes from ROOM what PEER needs for the entries that it lacks. False: the log no
 * longer has them. */
static bool subtract_lag(struct ary_cluster *cluster, size_t peer, struct ary_room *room)
{
	const struct ary_pipeline *pipeline = &cluster->by_peer[peer].pipeline;
	uint64_t seq =
		ary_max_u64(room->seq, ary_raft_match_seq(cluster->raft, cluster->view.ids[peer]));
	struct ary_replicated_log log;

	ary_raft_log_describe(store_of(cluster), &log);
	if (seq >= log.committed || room->stop != ARY_ROOM_NO_STOP)
		return true;
	bool is_all_sent = pipeline->count > 0 && pipeline->last >= log.committed;
	if (seq < log.base && !is_all_sent)
		return false;
	uint64_t bytes = is_all_sent ? pipeline->bytes
				     : ary_capacity_bytes_after(store_of(cluster), seq);
	room->value_bytes = ary_less_u64(room->value_bytes, bytes);
	room->entry_bytes = ary_less_u64(room->entry_bytes, bytes);
	return true;
}

/* Whether the voter PEER runs and can catch up, by a report since SINCE_MS. Sets *ROOM_OUT then. */
static bool find_room(struct ary_cluster *cluster, size_t peer, uint64_t since_ms,
		      struct ary_room *room_out)
{
	bool is_leader = cluster->view.is_leader;

	if (peer == cluster->options.peers.self) {
		*room_out = cluster->room.own;
		return true;
	}
	if (ary_cluster_lacks(cluster, peer, ARY_PROTOCOL_ROOM)) {
		*room_out =
			ary_room_policy_assume(is_leader && cluster->by_peer[peer].reply.is_full);
		return ary_cluster_can_participate(cluster, peer);
	}
	ary_mutex_lock(&cluster->lock);
	const struct ary_room_report *report = &cluster->by_peer[peer].report;
	bool is_recent = report->id == cluster->view.ids[peer] && report->received_ms >= since_ms;
	*room_out = report->room;
	ary_mutex_unlock(&cluster->lock);
	return is_recent && ary_cluster_is_reachable(cluster, peer) &&
	       (!is_leader || subtract_lag(cluster, peer, room_out));
}

static void find_voters(struct ary_cluster *cluster, uint64_t since_ms, struct voters *out)
{
	struct ary_voter_rooms *rooms = &out->rooms;

	since_ms = ary_max_u64(since_ms, ary_less_u64(ary_cluster_now_ms(cluster),
						      ary_cluster_silent_ms_max(cluster)));
	rooms->count = 0;
	rooms->quorum = (size_t)cluster->view.voter_count / 2 + 1;
	out->self = SIZE_MAX;
	for (uint32_t rest = cluster->view.voters; rest != 0 && rooms->count < ARY_MEMBERS_MAX;
	     rest &= rest - 1) {
		size_t peer = (size_t)__builtin_ctz(rest);

		if (!find_room(cluster, peer, since_ms, &rooms->all[rooms->count]))
			continue;
		if (peer == cluster->options.peers.self)
			out->self = rooms->count;
		out->peers[rooms->count++] = peer;
	}
}

/* Appends LABEL and the names of the peers in the bit mask PEERS to TEXT, if there are any. */
static void append_names(const struct ary_cluster *cluster, const char *label, uint32_t peers,
			 char text[ARY_ERROR_TEXT_BYTES])
{
	for (; peers != 0; peers &= peers - 1) {
		size_t size = strlen(text), peer = (size_t)__builtin_ctz(peers);

		(void)snprintf(text + size, ARY_ERROR_TEXT_BYTES - size, "%s %s%s", label,
			       ary_peers_name(cluster->peers, peer),
			       peer == cluster->options.peers.self ? " (the leader)" : "");
		label = "";
	}
}

/* Appends to TEXT which voters lack room for NEED, and on what. IS_OWN: this node is one. */
static void append_causes(const struct ary_cluster *cluster, const struct voters *voters,
			  struct ary_room_need need, bool is_own, char text[ARY_ERROR_TEXT_BYTES])
{
	uint32_t disks = 0, memories = 0, missing = cluster->view.voters;

	for (size_t i = 0; i < voters->rooms.count; i++) {
		const struct ary_room *room = &voters->rooms.all[i];
		enum ary_room_level level = ary_room_policy_level(room, need);
		uint32_t bit = UINT32_C(1) << voters->peers[i];

		missing &= ~bit;
		if (i == voters->self && is_own)
			*(need.level == ARY_ROOM_FOR_KEYS ? &memories : &disks) |= bit;
		else if (i == voters->self || level >= need.level)
			continue;
		else if (level == ARY_ROOM_FOR_VALUES || room->stop == ARY_ROOM_STOP_MEMORY)
			memories |= bit;
		else
			disks |= bit;
	}
	append_names(cluster, "; full disks:", disks, text);
	append_names(cluster, "; full memory:", memories, text);
	append_names(cluster, "; missing:", missing, text);
}

/* ---- Measuring ---- */

static struct ary_room_need recent_need(const struct ary_cluster *cluster)
{
	const struct ary_room_state *state = &cluster->room;

	return ary_cluster_now_ms(cluster) < state->refused_ms + ARY_TRANSFER_MS
		       ? state->refused
		       : (struct ary_room_need){.level = ARY_ROOM_FOR_NOTHING};
}

static void check_quorum(struct ary_cluster *cluster, const struct voters *voters)
{
	const struct ary_room_need need = {.level = ARY_ROOM_FOR_VALUES};
	char causes[ARY_ERROR_TEXT_BYTES] = "";
	bool is_full = cluster->view.is_leader && voters->self != SIZE_MAX &&
		       ary_room_policy_admit(&voters->rooms, voters->self).value_bytes <
			       ARY_ROOM_SHORT_BYTES;

	if (is_full && !cluster->room.is_quorum_full) {
		append_causes(cluster, voters, need, false, causes);
		ary_diag(ARY_DIAG_ERROR, "quorum_full",
			 "hint=\"values are refused; free some space, or delete keys%s\"", causes);
	}
	cluster->room.is_quorum_full = is_full;
}

static void judge_voters(struct ary_cluster *cluster)
{
	struct ary_room_state *state = &cluster->room;
	struct voters voters;

	find_voters(cluster, 0, &voters);
	state->unfit = 0;
	state->fit = 0;
	for (size_t i = 0; i < voters.rooms.count; i++) {
		uint32_t bit = UINT32_C(1) << voters.peers[i];

		if (ary_room_policy_is_unfit(&voters.rooms, i, recent_need(cluster)))
			state->unfit |= bit;
		else if (!ary_cluster_lacks(cluster, voters.peers[i], ARY_PROTOCOL_ROOM))
			state->fit |= bit;
	}
	if ((state->unfit >> cluster->options.peers.self & 1) == 0)
		state->unfit_ms = 0;
	else if (state->unfit_ms == 0)
		state->unfit_ms = state->measured_ms;
	check_quorum(cluster, &voters);
}

/* A passive node has stopped too, and so has one that needs a copy which would not fit. */
static enum ary_room_stop find_stop(struct ary_cluster *cluster, const struct ary_room *room)
{
	const struct ary_room_report leader = ary_room_report_of(cluster, cluster->view.leader);

	if (ary_raft_is_passive(cluster->raft))
		return ARY_ROOM_STOP_DISK;
	if (cluster->room.stranded_seq != room->seq)
		cluster->room.stranded_seq = 0;
	return cluster->room.stranded_seq != 0 && leader.id != 0 && room->stop == ARY_ROOM_NO_STOP
		       ? ary_room_policy_fit_copy(room, &leader.room)
		       : room->stop;
}

static void measure(struct ary_cluster *cluster)
{
	struct ary_room_state *state = &cluster->room;
	struct ary_store *store = store_of(cluster);
	struct ary_room room = ary_capacity_measure(store);
	uint64_t now_ms = ary_cluster_now_ms(cluster);

	if (room.stop == ARY_ROOM_NO_STOP || room.seq != state->own.seq)
		state->stopped_ms = 0;
	else if (state->stopped_ms == 0)
		state->stopped_ms = now_ms;
	room.stop = find_stop(cluster, &room);
	if (room.stop != ARY_ROOM_NO_STOP && state->own.stop != room.stop)
		ary_diag(
			ARY_DIAG_ERROR, "replication_stopped",
			"full=%s hint=\"give this node more room, or delete keys at another node\"",
			room.stop == ARY_ROOM_STOP_DISK ? "disk" : "memory");
	else if (room.stop == ARY_ROOM_NO_STOP && state->own.stop != ARY_ROOM_NO_STOP)
		ary_diag(ARY_DIAG_INFO, "replication_resumed",
			 "hint=\"this node takes entries again\"");
	state->own = room;
	state->measured_ms = now_ms;
	state->measured_seq = ary_visibility_seq(store);
	state->measured_bytes = ary_space_appended_bytes(store);
	state->is_outdated = false;
	note_report(cluster, cluster->options.peers.self, &room);
	broadcast(cluster, &room);
	judge_voters(cluster);
}

void ary_room_update(struct ary_cluster *cluster)
{
	const struct ary_room_state *state = &cluster->room;
	struct ary_store *store = store_of(cluster);
	uint64_t bytes = ary_space_appended_bytes(store) - state->measured_bytes;
	bool is_short = state->own.value_bytes < SHORT_BYTES;

	if (state->is_outdated || bytes > state->own.value_bytes / REPORT_DIVISOR ||
	    (is_short && ary_visibility_seq(store) != state->measured_seq) ||
	    ary_cluster_now_ms(cluster) >= state->measured_ms + ARY_REPORT_MS)
		measure(cluster);
}

/* ---- The leader ---- */

struct ary_quorum_room ary_room_of_quorum(void *context)
{
	struct ary_cluster *cluster = context;
	struct voters voters;

	if (!cluster->view.is_leader)
		return ARY_QUORUM_ROOM_UNLIMITED;
	find_voters(cluster, 0, &voters);
	return voters.self != SIZE_MAX ? ary_room_policy_admit(&voters.rooms, voters.self)
				       : ARY_QUORUM_ROOM_UNLIMITED;
}

/* Notes that this leader has no room for NEED, whatever its own figures say. Returns whether it is
 * about to transfer leadership for that. */
static bool note_refusal(struct ary_cluster *cluster, struct ary_room_need need)
{
	struct ary_room_state *state = &cluster->room;
	uint64_t now_ms = ary_cluster_now_ms(cluster);

	/* One measurement serves all writes of a group. */
	if (state->refused_ms != now_ms) {
		if (need.level == ARY_ROOM_FOR_VALUES)
			need.disk_bytes = ary_max_u64(
				need.disk_bytes,
				ary_capacity_measure(store_of(cluster)).value_bytes + 1);
		state->refused = need;
		state->refused_ms = now_ms;
		measure(cluster);
	}
	return state->unfit_ms != 0 && now_ms < state->unfit_ms + ARY_TRANSFER_MS &&
	       (state->fit & ~cluster->clocks.wrong) != 0;
}

void ary_room_explain_refusal(void *context, struct ary_room_need need, bool is_own,
			      struct ary_error *err)
{
	struct ary_cluster *cluster = context;
	struct voters voters;

	if (is_own && note_refusal(cluster, need)) {
		(void)ary_fail(err, ARY_NOT_LEADER, "a node with more room becomes the leader");
		return;
	}
	find_voters(cluster, 0, &voters);
	append_causes(cluster, &voters, need, is_own, err->text);
}

bool ary_room_must_yield(struct ary_cluster *cluster)
{
	struct voters voters;

	if (cluster->room.unfit_ms == 0)
		return false;
	find_voters(cluster, cluster->room.unfit_ms + ARY_ROOM_AGE_MS, &voters);
	return voters.self != SIZE_MAX &&
	       ary_room_policy_is_unfit(&voters.rooms, voters.self, recent_need(cluster));
}

/* ---- A follower ---- */

bool ary_room_admit_entries(struct ary_cluster *cluster, struct ary_bytes lines)
{
	bool is_admitted = !atomic_load(&store_of(cluster)->read_only) &&
			   ary_capacity_admit(store_of(cluster), lines);

	cluster->room.is_outdated |= !is_admitted || cluster->room.own.stop != ARY_ROOM_NO_STOP;
	return is_admitted;
}

bool ary_room_wants_copy(struct ary_cluster *cluster, uint64_t leader, bool is_needed)
{
	struct ary_room_state *state = &cluster->room;

	if (!is_needed && state->stopped_ms == 0)
		return false;
	const struct ary_room_report report = ary_room_report_of(cluster, leader);
	if (report.id == 0)
		return is_needed && ary_cluster_lacks(cluster, ary_cluster_peer_of(cluster, leader),
						      ARY_PROTOCOL_ROOM);
	if (!is_needed)
		return ary_room_policy_prefers_copy(&state->own, &report.room,
						    state->measured_ms - state->stopped_ms);
	state->stranded_seq = state->own.seq;
	return ary_room_policy_fit_copy(&state->own, &report.room) == ARY_ROOM_NO_STOP;
}
