/* SPDX-License-Identifier: MIT */
#include "lib/http/load.h"

#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "lib/http/client.h"
#include "lib/server_process.h"

enum { KEYS = 30, SHORT_BYTES = 400, TARGET_BYTES = 64, GIVE_UP_MS = 60000 };

/* Which versions a key may have; 0: nothing. */
struct key {
	unsigned acknowledged;
	unsigned pending; /* sent, and not answered */
	bool is_pending;
};

struct writer {
	pthread_t thread;
	struct load *load;
	int number;
	unsigned random;
	unsigned version;	/* the last one sent */
	unsigned long long seq; /* the last one acknowledged */
	bool seq_is_wrong;	/* one was not higher than the last one */
	struct key keys[KEYS];
};

struct load {
	int run; /* its keys are its own, whatever earlier loads left */
	int port;
	size_t value_bytes_max;
	atomic_bool wants_stop;
	atomic_size_t acknowledged;
	atomic_size_t failed;
	atomic_size_t refused;
	int count;
	struct writer writers[];
};

static unsigned next_random(unsigned *state)
{
	*state = *state * 1664525u + 1013904223u;
	return *state >> 8;
}

static void make_target(const struct writer *writer, size_t key, char out[TARGET_BYTES])
{
	snprintf(out, TARGET_BYTES, "/keys/load%d/%d%%2Fkey%zu%%00", writer->load->run,
		 writer->number, key);
}

/* The bytes of VERSION: of its own length, and every other one with every kind of byte in it.
 * Returns owned. */
static unsigned char *make_value(const struct writer *writer, unsigned version, size_t *size_out)
{
	unsigned state = (unsigned)writer->number * 7919u + version;
	size_t size = next_random(&state) % writer->load->value_bytes_max;
	unsigned char *value = malloc(size + 1);
	bool is_text = version % 2 == 0;

	assert_non_null(value);
	for (size_t i = 0; i < size; i++)
		value[i] = (unsigned char)(is_text ? 'a' + next_random(&state) % 26
						   : next_random(&state));
	*size_out = size;
	return value;
}

static void note_seq(struct writer *writer, const struct client_reply *reply)
{
	char etag[CLIENT_HEADER_BYTES];
	unsigned long long seq;

	if (client_header(reply, "ETag", etag) == NULL || sscanf(etag, "\"%llu\"", &seq) != 1 ||
	    seq <= writer->seq)
		writer->seq_is_wrong = true;
	else
		writer->seq = seq;
}

static long put(struct writer *writer, struct client *client, const char *target, unsigned version)
{
	size_t size;
	unsigned char *value = make_value(writer, version, &size);
	struct client_reply reply;
	long status = client_put(client, target, value, size, NULL, &reply);

	if (status == 201 || status == 204)
		note_seq(writer, &reply);
	client_reply_release(&reply);
	free(value);
	return status;
}

/* Changes one key. False: the server gave no answer, or refused. */
static bool write_one(struct writer *writer, struct client *client)
{
	size_t number = next_random(&writer->random) % KEYS;
	struct key *key = &writer->keys[number];
	bool removes = next_random(&writer->random) % 4 == 0;
	bool exists = key->acknowledged != 0;
	char target[TARGET_BYTES];

	make_target(writer, number, target);
	key->pending = removes ? 0 : ++writer->version;
	key->is_pending = true;
	long status = removes ? client_status(client, "DELETE", target)
			      : put(writer, client, target, key->pending);
	if (status != (exists ? 204 : removes ? 404 : 201)) {
		atomic_fetch_add(&writer->load->failed, 1);
		atomic_fetch_add(&writer->load->refused, status != 0);
		return false;
	}
	key->acknowledged = key->pending;
	key->is_pending = false;
	atomic_fetch_add(&writer->load->acknowledged, 1);
	return true;
}

static void *run(void *context)
{
	struct writer *writer = context;
	struct client *client = client_create(writer->load->port);

	while (client != NULL && !atomic_load(&writer->load->wants_stop) &&
	       write_one(writer, client))
		;
	client_destroy(client);
	return NULL;
}

struct load *load_create(int writers, size_t value_bytes_max, unsigned seed)
{
	static atomic_int runs;
	struct load *load = calloc(1, sizeof(*load) + (size_t)writers * sizeof(struct writer));

	assert_non_null(load);
	load->count = writers;
	load->value_bytes_max = value_bytes_max;
	load->run = atomic_fetch_add(&runs, 1);
	for (int i = 0; i < writers; i++) {
		load->writers[i].load = load;
		load->writers[i].number = i;
		load->writers[i].random = seed + (unsigned)i;
	}
	return load;
}

void load_destroy(struct load *load)
{
	free(load);
}

void load_go_on(struct load *load, int port)
{
	load->port = port;
	atomic_store(&load->wants_stop, false);
	for (int i = 0; i < load->count; i++)
		assert_int_equal(
			pthread_create(&load->writers[i].thread, NULL, run, &load->writers[i]), 0);
}

struct load *load_start(int port, int writers)
{
	struct load *load = load_create(writers, SHORT_BYTES, 0);

	load_go_on(load, port);
	return load;
}

void load_await(struct load *load, size_t writes)
{
	long long end_ms = test_now_ms() + GIVE_UP_MS;

	while (load_acknowledged(load) < writes) {
		assert_true(test_now_ms() < end_ms);
		test_sleep_ms(1);
	}
}

size_t load_acknowledged(struct load *load)
{
	return atomic_load(&load->acknowledged);
}

size_t load_failed(struct load *load)
{
	return atomic_load(&load->failed);
}

size_t load_refused(struct load *load)
{
	return atomic_load(&load->refused);
}

size_t load_stop(struct load *load)
{
	atomic_store(&load->wants_stop, true);
	for (int i = 0; i < load->count; i++)
		pthread_join(load->writers[i].thread, NULL);
	return load_acknowledged(load);
}

/* Whether REPLY is what a key at VERSION answers. */
static bool is_version(const struct writer *writer, const struct client_reply *reply,
		       unsigned version)
{
	size_t size;

	if (version == 0)
		return reply->status == 404;
	unsigned char *value = make_value(writer, version, &size);
	bool is_same = reply->status == 200 && reply->body_size == size &&
		       (size == 0 || memcmp(reply->body, value, size) == 0);
	free(value);
	return is_same;
}

/* Compares key NUMBER with what its writer remembers, and remembers what is there. */
static void check_key(struct writer *writer, struct client *client, size_t number)
{
	struct key *key = &writer->keys[number];
	struct client_reply reply;
	char target[TARGET_BYTES];

	make_target(writer, number, target);
	client_ask(client, "GET", target, NULL, &reply);
	if (key->is_pending && is_version(writer, &reply, key->pending))
		key->acknowledged = key->pending;
	else if (!is_version(writer, &reply, key->acknowledged))
		fail_msg("%s: status %ld, %zu bytes; acknowledged was version %u", target,
			 reply.status, reply.body_size, key->acknowledged);
	key->is_pending = false;
	client_reply_release(&reply);
}

void load_check(struct load *load, int port)
{
	struct client *client = client_create(port);

	assert_non_null(client);
	for (int i = 0; i < load->count; i++) {
		for (size_t key = 0; key < KEYS; key++)
			check_key(&load->writers[i], client, key);
		assert_false(load->writers[i].seq_is_wrong);
	}
	client_destroy(client);
}
