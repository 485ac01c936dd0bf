/* SPDX-License-Identifier: MIT */
#include "app/shards/resolve.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "app/client/change_stream.h"
#include "app/options/console.h"
#include "app/shards/repair.h"
#include "app/shards/requests.h"
#include "app/shards/saved_keys.h"
#include "base/alloc.h"
#include "base/charclass.h"

enum {
	ROUNDS_MAX = 100,
	RENEW_MS = 500, /* a shard pauses writes for two seconds at a time */
};

struct resolve {
	const struct ary_config *config;
	const char *text; /* of the prefix */
	struct ary_bytes prefix;
	struct ary_shard_client loser, winner;
	/* The loser's next step: first the prefix, then its exemptions. Those are the longer
	 * prefixes that the two shards do not both own. Borrows from their maps. */
	struct ary_placement_map step;
	uint64_t number;    /* of the loser's move */
	uint64_t paused_ms; /* when the pause of writes was last renewed */
	struct ary_saved_keys saved;
	struct ary_buf scratch;
	enum ary_status line_status;
	struct ary_error err;
};

/* ---- The loser's steps ---- */

static int compare_prefixes(const void *a, const void *b)
{
	const struct ary_placement *left = a;
	const struct ary_placement *right = b;

	return ary_bytes_compare(left->prefix, right->prefix);
}

/* Adds the exemptions among the prefixes of MAP, except those that KNOWN (may be NULL) has. */
static void add_exemptions(struct resolve *resolve, const struct ary_placement_map *map,
			   const struct ary_placement_map *known)
{
	const struct ary_placement *inner = NULL;

	while ((inner = ary_placement_map_next_inside(map, resolve->prefix, inner)) != NULL) {
		const struct ary_placement *own =
			ary_placement_map_lookup(&resolve->loser.map, inner->prefix);

		if ((own->state == ARY_PLACEMENT_HERE &&
		     ary_shard_owns(&resolve->winner, inner->prefix)) ||
		    (known != NULL && ary_placement_map_find_exact(known, inner->prefix) != NULL))
			continue;
		resolve->step.all[resolve->step.count++] =
			(struct ary_placement){.prefix = inner->prefix,
					       .state = own->state,
					       .at = own->at};
	}
}

static void list_exemptions(struct resolve *resolve)
{
	struct ary_placement_map *step = &resolve->step;

	step->all = ary_alloc((2 * ARY_PLACEMENT_COUNT_MAX + 1) * sizeof(*step->all));
	step->all[step->count++] = (struct ary_placement){.prefix = resolve->prefix};
	add_exemptions(resolve, &resolve->loser.map, NULL);
	add_exemptions(resolve, &resolve->winner.map, &resolve->loser.map);
	qsort(step->all, step->count, sizeof(*step->all), compare_prefixes);
}

/* Returns the step that begins a move of the prefix to OTHER. The move's number is above 1. */
static struct ary_placement begin_step(const struct resolve *resolve,
				       const struct ary_shard_client *other)
{
	const struct ary_placement route = ary_shard_route(other);

	return (struct ary_placement){.prefix = resolve->prefix,
				      .state = ARY_PLACEMENT_HERE,
				      .to = route.at,
				      .also = route.also,
				      .store = route.store,
				      .move = 1};
}

/* Returns the step by which the loser routes the prefix to the winner. */
static struct ary_placement away_step(const struct resolve *resolve, uint64_t copied)
{
	struct ary_placement step = ary_shard_route(&resolve->winner);

	step.prefix = resolve->prefix;
	step.move = resolve->number;
	step.copied = copied;
	return step;
}

/* Gives the prefix away, unless a key has changed after the revision COPIED of TIMELINE. Then the
 * loser pauses the writes to the prefix, and this fails with MOVING. */
static enum ary_status give_away(struct resolve *resolve, uint64_t copied, uint64_t timeline)
{
	uint64_t seq;

	resolve->step.all[0] = away_step(resolve, copied);
	resolve->step.all[0].timeline = timeline;
	resolve->paused_ms = ary_command_now_ms();
	return ary_shard_put(&resolve->loser, &resolve->step, &seq, &resolve->err);
}

/* Starts or renews the pause, by a handover that must fail: the move began after revision 1. */
static enum ary_status pause_writes(struct resolve *resolve)
{
	enum ary_status status = give_away(resolve, 1, 0);

	return status == ARY_MOVING ? ARY_OK : status;
}

/* ---- Saving ---- */

static bool is_lost(const struct resolve *resolve, struct ary_bytes key)
{
	return ary_placement_map_find(&resolve->step, key) == resolve->step.all &&
	       !ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY));
}

static enum ary_status save_line(struct resolve *resolve, struct ary_bytes line)
{
	struct ary_change change;
	enum ary_status status = ary_change_decode(line, &resolve->scratch, &change, &resolve->err);

	if (status == ARY_OK && ary_command_now_ms() - resolve->paused_ms >= RENEW_MS)
		status = pause_writes(resolve);
	if (status != ARY_OK)
		return status;
	if (change.op == ARY_CHANGE_PART ||
	    (change.op == ARY_CHANGE_SET && is_lost(resolve, change.key)))
		return ary_saved_keys_add(&resolve->saved, &change, &resolve->err);
	if (change.op == ARY_CHANGE_SET)
		ary_saved_keys_drop_parts(&resolve->saved);
	return ARY_OK;
}

static bool take_line(void *context, struct ary_bytes line)
{
	struct resolve *resolve = context;

	resolve->line_status = save_line(resolve, line);
	return resolve->line_status == ARY_OK;
}

/* Saves the changes after the last Mark of FEED, and tries the handover. MOVING: there are more. */
static enum ary_status run_round(struct resolve *resolve, struct ary_change_stream *feed)
{
	const struct ary_change_query query = {.prefix = resolve->prefix,
					       .after = feed->mark.seq,
					       .timeline = feed->mark.timeline};
	struct ary_error err;
	enum ary_status status = ary_change_stream_get(feed, &query, take_line, resolve, &err);

	if (resolve->line_status != ARY_OK)
		return resolve->line_status;
	if (status != ARY_OK)
		return ary_fail(&resolve->err, status, "%s", err.text);
	if (feed->mark.partial)
		return ary_fail(&resolve->err, ARY_DENIED, "the token may not read all keys");
	status = ary_saved_keys_commit(&resolve->saved, &resolve->err);
	return status == ARY_OK ? give_away(resolve, feed->mark.seq, feed->mark.timeline) : status;
}

/* Takes the loser from owning the prefix to having an old copy. A second round is needed only if a
 * value has expired, or the pause has lapsed. */
static enum ary_status save_and_give_away(struct resolve *resolve)
{
	struct ary_change_stream feed;

	list_exemptions(resolve);
	resolve->step.all[0] = begin_step(resolve, &resolve->winner);
	enum ary_status status =
		ary_shard_put(&resolve->loser, &resolve->step, &resolve->number, &resolve->err);

	if (status == ARY_CONFLICT && resolve->step.count > 1)
		return ary_error_wrap(&resolve->err, status,
				      "longer prefixes must stay, which needs this version there");
	if (status == ARY_OK)
		status = pause_writes(resolve);
	if (status == ARY_OK)
		status = ary_change_stream_open_at(&resolve->loser.server, &feed, &resolve->err);
	if (status != ARY_OK)
		return status;
	status = ARY_MOVING;
	for (int round = 0; status == ARY_MOVING && round < ROUNDS_MAX; round++)
		status = run_round(resolve, &feed);
	ary_change_stream_close(&feed);
	if (status == ARY_OK)
		printf("saved %" PRIu64 " values of %s to %s\n", resolve->saved.count,
		       ary_shard_name(&resolve->loser), resolve->config->save);
	return status;
}

/* ---- After the handover ---- */

/* Deletes the keys that the loser has given away. */
static enum ary_status drop_keys(struct resolve *resolve)
{
	struct ary_shard_client *loser = &resolve->loser;
	enum ary_status status = ary_shard_refresh(loser, &resolve->err);
	const struct ary_placement *entry =
		ary_placement_map_find_exact(&loser->map, resolve->prefix);
	uint64_t seq;

	/* A repair removes the keys before it drops their entry. */
	if (status != ARY_OK || entry == NULL || entry->state != ARY_PLACEMENT_AWAY ||
	    entry->move == 0)
		return status;
	resolve->number = entry->move;
	const struct ary_placement step = away_step(resolve, 0);
	if (entry->copied > 0)
		status = ary_shard_step(loser, &step, &seq, &resolve->err);
	if (status == ARY_OK)
		status = ary_shards_remove_copy(loser, resolve->prefix, step.move, &resolve->err);
	if (status != ARY_MOVING)
		return status;
	ary_warn("%s; old keys of '%s' may stay there, hidden", resolve->err.text, resolve->text);
	return ARY_OK;
}

/* A winner that has missed its first move has no map, and would count as a lost shard. It gets one
 * by a move that is cancelled at once. Also ends any such move to the loser that is left. */
static enum ary_status prepare_winner(struct resolve *resolve)
{
	struct ary_shard_client *winner = &resolve->winner;
	const struct ary_placement *entry = ary_placement_map_lookup(&winner->map, resolve->prefix);
	struct ary_placement step = begin_step(resolve, &resolve->loser);
	struct ary_placement cancel = {.prefix = entry->prefix, .move = entry->move};
	enum ary_status status = ARY_OK;
	uint64_t seq;

	if (winner->map.count == 0) {
		cancel.prefix = resolve->prefix;
		status = ary_shard_step(winner, &step, &cancel.move, &resolve->err);
	} else if (entry->to.size == 0 || !ary_bytes_equal(entry->prefix, resolve->prefix) ||
		   !ary_shard_is_named(&resolve->loser, entry)) {
		return ARY_OK;
	}
	return status == ARY_OK ? ary_shard_step(winner, &cancel, &seq, &resolve->err) : status;
}

/* Returns the other ID that the routes of OTHER expect at an address of SHARD; 0: none. A store
 * that was recovered before it had a map has a new shard ID. */
static uint64_t find_old_id(const struct ary_shard_client *shard,
			    const struct ary_shard_client *other)
{
	for (size_t i = 0; i < other->map.count; i++) {
		const struct ary_placement *route = &other->map.all[i];

		if (ary_shard_shares_url(shard, route) && !ary_shard_is_named(shard, route))
			return route->store;
	}
	return 0;
}

static bool repair_routes(const struct resolve *resolve)
{
	struct ary_config config = *resolve->config;
	struct ary_repair repair = {.config = &config, .is_best_effort = true};
	uint64_t old_id = find_old_id(&resolve->loser, &resolve->winner);

	config.force = false; /* the repair would take it for that of a move */
	ary_repair_add(&repair, config.winner, find_old_id(&resolve->winner, &resolve->loser));
	if (old_id != 0)
		ary_repair_add(&repair, config.running_server, old_id);
	return ary_repair_run(&repair, config.running_server);
}

/* ---- The command ---- */

/* Whether the map of SHARD has a route to OTHER, or to a shard that OTHER routes to. */
static bool knows(const struct ary_shard_client *shard, const struct ary_shard_client *other)
{
	for (size_t i = 0; i < shard->map.count; i++) {
		const struct ary_placement *route = &shard->map.all[i];

		if (ary_shard_is_named(other, route))
			return true;
		for (size_t j = 0; route->store != 0 && j < other->map.count; j++)
			if (other->map.all[j].store == route->store)
				return true;
	}
	return false;
}

/* Whether WINNER is a shard of the same store as LOSER. Any empty or unrelated store claims the
 * prefix too, and must not win it by a mistyped address or a lost disk. */
static bool is_sibling(const struct ary_shard_client *winner, const struct ary_shard_client *loser)
{
	return knows(loser, winner) || knows(winner, loser) || find_old_id(loser, winner) != 0;
}

/* Refuses, unless both shards own the prefix, or an earlier run has written the file. */
static enum ary_status check(struct resolve *resolve)
{
	const struct ary_shard_client *loser = &resolve->loser, *winner = &resolve->winner;
	const struct ary_placement *entry = ary_placement_map_lookup(&loser->map, resolve->prefix);
	const struct ary_placement route = ary_shard_route(winner);
	struct ary_error *err = &resolve->err;

	if (ary_shard_is_named(loser, &route))
		return ary_fail(err, ARY_CONFLICT,
				"--server and --winner are the same shard; --server must be the "
				"loser. If one is an old copy of the other, stop it");
	if (!ary_shard_owns(winner, resolve->prefix))
		return ary_fail(err, ARY_CONFLICT, "%s does not own '%.60s', so it cannot win",
				ary_shard_name(winner), resolve->text);
	if (!is_sibling(winner, loser) && !resolve->config->force)
		return ary_fail(err, ARY_CONFLICT,
				"no route links the two stores; is --winner wrong, or was its disk "
				"lost? If %s has the right keys, use --force",
				ary_shard_name(winner));
	if (entry->state != ARY_PLACEMENT_HERE)
		return resolve->saved.existed && entry->state == ARY_PLACEMENT_AWAY &&
				       ary_shard_is_named(winner, entry)
			       ? ARY_OK
			       : ary_fail(err, ARY_CONFLICT,
					  "%s does not own '%.60s'; --server must be its second "
					  "owner",
					  ary_shard_name(loser), resolve->text);
	if (resolve->saved.existed &&
	    (entry->to.size == 0 || !ary_bytes_equal(entry->prefix, resolve->prefix) ||
	     !ary_shard_is_named(winner, entry)))
		return ary_fail(err, ARY_EXISTS, "%.150s exists; name a new file in --save",
				resolve->config->save);
	return ARY_OK;
}

static enum ary_exit run(struct resolve *resolve)
{
	const struct ary_placement *entry =
		ary_placement_map_lookup(&resolve->loser.map, resolve->prefix);
	bool is_owner = entry->state == ARY_PLACEMENT_HERE;
	enum ary_status status =
		ary_saved_keys_open(resolve->config->save, &resolve->saved, &resolve->err);

	if (status == ARY_OK)
		status = ary_shard_check_urls(&resolve->winner, false, &resolve->err);
	if (status == ARY_OK)
		status = check(resolve);
	if (status == ARY_OK && is_owner)
		status = ary_saved_keys_begin(&resolve->saved, entry->move, &resolve->err);
	if (status != ARY_OK)
		return ary_complain(ARY_EXIT_MISS, "%s; nothing was changed", resolve->err.text);
	status = prepare_winner(resolve);
	if (status == ARY_OK && is_owner)
		status = save_and_give_away(resolve);
	if (status == ARY_OK)
		status = drop_keys(resolve);
	if (status != ARY_OK)
		return ary_complain(
			ARY_EXIT_MISS,
			"%s; remove the cause, and run the command again. Before the keys "
			"are saved, 'move PREFIX --cancel' at the loser aborts it",
			resolve->err.text);
	printf("%s no longer owns '", ary_shard_name(&resolve->loser));
	ary_console_write_key(ary_bytes_of(resolve->text));
	printf("', and routes it to %s\n", ary_shard_name(&resolve->winner));
	return repair_routes(resolve) ? ARY_EXIT_OK : ARY_EXIT_MISS;
}

enum ary_exit ary_resolve_run(const struct ary_config *config)
{
	struct resolve resolve = {.config = config};
	enum ary_exit code;

	if (config->winner == NULL || *config->save == '\0' || config->argument_count != 1)
		return ary_complain(ARY_EXIT_USAGE,
				    "--winner and --save need each other, and a prefix: places "
				    "PREFIX --winner URL --save FILE --server LOSER");
	if (config->repair || config->set_shard != 0 || config->replace_shard != 0)
		return ary_complain(ARY_EXIT_USAGE,
				    "--winner excludes --repair, --set and --replace");
	resolve.text = config->arguments[0];
	resolve.prefix = ary_bytes_of(resolve.text);
	if (!ary_utf8_valid(resolve.prefix))
		return ary_complain(ARY_EXIT_USAGE, "the prefix must be valid UTF-8");
	if (ary_shard_open(config, config->running_server, NULL, &resolve.loser, &resolve.err) !=
	    ARY_OK)
		return ary_complain(ARY_EXIT_MISS, "%s", resolve.err.text);
	if (ary_shard_open(config, config->winner, &resolve.loser, &resolve.winner, &resolve.err) ==
	    ARY_OK) {
		code = run(&resolve);
		ary_saved_keys_close(&resolve.saved);
		ary_shard_close(&resolve.winner);
	} else {
		code = ary_complain(ARY_EXIT_MISS, "%s", resolve.err.text);
	}
	ary_shard_close(&resolve.loser);
	ary_placement_map_free(&resolve.step);
	ary_buf_release(&resolve.scratch);
	return code;
}
