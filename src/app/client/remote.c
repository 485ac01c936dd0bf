/* SPDX-License-Identifier: MIT */
#include "app/client/remote.h"

#include <inttypes.h>

#include "api/admin/report.h"
#include "api/list/list_writer.h"
#include "api/reply/released.h"
#include "app/client/connection.h"
#include "app/options/console.h"
#include "log/json_string.h"

enum { PAGE_KEYS = 1000 };

/* Adds the parameter of --stale, if CONFIG has that option. */
static void add_consistency(const struct ary_config *config, struct ary_connection *remote)
{
	if (config->stale)
		ary_connection_add(remote, "consistency", ary_bytes_of("stale"));
}

/* Returns the feature that a plain read with CONFIG needs; see ary_connection_report. */
static const char *feature_of_read(const struct ary_config *config)
{
	if (*config->contains != '\0')
		return "--contains";
	return config->stale ? "--stale" : NULL;
}

/* As ary_connection_report, for a command that takes --stale. */
static enum ary_exit report_failed_read(const struct ary_connection *remote, const char *feature,
					struct ary_error *err)
{
	if (!remote->server.config->stale &&
	    ary_released_says(&remote->transfer.reply, ARY_RELEASED_STALE_HINT))
		return ary_complain(ARY_EXIT_STORE, "%s; --stale reads without a quorum",
				    err->text);
	return ary_connection_report(remote, feature, err);
}

static enum ary_exit report_read(const struct ary_connection *remote, struct ary_bytes key,
				 enum ary_status status, struct ary_error *err)
{
	if (status == ARY_OK)
		return ARY_EXIT_OK;
	if (status == ARY_NOT_FOUND)
		return ary_console_miss("Key not found", key);
	return report_failed_read(remote, feature_of_read(remote->server.config), err);
}

/* Receives a chunk of the reply body, and prints its BYTES. Returns false without printing if the
 * reply is not from an Aryavarth server. CONTEXT is the struct ary_transfer. */
static bool print_chunk(void *context, struct ary_bytes bytes)
{
	if (!ary_transfer_is_ours(context))
		return false;
	ary_console_write_value(bytes);
	return ary_console_good();
}

enum ary_exit ary_remote_get(const struct ary_config *config, struct ary_bytes key)
{
	struct ary_transfer_request request = {.method = ARY_GET, .sink = print_chunk};
	struct ary_error err = {.status = ARY_OK};
	struct ary_connection remote;
	enum ary_exit code = ary_connection_open(config, ARY_LOCAL_READ, &remote);
	enum ary_status status;
	bool is_foreign;

	if (code != ARY_EXIT_OK)
		return code;
	request.sink_context = &remote.transfer;
	if (*config->at != '\0')
		ary_connection_add(&remote, "at", ary_bytes_of(config->at));
	add_consistency(config, &remote);
	status = ary_connection_request_key(&remote, key, &request, &err);
	is_foreign = remote.transfer.status == 200 && !ary_transfer_is_ours(&remote.transfer);
	if (status == ARY_OK && !is_foreign)
		ary_console_end_line();
	if (is_foreign)
		code = ary_connection_report_foreign(&remote);
	else if (!ary_console_good())
		code = ARY_EXIT_STORE; /* ary_console_finish prints the reason */
	else if (remote.transfer.sink_bytes > 0 && status != ARY_OK)
		code = ary_complain(ARY_EXIT_STORE,
				    "the value broke off after byte %" PRIu64 ": %s",
				    remote.transfer.sink_bytes, err.text);
	else
		code = report_read(&remote, key, status, &err);
	ary_connection_close(&remote);
	return code;
}

/* A server sends nothing while it deletes a prefix. So a second connection counts the keys. */
struct delete_progress {
	struct ary_connection counter;
	uint64_t keys_min; /* the lowest count so far */
	bool spans_shards;
};

static bool has_fewer_keys(void *context)
{
	const struct ary_transfer_request request = {.method = ARY_GET};
	struct delete_progress *progress = context;
	struct ary_connection *counter = &progress->counter;
	struct ary_error err;
	uint64_t keys;

	ary_connection_add(counter, "prefix", ary_bytes_of(counter->server.config->prefix));
	ary_connection_add(counter, "count", ary_bytes_of("true"));
	ary_connection_add(counter, "consistency", ary_bytes_of("stale"));
	if (progress->spans_shards)
		ary_connection_add(counter, "shards", ary_bytes_of("all"));
	if (ary_connection_request(counter, "/keys", &request, &err) != ARY_OK ||
	    !ary_reply_number(&counter->transfer.reply, "count", &keys) ||
	    keys >= progress->keys_min)
		return false;
	progress->keys_min = keys;
	return true;
}

static enum ary_status send_prefix_delete(struct ary_connection *remote,
					  struct delete_progress *progress, struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_DELETE,
						     .has_advanced = has_fewer_keys,
						     .sink_context = progress,
						     .is_slow = true};
	const struct ary_config *config = remote->server.config;

	progress->keys_min = UINT64_MAX;
	if (progress->spans_shards)
		ary_connection_add(remote, "shards", ary_bytes_of("all"));
	ary_connection_add(remote, "prefix", ary_bytes_of(config->prefix));
	if (config->all)
		ary_connection_add(remote, "confirm", ary_bytes_of("true"));
	return ary_connection_request(remote, "/keys", &request, err);
}

enum ary_exit ary_remote_remove_prefix(const struct ary_config *config, uint64_t *deleted_out)
{
	struct ary_error err = {.status = ARY_OK};
	struct ary_connection remote;
	enum ary_exit code = ary_connection_open(config, ARY_LOCAL_WRITE, &remote);

	if (code != ARY_EXIT_OK)
		return code;
	struct delete_progress progress = {.spans_shards = false};

	code = ary_connection_open(config, ARY_LOCAL_WRITE, &progress.counter);
	if (code != ARY_EXIT_OK) {
		ary_connection_close(&remote);
		return code;
	}
	enum ary_status status = send_prefix_delete(&remote, &progress, &err);

	/* Ask for all shards only if that is needed, because an older server refuses `shards`. */
	progress.spans_shards = ary_connection_got(&remote, ARY_PROBLEM_CROSS_SHARD);
	if (progress.spans_shards)
		status = send_prefix_delete(&remote, &progress, &err);
	ary_connection_close(&progress.counter);
	/* The count in the body, not the status, shows that Aryavarth has deleted the keys. An
	 * error has the count too, if the delete had begun. */
	if (!ary_reply_number(&remote.transfer.reply, "deleted", deleted_out))
		code = status == ARY_OK ? ary_connection_report_foreign(&remote)
					: ary_connection_report(&remote, "rm --prefix", &err);
	else if (remote.transfer.status != 200)
		code = ary_complain(ARY_EXIT_STORE, "%s; keys deleted before that: %" PRIu64,
				    err.text, *deleted_out);
	else if (ary_reply_has(&remote.transfer.reply, "partial"))
		code = ary_complain(ARY_EXIT_STORE,
				    "keys with this prefix may be left: the token may write only "
				    "some of them; keys deleted: %" PRIu64,
				    *deleted_out);
	ary_connection_close(&remote);
	return code;
}

/* State of a paged listing: the continuation token for the next page, and who gets the keys. */
struct listing {
	struct ary_connection *remote;
	struct ary_buf next;
	uint64_t keys;
	bool has_gap; /* a key was left out */
	ary_store_visit visit;
	void *context;
};

static bool count_key(void *context, struct ary_bytes key, uint64_t seq)
{
	struct listing *listing = context;

	listing->keys++;
	return listing->visit(listing->context, key, seq);
}

static enum ary_status list_page(const struct ary_config *config, struct listing *listing,
				 uint64_t limit, bool with_values, struct ary_error *err)
{
	struct ary_connection *remote = listing->remote;
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: application/x-ndjson",
			   with_values ? NULL : "Prefer: keys-only"},
	};
	enum ary_status status;

	if (with_values)
		ary_connection_add(remote, "include",
				   ary_bytes_of(config->json ? "meta,value" : "value"));
	ary_connection_add_number(remote, "limit", (int64_t)limit);
	ary_connection_add(remote, "prefix", ary_bytes_of(config->prefix));
	if (*config->contains != '\0') /* an older server refuses even an empty one */
		ary_connection_add(remote, "contains", ary_bytes_of(config->contains));
	ary_connection_add(remote, "next", ary_buf_view(&listing->next));
	add_consistency(config, remote);
	ary_connection_collect(remote, &request);
	listing->keys = 0;
	status = ary_connection_request(remote, "/keys", &request, err);
	if (status != ARY_OK)
		return status;
	return ary_report_read_page(ary_buf_view(&remote->page), count_key, listing, &listing->next,
				    err);
}

static bool name_key(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)seq;
	ary_console_name(((const struct ary_error *)context)->text, key);
	return true;
}

/* Reads the next page of at most LIMIT keys. In a directory, a value that cannot be read costs only
 * its own key: the page is halved until that key is alone, which is then named and left out. */
static enum ary_status next_page(const struct ary_config *config, struct listing *listing,
				 uint64_t limit, struct ary_error *err)
{
	enum ary_status status;

	for (;; limit /= 2) {
		status = list_page(config, listing, limit, config->values, err);
		if (config->on_server || !config->values || listing->remote->transfer.status != 500)
			return status;
		if (limit == 1)
			break;
	}
	struct ary_error cause = *err;
	struct listing naming = *listing;

	naming.visit = name_key;
	naming.context = &cause;
	status = list_page(config, &naming, 1, false, err);
	listing->next = naming.next;
	listing->keys = naming.keys;
	listing->remote->page.size = 0;
	listing->has_gap = true;
	return status;
}

enum ary_exit ary_remote_list(const struct ary_config *config, ary_store_visit visit,
			      bool (*end_page)(void *context, struct ary_bytes lines),
			      void *context)
{
	struct ary_error err = {.status = ARY_OK};
	struct ary_connection remote;
	struct listing listing = {.remote = &remote, .visit = visit, .context = context};
	uint64_t left = config->limit > 0 ? config->limit : UINT64_MAX;
	enum ary_exit code = ary_connection_open(config, ARY_LOCAL_READ, &remote);
	enum ary_status status;

	if (code != ARY_EXIT_OK)
		return code;
	do {
		status = next_page(config, &listing, left < PAGE_KEYS ? left : PAGE_KEYS, &err);
		left -= listing.keys < left ? listing.keys : left;
	} while (status == ARY_OK &&
		 (end_page == NULL || end_page(context, ary_buf_view(&remote.page))) &&
		 listing.next.size > 0 && left > 0);
	if (status != ARY_OK && status != ARY_CANCELLED)
		code = report_failed_read(&remote, feature_of_read(config), &err);
	else if (listing.has_gap)
		code = ARY_EXIT_STORE;
	ary_buf_release(&listing.next);
	ary_connection_close(&remote);
	return code;
}

/* Fetches the next page of older versions of KEY, and prints it. */
static enum ary_status print_versions(struct listing *listing, struct ary_bytes key,
				      struct ary_error *err)
{
	struct ary_connection *remote = listing->remote;
	struct ary_transfer_request request = {.method = ARY_GET};
	struct ary_buf lines = {.size = 0};
	enum ary_status status;

	ary_connection_add(remote, "history", ary_bytes_of("true"));
	ary_connection_add_number(remote, "limit", PAGE_KEYS);
	ary_connection_add(remote, "next", ary_buf_view(&listing->next));
	add_consistency(remote->server.config, remote);
	ary_connection_collect(remote, &request);
	status = ary_connection_request_key(remote, key, &request, err);
	if (status == ARY_OK)
		status = ary_report_read_versions(ary_buf_view(&remote->page), &lines,
						  &listing->next, err);
	if (status == ARY_OK)
		ary_console_write(ary_buf_view(&lines));
	ary_buf_release(&lines);
	return status;
}

enum ary_exit ary_remote_versions(const struct ary_config *config, struct ary_bytes key)
{
	struct ary_error err = {.status = ARY_OK};
	struct ary_connection remote;
	struct listing listing = {.remote = &remote};
	enum ary_exit code = ary_connection_open(config, ARY_LOCAL_READ, &remote);
	enum ary_status status;

	if (code != ARY_EXIT_OK)
		return code;
	do
		status = print_versions(&listing, key, &err);
	while (status == ARY_OK && listing.next.size > 0 && ary_console_good());
	code = report_read(&remote, key, status, &err);
	ary_buf_release(&listing.next);
	ary_connection_close(&remote);
	return code;
}

enum ary_exit ary_remote_multiget(const struct ary_config *config, bool with_value,
				  struct ary_buf *out)
{
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: application/x-ndjson"},
	};
	struct ary_error err = {.status = ARY_OK};
	struct ary_connection remote;
	enum ary_exit code = ary_connection_open(config, ARY_LOCAL_READ, &remote);

	if (code != ARY_EXIT_OK)
		return code;
	/* libcurl limits a URL, and an older server takes no body. */
	struct ary_buf body = {.size = 0};
	for (size_t i = 0; i < config->argument_count; i++) {
		struct ary_bytes key = ary_bytes_of(config->arguments[i]);

		if (config->on_server)
			ary_connection_add(&remote, "key", key);
		else if (!ary_buf_printf(&body, i == 0 ? "[{" : ",{") ||
			 !ary_json_string_append_member(&body, "key", key) ||
			 !ary_buf_printf(&body, i + 1 < config->argument_count ? "}" : "}]"))
			remote.lacks_memory = true;
	}
	request.method = config->on_server ? ARY_GET : ARY_POST;
	request.body = ary_buf_view(&body);
	ary_connection_add(&remote, "include", ary_bytes_of(with_value ? "meta,value" : "meta"));
	add_consistency(config, &remote);
	ary_connection_collect(&remote, &request);
	if (ary_connection_request(&remote, config->on_server ? "/keys" : "/multiget", &request,
				   &err) == ARY_OK) {
		*out = remote.page;
		remote.page = (struct ary_buf){.size = 0};
	} else if (!config->on_server &&
		   ary_connection_got(&remote, ARY_PROBLEM_RESPONSE_TOO_LARGE)) {
		code = ary_complain(
			ARY_EXIT_USAGE,
			"these values fill more than a page, which ends at %d bytes of text "
			"or %d bytes of stored values; name fewer keys",
			ARY_LIST_TEXT_BYTES, ARY_LIST_READ_BYTES);
	} else if (remote.transfer.status == 414 && config->argument_count > 1) {
		code = ary_complain(ARY_EXIT_USAGE,
				    "%.100s: these keys exceed the URL limit (the server's "
				    "--max-target-bytes); name fewer keys",
				    remote.server.url.base);
	} else {
		code = report_failed_read(&remote, "multi-get, which this command needs", &err);
	}
	ary_buf_release(&body);
	ary_connection_close(&remote);
	return code;
}
