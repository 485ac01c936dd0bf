/* SPDX-License-Identifier: MIT */
#include "http/request.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "env/env.h"
#include "http/header_space.h"

/* The most free request objects that a pool keeps for reuse. A pool gets that large only if so many
 * requests were in progress at once. */
enum { FREE_MAX = 128 };

enum { FIELDS_FIRST = 16 };

static void destroy(struct ary_http_request *request)
{
	ary_buf_release(&request->target);
	ary_call_spares_release(&request->spares);
	free(request->fields);
	free(request);
}

static struct ary_http_request *create(void)
{
	struct ary_http_request *request = ary_try_alloc(sizeof(*request));

	if (request != NULL)
		memset(request, 0, offsetof(struct ary_http_request, call));
	return request;
}

struct ary_http_request *ary_request_pool_get(struct ary_request_pool *pool)
{
	struct ary_http_request *request = pool->first;

	if (request == NULL)
		return create();
	pool->first = request->next;
	pool->count--;
	request->target.size = 0;
	request->has_target = false;
	request->has_call = false;
	request->is_counted = false;
	request->is_charged = false;
	request->lookup = (struct ary_reply_cache_lookup){0};
	request->abort_status = 0;
	request->arrived_ns = 0;
	return request;
}

void ary_request_pool_put(struct ary_request_pool *pool, struct ary_http_request *request)
{
	if (request == NULL)
		return;
	if (pool->count == FREE_MAX) {
		destroy(request);
		return;
	}
	request->next = pool->first;
	pool->first = request;
	pool->count++;
}

/* Hides the query of TARGET from libmicrohttpd, which is about to parse it in place. Each parameter
 * would take 64 bytes of the connection's memory, which has room for only some hundred. The api
 * layer parses its own copy. */
static void hide_query(const char *target)
{
	char *mark = strchr(target, '?');

	if (mark != NULL)
		mark[1] = '\0';
}

void ary_http_request_set_target(struct ary_http_request *request, const char *target)
{
	request->target.size = 0;
	request->target_start = target;
	request->has_target = ary_buf_append(&request->target, ary_bytes_of(target));
	hide_query(target);
}

/* The state while the head of a request is read from libmicrohttpd. */
struct reading {
	struct ary_http_request *request;
	size_t entry_count; /* how many header fields and cookies the head has */
	bool failed;
};

static bool grow_fields(struct ary_http_request *request)
{
	size_t capacity = request->field_capacity > 0 ? 2 * request->field_capacity : FIELDS_FIRST;
	struct ary_field *fields = ary_try_realloc(request->fields, capacity * sizeof(*fields));

	if (fields == NULL)
		return false;
	request->fields = fields;
	request->field_capacity = capacity;
	return true;
}

static enum MHD_Result add_field(void *context, enum MHD_ValueKind kind, const char *name,
				 size_t name_size, const char *value, size_t value_size)
{
	struct reading *reading = context;
	struct ary_http_request *request = reading->request;
	struct ary_request *head = &request->call.request;

	reading->entry_count++;
	if (kind != MHD_HEADER_KIND)
		return MHD_YES;
	if (head->field_count == request->field_capacity && !grow_fields(request)) {
		reading->failed = true;
		return MHD_NO;
	}
	request->fields[head->field_count++] = ary_field_of(
		(struct ary_bytes){(const uint8_t *)name, name_size},
		(struct ary_bytes){(const uint8_t *)value, value != NULL ? value_size : 0});
	return MHD_YES;
}

bool ary_http_request_set_fields(struct ary_http_request *request,
				 struct MHD_Connection *connection, size_t room_bytes)
{
	struct reading reading = {.request = request};

	MHD_get_connection_values_n(connection, MHD_HEADER_KIND | MHD_COOKIE_KIND, add_field,
				    &reading);
	request->call.request.fields = request->fields;
	request->room_bytes = ary_header_space_after_head(connection, &request->call.request,
							  reading.entry_count, room_bytes);
	return !reading.failed;
}

void ary_http_request_accept_head(struct ary_http_request *request,
				  const struct ary_request_framing *framing)
{
	request->call.request.has_length = framing->has_length;
	request->call.request.length = framing->length;
	request->call.request.has_body = framing->is_chunked || framing->length > 0;
	request->expects_continue = framing->expects_continue;
	for (size_t i = 0; i < request->call.request.field_count; i++)
		request->fields[i].value = ary_bytes_trim(request->fields[i].value);
}

void ary_request_pool_release(struct ary_request_pool *pool)
{
	while (pool->first != NULL) {
		struct ary_http_request *request = pool->first;

		pool->first = request->next;
		destroy(request);
	}
	pool->count = 0;
}
