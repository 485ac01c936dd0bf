/* SPDX-License-Identifier: MIT */
#include "api/list/list.h"

#include <stdlib.h>

#include "api/auth/authorize.h"
#include "api/auth/proxy_access.h"
#include "api/auth/tokens.h"
#include "api/keys/cold_read.h"
#include "api/list/count.h"
#include "api/list/list_page.h"
#include "api/message/context.h"
#include "api/message/host.h"
#include "api/message/negotiate.h"
#include "api/message/problem.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/proxy.h"
#include "api/proxy/verdict.h"
#include "base/alloc.h"
#include "base/diag.h"

/* ---- Pages ---- */

enum {
	/* A Link header may have this many bytes, plus three for each byte of the longest key. */
	LINK_BYTES = 256,
	/* How often a streamed listing asks again for a page that another shard has shed. */
	RETRIES_MAX = 100,
};

/* Appends the query parameters of CALL, with `next` last and set to NEXT. */
static bool append_parameters(const struct ary_call *call, struct ary_bytes next,
			      struct ary_buf *out)
{
	struct ary_bytes query = call->query;
	struct ary_buf storage = {0};
	struct ary_bytes name, value;
	bool fits = true;

	while (fits && ary_query_next(&query, &name, &value)) {
		if (ary_bytes_equal(name, ary_bytes_of("next")))
			continue;
		/* Decodes and encodes each value, so that the result is a valid URL whatever the
		 * client sent. */
		fits = ary_form_decode(value, &storage, &value) == ARY_OK &&
		       ary_buf_append(out, name) && ary_buf_append(out, ary_bytes_of("=")) &&
		       ary_percent_encode(value, out) && ary_buf_append(out, ary_bytes_of("&"));
	}
	ary_buf_release(&storage);
	return fits && ary_buf_append(out, ary_bytes_of("next=")) && ary_buf_append(out, next);
}

/* Adds a Link header with NEXT, the token of the next page. If the header does not fit, a JSON
 * response omits it, because its body has the token too. A plain text response fails instead:
 * without the header, it would seem to be the last page. */
static void add_link(struct ary_api *api, struct ary_call *call, enum ary_list_format format,
		     struct ary_bytes next)
{
	struct ary_response *response = &call->response;
	struct ary_buf link = {0};
	struct ary_bytes prefix;
	bool fits;

	if (next.size == 0 || call->is_inner)
		return;
	prefix = ary_forwarded_prefix(call);
	fits = ary_buf_append(&link, ary_bytes_of("<")) && ary_buf_append(&link, prefix) &&
	       ary_buf_append(&link, ary_bytes_of("/keys?")) &&
	       append_parameters(call, next, &link) &&
	       ary_buf_append(&link, ary_bytes_of(">; rel=\"next\""));
	if (!fits)
		response->incomplete = true;
	else if (link.size - prefix.size <= 3 * api->options.key_bytes_max + LINK_BYTES)
		ary_response_plain(response, "Link", ary_buf_view(&link));
	else if (format == ARY_LIST_PLAIN)
		(void)ary_problem_respond(call, ARY_PROBLEM_TARGET_TOO_LONG,
					  "the link to the next page would be too long");
	ary_buf_release(&link);
}

static struct ary_list_page make_page(struct ary_api *api, struct ary_call *call,
				      struct ary_list_query *query)
{
	return (struct ary_list_page){
		.store = ary_api_store(api),
		.call = call,
		.readable = ary_access_keys(call, ARY_PERMISSION_READ),
		.query = query,
		.writer = {.format = ary_list_format_of(call),
			   .is_keys_only = query->texts[ARY_LIST_INCLUDE].size == 0 &&
					   ary_prefer_has(call, "keys-only"),
			   .with_meta = query->with_meta,
			   .with_value = query->with_value},
		.items_left = query->limit,
	};
}

static enum ary_step respond_page(struct ary_api *api, struct ary_call *call,
				  struct ary_list_query *query)
{
	struct ary_list_page page = make_page(api, call, query);
	struct ary_error err = {0};
	struct ary_buf next = {0};
	struct ary_bytes key = {0};
	enum ary_status status = ary_list_page_build(&page, &next, &key, &err);

	if (status == ARY_OK) {
		ary_list_writer_respond(call, &page.writer);
		add_link(api, call, page.writer.format, ary_buf_view(&next));
	} else if (status == ARY_NO_MEMORY) {
		(void)ary_problem_respond_status(call, status, NULL);
	} else if (status != ARY_WOULD_BLOCK) {
		(void)ary_problem_respond_key(call, status, key, &err);
	}
	ary_buf_release(&next);
	ary_list_page_release(&page);
	return status == ARY_WOULD_BLOCK ? ary_cold_read_defer(call, ARY_READ_PAGE, ary_list_get)
					 : ARY_STEP_RESPOND;
}

/* ---- Streaming all keys ---- */

/* The state of a plain text response that streams all keys, page by page. */
struct stream {
	struct ary_list_query query;
	struct ary_grant *grant; /* a reference; NULL: the client may read all keys */
	struct ary_list_page page;
	struct ary_env *env;
	uint64_t sent_ms; /* when the stream began, or last had a key to send */
	/* The remaining fields serve a sharded store. */
	struct ary_upstream *upstream; /* fetches other shards' pages; NULL if not sharded */
	struct ary_buf target;	       /* URL path and query for other shards, without `token` */
	struct ary_buf fields;	       /* request headers for other shards */
	struct ary_buf token;	       /* continuation token of the next page */
	struct ary_upstream_request *outgoing; /* to the page's shard; NULL: the page is local */
	unsigned retries;		       /* of the current page */
	bool is_end;
};

static void free_stream(void *context)
{
	struct stream *stream = context;

	if (stream->outgoing != NULL)
		stream->upstream->destroy(stream->outgoing);
	ary_buf_release(&stream->target);
	ary_buf_release(&stream->fields);
	ary_buf_release(&stream->token);
	ary_list_page_release(&stream->page);
	ary_list_query_release(&stream->query);
	ary_grant_unref(stream->grant);
	free(stream);
}

/* Moves on to the page that `token` names, or to the first page if `token` is empty. For another
 * shard's page, prepares a request. */
static enum ary_status turn_page(struct stream *stream, struct ary_error *err)
{
	enum ary_status status =
		ary_list_query_resume(&stream->query, ary_buf_view(&stream->token));
	const struct ary_placement *placement;
	size_t size = stream->target.size;
	struct ary_upstream_request *outgoing;
	bool fits;

	if (status != ARY_OK)
		return ary_fail(err, status, "the next page cannot be found");
	placement = ary_list_query_enter_shard(&stream->query, stream->page.store);
	if (placement->state == ARY_PLACEMENT_HERE)
		return ARY_OK;
	outgoing = stream->outgoing = stream->upstream->create(stream->upstream);
	fits = outgoing != NULL && ary_buf_append(&stream->target, ary_buf_view(&stream->token)) &&
	       ary_proxy_address(outgoing, placement, ary_buf_view(&stream->target)) &&
	       ary_buf_append(&outgoing->fields, ary_buf_view(&stream->fields));
	stream->target.size = size;
	return fits ? ARY_OK : ary_fail(err, ARY_NO_MEMORY, "no memory for a listing");
}

/* Fetches more of the listing's page if another shard serves it. Otherwise calls WAKE at once. */
static void prepare_page(void *context, void (*wake)(void *wake_context), void *wake_context)
{
	struct stream *stream = context;

	if (stream->outgoing == NULL) {
		wake(wake_context);
		return;
	}
	stream->outgoing->body.size = 0;
	stream->outgoing->wake = wake;
	stream->outgoing->wake_context = wake_context;
	stream->upstream->submit(stream->outgoing);
}

static enum ary_status end_request(struct stream *stream)
{
	stream->upstream->destroy(stream->outgoing);
	stream->outgoing = NULL;
	return ARY_OK;
}

/* Moves the bytes received from another shard to OUT. At the end of the page, takes the next token
 * from its Link header. If the page was shed, keeps the token, to request the page again. */
static enum ary_status take_remote_page(struct stream *stream, struct ary_buf *out,
					struct ary_error *err)
{
	struct ary_upstream_request *outgoing = stream->outgoing;
	struct ary_buf before = *out;
	struct ary_bytes link, rest;

	if (ary_verdict_is_shed(outgoing) && stream->retries++ < RETRIES_MAX) {
		out->size = 0;
		return end_request(stream);
	}
	if (outgoing->error.status == ARY_OK && outgoing->status != 200)
		return ary_fail(err, ARY_IO, "the next shard responded with status %u",
				outgoing->status);
	*err = outgoing->error;
	if (err->status != ARY_OK)
		return err->status;
	*out = outgoing->body;
	outgoing->body = before;
	if (!outgoing->is_done)
		return ARY_OK;
	stream->token.size = 0;
	stream->retries = 0;
	link = ary_proxy_reply_field(outgoing, "Link");
	while (link.size > 0 && !ary_bytes_start_with(link, ary_bytes_of("next=")))
		link = ary_bytes_skip(link, 1);
	(void)ary_bytes_cut(link, '=', &link);
	if (!ary_buf_append(&stream->token, ary_bytes_cut(link, '>', &rest)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a listing");
	return end_request(stream);
}

/* Writes a page of this shard's own keys to OUT. If keys may have moved to another shard meanwhile,
 * discards the page, so that it is built again. */
static enum ary_status make_local_page(struct stream *stream, struct ary_buf *out,
				       struct ary_error *err)
{
	struct ary_list_page *page = &stream->page;
	struct ary_buf next = {0};
	struct ary_bytes key;
	enum ary_status status;

	page->writer.text = *out;
	page->writer.text.size = 0;
	status = ary_list_page_build(page, &next, &key, err);
	*out = page->writer.text;
	page->writer.text = (struct ary_buf){0};
	if (status == ARY_MOVING && stream->token.size > 0 && stream->upstream != NULL) {
		out->size = 0;
		return ARY_OK;
	}
	/* A listing that began before the store was sharded cannot follow keys to other shards. */
	if (status == ARY_MOVING)
		status = ary_fail(err, status, "keys may have moved to another shard");
	ary_buf_release(&stream->token);
	stream->token = next;
	return status;
}

/* Whether the client of a search has disconnected. A failed send would show that, but there may be
 * nothing to send for many pages. CHUNK is the latest output. */
static bool has_client_left(struct stream *stream, const struct ary_buf *chunk)
{
	if (stream->query.needle == NULL || stream->is_end)
		return false;
	uint64_t now_ms = ary_monotonic_ms(stream->env);

	if (chunk->size == 0)
		return ary_call_is_abandoned(stream->page.call, now_ms - stream->sent_ms);
	stream->sent_ms = now_ms;
	return false;
}

/* Writes the next chunk of the listing to OUT. Aborts the response if the client's permissions have
 * changed. */
static bool next_chunk(void *context, struct ary_buf *out, bool *is_end_out)
{
	struct stream *stream = context;
	struct ary_error err = {.status = ARY_NO_MEMORY, .text = "no memory for a listing"};
	enum ary_status status;

	if (ary_grant_is_revoked(stream->grant))
		return false;
	*is_end_out = stream->is_end;
	if (stream->is_end) {
		out->size = 0;
		return true;
	}
	status = stream->outgoing != NULL ? take_remote_page(stream, out, &err)
					  : make_local_page(stream, out, &err);
	stream->is_end = stream->outgoing == NULL && stream->token.size == 0;
	*is_end_out = stream->is_end;
	if (status == ARY_OK && stream->upstream != NULL && stream->outgoing == NULL &&
	    !stream->is_end)
		status = turn_page(stream, &err);
	if (status != ARY_OK)
		ary_diag_cut_off(ARY_DIAG_ERROR, "list_cut_off", &err);
	return status == ARY_OK && !has_client_left(stream, out);
}

/* Prepares STREAM to request pages from other shards for CALL. Returns false if out of memory. */
static bool prepare_requests(struct ary_api *api, struct ary_call *call, struct stream *stream)
{
	if (stream->query.placements == NULL)
		return true;
	stream->upstream = api->upstream;
	return ary_buf_printf(&stream->target, "/keys?%slimit=1000&",
			      ary_proxy_access_is_limited(call) ? ARY_PROXY_LIMITED : "") &&
	       append_parameters(call, (struct ary_bytes){NULL, 0}, &stream->target) &&
	       ary_proxy_request_fields(call, ARY_FIELD_BIT(ARY_FIELD_ACCEPT_ENCODING),
					&stream->fields);
}

/* Responds with all keys that QUERY (taken) selects, as text. IS_LOCAL: this shard has the first
 * page. */
static enum ary_step respond_stream(struct ary_api *api, struct ary_call *call,
				    struct ary_list_query *query, bool is_local)
{
	struct stream *stream = ary_try_alloc_zeroed(sizeof(*stream));
	struct ary_list_writer writer = {.format = ARY_LIST_PLAIN};
	struct ary_error err;
	bool is_end = false;

	if (stream == NULL) {
		ary_list_query_release(query);
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	}
	stream->query = *query;
	stream->page = make_page(api, call, &stream->query);
	stream->page.items_left = UINT64_MAX;
	stream->env = api->options.env;
	stream->sent_ms = ary_monotonic_ms(stream->env);
	if (call->grant != NULL)
		stream->grant = ary_grant_ref(call->grant);
	writer.failed =
		!prepare_requests(api, call, stream) ||
		!(is_local ? next_chunk(stream, &writer.text, &is_end)
			   : ary_buf_append(&stream->token, stream->query.texts[ARY_LIST_NEXT]) &&
				     turn_page(stream, &err) == ARY_OK);
	ary_list_writer_respond(call, &writer);
	if (is_end || writer.failed) {
		free_stream(stream);
		return ARY_STEP_RESPOND;
	}
	call->response.source =
		(struct ary_body_source){.next = next_chunk,
					 .destroy = free_stream,
					 .context = stream,
					 .prepare = stream->upstream != NULL ? prepare_page : NULL};
	call->response.body.size = ARY_BODY_SIZE_UNKNOWN;
	/* Close after HEAD: the HTTP library sends a final chunk even for HEAD. */
	call->response.close = call->method == ARY_HEAD;
	return ARY_STEP_RESPOND;
}

static bool is_streamed(const struct ary_call *call)
{
	return ary_list_format_of(call) == ARY_LIST_PLAIN && !ary_query_has(call, "limit");
}

/* Cuts the key range of QUERY to the shard that owns the start of the range. If that is another
 * shard, clears *IS_LOCAL_OUT, proxies CALL to it and returns PARK.
 *
 * A streamed search is not proxied: while the owner finds nothing it is silent, and would time out.
 * The stream fetches the owner's pages instead. */
static enum ary_step enter_shard(struct ary_api *api, struct ary_call *call,
				 struct ary_list_query *query, bool *is_local_out)
{
	const struct ary_placement *placement;
	enum ary_step step;

	if (!ary_placements_exist(ary_api_store(api)))
		return ARY_STEP_GO_ON;
	placement = ary_list_query_enter_shard(query, ary_api_store(api));
	if (query->count && query->boundary.size > 0)
		return ary_proxy_refuse_cross_shard(call, query->placements,
						    query->texts[ARY_LIST_PREFIX]);
	*is_local_out = placement->state == ARY_PLACEMENT_HERE;
	if (query->needle != NULL && is_streamed(call) && placement->state != ARY_PLACEMENT_UNKNOWN)
		return ARY_STEP_GO_ON;
	step = ary_proxy_to(api, call, placement);
	return ary_proxy_is_active(call) ? call->action->begin(api, call) : step;
}

enum ary_step ary_list_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_list_query query;
	enum ary_step step = ary_list_query_parse(call, api->options.key_bytes_max, &query);
	bool is_local = true;

	if (step == ARY_STEP_GO_ON)
		step = enter_shard(api, call, &query, &is_local);
	if (step == ARY_STEP_GO_ON && query.count)
		return ary_list_count(api, call, &query);
	if (step == ARY_STEP_GO_ON && is_streamed(call))
		return respond_stream(api, call, &query, is_local);
	if (step == ARY_STEP_GO_ON)
		step = respond_page(api, call, &query);
	ary_list_query_release(&query);
	return step;
}
