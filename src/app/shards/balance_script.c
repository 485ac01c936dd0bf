/* SPDX-License-Identifier: MIT */
#include "app/shards/balance_script.h"

#include <inttypes.h>
#include <stdio.h>

#include "app/options/console.h"
#include "app/options/shell_words.h"
#include "app/shards/balance.h"
#include "app/shards/desired_map.h"
#include "app/shards/sizes.h"
#include "base/alloc.h"
#include "base/number.h"

struct script {
	const struct ary_topology *topology;
	struct ary_balance plan;
	struct ary_address_set addresses[ARY_TOPOLOGY_SHARDS_MAX]; /* of the plan's shards */
};

/* ---- Checks ---- */

static enum ary_status check_shard(const struct ary_topology *topology,
				   const struct ary_shard_client *shard, struct ary_error *err)
{
	const char *base = shard->server.url.base;

	/* A token for some keys would count only those. */
	if (shard->knows_ids && *shard->tokens == '\0')
		return ary_fail(err, ARY_DENIED, "%s: a plan needs the permission admin", base);
	if (shard->map.count == 0 && topology->count > 1)
		return ary_fail(err, ARY_CONFLICT, "%s " ARY_TOPOLOGY_NO_MAP, base);
	if (ary_ownership_is_restored(shard))
		return ary_fail(err, ARY_CONFLICT, "%s was restored; run places --repair", base);
	for (size_t i = 0; i < shard->map.count; i++)
		if (ary_placement_is_moving(&shard->map.all[i]))
			return ary_fail(err, ARY_CONFLICT,
					"'%.60s' is moving at %s; complete or cancel that move",
					(const char *)shard->map.all[i].prefix.data, base);
	return ARY_OK;
}

/* Checks that each key has one owner, and sets `moves_max` of PLAN. */
static enum ary_status check_topology(const struct ary_topology *topology, struct ary_balance *plan,
				      struct ary_error *err)
{
	struct ary_ownership owners;

	if (topology->is_incomplete) {
		ary_topology_report_silent(topology);
		return ary_fail(err, ARY_CONFLICT, "a shard has not replied");
	}
	for (size_t i = 0; i < topology->count; i++)
		if (check_shard(topology, topology->shards[i], err) != ARY_OK)
			return err->status;
	enum ary_status status = ary_ownership_decide(topology, false, false, &owners, err);
	for (size_t i = 0; status == ARY_OK && i < owners.count; i++)
		if (owners.ranges[i].owner == topology->count)
			status = ary_fail(err, ARY_CONFLICT,
					  "no shard owns '%.60s'; run places --repair",
					  (const char *)owners.ranges[i].prefix.data);
	/* Each move may add an entry to each map. */
	plan->moves_max = ARY_PLACEMENT_COUNT_MAX -
			  ary_min_u64(owners.count, ARY_PLACEMENT_COUNT_MAX);
	ary_ownership_release(&owners);
	return status;
}

/* Reads no key, because a store that awaits its data answers 503 for keys. */
static enum ary_status check_empty(struct ary_shard_client *shard, struct ary_error *err)
{
	struct ary_stats stats;
	enum ary_status status = ary_sizes_stats(shard, &stats, err);
	/* A retired shard has a map. An interrupted first move leaves an empty one. */
	uint64_t map_keys = shard->map.count > 0 || shard->revision != 0 ? 1 : 0;

	if (status == ARY_OK &&
	    (stats.keys > map_keys || (shard->map.count > 0 && !ary_ownership_is_idle(shard))))
		return ary_fail(err, ARY_CONFLICT,
				"%s has keys of its own; a new shard must be empty",
				shard->server.url.base);
	return status;
}

/* Adds SHARD to the plan, unless it is one of the topology. */
static enum ary_status add_new_shard(struct script *script, struct ary_shard_client *shard,
				     struct ary_error *err)
{
	struct ary_balance *plan = &script->plan;
	enum ary_status status = ary_shard_check_urls(shard, false, err);

	for (size_t i = 0; i < plan->shard_count; i++)
		if (ary_shard_is_same(shard, plan->shards[i].client))
			return status;
	if (status == ARY_OK && plan->shard_count == ARY_TOPOLOGY_SHARDS_MAX)
		return ary_fail(err, ARY_CONFLICT, "there can be at most %d shards",
				ARY_TOPOLOGY_SHARDS_MAX);
	if (status == ARY_OK)
		status = check_empty(shard, err);
	if (status != ARY_OK)
		return status;
	script->addresses[plan->shard_count] = ary_address_set_copy(&shard->server.addresses);
	plan->shards[plan->shard_count++] =
		(struct ary_balance_shard){.client = shard, .is_new = true};
	return ARY_OK;
}

/* ---- Prefixes with control characters ---- */

/* Whether TEXT, which is UTF-8, has a character that could end a line or control a terminal. */
static bool has_control(struct ary_bytes text)
{
	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] < 0x20 || text.data[i] == 0x7f ||
		    (i > 0 && text.data[i - 1] == 0xc2 && text.data[i] < 0xa0))
			return true;
	return false;
}

/* Prints a command that sets $prefix to TEXT and a dot. $(...) would drop a final newline. */
static void print_assignment(struct ary_bytes text)
{
	printf("prefix=$(printf '");
	for (size_t i = 0; i < text.size; i++)
		printf(ary_shell_is_plain(text.data[i]) ? "%c" : "\\%03o", text.data[i]);
	printf(".'); ");
}

/* ---- The script ---- */

static void print_move(const struct script *script, const struct ary_balance_subtree *move)
{
	struct ary_bytes prefix = ary_buf_view(&move->prefix);
	bool is_escaped = has_control(prefix);

	if (is_escaped)
		print_assignment(prefix);
	printf("aryavarth move --server");
	ary_shell_print_addresses(stdout, &script->addresses[move->source]);
	printf(" --to");
	ary_shell_print_addresses(stdout, &script->addresses[move->target]);
	ary_shell_print_connection_flags(stdout, script->topology->config);
	printf(" --");
	if (is_escaped)
		printf(" \"${prefix%%.}\"");
	else
		ary_shell_print_word(stdout, prefix);
	printf("    # %" PRIu64 " bytes\n", move->bytes);
}

static void print_sizes(const struct script *script)
{
	const struct ary_balance *plan = &script->plan;

	printf("# %15s  %15s  shard\n", "bytes now", "bytes after");
	for (size_t i = 0; i < plan->shard_count; i++) {
		const struct ary_balance_shard *shard = &plan->shards[i];
		const struct ary_address_set *addresses = &script->addresses[i];
		struct ary_disk_space space;

		printf("# %15" PRIu64 "  %15" PRIu64 "  ", shard->bytes_before, shard->bytes);
		ary_console_show(ary_bytes_of(addresses->urls[0].base));
		putchar('\n');
		if (shard->bytes > shard->bytes_before &&
		    ary_sizes_free_disk(shard->client, addresses, &space) &&
		    shard->bytes - shard->bytes_before > space.usable_bytes)
			ary_warn("%s would get %" PRIu64 " bytes, but has only %" PRIu64
				 " free beyond its reserve; enlarge its disk first",
				 addresses->urls[0].base, shard->bytes - shard->bytes_before,
				 space.usable_bytes);
	}
}

static void print_script(const struct script *script)
{
	const struct ary_balance *plan = &script->plan;
	const struct ary_server_url *url = &script->topology->shards[0]->server.url;

	print_sizes(script);
	if (plan->move_count > 0 && url->password != NULL && !url->has_default_token)
		printf("# These lines lack the password of --server. Set ARYAVARTH_TOKEN for "
		       "them.\n");
	for (size_t i = 0; i < plan->move_count; i++)
		print_move(script, &plan->moves[i]);
	if (plan->shard_count == 1)
		printf("# There is only one shard. Name a new one with --to.\n");
	else if (!ary_balance_is_reached(plan))
		printf("# The shards cannot be balanced%s: %s.\n",
		       plan->move_count > 0 ? " further" : "",
		       plan->move_count == plan->moves_max
			       ? "the placement maps have no room for more prefixes"
			       : "a key is too large, or no text prefix divides the keys well");
	else if (plan->move_count == 0)
		printf("# The shards are balanced already: each is within %d%% of the mean.\n",
		       ARY_BALANCE_TOLERANCE_PERCENT);
}

/* NEW_SHARD may be NULL. */
static enum ary_status make_script(struct script *script, struct ary_shard_client *new_shard,
				   struct ary_error *err)
{
	const struct ary_topology *topology = script->topology;
	struct ary_balance *plan = &script->plan;
	enum ary_status status = check_topology(topology, plan, err);

	for (size_t i = 0; i < topology->count; i++) {
		plan->shards[plan->shard_count++].client = topology->shards[i];
		ary_desired_map_collect_addresses(topology, i, &script->addresses[i]);
	}
	if (status == ARY_OK && new_shard != NULL)
		status = add_new_shard(script, new_shard, err);
	return status == ARY_OK ? ary_balance_plan(plan, err) : status;
}

enum ary_status ary_balance_script_print(const struct ary_topology *topology, struct ary_error *err)
{
	const char *to = topology->config->to;
	struct ary_shard_client new_shard;
	enum ary_status status = ARY_OK;

	if (to != NULL)
		status = ary_shard_open(topology->config, to, topology->shards[0], &new_shard, err);
	if (status != ARY_OK)
		return status;
	struct script *script = ARY_NEW(struct script);

	script->topology = topology;
	status = make_script(script, to != NULL ? &new_shard : NULL, err);
	if (status == ARY_OK)
		print_script(script);
	for (size_t i = 0; i < script->plan.shard_count; i++)
		ary_address_set_release(&script->addresses[i]);
	ary_balance_release(&script->plan);
	free(script);
	if (to != NULL)
		ary_shard_close(&new_shard);
	return status;
}
