/* SPDX-License-Identifier: MIT */
/* Promise: of a form with one file the server stores the file, with its type and its digest,
 * whether it comes at once or in chunks; any other form stores nothing, and the reply has the
 * command that does what was meant. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "base/hash.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"
#include "store/core/upload.h"

#define TYPE "multipart/form-data; boundary=b"
#define FIELD "--b\r\nContent-Disposition: form-data; name=\"t\"\r\n\r\n"
#define FILE_HEAD "--b\r\nContent-Disposition: form-data; name=\"f\"; filename=\"a\"\r\n"
#define PNG "Content-Type: image/png\r\n\r\n"

enum { PART = 60, CHUNK = 4 * PART };

static uint8_t bytes[API_VALUE_BYTES_MAX];

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, NULL);
	fixture->part_bytes = PART;
	api_fixture_serve(fixture);
	for (size_t i = 0; i < sizeof(bytes); i++)
		bytes[i] = (uint8_t)(i * 7 + i / PART);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

/* A form with BEFORE, the SIZE first bytes, and the end of the form. */
static struct ary_buf make_form(const char *before, size_t size, const char *end)
{
	struct ary_buf form = {0};

	assert_true(ary_buf_append(&form, ary_bytes_of(before)));
	assert_true(ary_buf_append(&form, (struct ary_bytes){bytes, size}));
	assert_true(ary_buf_append(&form, ary_bytes_of(end)));
	return form;
}

static void begin(struct api_request *request, const char *method, const char *target,
		  const struct ary_buf *form)
{
	api_request_init(request, method, target);
	api_request_header(request, "Content-Type", TYPE);
	api_request_body(request, ary_buf_view(form));
}

static void expect_file(struct api_fixture *fixture, const char *target, const char *type,
			size_t size)
{
	struct api_request get;
	struct ary_bytes read;

	api_request_init(&get, "GET", target);
	assert_int_equal(api_request_send(fixture, &get), 200);
	assert_string_equal(api_request_field(&get, "Content-Type"), type);
	assert_int_equal(get.call.response.body.size, size);
	for (uint64_t at = 0; at < size; at += read.size) {
		assert_int_equal(ary_value_read(&get.call.response.value, at, &read, NULL), ARY_OK);
		assert_memory_equal(read.data, bytes + at, read.size);
	}
	api_request_release(&get);
}

TEST(form_file_of_any_size_is_stored_as_the_value)
{
	for (size_t size = 0; size < 800; size += size % PART == 1 ? PART - 2 : 1) {
		struct ary_buf form = make_form(FILE_HEAD PNG, size, "\r\n--b--\r\n");
		struct api_request put;

		begin(&put, "PUT", "/keys/k", &form);
		assert_int_equal(api_request_send(*state, &put), size == 0 ? 201 : 204);
		api_request_release(&put);
		ary_buf_release(&form);
		expect_file(*state, "/keys/k", "image/png", size);
	}
}

/* The ignored field fills whole chunks, of which nothing is stored. */
TEST(form_upload_stores_the_file_and_ignores_other_fields)
{
	struct ary_buf form = make_form(FIELD, 600, "\r\n" FILE_HEAD PNG "\r\n--b--");
	struct api_request request;

	begin(&request, "PUT", "/keys/empty", &form);
	assert_int_equal(api_request_send(*state, &request), 201);
	api_request_release(&request);
	ary_buf_release(&form);
	expect_file(*state, "/keys/empty", "image/png", 0);

	form = make_form(FILE_HEAD "\r\n", 10, "\r\n" FIELD "a field after it\r\n--b--");
	begin(&request, "POST", "/keys?prefix=p/", &form);
	assert_int_equal(api_request_send(*state, &request), 201);
	expect_file(*state, api_request_field(&request, "Location"), "application/octet-stream",
		    10);
	api_request_release(&request);
	ary_buf_release(&form);
}

TEST(digest_is_checked_against_the_file_and_not_the_form)
{
	uint8_t digest[ARY_SHA256_BYTES], text[64] = {0};
	char field[80];

	ary_sha256((struct ary_bytes){bytes, 500}, digest);
	ary_base64_encode((struct ary_bytes){digest, sizeof(digest)}, text);
	(void)snprintf(field, sizeof(field), "sha-256=:%s:", (const char *)text);
	for (size_t size = 499; size <= 500; size++) {
		struct ary_buf form = make_form(FILE_HEAD PNG, size, "\r\n--b--");
		struct api_request put;

		begin(&put, "PUT", "/keys/digest", &form);
		api_request_header(&put, "Repr-Digest", field);
		if (api_request_send(*state, &put) != 201)
			api_request_expect_problem(&put, "digest-mismatch");
		assert_int_equal(put.call.response.status, size == 500 ? 201 : 400);
		api_request_release(&put);
		ary_buf_release(&form);
	}
}

TEST(form_without_exactly_one_complete_file_stores_nothing)
{
	static const struct {
		const char *before;
		size_t size;
		const char *end, *slug;
	} rows[] = {
		{FILE_HEAD PNG, 5, "", "bad-form"},
		{FILE_HEAD PNG, 700, "\r\n--b", "bad-form"},
		{FILE_HEAD "X: ", 700, "", "bad-form"},
		{FIELD, 5, "\r\n--b--", "unusable-form"},
		{FIELD, 700, "\r\n--b--", "unusable-form"},
		{FILE_HEAD PNG, 500, "\r\n" FILE_HEAD PNG "\r\n--b--", "unusable-form"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_buf form = make_form(rows[i].before, rows[i].size, rows[i].end);
		struct api_request put;

		begin(&put, "PUT", "/keys/a%20b", &form);
		api_request_header(&put, "Host", "localhost:1");
		(void)api_request_send(*state, &put);
		api_request_expect_problem(&put, rows[i].slug);
		assert_non_null(memmem(put.call.response.body.data, put.call.response.body.size,
				       "use: curl -T FILE http://localhost:1/keys/a%20b\"", 48));
		api_request_release(&put);
		ary_buf_release(&form);
		assert_int_equal(api_send(*state, "GET", "/keys/a%20b"), 404);
	}
}

TEST(multipart_form_posted_to_changes_gets_415)
{
	struct ary_buf form = make_form(FILE_HEAD PNG, 5, "\r\n--b--");
	struct api_request post;

	begin(&post, "POST", "/changes", &form);
	assert_int_equal(api_request_send(*state, &post), 415);
	api_request_expect_problem(&post, "unusable-form");
	api_request_release(&post);
	ary_buf_release(&form);
}

TEST(form_upload_with_a_content_encoding_gets_415)
{
	struct ary_buf form = make_form(FILE_HEAD PNG, 5, "\r\n--b--");
	struct api_request put;

	begin(&put, "PUT", "/keys/x", &form);
	api_request_header(&put, "Content-Encoding", "gzip");
	assert_int_equal(api_request_send(*state, &put), 415);
	api_request_expect_problem(&put, "unusable-form");
	api_request_release(&put);
	ary_buf_release(&form);
}
