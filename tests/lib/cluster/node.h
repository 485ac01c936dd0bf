/* SPDX-License-Identifier: MIT */
/* A machine that shares its store with others, without the agreement between them: the test says
 * who leads, and what is committed.
 *
 * Threads: one, apart from the store's own. */
#ifndef ARY_TESTS_LIB_CLUSTER_NODE_H
#define ARY_TESTS_LIB_CLUSTER_NODE_H

#include "lib/store/fixture.h"
#include "store/core/replicator.h"

struct machine {
	struct store_test test;
	struct ary_order order;
	struct ary_members members;
	bool has_joined; /* its store is a shared one already */
	_Atomic bool leads;
	bool loses;		/* the groups that it writes are not committed */
	struct ary_buf sent;	/* what it has sent since the last machine_forget; owned */
	uint64_t sent_last;	/* the seq of the last of them */
	struct ary_error error; /* of the last call that could not be done */
};

/* Makes a store on one machine only, as setup; machine_found makes it a shared one. */
void machine_begin(struct machine *machine);
void machine_end(struct machine *machine);

/* Opens the store; if it is not shared yet, this machine founds a cluster of two. It must work. */
void machine_open(struct machine *machine);
void machine_reopen(struct machine *machine);

/* Makes OTHER, which has no files yet, a copy of the closed store of MACHINE, and opens neither. */
void machine_copy(const struct machine *machine, struct machine *other);

/* Lets MACHINE lead in TERM. The record that begins it is committed at once, and sent. */
void machine_lead(struct machine *machine, uint64_t term);
void machine_follow(struct machine *machine);

/* Gives OTHER, which follows, all records that MACHINE has sent. They are not committed there. */
void machine_deliver(struct machine *machine, struct machine *other);
void machine_commit(struct machine *machine, uint64_t seq);
void machine_cut(struct machine *machine, uint64_t seq);

/* What the log has. */
void machine_describe(struct machine *machine, struct ary_ordered_log *out);

/* As the functions above, while calls may fail: each returns how it ended. `take` is given what
 * another machine has sent, up to LAST. */
enum ary_status machine_try_open(struct machine *machine);
enum ary_status machine_try_lead(struct machine *machine, uint64_t term);
enum ary_status machine_try_take(struct machine *machine, struct ary_bytes lines, uint64_t last);
enum ary_status machine_try_commit(struct machine *machine, uint64_t seq);
enum ary_status machine_try_cut(struct machine *machine, uint64_t seq);
/* Reads all records after SEQ, a few at a time, as for a machine that lacks them. */
enum ary_status machine_try_read(struct machine *machine, uint64_t seq);

#endif
