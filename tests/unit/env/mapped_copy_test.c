/* SPDX-License-Identifier: MIT */
/* Promise: a lost page fails the copy, on any thread and any number of times. Any other SIGBUS goes
 * to the action that was set before.
 *
 * cmocka replaces the handler for each test, and ours is installed once. So each case runs in a
 * child process. */
/* Tier: tsan */
#include "env/mapped_copy.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "env/thread.h"
#include "lib/test.h"

enum { SURVIVED = 0, WRONG = 1, EARLIER_ACTION = 42 };

/* The last byte that a file has, in a map that is a page longer. */
static const uint8_t *last;

static void exit_from_handler(int number)
{
	(void)number;
	_exit(EARLIER_ACTION);
}

/* Returns the exit status of a process that copies once, and then calls FUNCTION. */
static int status_of(void (*function)(void))
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	int fd = memfd_create("short", MFD_CLOEXEC), status;

	assert_int_equal(pwrite(fd, "x", 1, (off_t)page - 1), 1);
	uint8_t *map = mmap(NULL, 2 * page, PROT_READ, MAP_SHARED, fd, 0);

	assert_true(map != MAP_FAILED);
	last = map + page - 1;
	pid_t child = fork();

	if (child == 0) {
		uint8_t byte;

		if (signal(SIGBUS, exit_from_handler) == SIG_ERR ||
		    !ary_mapped_copy(&byte, last, 1) || byte != 'x')
			_exit(WRONG);
		function();
		_exit(SURVIVED);
	}
	assert_int_equal(waitpid(child, &status, 0), child);
	assert_int_equal(munmap(map, 2 * page), 0);
	assert_int_equal(close(fd), 0);
	return WIFEXITED(status) ? WEXITSTATUS(status) : -WTERMSIG(status);
}

static void copy_across_the_end(void *context)
{
	uint8_t bytes[2];

	(void)context;
	for (int i = 0; i < 3; i++)
		if (ary_mapped_copy(bytes, last, 2) || !ary_mapped_copy(bytes, last, 1))
			_exit(WRONG);
}

static void copy_on_two_threads(void)
{
	struct ary_thread thread;

	if (ary_thread_start(&thread, "copy", copy_across_the_end, NULL, NULL) != ARY_OK)
		_exit(WRONG);
	copy_across_the_end(NULL);
	ary_thread_join(&thread);
}

TEST(lost_page_fails_the_copy_and_not_the_process)
{
	assert_int_equal(status_of(copy_on_two_threads), SURVIVED);
}

static void fault_after_a_failed_copy(void)
{
	copy_across_the_end(NULL);
	if (*(const volatile uint8_t *)(last + 1) != 0)
		_exit(WRONG);
}

TEST(fault_outside_a_copy_goes_to_the_earlier_action)
{
	assert_int_equal(status_of(fault_after_a_failed_copy), EARLIER_ACTION);
}

static void send_sigbus(void)
{
	(void)kill(getpid(), SIGBUS);
}

TEST(sent_signal_goes_to_the_earlier_action)
{
	assert_int_equal(status_of(send_sigbus), EARLIER_ACTION);
}
