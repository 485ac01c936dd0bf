/* SPDX-License-Identifier: MIT */
/* Promise: a replicated store whose log cannot be repaired for lack of space opens read-only, and
 * its replicator knows that reason from its first call. */
/* Tier: tsan */
#include <errno.h>

#include "lib/cluster/node.h"
#include "lib/test.h"

static struct node node;
static _Atomic bool saw_full_disk;

static int setup(void **state)
{
	(void)state;
	node_begin(&node);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&node);
	return 0;
}

EACH(setup, teardown);

static void ask_why_read_only(void *context, struct ary_store *store)
{
	struct ary_error err;

	(void)context;
	atomic_store(&saw_full_disk,
		     ary_store_ready(store, &err) == ARY_READ_ONLY && ary_error_lacks_space(&err));
}

/* The commit thread starts the replicator while the open goes on, so the test has many rounds. */
TEST(replicator_of_a_log_that_cannot_be_repaired_starts_knowing_that_the_disk_is_full)
{
	const struct fault no_space = {
		.kind = FAULT_FILE_SYNC,
		.nth = 1,
		.forever = true,
		.os_errno = ENOSPC,
	};

	node_open(&node);
	store_test_close(&node.test);
	node.replicator.start = ask_why_read_only;
	node.test.options.scrub = true;
	fault_env_fail(node.test.faults, no_space);
	for (int round = 0; round < 200; round++) {
		node_open(&node);
		store_test_close(&node.test);
		assert_true(atomic_exchange(&saw_full_disk, false));
	}
}
