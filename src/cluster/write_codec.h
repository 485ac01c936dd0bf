/* SPDX-License-Identifier: MIT */
/* Writes and their results, as machines send them to each other.
 *
 * Threads: any. Limits: ARY_BATCH_WRITES_MAX writes. */
#ifndef ARY_CLUSTER_WRITE_CODEC_H
#define ARY_CLUSTER_WRITE_CODEC_H

#include "cluster/membership.h"
#include "cluster/transport/wire.h"
#include "log/placement_map.h"
#include "store/store.h"

/* Appends FIRST, a write or the first one of a batch. UPLOAD is a number for its upload, if it has
 * one. False: no memory. */
ARY_MUST_CHECK bool ary_write_codec_put(struct ary_buf *out, const struct ary_write *first,
					uint64_t upload);

/* A write that was read. All its memory belongs to it. */
struct ary_decoded_write {
	struct ary_write *writes; /* linked as a batch */
	uint64_t count;
	uint64_t *seqs;			      /* of the conditions */
	uint64_t upload;		      /* the number for it; 0: it has none */
	struct ary_membership_request change; /* that the first write has, if it has one */
	struct ary_placement_step step;	      /* the same */
	bool is_timed;			      /* the client wants to know where the time goes */
};

/* Reads a write from WIRE. Its views borrow from there. INVALID: it has another form. NO_MEMORY.
 * After a failure there is nothing to release. OUT must not move before its release. */
ARY_MUST_CHECK enum ary_status ary_write_codec_read(struct ary_wire *wire,
						    struct ary_decoded_write *out);
void ary_write_codec_release(struct ary_decoded_write *write);

/* Appends the result of FIRST. False: no memory. */
ARY_MUST_CHECK bool ary_write_codec_put_result(struct ary_buf *out, const struct ary_write *first);

/* Reads a result from WIRE into FIRST. False: it is that of another write. */
ARY_MUST_CHECK bool ary_write_codec_read_result(struct ary_wire *wire, struct ary_write *first);

#endif
