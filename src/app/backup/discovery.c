/* SPDX-License-Identifier: MIT */
#include "app/backup/discovery.h"

#include <inttypes.h>

#include "app/backup/owners.h"
#include "app/backup/source.h"

static enum ary_status no_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the shards");
}

static bool has_found(const struct ary_backup_discovery *discovery, uint64_t id)
{
	for (size_t i = 0; i < discovery->found.count; i++)
		if (discovery->found.shards[i].id == id || discovery->found.shards[i].store == id)
			return true;
	return false;
}

/* Reads the IDs and the placement map of the shard at SERVER. Unlike GET /places, these requests
 * need no more than a backup does, and tell the store ID of a server of any version. */
static enum ary_status identify(const struct ary_backup_discovery *discovery,
				const struct ary_endpoint *server, struct ary_backup_shard *shard,
				struct ary_placement_map *map, struct ary_error *err)
{
	const struct ary_backup_source source = {.config = discovery->config, .server = server};
	struct ary_buf text = {.size = 0};
	struct ary_change mark;
	enum ary_status status = ary_backup_source_read_mark(&source, &mark, err);

	if (status == ARY_OK)
		status = ary_backup_source_read_map(&source, &text, err);
	if (status == ARY_OK &&
	    ary_placement_is_map(ary_bytes_of(ARY_PLACEMENT_KEY), ary_buf_view(&text)))
		status = ary_placement_map_read(ary_buf_view(&text), map, err);
	ary_buf_release(&text);
	if (status != ARY_OK)
		return status;
	/* In a store without shards, a client may have written that key. No token may follow it. */
	if (!mark.elsewhere && ary_backup_owners_check(map, 1, NULL) != ARY_OK) {
		ary_placement_map_free(map);
		*map = (struct ary_placement_map){.count = 0};
	}
	shard->store = mark.store;
	shard->id = map->self != 0 ? map->self : mark.store;
	if (map->count == 0 && ary_backup_manifest_find(discovery->last, shard->id) == NULL)
		return ary_fail(err, ARY_CONFLICT,
				"%.100s has no placement map; was its disk lost?",
				server->url.base);
	if (server->store != 0 && server->store != shard->id && server->store != shard->store)
		return ary_fail(err, ARY_CONFLICT, "%.100s is not shard %" PRIu64, server->url.base,
				server->store);
	return ARY_OK;
}

/* Whether the list URLS, which ends with a NUL, has URL. */
static bool has_url(const struct ary_buf *urls, struct ary_bytes url)
{
	struct ary_bytes rest = {urls->data, urls->size - (urls->size > 0)};

	while (rest.size > 0)
		if (ary_bytes_equal(ary_bytes_cut(rest, ',', &rest), url))
			return true;
	return false;
}

/* Adds URL to the list URLS, which is empty or ends with a NUL. False: no memory. */
static bool add_url(struct ary_buf *urls, struct ary_bytes url)
{
	if (has_url(urls, url))
		return true;
	if (urls->size > 0)
		urls->data[urls->size - 1] = ',';
	return ary_buf_append(urls, url) && ary_buf_append_nul(urls);
}

static bool add_route(struct ary_buf *urls, const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++)
		if (!add_url(urls, url))
			return false;
	return true;
}

/* Adds the shard at SERVER to DISCOVERY, unless it was found before. Takes SERVER. */
static enum ary_status add_shard(struct ary_backup_discovery *discovery,
				 struct ary_endpoint *server, struct ary_error *err)
{
	struct ary_backup_manifest *found = &discovery->found;
	struct ary_backup_shard shard = {.id = 0};
	struct ary_placement_map map = {.count = 0};
	enum ary_status status = identify(discovery, server, &shard, &map, err);
	bool is_new = status == ARY_OK && !has_found(discovery, shard.store);

	if (is_new && found->count == ARY_SURVEY_SHARDS_MAX)
		status = ary_fail(err, ARY_TOO_LARGE, "there are more than %d shards",
				  ARY_SURVEY_SHARDS_MAX);
	for (size_t i = 0; is_new && status == ARY_OK && i <= server->others.count; i++) {
		if (!add_url(&shard.urls, ary_bytes_of(server->url.base)))
			status = no_memory(err);
		ary_endpoint_advance(server);
	}
	if (!is_new || status != ARY_OK) {
		ary_buf_release(&shard.urls);
		ary_placement_map_free(&map);
		ary_endpoint_close(server);
		return status;
	}
	server->store = shard.id;
	discovery->servers[found->count] = *server;
	discovery->maps[found->count] = map;
	found->shards[found->count++] = shard;
	return ARY_OK;
}

/* Adds the shard at URLS, or the reason why that fails. Unless ID is 0, the shard must have that
 * ID. Fails only with NO_MEMORY. */
static enum ary_status visit(struct ary_backup_discovery *discovery, const char *urls, uint64_t id,
			     struct ary_error *err)
{
	const struct ary_config *config = discovery->config;
	struct ary_buf *tried = &discovery->tried;
	size_t start = tried->size;
	struct ary_endpoint server;

	if (id != 0 && has_found(discovery, id))
		return ARY_OK;
	if (!ary_buf_printf(tried, "\n%" PRIu64 " %s\n", id, urls))
		return no_memory(err);
	if (memmem(tried->data, start, tried->data + start, tried->size - start) != NULL) {
		tried->size = start;
		return ARY_OK;
	}
	enum ary_status status = ary_endpoint_open(config, urls, config->timeout_ms, &server, err);
	for (size_t i = 0; status == ARY_OK && i <= server.others.count; i++) {
		ary_server_url_copy_credentials(discovery->given.urls, &server.url);
		ary_endpoint_advance(&server);
	}
	server.store = id;
	if (status == ARY_OK)
		status = add_shard(discovery, &server, err);
	if (status == ARY_OK || status == ARY_NO_MEMORY)
		return status;
	if (id != 0)
		(void)ary_error_wrap(err, status, "shard %" PRIu64, id);
	return ary_buf_printf(&discovery->failures, "%s%c", err->text, '\0') ? ARY_OK
									     : no_memory(err);
}

static enum ary_status follow(struct ary_backup_discovery *discovery,
			      const struct ary_placement *route, struct ary_error *err)
{
	struct ary_backup_shard *first = discovery->found.shards;
	struct ary_buf urls = {.size = 0};

	if (route->at.size == 0)
		return ARY_OK;
	/* --server may be an address that only this host uses, or only one node of a cluster. */
	if (route->store == first->id)
		return add_route(&first->urls, route) ? ARY_OK : no_memory(err);
	enum ary_status status = add_route(&urls, route) ? visit(discovery, (const char *)urls.data,
								 route->store, err)
							 : no_memory(err);
	ary_buf_release(&urls);
	return status;
}

/* Follows the routes of the shards from *NEXT on, and of those that it finds. Advances *NEXT. */
static enum ary_status follow_all(struct ary_backup_discovery *discovery, size_t *next,
				  struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	for (; *next < discovery->found.count; (*next)++) {
		const struct ary_placement_map *map = &discovery->maps[*next];

		for (size_t i = 0; status == ARY_OK && i < map->count; i++)
			status = follow(discovery, &map->all[i], err);
	}
	return status;
}

static bool is_other_store(const struct ary_backup_discovery *discovery)
{
	for (size_t i = 0; i < discovery->last->count; i++)
		if (has_found(discovery, discovery->last->shards[i].id))
			return false;
	return discovery->last->count > 0 && discovery->found.count > 0;
}

enum ary_status ary_backup_discovery_run(struct ary_backup_discovery *discovery,
					 struct ary_error *err)
{
	const struct ary_backup_manifest *last = discovery->last;
	const char *urls = discovery->config->server;
	enum ary_status status = ary_server_list_parse(urls, &discovery->given, err);
	size_t next = 0;

	if (status != ARY_OK)
		return status;
	ary_server_url_default_token(discovery->given.urls, discovery->config->token);
	status = visit(discovery, urls, 0, err);
	discovery->has_first_failed = discovery->failures.size > 0;
	if (status == ARY_OK)
		status = follow_all(discovery, &next, err);
	if (status == ARY_OK && is_other_store(discovery))
		return ary_fail(err, ARY_CONFLICT,
				"no shard that replies is in " ARY_BACKUP_MANIFEST
				"; to back up another store, use a new folder");
	/* The routes to these shards may be lost with another shard, or by a wrong map. */
	for (size_t i = 0; status == ARY_OK && i < last->count; i++)
		status = visit(discovery, (const char *)last->shards[i].urls.data,
			       last->shards[i].id, err);
	if (status == ARY_OK && discovery->found.count == 0)
		return ary_fail(err, ARY_IO, "no shard can be read");
	return status == ARY_OK ? follow_all(discovery, &next, err) : status;
}

void ary_backup_discovery_release(struct ary_backup_discovery *discovery)
{
	for (size_t i = 0; i < discovery->found.count; i++) {
		ary_endpoint_close(&discovery->servers[i]);
		ary_placement_map_free(&discovery->maps[i]);
	}
	ary_backup_manifest_release(&discovery->found);
	ary_server_list_release(&discovery->given);
	ary_buf_release(&discovery->failures);
	ary_buf_release(&discovery->tried);
}
