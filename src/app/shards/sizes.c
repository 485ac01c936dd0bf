/* SPDX-License-Identifier: MIT */
#include "app/shards/sizes.h"

#include "api/admin/report.h"
#include "api/message/uri.h"
#include "api/reply/released.h"
#include "base/charclass.h"
#include "base/number.h"

/* Requests for the keys of one prefix. */
struct query {
	struct ary_shard_client *shard;
	struct ary_bytes prefix;
	struct ary_error *err;
	bool with_bytes;
	struct ary_sizes sum;
	const struct ary_key_range *rest;
	struct ary_buf *key;
};

static enum ary_status fail_memory(const struct query *query)
{
	return ary_fail(query->err, ARY_NO_MEMORY, "no memory for a request");
}

static enum ary_status fail_reply(const struct query *query)
{
	return ary_fail(query->err, ARY_CORRUPT, "%.100s: " ARY_OTHER_SERVER,
			query->shard->server.url.base);
}

static bool add_text(struct ary_buf *path, const char *name, struct ary_bytes text)
{
	return text.size == 0 ||
	       (ary_buf_printf(path, "&%s=", name) && ary_percent_encode(text, path));
}

/* Sends GET /keys with PARAMETERS for RANGE. *LINE_OUT is the first line of the reply, borrowed
 * until the next request. */
static enum ary_status get_line(const struct query *query, const char *parameters,
				const struct ary_key_range *range, struct ary_bytes *line_out)
{
	struct ary_shard_client *shard = query->shard;
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: text/plain"},
	};
	struct ary_buf path = {.size = 0};
	struct ary_bytes rest;
	bool fits = ary_buf_printf(&path, "/keys?%s", parameters) &&
		    add_text(&path, "prefix", query->prefix) &&
		    add_text(&path, range->after ? "after" : "start", range->from) &&
		    add_text(&path, "end", range->to) && ary_buf_append_nul(&path);

	request.path = (const char *)path.data;
	enum ary_status status =
		fits ? ary_transfer_run(&shard->transfer, &shard->server, &request, query->err)
		     : fail_memory(query);
	ary_buf_release(&path);
	*line_out = ary_bytes_cut(ary_buf_view(&shard->transfer.body), '\n', &rest);
	return status;
}

/* Calls VISIT for each range between the longer prefixes of the map, until one call fails. */
static enum ary_status each_range(struct query *query,
				  enum ary_status (*visit)(struct query *, struct ary_key_range))
{
	const struct ary_placement_map *map = &query->shard->map;
	struct ary_buf from = {.size = 0};
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < map->count; i++) {
		const struct ary_key_range range = {.from = ary_buf_view(&from),
						    .to = map->all[i].prefix};

		if (!ary_placement_is_inside(&map->all[i], query->prefix) ||
		    ary_bytes_compare(range.to, range.from) < 0)
			continue;
		status = visit(query, range);
		ary_buf_release(&from);
		if (status == ARY_OK && !ary_bytes_prefix_end(range.to, &from))
			status = fail_memory(query);
	}
	if (status == ARY_OK)
		status = visit(query, (struct ary_key_range){.from = ary_buf_view(&from)});
	ary_buf_release(&from);
	return status;
}

/* ---- Counts ---- */

static enum ary_status count_range(struct query *query, struct ary_key_range range)
{
	struct ary_sizes part = {.keys = 0};
	struct ary_bytes line;
	enum ary_status status =
		get_line(query, query->with_bytes ? "count&include=bytes" : "count", &range, &line);

	if (status != ARY_OK &&
	    ary_released_says(&query->shard->transfer.reply, ARY_RELEASED_NO_BYTES))
		return ary_fail(query->err, ARY_UNSUPPORTED, "%.100s " ARY_RELEASED_NO_BYTES_TEXT,
				query->shard->server.url.base);
	if (status != ARY_OK)
		return status;
	if (!ary_parse_u64(ary_bytes_cut(line, ' ', &line), &part.keys) ||
	    (query->with_bytes && !ary_parse_u64(line, &part.bytes)))
		return fail_reply(query);
	query->sum.keys += part.keys;
	query->sum.bytes += part.bytes;
	return ARY_OK;
}

enum ary_status ary_sizes_count(struct ary_shard_client *shard, struct ary_bytes prefix,
				bool with_bytes, struct ary_sizes *out, struct ary_error *err)
{
	struct query query = {.shard = shard,
			      .prefix = prefix,
			      .err = err,
			      .with_bytes = with_bytes};
	enum ary_status status = each_range(&query, count_range);

	if (status == ARY_OK)
		*out = query.sum;
	return status;
}

/* ---- Keys ---- */

/* Sets `key` of QUERY to the first key of RANGE, if RANGE has one. */
static enum ary_status get_key(const struct query *query, struct ary_key_range range)
{
	struct ary_buf storage = {.size = 0};
	struct ary_bytes line;
	enum ary_status status =
		get_line(query, range.reverse ? "limit=1&reverse" : "limit=1", &range, &line);

	if (status != ARY_OK || line.size == 0)
		return status;
	query->key->size = 0;
	status = ary_percent_decode(line, &storage, &line);
	if (status == ARY_INVALID ||
	    (status == ARY_OK && !ary_bytes_start_with(line, query->prefix)))
		status = fail_reply(query);
	else if (status != ARY_OK || !ary_buf_append(query->key, line))
		status = fail_memory(query);
	ary_buf_release(&storage);
	return status;
}

static enum ary_status search_range(struct query *query, struct ary_key_range range)
{
	if (ary_bytes_compare(query->rest->from, range.from) >= 0) {
		range.from = query->rest->from;
		range.after = query->rest->after;
	}
	if (query->key->size > 0 ||
	    (range.to.size > 0 && ary_bytes_compare(range.from, range.to) >= 0))
		return ARY_OK;
	return get_key(query, range);
}

enum ary_status ary_sizes_next_key(struct ary_shard_client *shard, struct ary_bytes prefix,
				   const struct ary_key_range *rest, struct ary_buf *key,
				   struct ary_error *err)
{
	struct query query = {.shard = shard,
			      .prefix = prefix,
			      .err = err,
			      .rest = rest,
			      .key = key};

	key->size = 0;
	return each_range(&query, search_range);
}

static enum ary_status search_range_backwards(struct query *query, struct ary_key_range range)
{
	range.reverse = true;
	return get_key(query, range);
}

enum ary_status ary_sizes_common_prefix(struct ary_shard_client *shard, struct ary_bytes prefix,
					struct ary_buf *common, struct ary_error *err)
{
	const struct ary_key_range all = {.after = false};
	struct ary_buf last = {.size = 0};
	struct query query = {.shard = shard, .prefix = prefix, .err = err, .key = &last};
	enum ary_status status = ary_sizes_next_key(shard, prefix, &all, common, err);
	size_t size = 0;

	if (status == ARY_OK)
		status = each_range(&query, search_range_backwards);
	while (size < common->size && size < last.size && common->data[size] == last.data[size])
		size++;
	ary_buf_release(&last);
	common->size = ary_utf8_span((struct ary_bytes){common->data, size}, ARY_STOPS_NUL);
	/* The keys may have been deleted since they were counted. */
	if (status == ARY_OK && common->size == 0 && !ary_buf_append(common, prefix))
		return fail_memory(&query);
	return status;
}

/* ---- Disks ---- */

static enum ary_status get_stats(struct ary_transfer *transfer, struct ary_endpoint *server,
				 struct ary_stats *out, struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/stats"};
	enum ary_status status = ary_transfer_run(transfer, server, &request, err);

	return status == ARY_OK ? ary_report_read_stats(&transfer->reply, out, err) : status;
}

enum ary_status ary_sizes_stats(struct ary_shard_client *shard, struct ary_stats *out,
				struct ary_error *err)
{
	return get_stats(&shard->transfer, &shard->server, out, err);
}

/* Reads /stats of the node of SHARD at URL. Returns whether the node has replied. */
static bool ask_node(const struct ary_shard_client *shard, const char *url, struct ary_stats *out)
{
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint node;
	struct ary_error err;

	if (ary_endpoint_open(shard->server.config, url, shard->server.timeout_ms, &node, &err) !=
	    ARY_OK)
		return false;
	ary_endpoint_inherit_credentials(&node, &shard->server.url);
	node.store = shard->id;
	node.is_optional = true;
	bool has_replied = get_stats(&transfer, &node, out, &err) == ARY_OK;
	ary_transfer_release(&transfer);
	ary_endpoint_close(&node);
	return has_replied;
}

/* Lowers SPACE to that of the node with STATS. */
static void limit_space(struct ary_disk_space *space, const struct ary_stats *stats)
{
	/* History yields to writes. */
	uint64_t usable_bytes = ary_less_u64(stats->disk_free_bytes + stats->history_bytes,
					     stats->disk_reserve_bytes);

	space->free_bytes = ary_min_u64(space->free_bytes, stats->disk_free_bytes);
	space->usable_bytes = ary_min_u64(space->usable_bytes, usable_bytes);
}

bool ary_sizes_free_disk(struct ary_shard_client *shard, const struct ary_address_set *addresses,
			 struct ary_disk_space *out)
{
	struct ary_stats stats;
	struct ary_error err;

	if (ary_sizes_stats(shard, &stats, &err) != ARY_OK)
		return false;
	*out = (struct ary_disk_space){UINT64_MAX, UINT64_MAX};
	limit_space(out, &stats);
	for (size_t i = 0; shard->is_cluster && i < addresses->count; i++)
		if (strcmp(addresses->urls[i].base, shard->server.url.base) != 0 &&
		    ask_node(shard, addresses->urls[i].base, &stats))
			limit_space(out, &stats);
	return true;
}
