/* SPDX-License-Identifier: MIT */
/* Promise: a request for a key that another shard owns is proxied there as the client sent it,
 * except for what is between the client and this shard. The reply comes back the same way, and an
 * error says what became of the request. */
/* Tier: tsan */
#include "api/proxy/proxy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

/* The replies of the other store are made up, so tests/contract must not get them. */
static int record_nothing(void **state)
{
	(void)state;
	return unsetenv("EXCHANGES");
}

GROUP(record_nothing, NULL);
EACH(api_fixture_setup, api_fixture_teardown);

enum { MANY_FIELDS = 200 };

/* Stands in for the network: takes the whole request, and has one reply. */
struct network {
	struct ary_upstream upstream;
	unsigned status;
	const char *head; /* lines, each ended by a newline */
	const char *body;
	enum ary_status failure;
	unsigned requests;
	enum ary_method method;
	bool has_body;
	char target[300];
	char fields[3000]; /* lines, as above */
	char sent[3000];
	unsigned destroyed;
	struct ary_api *api;
	const char *next_tokens; /* the store gets these during the next turn */
};

static struct network network;

static struct ary_upstream_request *create(struct ary_upstream *upstream)
{
	struct ary_upstream_request *outgoing = calloc(1, sizeof(*outgoing));

	assert_non_null(outgoing);
	outgoing->upstream = upstream;
	return outgoing;
}

static void destroy(struct ary_upstream_request *outgoing)
{
	network.destroyed++;
	ary_upstream_request_release(outgoing);
	free(outgoing);
}

static void put_lines(const char *lines, struct ary_buf *out)
{
	assert_true(ary_buf_append(out, ary_bytes_of(lines)));
	for (size_t i = 0; i < out->size; i++)
		if (out->data[i] == '\n')
			out->data[i] = '\0';
}

static void reply(struct ary_upstream_request *outgoing)
{
	outgoing->is_done = true;
	if (network.failure != ARY_OK) {
		(void)ary_fail(&outgoing->error, network.failure, "%s: it broke",
			       (const char *)outgoing->url.data);
		return;
	}
	outgoing->status = network.status;
	put_lines(network.head, &outgoing->head);
	assert_true(ary_buf_append(&outgoing->body, ary_bytes_of(network.body)));
}

static void set_tokens(const char *text)
{
	struct ary_tokens *tokens;

	assert_int_equal(ary_tokens_parse(ary_bytes_of(text), &tokens, NULL), ARY_OK);
	ary_api_set_tokens(network.api, tokens);
}

static void carry(struct ary_upstream_request *outgoing)
{
	size_t sent = strlen(network.sent);

	if (network.next_tokens != NULL)
		set_tokens(network.next_tokens);
	network.next_tokens = NULL;
	network.method = outgoing->method;
	network.has_body = outgoing->has_body;
	snprintf(network.target, sizeof(network.target), "%s %s", (const char *)outgoing->url.data,
		 (const char *)outgoing->target.data);
	assert_true(outgoing->fields.size < sizeof(network.fields));
	for (size_t i = 0; i < outgoing->fields.size; i++)
		network.fields[i] =
			(char)(outgoing->fields.data[i] != 0 ? outgoing->fields.data[i] : '\n');
	snprintf(network.sent + sent, sizeof(network.sent) - sent, "%.*s",
		 (int)outgoing->chunk.size, (const char *)outgoing->chunk.data);
	network.requests += outgoing->is_last;
	if (outgoing->is_last)
		reply(outgoing);
	outgoing->wake(outgoing->wake_context);
}

/* Takes a step of a move. Returns its number. */
static unsigned long step(struct api_fixture *fixture, const char *body)
{
	struct api_request request;
	unsigned long number;

	api_request_init(&request, "PUT", "/places");
	api_request_body(&request, ary_bytes_of(body));
	assert_int_equal(api_request_send(fixture, &request), 204);
	number = strtoul(api_request_field(&request, "ETag") + 1, NULL, 10);
	api_request_release(&request);
	return number;
}

/* Moves photos/ to another store. */
static void begin(struct api_fixture *fixture)
{
	unsigned long move =
		step(fixture, "{\"photos/\":{\"state\":\"here\",\"to\":\"http://b:1/kv\"}}");
	char body[200];

	snprintf(body, sizeof(body),
		 "{\"photos/\":{\"state\":\"away\",\"at\":\"http://b:1/kv\","
		 "\"move\":%lu,\"copied\":%lu}}",
		 move, move);
	(void)step(fixture, body);
	network = (struct network){
		.upstream = {create, carry, destroy},
		.api = fixture->api,
		.status = 200,
		.head = "Content-Length: 3\nX-Content-Type-Options: nosniff\n",
		.body = "abc",
	};
	ary_api_set_upstream(fixture->api, &network.upstream);
}

TEST(get_of_another_shards_key_is_proxied_with_its_end_to_end_headers)
{
	struct api_request request;

	begin(*state);
	network.head = "ETag: \"7\"\nContent-Length: 3\nConnection: keep-alive\nDate: now\n"
		       "X-Request-Id: theirs\nAccess-Control-Allow-Origin: *\nX-Empty:\n"
		       "X-Content-Type-Options: nosniff\n";
	api_request_init(&request, "GET", "http://a:2/keys/photos%2f%C3%A4?at=1h");
	api_request_header(&request, "Host", "a:2");
	api_request_header(&request, "Authorization", "Bearer x");
	api_request_header(&request, "Connection", "close");
	api_request_header(&request, "Origin", "http://page");
	api_request_header(&request, "Range", "");
	api_request_header(&request, "X-Request-Id", "mine");
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_int_equal(network.method, ARY_GET);
	assert_string_equal(network.target, "http://b:1/kv /kv/keys/photos%2f%C3%A4?at=1h");
	assert_string_equal(network.fields, "X-Forwarded-Prefix: /kv\nX-Request-Id: mine\n"
					    "Authorization: Bearer x\nRange;\n"
					    "Aryavarth-Passes: 1\nExpect:\n");
	assert_string_equal(api_request_field(&request, "ETag"), "\"7\"");
	assert_string_equal(api_request_field(&request, "X-Empty"), "");
	assert_string_equal(api_request_field(&request, "X-Request-Id"), "mine");
	assert_null(api_request_field(&request, "Connection"));
	assert_null(api_request_field(&request, "Date"));
	assert_null(api_request_field(&request, "Content-Length"));
	assert_null(api_request_field(&request, "Access-Control-Allow-Origin"));
	assert_int_equal(request.call.response.body.size, 3);
	api_request_release(&request);
	assert_int_equal(network.destroyed, 1);
	assert_int_equal(api_put(*state, "/keys/other", "1"), 201);
	assert_int_equal(network.requests, 1);
}

static void move_once(void *context)
{
	if (network.api == NULL)
		begin(context);
}

TEST(get_is_proxied_if_its_key_changes_shard_during_the_disk_read)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	assert_int_equal(api_put(fixture, "/keys/photos/1", "stale"), 201);
	fault_env_set_cold(fixture->faults, true);
	network.api = NULL;
	api_request_init(&request, "GET", "/keys/photos/1");
	request.before_launch = move_once;
	request.before_launch_context = fixture;
	assert_int_equal(api_request_send(fixture, &request), 200);
	assert_int_equal(network.requests, 1);
	assert_int_equal(request.call.response.body.size, 3);
	api_request_release(&request);
}

TEST(proxy_strips_hop_by_hop_headers_in_both_directions)
{
	struct api_request request;

	begin(*state);
	network.body = "";
	network.head = "X-First: 1\nConnection: x-first\nConnection: close , X-Second\n"
		       "X-Second: 2\nX-Third: 3\nProxy-Authenticate: Basic\nAlt-Svc: clear\n";
	api_request_init(&request, "GET", "/keys/photos/1");
	api_request_header(&request, "X-Early", "1");
	api_request_header(&request, "Connection", "x-early,If-Match");
	api_request_header(&request, "Connection", "keep-alive, X-Late");
	api_request_header(&request, "X-Late", "2");
	api_request_header(&request, "X-Later", "3");
	api_request_header(&request, "If-Match", "*");
	api_request_header(&request, "Proxy-Authorization", "Bearer gateway");
	api_request_header(&request, "X-Request-Id", "mine");
	request.call.request.has_body = true;
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_false(network.has_body);
	assert_string_equal(network.fields, "X-Forwarded-Prefix: /kv\nX-Request-Id: mine\n"
					    "X-Later: 3\nIf-Match: *\n"
					    "Aryavarth-Passes: 1\nExpect:\n");
	assert_null(api_request_field(&request, "X-First"));
	assert_null(api_request_field(&request, "X-Second"));
	assert_null(api_request_field(&request, "Proxy-Authenticate"));
	assert_null(api_request_field(&request, "Alt-Svc"));
	assert_string_equal(api_request_field(&request, "X-Third"), "3");
	api_request_release(&request);
}

TEST(proxy_rewrites_location_and_link_headers_to_its_own_path_prefix)
{
	struct api_request request;

	begin(*state);
	network.body = "";
	network.head = "Location: /kv/keys/photos/1\ncontent-location: /kv/keys/kv/1\n"
		       "Link: </kv/keys?next=a>; rel=\"next\"\n"
		       "Vary: origin, X-Forwarded-Prefix\n";
	api_request_init(&request, "GET", "/keys/photos/1");
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_string_equal(api_request_field(&request, "Location"), "/keys/photos/1");
	assert_string_equal(api_request_field(&request, "Content-Location"), "/keys/kv/1");
	assert_null(api_request_field(&request, "Vary"));
	api_request_release(&request);

	api_request_init(&request, "GET", "/keys/photos/1");
	api_request_header(&request, "X-Forwarded-Prefix", "/front");
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_null(strstr(network.fields, "/front"));
	assert_string_equal(api_request_field(&request, "Location"), "/front/keys/photos/1");
	assert_string_equal(api_request_field(&request, "Link"),
			    "</front/keys?next=a>; rel=\"next\"");
	assert_string_equal(api_request_field(&request, "Vary"), "X-Forwarded-Prefix");
	api_request_release(&request);
}

TEST(proxied_head_and_304_keep_their_content_length)
{
	struct api_request request;

	begin(*state);
	network.body = "";
	network.head = "Content-Length: 1073741824\nX-Content-Type-Options: nosniff\n";
	api_request_init(&request, "HEAD", "/keys/photos/1");
	assert_int_equal(api_request_send(*state, &request), 200);
	assert_true(request.call.response.body.size == 1 << 30);
	api_request_release(&request);
	network.status = 304;
	network.head = "Content-Length: 5\n";
	api_request_init(&request, "GET", "/keys/photos/1");
	assert_int_equal(api_request_send(*state, &request), 304);
	assert_int_equal(request.call.response.body.size, 5);
	api_request_release(&request);
}

/* Sends a PUT, which gets problem SLUG. */
static void expect_problem(struct api_fixture *fixture, const char *passes, const char *slug)
{
	struct api_request request;

	api_request_init(&request, "PUT", "/keys/photos/1");
	if (passes != NULL)
		api_request_header(&request, "aryavarth-passes", passes);
	api_request_body(&request, ary_bytes_of("value"));
	(void)api_request_send(fixture, &request);
	api_request_expect_problem(&request, slug);
	api_request_release(&request);
}

TEST(each_upstream_failure_maps_to_its_own_problem_type)
{
	char many[MANY_FIELDS * 5 + 1];

	begin(*state);
	network.failure = ARY_IO;
	expect_problem(*state, NULL, "place-unreachable");
	assert_string_equal(network.sent, "value");
	network.failure = ARY_UNCERTAIN;
	expect_problem(*state, "3", "outcome-unknown");
	network.failure = ARY_SHUTDOWN;
	expect_problem(*state, NULL, "shutting-down");
	network.failure = ARY_OK;
	assert_int_equal(network.requests, 3);
	expect_problem(*state, "4", "place-moves");
	assert_int_equal(network.requests, 3);
	for (int i = 0; i < MANY_FIELDS; i++)
		memcpy(many + i * 5, "A: b\n", 6);
	network.head = many;
	expect_problem(*state, NULL, "outcome-unknown");
	assert_int_equal(api_send(*state, "GET", "/keys/photos/1"), 503);
	assert_int_equal(network.destroyed, network.requests);
}

TEST(prefix_request_is_proxied_to_one_owner_and_gets_409_across_shards)
{
	struct api_request request;

	begin(*state);
	api_request_init(&request, "DELETE", "/keys?prefix=photo");
	assert_int_equal(api_request_send(*state, &request), 409);
	api_request_expect_problem(&request, "lives-elsewhere");
	assert_non_null(memmem(request.call.response.body.data, request.call.response.body.size,
			       "photos/ is owned by http://b:1/kv", 30));
	api_request_release(&request);
	assert_int_equal(network.requests, 0);
	assert_int_equal(api_send(*state, "GET", "/keys?count&prefix=photo"), 409);
	assert_int_equal(api_send(*state, "GET", "/keys?count&prefix=photos/2"), 200);
	assert_int_equal(network.requests, 1);
	assert_int_equal(api_send(*state, "DELETE", "/keys?prefix=photos/2"), 200);
	assert_int_equal(network.requests, 2);
	api_request_init(&request, "POST", "/changes");
	api_request_body(&request, ary_bytes_of("[{\"cmd\":\"Set\",\"key\":\"photos/1\","
						"\"value\":\"1\"}]"));
	assert_int_equal(api_request_send(*state, &request), 200);
	api_request_release(&request);
	assert_int_equal(api_send(*state, "GET", "/changes?prefix=photos/2"), 200);
	assert_int_equal(network.requests, 4);
}

TEST(proxy_gives_503_if_the_shard_is_too_old_for_forwarded_permissions)
{
	struct api_request request;

	begin(*state);
	set_tokens("anyone write - photos/a%2C/\nanyone read - photos/b/\nanyone read - other/\n");
	assert_int_equal(api_send(*state, "GET", "/keys?prefix=photos/b/1"), 200);
	assert_string_equal(network.target, "http://b:1/kv /kv/keys?prefix=photos/b/1");
	network.status = 400;
	network.body = "{\"type\":\"/problems/unknown-parameter\"}";
	api_request_init(&request, "DELETE", "/keys?prefix=photos/");
	assert_int_equal(api_request_send(*state, &request), 503);
	api_request_expect_problem(&request, "place-unreachable");
	api_request_release(&request);
	assert_string_equal(network.target, "http://b:1/kv /kv/keys?limited&prefix=photos/");
	assert_non_null(strstr(network.fields,
			       "\nAryavarth-Permissions: write=photos/a%2C/,read=photos/b/\n"));
	/* So says an owner that does not know ranges. */
	network.body = "{\"type\":\"/problems/bad-request\",\"detail\":"
		       "\"Aryavarth-Permissions must be one list of PERMISSION=PREFIX\"}";
	assert_int_equal(api_send(*state, "DELETE", "/keys?prefix=photos/"), 503);
}

TEST(quota_is_forwarded_only_with_writes_that_it_limits)
{
	begin(*state);
	set_tokens("anyone write - photos/ keys=2\nanyone write - photos/free/\n");
	assert_int_equal(api_send(*state, "PUT", "/keys/photos/free/1"), 200);
	assert_null(strstr(network.fields, "Aryavarth-Permissions"));
	assert_int_equal(api_send(*state, "DELETE", "/keys/photos/1"), 200);
	assert_null(strstr(network.fields, "Aryavarth-Permissions"));
	network.status = 400;
	network.body = "{\"type\":\"/problems/bad-request\",\"detail\":"
		       "\"Aryavarth-Permissions must be one list of PERMISSION=PREFIX\"}";
	assert_int_equal(api_send(*state, "PUT", "/keys/photos/1"), 503);
	assert_string_equal(network.target, "http://b:1/kv /kv/keys/photos/1?limited&");
	assert_non_null(strstr(network.fields, "Permissions: write=,limit=0:2::photos/\n"));
	network.body = "{\"type\":\"/problems/unknown-parameter\"}";
	assert_int_equal(api_send(*state, "PUT", "/keys/photos/1"), 503);
}

/* Its own advice, to use PUT, would overwrite the counter. */
TEST(proxied_increment_or_patch_gets_503_if_the_shard_answers_405)
{
	begin(*state);
	network.status = 405;
	assert_int_equal(api_send(*state, "POST", "/keys/photos/n?incr"), 503);
	assert_int_equal(api_send(*state, "PATCH", "/keys/photos/n?ttl=1"), 503);
	assert_int_equal(network.requests, 2);
}

/* Sends a GET of TARGET with PERMISSIONS, as a proxying store does. Returns the status. */
static unsigned get_with(struct api_fixture *fixture, const char *target, const char *permissions)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, "GET", target);
	api_request_header(&request, "Aryavarth-Permissions", permissions);
	status = api_request_send(fixture, &request);
	api_request_release(&request);
	return status;
}

TEST(shard_enforces_forwarded_permissions_and_refuses_malformed_ones)
{
	assert_int_equal(get_with(*state, "/keys?limited&prefix=a", "read=a/, write=b"), 200);
	assert_int_equal(get_with(*state, "/keys?limited&prefix=c", "read=a/, write=b"), 401);
	assert_int_equal(get_with(*state, "/keys?limited&", "read"), 400);
	assert_int_equal(get_with(*state, "/keys?limited&", "all=a"), 400);
	assert_int_equal(get_with(*state, "/keys?limited&", "read=%"), 400);
	assert_int_equal(api_send(*state, "GET", "/keys?limited&prefix=a"), 400);
}

TEST(path_with_a_dot_segment_gets_400_and_is_not_proxied)
{
	begin(*state);
	assert_int_equal(api_send(*state, "GET", "/keys/photos/a/../b/1"), 400);
	assert_int_equal(api_send(*state, "DELETE", "/keys/photos/a/%2e%2E/b/1"), 400);
	assert_int_equal(api_send(*state, "PUT", "/keys/photos/a/..?lock"), 400);
	assert_int_equal(network.requests, 0);
	assert_int_equal(api_send(*state, "GET", "/keys?prefix=photos/../"), 200);
}

TEST(proxied_read_rechecks_its_permission_when_the_shard_replies)
{
	begin(*state);
	set_tokens("anyone read - photos/\n");
	network.next_tokens = "anyone read - photos/a/\n";
	assert_int_equal(api_send(*state, "GET", "/keys/photos/b/1"), 401);
	network.next_tokens = "anyone read - photos/\n";
	assert_int_equal(api_send(*state, "GET", "/keys/photos/a/1"), 200);
	network.next_tokens = "anyone read - photos/a/\n";
	assert_int_equal(api_send(*state, "GET", "/changes?prefix=photos/"), 503);
}

TEST(write_whose_permission_is_revoked_after_its_headers_is_not_proxied)
{
	struct api_request request;
	struct ary_call *call = &request.call;

	begin(*state);
	set_tokens("anyone write - photos/\n");
	api_request_init(&request, "PUT", "/keys/photos/1");
	assert_int_equal(ary_api_admit(network.api, call), ARY_STEP_GO_ON);
	set_tokens("anyone read - photos/\n");
	assert_int_equal(ary_api_begin(network.api, call), ARY_STEP_RESPOND);
	assert_int_equal(call->response.status, 401);
	api_request_release(&request);
	assert_int_equal(network.requests, 0);
}

TEST(proxied_bulk_upload_gets_outcome_unknown_if_its_permissions_change)
{
	struct ary_bytes rest = ary_bytes_of("{\"cmd\":\"Rm\",\"key\":\"photos/1\"}\n");
	struct api_request request;

	begin(*state);
	set_tokens("anyone write - photos/\n");
	api_request_init(&request, "POST", "/changes");
	request.call.request.has_body = true;
	assert_int_equal(ary_api_admit(network.api, &request.call), ARY_STEP_GO_ON);
	assert_int_equal(ary_api_take(network.api, &request.call, &rest), ARY_STEP_GO_ON);
	assert_true(ary_proxy_is_active(&request.call));
	set_tokens("anyone write - photos/a/\n");
	assert_int_equal(ary_api_begin(network.api, &request.call), ARY_STEP_RESPOND);
	api_request_expect_problem(&request, "outcome-unknown");
	api_request_release(&request);
}

/* ary_api_begin replaces the grant of the call, and the upstream thread reads the old one. */
TEST(proxied_long_poll_keeps_its_original_permissions_allocated_across_a_token_reload)
{
	const struct ary_field field = ary_field_of(ary_bytes_of("Prefer"), ary_bytes_of("wait=5"));
	struct api_request request;
	struct ary_call *call = &request.call;

	begin(*state);
	set_tokens("anyone read - photos/\n");
	api_request_init(&request, "GET", "/keys/photos/a/1");
	call->request.fields = &field;
	call->request.field_count = 1;
	assert_int_equal(ary_api_admit(network.api, call), ARY_STEP_GO_ON);
	set_tokens("anyone read - photos/a/\n");
	assert_int_equal(ary_api_begin(network.api, call), ARY_STEP_PARK);
	const struct ary_upstream_request *outgoing = call->work;

	assert_int_equal(atomic_load(&outgoing->grant->refs), 1);
	assert_true(ary_grant_is_revoked(outgoing->grant));
	api_request_release(&request);
}

TEST(streamed_key_list_is_aborted_if_the_store_becomes_a_shard)
{
	struct api_fixture *fixture = *state;
	struct api_request request;
	struct ary_buf lines = {0};
	struct ary_buf chunk = {0};
	bool is_end = false;

	/* More keys than one page scans. */
	for (unsigned i = 0; i < 9 * ARY_SCAN_KEYS_MAX; i++)
		assert_true(ary_buf_printf(
			&lines, "{\"cmd\":\"Set\",\"key\":\"a%u\",\"value\":\"\"}\n", i));
	api_request_init(&request, "POST", "/changes");
	api_request_body(&request, ary_buf_view(&lines));
	assert_int_equal(api_request_send(fixture, &request), 200);
	api_request_release(&request);
	ary_buf_release(&lines);

	api_request_init(&request, "GET", "/keys");
	api_request_header(&request, "Accept", "text/plain");
	assert_int_equal(api_request_send(fixture, &request), 200);
	const struct ary_body_source *source = &request.call.response.source;
	assert_non_null(source->next);
	begin(fixture);
	assert_false(source->next(source->context, &chunk, &is_end));
	ary_buf_release(&chunk);
	api_request_release(&request);
}

static void ignore(void *context)
{
	(void)context;
}

/* Lists all keys, while the other shard sheds COUNT requests. False: the list breaks off. */
static bool lists_despite_shedding(struct api_fixture *fixture, unsigned count)
{
	struct api_request request;
	const struct ary_body_source *source = &request.call.response.source;
	struct ary_buf chunk = {0};
	bool is_end = false, goes_on = true;
	size_t size = 0;

	api_request_init(&request, "GET", "/keys");
	api_request_header(&request, "Accept", "text/plain");
	assert_int_equal(api_request_send(fixture, &request), 200);
	network.head = "Content-Type: application/problem+json\n";
	for (unsigned i = 0; goes_on && !is_end; i++, size += chunk.size) {
		network.status = i < count ? 503 : 200;
		network.body = i < count ? "{\"type\":\"/problems/overloaded\"}" : "photos/1\n";
		source->prepare(source->context, ignore, NULL);
		goes_on = source->next(source->context, &chunk, &is_end);
	}
	assert_int_equal(size, goes_on ? strlen("photos/1\n") : 0);
	ary_buf_release(&chunk);
	api_request_release(&request);
	return goes_on;
}

TEST(streamed_key_list_retries_a_page_of_an_overloaded_shard_100_times)
{
	begin(*state);
	assert_true(lists_despite_shedding(*state, 100));
	assert_false(lists_despite_shedding(*state, 101));
}
