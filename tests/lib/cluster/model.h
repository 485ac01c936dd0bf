/* SPDX-License-Identifier: MIT */
/* Reference model of a cluster node: the records that the node has received or written, and what
 * its log and its index must therefore hold after a crash.
 *
 * The hook of the simulated disk adds records when they are written, so a record counts as soon as
 * some of its bytes may be on the disk.
 *
 * Threads: one at a time. */
#ifndef ARY_TESTS_LIB_CLUSTER_MODEL_H
#define ARY_TESTS_LIB_CLUSTER_MODEL_H

#include "lib/sim/env.h"
#include "log/record.h"
#include "store/core/replicator.h"
#include "store/datadir/node_file.h"

enum {
	MODEL_KEYS = 6,
	MODEL_VALUE_BYTES_MAX = 1024,
	MODEL_WHY_BYTES = 400,
};

/* One record with data, that is, one Raft log entry. */
struct model_record {
	uint64_t seq;
	uint64_t term;
	uint64_t batch;
	enum ary_op op;
	int key;	 /* Set, Rm: the key's number */
	uint64_t upload; /* Part, Drop: the upload's id */
	uint64_t part;
	struct ary_record_large large;
	bool ends;     /* Set: the value expires */
	size_t offset; /* of the record's line in `lines` of the model */
	size_t size;
	/* The highest commit index that is stated by the lines without data (such as Marks)
	 * directly after this record. */
	uint64_t stated;
};

struct model {
	struct model_record *records; /* by rising seq; owned */
	size_t count;
	size_t capacity;
	struct ary_buf lines;
	uint64_t synced;    /* the node has acknowledged the records up to this seq as durable */
	uint64_t committed; /* the commit index that the node was told */
	uint64_t void_from; /* the records from this seq on are being truncated, or were; 0: none */
	uint64_t stated;    /* the durable commit index before the last truncation */
	bool is_founding;   /* the store is just becoming a replicated store */
	/* Contents of the files TERM and NODE. `vote` and `node` were stored last. `next_vote` and
	 * `next_node` are being stored, so a crash may leave either version. */
	struct ary_vote vote;
	struct ary_vote next_vote;
	struct ary_node node;
	struct ary_node next_node;
};

void model_release(struct model *model);
void model_copy(const struct model *model, struct model *out);

/* Returns the name of key NUMBER: one byte, in static memory. */
struct ary_bytes model_key(int number);

/* The seq of the last record; 0: there is none. */
uint64_t model_last(const struct model *model);
uint64_t model_last_term(const struct model *model);
/* Returns a term that has had no leader yet. */
uint64_t model_next_term(const struct model *model);

/* Returns how many records come after SEQ. */
uint64_t model_count_after(const struct model *model, uint64_t seq);
/* Returns the seq of the Nth record after SEQ. If N is 0 or there is no such record: SEQ + N. */
uint64_t model_nth_after(const struct model *model, uint64_t seq, uint64_t n);
/* Whether there is a Jump after SEQ. */
bool model_has_jump_after(const struct model *model, uint64_t seq);

/* The record with SEQ, or NULL. */
const struct model_record *model_find(const struct model *model, uint64_t seq);
struct ary_bytes model_line(const struct model *model, const struct model_record *record);

/* Adds the records in LINES, which are whole lines of a segment. */
void model_add_lines(struct model *model, struct ary_bytes lines);

/* Adds the records that CALL writes, if it appends to a segment. */
void model_note_call(struct model *model, const struct sim_call *call);

/* Truncates the model: removes the records from SEQ on. */
void model_cut(struct model *model, uint64_t seq);
/* Removes the records from `void_from` on, if it is set, and resets it. */
void model_cut_void(struct model *model);

/* Adapts the model to LOG, which the node has recovered after a crash: drops the lost records, and
 * counts all others as durable. */
void model_lose(struct model *model, const struct ary_replicated_log *log);

/* Returns the lowest commit index that the node may have after a crash: the highest that a durable
 * line states. */
uint64_t model_stated(const struct model *model);

/* Finds the unfinished upload at the end of the log to which another part of PART_BYTES can be
 * added. False: there is none. *COUNT_OUT is the number of its parts. */
bool model_upload(const struct model *model, uint64_t part_bytes, uint64_t *upload_out,
		  uint64_t *count_out);

/* Returns the Set that gives key NUMBER its value after all records up to SEQ are applied. NULL:
 * the key has no value then. */
const struct model_record *model_value(const struct model *model, int number, uint64_t seq);

/* Whether SEQ is within an atomic batch, and not its last record. */
bool model_splits_batch(const struct model *model, uint64_t seq);

/* Compares the readable records of STORE with the model. LOG describes the Raft log of STORE. Call
 * it on the commit thread. False: WHY says what differs. */
bool model_check_log(const struct model *model, struct ary_store *store,
		     const struct ary_replicated_log *log, char why[MODEL_WHY_BYTES]);

/* Compares all keys of STORE with the result of the records up to COMMITTED. A value that expires
 * may be gone. */
bool model_check_keys(const struct model *model, struct ary_store *store, uint64_t committed,
		      char why[MODEL_WHY_BYTES]);

#endif
