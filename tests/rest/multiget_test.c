/* SPDX-License-Identifier: MIT */
/* Promise: a multi-get is a snapshot. Transfers between accounts, made of a multi-get and a batch
 * with if_seq, keep their sum in every read, beside single writes and compactions. The limits of
 * keys and bytes are those that the docs name. */
/* Tier: tsan */
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "lib/http/rest.h"
#include "lib/settings.h"
#include "lib/test.h"

static int setup(void **state)
{
	static const char *const options[] = {"--durability", "never", "--cors-origin", "*", NULL};

	*state = rest_start(options);
	return 0;
}

GROUP(setup, rest_teardown);

enum { MIB = 1 << 20, KEYS_MAX = 1000 };

/* Sends METHOD for the keys 0 to COUNT - 1, and returns the status. Release REPLY. */
static long ask_numbers(struct rest *rest, const char *method, unsigned count, const char *header,
			struct client_reply *reply)
{
	struct ary_buf target = {0};
	long status;

	for (unsigned i = 0; i < count; i++)
		assert_true(ary_buf_printf(&target, "%skey=%u", i == 0 ? "/keys?" : "&", i));
	assert_true(ary_buf_append_nul(&target));
	status = client_ask(rest->client, method, (const char *)target.data, header, reply);
	ary_buf_release(&target);
	return status;
}

TEST(multi_get_accepts_1000_keys_and_refuses_1001)
{
	struct rest *rest = *state;
	char text[CLIENT_HEADER_BYTES];
	struct client_reply reply;
	size_t size;

	for (unsigned i = 0; i < KEYS_MAX; i += 9) {
		(void)snprintf(text, sizeof(text), "/keys/%u", i);
		rest_expect_put(rest, text, "v", 1, 201);
	}
	assert_int_equal(ask_numbers(rest, "GET", KEYS_MAX, "Origin: http://page", &reply), 200);
	assert_non_null(strstr((const char *)reply.body, "{\"key\":\"999\","));
	assert_string_equal(client_header(&reply, "Access-Control-Allow-Origin", text), "*");
	size = reply.body_size;
	client_reply_release(&reply);
	assert_int_equal(ask_numbers(rest, "HEAD", KEYS_MAX, NULL, &reply), 200);
	assert_int_equal(strtoul(client_header(&reply, "Content-Length", text), NULL, 10), size);
	client_reply_release(&reply);
	assert_int_equal(ask_numbers(rest, "GET", KEYS_MAX, "Accept-Encoding: gzip", &reply), 200);
	assert_string_equal(client_header(&reply, "Content-Encoding", text), "gzip");
	client_reply_release(&reply);
	assert_int_equal(ask_numbers(rest, "GET", KEYS_MAX + 1, NULL, &reply), 400);
	assert_non_null(strstr((const char *)reply.body, "1001 keys; the limit is 1000"));
	client_reply_release(&reply);
}

static void put_bytes(struct rest *rest, const char *target, size_t size)
{
	char *value = ary_alloc(size);
	struct client_reply reply;

	memset(value, 'v', size);
	assert_in_range(client_put(rest->client, target, value, size, NULL, &reply), 201, 204);
	client_reply_release(&reply);
	free(value);
}

/* Returns the size of the body of a GET of TARGET, which must have STATUS. */
static size_t body_bytes(struct rest *rest, const char *target, long status)
{
	struct client_reply reply;
	size_t size;

	assert_int_equal(client_ask(rest->client, "GET", target, NULL, &reply), status);
	assert_true(status == 200 || strstr((const char *)reply.body, "response-too-large"));
	size = reply.body_size;
	client_reply_release(&reply);
	return size;
}

TEST(multi_get_over_the_byte_limits_of_a_list_page_gets_413)
{
	const size_t tail = strlen("],\"prefixes\":[],\"next\":null}\n");
	struct rest *rest = *state;
	size_t size = MIB - 1000;

	put_bytes(rest, "/keys/s", 1);
	put_bytes(rest, "/keys/m", size);
	size += MIB - 1 - (body_bytes(rest, "/keys?key=m&include=value", 200) - tail);
	put_bytes(rest, "/keys/m", size);
	(void)body_bytes(rest, "/keys?key=m&key=s&include=value", 200);
	put_bytes(rest, "/keys/m", size + 1);
	(void)body_bytes(rest, "/keys?key=m&key=s&include=value", 413);
	(void)body_bytes(rest, "/keys?key=m&key=none&key=m&include=value", 200);

	put_bytes(rest, "/keys/m", MIB);
	assert_true(body_bytes(rest, "/keys?key=m&include=value", 200) > MIB);
	put_bytes(rest, "/keys/large", MIB + 1);
	assert_true(body_bytes(rest, "/keys?key=large&key=s&include=value", 200) < 200);

	/* Long values are stored in base64, so the records of 3 MiB have 4 MiB. */
	put_bytes(rest, "/keys/n", MIB);
	put_bytes(rest, "/keys/o", MIB - 1000);
	(void)body_bytes(rest, "/keys?key=m&key=n&key=o&key=s", 200);
	put_bytes(rest, "/keys/o", MIB);
	(void)body_bytes(rest, "/keys?key=m&key=n&key=o&key=s", 413);
}

/* ---- Transfers ---- */

enum { ACCOUNTS = 4, BALANCE = 100, TELLERS = 3 };

/* The values come in this order: a, the accounts, b. */
#define READ_ALL "/keys?key=a&key=bank/0&key=bank/1&key=bank/2&key=bank/3&key=b&include=value"

struct bank {
	int port;
	atomic_long transfers_left;
	atomic_long compactions_left;
	atomic_long wrong;
};

struct view {
	long seqs[ACCOUNTS + 2];
	long values[ACCOUNTS + 2];
};

static bool is_open(struct bank *bank)
{
	return bank->wrong == 0 && (bank->transfers_left > 0 || bank->compactions_left > 0);
}

/* Reads all keys into OUT. Returns whether they have a state that the store can have had. */
static bool read_view(struct client *client, struct view *out)
{
	struct client_reply reply;
	bool is_right = client_ask(client, "GET", READ_ALL, NULL, &reply) == 200;
	const char *at = (const char *)reply.body;
	long sum = 0, lead;

	*out = (struct view){.seqs = {0}};
	for (size_t i = 0; is_right && i < ACCOUNTS + 2; i++) {
		const char *seq = strstr(at, "\"seq\":");

		at = seq != NULL ? strstr(seq, "\"value\":\"") : NULL;
		is_right = at != NULL;
		out->seqs[i] = is_right ? strtol(seq + strlen("\"seq\":"), NULL, 10) : 0;
		out->values[i] = is_right ? strtol(at + strlen("\"value\":\""), NULL, 10) : 0;
		sum += i >= 1 && i <= ACCOUNTS ? out->values[i] : 0;
	}
	lead = out->values[0] - out->values[ACCOUNTS + 1];
	is_right = is_right && sum == ACCOUNTS * BALANCE && (lead == 0 || lead == 1);
	if (!is_right)
		print_error("%ld %s\n", reply.status, (const char *)reply.body);
	client_reply_release(&reply);
	return is_right;
}

/* Moves 7 from the account FROM to the next one, unless one has changed since VIEW. */
static long transfer(struct client *client, const struct view *view, unsigned from)
{
	unsigned to = (from + 1) % ACCOUNTS;
	char body[300];
	struct client_request request = {.method = "POST",
					 .target = "/changes",
					 .body = body,
					 .has_body = true};
	struct client_reply reply;
	long status;

	request.body_size = (size_t)snprintf(
		body, sizeof(body),
		"[{\"cmd\":\"Set\",\"key\":\"bank/%u\",\"value\":\"%ld\",\"if_seq\":%ld},"
		"{\"cmd\":\"Set\",\"key\":\"bank/%u\",\"value\":\"%ld\",\"if_seq\":%ld}]",
		from, view->values[1 + from] - 7, view->seqs[1 + from], to,
		view->values[1 + to] + 7, view->seqs[1 + to]);
	status = client_send(client, &request, &reply);
	client_reply_release(&reply);
	return status;
}

static void *make_transfers(void *context)
{
	struct bank *bank = context;
	struct client *client = client_create(bank->port);

	for (unsigned turn = 0; is_open(bank); turn++) {
		struct view view;
		long status = read_view(client, &view) ? transfer(client, &view, turn % ACCOUNTS)
						       : 0;

		bank->transfers_left -= status == 200;
		bank->wrong += status != 200 && status != 412;
	}
	client_destroy(client);
	return NULL;
}

/* Counts a and b up by single writes, always a first. */
static void *count_up(void *context)
{
	struct bank *bank = context;
	struct client *client = client_create(bank->port);
	char text[24];

	for (long number = 1; is_open(bank); number++) {
		(void)snprintf(text, sizeof(text), "%ld", number);
		bank->wrong += client_put_status(client, "/keys/a", text) != 204;
		bank->wrong += client_put_status(client, "/keys/b", text) != 204;
	}
	client_destroy(client);
	return NULL;
}

TEST_WITH(multi_get_sees_a_constant_total_during_transfers_and_compactions, setup, rest_teardown)
{
	struct rest *rest = *state;
	struct bank bank = {.port = rest->server->port,
			    .transfers_left = 600 / one_in(),
			    .compactions_left = 10};
	pthread_t threads[TELLERS + 1];
	char target[32];

	rest_expect_put(rest, "/keys/a", "0", 1, 201);
	rest_expect_put(rest, "/keys/b", "0", 1, 201);
	for (unsigned i = 0; i < ACCOUNTS; i++) {
		(void)snprintf(target, sizeof(target), "/keys/bank/%u", i);
		rest_expect_put(rest, target, "100", 3, 201);
	}
	for (unsigned i = 0; i <= TELLERS; i++)
		assert_int_equal(pthread_create(&threads[i], NULL,
						i < TELLERS ? make_transfers : count_up, &bank),
				 0);
	for (; is_open(&bank); bank.compactions_left--)
		bank.wrong += client_status(rest->client, "POST", "/compact?full") != 200;
	for (unsigned i = 0; i <= TELLERS; i++)
		assert_int_equal(pthread_join(threads[i], NULL), 0);
	assert_int_equal(bank.wrong, 0);
}
