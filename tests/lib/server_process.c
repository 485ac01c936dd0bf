/* SPDX-License-Identifier: MIT */
#include "lib/server_process.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include <cmocka.h>

#include "lib/http/wire.h"

enum { START_TIMEOUT_MS = 60000, STOP_TIMEOUT_MS = 60000, MESSAGES_BYTES = 65536 };

long long test_now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (long long)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void test_sleep_ms(long milliseconds)
{
	struct timespec rest = {milliseconds / 1000, milliseconds % 1000 * 1000000};

	while (nanosleep(&rest, &rest) != 0 && errno == EINTR)
		;
}

/* What the server said from FROM on, cut to fit. */
static void read_messages(const struct server *server, off_t from, char *text, size_t size)
{
	int fd = open(server->messages, O_RDONLY | O_CLOEXEC);
	ssize_t got = fd >= 0 ? pread(fd, text, size - 1, from) : 0;

	text[got > 0 ? got : 0] = '\0';
	if (fd >= 0)
		close(fd);
}

char *server_read_messages(const struct server *server)
{
	struct stat file;

	assert_int_equal(stat(server->messages, &file), 0);
	char *text = malloc((size_t)file.st_size + 1);
	assert_non_null(text);
	read_messages(server, 0, text, (size_t)file.st_size + 1);
	return text;
}

static void fail_with_messages(const struct server *server, const char *what)
{
	char *text = malloc(MESSAGES_BYTES);

	if (text != NULL) {
		read_messages(server, 0, text, MESSAGES_BYTES);
		print_error("%s; the server said:\n%s\n", what, text);
		free(text);
	}
	fail();
}

static void exec_server(const struct server *server, const char *program, pid_t parent)
{
	/* Requests that tests write out call it h. With two threads, however many processors there
	 * are, connections do not all have the same one; a test may say otherwise. */
	const char *words[SERVER_OPTIONS_MAX + 11] = {
		program,       "serve",	       "--dir", server->store, "--listen",
		"127.0.0.1:0", "--host-names", "h",	"--threads",   "2"};
	union {
		const char **constant;
		char **words;
	} argument = {.constant = words};
	size_t count = 10;
	int fd = open(server->messages, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);

	for (size_t i = 0; i < server->option_count; i++)
		words[count++] = server->options[i];
	words[count] = NULL;
	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (fd < 0 || dup2(fd, STDERR_FILENO) < 0 || dup2(fd, STDOUT_FILENO) < 0)
		_exit(126);
	if (getppid() != parent)
		_exit(126);
	execv(program, argument.words);
	_exit(127);
}

static bool has_ended(struct server *server, int *code)
{
	int status;
	pid_t pid = waitpid(server->pid, &status, WNOHANG);

	if (pid != server->pid)
		return false;
	*code = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
	server->pid = 0;
	return true;
}

static void wait_for_port(struct server *server, off_t from)
{
	static const char mark[] = "event=listening address=";
	long long end = test_now_ms() + START_TIMEOUT_MS;
	char text[4096];
	const char *line;
	const char *colon;
	int code;

	for (;;) {
		read_messages(server, from, text, sizeof(text));
		line = strstr(text, mark);
		if (line != NULL && strchr(line, '\n') != NULL)
			break;
		if (has_ended(server, &code))
			fail_with_messages(server, "the server ended at its start");
		if (test_now_ms() > end)
			fail_with_messages(server, "the server does not listen");
		test_sleep_ms(5);
	}
	line += sizeof(mark) - 1;
	colon = strchr(line, ':');
	server->port = colon != NULL ? (int)strtol(colon + 1, NULL, 10) : 0;
	if (server->port <= 0)
		fail_with_messages(server, "the server names no port");
}

static void wait_for_ready(struct server *server)
{
	static const char ask[] =
		"GET /readyz HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
	long long end = test_now_ms() + START_TIMEOUT_MS;
	struct wire_reply reply;
	int code;

	for (;;) {
		int status = wire_ask(server->port, ask, sizeof(ask) - 1, &reply);

		wire_reply_release(&reply);
		if (status == 200)
			return;
		if (has_ended(server, &code))
			fail_with_messages(server, "the server ended before it was ready");
		if (test_now_ms() > end)
			fail_with_messages(server, "the server does not get ready");
		test_sleep_ms(10);
	}
}

void server_relaunch(struct server *server)
{
	const char *program = getenv("ARYAVARTH");
	struct stat before = {0};
	pid_t parent = getpid();

	assert_int_equal(server->pid, 0);
	if (program == NULL)
		fail_msg("%s", "the environment variable ARYAVARTH names no program");
	if (stat(server->messages, &before) != 0)
		before.st_size = 0;
	server->pid = fork();
	assert_true(server->pid >= 0);
	if (server->pid == 0)
		exec_server(server, program, parent);
	wait_for_port(server, before.st_size);
}

void server_restart(struct server *server)
{
	server_relaunch(server);
	wait_for_ready(server);
}

struct server *server_start(const char *const *options)
{
	struct server *server = calloc(1, sizeof(*server));
	const char *base = getenv("TMPDIR");

	assert_non_null(server);
	snprintf(server->home, sizeof(server->home) - 16, "%s/aryavarth-rest-XXXXXX",
		 base != NULL && *base ? base : "/tmp");
	assert_non_null(mkdtemp(server->home));
	snprintf(server->store, sizeof(server->store), "%.*s/data", SERVER_PATH_BYTES - 16,
		 server->home);
	snprintf(server->messages, sizeof(server->messages), "%.*s/messages",
		 SERVER_PATH_BYTES - 16, server->home);
	while (options != NULL && options[server->option_count] != NULL) {
		assert_true(server->option_count < SERVER_OPTIONS_MAX);
		server->options[server->option_count] = options[server->option_count];
		server->option_count++;
	}
	server_restart(server);
	return server;
}

void server_terminate(struct server *server)
{
	assert_true(server->pid > 0);
	assert_int_equal(kill(server->pid, SIGTERM), 0);
}

int server_wait(struct server *server)
{
	long long end = test_now_ms() + STOP_TIMEOUT_MS;
	int code = -1;

	while (!has_ended(server, &code)) {
		if (test_now_ms() > end)
			fail_with_messages(server, "the server does not end");
		test_sleep_ms(5);
	}
	return code;
}

int server_stop(struct server *server)
{
	server_terminate(server);
	return server_wait(server);
}

void server_kill(struct server *server)
{
	assert_true(server->pid > 0);
	assert_int_equal(kill(server->pid, SIGKILL), 0);
	assert_int_equal(server_wait(server), 128 + SIGKILL);
}

bool server_is_alive(struct server *server)
{
	int code;

	return server->pid > 0 && !has_ended(server, &code);
}

static int remove_entry(const char *path, const struct stat *entry, int type, struct FTW *walk)
{
	(void)entry;
	(void)type;
	(void)walk;
	return remove(path);
}

void server_destroy(struct server *server)
{
	if (server == NULL)
		return;
	if (server_is_alive(server)) {
		kill(server->pid, SIGKILL);
		waitpid(server->pid, NULL, 0);
	}
	nftw(server->home, remove_entry, 16, FTW_DEPTH | FTW_PHYS);
	free(server);
}
