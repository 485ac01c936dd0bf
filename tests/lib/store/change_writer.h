/* SPDX-License-Identifier: MIT */
/* Writes random changes to a store, alone, together or as a batch, and notes them in a history.
 *
 * Whatever goes wrong fails the test. Threads: one at a time for each writer. */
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

/* All zero, except for what is set first: */
struct change_writer {
	struct history *history;
	struct sim_random *random;
	const _Atomic bool *frozen; /* while it is set, nothing happens whatever is answered; or
				     * NULL */
	uint64_t *last_id;	    /* of a value; shared by writers that take turns */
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
