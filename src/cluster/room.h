/* SPDX-License-Identifier: MIT */
/* Each node reports its room (store/core/room.h) to all members, and applies room_policy.h to their
 * reports. A node reports periodically, and whenever an eighth of its room is used up. A follower
 * does so before it acknowledges the entries. So the leader knows small rooms exactly.
 *
 * Threads: the commit thread, except where a function says otherwise. */
#ifndef ARY_CLUSTER_ROOM_H
#define ARY_CLUSTER_ROOM_H

#include "base/bytes.h"
#include "base/status.h"
#include "store/core/room.h"

struct ary_cluster;
struct ary_store;

/* A node's last report. */
struct ary_room_report {
	uint64_t id; /* of that node; 0: there is no report */
	uint64_t received_ms;
	struct ary_room room;
};

struct ary_room_state {
	struct ary_room own;
	/* When `own` was measured: the time, the commit index, and the store's appended bytes. */
	uint64_t measured_ms;
	uint64_t measured_seq;
	uint64_t measured_bytes;
	bool is_outdated;    /* by a refusal */
	uint64_t stopped_ms; /* since when the store refuses the leader's entries; 0: it does not */
	/* This node's last entry when it learned that it needs a copy; 0: it needs none. */
	uint64_t stranded_seq;
	/* The last write that this leader had no room for, and when that was. */
	struct ary_room_need refused;
	uint64_t refused_ms;
	/* Bit masks of the voters that are known to be fit to lead, and known to be unfit. */
	uint32_t fit;
	uint32_t unfit;
	uint64_t unfit_ms;   /* since when this node is unfit; 0: it is fit */
	bool is_quorum_full; /* this node leads, and no quorum of its followers takes values */
};

/* Measures this node's room and reports it, if that is due. */
void ary_room_update(struct ary_cluster *cluster);

/* Handles BODY, a ROOM frame from peer FROM. False: BODY is invalid. Threads: any. */
bool ary_room_handle_report(struct ary_cluster *cluster, size_t from, struct ary_bytes body);

/* Returns the last report of the node ID, however old. Its `id` is 0 if there is none. Threads:
 * any. */
struct ary_room_report ary_room_report_of(struct ary_cluster *cluster, uint64_t id);

/* Whether STORE, as it is, is too large to be copied by a node with the room RECEIVER, and has
 * stale data that a compaction could drop. Threads: any. */
bool ary_room_needs_compaction(struct ary_store *store, const struct ary_room *receiver);

/* These are the callbacks `quorum_room` and `explain_refusal` of struct ary_replicator. */
struct ary_quorum_room ary_room_of_quorum(void *context);
void ary_room_explain_refusal(void *context, struct ary_room_need need, bool is_own,
			      struct ary_error *err);

/* Whether this node is unfit to lead, also by reports that have come since it found that out. The
 * earlier ones may lack an accident that has hit all nodes, as on a shared disk. */
bool ary_room_must_yield(struct ary_cluster *cluster);

/* Whether this follower may append LINES now. */
bool ary_room_admit_entries(struct ary_cluster *cluster, struct ary_bytes lines);

/* Whether this follower should copy the store now. Call this for each message of the leader with
 * the id LEADER. IS_NEEDED: that message says that the log cannot bring this node up to date. */
bool ary_room_wants_copy(struct ary_cluster *cluster, uint64_t leader, bool is_needed);

#endif
