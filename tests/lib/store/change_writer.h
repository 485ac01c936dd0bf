/* SPDX-License-Identifier: MIT */
/* Makes random writes to a store: single ones, concurrent ones, or atomic batches. Records them in
 * a struct history (follower.h).
 *
 * Any failure fails the test. Threads: one at a time for each writer. */
#ifndef ARY_TESTS_LIB_STORE_CHANGE_WRITER_H
#define ARY_TESTS_LIB_STORE_CHANGE_WRITER_H

#include "lib/sim/crash.h"
#include "lib/store/follower.h"
#include "store/store.h"

enum { CHANGE_GROUP_MAX = 6 };

struct change_writer;

/* One write, and what it needs until it is done. */
struct change_write {
	struct ary_write write;
	struct change_writer *writer;
	struct change change;
	char key[FOLLOWER_KEY_BYTES];
	uint8_t value[FOLLOWER_VALUE_BYTES_MAX];
};

/* Initialize it to all zero, and set the fields before the private ones. */
struct change_writer {
	struct history *history;
	struct sim_random *random;
	/* While *frozen is set, the simulated disk drops all writes, so their results are ignored.
	 * May be NULL. */
	const _Atomic bool *frozen;
	uint64_t *last_id; /* the last value id; shared by writers that take turns */
	/* Private. */
	struct ary_store *store;
	struct change_write writes[CHANGE_GROUP_MAX];
	struct ary_mutex lock;
	struct ary_cond done;
	size_t waiting;
};

/* Makes up to CHANGE_GROUP_MAX writes to STORE at the same time, and waits for all of them. */
void change_writer_run(struct change_writer *writer, struct ary_store *store);

#endif
