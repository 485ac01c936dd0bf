/* SPDX-License-Identifier: MIT */
/* Promise: a response in the middle of a request body is complete, has Connection: close, and ends
 * the connection. A failed send is reported, and frees the response. */
/* Tier: asan */
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/alloc.h"
#include "http/reply.h"
#include "lib/test.h"

static void make(struct ary_response *response)
{
	memset(response, 0, sizeof(*response));
	response->status = 413;
	ary_response_field(response, "Content-Type", "%s", "text/x");
	assert_true(ary_buf_append(&response->owned, ary_bytes_of("too long")));
	response->body = ary_buf_view(&response->owned);
}

enum { TEXT_BYTES = 1024 };

/* Sends an answer, and reads TEXT of it. */
static void send_answer(bool is_size_only, char text[TEXT_BYTES])
{
	struct ary_response response;
	size_t size = 0;
	ssize_t got;
	int ends[2];

	make(&response);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	assert_true(ary_reply_send_early(ends[0], &response, is_size_only));
	assert_int_equal(response.status, 0);
	assert_null(response.owned.data);
	while ((got = read(ends[1], text + size, TEXT_BYTES - 1 - size)) > 0)
		size += (size_t)got;
	assert_int_equal(got, 0);
	text[size] = '\0';
	close(ends[0]);
	close(ends[1]);
}

TEST(error_sent_before_the_request_body_ends_is_complete_and_has_connection_close)
{
	char text[TEXT_BYTES];

	send_answer(false, text);
	assert_memory_equal(text, "HTTP/1.1 413 ", 13);
	assert_non_null(strstr(text, " GMT\r\nConnection: close\r\nContent-Length: 8\r\n"));
	assert_non_null(strstr(text, "\r\nDate: "));
	assert_string_equal(strstr(text, "Content-Type"), "Content-Type: text/x\r\n\r\ntoo long");
}

TEST(error_sent_mid_body_to_a_head_request_has_a_content_length_but_no_body)
{
	char text[TEXT_BYTES];

	send_answer(true, text);
	assert_non_null(strstr(text, "\r\nContent-Length: 8\r\n"));
	assert_string_equal(strstr(text, "Content-Type"), "Content-Type: text/x\r\n\r\n");
}

TEST(send_to_a_closed_peer_fails_and_frees_the_response)
{
	struct ary_response response;
	int ends[2];

	make(&response);
	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	close(ends[1]);
	assert_false(ary_reply_send_early(ends[0], &response, false));
	assert_null(response.owned.data);
	close(ends[0]);
}

TEST(sending_an_error_before_the_request_body_ends_fails_when_out_of_memory)
{
	bool sent = false;
	int ends[2];

	assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
	for (uint64_t nth = 1; !sent; nth++) {
		struct ary_response response;

		make(&response);
		ary_alloc_fail_at(nth, 1);
		sent = ary_reply_send_early(ends[0], &response, false);
		ary_alloc_fail_at(0, 0);
		assert_true(!sent || nth > 1);
	}
	close(ends[0]);
	close(ends[1]);
}
