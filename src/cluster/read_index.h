/* SPDX-License-Identifier: MIT */
/* Makes reads linearizable: a read sees every write that was acknowledged before it began, on
 * whichever machine either was.
 *
 * A machine that leads may have been replaced without knowing it. So it asks the others whether its
 * term is still theirs. If most say so, nothing can have been committed elsewhere, and it may
 * answer. Another machine asks the leader, which does the same and says how far it is. The read
 * waits until this machine is as far.
 *
 * All reads that begin while a question is out share the next one.
 *
 * Threads: any. */
#ifndef ARY_CLUSTER_READ_INDEX_H
#define ARY_CLUSTER_READ_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/thread.h"

struct ary_cluster;

/* A read that waits, allocated by the caller, borrowed until `done`. */
struct ary_read {
	/* Called exactly once, on any thread. It must not block. */
	void (*done)(struct ary_read *read);
	void *context;
	/* OK: the store can be read now. NOT_LEADER: no machine leads, or too few are there. */
	enum ary_status status;
	/* Private. */
	struct ary_read *next;
	uint64_t seq; /* it waits until this machine is so far */
	uint64_t deadline_ms;
};

/* What is being asked. */
struct ary_read_round {
	struct ary_read *reads; /* that it is for */
	uint64_t number;
	uint64_t term;
	uint64_t sent_ms;
	unsigned acks; /* a bit for each machine, by its place */
	bool is_open;
};

struct ary_read_index {
	struct ary_cluster *cluster;
	struct ary_mutex lock; /* guards the rest */
	struct ary_read_round round;
	uint64_t number;	    /* of the last question */
	struct ary_read *waiting;   /* for the next question */
	struct ary_read *unapplied; /* until this machine is as far as the leader was */
};

void ary_read_index_init(struct ary_read_index *reads, struct ary_cluster *cluster);
void ary_read_index_release(struct ary_read_index *reads);

/* Begins READ (borrowed until its `done`, which may be called before this returns). */
void ary_read_index_begin(struct ary_read_index *reads, struct ary_read *read);

/* Another machine leads, or none. */
void ary_read_index_leader_changed(struct ary_read_index *reads);

/* This machine's index has all records up to SEQ. */
void ary_read_index_applied(struct ary_read_index *reads, uint64_t seq);

/* Asks again what was not answered, and ends reads that have waited for too long. */
void ary_read_index_tick(struct ary_read_index *reads, uint64_t now_ms);

/* Ends all reads, when the store is about to close. Those of this machine's clients have ended, and
 * none of other machines' follow. */
void ary_read_index_abort_all(struct ary_read_index *reads);

/* Take the bodies of frames from the machine at PEER. False: the body is not valid. */
bool ary_read_index_handle_confirm(struct ary_read_index *reads, size_t peer,
				   struct ary_bytes body);
bool ary_read_index_handle_confirmed(struct ary_read_index *reads, size_t peer,
				     struct ary_bytes body);
bool ary_read_index_handle_request(struct ary_read_index *reads, size_t peer,
				   struct ary_bytes body);
bool ary_read_index_handle_reply(struct ary_read_index *reads, size_t peer, struct ary_bytes body);

#endif
