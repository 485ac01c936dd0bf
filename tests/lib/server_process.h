/* SPDX-License-Identifier: MIT */
/* A real server in a child process: `$ARYAVARTH serve` on a free port, in a temporary directory.
 * The server dies with the test, however the test ends.
 *
 * Threads: one at a time. Any failure fails the running test. */
#ifndef TESTS_LIB_SERVER_PROCESS_H
#define TESTS_LIB_SERVER_PROCESS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

enum { SERVER_PATH_BYTES = 256, SERVER_OPTIONS_MAX = 32 };

struct server {
	pid_t pid; /* 0: not running */
	int port;
	char home[SERVER_PATH_BYTES];	  /* temporary directory with `store` and `messages` */
	char store[SERVER_PATH_BYTES];	  /* --dir */
	char messages[SERVER_PATH_BYTES]; /* the file with standard error of all runs */
	const char *options[SERVER_OPTIONS_MAX];
	size_t option_count;
};

/* Starts a server on a new directory, with further OPTIONS (NULL-terminated, borrowed until
 * server_destroy; may be NULL), and waits until it is ready. Returns owned. */
struct server *server_start(const char *const *options);

/* Starts SERVER, which was stopped or killed, on its directory again and waits until it is
 * ready. */
void server_restart(struct server *server);

/* As server_restart, but does not wait for readiness: only for the port. */
void server_relaunch(struct server *server);

/* Returns the log messages of all runs of SERVER so far; owned. */
char *server_read_messages(const struct server *server);

/* Sends SIGTERM and waits. Returns the exit status, or 128 plus the number of the fatal signal. */
int server_stop(struct server *server);

/* Sends SIGTERM without waiting. server_wait then waits, and returns as server_stop. */
void server_terminate(struct server *server);
int server_wait(struct server *server);

/* kill -9. */
void server_kill(struct server *server);

/* Whether SERVER still runs. */
bool server_is_alive(struct server *server);

/* Takes SERVER (NULL is fine): kills it when it runs, and removes its directory. */
void server_destroy(struct server *server);

/* Milliseconds of the monotonic clock. */
long long test_now_ms(void);
void test_sleep_ms(long milliseconds);

#endif
