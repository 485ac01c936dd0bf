/* SPDX-License-Identifier: MIT */
#include "app/backup/discovery.h"

#include <inttypes.h>
#include <stdlib.h>

#include "app/backup/owners.h"
#include "app/backup/source.h"
#include "app/transfer/health.h"
#include "base/number.h"

static enum ary_status no_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the shards");
}

/* Returns the index of the found shard that answers to ID, or their count. */
static size_t find(const struct ary_backup_discovery *discovery, uint64_t id)
{
	const struct ary_backup_manifest *found = &discovery->found;
	size_t i = 0;

	while (i < found->count && found->shards[i].id != id && found->shards[i].store != id)
		i++;
	return i;
}

static bool has_found(const struct ary_backup_discovery *discovery, uint64_t id)
{
	return find(discovery, id) < discovery->found.count;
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

static bool set_urls(struct ary_buf *urls, const struct ary_address_set *addresses)
{
	char *text = ary_address_set_join(addresses);

	urls->size = 0;
	bool is_set = ary_buf_append(urls, ary_bytes_of(text)) && ary_buf_append_nul(urls);
	free(text);
	return is_set;
}

static bool add_route(struct ary_buf *urls, const struct ary_placement *route)
{
	struct ary_address_set addresses = {.count = 0};

	if (urls->size > 0 &&
	    ary_address_set_parse((const char *)urls->data, &addresses, NULL) != ARY_OK)
		return false;
	ary_address_set_add_route(&addresses, route);
	bool is_set = set_urls(urls, &addresses);
	ary_address_set_release(&addresses);
	return is_set;
}

/* Notes a doubt if SHARD, at URL, is another store than the found shard I. */
static void compare(struct ary_backup_discovery *discovery, size_t i,
		    const struct ary_backup_shard *shard, const char *url)
{
	const struct ary_backup_shard *known = &discovery->found.shards[i];

	if (shard->store == known->store)
		return;
	discovery->is_in_doubt[i] = true;
	(void)ary_fail(&discovery->doubt, ARY_CONFLICT,
		       "%.100s and %.100s are two stores for shard %" PRIu64
		       "; stop the one that is an old copy or a test restore",
		       discovery->servers[i].url.base, url, known->id);
}

/* Adds the shard at SERVER to DISCOVERY, unless it was found before. Takes SERVER. Sets *INDEX_OUT
 * to the index of the shard. */
static enum ary_status add_shard(struct ary_backup_discovery *discovery,
				 struct ary_endpoint *server, size_t *index_out,
				 struct ary_error *err)
{
	struct ary_backup_manifest *found = &discovery->found;
	struct ary_backup_shard shard = {.id = 0};
	struct ary_placement_map map = {.count = 0};
	enum ary_status status = identify(discovery, server, &shard, &map, err);
	bool is_new = status == ARY_OK && !has_found(discovery, shard.id);

	*index_out = find(discovery, shard.id);
	if (is_new && found->count == ARY_SURVEY_SHARDS_MAX)
		status = ary_fail(err, ARY_TOO_LARGE, "there are more than %d shards",
				  ARY_SURVEY_SHARDS_MAX);
	if (is_new && status == ARY_OK && !set_urls(&shard.urls, &server->addresses))
		status = no_memory(err);
	(void)ary_endpoint_select(server, NULL);
	if (!is_new && status == ARY_OK)
		compare(discovery, *index_out, &shard, server->url.base);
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

/* Opens URLS with the credentials of --server. Unless ID is 0, only that shard may answer. */
static enum ary_status open_server(const struct ary_backup_discovery *discovery, const char *urls,
				   uint64_t id, struct ary_endpoint *out, struct ary_error *err)
{
	const struct ary_config *config = discovery->config;
	enum ary_status status = ary_endpoint_open(config, urls, config->timeout_ms, out, err);

	if (status == ARY_OK)
		ary_endpoint_inherit_credentials(out, discovery->given.urls);
	out->store = id;
	return status;
}

/* Whether URLS are asked for the shard ID for the first time. Without memory, they always are. */
static bool is_first_try(struct ary_backup_discovery *discovery, const char *urls, uint64_t id)
{
	struct ary_buf *tried = &discovery->tried;
	size_t start = tried->size;

	if (!ary_buf_printf(tried, "\n%" PRIu64 " %s\n", id, urls) ||
	    memmem(tried->data, start, tried->data + start, tried->size - start) == NULL)
		return true;
	tried->size = start;
	return false;
}

/* Asks each of URLS whether it leads to another store than the found shard I. An address that is
 * down, or belongs to another shard, does no harm. Fails only with NO_MEMORY. */
static enum ary_status probe(struct ary_backup_discovery *discovery, const char *urls, size_t i,
			     struct ary_error *err)
{
	uint64_t id = discovery->found.shards[i].id;
	struct ary_address_set list = {.count = 0};
	enum ary_status status = ary_address_set_parse(urls, &list, err);

	for (size_t j = 0; status != ARY_NO_MEMORY && j < list.count; j++) {
		const char *url = list.urls[j].base;
		struct ary_endpoint node;
		size_t index;

		if (strcmp(url, discovery->servers[i].url.base) == 0 ||
		    ary_health_of(url).state != ARY_HEALTH_GOOD ||
		    !is_first_try(discovery, url, id))
			continue;
		status = open_server(discovery, url, id, &node, err);
		node.timeout_ms = ary_min_u64(discovery->config->timeout_ms, 3000);
		if (status == ARY_OK)
			status = add_shard(discovery, &node, &index, err);
	}
	ary_address_set_release(&list);
	return status == ARY_NO_MEMORY ? status : ARY_OK;
}

static bool are_down(const struct ary_backup_discovery *discovery, const char *urls)
{
	struct ary_address_set list;
	bool is_down = true;

	if (ary_address_set_parse(urls, &list, NULL) != ARY_OK)
		return false;
	for (size_t i = 0; is_down && i < list.count; i++)
		is_down = ary_address_set_has(&discovery->down, list.urls[i].base);
	ary_address_set_release(&list);
	return is_down;
}

/* Adds the shard at URLS, or the reason why that fails. Unless ID is 0, the shard must have that
 * ID. Fails only with NO_MEMORY. */
static enum ary_status visit(struct ary_backup_discovery *discovery, const char *urls, uint64_t id,
			     struct ary_error *err)
{
	size_t index = find(discovery, id);
	struct ary_endpoint server;

	if (index < discovery->found.count)
		return probe(discovery, urls, index, err);
	if (!is_first_try(discovery, urls, id) || are_down(discovery, urls))
		return ARY_OK;
	enum ary_status status = open_server(discovery, urls, id, &server, err);
	if (status == ARY_OK)
		status = add_shard(discovery, &server, &index, err);
	if (status == ARY_OK)
		return probe(discovery, urls, index, err);
	if (status == ARY_NO_MEMORY)
		return status;
	for (size_t i = 0; id == 0 && status == ARY_IO && i < discovery->given.count; i++)
		ary_address_set_add(&discovery->down, &discovery->given.urls[i]);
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
	if (route->store == first->id && !add_route(&first->urls, route))
		return no_memory(err);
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

/* Notes a doubt if ROUTE leads to a silent shard of the last manifest, but a shard that the
 * manifest lacks owns the prefix. After `places --replace`, a successor has another shard ID. */
static void check_route(struct ary_backup_discovery *discovery, const struct ary_placement *route)
{
	if (route->state != ARY_PLACEMENT_AWAY || has_found(discovery, route->store) ||
	    ary_backup_manifest_find(discovery->last, route->store) == NULL)
		return;
	for (size_t i = 0; i < discovery->found.count; i++) {
		const struct ary_placement *own =
			ary_placement_map_find(&discovery->maps[i], route->prefix);

		if ((own != NULL && own->state != ARY_PLACEMENT_HERE) ||
		    ary_backup_manifest_find(discovery->last, discovery->found.shards[i].id) !=
			    NULL)
			continue;
		discovery->is_in_doubt[i] = true;
		(void)ary_fail(
			&discovery->doubt, ARY_CONFLICT,
			"%.100s may be a stale store: a route gives its keys to shard %" PRIu64
			". Stop it, or if it is the right one, run 'aryavarth places --repair'",
			discovery->servers[i].url.base, route->store);
	}
}

enum ary_status ary_backup_discovery_run(struct ary_backup_discovery *discovery,
					 struct ary_error *err)
{
	const struct ary_backup_manifest *last = discovery->last;
	const char *urls = discovery->config->server;
	enum ary_status status = ary_address_set_parse(urls, &discovery->given, err);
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
	if (status == ARY_OK)
		status = follow_all(discovery, &next, err);
	for (size_t i = 0; i < discovery->found.count; i++)
		for (size_t j = 0; j < discovery->maps[i].count; j++)
			check_route(discovery, &discovery->maps[i].all[j]);
	return status;
}

void ary_backup_discovery_release(struct ary_backup_discovery *discovery)
{
	for (size_t i = 0; i < discovery->found.count; i++) {
		ary_endpoint_close(&discovery->servers[i]);
		ary_placement_map_free(&discovery->maps[i]);
	}
	ary_backup_manifest_release(&discovery->found);
	ary_address_set_release(&discovery->given);
	ary_buf_release(&discovery->failures);
	ary_address_set_release(&discovery->down);
	ary_buf_release(&discovery->tried);
}
