/* SPDX-License-Identifier: MIT */
/* Promise: a check that holds does nothing; a broken one ends the process and says where.
 * A debug check does so only in a build with debug checks. */
/* Tier: asan */
#include <signal.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "lib/test.h"

static void check(int number)
{
	ARY_CHECK(number == 2);
}

static void debug_check(int number)
{
	ARY_DCHECK(number == 2);
}

/* Calls RUN with NUMBER in a child process. Answers how the child ended, and what it said. */
static int check_in_child(void (*run)(int), int number, char *said, size_t size)
{
	int ends[2];
	int status;
	ssize_t got;
	pid_t child;

	assert_int_equal(pipe(ends), 0);
	child = fork();
	assert_true(child >= 0);
	if (child == 0) {
		const struct rlimit no_core = {0, 0};

		(void)setrlimit(RLIMIT_CORE, &no_core);
		signal(SIGABRT, SIG_DFL);
		dup2(ends[1], STDERR_FILENO);
		run(number);
		_exit(0);
	}
	close(ends[1]);
	assert_int_equal(waitpid(child, &status, 0), child);
	got = read(ends[0], said, size - 1);
	assert_true(got >= 0);
	said[got] = '\0';
	close(ends[0]);
	return status;
}

TEST(passing_check_neither_aborts_nor_prints)
{
	char said[1024];
	int status = check_in_child(check, 2, said, sizeof(said));

	assert_true(WIFEXITED(status));
	assert_int_equal(WEXITSTATUS(status), 0);
	assert_string_equal(said, "");
}

TEST(broken_check_aborts_and_names_the_location)
{
	char said[1024];
	int status = check_in_child(check, 3, said, sizeof(said));

	assert_true(WIFSIGNALED(status));
	assert_int_equal(WTERMSIG(status), SIGABRT);
	assert_non_null(strstr(said, "number == 2"));
	assert_non_null(strstr(said, "check_test.c:"));
}

TEST(broken_debug_check_aborts_only_if_debug_checks_are_on)
{
	char said[1024];
	int status = check_in_child(debug_check, 3, said, sizeof(said));

	assert_int_equal(WIFSIGNALED(status), ARY_HAS_DCHECKS);
	assert_int_equal(strstr(said, "number == 2") != NULL, ARY_HAS_DCHECKS);
	assert_int_equal(check_in_child(debug_check, 2, said, sizeof(said)), 0);
}
