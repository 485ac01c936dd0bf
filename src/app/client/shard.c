/* SPDX-License-Identifier: MIT */
#include "app/client/shard.h"

#include <stdio.h>

enum ary_status ary_shard_open(const struct ary_config *config, const char *url,
			       const struct ary_shard_client *credentials,
			       struct ary_shard_client *out, struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/places"};
	enum ary_status status;

	*out = (struct ary_shard_client){.map = {.count = 0}};
	status = ary_endpoint_open(config, url, config->timeout_ms, &out->server, err);
	if (status != ARY_OK)
		return status;
	if (credentials != NULL)
		ary_server_url_copy_credentials(&credentials->server.url, &out->server.url);
	status = ary_transfer_run(&out->transfer, &out->server, &request, err);
	if (status == ARY_OK) {
		out->is_cluster = ary_transfer_is_from_cluster(&out->transfer);
		snprintf(out->tokens, sizeof(out->tokens), "%s",
			 ary_transfer_header(&out->transfer, "Aryavarth-Tokens"));
		out->text = out->transfer.body;
		out->transfer.body = (struct ary_buf){.size = 0};
		status = ary_placement_map_read(ary_buf_view(&out->text), &out->map, err);
		if (status == ARY_CORRUPT)
			status = ary_fail(err, status, "%.100s: " ARY_OTHER_SERVER,
					  out->server.url.base);
	} else if (!ary_transfer_note_foreign(&out->transfer, err) && status == ARY_UNSUPPORTED) {
		status = ary_fail(err, status, "%.100s: the server is older than this command",
				  out->server.url.base);
	}
	if (status != ARY_OK)
		ary_shard_close(out);
	return status;
}

enum ary_status ary_shard_step(struct ary_shard_client *shard, const struct ary_placement *step,
			       uint64_t *seq_out, struct ary_error *err)
{
	struct ary_buf body = {.size = 0};
	struct ary_transfer_request request = {
		.method = ARY_PUT,
		.path = "/places",
		.type = ary_bytes_of("application/json"),
	};
	enum ary_status status;

	if (!ary_placement_map_write(step, 1, &body)) {
		ary_buf_release(&body);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a request");
	}
	request.body = ary_buf_view(&body);
	status = ary_transfer_run(&shard->transfer, &shard->server, &request, err);
	ary_buf_release(&body);
	if (status == ARY_OK)
		*seq_out = ary_transfer_etag(&shard->transfer);
	return status;
}

const struct ary_placement *ary_shard_lookup(const struct ary_shard_client *shard,
					     struct ary_bytes key)
{
	return ary_placement_map_find(&shard->map, key);
}

bool ary_shard_owns(const struct ary_shard_client *shard, struct ary_bytes prefix)
{
	const struct ary_placement *placement = ary_shard_lookup(shard, prefix);

	return placement == NULL || placement->state == ARY_PLACEMENT_HERE;
}

void ary_shard_close(struct ary_shard_client *shard)
{
	ary_transfer_release(&shard->transfer);
	ary_endpoint_close(&shard->server);
	ary_placement_map_free(&shard->map);
	ary_buf_release(&shard->text);
}
