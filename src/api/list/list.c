/* SPDX-License-Identifier: MIT */
#include "api/list/list.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/auth/authorize.h"
#include "api/auth/proxy_access.h"
#include "api/auth/tokens.h"
#include "api/keys/cold_read.h"
#include "api/keys/value_headers.h"
#include "api/list/count.h"
#include "api/list/list_query.h"
#include "api/list/list_writer.h"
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
#include "log/json_string.h"
#include "store/core/listed.h"
#include "store/core/scan_prefixes.h"
#include "store/core/upload.h"

/* ---- Pages ---- */

enum {
	STEP_KEYS = 128,
	/* A page ends after scanning this many index entries, even if it is not full. Expired keys
	 * are scanned but not listed, and there may be very many. */
	PAGE_KEYS = 8 * ARY_SCAN_KEYS_MAX,
	/* A Link header may have this many bytes, plus three for each byte of the longest key. */
	LINK_BYTES = 256,
	/* How often a streamed listing asks again for a page that another shard has shed. */
	RETRIES_MAX = 100,
};

/* A key from the index, or a common prefix that stands for all keys that begin with it. */
struct item {
	size_t size; /* bytes of the key or prefix in the page's `keys` */
	bool is_prefix;
	struct ary_entry entry;
};

struct page {
	struct ary_store *store;
	struct ary_call *call;		     /* for reading values; a text listing has none */
	const struct ary_prefixes *readable; /* the keys that the client may read; NULL: all */
	struct ary_list_query *query;
	struct ary_list_writer writer;
	uint64_t items_left;
	uint64_t keys_seen;
	/* The last key or prefix that the page has advanced past. */
	struct ary_buf last;
	bool last_is_prefix;
	/* The remaining fields describe the current step: one batch of keys from the index. */
	struct ary_scanned scanned;
	struct ary_buf keys;
	struct item items[STEP_KEYS];
	size_t count;
	size_t wanted;
	bool failed;
};

/* Returns the size of the common prefix, up to and including the delimiter, that is listed instead
 * of KEY. 0: KEY itself is listed. */
static size_t folded_size(const struct ary_list_query *query, struct ary_bytes key)
{
	struct ary_bytes delimiter = query->texts[ARY_LIST_DELIMITER];
	size_t prefix_size = query->texts[ARY_LIST_PREFIX].size;
	const uint8_t *at;

	if (delimiter.size == 0 || key.size == prefix_size)
		return 0;
	at = memmem(key.data + prefix_size, key.size - prefix_size, delimiter.data, delimiter.size);
	return at != NULL ? (size_t)(at - key.data) + delimiter.size : 0;
}

/* Scan callback: adds KEY, or its common prefix, to the page's `items`. Stops the scan after a
 * common prefix, so that the next scan can skip the keys that begin with it. */
static bool take_item(void *context, struct ary_bytes key, uint64_t seq)
{
	struct page *page = context;
	size_t folded = folded_size(page->query, key);
	struct item *item = &page->items[page->count];

	(void)seq;
	if (!ary_store_key_in_prefixes(page->readable, key))
		return true;
	*item = (struct item){folded > 0 ? folded : key.size, folded > 0, *page->scanned.entry};
	page->failed = !ary_buf_append(&page->keys, (struct ary_bytes){key.data, item->size});
	if (page->failed)
		return false;
	return ++page->count < page->wanted && !item->is_prefix;
}

/* Copies the next keys of the listing from the index to PAGE, at most WANTED keys. */
static enum ary_status take_step(struct page *page, size_t wanted)
{
	enum ary_status status = ARY_OK;

	page->keys.size = 0;
	page->count = 0;
	page->wanted = wanted < STEP_KEYS ? wanted : STEP_KEYS;
	page->scanned.keys = 0;
	page->scanned.is_cut = false;
	if (!page->query->is_at_end)
		status = ary_store_scan_prefixes(page->store, page->readable, &page->query->range,
						 take_item, page, &page->scanned);
	page->keys_seen += page->scanned.keys;
	return page->failed ? ARY_NO_MEMORY : status;
}

/* Whether the index may have more keys for PAGE than its last scan returned. */
static bool has_more(const struct page *page)
{
	return page->count > 0 || page->scanned.is_cut;
}

static bool is_full(const struct page *page)
{
	return page->items_left == 0 || ary_list_writer_is_full(&page->writer);
}

/* Adds KEY and its value to the page; ENTRY is its index entry. Skips a key that is gone. */
static enum ary_status add_key(struct page *page, struct ary_bytes key,
			       const struct ary_entry *entry, struct ary_error *err)
{
	struct ary_value value;
	enum ary_status status;

	if (!ary_list_writer_needs_values(&page->writer)) {
		page->items_left--;
		ary_list_writer_add_key_only(&page->writer, key, entry->seq);
		return ARY_OK;
	}
	status = ary_listed_charge(entry, &page->call->cold.charge, err);
	if (status == ARY_OK)
		status = ary_store_get_listed(page->store, key, entry, page->call->cold.has_slot,
					      &value, err);
	if (status == ARY_NOT_FOUND)
		return ARY_OK;
	if (status != ARY_OK)
		return status;
	page->items_left--;
	page->writer.with_by = page->query->with_by &&
			       ary_access_has(page->call, ARY_PERMISSION_WRITE, key);
	ary_list_writer_add_key(&page->writer, key, &value);
	ary_value_release(&value);
	return ARY_OK;
}

/* Resumes the listing after KEY; with IS_PREFIX, after all keys that begin with KEY. */
static enum ary_status advance(struct page *page, struct ary_bytes key, bool is_prefix)
{
	page->last.size = 0;
	page->last_is_prefix = is_prefix;
	return ary_list_query_advance(page->query, key, is_prefix) &&
			       ary_buf_append(&page->last, key)
		       ? ARY_OK
		       : ARY_NO_MEMORY;
}

static enum ary_status write_item(struct page *page, struct ary_bytes key, const struct item *item,
				  struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (item->is_prefix) {
		page->items_left--;
		ary_list_writer_add_prefix(&page->writer, key);
	} else {
		status = add_key(page, key, &item->entry, err);
	}
	return status == ARY_OK ? advance(page, key, item->is_prefix) : status;
}

/* Writes the page's current `items` to its text. On failure, *KEY_OUT (borrowed from the page) is
 * the key that failed. */
static enum ary_status write_step(struct page *page, struct ary_bytes *key_out,
				  struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	size_t offset = 0;

	for (size_t i = 0; i < page->count && status == ARY_OK && !is_full(page); i++) {
		const struct item *item = &page->items[i];

		*key_out = (struct ary_bytes){page->keys.data + offset, item->size};
		offset += item->size;
		status = write_item(page, *key_out, item, err);
	}
	/* The scan stopped at its limit of keys. Resume after the last key that it examined. */
	if (status == ARY_OK && page->scanned.is_cut && !is_full(page))
		status = advance(page, ary_buf_view(&page->scanned.last), false);
	return status;
}

/* Whether the page must end here, even if there are more keys. */
static bool is_over(const struct page *page)
{
	return is_full(page) || page->keys_seen >= PAGE_KEYS;
}

/* Ends the page. *NEXT_OUT gets the next page's token, or stays empty if there is none. Fails with
 * MOVING if keys may have moved to another shard while the page was built. */
static enum ary_status end_page(struct page *page, struct ary_buf *next_out)
{
	/* If the page hit a limit, look ahead one key to see whether another page follows. */
	enum ary_status status = is_over(page) ? take_step(page, 1) : ARY_OK;
	bool fits;

	if (status == ARY_OK && !ary_list_query_is_current(page->query, page->store))
		status = ARY_MOVING;
	if (status != ARY_OK)
		return status;
	fits = has_more(page)
		       ? ary_list_query_token(page->query, ary_buf_view(&page->last),
					      page->last_is_prefix, next_out)
		       : ary_list_query_boundary_token(page->query, page->readable, next_out);
	if (!fits)
		return ARY_NO_MEMORY;
	ary_list_writer_end(&page->writer, ary_buf_view(next_out));
	return page->writer.failed ? ARY_NO_MEMORY : ARY_OK;
}

static enum ary_status fill_page(struct page *page, struct ary_bytes *key_out,
				 struct ary_error *err)
{
	enum ary_status status;

	do {
		status = take_step(page, page->items_left);
		if (status == ARY_OK)
			status = write_step(page, key_out, err);
		if (page->writer.failed)
			status = ARY_NO_MEMORY;
	} while (status == ARY_OK && has_more(page) && !is_over(page));
	return status;
}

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

	if (next.size == 0)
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

static void release_page(struct page *page)
{
	ary_buf_release(&page->last);
	ary_buf_release(&page->keys);
	ary_buf_release(&page->scanned.last);
	ary_list_writer_release(&page->writer);
}

static struct page make_page(struct ary_api *api, struct ary_call *call,
			     struct ary_list_query *query)
{
	return (struct page){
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
	struct page page = make_page(api, call, query);
	struct ary_error err = {0};
	struct ary_buf next = {0};
	struct ary_bytes key = {0};
	enum ary_status status = fill_page(&page, &key, &err);

	if (status == ARY_OK)
		status = end_page(&page, &next);
	if (status == ARY_OK) {
		ary_list_writer_respond(call, &page.writer);
		add_link(api, call, page.writer.format, ary_buf_view(&next));
	} else if (status == ARY_NO_MEMORY) {
		(void)ary_problem_respond_status(call, status, NULL);
	} else if (status != ARY_WOULD_BLOCK) {
		(void)ary_problem_respond_key(call, status, key, &err);
	}
	ary_buf_release(&next);
	release_page(&page);
	return status == ARY_WOULD_BLOCK ? ary_cold_read_defer(call, ARY_READ_PAGE, ary_list_get)
					 : ARY_STEP_RESPOND;
}

/* ---- Streaming all keys ---- */

/* The state of a plain text response that streams all keys, page by page. */
struct stream {
	struct ary_list_query query;
	struct ary_grant *grant; /* a reference; NULL: the client may read all keys */
	struct page page;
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
	release_page(&stream->page);
	ary_list_query_release(&stream->query);
	ary_grant_unref(stream->grant);
	free(stream);
}

/* Moves on to the page that `token` names. For another shard's page, prepares a request. */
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
	struct page *page = &stream->page;
	struct ary_buf next = {0};
	struct ary_bytes key;
	enum ary_status status;

	page->writer.text = *out;
	page->writer.text.size = 0;
	page->keys_seen = 0;
	status = fill_page(page, &key, err);
	if (status == ARY_OK)
		status = end_page(page, &next);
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
		ary_diag_failure(ARY_DIAG_ERROR, "list_cut_off", &err);
	return status == ARY_OK;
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

/* Responds with all keys that QUERY (taken) selects, as text. */
static enum ary_step respond_stream(struct ary_api *api, struct ary_call *call,
				    struct ary_list_query *query)
{
	struct stream *stream = ary_try_alloc_zeroed(sizeof(*stream));
	struct ary_list_writer writer = {.format = ARY_LIST_PLAIN};
	bool is_end = false;

	if (stream == NULL) {
		ary_list_query_release(query);
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	}
	stream->query = *query;
	stream->page = make_page(api, call, &stream->query);
	stream->page.items_left = UINT64_MAX;
	if (call->grant != NULL)
		stream->grant = ary_grant_ref(call->grant);
	writer.failed = !prepare_requests(api, call, stream) ||
			!next_chunk(stream, &writer.text, &is_end);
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

/* Cuts the key range of QUERY to the shard that owns the start of the range. If that is another
 * shard, proxies CALL to it and returns PARK. */
static enum ary_step enter_shard(struct ary_api *api, struct ary_call *call,
				 struct ary_list_query *query)
{
	const struct ary_placement *placement;
	enum ary_step step;

	if (!ary_placements_exist(ary_api_store(api)))
		return ARY_STEP_GO_ON;
	placement = ary_list_query_enter_shard(query, ary_api_store(api));
	if (query->count && query->boundary.size > 0)
		return ary_proxy_refuse_cross_shard(call, query->placements,
						    query->texts[ARY_LIST_PREFIX]);
	step = ary_proxy_to(api, call, placement);
	return ary_proxy_is_active(call) ? call->action->begin(api, call) : step;
}

enum ary_step ary_list_get(struct ary_api *api, struct ary_call *call)
{
	struct ary_list_query query;
	enum ary_step step = ary_list_query_parse(call, api->options.key_bytes_max, &query);

	if (step == ARY_STEP_GO_ON)
		step = enter_shard(api, call, &query);
	if (step == ARY_STEP_GO_ON && query.count)
		return ary_list_count(api, call, &query);
	if (step == ARY_STEP_GO_ON && ary_list_format_of(call) == ARY_LIST_PLAIN &&
	    !ary_query_has(call, "limit"))
		return respond_stream(api, call, &query);
	if (step == ARY_STEP_GO_ON)
		step = respond_page(api, call, &query);
	ary_list_query_release(&query);
	return step;
}
