/* SPDX-License-Identifier: MIT */
/* The wire format between the nodes of a cluster. Everything is sent in length-prefixed frames:
 *
 *     bytes 4   the size of the body
 *     bytes 2   the kind
 *     bytes 2   the Raft group: always 0, as all keys belong to one group
 *     the body
 *
 * Numbers are little-endian. In a body, a number has 8 bytes, and a text has its size in front.
 *
 * Threads: any. Limits: ARY_FRAME_BYTES_MAX. */
#ifndef ARY_CLUSTER_TRANSPORT_WIRE_H
#define ARY_CLUSTER_TRANSPORT_WIRE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "cluster/raft/raft.h"

enum ary_frame_kind {
	ARY_FRAME_HELLO = 1,	/* the first frame of a connection: identifies the sender */
	ARY_FRAME_RAFT,		/* a Raft message (cluster/raft/raft.h), with its entries */
	ARY_FRAME_CONFIRM_TERM, /* ReadIndex: the leader asks a voter to confirm its term */
	ARY_FRAME_TERM_CONFIRMED,
	ARY_FRAME_READ_INDEX, /* a follower asks the leader for the read index */
	ARY_FRAME_READ_INDEX_DONE,
	ARY_FRAME_WRITE, /* a write forwarded to the leader */
	ARY_FRAME_WRITE_DONE,
	ARY_FRAME_COPY, /* instead of HELLO: requests the segment files (snapshot install) */
	ARY_FRAME_FILE,
	ARY_FRAME_COPY_DONE,
	ARY_FRAME_PROGRESS,   /* the leader's report of each member's match index */
	ARY_FRAME_UPLOAD_END, /* a forwarded upload is finished or abandoned */
	ARY_FRAME_COPY_HEAD,  /* before the first file of a copy: the sender's last applied seq */
	/* Follows HELLO if the sender may have lost frames, such as replies, before this
	 * connection. */
	ARY_FRAME_LOST,
	ARY_FRAME_CLOCK, /* a clock probe: asks for the receiver's wall clock */
	ARY_FRAME_CLOCK_DONE,
	ARY_FRAME_TIMELINES, /* the leader's timelines (cluster/divergence.h) */
	ARY_FRAME_COPY_WAIT, /* the sender of a copy is still preparing it */
	/* These three resume a copy (cluster/repair/copy_stream.h). */
	ARY_FRAME_COPY_PLAN,
	ARY_FRAME_COPY_HELD,
	ARY_FRAME_COPY_CONFIRMED,
	ARY_FRAME_COPY_PROGRESS, /* to all peers: how much of a store the sender has copied */
	ARY_FRAME_CONTROL_HELLO, /* as HELLO, for a control channel */
	ARY_FRAME_ROOM,		 /* the sender's room on disk and in memory (cluster/room.h) */
	ARY_FRAME_COPY_REFUSED,	 /* to a new node: what it has too little of, and the data's size */
};

/* The two connections from a node to a peer; see peers.h. */
enum ary_channel { ARY_CHANNEL_DATA, ARY_CHANNEL_CONTROL, ARY_CHANNELS };

enum {
	ARY_FRAME_HEAD_BYTES = 8,
	/* The largest frame. An atomic batch is never split across frames, and can be this large if
	 * all its bytes are escaped. */
	ARY_FRAME_BYTES_MAX = 64 << 20,
};

struct ary_frame_head {
	uint32_t size;
	uint16_t kind;
	uint16_t group;
};

/* ---- Writing ----
 * Each function returns false if there is no memory. */

/* Appends a frame head to OUT, and sets *START_OUT to its offset. The caller appends the body, and
 * calls ary_frame_end. */
ARY_MUST_CHECK bool ary_frame_begin(struct ary_buf *out, enum ary_frame_kind kind,
				    size_t *start_out);

/* Ends the frame that begins at START: fills in its size. */
void ary_frame_end(struct ary_buf *out, size_t start);

/* Adds BYTES, which are sent after FRAME, to the size in FRAME's head. */
void ary_frame_extend(struct ary_buf *frame, uint64_t bytes);

ARY_MUST_CHECK bool ary_wire_put_number(struct ary_buf *out, uint64_t number);
ARY_MUST_CHECK bool ary_wire_put_text(struct ary_buf *out, struct ary_bytes text);

/* Appends a whole frame of KIND, whose body is COUNT numbers. */
ARY_MUST_CHECK bool ary_wire_put_numbers(struct ary_buf *out, enum ary_frame_kind kind,
					 const uint64_t *numbers, size_t count);

/* Appends a frame with the Raft MESSAGE and its entries, LINES. */
ARY_MUST_CHECK bool ary_wire_put_message(struct ary_buf *out,
					 const struct ary_raft_message *message,
					 struct ary_bytes lines);

/* ---- Reading ---- */

struct ary_frame_head ary_frame_read_head(const uint8_t bytes[ARY_FRAME_HEAD_BYTES]);

/* A cursor over a frame's body. After a read past the end, `is_bad` is true, and all further
 * numbers are 0 and all texts empty. */
struct ary_wire {
	struct ary_bytes rest;
	bool is_bad;
};

uint64_t ary_wire_number(struct ary_wire *wire);
struct ary_bytes ary_wire_text(struct ary_wire *wire);

/* Parses the Raft message in BODY. *LINES_OUT, its entries, borrows from BODY. False: BODY is
 * malformed. The caller sets `peer_id` and `terms`. */
ARY_MUST_CHECK bool ary_wire_read_message(struct ary_bytes body, struct ary_raft_message *out,
					  struct ary_bytes *lines_out);

#endif
