/* SPDX-License-Identifier: MIT */
/* Promise: libraft gets the memory that it wants, or the process ends: it could not go on. It frees
 * nothing that is ours. */
/* Tier: asan */
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster/raft/raft_memory.h"
#include "lib/test.h"

#ifdef ARY_HAS_CLUSTER

#include <raft.h>

/* Whether a process ends by itself that wants SIZE bytes for libraft. */
static bool can_get(size_t size)
{
	pid_t child = fork();
	int status;

	assert_true(child >= 0);
	if (child == 0) {
		const struct rlimit no_core = {0, 0};

		(void)setrlimit(RLIMIT_CORE, &no_core);
		signal(SIGABRT, SIG_DFL);
		raft_free(raft_malloc(size));
		_exit(0);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	return WIFEXITED(status) && WEXITSTATUS(status) == 0;
}

static int prepare(void **state)
{
	(void)state;
	ary_raft_memory_init();
	return 0;
}

GROUP(prepare, NULL);

TEST(failed_allocation_ends_the_process)
{
	assert_true(can_get(1000));
	assert_false(can_get(SIZE_MAX / 4));
}

TEST(calloc_zeroes_and_realloc_preserves_contents)
{
	char *text = raft_calloc(2, 3);

	assert_memory_equal(text, "\0\0\0\0\0", 6);
	memcpy(text, "kept", 5);
	text = raft_realloc(text, 100000);
	assert_string_equal(text, "kept");
	raft_free(text);
	raft_free(&ary_raft_batch);
}

#else

SKIP_FILE("built without libraft");

#endif
