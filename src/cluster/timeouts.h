/* SPDX-License-Identifier: MIT */
/* The timeouts and intervals of a cluster. The assertions at the end state which depend on which.
 * A name that ends in ELECTIONS counts election timeouts (--peer-election-ms; see
 * peer_health.h). */
#ifndef ARY_CLUSTER_TIMEOUTS_H
#define ARY_CLUSTER_TIMEOUTS_H

#include "net/psk_link.h"

/* Connections */
enum {
	/* For a connect, and for the handshake and the first frame of an incoming connection. */
	ARY_CONNECT_TIMEOUT_MS = 2000,
	/* Exponential backoff: the first pause after a failed connect, and the longest. */
	ARY_CONNECT_RETRY_MS = 50,
	ARY_CONNECT_RETRY_MS_MAX = 1000,
	/* The pause after a failed accept. */
	ARY_ACCEPT_PAUSE_MS = 100,
	/* The least time between log messages about misdirected connections. */
	ARY_MISDIRECTED_REPORT_MS = 60000,
	/* How often an idle sender checks whether the peer has closed the connection. */
	ARY_SENDER_POLL_MS = 200,
	/* At shutdown, how long the peer may take to receive the last frames. */
	ARY_SENDER_LINGER_MS = 500,
	/* How long a receiver waits for the commit thread to make room for entries. */
	ARY_INBOX_TIMEOUT_MS = 2000,
	/* The leader's pings no longer count once its data channel has been silent for this long,
	 * or for an election timeout if that is longer. TCP has then retransmitted three times. */
	ARY_DATA_TIMEOUT_MS = 2000,
	/* The time for one TCP retransmission. */
	ARY_RETRANSMIT_MS = 250,
};

/* Elections and leadership transfer */
enum {
	/* The election timeout in round trips, the most that a link can raise it to, and how much
	 * it may fall with each health check. */
	ARY_ELECTION_RTTS = 10,
	ARY_ELECTION_MS_MAX = 5000,
	ARY_ELECTION_FALL_MS = 10,
	/* On an idle connection, delayed acknowledgements alone can look like this round trip. */
	ARY_ELECTION_RTT_MS_MIN = 50,
	/* An election takes at most this long, unless many candidates compete. */
	ARY_FAILOVER_ELECTIONS = 2,
	/* A node that lets the others stand for election first waits this much longer. */
	ARY_DEFERRED_ELECTIONS = 4,
	/* A non-voter forgets a silent leader after this time. */
	ARY_SILENT_LEADER_ELECTIONS = 2,
	/* How long a leadership transfer may take, and how long a group commit may stall before. */
	ARY_TRANSFER_MS = 2000,
	/* A transfer gives up when no successor has been reachable for this long. */
	ARY_NO_SUCCESSOR_MS = 500,
	/* While the leader's clock is wrong, the pause between its attempts at a transfer. */
	ARY_TRANSFER_RETRY_MS = 10000,
	/* The interval between clock probes. It is shorter than a typical election, so that a
	 * starting node learns whether its clock is wrong before it could become the leader. */
	ARY_CLOCK_PROBE_MS = 200,
};

/* Replication */
enum {
	/* How long the commit index waits for the next group, which would carry it for free. */
	ARY_ANNOUNCE_MS = 2,
	/* How long an entry waits for a quorum while no voter makes progress. The limit is needed
	 * because a follower may answer heartbeats, but store nothing. */
	ARY_QUORUM_TIMEOUT_MS = 10000,
	/* The least time between resends to a follower that reports a full disk. */
	ARY_FULL_BACKOFF_MS = 5000,
	/* How often a passive node tries whether its disk has room again. */
	ARY_SPACE_TRIAL_MS = 500,
};

/* Requests */
enum {
	/* How long a read or a write waits for a leader. */
	ARY_REQUEST_ELECTIONS = 4,
	/* While a ReadIndex round is open, new reads get the next one after this time. */
	ARY_READ_OVERLAP_MS = 10,
	/* An unanswered round is followed by another, because its request or reply may be lost. */
	ARY_READ_RESEND_MS = 100,
	/* A read does not wait longer for a follower that catches up: another node has the
	 * answer. */
	ARY_READ_CATCH_UP_MS_MAX = 60000,
	/* For a forwarded write, a leader that shows no progress for this long counts as lost, even
	 * if it is still connected. */
	ARY_FORWARD_TIMEOUT_MS = 10000,
	/* A peer that stops in the middle of a write for this long loses its connection, so that
	 * the write fails, and its memory is free for others. */
	ARY_FORWARD_RECEIVE_MS = 3000,
	/* How long a forwarded upload may be idle. This is long, because its client may be slow. */
	ARY_FORWARD_UPLOAD_IDLE_MS = 600000,
};

/* Status and health */
enum {
	/* How often a node reports its progress and its room to its peers. */
	ARY_REPORT_MS = 200,
	/* How old the figures in a report of room can be. */
	ARY_ROOM_AGE_MS = 50,
	ARY_HEALTH_CHECK_MS = 200,
	/* A peer is logged as lost only after this time, because healthy peers also reconnect. */
	ARY_ABSENCE_MS_MIN = 1000,
	/* A follower counts as unresponsive, perhaps paused, after a silence of both lengths. */
	ARY_SILENT_FOLLOWER_ELECTIONS = 2,
	ARY_SILENT_FOLLOWER_MS_MIN = 2000,
	/* A write that waits longer than this for a quorum is reported as a stall. It ends
	 * then if no quorum has room for it. */
	ARY_STALL_MS = 2000,
	/* A node counts as cut off after both of these times. */
	ARY_CUT_OFF_ELECTIONS = 10,
	ARY_CUT_OFF_MS_MIN = 10000,
};

/* Membership and snapshot install */
enum {
	/* A request to add a node fails if that node sends no HELLO within this time. A request
	 * that needs a leadership transfer has the same timeout. */
	ARY_MEMBER_HELLO_MS = 2000,
	/* How often the leader checks for members that have lost entries. */
	ARY_MEMBER_LOST_CHECK_MS = 1000,
	/* A new member can follow the log once it finishes a catch-up round in this time. */
	ARY_PROMOTION_ROUND_MS = 2000,
	/* How often a joining node looks at its peers, and a copy's sender at its compaction. */
	ARY_JOIN_POLL_MS = 50,
	/* The shortest and the longest pause after a failed copy. */
	ARY_COPY_RETRY_MS = 200,
	ARY_COPY_RETRY_MS_MAX = 10000,
	/* For this long, a member that needs a copy accepts only the leader as its sender. */
	ARY_COPY_LEADER_ELECTIONS = 4,
	/* An unfinished copy waits this long for its sender while another member is connected. */
	ARY_COPY_RESUME_MS_MAX = 5000,
	/* A full follower waits this long before a copy, as its disk may still be filling. */
	ARY_COPY_STOPPED_MS = 2000,
	/* It waits this long if another program has filled its disk, perhaps only for a moment. */
	ARY_COPY_CROWDED_MS = 60000,
	/* A copy fails if the other node is silent for this long. */
	ARY_COPY_SILENCE_MS_MAX = 30000,
	/* The leader spares less of its log for a member that has been silent for this long. */
	ARY_AWAITED_SILENCE_MS_MAX = 10000,
};

/* Shutdown */
enum {
	ARY_STOP_POLL_MS = 10,
	/* No more forwarded writes are expected after this many round trips without one. */
	ARY_STOP_QUIET_RTTS = 4,
};

#define ARY_SHORTER(a, b, reason) _Static_assert((long)(a) < (long)(b), reason)

ARY_SHORTER(ARY_INBOX_TIMEOUT_MS, ARY_LINK_ACK_TIMEOUT_MS,
	    "the sender closes a connection that takes no data");
ARY_SHORTER(7 * ARY_RETRANSMIT_MS, ARY_DATA_TIMEOUT_MS, "TCP may retransmit three times");
ARY_SHORTER(ARY_CONNECT_RETRY_MS, ARY_NO_SUCCESSOR_MS, "a successor has time to reconnect");
ARY_SHORTER(ARY_NO_SUCCESSOR_MS, ARY_TRANSFER_MS, "a hopeless transfer ends early");
ARY_SHORTER(ARY_TRANSFER_MS, ARY_TRANSFER_RETRY_MS, "writes go on between failed transfers");
ARY_SHORTER(ARY_CONNECT_RETRY_MS_MAX, ARY_MEMBER_HELLO_MS, "a new node has time to connect");
ARY_SHORTER(ARY_CONNECT_RETRY_MS_MAX, ARY_COPY_RESUME_MS_MAX, "a sender has time to reconnect");
ARY_SHORTER(ARY_HEALTH_CHECK_MS, ARY_ABSENCE_MS_MIN, "one missed check does not lose a peer");
ARY_SHORTER(ARY_FAILOVER_ELECTIONS, ARY_REQUEST_ELECTIONS, "a request outlasts a failover");
ARY_SHORTER(ARY_FAILOVER_ELECTIONS, ARY_DEFERRED_ELECTIONS, "another node is elected first");
ARY_SHORTER(ARY_FAILOVER_ELECTIONS, ARY_COPY_LEADER_ELECTIONS, "a copy waits for a new leader");
ARY_SHORTER(ARY_FAILOVER_ELECTIONS - 1, ARY_SILENT_LEADER_ELECTIONS,
	    "a voter is a candidate before a non-voter forgets the leader");
ARY_SHORTER(1, ARY_SILENT_FOLLOWER_ELECTIONS, "a leader whom a quorum answers reports no stall");
ARY_SHORTER(ARY_REQUEST_ELECTIONS, ARY_CUT_OFF_ELECTIONS, "requests fail before a node is cut off");
ARY_SHORTER(ARY_REPORT_MS, ARY_SILENT_FOLLOWER_MS_MIN, "a running node has a recent report");
ARY_SHORTER(ARY_ROOM_AGE_MS + ARY_REPORT_MS, ARY_TRANSFER_MS, "a full leader yields in time");
ARY_SHORTER(ARY_REPORT_MS, ARY_STALL_MS, "followers hear of a stall in time");
ARY_SHORTER(ARY_STALL_MS, ARY_QUORUM_TIMEOUT_MS, "a stall is reported before its write fails");
ARY_SHORTER(ARY_FULL_BACKOFF_MS, ARY_QUORUM_TIMEOUT_MS, "an entry is resent before it fails");
ARY_SHORTER(ARY_ELECTION_MS_MAX, ARY_AWAITED_SILENCE_MS_MAX, "a member on a slow link is awaited");
ARY_SHORTER(ARY_READ_OVERLAP_MS, ARY_READ_RESEND_MS, "new reads do not wait for a resend");

#undef ARY_SHORTER

#endif
