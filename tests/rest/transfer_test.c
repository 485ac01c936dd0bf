/* SPDX-License-Identifier: MIT */
/* Promise: 32 clients transfer between the same accounts, 1,000 times, and the sum stays. Whoever
 * reads all changes meanwhile finds that sum at each Mark, and so does a server that was killed. */
/* Tier: tsan */
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/settings.h"
#include "lib/test.h"

EACH(rest_setup, rest_teardown);

enum {
	CLIENTS = 32,
	TRANSFERS = 1000,
	ACCOUNTS = 6,
	DEPOSIT = 1000,
	SUM = ACCOUNTS * DEPOSIT,
	TARGET_BYTES = 32,
	BODY_BYTES = 400,
};

/* What all clients share. */
struct work {
	atomic_long wanted; /* transfers that nobody has begun yet */
	atomic_long made;
	atomic_long conflicts;
	atomic_long wrong; /* answers that no right server gives */
	atomic_bool is_done;
	atomic_long marks; /* that had the right sum */
};

struct transfer_client {
	pthread_t thread;
	struct client *client;
	struct work *work;
	unsigned random;
};

static unsigned draw(struct transfer_client *own, unsigned limit)
{
	own->random = own->random * 1664525u + 1013904223u;
	return (own->random >> 16) % limit;
}

/* An account as a client has read it. */
struct account {
	unsigned number;
	long balance;
	long seq;
};

static bool read_account(struct client *client, struct account *account)
{
	char target[TARGET_BYTES];
	char etag[CLIENT_HEADER_BYTES];
	struct client_reply reply;

	snprintf(target, sizeof(target), "/keys/account/%u", account->number);
	bool is_read = client_ask(client, "GET", target, NULL, &reply) == 200 &&
		       client_header(&reply, "ETag", etag) != NULL;
	if (is_read) {
		account->balance = strtol((const char *)reply.body, NULL, 10);
		account->seq = strtol(etag + 1, NULL, 10);
	}
	client_reply_release(&reply);
	return is_read;
}

/* Sends the array BODY; the status. */
static long send_batch(struct client *client, const char *body)
{
	const struct client_request request = {
		.method = "POST",
		.target = "/changes",
		.body = body,
		.body_size = strlen(body),
		.has_body = true,
	};
	struct client_reply reply;
	long status = client_send(client, &request, &reply);

	client_reply_release(&reply);
	return status;
}

/* Tries once to move AMOUNT; the status. */
static long transfer(struct client *client, const struct account *from, const struct account *to,
		     long amount)
{
	char body[BODY_BYTES];

	snprintf(body, sizeof(body),
		 "[{\"cmd\":\"Set\",\"key\":\"account/%u\",\"value\":\"%ld\",\"if_seq\":%ld},"
		 "{\"cmd\":\"Set\",\"key\":\"account/%u\",\"value\":\"%ld\",\"if_seq\":%ld}]",
		 from->number, from->balance - amount, from->seq, to->number, to->balance + amount,
		 to->seq);
	return send_batch(client, body);
}

static void *transfer_on(void *context)
{
	struct transfer_client *own = context;
	struct work *work = own->work;

	while (atomic_fetch_sub(&work->wanted, 1) > 0) {
		struct account from = {.number = draw(own, ACCOUNTS)};
		struct account to = {.number = (from.number + 1 + draw(own, ACCOUNTS - 1)) %
					       ACCOUNTS};
		long status = 412;

		while (status == 412) {
			if (!read_account(own->client, &from) || !read_account(own->client, &to))
				break;
			status = transfer(own->client, &from, &to, 1 + (long)draw(own, 50));
			atomic_fetch_add(&work->conflicts, status == 412);
		}
		atomic_fetch_add(status == 200 ? &work->made : &work->wrong, 1);
	}
	return NULL;
}

/* The sum of the balances in the lines of REPLY. The last line of an account counts. -1: there is a
 * line without an end. */
static long sum_of(const struct client_reply *reply)
{
	const char *line = (const char *)reply->body;
	long balances[ACCOUNTS];
	long sum = 0;

	for (unsigned i = 0; i < ACCOUNTS; i++)
		balances[i] = -1;
	for (; line != NULL && *line != '\0'; line = strchr(line, '\n') + 1) {
		const char *key = strstr(line, "\"key\":\"account/");
		const char *value = strstr(line, "\"value\":\"");
		const char *end = strchr(line, '\n');

		if (end == NULL)
			return -1;
		/* Only lines of accounts have both. */
		if (key != NULL && value != NULL && value < end)
			balances[(key[15] - '0') % ACCOUNTS] = strtol(value + 9, NULL, 10);
	}
	for (unsigned i = 0; i < ACCOUNTS; i++)
		sum += balances[i];
	return sum;
}

/* Reads all accounts as of one point in time, again and again. */
static void *audit(void *context)
{
	struct transfer_client *own = context;
	struct work *work = own->work;

	do {
		struct client_reply reply;
		bool is_correct = client_ask(own->client, "GET", "/changes?prefix=account/", NULL,
					     &reply) == 200 &&
				  sum_of(&reply) == SUM;

		atomic_fetch_add(is_correct ? &work->marks : &work->wrong, 1);
		client_reply_release(&reply);
	} while (!atomic_load(&work->is_done));
	return NULL;
}

static void open_accounts(struct client *client)
{
	char body[ACCOUNTS * 100];
	size_t size = 0;

	for (unsigned i = 0; i < ACCOUNTS; i++)
		size += (size_t)snprintf(body + size, sizeof(body) - size,
					 "%s{\"cmd\":\"Set\",\"key\":\"account/%u\",\"value\":"
					 "\"%d\",\"if_seq\":0}",
					 i == 0 ? "[" : ",", i, DEPOSIT);
	snprintf(body + size, sizeof(body) - size, "]");
	assert_int_equal(send_batch(client, body), 200);
	/* They exist now. */
	assert_int_equal(send_batch(client, body), 412);
}

static void expect_sum(struct client *client)
{
	struct client_reply reply;

	assert_int_equal(client_ask(client, "GET", "/changes?prefix=account/", NULL, &reply), 200);
	assert_int_equal(sum_of(&reply), SUM);
	client_reply_release(&reply);
}

TEST(concurrent_transfers_preserve_the_total_balance)
{
	struct rest *rest = *state;
	struct transfer_client clients[CLIENTS + 1];
	struct work work = {.wanted = sample_of(TRANSFERS)};

	open_accounts(rest->client);
	for (unsigned i = 0; i <= CLIENTS; i++) {
		clients[i] = (struct transfer_client){.client = client_create(rest->server->port),
						      .work = &work,
						      .random = i};
		assert_non_null(clients[i].client);
		assert_int_equal(pthread_create(&clients[i].thread, NULL,
						i < CLIENTS ? transfer_on : audit, &clients[i]),
				 0);
	}
	for (unsigned i = 0; i <= CLIENTS; i++) {
		if (i == CLIENTS)
			atomic_store(&work.is_done, true);
		assert_int_equal(pthread_join(clients[i].thread, NULL), 0);
		client_destroy(clients[i].client);
	}
	print_message("%ld transfers, %ld conflicts, %ld sums at a Mark\n", work.made,
		      work.conflicts, work.marks);
	assert_int_equal(work.wrong, 0);
	assert_int_equal(work.made, sample_of(TRANSFERS));
	assert_true(work.marks > 0);
	expect_sum(rest->client);
	server_kill(rest->server);
	server_restart(rest->server);
	rest_reconnect(rest);
	expect_sum(rest->client);
}
