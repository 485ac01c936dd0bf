/* SPDX-License-Identifier: MIT */
#include "app/shards/requests.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/message/uri.h"
#include "api/proxy/failover.h"
#include "app/transfer/health.h"
#include "base/number.h"
#include "log/json_string.h"

/* Whether the reply in TRANSFER, whose body is TEXT, is from the shard that EXPECTED describes. */
static bool is_expected(const struct ary_transfer *transfer, struct ary_bytes text,
			const struct ary_placement *expected)
{
	struct ary_bytes ids = ary_bytes_of(ary_transfer_header(transfer, "Aryavarth-Store"));
	struct ary_placement_map map = {.count = 0};
	uint64_t id;

	if (expected->store != 0 && ary_parse_u64(ary_bytes_cut(ids, ',', &ids), &id))
		return id == expected->store ||
		       (ary_parse_u64(ary_bytes_trim(ids), &id) && id == expected->store);
	if (ary_placement_map_read(text, &map, NULL) != ARY_OK)
		return false;
	const struct ary_placement *placement = ary_placement_map_lookup(&map, expected->prefix);
	bool is_same = map.count > 0 && placement->state == expected->state &&
		       placement->move == expected->move;

	ary_placement_map_free(&map);
	return is_same;
}

enum ary_status ary_shards_check_route(struct ary_shard_client *shard,
				       const struct ary_placement *expected, struct ary_error *err)
{
	struct ary_buf path = {.size = 0}, text = {.size = 0};
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.sink = ary_transfer_append,
		.sink_context = &text,
	};
	enum ary_status status = ary_fail(err, ARY_NO_MEMORY, "no memory for a request");

	if (*shard->tokens == '\0' && !shard->knows_ids)
		return ary_fail(err, ARY_UNSUPPORTED, "%s is older than this command",
				shard->server.url.base);
	if (ary_buf_printf(&path, "/places?peer=") && ary_percent_encode(expected->prefix, &path) &&
	    ary_buf_append_nul(&path)) {
		request.path = (const char *)path.data;
		status = ary_transfer_run(&shard->transfer, &shard->server, &request, err);
	}
	if (status == ARY_OK && !is_expected(&shard->transfer, ary_buf_view(&text), expected))
		status = ary_fail(err, ARY_CONFLICT, "%s reaches a different store at that address",
				  shard->server.url.base);
	ary_buf_release(&path);
	ary_buf_release(&text);
	/* The shard to which SHARD has proxied the request may itself reply 404 (UNSUPPORTED) or
	 * 503 (BUSY). Return IO for both. To the caller, UNSUPPORTED means that SHARD is too old,
	 * and BUSY that SHARD cannot reach the other shard. */
	if (status == ARY_UNSUPPORTED ||
	    (status == ARY_BUSY &&
	     !ary_reply_is(&shard->transfer.reply, ARY_PROBLEM_SHARD_UNREACHABLE)))
		return ARY_IO;
	return status;
}

static bool has_frozen_node(const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++)
		if (ary_health_is_frozen((const char *)url.data))
			return true;
	return false;
}

enum ary_status ary_shards_probe(struct ary_shard_client *shard, struct ary_bytes prefix,
				 const struct ary_placement *route,
				 const struct ary_shard_client *other, struct ary_error *err)
{
	uint64_t timeout_ms = shard->server.timeout_ms;
	const struct ary_placement *there = ary_shard_lookup(other, prefix);
	const struct ary_placement expected = {.prefix = prefix,
					       .state = there != NULL ? there->state
								      : ARY_PLACEMENT_HERE,
					       .store = other->id,
					       .move = there != NULL ? there->move : 0};

	/* Each shard would wait for the frozen node, although another node replies. */
	if (route->also.size > 0 && has_frozen_node(route))
		return ARY_OK;
	/* The probe must outlast the shard's own failover, or the shard would get the blame. */
	for (size_t i = 0; ary_placement_url(route, i).size > 0; i++)
		shard->server.timeout_ms += ARY_FAILOVER_TIMEOUT_MS;
	enum ary_status status = ary_shards_check_route(shard, &expected, err);
	shard->server.timeout_ms = timeout_ms;
	return status == ARY_UNSUPPORTED ? ARY_OK : status;
}

enum ary_status ary_shards_remove_copy(struct ary_shard_client *shard, struct ary_bytes prefix,
				       uint64_t move, struct ary_error *err)
{
	struct ary_buf lines = {.size = 0};
	char path[60];
	struct ary_transfer_request request = {
		.method = ARY_POST,
		.path = path,
		.type = ary_bytes_of("application/x-ndjson"),
	};
	enum ary_status status = ary_fail(err, ARY_NO_MEMORY, "no memory for a request");

	snprintf(path, sizeof(path), "/changes?move=%" PRIu64, move);
	if (ary_buf_printf(&lines, "{\"cmd\":\"Reset\",") &&
	    ary_json_string_append_member(&lines, "prefix", prefix) &&
	    ary_buf_printf(&lines, "}\n{\"cmd\":\"Mark\"}\n")) {
		request.body = ary_buf_view(&lines);
		status = ary_transfer_run(&shard->transfer, &shard->server, &request, err);
	}
	ary_buf_release(&lines);
	return status;
}
