/* SPDX-License-Identifier: MIT */
/* Many clients of GET /changes in one process, for script/bench.
 *
 *   watchers idle PORT COUNT
 *     COUNT clients follow, each with a prefix of its own. Says `ready` when all have their first
 *     Mark, and stays until it is killed.
 *   watchers reach PORT COUNT ROUNDS
 *     COUNT clients follow one prefix, below which a key is set ROUNDS times. Says how long it
 *     took from sending a PUT until a client had the change: `median MS p99 MS max MS`.
 *   watchers stuck PORT COUNT
 *     COUNT clients follow, and read nothing after their first Mark. Says `ready`, and `cut MS`
 *     when the server has cut off the last one. */
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum { EVENTS_MAX = 256, TEXT_BYTES = 16 * 1024 };

struct watcher {
	int fd;
	bool is_ready; /* it has had its first Mark */
	bool is_gone;
	int round; /* the last one whose change it has */
};

static int port;
static int events;
static int count;
static struct watcher *watchers;

static void die(const char *what)
{
	perror(what);
	exit(1);
}

static double now_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static int connect_to(int receive_bytes)
{
	struct sockaddr_in address = {.sin_family = AF_INET};
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	int on = 1;

	address.sin_port = htons((unsigned short)port);
	address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (fd < 0)
		die("socket");
	if (receive_bytes > 0)
		setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &receive_bytes, sizeof(receive_bytes));
	setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
	if (connect(fd, (struct sockaddr *)&address, sizeof(address)) != 0)
		die("connect");
	return fd;
}

static void send_all(int fd, const char *text, size_t size)
{
	if (send(fd, text, size, MSG_NOSIGNAL) != (ssize_t)size)
		die("send");
}

/* Waits for events of the watchers, and calls TAKE for each with what it has received. SIZE 0: the
 * connection has ended. */
static void poll_once(int timeout_ms,
		      void (*take)(struct watcher *watcher, char *text, size_t size))
{
	struct epoll_event ready[EVENTS_MAX];
	char text[TEXT_BYTES + 1];
	int found = epoll_wait(events, ready, EVENTS_MAX, timeout_ms);

	for (int i = 0; i < found; i++) {
		struct watcher *watcher = ready[i].data.ptr;
		ssize_t size = recv(watcher->fd, text, TEXT_BYTES, MSG_DONTWAIT);

		if (size < 0 && errno == EAGAIN)
			continue;
		text[size > 0 ? size : 0] = '\0';
		take(watcher, text, size > 0 ? (size_t)size : 0);
	}
}

static int ready_count;

static void await_mark(struct watcher *watcher, char *text, size_t size)
{
	if (size == 0) {
		fprintf(stderr, "a watcher was refused or cut off\n");
		exit(1);
	}
	if (!watcher->is_ready && strstr(text, "\"Mark\"") != NULL) {
		watcher->is_ready = true;
		ready_count++;
	}
}

/* Opens all watchers, some at a time, because the server's backlog is limited. */
static void open_all(bool own_prefixes, int receive_bytes)
{
	watchers = calloc((size_t)count, sizeof(*watchers));
	events = epoll_create1(EPOLL_CLOEXEC);
	if (watchers == NULL || events < 0)
		die("epoll");
	for (int i = 0; i < count; i++) {
		struct epoll_event event = {.events = EPOLLIN, .data.ptr = &watchers[i]};
		char request[200];
		int size = snprintf(request, sizeof(request),
				    "GET /changes?follow&after=now&prefix=w/%d HTTP/1.1\r\n"
				    "Host: localhost\r\n\r\n",
				    own_prefixes ? i : 0);

		watchers[i].fd = connect_to(receive_bytes);
		send_all(watchers[i].fd, request, (size_t)size);
		if (epoll_ctl(events, EPOLL_CTL_ADD, watchers[i].fd, &event) != 0)
			die("epoll_ctl");
		while (i - ready_count > 200)
			poll_once(1000, await_mark);
	}
	while (ready_count < count)
		poll_once(1000, await_mark);
}

/* ---- idle ---- */

static void ignore(struct watcher *watcher, char *text, size_t size)
{
	(void)text;
	if (size > 0)
		return;
	watcher->is_gone = true;
	epoll_ctl(events, EPOLL_CTL_DEL, watcher->fd, NULL);
	close(watcher->fd);
}

__attribute__((noreturn)) static void run_idle(void)
{
	open_all(true, 0);
	printf("ready\n");
	fflush(stdout);
	for (;;)
		poll_once(-1, ignore);
}

/* ---- reach ---- */

static int round_now;
static int reached;
static double sent_ms;
static double *times_ms;
static int time_count;

static void take_change(struct watcher *watcher, char *text, size_t size)
{
	if (size == 0) {
		fprintf(stderr, "a watcher was cut off\n");
		exit(1);
	}
	if (watcher->round == round_now || strstr(text, "\"Set\"") == NULL)
		return;
	watcher->round = round_now;
	times_ms[time_count++] = now_ms() - sent_ms;
	reached++;
}

static int compare(const void *a, const void *b)
{
	double difference = *(const double *)a - *(const double *)b;

	return difference < 0 ? -1 : difference > 0;
}

static void run_reach(int rounds)
{
	static const char put[] = "PUT /keys/w/0 HTTP/1.1\r\nHost: localhost\r\n"
				  "Content-Length: 5\r\n\r\nhello";
	char reply[TEXT_BYTES];
	int fd = connect_to(0);

	times_ms = calloc((size_t)count * (size_t)rounds, sizeof(*times_ms));
	if (times_ms == NULL)
		die("calloc");
	open_all(false, 0);
	for (round_now = 1; round_now <= rounds; round_now++) {
		usleep(20000);
		reached = 0;
		sent_ms = now_ms();
		send_all(fd, put, sizeof(put) - 1);
		while (reached < count)
			poll_once(1000, take_change);
		if (recv(fd, reply, sizeof(reply), 0) <= 0)
			die("PUT");
	}
	qsort(times_ms, (size_t)time_count, sizeof(*times_ms), compare);
	printf("median %.2f p99 %.2f max %.2f\n", times_ms[time_count / 2],
	       times_ms[time_count * 99 / 100], times_ms[time_count - 1]);
}

/* ---- stuck ---- */

static void run_stuck(void)
{
	struct epoll_event ready[EVENTS_MAX];
	int gone = 0;
	double begun_ms;

	open_all(false, 4096);
	printf("ready\n");
	fflush(stdout);
	begun_ms = now_ms();
	for (int i = 0; i < count; i++) {
		struct epoll_event event = {.events = EPOLLERR, .data.ptr = &watchers[i]};

		epoll_ctl(events, EPOLL_CTL_MOD, watchers[i].fd, &event);
	}
	while (gone < count) {
		int found = epoll_wait(events, ready, EVENTS_MAX, -1);

		for (int i = 0; i < found; i++) {
			struct watcher *watcher = ready[i].data.ptr;

			epoll_ctl(events, EPOLL_CTL_DEL, watcher->fd, NULL);
			gone++;
		}
	}
	printf("cut %.0f\n", now_ms() - begun_ms);
}

static int number(const char *text)
{
	return (int)strtol(text, NULL, 10);
}

int main(int argc, char **argv)
{
	struct rlimit files;

	if (argc < 4) {
		fprintf(stderr, "usage: watchers idle|reach|stuck PORT COUNT [ROUNDS]\n");
		return 2;
	}
	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
	port = number(argv[2]);
	count = number(argv[3]);
	if (strcmp(argv[1], "idle") == 0)
		run_idle();
	else if (strcmp(argv[1], "reach") == 0)
		run_reach(argc > 4 ? number(argv[4]) : 20);
	else
		run_stuck();
	return 0;
}
