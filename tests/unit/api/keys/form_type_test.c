/* SPDX-License-Identifier: MIT */
/* Promise: a value that is put with curl's default form Content-Type is stored as text if all its
 * bytes are text, and as binary otherwise. Every response reports the same type. */
/* Tier: tsan_soak */
#include <string.h>

#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/test.h"

#define FORM "application/x-www-form-urlencoded"
#define TEXT "text/plain; charset=utf-8"
#define BYTES "application/octet-stream"
#define VALUE(literal) { (const uint8_t *)(literal), sizeof(literal) - 1 }

enum { PART = 30, CHUNK = 4 * PART };

static int setup(void **state)
{
	struct api_fixture *fixture = ARY_NEW(struct api_fixture);

	api_fixture_create(fixture, NULL);
	fixture->part_bytes = PART;
	api_fixture_serve(fixture);
	*state = fixture;
	return 0;
}

EACH(setup, api_fixture_teardown);

/* Whether the answer to GET TARGET has WORDS in its body. */
static void expect_words(struct api_fixture *fixture, const char *target, const char *words)
{
	struct api_request get;
	const struct ary_bytes *body = &get.call.response.body;

	api_request_init(&get, "GET", target);
	assert_int_equal(api_request_send(fixture, &get), 200);
	if (memmem(body->data, body->size, words, strlen(words)) == NULL)
		fail_msg("%s is not in %.*s", words, (int)body->size, (const char *)body->data);
	api_request_release(&get);
}

static void expect_type(struct api_fixture *fixture, const char *target, const char *type)
{
	struct api_request get;

	api_request_init(&get, "GET", target);
	assert_int_equal(api_request_send(fixture, &get), 200);
	assert_string_equal(api_request_field(&get, "Content-Type"), type);
	api_request_release(&get);
}

/* Sends VALUE as TYPE by METHOD; TYPE and ENCODING may be NULL. */
static void send(struct api_fixture *fixture, struct api_request *request, const char *method,
		 const char *target, const char *type, const char *encoding, struct ary_bytes value)
{
	unsigned status;

	api_request_init(request, method, target);
	api_request_body(request, value);
	if (type != NULL)
		api_request_header(request, "Content-Type", type);
	if (encoding != NULL)
		api_request_header(request, "Content-Encoding", encoding);
	api_request_header(request, "Prefer", "return=representation");
	status = api_request_send(fixture, request);
	assert_true(status == 200 || status == 201);
}

static const struct {
	const char *type;
	const char *encoding;
	struct ary_bytes value;
	const char *expected;
} rows[] = {
	{FORM, NULL, VALUE("hello"), TEXT},
	{FORM, NULL, VALUE(""), TEXT},
	{FORM, NULL, VALUE("a=1&b=%20\t\r\n\f\x1b[1m"), TEXT},
	{FORM, NULL, VALUE("na\xc3\xafve \xe2\x82\xac"), TEXT},
	{FORM "; charset=UTF-8", NULL, VALUE("hello"), TEXT},
	{"Application/X-WWW-Form-URLencoded ;charset=x", NULL, VALUE("hello"), TEXT},
	{FORM, "identity", VALUE("hello"), TEXT},
	{FORM, NULL, VALUE("a\0b"), BYTES},
	{FORM, NULL, VALUE("\x01"), BYTES},
	{FORM, NULL, VALUE("a\x1f"), BYTES},
	{FORM, NULL,
	 VALUE("\xff\xfe"
	       "a"),
	 BYTES},
	{FORM, NULL, VALUE("broken off \xe2\x82"), BYTES},
	{FORM, "br", VALUE("as text by chance"), BYTES},
	/* What is said of a value is kept, however odd. */
	{NULL, NULL, VALUE("hello"), BYTES},
	{"", NULL, VALUE("hello"), BYTES},
	{"*/*", NULL, VALUE("hello"), "*/*"},
	{FORM "2", NULL, VALUE("hello"), FORM "2"},
};

TEST(form_content_type_is_replaced_by_a_detected_type)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct api_request put;

		send(*state, &put, "PUT", "/keys/k", rows[i].type, rows[i].encoding, rows[i].value);
		api_request_release(&put);
		expect_type(*state, "/keys/k", rows[i].expected);
	}
}

TEST(put_post_and_list_report_the_detected_type)
{
	struct api_request put, post;
	const struct ary_bytes *said = &put.call.response.body;

	send(*state, &put, "PUT", "/keys/a", FORM, NULL, (struct ary_bytes)VALUE("hello"));
	assert_non_null(memmem(said->data, said->size, "\"type\":\"" TEXT "\"",
			       sizeof("\"type\":\"" TEXT "\"") - 1));
	expect_words(*state, "/keys?include=meta", "\"type\":\"" TEXT "\"");
	api_request_release(&put);
	send(*state, &put, "PUT", "/keys/a", FORM, NULL, (struct ary_bytes)VALUE("\xff"));
	expect_words(*state, "/keys?include=meta", "\"type\":\"" BYTES "\"");
	api_request_release(&put);
	send(*state, &post, "POST", "/keys", FORM, NULL, (struct ary_bytes)VALUE("new"));
	expect_type(*state, api_request_field(&post, "Location"), TEXT);
	api_request_release(&post);
}

/* The text is shifted by one letter at a time, so that each character is split at the end of a
 * chunk. */
TEST(type_detection_inspects_every_chunk)
{
	uint8_t bytes[3 * CHUNK + 2];

	for (size_t first = 0; first < 3; first++) {
		struct ary_bytes value = {bytes, first + 3 * CHUNK - 3};
		struct api_request put;

		memset(bytes, 'a', first);
		for (size_t at = first; at < value.size; at += 3)
			memcpy(bytes + at, "\xe2\x82\xac", 3);
		send(*state, &put, "PUT", "/keys/k", FORM, NULL, value);
		api_request_release(&put);
		expect_type(*state, "/keys/k", TEXT);
		for (size_t at = first; at < value.size; at += CHUNK - 3) {
			bytes[at] = 0;
			send(*state, &put, "PUT", "/keys/k", FORM, NULL, value);
			api_request_release(&put);
			expect_type(*state, "/keys/k", BYTES);
			bytes[at] = 0xe2;
		}
		value.size--;
		send(*state, &put, "PUT", "/keys/k", FORM, NULL, value);
		api_request_release(&put);
		expect_type(*state, "/keys/k", BYTES);
	}
}
