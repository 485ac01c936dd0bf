/* SPDX-License-Identifier: MIT */
/* Promise: date preconditions of reads and writes have the precedence of RFC 9110 section 13.2.2. A
 * write checks its date against the value that it replaces, even in a race. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

enum { ETAG_BYTES = 32 };

/* The value is of half a second after NOW, so its second ends at AFTER. Others are of an hour
 * later. */
#define WRITTEN_MS UINT64_C(784111777500)
#define LATER_MS (WRITTEN_MS + 3600000)
#define BEFORE "Sun, 06 Nov 1994 08:49:36 GMT"
#define NOW "Sun, 06 Nov 1994 08:49:37 GMT"
#define AFTER "Sun, 06 Nov 1994 08:49:38 GMT"
#define FUTURE "Sat, 06 Nov 2094 08:49:37 GMT"

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, NULL);
	fault_env_set_wall_ms(fixture->faults, WRITTEN_MS);
	api_fixture_serve(fixture);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

struct header {
	const char *name;  /* NULL: none */
	const char *value; /* "=": the ETag of the present value */
};

struct row {
	struct header headers[2];
	unsigned read;	/* what GET and HEAD answer */
	unsigned write; /* what PUT answers, and DELETE */
};

static const struct row rows[] = {
	{{{"If-Unmodified-Since", BEFORE}}, 412, 412},
	{{{"If-Unmodified-Since", NOW}}, 412, 412},
	{{{"If-Unmodified-Since", AFTER}}, 200, 204},
	{{{"If-Unmodified-Since", FUTURE}}, 200, 204},
	{{{"If-Unmodified-Since", "yesterday"}}, 200, 204},
	{{{"If-Unmodified-Since", ""}}, 200, 204},
	{{{"If-Unmodified-Since", "Sunday, 06-Nov-94 08:49:36 GMT"}}, 412, 412},
	{{{"If-Unmodified-Since", "Sun Nov  6 08:49:36 1994"}}, 412, 412},
	{{{"If-Unmodified-Since", " " BEFORE "\t"}}, 412, 412},
	{{{"If-Unmodified-Since", BEFORE}, {"If-Unmodified-Since", BEFORE}}, 200, 204},
	{{{"If-Modified-Since", BEFORE}}, 200, 204},
	{{{"If-Modified-Since", NOW}}, 200, 204},
	{{{"If-Modified-Since", AFTER}}, 304, 204},
	{{{"If-Modified-Since", "0"}}, 200, 204},
	{{{"If-Modified-Since", AFTER}, {"If-Modified-Since", AFTER}}, 200, 204},
	/* An entity tag says more than the date beside it. */
	{{{"If-Match", "="}, {"If-Unmodified-Since", BEFORE}}, 200, 204},
	{{{"If-Match", "\"0\""}, {"If-Unmodified-Since", AFTER}}, 412, 412},
	{{{"If-None-Match", "\"0\""}, {"If-Modified-Since", AFTER}}, 200, 204},
	{{{"If-None-Match", "="}, {"If-Modified-Since", BEFORE}}, 304, 412},
	/* One after the other. */
	{{{"If-None-Match", "="}, {"If-Unmodified-Since", BEFORE}}, 412, 412},
	{{{"If-None-Match", "="}, {"If-Unmodified-Since", AFTER}}, 304, 412},
	{{{"If-None-Match", "*"}, {"If-Unmodified-Since", AFTER}}, 304, 412},
	{{{"If-None-Match", "\"0\""}, {"If-Unmodified-Since", AFTER}}, 200, 204},
	{{{"If-Modified-Since", AFTER}, {"If-Unmodified-Since", BEFORE}}, 412, 412},
	{{{"If-Modified-Since", AFTER}, {"If-Unmodified-Since", AFTER}}, 304, 204},
	{{{"If-Match", "="}, {"If-Modified-Since", AFTER}}, 304, 204},
};

static void put_tagged(struct api_fixture *fixture, char etag_out[ETAG_BYTES])
{
	struct api_request put;

	api_request_init(&put, "PUT", "/keys/k");
	api_request_body(&put, ary_bytes_of("old"));
	(void)api_request_send(fixture, &put);
	(void)snprintf(etag_out, ETAG_BYTES, "%s", api_request_field(&put, "ETag"));
	api_request_release(&put);
}

/* Sends METHOD with the headers of ROW to a value that was just written. */
static void try_row(struct api_fixture *fixture, const char *method, const struct row *row,
		    struct api_request *request)
{
	static char etag[ETAG_BYTES];

	put_tagged(fixture, etag);
	api_request_init(request, method, "/keys/k");
	if (strcmp(method, "PUT") == 0)
		api_request_body(request, ary_bytes_of("new"));
	for (size_t i = 0; i < 2 && row->headers[i].name != NULL; i++) {
		const struct header *header = &row->headers[i];
		bool is_tag = strcmp(header->value, "=") == 0;

		api_request_header(request, header->name, is_tag ? etag : header->value);
	}
	(void)api_request_send(fixture, request);
}

static void expect_row(struct api_fixture *fixture, const char *method, size_t i, unsigned status)
{
	struct api_request request;

	try_row(fixture, method, &rows[i], &request);
	if (request.call.response.status != status)
		fail_msg("row %zu, %s: %u instead of %u", i, method, request.call.response.status,
			 status);
	if (status == 412)
		api_request_expect_problem(&request, "precondition-failed");
	api_request_release(&request);
}

TEST(date_and_etag_preconditions_follow_rfc_9110_precedence)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		expect_row(*state, "GET", i, rows[i].read);
		expect_row(*state, "HEAD", i, rows[i].read);
		expect_row(*state, "PUT", i, rows[i].write);
		expect_row(*state, "DELETE", i, rows[i].write);
	}
}

TEST(response_304_has_the_etag_and_has_last_modified_only_after_the_second_of_the_write)
{
	static const struct row row = {{{"If-Modified-Since", AFTER}}, 304, 0};
	struct api_fixture *fixture = *state;
	struct api_request get;

	try_row(fixture, "GET", &row, &get);
	assert_int_equal(get.call.response.status, 304);
	assert_non_null(api_request_field(&get, "ETag"));
	assert_null(api_request_field(&get, "Last-Modified"));
	assert_string_equal(api_request_field(&get, "Cache-Control"), "no-cache");
	assert_null(api_request_field(&get, "Content-Type"));
	api_request_release(&get);
	fault_env_set_wall_ms(fixture->faults, LATER_MS);
	api_request_init(&get, "GET", "/keys/k");
	api_request_header(&get, "If-Modified-Since", AFTER);
	assert_int_equal(api_request_send(fixture, &get), 304);
	assert_string_equal(api_request_field(&get, "Last-Modified"), AFTER);
	api_request_release(&get);
}

/* A client that has read the first one knows only the Date of that reply. */
TEST(date_precondition_detects_a_second_write_in_the_same_second)
{
	struct api_fixture *fixture = *state;
	struct api_request request;

	assert_int_equal(api_put(fixture, "/keys/k", "first"), 201);
	assert_int_equal(api_put(fixture, "/keys/k", "second"), 204);
	fault_env_set_wall_ms(fixture->faults, LATER_MS);
	api_request_init(&request, "GET", "/keys/k");
	api_request_header(&request, "If-Modified-Since", NOW);
	assert_int_equal(api_request_send(fixture, &request), 200);
	api_request_release(&request);
	api_request_init(&request, "PUT", "/keys/k");
	api_request_body(&request, ary_bytes_of("third"));
	api_request_header(&request, "If-Unmodified-Since", NOW);
	assert_int_equal(api_request_send(fixture, &request), 412);
	api_request_release(&request);
}

static unsigned send_dated(struct api_fixture *fixture, const char *method, const char *date)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, method, "/keys/none");
	api_request_header(&request, "If-Unmodified-Since", date);
	status = api_request_send(fixture, &request);
	api_request_release(&request);
	return status;
}

/* RFC 9110 section 13.1.4: without a modification date the field does not count. */
TEST(date_precondition_is_ignored_for_a_missing_key)
{
	assert_int_equal(send_dated(*state, "GET", BEFORE), 404);
	assert_int_equal(send_dated(*state, "DELETE", BEFORE), 404);
	assert_int_equal(send_dated(*state, "PUT", BEFORE), 201);
	assert_int_equal(send_dated(*state, "PUT", BEFORE), 412);
}

/* ---- Others that write at the same time ---- */

/* A write that comes in between, as often as LEFT says. */
struct rival {
	struct api_fixture *fixture;
	const char *method;
	uint64_t wall_ms;
	unsigned left;
	unsigned launches;
};

static void interfere(void *context)
{
	struct rival *rival = context;

	rival->launches++;
	if (rival->left == 0)
		return;
	rival->left--;
	fault_env_set_wall_ms(rival->fixture->faults, rival->wall_ms);
	if (strcmp(rival->method, "PUT") == 0)
		(void)api_put(rival->fixture, "/keys/k", "rival");
	else
		(void)api_send(rival->fixture, rival->method, "/keys/k");
}

static unsigned race(struct rival *rival, const char *method, const char *date)
{
	struct api_request request;
	unsigned status;

	api_request_init(&request, method, "/keys/k");
	if (strcmp(method, "PUT") == 0)
		api_request_body(&request, ary_bytes_of("mine"));
	api_request_header(&request, "If-Unmodified-Since", date);
	request.before_launch = interfere;
	request.before_launch_context = rival;
	status = api_request_send(rival->fixture, &request);
	if (status == 412)
		api_request_expect_problem(&request, "precondition-failed");
	api_request_release(&request);
	return status;
}

static void expect_text(struct api_fixture *fixture, const char *value)
{
	struct api_request get;

	api_request_init(&get, "GET", "/keys/k");
	assert_int_equal(api_request_send(fixture, &get), 200);
	assert_true(ary_bytes_equal(get.call.response.body, ary_bytes_of(value)));
	api_request_release(&get);
}

TEST(put_if_unmodified_since_gets_412_after_a_racing_write)
{
	struct rival rival = {.fixture = *state, .method = "PUT", .wall_ms = LATER_MS, .left = 1};
	char etag[ETAG_BYTES];

	put_tagged(*state, etag);
	assert_int_equal(race(&rival, "PUT", AFTER), 412);
	assert_int_equal(rival.launches, 1);
	expect_text(*state, "rival");
}

TEST(delete_if_unmodified_since_gets_412_after_a_racing_write)
{
	struct rival rival = {.fixture = *state, .method = "PUT", .wall_ms = LATER_MS, .left = 1};
	char etag[ETAG_BYTES];

	put_tagged(*state, etag);
	assert_int_equal(race(&rival, "DELETE", AFTER), 412);
	assert_int_equal(rival.launches, 1);
	expect_text(*state, "rival");
}

TEST(write_retries_and_succeeds_if_its_date_precondition_holds_after_a_race)
{
	struct rival rival = {.fixture = *state, .method = "PUT", .wall_ms = LATER_MS, .left = 3};
	char etag[ETAG_BYTES];

	put_tagged(*state, etag);
	assert_int_equal(race(&rival, "PUT", FUTURE), 204);
	assert_int_equal(rival.launches, 4);
	expect_text(*state, "mine");
	rival.left = 1;
	assert_int_equal(race(&rival, "DELETE", FUTURE), 204);
	assert_int_equal(api_send(*state, "GET", "/keys/k"), 404);
}

TEST(put_if_unmodified_since_recreates_a_key_after_a_racing_delete)
{
	struct rival rival = {.fixture = *state,
			      .method = "DELETE",
			      .wall_ms = LATER_MS,
			      .left = 1};
	char etag[ETAG_BYTES];

	put_tagged(*state, etag);
	assert_int_equal(race(&rival, "PUT", AFTER), 201);
	assert_int_equal(rival.launches, 2);
	rival.left = 1;
	assert_int_equal(race(&rival, "DELETE", FUTURE), 404);
}

TEST(put_if_unmodified_since_gets_412_after_a_racing_create)
{
	struct rival rival = {.fixture = *state, .method = "PUT", .wall_ms = LATER_MS, .left = 1};

	assert_int_equal(race(&rival, "PUT", AFTER), 412);
	expect_text(*state, "rival");
}

/* The number of retries is bounded. */
TEST(put_if_unmodified_since_gets_412_after_16_lost_races)
{
	struct rival rival = {.fixture = *state, .method = "PUT", .wall_ms = LATER_MS, .left = 99};

	assert_int_equal(race(&rival, "PUT", FUTURE), 412);
	assert_int_equal(rival.launches, 16);
	expect_text(*state, "rival");
}
