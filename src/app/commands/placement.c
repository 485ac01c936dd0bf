/* SPDX-License-Identifier: MIT */
/* The command `places`. Visits every shard that another shard's placement map names, and checks
 * that each prefix has exactly one owner, and that the shards reach each other. With --repair,
 * --set or --replace, repairs the routes. With --plan, prints moves that balance the shards. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "api/message/await_data.h"
#include "app/client/shard.h"
#include "app/command.h"
#include "app/commands/placement_json.h"
#include "app/options/console.h"
#include "app/shards/balance_script.h"
#include "app/shards/desired_map.h"
#include "app/shards/repair.h"
#include "app/shards/requests.h"
#include "app/shards/resolve.h"
#include "app/shards/sizes.h"
#include "app/shards/stale_routes.h"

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
		ary_warn("%s; so its route for '%s' does not work. If the other shard has "
			 "another address there, use places --set %" PRIu64 " URL",
			 err.text, (const char *)route->prefix.data, topology->shards[other]->id);
	}
	return is_fine;
}

/* ---- The report ---- */

/* The bytes of one shard, which the rows of the table add up. */
struct total {
	uint64_t bytes;
	bool is_unknown;
};

/* Counts SHARD's keys of PREFIX, and adds their bytes to TOTAL. */
static bool count_keys(struct ary_shard_client *shard, struct ary_bytes prefix, struct total *total,
		       struct ary_sizes *out)
{
	struct ary_error err;
	/* A prefix that only other shards' maps have is part of another row, too. */
	bool with_bytes =
		!total->is_unknown &&
		(prefix.size == 0 || ary_placement_map_find_exact(&shard->map, prefix) != NULL);

	if (with_bytes && ary_sizes_count(shard, prefix, true, out, &err) == ARY_OK) {
		total->bytes += out->bytes;
		return true;
	}
	/* The keys alone need no new server, and less time. */
	total->is_unknown = total->is_unknown || with_bytes;
	return ary_sizes_count(shard, prefix, false, out, &err) == ARY_OK;
}

/* KEYS is NULL if their number is unknown. */
static void print_row(const struct ary_shard_client *shard, struct ary_bytes prefix,
		      const uint64_t *keys)
{
	const struct ary_placement *placement = ary_shard_lookup(shard, prefix);

	if (keys != NULL)
		printf("%12" PRIu64, *keys);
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

/* Prints the table row for PREFIX and its owner SHARD, or adds it to JSON if that is not NULL.
 * False: SHARD awaits data. */
static bool print_owner(struct ary_shard_client *shard, struct ary_bytes prefix,
			struct total *total, struct ary_placement_json *json)
{
	struct ary_sizes sizes;
	const uint64_t *keys = count_keys(shard, prefix, total, &sizes) ? &sizes.keys : NULL;

	if (json != NULL)
		ary_placement_json_add_prefix(json, prefix, shard, keys);
	else
		print_row(shard, prefix, keys);
	if (!ary_reply_is(&shard->transfer.reply, ARY_PROBLEM_AWAITING_DATA))
		return true;
	ary_warn("%s: %s", shard->server.url.base,
		 ary_reply_text(&shard->transfer.reply, "detail", ARY_AWAIT_DATA_HINT));
	return false;
}

/* Prints the owners of PREFIX, and an error unless there is exactly one. False: there is not. */
static bool print_owners(const struct ary_topology *topology, struct ary_bytes prefix,
			 struct total *totals, struct ary_placement_json *json)
{
	size_t owners = 0;
	bool has_data = true;

	for (size_t i = 0; i < topology->count; i++) {
		if (!ary_topology_owns(topology, topology->shards[i], prefix))
			continue;
		has_data = print_owner(topology->shards[i], prefix, &totals[i], json) && has_data;
		owners++;
	}
	if (owners == 1)
		return has_data;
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
static bool print_table(const struct ary_topology *topology, struct total *totals,
			struct ary_placement_json *json)
{
	if (json == NULL)
		printf("%12s  %-32s  prefix\n", "keys", "live at");
	bool is_fine = print_owners(topology, (struct ary_bytes){NULL, 0}, totals, json);

	for (size_t i = 0; i < topology->count; i++) {
		const struct ary_placement_map *map = &topology->shards[i]->map;

		for (size_t j = 0; j < map->count; j++)
			if (!was_printed(topology, i, map->all[j].prefix))
				is_fine =
					print_owners(topology, map->all[j].prefix, totals, json) &&
					is_fine;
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

static bool knows_bytes(const struct ary_shard_client *shard, const struct total *total)
{
	return !total->is_unknown && !ary_ownership_is_restored(shard);
}

static void print_bytes(bool is_known, uint64_t bytes)
{
	if (is_known)
		printf("  %15" PRIu64, bytes);
	else
		printf("  %15s", "-");
}

/* Prints the bytes and the free disk space of each shard. */
static void print_sizes(const struct ary_topology *topology, const struct total *totals)
{
	printf("\n%-32s  %15s  %15s\n", "server", "bytes", "free disk");
	for (size_t i = 0; i < topology->count; i++) {
		struct ary_shard_client *shard = topology->shards[i];
		struct ary_address_set addresses = {.count = 0};
		struct ary_disk_space space = {.free_bytes = 0};

		ary_desired_map_collect_addresses(topology, i, &addresses);
		bool knows_disk = ary_sizes_free_disk(shard, &addresses, &space);
		ary_address_set_release(&addresses);
		printf("%-32s", shard->server.url.base);
		print_bytes(knows_bytes(shard, &totals[i]), totals[i].bytes);
		print_bytes(knows_disk, space.free_bytes);
		putchar('\n');
	}
}

/* IS_FINE is the result of the checks so far. */
static enum ary_exit print_json(const struct ary_topology *topology, struct total *totals,
				bool is_fine)
{
	struct ary_placement_json json = {.lacks_memory = false};

	is_fine = print_table(topology, totals, &json) && is_fine;
	for (size_t i = 0; i < topology->count; i++)
		ary_placement_json_add_shard(&json, topology, i,
					     knows_bytes(topology->shards[i], &totals[i])
						     ? &totals[i].bytes
						     : NULL,
					     is_fine && ary_ownership_is_spare(topology, i));
	return ary_placement_json_finish(&json, is_fine);
}

static enum ary_exit check_topology(const struct ary_topology *topology)
{
	struct total totals[ARY_TOPOLOGY_SHARDS_MAX] = {{.bytes = 0}};
	struct ary_error err;
	bool is_fine = ary_ownership_check_ids(topology, &err) == ARY_OK;

	if (!is_fine)
		ary_warn("%s", err.text);
	for (size_t i = 0; i < topology->count; i++) {
		is_fine = check_map(topology, topology->shards[i]) && is_fine;
		is_fine = check_routes(topology, topology->shards[i]) && is_fine;
	}
	ary_stale_routes_report(topology);
	if (topology->config->placement_json)
		return print_json(topology, totals, is_fine);
	is_fine = print_table(topology, totals, NULL) && is_fine;
	if (topology->count > 1 || topology->shards[0]->map.count > 0)
		print_shards(topology);
	print_sizes(topology, totals);
	if (is_fine)
		ary_ownership_print_spare(topology);
	return is_fine ? ARY_EXIT_OK : ARY_EXIT_MISS;
}

static enum ary_exit print_plan(const struct ary_topology *topology)
{
	struct ary_error err;

	return ary_balance_script_print(topology, &err) == ARY_OK
		       ? ARY_EXIT_OK
		       : ary_complain(ARY_EXIT_MISS, "no plan: %s", err.text);
}

static enum ary_exit show(const struct ary_config *config)
{
	struct ary_topology topology = {.config = config, .is_thorough = true};
	struct ary_error err;
	enum ary_exit code;

	if (ary_topology_add(&topology, config->running_server, false, 0, &err) == ARY_OK) {
		ary_topology_follow(&topology);
		if (config->plan)
			code = print_plan(&topology);
		else
			code = check_topology(&topology);
	} else {
		struct ary_placement_json nothing = {.lacks_memory = false};

		ary_warn("%s", err.text);
		code = config->placement_json ? ary_placement_json_finish(&nothing, false)
					      : ARY_EXIT_MISS;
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
	bool names_winner = config->winner != NULL || *config->save != '\0';
	struct ary_repair repair = {.config = config, .accepts_loss = config->force};
	struct ary_error err;

	if (config->to != NULL && !config->plan)
		return ary_complain(ARY_EXIT_USAGE, "--to needs --plan");
	if (config->plan && (needs_urls || config->repair || names_winner))
		return ary_complain(ARY_EXIT_USAGE,
				    "--plan excludes --repair, --set, --replace and --winner");
	if (config->placement_json &&
	    (config->plan || needs_urls || config->repair || names_winner))
		return ary_complain(
			ARY_EXIT_USAGE,
			"--json excludes --plan, --repair, --set, --replace and --winner");
	if (names_winner)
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
