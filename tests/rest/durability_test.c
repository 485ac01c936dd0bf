/* SPDX-License-Identifier: MIT */
/* Promise: on a server that does not sync by default, a write that requests more durability is
 * synced before its response. The response reports the durability. */
/* Tier: tsan_soak */
#include <stdlib.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/test.h"

static int setup(void **state)
{
	static const char *const options[] = {"--durability", "never", NULL};

	*state = rest_start(options);
	return 0;
}

GROUP(setup, rest_teardown);

static unsigned long long syncs(struct rest *rest)
{
	struct client_reply reply;

	assert_int_equal(client_ask(rest->client, "GET", "/stats", NULL, &reply), 200);
	const char *stat_text = strstr((const char *)reply.body, "\"syncs\":");
	assert_non_null(stat_text);
	unsigned long long count = strtoull(stat_text + strlen("\"syncs\":"), NULL, 10);
	client_reply_release(&reply);
	return count;
}

static void expect(struct rest *rest, const char *method, const char *target, const char *header,
		   const char *got)
{
	char found[CLIENT_HEADER_BYTES];
	struct client_reply reply;

	if (strcmp(method, "PUT") == 0)
		client_put(rest->client, target, "value", 5, header, &reply);
	else
		client_ask(rest->client, method, target, header, &reply);
	assert_int_equal(reply.status, 204);
	assert_int_equal(client_header(&reply, "Aryavarth-Durability", found) != NULL, got != NULL);
	if (got != NULL)
		assert_string_equal(found, got);
	client_reply_release(&reply);
}

TEST(write_with_durability_always_is_synced)
{
	struct rest *rest = *state;

	rest_expect_put(rest, "/keys/k", "first", 5, 201);
	unsigned long long before = syncs(rest);
	expect(rest, "PUT", "/keys/k", NULL, NULL);
	expect(rest, "PUT", "/keys/k?durability=never", NULL, "never");
	assert_int_equal(syncs(rest), before);
	expect(rest, "PUT", "/keys/k?durability=always", NULL, "always");
	assert_int_equal(syncs(rest), before + 1);
	expect(rest, "PUT", "/keys/k", "Aryavarth-Durability: always", "always");
	assert_int_equal(syncs(rest), before + 2);
	expect(rest, "DELETE", "/keys/k?durability=always", NULL, "always");
	assert_int_equal(syncs(rest), before + 3);
}

static void expect_changes(struct rest *rest, const char *target, const char *body, const char *got)
{
	const struct client_request request = {.method = "POST",
					       .target = target,
					       .body = body,
					       .body_size = strlen(body),
					       .has_body = true};
	char found[CLIENT_HEADER_BYTES];
	struct client_reply reply;

	assert_int_equal(client_send(rest->client, &request, &reply), 200);
	assert_int_equal(client_header(&reply, "Aryavarth-Durability", found) != NULL, got != NULL);
	if (got != NULL)
		assert_string_equal(found, got);
	client_reply_release(&reply);
}

/* Without a write there is nothing to be durable. */
TEST(posted_changes_report_their_effective_durability)
{
	static const char *const bodies[] = {
		"{\"cmd\":\"Set\",\"key\":\"c\",\"value\":\"1\"}\n",
		"[{\"cmd\":\"Set\",\"key\":\"c\",\"value\":\"1\"}]",
	};
	static const char *const empty[] = {"\n", "[]"};
	static const char *const options[] = {"--durability", "always", NULL};
	struct rest *rest = *state;
	struct rest *strict = rest_start(options);

	for (int i = 0; i < 2; i++) {
		expect_changes(rest, "/changes", bodies[i], NULL);
		expect_changes(rest, "/changes?durability=never", bodies[i], "never");
		expect_changes(rest, "/changes?durability=always", bodies[i], "always");
		expect_changes(rest, "/changes?durability=always", empty[i], NULL);
		expect_changes(strict, "/changes?durability=never", bodies[i], "always");
	}
	rest_end(strict);
}
