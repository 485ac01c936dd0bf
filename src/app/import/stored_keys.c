/* SPDX-License-Identifier: MIT */
#include "app/import/stored_keys.h"

#include <stdio.h>

#include "api/message/date.h"
#include "base/base64.h"
#include "log/meta.h"

enum { PAGE_KEYS = 1000, NAME_BYTES = 32 };

struct listing {
	struct ary_connection *remote;
	struct ary_bytes prefix; /* of all keys */
	ary_stored_keys_visitor visit;
	void *context;
	bool is_keys_only;
	struct ary_buf next; /* the token of the next page; empty: there is none */
	bool is_page_whole;
	struct ary_buf key;
	struct ary_buf value;
};

bool ary_stored_keys_read_bytes(const struct ary_reply *reply, const char *name,
				struct ary_buf *storage, struct ary_bytes *out)
{
	char name64[NAME_BYTES];

	(void)snprintf(name64, sizeof(name64), "%s_b64", name);
	const char *text = ary_reply_text(reply, name, NULL);
	const char *base64 = ary_reply_text(reply, name64, NULL);

	storage->size = 0;
	if (text == NULL &&
	    (base64 == NULL || ary_base64_decode(ary_bytes_of(base64), storage) != ARY_OK))
		return false;
	*out = text != NULL ? ary_bytes_of(text) : ary_buf_view(storage);
	return true;
}

bool ary_stored_keys_read_name(const struct ary_reply *reply, struct ary_buf *storage,
			       struct ary_bytes *out)
{
	return ary_stored_keys_read_bytes(reply, "key", storage, out);
}

uint64_t ary_stored_keys_read_time(const struct ary_reply *reply, const char *name)
{
	uint64_t ms;

	return ary_date_parse_rfc3339(ary_bytes_of(ary_reply_text(reply, name, "")), &ms) ? ms : 0;
}

/* A page has the metadata in its canonical form. No string has this text, for its bare quotes. */
static struct ary_bytes meta_of(struct ary_bytes line)
{
	static const char start[] = ",\"meta\":{";
	const uint8_t *at = memmem(line.data, line.size, start, strlen(start));

	if (at == NULL)
		return (struct ary_bytes){NULL, 0};
	line = ary_bytes_skip(line, (size_t)(at - line.data) + strlen(start) - 1);
	return (struct ary_bytes){line.data, ary_meta_span(line)};
}

static enum ary_status refuse_page(const struct listing *listing, struct ary_error *err)
{
	return ary_fail(err, ARY_CORRUPT, "%.100s: the response is not a page of the keys",
			listing->remote->server.url.base);
}

/* ITEM was parsed from LINE. */
static enum ary_status take_item(struct listing *listing, struct ary_bytes line,
				 const struct ary_reply *item, struct ary_error *err)
{
	struct ary_stored_key stored = {
		.modified_ms = ary_stored_keys_read_time(item, "modified"),
		.attributes = {.type = ary_bytes_of(ary_reply_text(item, "type", "")),
			       .encoding = ary_bytes_of(ary_reply_text(item, "encoding", "")),
			       .expires_ms = ary_stored_keys_read_time(item, "expires"),
			       .meta = meta_of(line)},
	};

	if (ary_reply_has(item, "prefix") || ary_reply_has(item, "prefix_b64"))
		return ARY_OK;
	if (ary_reply_has(item, "next")) {
		listing->is_page_whole = true;
		return ary_buf_append(&listing->next,
				      ary_bytes_of(ary_reply_text(item, "next", "")))
			       ? ARY_OK
			       : ary_fail(err, ARY_NO_MEMORY, "no memory for a page of keys");
	}
	if (!ary_stored_keys_read_name(item, &listing->key, &stored.key) ||
	    !ary_bytes_start_with(stored.key, listing->prefix) ||
	    !ary_reply_number(item, "seq", &stored.seq) ||
	    !(listing->is_keys_only || ary_reply_number(item, "size", &stored.size)))
		return refuse_page(listing, err);
	stored.has_value =
		ary_stored_keys_read_bytes(item, "value", &listing->value, &stored.value);
	return listing->visit(listing->context, &stored, err);
}

/* Reads the page that the parameters of the connection select. */
static enum ary_status read_page(struct listing *listing, struct ary_error *err)
{
	struct ary_connection *remote = listing->remote;
	struct ary_transfer_request request = {.method = ARY_GET,
					       .fields = {"Accept: application/x-ndjson"}};

	if (listing->is_keys_only)
		request.fields[1] = "Prefer: keys-only";
	else
		ary_connection_add(remote, "include", ary_bytes_of("meta,value"));
	ary_connection_collect(remote, &request);
	enum ary_status status = ary_connection_request(remote, "/keys", &request, err);
	listing->next.size = 0;
	listing->is_page_whole = false;
	for (struct ary_bytes rest = ary_buf_view(&remote->page);
	     status == ARY_OK && rest.size > 0;) {
		const struct ary_bytes line = ary_bytes_cut(rest, '\n', &rest);
		struct ary_reply item = ary_reply_parse(line);

		status = take_item(listing, line, &item, err);
		ary_reply_release(&item);
	}
	return status == ARY_OK && !listing->is_page_whole ? refuse_page(listing, err) : status;
}

static void release(struct listing *listing)
{
	ary_buf_release(&listing->next);
	ary_buf_release(&listing->key);
	ary_buf_release(&listing->value);
}

/* Reads up to PAGES_MAX pages of the prefix of FILES, and releases LISTING. */
static enum ary_status list(struct listing *listing, const struct ary_import_files *files,
			    uint64_t pages_max, struct ary_error *err)
{
	struct ary_connection *remote = listing->remote;
	enum ary_status status;

	listing->prefix = ary_bytes_of(files->config->import_prefix);
	do {
		ary_connection_add(remote, "prefix", listing->prefix);
		ary_connection_add_number(remote, "limit", PAGE_KEYS);
		if (ary_import_files_are_env(files))
			ary_connection_add(remote, "delimiter", ary_bytes_of("/"));
		ary_connection_add(remote, "next", ary_buf_view(&listing->next));
		status = read_page(listing, err);
	} while (status == ARY_OK && listing->next.size > 0 && --pages_max > 0);
	release(listing);
	return status;
}

enum ary_status ary_stored_keys_list(struct ary_connection *remote,
				     const struct ary_import_files *files,
				     ary_stored_keys_visitor visit, void *context,
				     struct ary_error *err)
{
	struct listing listing = {.remote = remote, .visit = visit, .context = context};

	return list(&listing, files, UINT64_MAX, err);
}

enum ary_status ary_stored_keys_list_names(struct ary_connection *remote,
					   const struct ary_import_files *files, uint64_t pages_max,
					   ary_stored_keys_visitor visit, void *context,
					   struct ary_error *err)
{
	struct listing listing = {.remote = remote,
				  .visit = visit,
				  .context = context,
				  .is_keys_only = true};

	return list(&listing, files, pages_max, err);
}

enum ary_status ary_stored_keys_get(struct ary_connection *remote, struct ary_bytes key,
				    ary_stored_keys_visitor visit, void *context,
				    struct ary_error *err)
{
	struct listing listing = {.remote = remote,
				  .prefix = key,
				  .visit = visit,
				  .context = context};

	ary_connection_add(remote, "key", key);
	enum ary_status status = read_page(&listing, err);
	release(&listing);
	return status;
}
