/* SPDX-License-Identifier: MIT */
/* Promise: of many clients that acquire a lock, one succeeds, and the others get the holder's text.
 * No client releases another's lock by mistake. The locked key does not change. */
/* Tier: tsan */
#include <stdio.h>
#include <string.h>

#include "api/message/context.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

enum { BODY_BYTES = 400 };

/* Sends METHOD TARGET with BODY (NULL: none). REPLY gets the body of the response. */
static unsigned ask(struct api_fixture *fixture, const char *method, const char *target,
		    const char *body, char reply[BODY_BYTES])
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, method, target);
	if (body != NULL)
		api_request_body(&request, ary_bytes_of(body));
	status = api_request_send(fixture, &request);
	(void)snprintf(reply, BODY_BYTES, "%.*s", (int)request.call.response.body.size,
		       (const char *)request.call.response.body.data);
	api_request_release(&request);
	return status;
}

static void expect(struct api_fixture *fixture, const char *line, const char *body, unsigned status,
		   const char *part)
{
	char method[8], reply[BODY_BYTES];
	const char *space = strchr(line, ' ');

	(void)snprintf(method, sizeof(method), "%.*s", (int)(space - line), line);
	unsigned got = ask(fixture, method, space + 1, body, reply);
	if (got != status || strstr(reply, part) == NULL)
		fail_msg("%s: %u %s", line, got, reply);
}

TEST(held_lock_gives_others_423_with_the_holder)
{
	expect(*state, "PUT /keys/a?lock", "me", 200, "{\"key\":\"a.lock\",");
	expect(*state, "PUT /keys/a?lock", "you", 423, "me");
	expect(*state, "PUT /keys/a.lock?lock=1", "you", 423, "me");
	expect(*state, "PUT /keys-b64/YQ?lock", "you", 423, "me");
	expect(*state, "GET /keys/a.lock", NULL, 200, "me");
	expect(*state, "DELETE /keys/a?lock", "you", 423, "me");
	expect(*state, "DELETE /keys/a?lock", "me", 200, "{\"deleted\":1}");
	/* An earlier try may have done it. */
	expect(*state, "DELETE /keys/a?lock", "me", 200, "{\"deleted\":0}");
	expect(*state, "PUT /keys/a?lock", "you", 200, "\"size\":3");
	expect(*state, "DELETE /keys/a?lock", NULL, 200, "{\"deleted\":1}");
	expect(*state, "PUT /keys/a?lock", NULL, 200, "\"size\":0");
	expect(*state, "PUT /keys/a?lock", NULL, 423, "");
}

TEST(locking_does_not_change_the_locked_key)
{
	expect(*state, "PUT /keys/a", "value", 201, "");
	expect(*state, "PUT /keys/a?lock", "me", 200, "");
	expect(*state, "PUT /keys/a?ID=me", "new", 204, "");
	expect(*state, "DELETE /keys/a?lock", NULL, 200, "");
	expect(*state, "DELETE /keys/a?lock", NULL, 200, "");
	expect(*state, "GET /keys/a", NULL, 200, "new");
	expect(*state, "PUT /keys/b?lock=0", "value", 201, "");
	expect(*state, "GET /keys/b", NULL, 200, "value");
}

/* Terraform may have written the other members anew. */
TEST(release_identifies_the_holder_by_its_id)
{
	expect(*state, "PUT /keys/a?lock", "{\"ID\":\"1\",\"Who\":\"x\"}", 200, "");
	expect(*state, "DELETE /keys/a?lock", "{\"ID\":\"2\",\"Who\":\"x\"}", 423, "\"ID\":\"1\"");
	expect(*state, "DELETE /keys/a?lock", "{\"Who\":\"x\"}", 423, "\"ID\":\"1\"");
	expect(*state, "DELETE /keys/a?lock", "{\"ID\":\"1\"", 423, "\"ID\":\"1\"");
	expect(*state, "DELETE /keys/a?lock", "{\"ID\":\"1\"}", 200, "{\"deleted\":1}");
}

TEST(another_client_can_acquire_a_lock_after_its_ttl)
{
	struct api_fixture *fixture = *state;
	uint64_t now_ms = ary_wall_ms(ary_env_posix());

	fault_env_set_wall_ms(fixture->faults, now_ms);
	expect(fixture, "PUT /keys/a?lock&ttl=60&durability=always", "me", 200, "\"expires\":");
	expect(fixture, "PUT /keys/a?lock&ttl=60", "you", 423, "me");
	fault_env_set_wall_ms(fixture->faults, now_ms + 61000);
	expect(fixture, "PUT /keys/a?lock&ttl=60", "you", 200, "");
	expect(fixture, "DELETE /keys/a?lock", "me", 423, "you");
}

TEST(holder_with_the_same_id_may_acquire_again)
{
	struct api_fixture *fixture = *state;
	uint64_t now_ms = ary_wall_ms(ary_env_posix());

	fault_env_set_wall_ms(fixture->faults, now_ms);
	expect(fixture, "PUT /keys/a?lock&ttl=60", "{\"ID\":\"1\"}", 200, "");
	fault_env_set_wall_ms(fixture->faults, now_ms + 50000);
	expect(fixture, "PUT /keys/a?lock&ttl=60", "{\"Who\":\"x\",\"ID\":\"1\"}", 200, "a.lock");
	fault_env_set_wall_ms(fixture->faults, now_ms + 70000);
	expect(fixture, "PUT /keys/a?lock", "{\"ID\":\"2\"}", 423, "\"ID\":\"1\"");
	expect(fixture, "PUT /keys/b?lock", "me", 200, "");
	expect(fixture, "PUT /keys/b?lock", "me", 423, "me");
	expect(fixture, "PUT /keys/c?lock", "{\"ID\":\"\"}", 200, "");
	expect(fixture, "PUT /keys/c?lock", "{\"ID\":\"\"}", 423, "");
}

TEST(only_the_holder_renews_a_lock)
{
	struct api_fixture *fixture = *state;
	uint64_t now_ms = ary_wall_ms(ary_env_posix());

	fault_env_set_wall_ms(fixture->faults, now_ms);
	expect(fixture, "PUT /keys/a?lock&renew&ttl=60", "me", 409, "lock-lost");
	expect(fixture, "PUT /keys/a?lock&renew=0&ttl=60", "me", 200, "");
	expect(fixture, "PUT /keys/a?lock&renew&ttl=600", "you", 423, "me");
	expect(fixture, "PUT /keys/a?lock&renew&ttl=600", NULL, 423, "me");
	expect(fixture, "PUT /keys/a?lock&renew", "me", 400, "needs ttl");
	expect(fixture, "PUT /keys/a?renew&ttl=600", "me", 400, "only for a lock");
	expect(fixture, "DELETE /keys/a?lock&renew", "me", 400, "unknown-parameter");
	expect(fixture, "PUT /keys/a?lock&renew&ttl=600", "me", 200, "\"aryavarth-lock\"");
	fault_env_set_wall_ms(fixture->faults, now_ms + 590000);
	expect(fixture, "PUT /keys/a?lock", "you", 423, "me");
	fault_env_set_wall_ms(fixture->faults, now_ms + 601000);
	expect(fixture, "PUT /keys/a?lock&renew&ttl=600", "me", 409, "lock-lost");
	expect(fixture, "GET /keys", NULL, 200, "{\"keys\":[],");
}

TEST(invalid_lock_request_gets_400)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	expect(fixture, "PUT /keys/a?lock=maybe", "me", 400, "invalid-parameter");
	expect(fixture, "PUT /keys/a?lock&lock", "me", 400, "repeated-parameter");
	expect(fixture, "DELETE /keys/a?lock=maybe", NULL, 400, "invalid-parameter");
	expect(fixture, "GET /keys/a?lock", NULL, 400, "unknown-parameter");
	expect(fixture, "DELETE /keys/a", "me", 400, "unexpected-body");
	expect(fixture, "DELETE /keys/a?lock=0", "me", 400, "unexpected-body");
	api_request_init(&request, "DELETE", "/keys/a?lock");
	api_request_header(&request, "If-Match", "\"1\"");
	assert_int_equal(api_request_send(fixture, &request), 400);
	api_request_expect_problem(&request, "bad-condition");
	api_request_release(&request);
	expect(fixture, "GET /keys", NULL, 200, "{\"keys\":[],");
}

TEST(release_with_an_oversized_body_gets_413)
{
	static uint8_t text[64 * 1024 + 1];
	struct api_request request;

	api_request_init(&request, "DELETE", "/keys/a?lock");
	api_request_body(&request, (struct ary_bytes){text, sizeof(text)});
	assert_int_equal(api_request_send(*state, &request), 413);
	api_request_expect_problem(&request, "value-too-large");
	api_request_release(&request);
}

/* ---- The mark ---- */

static bool is_marked(struct api_fixture *fixture, const char *target)
{
	struct api_request request;

	api_request_init(&request, "GET", target);
	assert_int_equal(api_request_send(fixture, &request), 200);
	bool has_mark = api_request_field(&request, "Aryavarth-Meta-aryavarth-lock") != NULL;
	api_request_release(&request);
	return has_mark;
}

/* Sends a PUT to TARGET with the header NAME. */
static unsigned put_with(struct api_fixture *fixture, const char *target, const char *name,
			 const char *value)
{
	struct api_request request;

	api_request_init(&request, "PUT", target);
	api_request_header(&request, name, value);
	api_request_body(&request, ary_bytes_of("me"));
	unsigned status = api_request_send(fixture, &request);
	api_request_release(&request);
	return status;
}

TEST(lock_overwritten_by_a_plain_put_stays_a_lock_until_it_is_released)
{
	char etag[32];

	expect(*state, "PUT /keys/a?lock", "me", 200, "\"meta\":{\"aryavarth-lock\":\"1\"}");
	expect(*state, "PUT /keys/a.lock", "me", 204, "");
	assert_true(is_marked(*state, "/keys/a.lock"));
	(void)snprintf(etag, sizeof(etag), "\"%llu\"",
		       (unsigned long long)ary_store_seq_of(((struct api_fixture *)*state)->store,
							    ary_bytes_of("a.lock")));
	assert_int_equal(put_with(*state, "/keys/a.lock", "If-Match", etag), 204);
	assert_int_equal(put_with(*state, "/keys/a.lock", "If-Match", etag), 412);
	assert_int_equal(put_with(*state, "/keys/a.lock", "If-None-Match", "*"), 412);
	assert_true(is_marked(*state, "/keys/a.lock"));
	/* A client may send back the metadata that it has read. */
	assert_int_equal(put_with(*state, "/keys/a.lock", "Aryavarth-Meta-Aryavarth-Lock", "1"),
			 204);
	expect(*state, "DELETE /keys/a?lock", "me", 200, "{\"deleted\":1}");
	assert_int_equal(put_with(*state, "/keys/a.lock", "If-Match", "*"), 412);
	expect(*state, "PUT /keys/a.lock", "a file", 201, "");
	expect(*state, "PUT /keys/a.lock", "a file", 204, "");
	assert_false(is_marked(*state, "/keys/a.lock"));
}

TEST(lock_request_gets_431_if_its_metadata_leaves_no_room_for_the_lock_flag)
{
	struct api_fixture *fixture = *state;
	static char text[4080];

	memset(text, 'x', sizeof(text) - 1);
	fixture->api->options.header_bytes_max = 8192;
	assert_int_equal(put_with(fixture, "/keys/a", "Aryavarth-Meta-A", text), 201);
	assert_int_equal(put_with(fixture, "/keys/a?lock", "Aryavarth-Meta-A", text), 431);
	expect(fixture, "GET /keys/a.lock", NULL, 404, "");
}

TEST(lock_renewal_keeps_the_holder_text_and_metadata)
{
	expect(*state, "PUT /keys/a?lock", "{\"ID\":\"1\",\"Who\":\"x\"}", 200, "");
	expect(*state, "PUT /keys/a?lock&renew&ttl=1h", "{\"ID\":\"1\"}", 200, "\"size\":20");
	expect(*state, "GET /keys/a.lock", NULL, 200, "{\"ID\":\"1\",\"Who\":\"x\"}");
	/* An unmarked lock gets the mark. */
	assert_int_equal(put_with(*state, "/keys/b.lock", "Aryavarth-Meta-Host", "h"), 201);
	expect(*state, "PUT /keys/b?lock&renew&ttl=1h", "me", 200,
	       "{\"aryavarth-lock\":\"1\",\"host\":\"h\"}");
}

TEST(lock_release_gets_409_if_the_key_holds_an_ordinary_value)
{
	expect(*state, "PUT /keys/Gemfile.lock", "pinned", 201, "");
	expect(*state, "DELETE /keys/Gemfile?lock", NULL, 409, "plain DELETE");
	expect(*state, "DELETE /keys/Gemfile.lock?lock", NULL, 409, "not-a-lock");
	expect(*state, "DELETE /keys/Gemfile?lock", "me", 409, "not-a-lock");
	expect(*state, "GET /keys/Gemfile.lock", NULL, 200, "pinned");
	expect(*state, "PUT /keys/flake.lock", "{\"ID\":7,\"nodes\":{}}", 201, "");
	expect(*state, "DELETE /keys/flake?lock", NULL, 409, "not-a-lock");
	expect(*state, "DELETE /keys/Gemfile.lock", NULL, 204, "");
}

/* A plain PUT stores what earlier versions stored for a lock. */
TEST(lock_written_by_a_plain_put_can_be_released)
{
	expect(*state, "PUT /keys/a.lock", "me", 201, "");
	expect(*state, "DELETE /keys/a?lock", "me", 200, "{\"deleted\":1}");
	expect(*state, "PUT /keys/a.lock?ttl=1h", "me", 201, "");
	expect(*state, "DELETE /keys/a?lock", "you", 423, "me");
	expect(*state, "DELETE /keys/a?lock", NULL, 200, "{\"deleted\":1}");
	expect(*state, "PUT /keys/a.lock", "{\"ID\":\"1\"}", 201, "");
	expect(*state, "DELETE /keys/a?lock", "{\"ID\":\"2\"}", 423, "\"1\"");
	expect(*state, "DELETE /keys/a?lock", NULL, 200, "{\"deleted\":1}");
}

/* ---- Others at the same time ---- */

struct rival {
	struct api_fixture *fixture;
	const char *method;
	const char *body;
	unsigned left;
};

static void interfere(void *context)
{
	struct rival *rival = context;
	char reply[BODY_BYTES];

	if (rival->left == 0)
		return;
	rival->left--;
	assert_int_equal(ask(rival->fixture, rival->method, "/keys/a?lock", rival->body, reply),
			 200);
}

static unsigned race(struct rival *rival, const char *method, const char *target, const char *body)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, method, target);
	api_request_body(&request, ary_bytes_of(body));
	request.before_launch = interfere;
	request.before_launch_context = rival;
	status = api_request_send(rival->fixture, &request);
	api_request_release(&request);
	return status;
}

TEST(racing_acquire_gets_423_and_racing_release_gets_200)
{
	struct rival rival = {.fixture = *state, .method = "PUT", .body = "rival", .left = 1};

	assert_int_equal(race(&rival, "PUT", "/keys/a?lock", "me"), 423);
	expect(*state, "GET /keys/a.lock", NULL, 200, "rival");
	/* It is given back while its holder gives it back, too. */
	rival = (struct rival){.fixture = *state, .method = "DELETE", .body = "rival", .left = 1};
	assert_int_equal(race(&rival, "DELETE", "/keys/a?lock", "rival"), 200);
	expect(*state, "GET /keys/a.lock", NULL, 404, "");
}

TEST(renewal_that_races_with_a_release_gets_409_and_leaves_no_lock)
{
	struct rival rival = {.fixture = *state, .method = "DELETE", .left = 1};

	expect(*state, "PUT /keys/a?lock", "me", 200, "");
	assert_int_equal(race(&rival, "PUT", "/keys/a?lock&renew&ttl=60", "me"), 409);
	expect(*state, "GET /keys/a.lock", NULL, 404, "");
}

TEST(put_to_a_dot_lock_key_stores_a_lock_only_if_it_replaces_a_lock_at_commit_time)
{
	struct rival rival = {.fixture = *state, .method = "PUT", .body = "rival", .left = 1};

	assert_int_equal(race(&rival, "PUT", "/keys/a.lock", "me"), 204);
	assert_true(is_marked(*state, "/keys/a.lock"));
	rival = (struct rival){.fixture = *state, .method = "DELETE", .left = 1};
	assert_int_equal(race(&rival, "PUT", "/keys/a.lock", "a file"), 201);
	assert_false(is_marked(*state, "/keys/a.lock"));
}

static void write_the_file(void *context)
{
	assert_in_range(api_put(context, "/keys/Gemfile.lock", "theirs"), 201, 204);
}

TEST(plain_put_to_a_key_that_ends_in_dot_lock_succeeds_despite_racing_writes)
{
	struct api_request request;

	api_request_init(&request, "PUT", "/keys/Gemfile.lock");
	api_request_body(&request, ary_bytes_of("mine"));
	request.before_launch = write_the_file;
	request.before_launch_context = *state;
	assert_int_equal(api_request_send(*state, &request), 204);
	api_request_release(&request);
	expect(*state, "GET /keys/Gemfile.lock", NULL, 200, "mine");
}
