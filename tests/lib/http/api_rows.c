/* SPDX-License-Identifier: MIT */
#include "lib/http/api_rows.h"

#include <stdio.h>
#include <string.h>

#include "api/auth/tokens.h"
#include "lib/test.h"

#define SECRET_SHA256 "2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b"

void api_rows_expect(struct api_fixture *fixture, const struct api_row *rows, size_t count)
{
	for (const struct api_row *row = rows; row < rows + count; row++) {
		struct api_request request;
		const struct ary_bytes *body = &request.call.response.body;
		unsigned status;

		api_request_init(&request, row->method, row->target);
		if (row->header != NULL)
			api_request_header(&request, row->header, row->value);
		status = api_request_send(fixture, &request);
		if (status != row->status ||
		    (row->text != NULL &&
		     (body->size == 0 ||
		      memmem(body->data, body->size, row->text, strlen(row->text)) == NULL)))
			fail_msg("%s %s: %u %.*s", row->method, row->target, status,
				 (int)body->size, (const char *)body->data);
		api_request_release(&request);
	}
}

void api_rows_allow(struct api_fixture *fixture, const char *permission, const char *prefix)
{
	struct ary_tokens *tokens;
	char line[200];

	(void)snprintf(line, sizeof(line), "ann %s " SECRET_SHA256 " %s\n", permission, prefix);
	assert_int_equal(ary_tokens_parse(ary_bytes_of(line), &tokens, NULL), ARY_OK);
	ary_api_set_tokens(fixture->api, tokens);
}
