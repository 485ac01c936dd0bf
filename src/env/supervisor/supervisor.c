/* SPDX-License-Identifier: MIT */
#include "env/supervisor/supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "base/check.h"
#include "base/number.h"
#include "env/supervisor/descendants.h"
#include "env/supervisor/signal_relay.h"

enum {
	/* The timeout of poll does not count a suspend of the host, so waits are short. */
	WAIT_MS_MAX = 1000,
	/* SIGKILL is repeated, because it misses processes that are just starting. */
	KILL_INTERVAL_MS = 100,
};

/* A message to the supervisor. */
struct order {
	enum { START, DEADLINE, SIGNAL } kind;
	int signal;
	bool is_for_group; /* the terminal has sent `signal` to the process group */
	struct ary_supervisor_deadline deadline;
	char variable[ARY_SUPERVISOR_VARIABLE_BYTES];
};

uint64_t ary_supervisor_now_ms(void)
{
	struct timespec time;

	ARY_CHECK(clock_gettime(CLOCK_BOOTTIME, &time) == 0);
	return (uint64_t)time.tv_sec * 1000 + (uint64_t)time.tv_nsec / 1000000;
}

/* Returns the timeout for a poll that must end at UNTIL_MS. */
static int timeout_until(uint64_t until_ms)
{
	uint64_t now_ms = ary_supervisor_now_ms();

	return until_ms > now_ms ? (int)ary_min_u64(until_ms - now_ms, WAIT_MS_MAX) : 0;
}

static void set_action(int number, void (*handler)(int))
{
	const struct sigaction action = {.sa_handler = handler};

	ARY_CHECK(sigaction(number, &action, NULL) == 0);
}

/* ---- In the supervisor ---- */

struct watchdog {
	const struct ary_supervisor_options *options;
	sigset_t mask;	 /* the blocked signals of the command */
	int socket;	 /* to the parent; -1: the parent has died */
	int child_ended; /* a signalfd for SIGCHLD */
	pid_t command;	 /* 0: it has ended */
	struct ary_supervisor_deadline deadline;
	bool is_terminating;	/* SIGTERM has been sent */
	uint64_t grace_end_ms;	/* when SIGKILL is due before the deadline; UINT64_MAX: never */
	uint64_t kill_again_ms; /* SIGKILL is not repeated before this time */
	bool is_interrupted;
	struct ary_signal_relay relay;
	struct ary_supervisor_result result;
};

/* The parent reads only the first result. */
static void send_result(const struct watchdog *dog, struct ary_supervisor_result result)
{
	if (dog->socket >= 0)
		(void)send(dog->socket, &result, sizeof(result), MSG_NOSIGNAL);
}

/* Sends RESULT to the parent, and ends this process. */
static _Noreturn void report(const struct watchdog *dog, struct ary_supervisor_result result)
{
	send_result(dog, result);
	_exit(0);
}

int ary_supervisor_exec_status(int os_errno)
{
	return os_errno == ENOENT || os_errno == ENOTDIR ? 127 : 126;
}

static _Noreturn void report_not_started(const struct watchdog *dog)
{
	report(dog, (struct ary_supervisor_result){
			    .end = ARY_SUPERVISOR_NOT_STARTED,
			    .code = ary_supervisor_exec_status(errno),
			    .os_errno = errno,
		    });
}

/* Turns this child of the supervisor PARENT into the command, when PARENT closes the pipe GATE. */
static _Noreturn void execute(const struct watchdog *dog, pid_t parent, const int gate[2],
			      char *variable)
{
	struct ary_bytes variables = dog->options->variables;
	char byte;

	close(gate[1]);
	if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || read(gate[0], &byte, 1) != 0 ||
	    getppid() != parent)
		report_not_started(dog);
	/* NOLINTBEGIN(concurrency-mt-unsafe): this process has one thread */
	for (size_t at = 0; at < variables.size; at += strlen((char *)variables.data + at) + 1)
		if (putenv((char *)variables.data + at) != 0)
			report_not_started(dog);
	if (putenv(variable) != 0)
		report_not_started(dog);
	/* NOLINTEND(concurrency-mt-unsafe) */
	set_action(SIGPIPE, SIG_DFL);
	set_action(SIGXFSZ, SIG_DFL);
	pthread_sigmask(SIG_SETMASK, &dog->mask, NULL);
	execvp(dog->options->words[0], (char *const *)dog->options->words);
	report_not_started(dog);
}

/* Sends the signal NUMBER to the command and its descendants. */
static void signal_all(struct watchdog *dog, int number)
{
	/* The command is first, or a script would go on with its next line when its child ends. */
	pid_t denied = ary_descendants_signal(number, dog->command);

	/* Such a process may run for long without the lease, so the parent must know now. */
	if (denied != 0 && dog->result.end == ARY_SUPERVISOR_EXPIRED &&
	    dog->result.denied_pid == 0) {
		dog->result.denied_pid = denied;
		send_result(dog, dog->result);
	}
}

/* Reads one order. If the parent has died, ends the lease. */
static void obey(struct watchdog *dog)
{
	struct order order;

	if (recv(dog->socket, &order, sizeof(order), 0) != (ssize_t)sizeof(order)) {
		dog->socket = -1;
		dog->deadline.term_ms = 0;
	} else if (order.kind == DEADLINE) {
		if (dog->result.end != ARY_SUPERVISOR_EXPIRED)
			dog->deadline = order.deadline;
	} else if (dog->command > 0) {
		dog->is_interrupted |= order.signal != SIGUSR1 && order.signal != SIGUSR2;
		ary_signal_relay_add(&dog->relay, order.signal, order.is_for_group,
				     ary_supervisor_now_ms());
	}
}

/* Collects the children that have ended. Returns whether any child is left. */
static bool reap(struct watchdog *dog)
{
	struct signalfd_siginfo info;
	int status;
	pid_t pid;

	while (read(dog->child_ended, &info, sizeof(info)) > 0)
		continue;
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		ary_signal_relay_note_exit(&dog->relay, pid);
		if (pid != dog->command)
			continue;
		dog->command = 0;
		dog->is_interrupted |= WIFSIGNALED(status);
		dog->result.code = WIFSIGNALED(status) ? 128 + WTERMSIG(status)
						       : WEXITSTATUS(status);
	}
	return pid == 0;
}

/* Returns when the next signal that terminates the command is due. */
static uint64_t due_ms(const struct watchdog *dog)
{
	if (!dog->is_terminating)
		return dog->command > 0 ? dog->deadline.term_ms : 0;
	return ary_max_u64(ary_min_u64(dog->deadline.kill_ms, dog->grace_end_ms),
			   dog->kill_again_ms);
}

/* Sends the signal that is due. */
static void enforce(struct watchdog *dog)
{
	uint64_t now_ms = ary_supervisor_now_ms();

	if (now_ms >= dog->deadline.term_ms)
		dog->result.end = ARY_SUPERVISOR_EXPIRED;
	if (now_ms < due_ms(dog))
		return;
	if (dog->is_terminating) {
		signal_all(dog, SIGKILL);
		dog->kill_again_ms = now_ms + KILL_INTERVAL_MS;
		return;
	}
	dog->is_terminating = true;
	if (dog->command == 0)
		dog->grace_end_ms = now_ms + dog->options->grace_ms;
	signal_all(dog, SIGTERM);
	/* A stopped process handles no SIGTERM. */
	signal_all(dog, SIGCONT);
}

/* Returns when the command has ended, and the descendants that must end with it. */
static void watch(struct watchdog *dog)
{
	while (reap(dog) && (dog->command > 0 || dog->is_interrupted || dog->is_terminating)) {
		enforce(dog);
		ary_signal_relay_advance(&dog->relay, ary_supervisor_now_ms());
		struct pollfd events[] = {{.fd = dog->socket, .events = POLLIN},
					  {.fd = dog->child_ended, .events = POLLIN},
					  {.fd = dog->relay.socket, .events = POLLIN}};
		int timeout_ms = timeout_until(ary_min_u64(due_ms(dog), dog->relay.due_ms));

		if (poll(events, 3, timeout_ms) > 0 && events[0].revents != 0)
			obey(dog);
	}
}

/* The life of the supervisor. All signals are blocked. */
static _Noreturn void supervise(struct watchdog *dog)
{
	static struct order order; /* putenv keeps a pointer to its variable */
	pid_t self = getpid();
	sigset_t set;
	int gate[2];

	/* With its own name, the supervisor survives `killall -9 aryavarth`. */
	(void)prctl(PR_SET_NAME, "lock-supervisor");
	if (recv(dog->socket, &order, sizeof(order), 0) != (ssize_t)sizeof(order))
		_exit(0);
	dog->deadline = order.deadline;
	if (ary_supervisor_now_ms() >= dog->deadline.term_ms)
		report(dog, (struct ary_supervisor_result){.end = ARY_SUPERVISOR_EXPIRED});
	ary_descendants_adopt();
	sigemptyset(&set);
	sigaddset(&set, SIGCHLD);
	dog->child_ended = signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK);
	if (dog->child_ended < 0 || pipe2(gate, O_CLOEXEC) != 0)
		report_not_started(dog);
	dog->command = fork();
	if (dog->command < 0)
		report_not_started(dog);
	if (dog->command == 0)
		execute(dog, self, gate, order.variable);
	/* The command is forked before the relay's witness, and so gets each signal that the
	 * witness gets. It runs only after the witness is ready, and so handles no other. */
	ary_signal_relay_open(&dog->relay, dog->command);
	/* SIGKILL or SIGSTOP for the command's process group must not hit the supervisor. */
	(void)setsid();
	close(gate[0]);
	close(gate[1]);
	watch(dog);
	report(dog, dog->result);
}

/* ---- In the parent ---- */

/* The state is static, because the signal handler needs it. */
static int channel;
static pid_t supervisor;
static volatile sig_atomic_t is_running;
static volatile sig_atomic_t last_signal;

/* If the supervisor has died, ary_supervisor_result says so. */
static void send_order(const struct order *order)
{
	(void)send(channel, order, sizeof(*order), MSG_NOSIGNAL | MSG_DONTWAIT);
}

static void forward(int number, siginfo_t *info, void *context)
{
	const struct order order = {
		.kind = SIGNAL,
		.signal = number,
		.is_for_group = info->si_code == SI_KERNEL &&
				(number == SIGINT || number == SIGQUIT),
	};
	int saved_errno = errno;

	(void)context;
	if (is_running)
		send_order(&order);
	else
		last_signal = number;
	errno = saved_errno;
}

/* A signal that is ignored, as under nohup, stays ignored, also for the command. */
static void catch_signals(void)
{
	const struct sigaction action = {.sa_sigaction = forward,
					 .sa_flags = SA_SIGINFO | SA_RESTART};
	struct sigaction old;

	for (int number = 1; number < ARY_SIGNAL_RELAY_NUMBERS; number++)
		if (ary_signal_relay_forwards(number) && sigaction(number, NULL, &old) == 0 &&
		    old.sa_handler != SIG_IGN)
			ARY_CHECK(sigaction(number, &action, NULL) == 0);
}

/* Blocks all signals, and sets *OLD_OUT to those that were blocked before. */
static void block_signals(sigset_t *old_out)
{
	sigset_t all;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, old_out);
}

enum ary_status ary_supervisor_open(const struct ary_supervisor_options *options,
				    struct ary_error *err)
{
	struct watchdog dog = {.options = options, .grace_end_ms = UINT64_MAX};
	enum ary_status status = ARY_OK;
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
		return ary_fail_errno(err, errno, "cannot make a socket for the supervisor");
	/* If SIGCHLD is ignored, children leave no exit status. */
	set_action(SIGCHLD, SIG_DFL);
	ary_descendants_adopt();
	block_signals(&dog.mask);
	channel = ends[0];
	dog.socket = ends[1];
	supervisor = fork();
	if (supervisor == 0) {
		close(channel);
		supervise(&dog);
	}
	if (supervisor > 0) {
		catch_signals();
	} else {
		status = ary_fail_errno(err, errno, "cannot start the supervisor");
		close(channel);
	}
	close(dog.socket);
	pthread_sigmask(SIG_SETMASK, &dog.mask, NULL);
	return status;
}

void ary_supervisor_start(struct ary_supervisor_deadline deadline,
			  const char variable[ARY_SUPERVISOR_VARIABLE_BYTES])
{
	struct order order = {.kind = START, .deadline = deadline};
	sigset_t mask;

	memcpy(order.variable, variable, sizeof(order.variable));
	block_signals(&mask);
	send_order(&order);
	is_running = true;
	/* The caller could not see a signal that came just before this call. */
	if (last_signal != 0)
		send_order(&(struct order){.kind = SIGNAL, .signal = last_signal});
	last_signal = 0;
	pthread_sigmask(SIG_SETMASK, &mask, NULL);
}

void ary_supervisor_set_deadline(struct ary_supervisor_deadline deadline)
{
	send_order(&(struct order){.kind = DEADLINE, .deadline = deadline});
}

int ary_supervisor_take_signal(void)
{
	int number = last_signal;

	/* cppcheck-suppress duplicateConditionalAssign ; a signal may have come since the read */
	if (number != 0)
		last_signal = 0;
	return number;
}

bool ary_supervisor_wait(uint64_t timeout_ms)
{
	uint64_t until_ms = ary_supervisor_now_ms() + timeout_ms;
	struct pollfd event = {.fd = is_running ? channel : -1, .events = POLLIN};

	do {
		if (last_signal != 0 || poll(&event, 1, timeout_until(until_ms)) > 0)
			return true;
	} while (ary_supervisor_now_ms() < until_ms);
	return false;
}

struct ary_supervisor_result ary_supervisor_result(void)
{
	struct ary_supervisor_result result;
	ssize_t size;

	/* ECONNRESET comes before the result if the supervisor has left an order unread. */
	do
		size = recv(channel, &result, sizeof(result), 0);
	while (size < 0 && (errno == EINTR || errno == ECONNRESET));
	is_running = false;
	if (size == (ssize_t)sizeof(result))
		return result;
	return (struct ary_supervisor_result){.end = ARY_SUPERVISOR_KILLED,
					      .denied_pid = ary_descendants_signal(SIGKILL, 0)};
}

void ary_supervisor_close(void)
{
	is_running = false;
	close(channel);
	while (waitpid(supervisor, NULL, 0) < 0 && errno == EINTR)
		continue;
}
