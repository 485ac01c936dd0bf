/* SPDX-License-Identifier: MIT */
/* The command `places`. Visits every shard that another shard's placement map names, and checks
 * that each prefix has exactly one owner, and that the shards reach each other. With --repair,
 * --set or --replace, repairs the routes. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/message/uri.h"
#include "app/client/shard.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/shards/desired_map.h"
#include "app/shards/repair.h"
#include "app/shards/requests.h"
#include "app/shards/resolve.h"
#include "app/shards/stale_routes.h"
#include "base/number.h"

/* Warns about SHARD's routes, and its unfinished moves and restores. Returns false if SHARD cannot
 * serve all keys. */
static bool check_map(const struct ary_topology *topology, const struct ary_shard_client *shard)
{
	bool is_fine = shard->map.count > 0 || topology->count == 1;

	if (!is_fine)
		ary_warn("%s " ARY_TOPOLOGY_NO_MAP, shard->server.url.base);
	for (size_t i = 0; i < shard->map.count; i++) {
		const struct ary_placement *placement = &shard->map.all[i];

		if (ary_placement_url(placement, 0).size > 0)
			is_fine = ary_topology_report_route(topology, placement) && is_fine;
		if (placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0)
			ary_warn("%s still has its old copy of '%s'; if no move is running, "
				 "run it again with this --server",
				 shard->server.url.base, (const char *)placement->prefix.data);
		if (placement->state != ARY_PLACEMENT_UNKNOWN)
			continue;
		is_fine = false;
		ary_warn("%s was restored, and does not know which keys it owns; run "
			 "places --repair",
			 shard->server.url.base);
	}
	return is_fine;
}

/* Probes one route of SHARD to each other shard that has replied. Returns whether all work. */
static bool check_routes(const struct ary_topology *topology, struct ary_shard_client *shard)
{
	bool is_probed[ARY_TOPOLOGY_SHARDS_MAX] = {false};
	bool is_fine = true;
	struct ary_error err;

	for (size_t i = 0; i < shard->map.count; i++) {
		const struct ary_placement *route = &shard->map.all[i];
		size_t other = ary_topology_find(topology, route);

		if (route->state != ARY_PLACEMENT_AWAY || other == topology->count ||
		    is_probed[other])
			continue;
		is_probed[other] = true;
		enum ary_status status = ary_shards_probe(shard, route->prefix, route,
							  topology->shards[other], &err);
		/* INVALID: a move has brought the prefix to SHARD meanwhile. */
		if (status == ARY_OK || status == ARY_INVALID)
			continue;
		is_fine = false;
		ary_warn("%s; so its route for '%s' does not work. Check the network and its "
			 "--tls-ca. If the "
			 "other shard has another address there, use places --set %" PRIu64 " URL",
			 err.text, (const char *)route->prefix.data, topology->shards[other]->id);
	}
	return is_fine;
}

/* ---- Counting keys ---- */

static bool add_text(struct ary_buf *path, const char *name, struct ary_bytes text)
{
	return text.size == 0 ||
	       (ary_buf_printf(path, "&%s=", name) && ary_percent_encode(text, path));
}

/* Counts SHARD's keys with PREFIX in the range [START, END), and adds the count to *KEYS. An empty
 * START or END is no bound. */
static bool count_range(struct ary_shard_client *shard, struct ary_bytes prefix,
			struct ary_bytes start, struct ary_bytes end, uint64_t *keys)
{
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: text/plain"},
	};
	struct ary_buf path = {.size = 0};
	struct ary_bytes rest;
	struct ary_error err;
	uint64_t part = 0;
	bool done = ary_buf_printf(&path, "/keys?count") && add_text(&path, "prefix", prefix) &&
		    add_text(&path, "start", start) && add_text(&path, "end", end) &&
		    ary_buf_append_nul(&path);

	request.path = (const char *)path.data;
	done = done &&
	       ary_transfer_run(&shard->transfer, &shard->server, &request, &err) == ARY_OK &&
	       ary_parse_u64(ary_bytes_cut(ary_buf_view(&shard->transfer.body), '\n', &rest),
			     &part);
	ary_buf_release(&path);
	*keys += part;
	return done;
}

/* Counts SHARD's keys with PREFIX, except those under a longer prefix that has its own
 * placement. */
static bool count_keys(struct ary_shard_client *shard, struct ary_bytes prefix, uint64_t *keys)
{
	struct ary_buf cursor = {.size = 0};
	bool done = true;

	*keys = 0;
	for (size_t i = 0; done && i < shard->map.count; i++) {
		struct ary_bytes inner = shard->map.all[i].prefix;

		if (!ary_placement_is_inside(&shard->map.all[i], prefix) ||
		    ary_bytes_compare(inner, ary_buf_view(&cursor)) < 0)
			continue;
		done = count_range(shard, prefix, ary_buf_view(&cursor), inner, keys);
		ary_buf_release(&cursor);
		done = done && ary_bytes_prefix_end(inner, &cursor);
	}
	done = done &&
	       count_range(shard, prefix, ary_buf_view(&cursor), (struct ary_bytes){NULL, 0}, keys);
	ary_buf_release(&cursor);
	return done;
}

/* ---- The report ---- */

/* Prints the table row for PREFIX and its owner SHARD. */
static void print_owner(struct ary_shard_client *shard, struct ary_bytes prefix)
{
	const struct ary_placement *placement = ary_shard_lookup(shard, prefix);
	uint64_t keys;

	if (count_keys(shard, prefix, &keys))
		printf("%12" PRIu64, keys);
	else
		printf("%12s", "-");
	printf("  %-32s  ", shard->server.url.base);
	if (prefix.size == 0)
		printf("(others)");
	else
		ary_console_show(prefix);
	if (placement != NULL && placement->to.size > 0)
		printf("  moves to %s", (const char *)placement->to.data);
	putchar('\n');
}

/* Prints the owners of PREFIX, and an error unless there is exactly one. False: there is not. */
static bool print_owners(const struct ary_topology *topology, struct ary_bytes prefix)
{
	size_t owners = 0;

	for (size_t i = 0; i < topology->count; i++) {
		if (!ary_topology_owns(topology, topology->shards[i], prefix))
			continue;
		print_owner(topology->shards[i], prefix);
		owners++;
	}
	if (owners == 1)
		return true;
	(void)ary_console_flush();
	if (owners > 1)
		ary_warn("several shards own '%.*s'; " ARY_OWNERSHIP_RESOLVE, (int)prefix.size,
			 (const char *)prefix.data);
	else
		ary_warn("no shard owns '%.*s'%s", (int)prefix.size, (const char *)prefix.data,
			 ary_stale_routes_may_hide_shard(topology)
				 ? ", among those that reply"
				 : "; if its shard has lost its disk, restore it; if a move was "
				   "interrupted, run it again; after a restore, run places "
				   "--repair");
	return false;
}

/* Whether PREFIX was already printed: PREFIX is empty (printed first), or is in the map of one of
 * the first COUNT shards. */
static bool was_printed(const struct ary_topology *topology, size_t count, struct ary_bytes prefix)
{
	for (size_t i = 0; i < count; i++) {
		const struct ary_placement *placement =
			ary_shard_lookup(topology->shards[i], prefix);

		if (placement != NULL && ary_bytes_equal(placement->prefix, prefix))
			return true;
	}
	return prefix.size == 0;
}

/* Prints the table of owners. Returns whether each prefix has exactly one. */
static bool print_table(const struct ary_topology *topology)
{
	printf("%12s  %-32s  prefix\n", "keys", "live at");
	bool is_fine = print_owners(topology, (struct ary_bytes){NULL, 0});

	for (size_t i = 0; i < topology->count; i++) {
		const struct ary_placement_map *map = &topology->shards[i]->map;

		for (size_t j = 0; j < map->count; j++)
			if (!was_printed(topology, i, map->all[j].prefix))
				is_fine = print_owners(topology, map->all[j].prefix) && is_fine;
	}
	return is_fine;
}

/* Prints the ID and the addresses of each shard, as --set takes them. */
static void print_shards(const struct ary_topology *topology)
{
	putchar('\n');
	for (size_t i = 0; i < topology->count; i++) {
		struct ary_address_set addresses = {.count = 0};

		ary_desired_map_collect_addresses(topology, i, &addresses);
		char *urls = ary_address_set_join(&addresses);
		printf("shard %" PRIu64 "%s%s\n", topology->shards[i]->id,
		       addresses.count > 0 ? " is at " : "", urls);
		free(urls);
		ary_address_set_release(&addresses);
	}
}

static bool check_topology(const struct ary_topology *topology)
{
	struct ary_error err;
	bool is_fine = ary_ownership_check_ids(topology, &err) == ARY_OK;

	if (!is_fine)
		ary_warn("%s", err.text);
	for (size_t i = 0; i < topology->count; i++) {
		is_fine = check_map(topology, topology->shards[i]) && is_fine;
		is_fine = check_routes(topology, topology->shards[i]) && is_fine;
	}
	ary_stale_routes_report(topology);
	is_fine = print_table(topology) && is_fine;
	if (topology->count > 1 || topology->shards[0]->map.count > 0)
		print_shards(topology);
	if (is_fine)
		ary_ownership_print_spare(topology);
	return is_fine;
}

static enum ary_exit show(const struct ary_config *config)
{
	struct ary_topology topology = {.config = config, .is_thorough = true};
	struct ary_error err;
	enum ary_exit code;

	if (ary_topology_add(&topology, config->running_server, false, 0, &err) == ARY_OK) {
		ary_topology_follow(&topology);
		code = check_topology(&topology) ? ARY_EXIT_OK : ARY_EXIT_MISS;
	} else {
		code = ary_complain(ARY_EXIT_MISS, "%s", err.text);
	}
	ary_topology_close(&topology);
	return code;
}

/* ---- --repair, --set and --replace ---- */

/* Checks that SHARD is the one that --set names, or can be a successor for --replace. All its
 * addresses must reply. */
static enum ary_status check_shard(struct ary_shard_client *shard, struct ary_error *err)
{
	uint64_t id = shard->server.config->set_shard;
	const char *url = shard->server.url.base;

	if (id != 0 && shard->id != id && shard->store_id != id)
		return ary_fail(err, ARY_CONFLICT, "%s is shard %" PRIu64 ", not %" PRIu64, url,
				shard->id, id);
	if (shard->map.count == 0)
		return ary_fail(err, ARY_CONFLICT,
				"%s has no placement map; restore the shard's backup first", url);
	return ary_shard_check_urls(shard, true, err);
}

static enum ary_status check_addresses(const struct ary_config *config, const char *urls,
				       struct ary_error *err)
{
	struct ary_shard_client server, all;
	enum ary_status status = ary_shard_open(config, config->running_server, NULL, &server, err);

	if (status != ARY_OK)
		return status;
	status = ary_shard_open(config, urls, &server, &all, err);
	ary_shard_close(&server);
	if (status != ARY_OK)
		return status;
	status = check_shard(&all, err);
	ary_shard_close(&all);
	return status;
}

enum ary_exit ary_cmd_placement(const struct ary_config *config)
{
	const char *urls = config->argument_count > 0 ? config->arguments[0] : NULL;
	bool needs_urls = config->set_shard != 0 || config->replace_shard != 0;
	struct ary_repair repair = {.config = config, .accepts_loss = config->force};
	struct ary_error err;

	if (config->winner != NULL || *config->save != '\0')
		return ary_resolve_run(config);
	if (config->set_shard != 0 && config->replace_shard != 0)
		return ary_complain(ARY_EXIT_USAGE, "--set and --replace exclude each other");
	if (needs_urls && urls == NULL)
		return ary_complain(ARY_EXIT_USAGE,
				    "%s needs the shard's addresses after its ID, such as "
				    "http://b1:8080,http://b2:8080",
				    config->set_shard != 0 ? "--set" : "--replace");
	if (!needs_urls && urls != NULL)
		return ary_complain(ARY_EXIT_USAGE,
				    "places takes addresses only after --set ID or --replace ID. "
				    "Type --server before the address of a server");
	if (!needs_urls && !config->repair && config->force)
		return ary_complain(ARY_EXIT_USAGE, "--force needs --repair, --set or --replace");
	if (!needs_urls && !config->repair)
		return show(config);
	if (needs_urls) {
		struct ary_address_set list;

		if (ary_address_set_parse(urls, &list, &err) != ARY_OK)
			return ary_complain(ARY_EXIT_USAGE, "%s", err.text);
		ary_address_set_release(&list);
		if (check_addresses(config, urls, &err) != ARY_OK)
			return ary_complain(ARY_EXIT_MISS, "%s; nothing was changed", err.text);
		ary_repair_add(&repair, urls, config->replace_shard);
	}
	return ary_repair_run(&repair, config->running_server) ? ARY_EXIT_OK : ARY_EXIT_MISS;
}
