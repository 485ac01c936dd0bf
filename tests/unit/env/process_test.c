/* SPDX-License-Identifier: MIT */
/* Promise: a command of the user gets its input and its variables, inherits nothing else that
 * matters, and its exit status comes back. */
/* Tier: asan */
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "env/process.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

enum { LARGE_BYTES = 1024 * 1024 };

static int ignore_broken_pipes(void **state)
{
	(void)state;
	signal(SIGPIPE, SIG_IGN);
	return 0;
}

GROUP(ignore_broken_pipes, NULL);

/* Runs COMMAND with INPUT and variable X, and returns its exit status. */
static int run(const char *command, struct ary_bytes input, const char *x)
{
	const char *const variables[] = {x};
	struct ary_process *process;
	struct ary_error err;

	assert_int_equal(ary_process_start(command, variables, 1, &process, &err), ARY_OK);
	assert_int_equal(ary_process_write(process, input, &err), ARY_OK);
	return ary_process_wait(process);
}

TEST(exit_status_or_signal_of_the_child_is_returned)
{
	const struct ary_bytes none = {NULL, 0};

	assert_int_equal(run("true", none, "X=1"), 0);
	assert_int_equal(run("exit 7", none, "X=1"), 7);
	assert_int_equal(run("kill -9 $$", none, "X=1"), 128 + SIGKILL);
	assert_int_equal(run("/nonexistent 2>/dev/null", none, "X=1"), 127);
}

TEST(environment_override_applies_to_the_child_and_not_the_parent)
{
	const struct ary_bytes none = {NULL, 0};

	setenv("X", "old", 1);
	setenv("XY", "other", 1);
	assert_int_equal(run("test \"$X\" = 'a b=c' && test \"$XY\" = other", none, "X=a b=c"), 0);
	assert_int_equal(run("test $(env | grep -c ^X=) = 1", none, "X=1"), 0);
	assert_string_equal(getenv("X"), "old");
}

TEST(child_gets_all_of_a_large_stdin)
{
	uint8_t *large = malloc(LARGE_BYTES);

	assert_non_null(large);
	memset(large, 'x', LARGE_BYTES);
	assert_int_equal(
		run("test $(wc -c) = 1048576", (struct ary_bytes){large, LARGE_BYTES}, "X=1"), 0);
	/* What nobody reads is dropped. */
	assert_int_equal(run("exec <&-; exit 3", (struct ary_bytes){large, LARGE_BYTES}, "X=1"), 3);
	free(large);
}

TEST(child_inherits_no_extra_descriptor_or_ignored_sigpipe)
{
	const struct ary_bytes none = {NULL, 0};
	int open_file = dup(STDERR_FILENO);

	assert_true(open_file > STDERR_FILENO);
	/* The listing itself has one more open, the folder. */
	assert_int_equal(run("test $(ls /proc/self/fd | wc -l) = 4", none, "X=1"), 0);
	/* The signal ends the writer, as a shell expects it. */
	assert_int_equal(run("(yes; echo $? >&2) 2>&1 | head -n 1 >/dev/null", none, "X=1"), 0);
	assert_int_equal(run("kill -PIPE $$", none, "X=1"), 128 + SIGPIPE);
	close(open_file);
}
