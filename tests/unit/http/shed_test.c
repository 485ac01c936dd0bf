/* SPDX-License-Identifier: MIT */
/* Promise: while the queue of an event loop or of the read pool stands, reads of keys get 503,
 * first those whose client has closed. Nothing else is shed, and nothing without an overload.
 *
 * The clock is simulated, and each read of a value advances it. */
/* Tier: tsan */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "base/memory/memory.h"
#include "lib/http/service.h"
#include "lib/test.h"

enum { CLIENTS = 120, TURN_MS = 2, LONG_BYTES = 20000 };

#define LIST "GET /keys?prefix=a&include=value"

static struct service service;
static int fds[CLIENTS];
static char reply[32768];
static _Atomic uint64_t cost_ms, pause_ms;
static atomic_bool is_cold, is_held;

/* Turns the loop until CONDITION holds. */
#define AWAIT(condition) \
	for (time_t end = time(NULL) + SERVICE_TIMEOUT_MS / 1000; !(condition); \
	     ary_loop_turn(service.loop, TURN_MS)) \
	assert_true(time(NULL) < end)

static void spend(void *context)
{
	(void)context;
	while (is_held)
		ary_thread_sleep(1);
	service.sim.monotonic_ns += (cost_ms + atomic_exchange(&pause_ms, 0)) * 1000000;
}

static bool is_cached(void *context, uint64_t offset, size_t size)
{
	(void)offset;
	(void)size;
	if (!is_cold)
		spend(context);
	return !is_cold;
}

static void ask(int client, const char *request)
{
	assert_true(dprintf(fds[client], "%s HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\n\r\n",
			    request) > 0);
}

/* Whether the whole response for CLIENT has come. Copies it to `reply`. */
static bool has_reply(int client)
{
	ssize_t got = recv(fds[client], reply, sizeof(reply) - 1, MSG_PEEK);

	reply[got > 0 ? got : 0] = '\0';
	const char *end = strstr(reply, "\r\n\r\n"), *length = strstr(reply, "Content-Length:");

	return end != NULL &&
	       (length == NULL || strlen(end + 4) == strtoul(strchr(length, ' '), NULL, 10));
}

/* Takes the response for CLIENT, which must be a success unless its request was shed. */
static bool is_shed(int client)
{
	AWAIT(has_reply(client));
	assert_true(recv(fds[client], reply, sizeof(reply) - 1, 0) > 0);
	if (strncmp(reply, "HTTP/1.1 2", 10) == 0)
		return false;
	assert_non_null(strstr(reply, "/problems/overloaded"));
	assert_non_null(strstr(reply, "Retry-After: 1\r\n"));
	return true;
}

static int count_shed(void)
{
	int count = 0;

	for (int i = 0; i < CLIENTS; i++)
		count += is_shed(i);
	return count;
}

/* All clients ask at once, for WORK_MS of work together. With CLOSES, the odd ones half-close. */
static void ask_all(uint64_t work_ms, bool closes)
{
	cost_ms = work_ms / CLIENTS;
	for (int i = 0; i < CLIENTS; i++) {
		ask(i, LIST);
		if (closes && i % 2 == 1)
			assert_int_equal(shutdown(fds[i], SHUT_WR), 0);
	}
}

static int setup(void **state)
{
	static const struct sim_cache cache = {is_cached, spend, NULL};
	const struct service_options options = {.slots = CLIENTS,
						.connections_max = CLIENTS,
						.stored_bytes_max = LONG_BYTES,
						.flight_bytes_max = 64 << 20};

	(void)state;
	is_cold = false;
	service_start(&service, &options);
	for (int i = 0; i < CLIENTS; i++)
		fds[i] = service_connect(&service);
	ask(0, "PUT /keys/a");
	assert_false(is_shed(0));
	service.sim.cache = &cache;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	is_held = false;
	for (int i = 0; i < CLIENTS; i++)
		assert_int_equal(close(fds[i]), 0);
	AWAIT(ary_budget_used(&service.slots.used) == 0);
	service_stop(&service);
	return 0;
}

EACH(setup, teardown);

TEST(moderate_backlog_sheds_no_reads_even_of_half_closed_clients)
{
	for (int round = 0; round <= 5; round++) {
		ask_all(1080, round == 5);
		assert_int_equal(count_shed(), 0);
	}
}

TEST(backlog_after_a_process_stall_sheds_no_reads)
{
	pause_ms = 10000;
	ask_all(1080, true);
	assert_int_equal(count_shed(), 0);
}

TEST(overload_first_sheds_the_reads_of_half_closed_clients)
{
	int counts[2] = {0};

	ask_all(2400, true);
	for (int i = 0; i < CLIENTS; i++)
		counts[i % 2] += is_shed(i);
	assert_int_equal(counts[0], 0);
	assert_in_range(counts[1], 20, 25);
}

TEST(shed_reads_are_counted_in_metrics_and_shedding_ends_with_the_overload)
{
	char metric[64];

	ask_all(6000, false);
	int count = count_shed();

	assert_in_range(count, 68, 72);
	ask_all(240, false);
	assert_int_equal(count_shed(), 0);
	ask(0, "GET /metrics");
	assert_false(is_shed(0));
	snprintf(metric, sizeof(metric), "\naryavarth_reads_shed_total %d\n", count);
	assert_non_null(strstr(reply, metric));
}

TEST(read_over_the_memory_budget_is_shed_and_counted_in_metrics)
{
	static const char *const reads[] = {LIST, "GET /keys/a", "GET /keys?key=a"};
	static const uint8_t value[LONG_BYTES];
	struct ary_write set = {.key = ary_bytes_of("a"), .value = {value, sizeof(value)}};
	struct ary_budget *budget = ary_api_flight_bytes(service.api);

	assert_int_equal(ary_store_write(service.store, &set), ARY_OK);
	is_cold = true;
	ary_memory_set_limit(64 << 20, 0);
	ary_budget_charge(budget, budget->max);
	for (size_t i = 0; i < sizeof(reads) / sizeof(reads[0]); i++) {
		ask(0, reads[i]);
		assert_true(is_shed(0));
	}
	ary_budget_give(budget, budget->max);
	ary_memory_set_limit(0, 0);
	ask(0, "GET /metrics");
	assert_false(is_shed(0));
	assert_non_null(strstr(reply, "\naryavarth_reads_shed_total 3\n"));
}

TEST(overload_sheds_key_reads_but_not_probes_metrics_stats_or_writes)
{
	static const char *const requests[] = {LIST,	     "GET /keys/a", "GET /keys?key=a",
					       "GET /livez", "GET /readyz", "GET /metrics",
					       "GET /stats", "PUT /keys/b"};
	enum { KINDS = sizeof(requests) / sizeof(requests[0]), READS = 3 };
	int counts[KINDS] = {0};

	cost_ms = 200;
	for (int i = 0; i < CLIENTS; i++)
		ask(i, requests[i % KINDS]);
	for (int i = 0; i < CLIENTS; i++)
		counts[i % KINDS] += is_shed(i);
	for (int kind = 0; kind < KINDS; kind++)
		assert_int_equal(counts[kind] > 0, kind < READS);
}

static uint64_t cold_reads(void)
{
	struct ary_stats stats;

	ary_store_stats(service.store, &stats);
	return stats.cold_reads;
}

static int count_shed_cold(uint64_t work_ms)
{
	uint64_t before = cold_reads();

	is_cold = true;
	is_held = true;
	ask_all(work_ms, false);
	AWAIT(cold_reads() == before + CLIENTS);
	is_held = false;
	return count_shed();
}

TEST(overloaded_disk_read_pool_sheds_reads)
{
	assert_int_equal(count_shed_cold(960), 0);
	assert_in_range(count_shed_cold(6000), 1, CLIENTS - 30);
}
