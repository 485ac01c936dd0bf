/* SPDX-License-Identifier: MIT */
/* What machines that share a store send to each other. Everything is sent in frames:
 *
 *     bytes 4   the size of the body
 *     bytes 2   the kind
 *     bytes 2   the group: 0, as all keys belong to one group today
 *     the body
 *
 * Numbers have the lowest byte first. In a body, a number has 8 bytes, and a text has its size in
 * front.
 *
 * Threads: any. Limits: ARY_FRAME_BYTES_MAX. */
#ifndef ARY_CLUSTER_TRANSPORT_WIRE_H
#define ARY_CLUSTER_TRANSPORT_WIRE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "cluster/raft/raft.h"

enum ary_frame_kind {
	ARY_FRAME_HELLO = 1, /* the first one of a connection: who its sender is */
	ARY_FRAME_RAFT,	     /* a message of cluster/raft/raft.h, and the records that it brings */
	ARY_FRAME_CONFIRM_TERM, /* is this term still yours? */
	ARY_FRAME_TERM_CONFIRMED,
	ARY_FRAME_READ_INDEX, /* what must a read have seen? */
	ARY_FRAME_READ_INDEX_DONE,
	ARY_FRAME_WRITE, /* a write for the leader */
	ARY_FRAME_WRITE_DONE,
	ARY_FRAME_COPY, /* the first one of a connection: send me your files */
	ARY_FRAME_FILE,
	ARY_FRAME_COPY_DONE,
	ARY_FRAME_PROGRESS,   /* how far each machine is, as the leader knows it */
	ARY_FRAME_UPLOAD_END, /* the client has all it needs, or has gone */
	ARY_FRAME_COPY_HEAD,  /* before the first file: up to which seq all is committed */
	ARY_FRAME_LOST,	      /* after HELLO: replies that were to come before may be lost */
	ARY_FRAME_CLOCK,      /* what time is it? */
	ARY_FRAME_CLOCK_DONE,
};

enum {
	ARY_FRAME_HEAD_BYTES = 8,
	/* A batch is never divided. With all its bytes escaped it can take this much. */
	ARY_FRAME_BYTES_MAX = 64 << 20,
};

struct ary_frame_head {
	uint32_t size;
	uint16_t kind;
	uint16_t group;
};

/* ---- Writing ----
 * Each function returns false if there is no memory. */

/* Begins a frame at the end of OUT. *START_OUT: where it begins. Then its body is appended. */
ARY_MUST_CHECK bool ary_frame_begin(struct ary_buf *out, enum ary_frame_kind kind,
				    size_t *start_out);

/* Ends the frame that begins at START: fills in its size. */
void ary_frame_end(struct ary_buf *out, size_t start);

ARY_MUST_CHECK bool ary_wire_put_number(struct ary_buf *out, uint64_t number);
ARY_MUST_CHECK bool ary_wire_put_text(struct ary_buf *out, struct ary_bytes text);

/* Appends a whole frame of KIND, whose body is COUNT numbers. */
ARY_MUST_CHECK bool ary_wire_put_numbers(struct ary_buf *out, enum ary_frame_kind kind,
					 const uint64_t *numbers, size_t count);

/* Appends a frame with MESSAGE and LINES, the records that it brings. */
ARY_MUST_CHECK bool ary_wire_put_message(struct ary_buf *out,
					 const struct ary_raft_message *message,
					 struct ary_bytes lines);

/* ---- Reading ---- */

struct ary_frame_head ary_frame_read_head(const uint8_t bytes[ARY_FRAME_HEAD_BYTES]);

/* A body that is being read. Once something is missing, `is_bad` is true, and all numbers are 0 and
 * all texts empty. */
struct ary_wire {
	struct ary_bytes rest;
	bool is_bad;
};

uint64_t ary_wire_number(struct ary_wire *wire);
struct ary_bytes ary_wire_text(struct ary_wire *wire);

/* Reads BODY. *LINES_OUT borrows from it. False: it has another form. The caller sets `peer` and
 * `terms`. */
ARY_MUST_CHECK bool ary_wire_read_message(struct ary_bytes body, struct ary_raft_message *out,
					  struct ary_bytes *lines_out);

#endif
