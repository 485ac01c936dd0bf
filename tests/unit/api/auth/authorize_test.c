/* SPDX-License-Identifier: MIT */
/* Promise: with a file of tokens, a caller may do exactly what the lines of its token and those for
 * anyone say. Lists, counts and removals are those of a store that has only the keys that the
 * caller may read or write. A change of the file counts for what is in progress, too. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "api/message/route.h"
#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

EACH(api_fixture_setup, api_fixture_teardown);

enum { TEXT_BYTES = 2048 };

/* A line of the file. */
struct line {
	const char *token; /* NULL: anyone */
	enum ary_permission permission;
	const char *prefix;
};

static struct ary_tokens *tokens_of(const struct line *lines, size_t count)
{
	struct ary_tokens *tokens = NULL;
	struct ary_buf text = {0};

	for (size_t i = 0; i < count; i++) {
		uint8_t digest[ARY_SHA256_BYTES];

		if (lines[i].token != NULL)
			ary_sha256(ary_bytes_of(lines[i].token), digest);
		assert_true(ary_tokens_append_line(
			&text, &(struct ary_new_line){
				       ary_bytes_of(lines[i].token != NULL ? "t" : "anyone"),
				       lines[i].permission, lines[i].token != NULL ? digest : NULL,
				       ary_bytes_of(lines[i].prefix), 0}));
	}
	assert_int_equal(ary_tokens_parse(ary_buf_view(&text), &tokens, NULL), ARY_OK);
	ary_buf_release(&text);
	return tokens;
}

/* ---- The decision ---- */

TEST_WITH(access_to_a_key_or_prefix_needs_the_permission_on_a_matching_prefix, NULL, NULL)
{
	static const struct line lines[] = {
		{"t", ARY_PERMISSION_WRITE, "in/"},
		{"t", ARY_PERMISSION_READ, "in/a"},
		{"t", ARY_PERMISSION_READ, "seen/"},
		{NULL, ARY_PERMISSION_READ, "all/"},
	};
	static const struct {
		enum ary_permission permission;
		enum ary_scope scope;
		const char *name;
		enum ary_access access;
	} rows[] = {
		{ARY_PERMISSION_NONE, ARY_SCOPE_ALL, "", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_ADMIN, ARY_SCOPE_ALL, "", ARY_ACCESS_NO_PERMISSION},
		{ARY_PERMISSION_STATS, ARY_SCOPE_ALL, "", ARY_ACCESS_OUT_OF_SCOPE},
		{ARY_PERMISSION_READ, ARY_SCOPE_KEY, "in/1", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_READ, ARY_SCOPE_KEY, "in", ARY_ACCESS_OUT_OF_SCOPE},
		{ARY_PERMISSION_READ, ARY_SCOPE_KEY, "seen/1", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_READ, ARY_SCOPE_KEY, "all/1", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_GET, ARY_SCOPE_KEY, "in/1", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_WRITE, ARY_SCOPE_KEY, "in/1", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_WRITE, ARY_SCOPE_KEY, "seen/1", ARY_ACCESS_OUT_OF_SCOPE},
		{ARY_PERMISSION_WRITE, ARY_SCOPE_PREFIX, "in/", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_WRITE, ARY_SCOPE_PREFIX, "i", ARY_ACCESS_OUT_OF_SCOPE},
		{ARY_PERMISSION_READ, ARY_SCOPE_FILTERED, "", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_READ, ARY_SCOPE_FILTERED, "s", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_READ, ARY_SCOPE_FILTERED, "seen/x", ARY_ACCESS_GRANTED},
		{ARY_PERMISSION_READ, ARY_SCOPE_FILTERED, "x", ARY_ACCESS_OUT_OF_SCOPE},
		{ARY_PERMISSION_WRITE, ARY_SCOPE_FILTERED, "s", ARY_ACCESS_OUT_OF_SCOPE},
		{ARY_PERMISSION_WRITE, ARY_SCOPE_BODY, "", ARY_ACCESS_GRANTED},
	};
	struct ary_tokens *tokens = tokens_of(lines, sizeof(lines) / sizeof(lines[0]));
	uint8_t digest[ARY_SHA256_BYTES];

	ary_sha256(ary_bytes_of("t"), digest);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct ary_need need = {rows[i].permission, rows[i].scope,
					      ary_bytes_of(rows[i].name)};

		if (ary_access_decide(ary_tokens_find(tokens, digest), &need) != rows[i].access)
			fail_msg("row %zu: %s %s", i, ary_permission_name(rows[i].permission),
				 rows[i].name);
	}
	ary_tokens_destroy(tokens);
}

/* An action that declares no permissions is only for administrators of all keys. */
TEST_WITH(route_without_a_declared_permission_requires_admin, NULL, NULL)
{
	const struct ary_action action = {.takes_body = false};

	assert_int_equal(action.permission, ARY_PERMISSION_ADMIN);
	assert_int_equal(action.scope, ARY_SCOPE_ALL);
}

/* ---- Lists ---- */

/* In byte order. */
static const char *const keys[] = {
	"a", "a/1", "a/2", "a/b/1", "a/b/2", "a0", "b", "b/1", "b/2", "c/1", "c/2/1", "c/2/2", "d",
};

enum { KEYS = sizeof(keys) / sizeof(keys[0]) };

static unsigned ask(struct api_fixture *fixture, const char *token, const char *method,
		    const char *target, struct api_request *request)
{
	static char field[100];

	api_request_init(request, method, target);
	api_request_header(request, "Accept", "text/plain");
	(void)snprintf(field, sizeof(field), "Bearer %s", token != NULL ? token : "");
	if (token != NULL)
		api_request_header(request, "Authorization", field);
	return api_request_send(fixture, request);
}

/* What a caller with the prefixes of LINES sees, and how. */
struct view {
	const struct line *lines;
	size_t count;
	const char *prefix;
	bool reverse;
	bool is_folded; /* by slashes */
};

static bool is_seen(const struct view *view, const char *key)
{
	if (strncmp(key, view->prefix, strlen(view->prefix)) != 0)
		return false;
	for (size_t i = 0; i < view->count; i++) {
		const char *prefix = view->lines[i].prefix;

		if (strncmp(key, prefix, strlen(prefix)) == 0)
			return true;
	}
	return false;
}

/* Writes the lines that a list has to OUT, and returns their number. */
static size_t expected(const struct view *view, char out[TEXT_BYTES])
{
	char last[32] = "", line[32];
	size_t count = 0;

	out[0] = '\0';
	for (size_t i = 0; i < KEYS; i++) {
		const char *key = keys[view->reverse ? KEYS - 1 - i : i];
		const char *slash = strchr(key + strlen(view->prefix) * is_seen(view, key), '/');

		if (!is_seen(view, key))
			continue;
		(void)snprintf(line, sizeof(line), "%.*s\n",
			       view->is_folded && slash != NULL ? (int)(slash - key) + 1 : 30, key);
		if (strcmp(line, last) == 0)
			continue;
		(void)snprintf(last, sizeof(last), "%s", line);
		strncat(out, line, TEXT_BYTES - strlen(out) - 1);
		count++;
	}
	return count;
}

/* Follows the links from TARGET on, and appends all pages to OUT. */
static void read_pages(struct api_fixture *fixture, const char *target, char out[TEXT_BYTES])
{
	char next[TEXT_BYTES];

	(void)snprintf(next, sizeof(next), "%s", target);
	out[0] = '\0';
	while (next[0] != '\0') {
		struct api_request request;
		const char *link;

		assert_int_equal(ask(fixture, "t", "GET", next, &request), 200);
		strncat(out, (const char *)request.call.response.body.data,
			request.call.response.body.size);
		link = api_request_field(&request, "Link");
		if (link != NULL)
			(void)snprintf(next, sizeof(next), "%.*s", (int)strcspn(link + 1, ">"),
				       link + 1);
		else
			next[0] = '\0';
		api_request_release(&request);
	}
}

static void check_view(struct api_fixture *fixture, const struct view *view)
{
	char wanted[TEXT_BYTES], got[TEXT_BYTES], target[100];
	size_t count = expected(view, wanted);

	for (int limit = 1; limit <= 4; limit++) {
		(void)snprintf(target, sizeof(target), "/keys?prefix=%s&limit=%d%s%s", view->prefix,
			       limit, view->reverse ? "&reverse" : "",
			       view->is_folded ? "&delimiter=/" : "");
		read_pages(fixture, target, got);
		assert_string_equal(got, wanted);
	}
	if (view->reverse || view->is_folded)
		return;
	(void)snprintf(target, sizeof(target), "/keys?prefix=%s&count", view->prefix);
	read_pages(fixture, target, got);
	assert_int_equal(strtoul(got, NULL, 10), count);
}

static void check_lines(struct api_fixture *fixture, const struct line *lines, size_t count)
{
	static const char *const prefixes[] = {"", "a", "a/", "a/b/", "b", "c/2/", "d", "x"};
	struct view view = {.lines = lines, .count = count};
	char wanted[TEXT_BYTES];
	struct api_request request;

	ary_api_set_tokens(fixture->api, tokens_of(lines, count));
	for (size_t i = 0; i < sizeof(prefixes) / sizeof(prefixes[0]); i++) {
		view.prefix = prefixes[i];
		view.reverse = view.is_folded = false;
		if (expected(&view, wanted) == 0) {
			char target[100];

			(void)snprintf(target, sizeof(target), "/keys?prefix=%s", prefixes[i]);
			(void)ask(fixture, "t", "GET", target, &request);
			assert_true(request.call.response.status == 403 ||
				    request.call.response.body.size == 0);
			api_request_release(&request);
			continue;
		}
		for (int form = 0; form < 4; form++) {
			view.reverse = form & 1;
			view.is_folded = form & 2;
			check_view(fixture, &view);
		}
	}
}

static void put_keys(struct api_fixture *fixture)
{
	char target[50];

	for (size_t i = 0; i < KEYS; i++) {
		(void)snprintf(target, sizeof(target), "/keys/%s", keys[i]);
		assert_int_equal(api_put(fixture, target, "v"), 201);
	}
}

TEST(list_shows_only_readable_keys)
{
	static const struct line sets[][3] = {
		{{"t", ARY_PERMISSION_READ, "a/"},
		 {"t", ARY_PERMISSION_READ, "c/2"},
		 {NULL, ARY_PERMISSION_READ, "b"}},
		{{"t", ARY_PERMISSION_READ, "a/b/1"},
		 {"t", ARY_PERMISSION_WRITE, "a/2"},
		 {"t", ARY_PERMISSION_READ, "d"}},
		{{"t", ARY_PERMISSION_READ, ""},
		 {"t", ARY_PERMISSION_READ, "a"},
		 {NULL, ARY_PERMISSION_READ, "x"}},
		{{"t", ARY_PERMISSION_ADMIN, "c/"},
		 {"t", ARY_PERMISSION_READ, "none/"},
		 {NULL, ARY_PERMISSION_READ, "a"}},
	};

	put_keys(*state);
	for (size_t i = 0; i < sizeof(sets) / sizeof(sets[0]); i++)
		check_lines(*state, sets[i], 3);
}

TEST(prefix_delete_removes_only_writable_keys)
{
	static const struct line lines[] = {
		{"t", ARY_PERMISSION_WRITE, "a/b/"},
		{"t", ARY_PERMISSION_WRITE, "c/"},
		{"t", ARY_PERMISSION_READ, ""},
		{"boss", ARY_PERMISSION_ADMIN, ""},
	};
	struct api_request request;
	char left[TEXT_BYTES];

	put_keys(*state);
	ary_api_set_tokens(((struct api_fixture *)*state)->api, tokens_of(lines, 4));
	assert_int_equal(ask(*state, "t", "DELETE", "/keys?prefix=b", &request), 403);
	api_request_expect_problem(&request, "not-allowed");
	api_request_release(&request);
	assert_int_equal(ask(*state, "t", "DELETE", "/keys?prefix=&confirm", &request), 200);
	/* It says that it has left out keys. */
	assert_memory_equal(request.call.response.body.data, "{\"deleted\":5,\"partial\":true}",
			    28);
	api_request_release(&request);
	read_pages(*state, "/keys", left);
	assert_string_equal(left, "a\na/1\na/2\na0\nb\nb/1\nb/2\nd\n");
}

/* ---- Credentials ---- */

static unsigned ask_with(struct api_fixture *fixture, const char *authorization, const char *more)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, "GET", "/keys/a");
	api_request_header(&request, "Authorization", authorization);
	if (more != NULL)
		api_request_header(&request, "Authorization", more);
	status = api_request_send(fixture, &request);
	if (status == 401) {
		api_request_expect_problem(&request, "token-required");
		assert_non_null(api_request_field(&request, "WWW-Authenticate"));
		assert_non_null(request.call.route);
	}
	api_request_release(&request);
	return status;
}

TEST(bearer_and_basic_are_accepted_and_malformed_credentials_get_401)
{
	static const struct line lines[] = {
		{"t:k", ARY_PERMISSION_READ, ""},
		{NULL, ARY_PERMISSION_READ, ""},
	};
	struct api_fixture *fixture = *state;

	assert_int_equal(api_put(fixture, "/keys/a", "v"), 201);
	ary_api_set_tokens(fixture->api, tokens_of(lines, 2));
	assert_int_equal(api_send(fixture, "GET", "/keys/a"), 200);
	assert_int_equal(ask_with(fixture, "Bearer t:k", NULL), 200);
	assert_int_equal(ask_with(fixture, "bearer  t:k ", NULL), 200);
	assert_int_equal(ask_with(fixture, "Basic dTp0Oms=", NULL), 200); /* u:t:k */
	assert_int_equal(ask_with(fixture, "Basic OnQ6aw==", NULL), 200); /* :t:k */
	/* A wrong token is refused even where none is needed. */
	assert_int_equal(ask_with(fixture, "Bearer t", NULL), 401);
	assert_int_equal(ask_with(fixture, "Bearer", NULL), 401);
	assert_int_equal(ask_with(fixture, "", NULL), 401);
	assert_int_equal(ask_with(fixture, "t:k", NULL), 401);
	assert_int_equal(ask_with(fixture, "Digest t:k", NULL), 401);
	assert_int_equal(ask_with(fixture, "Basic t:k", NULL), 401);
	assert_int_equal(ask_with(fixture, "Basic dTo=", NULL), 401); /* u: */
	assert_int_equal(ask_with(fixture, "Basic dQ==", NULL), 401); /* u */
	assert_int_equal(ask_with(fixture, "Bearer t:k", "Bearer t:k"), 401);
}

TEST(whoami_lists_the_permissions_of_a_token)
{
	static const struct line lines[] = {
		{"t", ARY_PERMISSION_WRITE, "a b/"},
		{NULL, ARY_PERMISSION_READ, "open/"},
		{"all", ARY_PERMISSION_ADMIN, ""},
	};
	static const struct {
		const char *token, *target, *body;
	} rows[] = {
		{"t", "/whoami",
		 "{\"name\":\"t\",\"stats\":[\"a%20b/\",\"open/\"],\"get\":[\"a%20b/\",\"open/\"],"
		 "\"read\":[\"a%20b/\",\"open/\"],\"write\":[\"a%20b/\"],\"admin\":[]}\n"},
		{NULL, "/whoami",
		 "{\"name\":null,\"stats\":[\"open/\"],\"get\":[\"open/\"],\"read\":[\"open/\"],"
		 "\"write\":[],\"admin\":[]}\n"},
		{"all", "/whoami?required",
		 "{\"name\":\"t\",\"stats\":[\"\"],\"get\":[\"\"],\"read\":[\"\"],"
		 "\"write\":[\"\"],\"admin\":[\"\"]}\n"},
	};
	struct api_request request;

	assert_int_equal(api_send(*state, "GET", "/whoami?required"), 200);
	ary_api_set_tokens(((struct api_fixture *)*state)->api, tokens_of(lines, 3));
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		assert_int_equal(ask(*state, rows[i].token, "GET", rows[i].target, &request), 200);
		assert_true(
			ary_bytes_equal(request.call.response.body, ary_bytes_of(rows[i].body)));
		api_request_release(&request);
	}
	assert_int_equal(ask(*state, NULL, "GET", "/whoami?required", &request), 401);
	api_request_expect_problem(&request, "token-required");
	api_request_release(&request);
}

/* The browser would open its box for a password over a page whose scripts or images get Basic. */
TEST(basic_challenge_goes_only_to_navigations_and_non_browsers)
{
	static const struct line lines[] = {{"t", ARY_PERMISSION_READ, ""}};
	static const struct {
		const char *authorization, *mode, *target, *challenge;
	} rows[] = {
		{NULL, NULL, "/keys/a", "Basic"},
		{NULL, "navigate", "/keys/a", "Basic"},
		{"Basic dTp4", NULL, "/keys/a", "Basic"},
		{"Digest x", NULL, "/keys/a", "Basic"},
		{NULL, "cors", "/keys/a", "Bearer"},
		{NULL, "no-cors", "/changes", "Bearer"},
		{"Basic dTp4", "cors", "/stats?required", "Bearer"},
		{"bearer x", NULL, "/keys/a", "Bearer error=\"invalid_token\""},
		{"Bearer x", "cors", "/livez", "Bearer error=\"invalid_token\""},
		{NULL, "cors", "/whoami?required", "Basic"},
		{"Basic dTp4", "same-origin", "/whoami?required", "Basic"},
		{"Basic dTp4", "cors", "/whoami", "Bearer"},
	};
	struct api_request request;

	ary_api_set_tokens(((struct api_fixture *)*state)->api, tokens_of(lines, 1));
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		bool is_basic = strcmp(rows[i].challenge, "Basic") == 0;

		api_request_init(&request, "GET", rows[i].target);
		if (rows[i].authorization != NULL)
			api_request_header(&request, "Authorization", rows[i].authorization);
		if (rows[i].mode != NULL)
			api_request_header(&request, "Sec-Fetch-Mode", rows[i].mode);
		assert_int_equal(api_request_send(*state, &request), 401);
		assert_string_equal(api_request_field(&request, "WWW-Authenticate"),
				    is_basic ? "Basic realm=\"aryavarth\", charset=\"UTF-8\""
					     : rows[i].challenge);
		api_request_release(&request);
	}
}

/* A browser adds the password of its user to a POST of any page. It never adds a Bearer token. */
TEST_WITH(cross_origin_post_with_basic_auth_gets_403, NULL, NULL)
{
	static const struct line lines[] = {{"t", ARY_PERMISSION_WRITE, ""}};
	static const struct {
		const char *authorization;
		const char *origin;
		unsigned status;
	} rows[] = {
		{"Basic dTp0", "https://other.example", 403},
		{"Basic dTp0", NULL, 201},
		{"Bearer t", "https://other.example", 201},
	};
	struct api_fixture fixture;

	api_fixture_create(&fixture, "*");
	api_fixture_serve(&fixture);
	ary_api_set_tokens(fixture.api, tokens_of(lines, 1));
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct api_request request;

		api_request_init(&request, "POST", "/keys");
		api_request_header(&request, "Authorization", rows[i].authorization);
		if (rows[i].origin != NULL)
			api_request_header(&request, "Origin", rows[i].origin);
		api_request_body(&request, ary_bytes_of("v"));
		assert_int_equal(api_request_send(&fixture, &request), rows[i].status);
		if (rows[i].status == 403)
			api_request_expect_problem(&request, "foreign-origin");
		api_request_release(&request);
	}
	api_fixture_destroy(&fixture);
}

TEST(forbidden_post_to_changes_gets_401_without_a_token_and_403_with_one)
{
	static const struct line lines[] = {
		{NULL, ARY_PERMISSION_WRITE, "public/"},
		{"t", ARY_PERMISSION_READ, ""},
	};
	static const char *const bodies[] = {
		"[{\"cmd\":\"Rm\",\"key\":\"other\"}]",
		"{\"cmd\":\"Rm\",\"key\":\"other\"}\n",
		"{\"cmd\":\"Reset\",\"prefix\":\"\"}\n",
	};
	struct api_fixture *fixture = *state;

	ary_api_set_tokens(fixture->api, tokens_of(lines, 2));
	for (size_t i = 0; i < 2 * sizeof(bodies) / sizeof(bodies[0]); i++) {
		bool has_token = i % 2 > 0;
		struct api_request request;

		api_request_init(&request, "POST", "/changes");
		api_request_body(&request, ary_bytes_of(bodies[i / 2]));
		if (has_token)
			api_request_header(&request, "Authorization", "Bearer t");
		assert_int_equal(api_request_send(fixture, &request), has_token ? 403 : 401);
		api_request_expect_problem(&request, has_token ? "not-allowed" : "token-required");
		assert_true(has_token == !api_request_field(&request, "WWW-Authenticate"));
		api_request_release(&request);
	}
}

/* ---- Changes of the file ---- */

static void take_permissions_away(void *context)
{
	struct api_fixture *fixture = context;

	ary_api_set_tokens(fixture->api, tokens_of(NULL, 0));
}

TEST(token_reload_applies_to_a_request_in_progress)
{
	static const struct line lines[] = {{"t", ARY_PERMISSION_WRITE, ""}};
	struct api_fixture *fixture = *state;
	struct ary_call call;
	const struct ary_field field =
		ary_field_of(ary_bytes_of("Authorization"), ary_bytes_of("Bearer t"));

	for (int goes = 0; goes < 2; goes++) {
		ary_api_set_tokens(fixture->api, tokens_of(lines, 1));
		ary_call_init(&call);
		call.request = (struct ary_request){
			.method = ary_bytes_of("PUT"),
			.target = ary_bytes_of("/keys/a"),
			.fields = &field,
			.field_count = 1,
			.has_body = true,
		};
		assert_int_equal(ary_api_admit(fixture->api, &call), ARY_STEP_GO_ON);
		assert_true(ary_bytes_equal(ary_grant_name(call.grant), ary_bytes_of("t")));
		if (goes == 0)
			take_permissions_away(fixture);
		else /* the same permissions in a new file change nothing */
			ary_api_set_tokens(fixture->api, tokens_of(lines, 1));
		assert_int_equal(ary_api_begin(fixture->api, &call),
				 goes == 0 ? ARY_STEP_RESPOND : ARY_STEP_PARK);
		assert_int_equal(call.response.status, goes == 0 ? 401 : 0);
		ary_api_release_call(&call);
	}
}

static uint64_t count_keys(struct api_fixture *fixture)
{
	struct ary_stats stats;

	ary_store_stats(fixture->store, &stats);
	return stats.keys;
}

struct loss {
	struct api_fixture *fixture;
	unsigned steps; /* before it */
};

static void lose_permissions_later(void *context)
{
	struct loss *loss = context;

	if (loss->steps-- == 0)
		take_permissions_away(loss->fixture);
}

/* Removals of many keys take several steps. */
TEST(bulk_delete_stops_when_its_permission_is_revoked)
{
	enum { MANY = ARY_SCAN_KEYS_MAX + 300 };
	static const struct line lines[] = {{"t", ARY_PERMISSION_WRITE, ""}};
	static const struct {
		const char *method;
		const char *target;
		const char *body;
		unsigned steps; /* until the first keys are removed */
	} rows[] = {
		{"POST", "/changes", "{\"cmd\":\"Reset\",\"prefix\":\"\"}\n{\"cmd\":\"Mark\"}", 0},
		{"DELETE", "/keys?prefix=&confirm", NULL, 1},
	};
	struct api_fixture *fixture = *state;

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct loss loss = {.fixture = fixture, .steps = rows[i].steps};
		struct api_request request;

		for (int number = 0; number < MANY; number++) {
			struct ary_write write = {.op = ARY_WRITE_SET};

			write.key = (struct ary_bytes){(const uint8_t *)&number, sizeof(number)};
			assert_int_equal(ary_store_write(fixture->store, &write), ARY_OK);
		}
		ary_api_set_tokens(fixture->api, tokens_of(lines, 1));
		api_request_init(&request, rows[i].method, rows[i].target);
		api_request_header(&request, "Authorization", "Bearer t");
		if (rows[i].body != NULL)
			api_request_body(&request, ary_bytes_of(rows[i].body));
		request.before_launch = lose_permissions_later;
		request.before_launch_context = &loss;
		assert_int_equal(api_request_send(fixture, &request), 401);
		api_request_release(&request);
		assert_in_range(count_keys(fixture), 1, MANY - 1);
	}
}
