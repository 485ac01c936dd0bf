/* SPDX-License-Identifier: MIT */
/* Optimistic concurrency: two equal reads of all placement maps are a consistent snapshot, and each
 * write is a compare-and-swap on its shard's map. So a route always leads to a shard that has owned
 * the keys later than the route's own shard, and routes form no loop. A model of this is in
 * tests/placement/model/routes.py. */
#include "app/shards/repair.h"

#include <stdio.h>

#include "app/options/console.h"
#include "app/shards/install.h"
#include "app/shards/requests.h"
#include "base/check.h"
#include "base/number.h"

enum {
	ATTEMPTS_MAX = 12,	   /* reads of all maps; the repair's own writes need up to 7 */
	BEST_EFFORT_MS_MAX = 5000, /* for one request */
};

struct run {
	const struct ary_repair *repair;
	struct ary_topology topology;
	struct ary_ownership owners;
	bool is_changed[ARY_TOPOLOGY_SHARDS_MAX];
	/* Something stays unrepaired at this shard, and standard error has said why. */
	bool has_failed[ARY_TOPOLOGY_SHARDS_MAX];
	bool has_abandoned;
	bool has_lost;	  /* a prefix is lost, and standard error has said so */
	bool is_outdated; /* a map has changed since it was read */
};

void ary_repair_add(struct ary_repair *repair, const char *urls, uint64_t old_id)
{
	ARY_CHECK(repair->given_count < ARY_TOPOLOGY_SHARDS_MAX);
	repair->given[repair->given_count].urls = urls;
	repair->given[repair->given_count++].old_id = old_id;
}

static bool fail(const struct ary_error *err)
{
	ary_warn("the routes are not repaired: %s", err->text);
	return false;
}

/* Whether the repair is part of `move --force --to`. */
static bool is_forced_move(const struct run *run)
{
	const struct ary_repair *repair = run->repair;

	return repair->config->force && repair->is_best_effort && repair->given_count > 0;
}

/* Returns the prefix for whose owners the operator vouches, or NULL. */
static const char *find_forced_prefix(const struct run *run)
{
	if (!is_forced_move(run))
		return run->repair->accepts_loss ? "" : NULL;
	const char *prefix = run->repair->config->arguments[0];
	const struct ary_shard_client *owner =
		ary_topology_owner(&run->topology, ary_bytes_of(prefix));

	for (size_t i = 0; i < run->topology.count; i++)
		if (run->topology.shards[i] == owner && run->topology.notes[i].given.count > 0)
			return prefix;
	return NULL;
}

/* ---- Lost prefixes ---- */

static void print_accepted(const struct ary_shard_client *shard, struct ary_bytes prefix)
{
	printf("%s owns '", shard->server.url.base);
	ary_console_write_key(prefix);
	printf("', whose keys are lost\n");
}

/* Makes shard number I the owner of the lost PREFIX, by the steps of a move without keys. */
static enum ary_status take_over(struct run *run, size_t i, struct ary_bytes prefix,
				 struct ary_error *err)
{
	struct ary_shard_client *shard = run->topology.shards[i];
	struct ary_placement step = ary_shard_route(shard);
	uint64_t number = ary_ownership_next_move(&run->topology, prefix), seq;

	step.prefix = prefix;
	step.state = ARY_PLACEMENT_COPYING;
	step.move = number;
	enum ary_status status = ary_shard_step(shard, &step, &seq, err);
	if (status == ARY_OK)
		status = ary_shards_remove_copy(shard, prefix, number, err);
	step.copied = number;
	if (status == ARY_OK)
		status = ary_shard_step(shard, &step, &seq, err);
	step = (struct ary_placement){.prefix = prefix,
				      .state = ARY_PLACEMENT_HERE,
				      .move = number,
				      .copied = number};
	if (status == ARY_OK)
		status = ary_shard_step(shard, &step, &seq, err);
	if (status == ARY_OK)
		print_accepted(shard, prefix);
	run->is_outdated = run->is_changed[i] = true;
	return status;
}

/* Names the lost prefixes, or gives them an owner if the operator accepts their loss. */
static enum ary_status handle_losses(struct run *run, struct ary_error *err)
{
	const struct ary_ownership_range *outer = NULL;
	enum ary_status status = ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < run->owners.count; i++) {
		const struct ary_ownership_range *range = &run->owners.ranges[i];

		if (!range->is_lost ||
		    (outer != NULL && ary_bytes_start_with(range->prefix, outer->prefix)))
			continue;
		outer = range;
		run->has_lost = !run->repair->accepts_loss;
		if (run->has_lost)
			ary_warn("'%.*s' " ARY_OWNERSHIP_LOST, (int)range->prefix.size,
				 (const char *)range->prefix.data);
		else
			status = take_over(run, ary_ownership_find_successor(&run->topology, range),
					   range->prefix, err);
	}
	return status;
}

/* ---- One attempt ---- */

/* Ends the copies at shard number I whose moves are over. The next attempt removes their keys. */
static enum ary_status abandon_copies(struct run *run, size_t i, struct ary_error *err)
{
	struct ary_shard_client *shard = run->topology.shards[i];
	enum ary_status status = ARY_OK;

	for (size_t j = 0; status == ARY_OK && j < shard->map.count; j++) {
		const struct ary_placement *copy = &shard->map.all[j];
		const struct ary_placement step = {.prefix = copy->prefix,
						   .state = ARY_PLACEMENT_AWAY,
						   .at = copy->at,
						   .also = copy->also,
						   .store = copy->store,
						   .move = copy->move};
		uint64_t seq;

		if (!shard->knows_ids || !ary_ownership_is_obsolete(&run->owners, copy))
			continue;
		status = ary_shard_step(shard, &step, &seq, err);
		run->is_outdated = run->has_abandoned = true;
		run->is_changed[i] = run->is_changed[i] || status == ARY_OK;
	}
	/* CONFLICT: another move has changed the entry meanwhile. */
	return status == ARY_CONFLICT ? ARY_OK : status;
}

static void install_at(struct run *run, size_t i)
{
	struct ary_install install = {
		.request = {.owners = &run->owners,
			    .shard = i,
			    .keeps_addresses = run->repair->is_best_effort,
			    .forced_prefix = find_forced_prefix(run)},
		.is_thorough = !run->repair->is_best_effort || run->has_abandoned,
	};
	struct ary_error err;
	enum ary_status status = ary_install_run(&install, &err);

	run->is_changed[i] = run->is_changed[i] || (install.has_written && !install.has_bad_route);
	run->is_outdated = run->is_outdated || install.is_outdated;
	if (status != ARY_OK && !install.is_outdated)
		ary_warn("%s; its routes are not repaired", err.text);
	run->has_failed[i] = install.has_bad_route || (status != ARY_OK && !install.is_outdated);
}

/* Gives each restored shard its map. No route may lead to one of them before that. */
static enum ary_status load_maps(struct run *run, struct ary_error *err)
{
	for (size_t i = 0; i < run->topology.count; i++) {
		struct ary_install install = {.request = {.owners = &run->owners, .shard = i}};

		if (!ary_ownership_is_restored(run->topology.shards[i]))
			continue;
		enum ary_status status = ary_install_run(&install, err);
		run->is_outdated = true;
		if (status != ARY_OK)
			return install.is_outdated ? ARY_OK : status;
		printf("%s was restored, and serves again\n",
		       run->topology.shards[i]->server.url.base);
		for (size_t j = 0; j < run->owners.count; j++)
			if (run->owners.ranges[j].is_lost && run->owners.ranges[j].owner == i)
				print_accepted(run->topology.shards[i],
					       run->owners.ranges[j].prefix);
		run->is_changed[i] = true;
	}
	return ARY_OK;
}

/* Returns what must be done before the restored SHARD can get its keys; NULL: nothing. */
static const char *find_obstacle(const struct ary_shard_client *shard)
{
	if (!shard->knows_ids)
		return "upgrade it, or tell it with PUT /places";
	return ary_placement_map_is_incomplete(&shard->map)
		       ? "the restore is incomplete, so run that command again"
		       : NULL;
}

static bool may_restore(const struct run *run)
{
	for (size_t i = 0; i < run->topology.count; i++)
		if (ary_ownership_is_restored(run->topology.shards[i]) &&
		    find_obstacle(run->topology.shards[i]) != NULL)
			return false;
	return !run->repair->is_best_effort;
}

/* Names the prefixes that are between two owners. Their routes stay as they are. */
static void report_handovers(struct run *run)
{
	for (size_t i = 0; i < run->owners.count; i++) {
		const struct ary_ownership_range *range = &run->owners.ranges[i];

		if (range->holder == run->topology.count)
			continue;
		run->has_failed[range->holder] = true;
		ary_warn("%s has given '%s' away, and no shard that replies owns it; if no move is "
			 "running, run it again, or use move --take-back",
			 run->topology.shards[range->holder]->server.url.base,
			 (const char *)range->prefix.data);
	}
}

/* Repairs by the maps of the topology. Sets `is_outdated` if another attempt is needed. */
static enum ary_status attempt(struct run *run, struct ary_error *err)
{
	const struct ary_topology *topology = &run->topology;
	enum ary_status status = ary_ownership_decide(topology, may_restore(run),
						      run->repair->accepts_loss, &run->owners, err);

	/* Fencing: a copy must be abandoned before a restored shard gets the same keys. */
	for (size_t i = 0; status == ARY_OK && i < topology->count; i++)
		status = abandon_copies(run, i, err);
	if (status == ARY_OK && !run->is_outdated && run->owners.has_heirs)
		status = load_maps(run, err);
	for (size_t i = 0; status == ARY_OK && !run->is_outdated && i < topology->count; i++)
		if (topology->shards[i]->map.count > 0 && !run->has_failed[i] &&
		    !ary_ownership_is_restored(topology->shards[i]))
			install_at(run, i);
	if (status == ARY_OK && !run->is_outdated)
		status = handle_losses(run, err);
	if (status == ARY_OK && !run->is_outdated && !run->repair->is_best_effort)
		report_handovers(run);
	ary_ownership_release(&run->owners);
	return status;
}

static enum ary_status attempt_often(struct run *run, struct ary_error *err)
{
	for (int i = 0; i < ATTEMPTS_MAX; i++) {
		ary_topology_follow(&run->topology);
		enum ary_status status =
			ary_topology_refresh(&run->topology, &run->is_outdated, err);

		if (status == ARY_OK && !run->is_outdated)
			status = attempt(run, err);
		if (status != ARY_OK || !run->is_outdated)
			return status;
	}
	return ary_fail(err, ARY_CONFLICT,
			"the placement maps keep changing; run places --repair when no move runs");
}

/* ---- The result ---- */

/* Says what stays wrong at shard number I. Returns whether nothing does. */
static bool report_shard(const struct run *run, size_t i)
{
	const struct ary_shard_client *shard = run->topology.shards[i];
	const struct ary_placement_map *backup = &run->topology.notes[i].backup;
	const char *base = shard->server.url.base;

	if (shard->map.count == 0 && run->topology.count > 1) {
		ary_warn("%s " ARY_TOPOLOGY_NO_MAP, base);
		return false;
	}
	if (!ary_ownership_is_restored(shard))
		return !run->has_failed[i];
	for (size_t j = 0; j < backup->count; j++)
		if (ary_topology_find(&run->topology, &backup->all[j]) == run->topology.count)
			(void)ary_topology_report_route(&run->topology, &backup->all[j]);
	ary_warn("%s was restored, and does not know which keys it owns; %s", base,
		 find_obstacle(shard) != NULL ? find_obstacle(shard)
					      : "run places --repair when all other shards reply");
	return false;
}

/* Reads the maps as the repair has left them, and reports. Returns whether all is repaired. */
static bool report(struct run *run)
{
	struct ary_topology *topology = &run->topology;
	bool has_changed, has_written = false, is_done;
	struct ary_error err;

	if (ary_topology_refresh(topology, &has_changed, &err) != ARY_OK)
		return fail(&err);
	ary_topology_follow(topology);
	ary_topology_report_silent(topology);
	is_done = !topology->is_incomplete && !run->has_lost;
	if (topology->is_incomplete)
		ary_warn("routes to a shard that does not reply stay as they are; "
			 "run places --repair when it is back. If it is gone for good, and other "
			 "shards own its prefixes, add --force");
	for (size_t i = 0; i < topology->count; i++)
		is_done = report_shard(run, i) && is_done;
	if (run->repair->is_best_effort)
		return is_done;
	for (size_t i = 0; i < topology->count; i++) {
		if (run->is_changed[i])
			printf("repaired the routes of %s\n", topology->shards[i]->server.url.base);
		has_written = has_written || run->is_changed[i];
	}
	if (is_done && !has_written)
		printf("the routes need no repair\n");
	if (is_done)
		ary_ownership_print_spare(topology);
	return is_done;
}

/* Whether the store at URL claims the keys that no prefix matches, although the target of the move
 * knows another owner. An empty store in the place of a lost shard does that. */
static bool is_stand_in(const struct run *run, const char *url)
{
	struct ary_topology pair = {.config = run->topology.config};
	struct ary_bytes others = ary_bytes_of("");
	struct ary_error err;
	bool claims = ary_topology_add(&pair, url, false, 0, &err) == ARY_OK &&
		      ary_shard_owns(pair.shards[0], others) &&
		      ary_topology_add(&pair, run->repair->given[0].urls, false, 0, &err) ==
			      ARY_OK &&
		      pair.count == 2;
	const struct ary_placement *route = claims ? ary_shard_lookup(pair.shards[1], others)
						   : NULL;

	claims = claims && (route == NULL || !ary_shard_is_named(pair.shards[0], route));
	ary_topology_close(&pair);
	return claims;
}

static enum ary_status open_shards(struct run *run, const char *url, struct ary_error *err)
{
	const struct ary_repair *repair = run->repair;
	bool has_url = url != NULL && !(is_forced_move(run) && is_stand_in(run, url));
	enum ary_status status = has_url ? ary_topology_add(&run->topology, url, false, 0, err)
					 : ARY_OK;

	for (size_t i = 0; status == ARY_OK && i < repair->given_count; i++)
		status = ary_topology_add(&run->topology, repair->given[i].urls, true,
					  repair->given[i].old_id, err);
	/* With a lesser token, no route could be probed. */
	if (status == ARY_OK && !repair->is_best_effort && run->topology.count > 0 &&
	    run->topology.shards[0]->knows_ids && run->topology.shards[0]->tokens[0] == '\0')
		return ary_fail(err, ARY_DENIED, "%s needs a token with the permission admin",
				run->topology.shards[0]->server.url.base);
	return status;
}

bool ary_repair_run(const struct ary_repair *repair, const char *url)
{
	struct ary_config config = *repair->config;
	struct run run = {.repair = repair, .topology = {.config = &config, .is_thorough = true}};
	struct ary_error err;

	if (repair->is_best_effort)
		config.timeout_ms = ary_min_u64(config.timeout_ms, BEST_EFFORT_MS_MAX);
	enum ary_status status = open_shards(&run, url, &err);
	if (status == ARY_OK)
		status = attempt_often(&run, &err);
	bool is_done = status == ARY_OK ? report(&run) : fail(&err);
	ary_topology_close(&run.topology);
	return is_done;
}
