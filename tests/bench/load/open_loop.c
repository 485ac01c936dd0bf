/* SPDX-License-Identifier: MIT */
/* The open loop of the load generator: requests are planned at a fixed rate, whatever the server
 * does. A latency counts from the planned time, so a pause shows in every request that it has
 * delayed, also in those that had to wait for a free connection (no "coordinated omission").
 *
 * Reads and writes have connections of their own, so that waiting writes hold up no read. */
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

#include "bench/load/connection.h"

enum { OUTPUT_BUFFER_BYTES = 64 << 20 };

struct planned {
	struct load_connection connection; /* first, because events point to it */
	uint64_t planned_us;
	STAILQ_ENTRY(planned) link;
};

/* The reads, or the writes. */
struct lane {
	uint64_t rate; /* requests a second */
	uint64_t sent;
	/* They take turns, or the server would close the unused. */
	STAILQ_HEAD(planned_list, planned) idle;
};

struct loop {
	const struct load_protocol *protocol;
	struct lane lanes[2]; /* by `is_write` */
	uint64_t begin_us, end_us;
	uint64_t epoch_us; /* added to a monotonic time, it gives the time since 1970 */
	uint64_t in_flight;
};

static volatile sig_atomic_t is_stopped;

static void stop(int number)
{
	(void)number;
	is_stopped = 1;
}

/* Sends the requests of a lane that are due. Returns the time of the next one; UINT64_MAX if there
 * is none, or if it must wait for a reply. */
static uint64_t send_due(struct loop *loop, bool is_write)
{
	struct lane *lane = &loop->lanes[is_write];

	while (lane->rate > 0 && !STAILQ_EMPTY(&lane->idle)) {
		struct planned *request = STAILQ_FIRST(&lane->idle);
		uint64_t due_us = loop->begin_us + lane->sent * 1000000 / lane->rate;

		if (due_us >= loop->end_us)
			break;
		if (due_us > load_now_us())
			return due_us;
		STAILQ_REMOVE_HEAD(&lane->idle, link);
		lane->sent++;
		loop->in_flight++;
		request->planned_us = due_us;
		load_draw(&request->connection.exchange);
		request->connection.exchange.is_write = is_write;
		load_send(&request->connection, loop->protocol);
	}
	return UINT64_MAX;
}

static void make_idle(struct lane *lane, struct planned *request)
{
	STAILQ_INSERT_TAIL(&lane->idle, request, link);
}

/* Returns the metric `sync` of the reply's Server-Timing; 0 if it has none. */
static double sync_us(const struct load_exchange *exchange)
{
	static const char name[] = "sync;dur=";
	const char *metric = exchange->is_write ? strstr(exchange->reply, name) : NULL;

	return metric != NULL ? 1000 * strtod(metric + strlen(name), NULL) : 0;
}

static void on_readable(struct loop *loop, struct planned *request)
{
	bool is_write = request->connection.exchange.is_write;

	if (!load_receive(&request->connection, loop->protocol))
		return;
	printf("%s %" PRIu64 " %" PRIu64 " %.0f\n", is_write ? "PUT" : "GET",
	       loop->epoch_us + request->planned_us, load_now_us() - request->planned_us,
	       sync_us(&request->connection.exchange));
	loop->in_flight--;
	make_idle(&loop->lanes[is_write], request);
}

static void run(struct loop *loop, int epoll_fd)
{
	struct epoll_event events[LOAD_EVENTS_MAX];

	for (;;) {
		if (is_stopped && loop->end_us > load_now_us())
			loop->end_us = load_now_us();
		uint64_t read_us = send_due(loop, false), write_us = send_due(loop, true);
		uint64_t due_us = read_us < write_us ? read_us : write_us;

		if (due_us == UINT64_MAX && loop->in_flight == 0)
			return;
		int ready = load_wait(epoll_fd, due_us == UINT64_MAX ? 0 : due_us, events);

		for (int i = 0; i < ready; i++)
			on_readable(loop, events[i].data.ptr);
	}
}

void load_run_open(void)
{
	/* Printing must not wait for the disk that is being measured. */
	static char output[OUTPUT_BUFFER_BYTES];
	struct loop loop = {.protocol = load_find_protocol()};
	size_t count = 2 * load_settings.connections;
	struct planned *requests = load_alloc(count * sizeof(*requests));
	int epoll_fd = load_epoll_create();
	struct timespec now;

	setvbuf(stdout, output, _IOFBF, sizeof(output));
	signal(SIGUSR1, stop);
	/* By default, a timer may be 50 us late. */
	prctl(PR_SET_TIMERSLACK, 1000);
	loop.lanes[true].rate = load_settings.rate * load_settings.writes / 100;
	loop.lanes[false].rate = load_settings.rate - loop.lanes[true].rate;
	STAILQ_INIT(&loop.lanes[false].idle);
	STAILQ_INIT(&loop.lanes[true].idle);
	for (size_t i = 0; i < count; i++) {
		load_connect(&requests[i].connection, epoll_fd);
		make_idle(&loop.lanes[i % 2], &requests[i]);
	}
	fputs("running\n", stderr);
	clock_gettime(CLOCK_REALTIME, &now);
	loop.begin_us = load_now_us();
	loop.end_us = loop.begin_us + load_settings.ms * 1000;
	loop.epoch_us = (uint64_t)now.tv_sec * 1000000 + (uint64_t)now.tv_nsec / 1000 -
			loop.begin_us;
	run(&loop, epoll_fd);
	for (size_t i = 0; i < count; i++)
		load_disconnect(&requests[i].connection);
	close(epoll_fd);
	free(requests);
}
