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
struct ary_question {
	struct ary_read *reads; /* that it is for */
	uint64_t number;
	uint64_t term;
	uint64_t asked_ms;
	unsigned answers; /* a bit for each machine, by its place */
	bool is_open;
};

struct ary_reads {
	struct ary_cluster *cluster;
	struct ary_mutex lock; /* guards the rest */
	struct ary_question question;
	uint64_t number;	  /* of the last question */
	struct ary_read *waiting; /* for the next question */
	struct ary_read *behind;  /* until this machine is as far as the leader was */
};

void ary_reads_init(struct ary_reads *reads, struct ary_cluster *cluster);
void ary_reads_release(struct ary_reads *reads);

/* Begins READ (borrowed until its `done`, which may be called before this returns). */
void ary_reads_begin(struct ary_reads *reads, struct ary_read *read);

/* Another machine leads, or none. */
void ary_reads_renew(struct ary_reads *reads);

/* This machine's index has all records up to SEQ. */
void ary_reads_applied(struct ary_reads *reads, uint64_t seq);

/* Asks again what was not answered, and ends reads that have waited for too long. */
void ary_reads_tick(struct ary_reads *reads, uint64_t now_ms);

/* Ends all reads, when the store is about to close. Those of this machine's clients have ended, and
 * none of other machines' follow. */
void ary_reads_end(struct ary_reads *reads);

/* Take the bodies of frames from the machine at PLACE. False: the body is not valid. */
bool ary_reads_take_confirm(struct ary_reads *reads, size_t place, struct ary_bytes body);
bool ary_reads_take_confirmed(struct ary_reads *reads, size_t place, struct ary_bytes body);
bool ary_reads_take_read(struct ary_reads *reads, size_t place, struct ary_bytes body);
bool ary_reads_take_answer(struct ary_reads *reads, size_t place, struct ary_bytes body);

#endif
