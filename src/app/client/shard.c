/* SPDX-License-Identifier: MIT */
#include "app/client/shard.h"

#include <stdio.h>

enum ary_status ary_site_open(const struct ary_config *config, const char *url,
			      const struct ary_site *like, struct ary_site *out,
			      struct ary_error *err)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/places"};
	enum ary_status status;

	*out = (struct ary_site){.places = {.count = 0}};
	status = ary_endpoint_open(config, url, config->timeout_ms, &out->server, err);
	if (status != ARY_OK)
		return status;
	if (like != NULL)
		ary_server_url_lend(&like->server.url, &out->server.url);
	status = ary_transfer_run(&out->transfer, &out->server, &request, err);
	if (status == ARY_OK) {
		out->is_cluster = ary_transfer_is_of_cluster(&out->transfer);
		snprintf(out->tokens, sizeof(out->tokens), "%s",
			 ary_transfer_header(&out->transfer, "Aryavarth-Tokens"));
		out->text = out->transfer.body;
		out->transfer.body = (struct ary_buf){.size = 0};
		status = ary_place_list_read(ary_buf_view(&out->text), &out->places, err);
		if (status == ARY_CORRUPT)
			status = ary_fail(err, status, "%.100s: " ARY_OTHER_SERVER,
					  out->server.url.base);
	} else if (!ary_transfer_blame(&out->transfer, err) && status == ARY_UNSUPPORTED) {
		status = ary_fail(err, status, "%.100s: the server is older than this command",
				  out->server.url.base);
	}
	if (status != ARY_OK)
		ary_site_close(out);
	return status;
}

enum ary_status ary_site_step(struct ary_site *site, const struct ary_place *place,
			      uint64_t *seq_out, struct ary_error *err)
{
	struct ary_buf body = {.size = 0};
	struct ary_transfer_request request = {
		.method = ARY_PUT,
		.path = "/places",
		.type = ary_bytes_of("application/json"),
	};
	enum ary_status status;

	if (!ary_place_list_write(place, 1, &body)) {
		ary_buf_release(&body);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a request");
	}
	request.body = ary_buf_view(&body);
	status = ary_transfer_run(&site->transfer, &site->server, &request, err);
	ary_buf_release(&body);
	if (status == ARY_OK)
		*seq_out = ary_transfer_tag(&site->transfer);
	return status;
}

const struct ary_place *ary_site_place(const struct ary_site *site, struct ary_bytes key)
{
	return ary_place_list_find(&site->places, key);
}

bool ary_site_owns(const struct ary_site *site, struct ary_bytes prefix)
{
	const struct ary_place *place = ary_site_place(site, prefix);

	return place == NULL || place->state == ARY_PLACE_HERE;
}

void ary_site_close(struct ary_site *site)
{
	ary_transfer_release(&site->transfer);
	ary_endpoint_close(&site->server);
	ary_place_list_free(&site->places);
	ary_buf_release(&site->text);
}
