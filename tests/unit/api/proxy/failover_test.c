/* SPDX-License-Identifier: MIT */
/* Promise: a request goes on to the next address of its shard whenever that is safe, and a write
 * that may have arrived is never sent again. */
/* Tier: asan */
#include "api/proxy/failover.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "api/proxy/addresses.h"
#include "api/proxy/compose.h"
#include "lib/test.h"

#define PROBLEM_HEAD "Content-Type: application/problem+json"
#define PROBLEM(slug) \
	{.status = 503, .head = PROBLEM_HEAD, .body = "{\"type\":\"/problems/" slug "\"}"}

/* What a node does with every request but a ping. All zero: it replies with 200. */
struct node {
	bool is_frozen; /* a ping times out too */
	enum ary_status failure;
	bool is_unsent;
	bool is_late; /* it takes the whole body first */
	unsigned status;
	const char *head; /* one line */
	const char *body;
};

static const struct node dead = {.failure = ARY_IO, .is_unsent = true};
static const struct node foreign = {.status = 401, .head = "Aryavarth-Store-Mismatch: 85"};

static struct network {
	struct ary_upstream transport;
	struct ary_failover *failover;
	struct node nodes[3]; /* a, b and c */
	char tried[20];	      /* the nodes that the last request went to */
	char target[100];
	char fields[300]; /* of the last attempt; lines end with a newline */
	char received[3][20];
	int open; /* attempts that are not destroyed */
	int pings;
	uint64_t attempt_ms; /* how long each attempt takes */
} network;

static uint64_t now_ms;

static uint64_t monotonic_ns(struct ary_env *env)
{
	(void)env;
	return now_ms * 1000000;
}

static struct ary_upstream_request *create(struct ary_upstream *upstream)
{
	struct ary_upstream_request *attempt = calloc(1, sizeof(*attempt));

	assert_non_null(attempt);
	attempt->upstream = upstream;
	network.open++;
	return attempt;
}

static void destroy(struct ary_upstream_request *attempt)
{
	network.open--;
	ary_upstream_request_release(attempt);
	free(attempt);
}

static void reply(struct ary_upstream_request *attempt, const struct node *node)
{
	attempt->is_done = true;
	attempt->is_unsent = node->is_unsent;
	if (node->failure != ARY_OK) {
		(void)ary_fail(&attempt->error, node->failure, "%s: broken",
			       (const char *)attempt->url.data);
		return;
	}
	attempt->status = node->status != 0 ? node->status : 200;
	assert_true(
		ary_buf_printf(&attempt->head, "%s", node->head != NULL ? node->head : "A: b") &&
		ary_buf_append_nul(&attempt->head));
	if (attempt->method != ARY_HEAD && node->body != NULL)
		assert_true(ary_buf_append(&attempt->body, ary_bytes_of(node->body)));
}

/* Returns what NODE does with ATTEMPT. Counts the pings. */
static const struct node *behaviour_of(const struct node *node,
				       const struct ary_upstream_request *attempt)
{
	static const struct node timeout = {.failure = ARY_IO, .is_late = true};
	static const struct node alive = {.status = 404};
	bool is_ping = strstr((const char *)attempt->target.data, "/livez") != NULL;

	network.pings += is_ping;
	if (node->is_frozen)
		return &timeout;
	return is_ping && !node->is_unsent ? &alive : node;
}

static void carry(struct ary_upstream_request *attempt)
{
	char name = strstr((const char *)attempt->url.data, "//")[2];
	const struct node *node = behaviour_of(&network.nodes[name - 'a'], attempt);
	char *received = network.received[name - 'a'];
	bool is_early = !node->is_late && (node->failure != ARY_OK || node->status != 0);

	now_ms += network.attempt_ms;
	if (strchr(network.tried, name) == NULL)
		network.tried[strlen(network.tried)] = name;
	snprintf(network.target, sizeof(network.target), "%s", (const char *)attempt->target.data);
	memset(network.fields, 0, sizeof(network.fields));
	for (size_t i = 0; i < attempt->fields.size; i++)
		network.fields[i] =
			(char)(attempt->fields.data[i] != 0 ? attempt->fields.data[i] : '\n');
	if (!is_early && attempt->chunk.size > 0)
		memcpy(received + strlen(received), attempt->chunk.data, attempt->chunk.size);
	if (is_early || attempt->is_last)
		reply(attempt, node);
	attempt->wake(attempt->wake_context);
}

static int setup(void **state)
{
	static const struct ary_env_ops ops = {.monotonic_ns = monotonic_ns};
	static struct ary_env env = {&ops};

	(void)state;
	network = (struct network){.transport = {create, carry, destroy}};
	network.failover = ary_failover_create(&env, &network.transport);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	assert_int_equal(network.open, 0);
	assert_int_equal(ary_failover_stats(network.failover)->in_flight, 0);
	ary_failover_destroy(network.failover);
	return 0;
}

EACH(setup, teardown);

static struct ary_placement shard(void)
{
	static const char also[] = "https://b/kv\0http://c";

	return (struct ary_placement){.at = ary_bytes_of("http://a"),
				      .also = {(const uint8_t *)also, sizeof(also)},
				      .store = 85};
}

static struct ary_upstream_request *begin(enum ary_method method, struct ary_placement placement)
{
	struct ary_upstream *upstream = ary_failover_upstream(network.failover);
	struct ary_upstream_request *outgoing = upstream->create(upstream);

	assert_true(ary_proxy_address(outgoing, &placement, ary_bytes_of("/keys/k")) &&
		    ary_buf_append(&outgoing->fields, ary_bytes_of("Aryavarth-Passes: 1")) &&
		    ary_buf_append_nul(&outgoing->fields));
	outgoing->method = method;
	memset(network.tried, 0, sizeof(network.tried));
	memset(network.received, 0, sizeof(network.received));
	return outgoing;
}

static void count_wake(void *context)
{
	++*(unsigned *)context;
}

static void submit(struct ary_upstream_request *outgoing, const char *chunk, bool is_last)
{
	static unsigned wakes;

	wakes = 0;
	outgoing->chunk = ary_bytes_of(chunk);
	outgoing->is_last = is_last;
	outgoing->wake = count_wake;
	outgoing->wake_context = &wakes;
	outgoing->upstream->submit(outgoing);
	assert_int_equal(wakes, 1);
}

/* Sends a short request to PLACEMENT. Returns the nodes that it went to. */
static const char *ask_shard(enum ary_method method, struct ary_placement placement)
{
	struct ary_upstream_request *outgoing = begin(method, placement);

	submit(outgoing, "value", true);
	ary_compose_destroy(outgoing);
	return network.tried;
}

static const char *ask(enum ary_method method)
{
	return ask_shard(method, shard());
}

TEST(proxied_write_skips_a_node_that_does_not_answer_a_ping)
{
	network.nodes[0].is_frozen = true;
	assert_string_equal(ask(ARY_PUT), "ab");
	assert_string_equal(network.received[0], "");
	assert_string_equal(network.received[1], "value");
	assert_string_equal(network.target, "/kv/keys/k");
	assert_string_equal(ask(ARY_PUT), "b");

	now_ms += ARY_ADDRESSES_SILENCE_MS;
	network.nodes[1].is_frozen = network.nodes[2].is_frozen = true;
	assert_string_equal(ask(ARY_DELETE), "bca");
	assert_string_equal(network.target, "/livez");
	assert_string_equal(network.fields, "Expect:\n");
	assert_int_equal(ary_failover_stats(network.failover)->requests[ARY_FAILOVER_FAILED], 1);
}

/* Sends a request of CALL to a shard with the new ID STORE, so that all its nodes are silent. */
static enum ary_status ask_for(const struct ary_call *call, enum ary_method method, uint64_t store)
{
	struct ary_placement placement = shard();

	placement.store = store;
	struct ary_upstream_request *outgoing = begin(method, placement);
	outgoing->call = call;
	submit(outgoing, "value", true);
	enum ary_status status = outgoing->error.status;
	assert_true(outgoing->is_done);
	ary_compose_destroy(outgoing);
	return status;
}

TEST(slow_failover_cancels_the_write_of_a_disconnected_client)
{
	static struct ary_call call;
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	call.client_fd = ends[1];
	network.nodes[0].is_frozen = true;
	network.attempt_ms = ARY_FAILOVER_PING_MS;
	assert_int_equal(ask_for(&call, ARY_PUT, 1), ARY_OK);
	assert_string_equal(network.received[1], "value");

	close(ends[0]);
	assert_int_equal(ask_for(&call, ARY_PUT, 2), ARY_IO);
	assert_string_equal(network.tried, "a");
	assert_int_equal(ask_for(&call, ARY_GET, 3), ARY_OK);
	network.nodes[0].is_frozen = false;
	assert_int_equal(ask_for(&call, ARY_PUT, 4), ARY_IO);
	assert_string_equal(network.received[0], "");
	assert_int_equal(ary_failover_stats(network.failover)->requests[ARY_FAILOVER_CANCELLED], 2);

	/* The client may only have half-closed, so a quick failover still serves it. */
	network.nodes[0] = dead;
	network.attempt_ms = 1;
	assert_int_equal(ask_for(&call, ARY_PUT, 5), ARY_OK);
	assert_string_equal(network.received[1], "value");
	close(ends[1]);
}

TEST(proxy_pings_before_a_write_only_if_the_shard_has_several_nodes_and_was_long_silent)
{
	ask_shard(ARY_PUT, (struct ary_placement){.at = ary_bytes_of("http://c")});
	ask(ARY_GET);
	for (int i = 0; i < 3; i++) {
		now_ms += ARY_ADDRESSES_SILENCE_MS - 1;
		ask(ARY_PUT);
	}
	assert_int_equal(network.pings, 0);
	now_ms += ARY_ADDRESSES_SILENCE_MS;
	assert_string_equal(ask(ARY_PUT), "a");
	assert_string_equal(ask(ARY_PUT), "a");
	assert_int_equal(network.pings, 1);
}

TEST(unresponsive_node_is_tried_after_nodes_that_answered_no_leader)
{
	network.nodes[0].is_frozen = true;
	network.nodes[1] = network.nodes[2] = (struct node)PROBLEM("no-leader");
	assert_string_equal(ask(ARY_PUT), "abc");
	assert_string_equal(ask(ARY_PUT), "bca");
	assert_string_equal(network.received[0], "");
}

static const struct node forgetful = {.status = 410, .head = PROBLEM_HEAD, .body = "first"};

TEST(read_goes_on_after_a_node_that_lacks_the_history)
{
	struct ary_placement placement = shard();

	network.nodes[0] = forgetful;
	network.nodes[1] = dead;
	assert_string_equal(ask_shard(ARY_HEAD, placement), "abc");
	assert_string_equal(ask_shard(ARY_GET, placement), "c");
	placement.store++;
	assert_string_equal(ask_shard(ARY_PUT, placement), "a");
	network.nodes[0].head = "Content-Type: text/html";
	assert_string_equal(ask_shard(ARY_GET, placement), "a");
}

TEST(first_410_is_the_reply_if_no_node_has_the_history)
{
	const struct node others[] = {
		{.status = 410, .head = PROBLEM_HEAD, .body = "later"},
		PROBLEM("no-leader"),
		dead,
	};
	struct ary_placement placement = shard();

	network.nodes[0] = forgetful;
	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		network.nodes[1] = network.nodes[2] = others[i];
		placement.store++;
		struct ary_upstream_request *outgoing = begin(ARY_GET, placement);
		submit(outgoing, "", true);
		assert_string_equal(network.tried, "abc");
		assert_int_equal(outgoing->error.status, ARY_OK);
		assert_int_equal(outgoing->status, 410);
		assert_true(ary_bytes_equal(ary_buf_view(&outgoing->body), ary_bytes_of("first")));
		assert_string_equal((const char *)outgoing->url.data, "http://a");
		ary_compose_destroy(outgoing);
	}
	assert_int_equal(ary_failover_stats(network.failover)->requests[ARY_FAILOVER_FAILED], 0);
}

TEST(write_fails_over_only_if_it_had_no_effect)
{
	/* clang-format off */
	const struct {
		struct node first;
		const char *read, *write, *next_write; /* the nodes that each request goes to */
	} rows[] = {
		{dead, "ab", "ab", "b"},
		{foreign, "ab", "ab", "b"},
		{PROBLEM("no-leader"), "ab", "ab", "b"},
		{PROBLEM("starting"), "ab", "ab", "b"},
		{PROBLEM("shutting-down"), "ab", "ab", "b"},
		{PROBLEM("place-unknown"), "ab", "ab", "b"},
		{PROBLEM("read-only"), "ab", "ab", "b"},
		{PROBLEM("too-many-connections"), "ab", "ab", "b"},
		{{.failure = ARY_IO}, "ab", "a", "b"},
		{{.failure = ARY_UNCERTAIN}, "ab", "a", "b"},
		{{.status = 502}, "ab", "a", "b"},
		{{.status = 503, .body = "{\"type\":\"/problems/no-leader\"}"}, "ab", "a", "b"},
		{PROBLEM("no-leader\",\"deleted\":\""), "a", "a", "b"},
		{PROBLEM("no-leader\",\"line\":\""), "a", "a", "b"},
		{PROBLEM("out-of-memory"), "ab", "a", "a"},
		{PROBLEM("place-moves"), "a", "a", "a"},
		{PROBLEM("place-unreachable"), "a", "a", "a"},
		{PROBLEM("of-a-later-version"), "a", "a", "a"},
		{{.status = 503, .head = PROBLEM_HEAD, .body = "{"}, "a", "a", "a"},
		{{.status = 500}, "a", "a", "a"},
		{{.status = 401}, "a", "a", "a"},
		{{.failure = ARY_CANCELLED, .is_unsent = true}, "a", "a", "a"},
		{{.failure = ARY_SHUTDOWN, .is_unsent = true}, "a", "a", "a"},
	};
	/* clang-format on */
	struct ary_placement placement = shard();

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		network.nodes[0] = rows[i].first;
		/* What is known about the addresses of one shard does not apply to another. */
		placement.store++;
		assert_string_equal(ask_shard(ARY_GET, placement), rows[i].read);
		placement.store++;
		assert_string_equal(ask_shard(ARY_POST, placement), rows[i].write);
		assert_string_equal(ask_shard(ARY_POST, placement), rows[i].next_write);
	}
}

TEST(multi_get_by_post_fails_over_with_its_body_after_a_lost_response)
{
	struct ary_upstream_request *outgoing = begin(ARY_POST, shard());

	network.nodes[0] = (struct node){.failure = ARY_IO};
	outgoing->is_read_post = true;
	submit(outgoing, "[]", true);
	assert_string_equal(network.tried, "ab");
	assert_int_equal(outgoing->error.status, ARY_OK);
	ary_compose_destroy(outgoing);
}

TEST(head_fails_over_although_the_error_has_no_body)
{
	network.nodes[0] = (struct node)PROBLEM("no-leader");
	assert_string_equal(ask(ARY_HEAD), "ab");
}

TEST(each_attempt_sends_the_shard_id_and_the_url_path_prefix_of_its_address)
{
	struct ary_placement nameless = {.at = ary_bytes_of("http://c")};

	network.nodes[0] = dead;
	assert_string_equal(ask(ARY_PUT), "ab");
	assert_string_equal(network.received[1], "value");
	assert_string_equal(network.target, "/kv/keys/k");
	assert_string_equal(network.fields,
			    "X-Forwarded-Prefix: /kv\nAryavarth-Passes: 1\n"
			    "Aryavarth-Store: 85\nAryavarth-Store-Passes: 1\nExpect:\n");
	assert_string_equal(ask_shard(ARY_PUT, nameless), "c");
	assert_string_equal(network.target, "/keys/k");
	assert_string_equal(network.fields, "Aryavarth-Passes: 1\nExpect:\n");
}

TEST(last_working_address_is_tried_first_whatever_the_placement_map_order)
{
	static const char also[] = "http://a\0http://c";
	struct ary_placement reordered = {.at = ary_bytes_of("https://b/kv"),
					  .also = {(const uint8_t *)also, sizeof(also)},
					  .store = 85};

	network.nodes[0] = network.nodes[1] = dead;
	assert_string_equal(ask(ARY_GET), "abc");
	network.nodes[0] = network.nodes[1] = (struct node){0};
	assert_string_equal(ask_shard(ARY_GET, reordered), "c");
	network.nodes[2] = dead;
	assert_string_equal(ask_shard(ARY_GET, reordered), "ca");
}

TEST(streamed_body_fails_over_only_while_it_can_be_resent)
{
	struct ary_upstream_request *outgoing = begin(ARY_PUT, shard());

	network.nodes[0] = dead;
	network.nodes[1] = (struct node)PROBLEM("no-leader");
	network.nodes[1].is_late = true;
	submit(outgoing, "one ", false);
	assert_false(outgoing->is_done);
	assert_non_null(strstr(network.fields, "\nExpect: 100-continue\n"));
	submit(outgoing, "two", true);
	assert_string_equal(network.tried, "ab");
	assert_string_equal(network.received[1], "one two");
	assert_int_equal(outgoing->status, 503);
	ary_compose_destroy(outgoing);
	assert_string_equal(ask(ARY_PUT), "c");
}

/* Sends a write, which must fail with KIND and DETAIL. */
static void expect_failure(enum ary_problem_kind kind, const char *detail)
{
	struct ary_upstream_request *outgoing = begin(ARY_PUT, shard());
	const char *text;

	submit(outgoing, "value", true);
	assert_true(outgoing->is_done);
	assert_int_equal(outgoing->error.status, ARY_IO);
	assert_int_equal(ary_failover_explain(outgoing, &text), kind);
	assert_string_equal(text, detail);
	assert_string_equal(outgoing->error.text, detail);
	ary_compose_destroy(outgoing);
}

TEST(error_after_all_addresses_fail_lists_each_with_its_reason)
{
	for (size_t i = 0; i < 3; i++)
		network.nodes[i] = (struct node)PROBLEM("no-leader");
	expect_failure(ARY_PROBLEM_NO_LEADER,
		       "http://a: no-leader; https://b/kv: no-leader; http://c: no-leader");
	network.nodes[0] = dead;
	network.nodes[1] = foreign;
	expect_failure(
		ARY_PROBLEM_SHARD_UNREACHABLE,
		"http://a: broken; https://b/kv: another store answers; http://c: no-leader");
}

TEST(failover_stats_count_each_request_under_exactly_one_outcome)
{
	const struct ary_failover_stats *stats = ary_failover_stats(network.failover);
	struct ary_upstream_request *outgoing = begin(ARY_PUT, shard());
	uint64_t timed = 0;

	network.nodes[0] = dead;
	submit(outgoing, "the client leaves", false);
	assert_int_equal(stats->in_flight, 1);
	ary_compose_destroy(outgoing);
	assert_string_equal(ask(ARY_GET), "b");
	network.nodes[1] = (struct node){.failure = ARY_UNCERTAIN};
	assert_string_equal(ask(ARY_PUT), "b");
	network.nodes[1] = network.nodes[2] = dead;
	assert_string_equal(ask(ARY_PUT), "cab");
	for (size_t i = 0; i < ARY_FAILOVER_OUTCOME_COUNT; i++)
		assert_int_equal(stats->requests[i], 1);
	assert_int_equal(stats->failovers, 3);
	for (size_t i = 0; i <= ARY_HISTOGRAM_BOUNDS; i++)
		timed += stats->durations.counts[i];
	assert_int_equal(timed, 3);
}

TEST(address_failure_reports_are_rate_limited_and_the_oldest_entry_is_evicted)
{
	struct ary_addresses *addresses = ary_addresses_create();

	assert_true(ary_addresses_note_failure(addresses, 0, "http://a", true, 0));
	assert_true(ary_addresses_note_failure(addresses, 0, "http://b", true, 0));
	assert_false(ary_addresses_note_failure(addresses, 0, "http://b", true,
						ARY_ADDRESSES_REPORT_MS - 1));
	assert_true(ary_addresses_note_failure(addresses, 0, "http://b", true,
					       ARY_ADDRESSES_REPORT_MS));
	for (uint64_t store = 1; store < ARY_ADDRESSES_MAX; store++)
		ary_addresses_note_success(addresses, store, "http://a", 0);
	assert_false(ary_addresses_note_failure(addresses, 0, "http://b", true, 1));
	assert_true(ary_addresses_note_failure(addresses, 0, "http://a", true, 1));
	ary_addresses_destroy(addresses);
}
