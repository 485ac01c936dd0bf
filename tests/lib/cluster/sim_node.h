/* SPDX-License-Identifier: MIT */
/* A machine in a cluster on a simulated disk, without the others: the caller says who leads and
 * what is committed. A model knows what the machine has confirmed, and each open compares the store
 * with it.
 *
 * All functions that return false have noted a failure in `why`.
 * Threads: one, apart from the store's own. */
#ifndef ARY_TESTS_LIB_CLUSTER_SIM_NODE_H
#define ARY_TESTS_LIB_CLUSTER_SIM_NODE_H

#include "lib/cluster/model.h"
#include "lib/sim/crash.h"
#include "store/store.h"

/* What becomes of the groups of a leader. */
enum shared_fate {
	SHARED_COMMITTED,
	SHARED_UNCERTAIN, /* another machine leads before they are committed */
	SHARED_CANCELLED, /* nobody has got them */
};

/* What the machine is doing, for bugs that concern only that. */
enum shared_work {
	SHARED_OTHER_WORK,
	SHARED_TAKES,
	SHARED_CUTS,
	SHARED_VOTES,
};

struct shared_machine;

/* What stands between the store and the simulated disk: a seeded bug. */
typedef enum sim_verdict (*shared_bug)(const struct shared_machine *machine, struct sim_call *call);

struct shared_machine {
	struct sim_env sim;
	struct ary_store_options options;
	struct ary_order order;
	struct ary_members members;
	struct ary_store *store; /* NULL: not open */
	struct model model;
	struct sim_random random;
	shared_bug bug; /* or NULL */
	_Atomic(enum shared_work) work;
	_Atomic bool leads;
	uint64_t led_term; /* in which it has led last; nobody else leads in it */
	enum shared_fate fate;
	bool stays;		   /* a cancelled group does not end the lead */
	bool fail_write;	   /* the next records do not fit on the disk */
	uint64_t room;		   /* how much of them does, modulo their size */
	bool fail_sync;		   /* the next sync of a log fails */
	struct ary_upload *upload; /* of a client of this machine; owned */
	uint64_t upload_parts;
	bool upload_ended;
	bool failed;
	char why[MODEL_WHY_BYTES];
};

/* A new machine with an empty disk, which is about to found a cluster. SEED decides its sizes. */
void shared_machine_init(struct shared_machine *machine, uint64_t seed);
/* A machine with the same promises as OTHER on DISK (taken). */
void shared_machine_restore(struct shared_machine *machine, const struct shared_machine *other,
			    struct sim_disk *disk, uint64_t seed);
void shared_machine_release(struct shared_machine *machine);

bool shared_machine_fail(struct shared_machine *machine, const char *format, ...) ARY_PRINTF(2, 3);

/* What becomes of CALL, which the model notes. */
enum sim_verdict shared_machine_judge(struct shared_machine *machine, struct sim_call *call);

/* Opens the store, and compares all that it holds, TERM and NODE with the model. */
bool shared_machine_open(struct shared_machine *machine);
bool shared_machine_close(struct shared_machine *machine);
/* Ends the store as a killed process would. CUTS: the power fails, too. */
void shared_machine_kill(struct shared_machine *machine, bool cuts);

/* Waits until the commit thread has nothing to do. */
void shared_machine_rest(struct shared_machine *machine);

/* Compares the keys of the open store with the model. */
bool shared_machine_check(struct shared_machine *machine);

bool shared_machine_vote(struct shared_machine *machine, uint64_t term, uint64_t member);
bool shared_machine_note_node(struct shared_machine *machine, uint64_t lost);
/* What the store said of itself before it was shared counts as stored. */
bool shared_machine_read_node(struct shared_machine *machine);

/* Appends LINES, records of another machine, and syncs them. After a fault that was ordered, they
 * may be missing. */
bool shared_machine_take(struct shared_machine *machine, struct ary_bytes lines);
bool shared_machine_commit(struct shared_machine *machine, uint64_t seq);
bool shared_machine_cut(struct shared_machine *machine, uint64_t seq);

/* Begins a new term as the leader. */
bool shared_machine_lead(struct shared_machine *machine);

#endif
