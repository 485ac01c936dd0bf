/* SPDX-License-Identifier: MIT */
#include "env/mapped_copy.h"

#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>

#include "base/check.h"

static pthread_once_t install_once = PTHREAD_ONCE_INIT;
static struct sigaction action_before;

/* Where this thread goes on if its copy faults. NULL outside a copy. */
static _Thread_local sigjmp_buf *volatile recovery;

/* Hands a foreign signal to the earlier action. A fault repeats by itself after the return. A
 * signal that a process has sent is raised again. */
static void handle_sigbus(int number, siginfo_t *info, void *context)
{
	bool is_sent = info->si_code <= 0;

	(void)context;
	if (!is_sent && recovery != NULL)
		siglongjmp(*recovery, 1);
	(void)sigaction(number, &action_before, NULL);
	if (is_sent)
		(void)pthread_kill(pthread_self(), number);
}

static void install(void)
{
	struct sigaction action = {.sa_sigaction = handle_sigbus, .sa_flags = SA_SIGINFO};

	ARY_CHECK(sigemptyset(&action.sa_mask) == 0);
	ARY_CHECK(sigaction(SIGBUS, &action, &action_before) == 0);
}

/* The jump out of the handler leaves SIGBUS blocked. sigsetjmp could restore the mask, but that
 * costs a system call for each copy. */
static void unblock_sigbus(void)
{
	sigset_t set;

	ARY_CHECK(sigemptyset(&set) == 0 && sigaddset(&set, SIGBUS) == 0);
	ARY_CHECK(pthread_sigmask(SIG_UNBLOCK, &set, NULL) == 0);
}

bool ary_mapped_copy(void *to, const uint8_t *from, size_t size)
{
	sigjmp_buf point;

	ARY_CHECK(pthread_once(&install_once, install) == 0);
	if (sigsetjmp(point, 0) != 0) {
		recovery = NULL;
		unblock_sigbus();
		return false;
	}
	recovery = &point;
	atomic_signal_fence(memory_order_seq_cst);
	memcpy(to, from, size);
	atomic_signal_fence(memory_order_seq_cst);
	recovery = NULL;
	return true;
}
