/* SPDX-License-Identifier: MIT */
#include "env/supervisor/signal_relay.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/analyzer.h"
#include "base/bytes.h"
#include "base/number.h"

enum {
	/* systemd signals the wrapper first, and then the other processes one by one. */
	GATHER_MS = 100,
	/* The wrapper may be this much slower than the witness to report the same signal. */
	WITNESSED_MS = 2000,
};

/* The witness prints the number of each signal in $1 that it gets. It prints 0 when it is ready,
 * and as the answer to each line. A shell runs its traps first, so that answer follows the reports
 * of all earlier signals. */
#define WITNESS_SCRIPT \
	"for n in $1; do trap \"echo $n\" $n; done; echo 0; while :; do read -r n && echo 0; done"

bool ary_signal_relay_forwards(int number)
{
	return number == SIGHUP || number == SIGINT || number == SIGQUIT || number == SIGTERM ||
	       number == SIGUSR1 || number == SIGUSR2 || number == SIGALRM;
}

/* ---- The witness ---- */

/* Turns this child of PARENT into the witness, which talks through SOCKET. */
static _Noreturn void become_witness(pid_t parent, int socket)
{
	char *const environment[] = {NULL};
	char numbers[3 * ARY_SIGNAL_RELAY_NUMBERS] = "";
	size_t size = 0;
	sigset_t none;

	for (int number = 1; number < ARY_SIGNAL_RELAY_NUMBERS; number++)
		if (ary_signal_relay_forwards(number))
			size += (size_t)snprintf(numbers + size, sizeof(numbers) - size, "%d ",
						 number);
	ARY_DUP_BEGIN
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent &&
	    dup2(socket, STDIN_FILENO) >= 0 && dup2(socket, STDOUT_FILENO) >= 0) {
		closefrom(STDERR_FILENO);
		sigemptyset(&none);
		pthread_sigmask(SIG_SETMASK, &none, NULL);
		execle("/bin/sh", "sh", "-c", WITNESS_SCRIPT, "signal-witness", numbers,
		       (char *)NULL, environment);
	}
	ARY_DUP_END
	_exit(1);
}

static void close_socket(struct ary_signal_relay *relay)
{
	if (relay->socket >= 0)
		close(relay->socket);
	relay->socket = -1;
}

/* Returns the next number that the witness has printed, or -1 if there is none yet. A witness that
 * is gone always answers 0. FLAGS are those of recv. */
static int read_witness(struct ary_signal_relay *relay, int flags)
{
	uint8_t line[8];
	struct ary_bytes rest;
	uint64_t number;
	ssize_t size = relay->socket >= 0 ? recv(relay->socket, line, sizeof(line), flags) : 0;

	if (size < 0 && errno == EAGAIN)
		return -1;
	if (size > 0 &&
	    ary_parse_u64(ary_cut_digits((struct ary_bytes){line, (size_t)size}, &rest), &number) &&
	    number < ARY_SIGNAL_RELAY_NUMBERS)
		return (int)number;
	close_socket(relay);
	return 0;
}

static void ask_witness(struct ary_signal_relay *relay)
{
	/* The witness may have been stopped with its group. */
	if (relay->witness > 0)
		(void)kill(relay->witness, SIGCONT);
	if (relay->socket >= 0 && send(relay->socket, "\n", 1, MSG_NOSIGNAL | MSG_DONTWAIT) != 1)
		close_socket(relay);
}

void ary_signal_relay_open(struct ary_signal_relay *relay, int command)
{
	pid_t self = getpid();
	int ends[2];

	*relay = (struct ary_signal_relay){.socket = -1,
					   .due_ms = UINT64_MAX,
					   .command = command,
					   .group = getpgrp()};
	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return;
	pid_t witness = fork();
	if (witness == 0)
		become_witness(self, ends[1]);
	close(ends[1]);
	relay->socket = ends[0];
	relay->witness = witness > 0 ? witness : 0;
	while (read_witness(relay, 0) != 0)
		continue;
}

void ary_signal_relay_note_exit(struct ary_signal_relay *relay, int pid)
{
	if (pid == relay->witness)
		relay->witness = 0;
	if (pid != relay->command)
		return;
	if (relay->witness > 0 && kill(relay->witness, SIGKILL) == 0)
		(void)waitpid(relay->witness, NULL, 0);
	close_socket(relay);
	*relay = (struct ary_signal_relay){.socket = -1, .due_ms = UINT64_MAX};
}

/* ---- Forwarding ---- */

/* Whether this process has got the signal NUMBER since the last call. */
static bool take_pending(int number)
{
	const struct timespec no_wait = {.tv_sec = 0};
	sigset_t set;

	sigemptyset(&set);
	sigaddset(&set, number);
	return sigtimedwait(&set, NULL, &no_wait) == number;
}

/* Sends a signal for the wrapper's group to the command, if that has left the group, as `timeout`
 * does. Started by a shell, such a command would lead the very group that was signalled. */
static void forward_to_group(const struct ary_signal_relay *relay, int number)
{
	pid_t group = getpgid(relay->command);

	if (group != relay->group)
		(void)kill(group == relay->command ? -group : relay->command, number);
}

/* Forwards the signals about which the witness has answered. */
static void forward_asked(struct ary_signal_relay *relay, uint64_t now_ms)
{
	for (int number = 1; number < ARY_SIGNAL_RELAY_NUMBERS; number++) {
		if ((relay->asked & UINT32_C(1) << number) == 0)
			continue;
		bool has_reached_relay = take_pending(number);

		if (now_ms >= relay->witnessed_until_ms[number])
			(void)kill(relay->command, number);
		else if (!has_reached_relay)
			forward_to_group(relay, number);
		relay->witnessed_until_ms[number] = 0;
	}
	relay->asked = 0;
}

void ary_signal_relay_add(struct ary_signal_relay *relay, int number, bool is_for_group,
			  uint64_t now_ms)
{
	if (is_for_group)
		relay->witnessed_until_ms[number] = now_ms + WITNESSED_MS;
	relay->gathered |= UINT32_C(1) << number;
	if (relay->asked == 0)
		relay->due_ms = ary_min_u64(relay->due_ms, now_ms + GATHER_MS);
}

void ary_signal_relay_advance(struct ary_signal_relay *relay, uint64_t now_ms)
{
	int number;

	if (now_ms >= relay->due_ms) {
		relay->asked = relay->gathered;
		relay->gathered = 0;
		relay->due_ms = UINT64_MAX;
		ask_witness(relay);
	}
	while ((number = read_witness(relay, MSG_DONTWAIT)) > 0)
		relay->witnessed_until_ms[number] = now_ms + WITNESSED_MS;
	if (number < 0 || relay->asked == 0)
		return;
	forward_asked(relay, now_ms);
	if (relay->gathered != 0)
		relay->due_ms = now_ms + GATHER_MS;
}
