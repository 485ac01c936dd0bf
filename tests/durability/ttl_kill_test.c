/* SPDX-License-Identifier: MIT */
/* Promise: over HTTP and across kill -9, no value is read after the expiry that the server has
 * announced, none is gone before it, and an expired one does not come back. Segments rotate, and a
 * compaction runs nearly always.
 *
 * Clients put values that expire soon, late, or never, replace and delete them, and check each
 * response against the announced expiry. They use the times of request and response, so the speed
 * of the host does not matter. A request without an answer may have happened or not.
 * ARYAVARTH_KILLS sets the number of kills (6), and ARYAVARTH_SEED the random choices. */
/* Tier: tsan_soak */
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/client.h"
#include "lib/http/ttl.h"
#include "lib/server_process.h"
#include "lib/settings.h"
#include "lib/test.h"

enum {
	WORKERS = 6,
	KEYS_PER_WORKER = 25,
	KILLS_DEFAULT = 6,
	VALUE_BYTES_MAX = 400,
	TEXT_BYTES = 64,
	LONG_SECONDS = 3600,
	/* An end that is told of a write whose answer never came may be off by as much as clocks
	 * are corrected meanwhile. */
	TOLERANCE_MS = 2000,
};

struct memory {
	struct ttl_value known;
	struct ttl_value pending;  /* sent, and not answered */
	unsigned long long ttl_ms; /* of that; its end was not told */
	unsigned long long sent_ms;
	bool is_pending;
};

struct worker {
	pthread_t thread;
	int port;
	unsigned number;
	unsigned random;
	unsigned version; /* the last one sent */
	unsigned long answered;
	unsigned long seen;    /* values with a TTL, before their expiry */
	unsigned long expired; /* gone by their end */
	unsigned wrong;	       /* answers that no right server gives */
	char first_wrong[160];
	struct memory keys[KEYS_PER_WORKER];
};

static unsigned next_random(unsigned *state)
{
	*state = *state * 1664525u + 1013904223u;
	return *state >> 8;
}

static void make_target(const struct worker *worker, size_t key, char out[TEXT_BYTES])
{
	(void)snprintf(out, TEXT_BYTES, "/keys/w%u%%2F%zu", worker->number, key);
}

static size_t make_value(const struct worker *worker, unsigned version, char out[VALUE_BYTES_MAX])
{
	unsigned state = version;
	size_t size = 20 + next_random(&state) % (VALUE_BYTES_MAX - 20);

	memset(out, 'a' + (char)(version % 26), size);
	out[snprintf(out, 20, "%u:%u", worker->number, version)] = ' ';
	return size;
}

static void note_wrong(struct worker *worker, const char *what, size_t key, long status,
		       struct ttl_span span)
{
	const struct memory *memory = &worker->keys[key];

	if (worker->wrong++ == 0)
		(void)snprintf(worker->first_wrong, sizeof(worker->first_wrong),
			       "%s of key %zu: %ld, sent %llu, answered %llu; version %u until "
			       "%llu",
			       what, key, status, span.sent_ms, span.answered_ms,
			       memory->known.version, memory->known.expires_ms);
}

/* Sends a PUT of the pending version of KEY. */
static long put(struct worker *worker, struct client *client, size_t key, struct ttl_span *span)
{
	struct memory *memory = &worker->keys[key];
	char value[VALUE_BYTES_MAX];
	char target[TEXT_BYTES];
	char header[TEXT_BYTES];
	struct client_reply reply;
	bool wrong = false;

	make_target(worker, key, target);
	(void)snprintf(header, sizeof(header), "Aryavarth-TTL: %llu", memory->ttl_ms / 1000);
	long status = client_put(client, target, value,
				 make_value(worker, memory->pending.version, value),
				 memory->ttl_ms > 0 ? header : NULL, &reply);

	span->answered_ms = ttl_now_ms();
	memory->pending.expires_ms = ttl_expires_ms(&reply, &wrong);
	if (status != 0 && (wrong || (memory->pending.expires_ms != 0) != (memory->ttl_ms != 0)))
		note_wrong(worker, "end of a PUT", key, status, *span);
	client_reply_release(&reply);
	return status;
}

/* Changes KEY. False: no answer. */
static bool change(struct worker *worker, struct client *client, size_t key)
{
	static const unsigned long long lives_ms[] = {1000, 1000, 2000, LONG_SECONDS * 1000, 0};
	struct memory *memory = &worker->keys[key];
	struct ttl_span span = {.sent_ms = ttl_now_ms()};
	bool removes = next_random(&worker->random) % 5 == 0;
	char target[TEXT_BYTES];
	long status;

	memory->pending = (struct ttl_value){.version = removes ? 0 : ++worker->version};
	memory->ttl_ms = removes ? 0 : lives_ms[next_random(&worker->random) % 5];
	memory->sent_ms = span.sent_ms;
	memory->is_pending = true;
	if (removes) {
		make_target(worker, key, target);
		status = client_status(client, "DELETE", target);
		span.answered_ms = ttl_now_ms();
	} else {
		status = put(worker, client, key, &span);
	}
	if (status == 0)
		return false;
	if (status == 204		      ? !ttl_may_be_present(&memory->known, span)
	    : status == (removes ? 404 : 201) ? !ttl_may_be_gone(&memory->known, span)
					      : true)
		note_wrong(worker, removes ? "DELETE" : "PUT", key, status, span);
	memory->known = memory->pending;
	memory->is_pending = false;
	return true;
}

/* Whether REPLY has the value of VERSION. */
static bool has_version(const struct worker *worker, const struct client_reply *reply,
			unsigned version)
{
	char value[VALUE_BYTES_MAX];
	size_t size = make_value(worker, version, value);

	return version != 0 && reply->body_size == size && memcmp(reply->body, value, size) == 0;
}

/* Whether what is pending on MEMORY may be over, or end at EXPIRES_MS. */
static bool pending_may_be_over(const struct memory *memory, struct ttl_span span)
{
	const struct ttl_value first = {memory->pending.version,
					memory->ttl_ms > 0 ? memory->sent_ms + memory->ttl_ms : 0};

	return memory->is_pending && ttl_may_be_gone(&first, span);
}

static bool pending_may_expire_at(const struct memory *memory, unsigned long long expires_ms)
{
	if (memory->ttl_ms == 0)
		return expires_ms == 0;
	return expires_ms + TOLERANCE_MS >= memory->sent_ms + memory->ttl_ms &&
	       expires_ms <= ttl_now_ms() + memory->ttl_ms + TOLERANCE_MS;
}

/* Holds the answer to a GET of KEY against what is known of it, and takes it for what is. */
static void check(struct worker *worker, size_t key, const struct client_reply *reply,
		  struct ttl_span span)
{
	struct memory *memory = &worker->keys[key];
	bool wrong = false;
	struct ttl_value found = {.expires_ms = ttl_expires_ms(reply, &wrong)};

	if (reply->status == 404) {
		wrong = !ttl_may_be_gone(&memory->known, span) &&
			!pending_may_be_over(memory, span);
		worker->expired += memory->known.expires_ms != 0;
	} else if (reply->status == 200 && memory->is_pending &&
		   has_version(worker, reply, memory->pending.version)) {
		found.version = memory->pending.version;
		wrong = wrong || !pending_may_expire_at(memory, found.expires_ms) ||
			!ttl_may_be_present(&found, span);
	} else {
		found.version = memory->known.version;
		wrong = wrong || reply->status != 200 ||
			!has_version(worker, reply, memory->known.version) ||
			found.expires_ms != memory->known.expires_ms ||
			!ttl_may_be_present(&memory->known, span);
	}
	if (wrong)
		note_wrong(worker, "GET", key, reply->status, span);
	worker->seen += found.expires_ms != 0;
	memory->known = found;
	memory->is_pending = false;
}

/* Reads KEY. False: no answer. */
static bool look(struct worker *worker, struct client *client, size_t key)
{
	struct ttl_span span = {.sent_ms = ttl_now_ms()};
	struct client_reply reply;
	char target[TEXT_BYTES];
	bool answered;

	make_target(worker, key, target);
	answered = client_ask(client, "GET", target, NULL, &reply) != 0;
	span.answered_ms = ttl_now_ms();
	if (answered)
		check(worker, key, &reply, span);
	client_reply_release(&reply);
	return answered;
}

static void *work(void *context)
{
	struct worker *worker = context;
	struct client *client = client_create(worker->port);
	bool answered = true;

	while (answered) {
		size_t key = next_random(&worker->random) % KEYS_PER_WORKER;

		answered = next_random(&worker->random) % 3 == 0 ? change(worker, client, key)
								 : look(worker, client, key);
		worker->answered += answered;
	}
	client_destroy(client);
	return NULL;
}

/* Looks at all keys, which must be as known. */
static void look_at_all(struct server *server, struct worker *workers)
{
	struct client *client = client_create(server->port);

	for (unsigned i = 0; i < WORKERS; i++) {
		for (size_t key = 0; key < KEYS_PER_WORKER; key++)
			assert_true(look(&workers[i], client, key));
		if (workers[i].wrong > 0)
			fail_msg("worker %u: %u wrong answers; %s", i, workers[i].wrong,
				 workers[i].first_wrong);
	}
	client_destroy(client);
}

static void run_round(struct server *server, struct worker *workers, unsigned *random)
{
	for (unsigned i = 0; i < WORKERS; i++) {
		workers[i].port = server->port;
		assert_int_equal(pthread_create(&workers[i].thread, NULL, work, &workers[i]), 0);
	}
	test_sleep_ms(300 + (long)(next_random(random) % 900));
	server_kill(server);
	for (unsigned i = 0; i < WORKERS; i++)
		pthread_join(workers[i].thread, NULL);
	server_restart(server);
	look_at_all(server, workers);
}

/* Waits until all that ends soon is over; what is left ends in an hour or never. */
static void await_ends(const struct worker *workers)
{
	unsigned long long now_ms = ttl_now_ms();
	unsigned long long last_ms = now_ms;

	for (unsigned i = 0; i < WORKERS; i++) {
		for (size_t key = 0; key < KEYS_PER_WORKER; key++) {
			unsigned long long expires_ms = workers[i].keys[key].known.expires_ms;

			if (expires_ms > last_ms && expires_ms < now_ms + 60000)
				last_ms = expires_ms;
		}
	}
	test_sleep_ms((long)(last_ms - now_ms) + 1);
}

static void compact(struct server *server)
{
	struct client *client = client_create(server->port);

	assert_int_equal(client_status(client, "POST", "/compact?full"), 200);
	client_destroy(client);
}

/* What is over stays over, and what is not stays, whatever happens to the log. */
static void check_to_the_end(struct server *server, struct worker *workers)
{
	await_ends(workers);
	look_at_all(server, workers);
	for (unsigned i = 0; i < WORKERS; i++)
		for (size_t key = 0; key < KEYS_PER_WORKER; key++)
			assert_true(workers[i].keys[key].known.expires_ms == 0 ||
				    workers[i].keys[key].known.expires_ms > ttl_now_ms());
	server_kill(server);
	server_restart(server);
	look_at_all(server, workers);
	compact(server);
	look_at_all(server, workers);
	assert_int_equal(server_stop(server), 0);
	server_restart(server);
	look_at_all(server, workers);
}

TEST(kill_9_neither_extends_nor_shortens_a_ttl)
{
	static const char *const options[] = {"--rotate-bytes", "20000", "--compact-stale-bytes",
					      "40000", NULL};
	static struct worker workers[WORKERS];
	unsigned kills = (unsigned)number_from("ARYAVARTH_KILLS", sample_of(KILLS_DEFAULT));
	unsigned random = (unsigned)number_from("ARYAVARTH_SEED", (uint64_t)test_now_ms());
	unsigned long answered = 0;
	unsigned long seen = 0;
	unsigned long expired = 0;

	print_message("ARYAVARTH_SEED=%u ARYAVARTH_KILLS=%u\n", random, kills);
	for (unsigned i = 0; i < WORKERS; i++) {
		workers[i].number = i;
		workers[i].random = random + i;
	}
	struct server *server = server_start(options);
	for (unsigned i = 0; i < kills; i++)
		run_round(server, workers, &random);
	check_to_the_end(server, workers);
	for (unsigned i = 0; i < WORKERS; i++) {
		answered += workers[i].answered;
		seen += workers[i].seen;
		expired += workers[i].expired;
	}
	print_message("%u kills, %lu answers; %lu reads of values that end, %lu found them ended\n",
		      kills, answered, seen, expired);
	assert_true(answered > kills * WORKERS);
	assert_true(seen > 0 && expired > 0);
	assert_int_equal(server_stop(server), 0);
	server_destroy(server);
}
