/* SPDX-License-Identifier: MIT */
/* The wire encoding of forwarded writes and their results.
 *
 * Threads: any. Limits: ARY_BATCH_WRITES_MAX writes. */
#ifndef ARY_CLUSTER_TRANSPORT_WRITE_CODEC_H
#define ARY_CLUSTER_TRANSPORT_WRITE_CODEC_H

#include "cluster/membership.h"
#include "cluster/transport/wire.h"
#include "log/placement_map.h"
#include "store/store.h"
#include "store/update/update.h"

/* Appends the encoding of FIRST to OUT. FIRST is a single write, or the first write of a batch.
 * UPLOAD is this node's id for the write's upload, or 0 if it has none. Returns false if out of
 * memory. */
ARY_MUST_CHECK bool ary_write_codec_put(struct ary_buf *out, const struct ary_write *first,
					uint64_t upload);

/* Returns 1, or the number of writes in the batch FIRST. */
uint64_t ary_write_codec_count(const struct ary_write *first);

/* Returns the memory that COUNT writes take on the leader, if their frames have FRAME_BYTES. */
uint64_t ary_write_codec_decoded_bytes(uint64_t frame_bytes, uint64_t count);

/* What the first bytes of an encoded write say; see struct ary_decoded_write. */
struct ary_write_head {
	uint64_t count;
	uint64_t upload;
	bool is_batch;
	bool is_timed;
	bool is_update;
};

/* Decodes only the head of the write in WIRE. False: it is malformed. */
ARY_MUST_CHECK bool ary_write_codec_read_head(struct ary_wire *wire, struct ary_write_head *out);

/* A decoded write or batch. It owns its arrays; keys and values borrow from the frame. */
struct ary_decoded_write {
	struct ary_write *writes; /* linked as a batch */
	uint64_t count;
	uint64_t *seqs;	 /* storage for the seqs of the preconditions */
	uint64_t upload; /* the id that the forwarding node gave the write's upload; 0: no upload */
	struct ary_membership_request change; /* the membership change of the first write, if any */
	/* the first write's step of a move between shards, if any */
	struct ary_placement_step step;
	struct ary_update update; /* of the first write, if that is one */
	bool is_timed;		  /* the client wants the durations of the write's stages */
};

/* Decodes a write or batch from WIRE. Its keys and values borrow from WIRE. INVALID if it is
 * malformed. NO_MEMORY. After a failure there is nothing to release. OUT must not move before its
 * release. */
ARY_MUST_CHECK enum ary_status ary_write_codec_read(struct ary_wire *wire,
						    struct ary_decoded_write *out);
void ary_write_codec_release(struct ary_decoded_write *write);

/* Appends the encoded result of FIRST to OUT. FIRST is a single write, or the first write of a
 * batch. Returns false if out of memory. */
ARY_MUST_CHECK bool ary_write_codec_put_result(struct ary_buf *out, const struct ary_write *first);

/* The same for a write with HEAD, for which the leader has no memory. The result is BUSY. */
ARY_MUST_CHECK bool ary_write_codec_put_busy(struct ary_buf *out,
					     const struct ary_write_head *head);

/* Decodes a result from WIRE into FIRST. False: it is malformed, or does not match FIRST. */
ARY_MUST_CHECK bool ary_write_codec_read_result(struct ary_wire *wire, struct ary_write *first);

#endif
