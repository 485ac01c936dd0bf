/* SPDX-License-Identifier: MIT */
#include "app/client/shard.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/options/console.h"
#include "app/transfer/health.h"
#include "base/alloc.h"
#include "base/number.h"
#include "change/change.h"

enum ary_status ary_shard_refresh(struct ary_shard_client *shard, struct ary_error *err)
{
	struct ary_placement_map map = {.count = 0};
	struct ary_buf text = {.size = 0};
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/places",
		.sink = ary_transfer_append,
		.sink_context = &text,
	};
	enum ary_status status = ary_transfer_run(&shard->transfer, &shard->server, &request, err);
	const char *base = shard->server.url.base;

	if (status == ARY_OK) {
		status = ary_placement_map_read(ary_buf_view(&text), &map, err);
		if (status == ARY_CORRUPT)
			status = ary_fail(err, status, "%.100s: " ARY_OTHER_SERVER, base);
	} else if (!ary_transfer_note_foreign(&shard->transfer, err) && status == ARY_UNSUPPORTED) {
		status = ary_fail(err, status, "%.100s: the server is older than this command",
				  base);
	}
	if (status != ARY_OK) {
		ary_buf_release(&text);
		return status;
	}
	ary_placement_map_free(&shard->map);
	ary_buf_release(&shard->text);
	shard->map = map;
	shard->text = text;
	shard->revision = ary_transfer_etag(&shard->transfer);
	/* During a rolling upgrade, a load balancer sends some requests to an old node. */
	if (ary_transfer_header(&shard->transfer, "Aryavarth-Store")[0] == '\0')
		shard->knows_ids = false;
	return ARY_OK;
}

/* Returns the store ID in SHARD's change feed, or 0 if it has none. */
static uint64_t fetch_store_id(struct ary_shard_client *shard)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/changes?after=now",
	};
	struct ary_change line = {.store = 0};
	struct ary_error err;

	if (ary_transfer_run(&shard->transfer, &shard->server, &request, &err) != ARY_OK)
		return 0;
	/* Only the Mark line at the end of the reply has the store ID. Changes may come before
	 * it. */
	struct ary_bytes rest = ary_buf_view(&shard->transfer.body);
	while (rest.size > 0 && line.store == 0) {
		struct ary_bytes text = ary_bytes_cut(rest, '\n', &rest);

		if (!ary_change_read_mark(text, &line))
			line.store = 0;
	}
	return line.store;
}

/* Reads the map of SHARD, and what SHARD says about itself in that reply. */
static enum ary_status identify(struct ary_shard_client *shard, struct ary_error *err)
{
	enum ary_status status = ary_shard_refresh(shard, err);

	if (status != ARY_OK)
		return status;
	struct ary_bytes ids =
		ary_bytes_of(ary_transfer_header(&shard->transfer, "Aryavarth-Store"));

	shard->knows_ids = ary_parse_u64(ary_bytes_cut(ids, ',', &ids), &shard->id);
	if (!ary_parse_u64(ary_bytes_trim(ids), &shard->store_id))
		shard->store_id = shard->id;
	shard->is_cluster = ary_transfer_is_from_cluster(&shard->transfer);
	snprintf(shard->tokens, sizeof(shard->tokens), "%s",
		 ary_transfer_header(&shard->transfer, "Aryavarth-Tokens"));
	if (!shard->knows_ids)
		shard->id = shard->store_id = fetch_store_id(shard);
	return ARY_OK;
}

static enum ary_status open_endpoint(const struct ary_config *config,
				     const struct ary_shard_options *options,
				     struct ary_endpoint *out, struct ary_error *err)
{
	struct ary_address_set addresses = {.count = 0};

	if (options->urls != NULL)
		return ary_endpoint_open(config, options->urls, config->timeout_ms, out, err);
	ary_address_set_add_route(&addresses, options->route);
	char *urls = ary_address_set_join(&addresses);
	enum ary_status status = ary_endpoint_open(config, urls, config->timeout_ms, out, err);

	free(urls);
	ary_address_set_release(&addresses);
	return status;
}

enum ary_status ary_shard_open_with(const struct ary_config *config,
				    const struct ary_shard_options *options,
				    struct ary_shard_client *out, struct ary_error *err)
{
	struct ary_endpoint *server = &out->server;
	uint64_t store = options->route != NULL ? options->route->store : 0;

	*out = (struct ary_shard_client){.map = {.count = 0}};
	enum ary_status status = open_endpoint(config, options, server, err);
	if (status != ARY_OK)
		return status;
	server->store = store;
	server->is_optional = options->is_optional;
	if (options->credentials != NULL)
		ary_endpoint_inherit_credentials(server, options->credentials);
	status = options->identify != NULL ? options->identify(options->context, out, err)
					   : identify(out, err);
	server->store = out->id;
	server->is_optional = false;
	/* A server of a released version does not check the ID itself. */
	if (status == ARY_OK && store != 0 && out->id != 0 && store != out->id &&
	    store != out->store_id)
		status = ary_fail(err, ARY_UNPLACED,
				  "%.100s: another store answers at this address",
				  server->url.base);
	if (status != ARY_OK)
		ary_shard_close(out);
	return status;
}

enum ary_status ary_shard_open(const struct ary_config *config, const char *url,
			       const struct ary_shard_client *credentials,
			       struct ary_shard_client *out, struct ary_error *err)
{
	const struct ary_shard_options options = {
		.urls = url,
		.credentials = credentials != NULL ? &credentials->server.url : NULL,
	};

	return ary_shard_open_with(config, &options, out, err);
}

/* Checks that URL, an address of SHARD, leads to the same store as the current address. */
static enum ary_status check_url(const struct ary_shard_client *shard,
				 const struct ary_server_url *url, bool must_reply,
				 struct ary_error *err)
{
	const struct ary_shard_options options = {.urls = url->base,
						  .credentials = url,
						  .is_optional = !must_reply};
	struct ary_shard_client other;
	enum ary_status status = ary_shard_open_with(shard->server.config, &options, &other, err);

	if (ary_shard_is_outage(status) && !must_reply) {
		ary_warn("%s; this address was not checked", err->text);
		return ARY_OK;
	}
	if (status != ARY_OK)
		return status;
	if (other.store_id != shard->store_id)
		status = ary_fail(err, ARY_CONFLICT,
				  "%s and %s are different stores; name the nodes of one shard",
				  shard->server.url.base, url->base);
	ary_shard_close(&other);
	return status;
}

enum ary_status ary_shard_check_urls(struct ary_shard_client *shard, bool all_must_reply,
				     struct ary_error *err)
{
	struct ary_address_set *addresses = &shard->server.addresses;
	size_t known = ary_address_set_find(addresses, shard->server.url.base);
	enum ary_status status = ary_address_set_check_route(addresses, err);

	if (status != ARY_OK)
		return status;
	for (size_t i = 0; status != ARY_CONFLICT && i < addresses->count; i++) {
		struct ary_error own;
		enum ary_status found =
			i != known ? check_url(shard, &addresses->urls[i], all_must_reply, &own)
				   : ARY_OK;

		if (found == ARY_CONFLICT || (found != ARY_OK && status == ARY_OK))
			status = ary_fail(err, found, "%s", own.text);
	}
	ary_shard_demote_failed(addresses);
	return status;
}

void ary_shard_demote_failed(struct ary_address_set *addresses)
{
	size_t i = 0;

	for (size_t left = addresses->count; left > 0; left--)
		if (ary_health_of(addresses->urls[i].base).state != ARY_HEALTH_GOOD)
			ary_address_set_demote(addresses, i);
		else
			i++;
}

static void add_urls(struct ary_shard_client *shard, const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++)
		if (shard->server.addresses.count < ARY_PLACEMENT_URLS_MAX)
			ary_endpoint_add(&shard->server, (const char *)url.data);
}

void ary_shard_learn_urls(struct ary_shard_client *shard, const struct ary_placement_map *map)
{
	for (size_t i = 0; i < map->count; i++)
		if (map->all[i].store != 0 && ary_shard_is_named(shard, &map->all[i]) &&
		    (shard->is_cluster || ary_shard_shares_url(shard, &map->all[i])))
			add_urls(shard, &map->all[i]);
}

bool ary_shard_shares_url(const struct ary_shard_client *shard, const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++)
		if (ary_address_set_has(&shard->server.addresses, (const char *)url.data))
			return true;
	return false;
}

bool ary_shard_is_named(const struct ary_shard_client *shard, const struct ary_placement *route)
{
	if (route->store != 0 && shard->id != 0)
		return route->store == shard->id || route->store == shard->store_id;
	return ary_shard_shares_url(shard, route);
}

bool ary_shard_is_same(const struct ary_shard_client *a, const struct ary_shard_client *b)
{
	const struct ary_placement route = ary_shard_route(b);

	return a->store_id != 0 && b->store_id != 0 ? a->store_id == b->store_id
						    : ary_shard_shares_url(a, &route);
}

struct ary_placement ary_shard_route(const struct ary_shard_client *shard)
{
	return ary_address_set_route(&shard->server.addresses, shard->id);
}

enum ary_status ary_shard_step(struct ary_shard_client *shard, const struct ary_placement *step,
			       uint64_t *seq_out, struct ary_error *err)
{
	struct ary_placement only = *step;
	const struct ary_placement_map map = {.all = &only, .count = 1};

	return ary_shard_put(shard, &map, seq_out, err);
}

enum ary_status ary_shard_put(struct ary_shard_client *shard, const struct ary_placement_map *step,
			      uint64_t *seq_out, struct ary_error *err)
{
	struct ary_buf body = {.size = 0};
	struct ary_transfer_request request = {
		.method = ARY_PUT,
		.path = "/places",
		.type = ary_bytes_of("application/json"),
	};
	enum ary_status status;

	if (!ary_placement_map_write(step, &body)) {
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

enum ary_status ary_shard_check_unmoved(struct ary_shard_client *shard, struct ary_error *err)
{
	struct ary_buf before = {.size = 0};
	enum ary_status status = ary_buf_append(&before, ary_buf_view(&shard->text))
					 ? ary_shard_refresh(shard, err)
					 : ary_fail(err, ARY_NO_MEMORY, "out of memory");

	if (status == ARY_OK && !ary_bytes_equal(ary_buf_view(&before), ary_buf_view(&shard->text)))
		status = ary_fail(err, ARY_MOVING,
				  "%.100s: keys may have moved meanwhile; run the command again",
				  ary_shard_name(shard));
	ary_buf_release(&before);
	return status;
}
