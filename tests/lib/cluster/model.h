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

/* One record of data. */
struct model_record {
	uint64_t seq;
	uint64_t term;
	uint64_t batch;
	enum ary_op op;
	int key;	 /* Set, Rm: its number */
	uint64_t upload; /* Part, Drop */
	uint64_t part;
	struct ary_record_large large;
	bool ends;     /* Set: the value expires */
	size_t offset; /* of its line in `lines` */
	size_t size;
	uint64_t stated; /* lines without data after this record say that records up to this
			       * seq are committed */
};

struct model {
	struct model_record *records; /* by rising seq; owned */
	size_t count;
	size_t capacity;
	struct ary_buf lines;
	uint64_t synced;    /* this machine has confirmed that records up to this seq are durable */
	uint64_t committed; /* so many are committed, and this machine was told so */
	uint64_t void_from; /* the records from here on are being cut off, or were; 0: none */
	uint64_t stated;    /* records up to it counted as committed before a cut */
	bool is_founding;   /* the store becomes a shared one just now */
	/* Of TERM and NODE: what was stored last, and what is being stored or was. */
	struct ary_vote vote;
	struct ary_vote next_vote;
	struct ary_node node;
	struct ary_node next_node;
};

void model_release(struct model *model);
void model_copy(const struct model *model, struct model *out);

/* The name of key NUMBER, one byte. Borrowed for ever. */
struct ary_bytes model_key(int number);

/* The seq of the last record; 0: there is none. */
uint64_t model_last(const struct model *model);
uint64_t model_last_term(const struct model *model);
/* A term in which nobody has led yet. */
uint64_t model_next_term(const struct model *model);

/* The record with SEQ, or NULL. */
const struct model_record *model_find(const struct model *model, uint64_t seq);
struct ary_bytes model_line(const struct model *model, const struct model_record *record);

/* Adds the records in LINES, whole lines of a log. */
void model_add_lines(struct model *model, struct ary_bytes lines);

/* Adds what CALL writes, if it appends to a log. */
void model_note_call(struct model *model, const struct sim_call *call);

/* The records from SEQ on are gone for ever. */
void model_cut(struct model *model, uint64_t seq);
/* So are those from `void_from` on. */
void model_cut_void(struct model *model);

/* After a crash this machine has LOG. All of it is durable now. */
void model_lose(struct model *model, const struct ary_replicated_log *log);

/* So many records must be known as committed after a crash, because a durable line says so. */
uint64_t model_stated(const struct model *model);

/* The upload at the end of the log to which another part of PART_BYTES can be added. False: there
 * is none. *COUNT_OUT: of its parts. */
bool model_upload(const struct model *model, uint64_t part_bytes, uint64_t *upload_out,
		  uint64_t *count_out);

/* The record that gives key NUMBER its value if all records up to SEQ count; NULL: it has none. */
const struct model_record *model_value(const struct model *model, int number, uint64_t seq);

/* Whether the records up to SEQ end within a batch. */
bool model_splits_batch(const struct model *model, uint64_t seq);

/* Compares the readable records of STORE, which has LOG, with the model. On the commit thread.
 * False: WHY says what differs. */
bool model_check_log(const struct model *model, struct ary_store *store,
		     const struct ary_replicated_log *log, char why[MODEL_WHY_BYTES]);

/* Compares all keys of STORE with the result of the records up to COMMITTED. A value that expires
 * may be gone. */
bool model_check_keys(const struct model *model, struct ary_store *store, uint64_t committed,
		      char why[MODEL_WHY_BYTES]);

#endif
