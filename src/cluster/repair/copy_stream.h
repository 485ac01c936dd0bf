/* SPDX-License-Identifier: MIT */
/* Snapshot install, the part on the wire: a resumable transfer of segment files. The body of each
 * frame is two numbers.
 *
 *     sender                                      receiver
 *     COPY_PLAN       size of all files
 *                                                 COPY_HELD  segment, size of its next bytes;
 *                                                            then the SHA-256 of each block
 *     COPY_CONFIRMED  segment, its equal bytes
 *                                                 ...
 *                                                 COPY_HELD  all equal bytes, 0
 *     FILE            segment, size;
 *                     then its unconfirmed bytes
 *     ...
 *     COPY_DONE       the cluster's id
 *
 * If either node is of version 0.4.0 or older, the transfer begins with the first FILE.
 *
 * The receiver keeps only confirmed bytes. A name and a size prove nothing: merges reuse the
 * numbers of segments, each node has other segments, and a power failure leaves holes. The receiver
 * removes all other bytes before the first FILE, so it needs room for one store only.
 *
 * Threads: one for each stream. Memory: one block, and a number for each segment. */
#ifndef ARY_CLUSTER_REPAIR_COPY_STREAM_H
#define ARY_CLUSTER_REPAIR_COPY_STREAM_H

#include "cluster/transport/wire.h"
#include "env/env.h"
#include "net/psk_link.h"
#include "store/core/log_cursor.h"

enum {
	ARY_COPY_BLOCK_BYTES = 256 * 1024,
	/* One COPY_HELD covers at most this many blocks, so neither node is silent for long. */
	ARY_COPY_HELD_BLOCKS_MAX = 64,
};

struct ary_copy_frame {
	enum ary_frame_kind kind;
	uint64_t first;
	uint64_t second;
};

/* One end of a transfer. All pointers are borrowed. */
struct ary_copy_stream {
	struct ary_link *link;
	uint8_t *block;	       /* a buffer of ARY_COPY_BLOCK_BYTES */
	struct ary_error *err; /* describes the failure of any function below */
	/* Receiver only: */
	struct ary_dir *logs;
	void (*on_progress)(void *context); /* called when the numbers below have grown */
	void *context;
	uint64_t total_bytes; /* 0: the sender does not say */
	uint64_t kept_bytes;  /* confirmed bytes of earlier attempts */
	uint64_t received_bytes;
};

/* Sends a frame of KIND whose body is COUNT NUMBERS. */
ARY_MUST_CHECK enum ary_status ary_copy_stream_send_numbers(struct ary_copy_stream *stream,
							    enum ary_frame_kind kind,
							    const uint64_t *numbers, size_t count);

/* Send and receive a frame of two numbers. CORRUPT: the frame has another size. */
ARY_MUST_CHECK enum ary_status ary_copy_stream_send_frame(struct ary_copy_stream *stream,
							  enum ary_frame_kind kind, uint64_t first,
							  uint64_t second);
ARY_MUST_CHECK enum ary_status ary_copy_stream_receive_frame(struct ary_copy_stream *stream,
							     struct ary_copy_frame *out);

/* Sends the segments of LOGS, up to the sizes with which they were pinned, and the id CLUSTER.
 * CAN_RESUME: the receiver knows COPY_PLAN. */
ARY_MUST_CHECK enum ary_status ary_copy_stream_send(struct ary_copy_stream *stream,
						    const struct ary_log_cursor *logs,
						    bool can_resume, uint64_t cluster);

/* Makes `logs` a durable copy of the sender's segments, and sets *CLUSTER_OUT. FRAME is the first
 * frame of the transfer. Unless that is COPY_PLAN, `logs` must have no segments. */
ARY_MUST_CHECK enum ary_status ary_copy_stream_receive(struct ary_copy_stream *stream,
						       struct ary_copy_frame frame,
						       uint64_t *cluster_out);

#endif
