/* SPDX-License-Identifier: MIT */
/* Promise: if many clients create a key at once, each only if it has no value, one of them does. */
/* Tier: tsan */
#include <pthread.h>

#include "lib/http/rest.h"
#include "lib/test.h"

GROUP(rest_setup, rest_teardown);

enum { CLIENTS = 100 };

struct creator {
	pthread_t thread;
	pthread_barrier_t *start;
	struct client *client;
	long status;
};

static void *create(void *context)
{
	struct creator *creator = context;
	struct client_reply reply;

	pthread_barrier_wait(creator->start);
	creator->status =
		client_put(creator->client, "/keys/once", "v", 1, "If-None-Match: *", &reply);
	client_reply_release(&reply);
	return NULL;
}

TEST(only_one_of_many_concurrent_creates_succeeds)
{
	struct rest *rest = *state;
	struct creator creators[CLIENTS];
	pthread_barrier_t start;
	int created = 0;
	int refused = 0;

	pthread_barrier_init(&start, NULL, CLIENTS);
	for (int i = 0; i < CLIENTS; i++) {
		creators[i].start = &start;
		creators[i].client = client_create(rest->server->port);
		assert_non_null(creators[i].client);
		assert_int_equal(pthread_create(&creators[i].thread, NULL, create, &creators[i]),
				 0);
	}
	for (int i = 0; i < CLIENTS; i++) {
		pthread_join(creators[i].thread, NULL);
		client_destroy(creators[i].client);
		created += creators[i].status == 201;
		refused += creators[i].status == 412;
	}
	pthread_barrier_destroy(&start);
	assert_int_equal(created, 1);
	assert_int_equal(refused, CLIENTS - 1);
}
