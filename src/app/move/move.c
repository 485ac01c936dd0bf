/* SPDX-License-Identifier: MIT */
/* The command move: decides from the placement maps what is left to do, and does it. After a node
 * of a cluster has failed, it reads the maps again, as a second run of the command would. */
#include <stdio.h>
#include <stdlib.h>

#include "app/move/move_check.h"
#include "app/move/move_private.h"
#include "app/options/console.h"
#include "app/shards/ownership.h"
#include "app/shards/repair.h"
#include "base/charclass.h"
#include "env/thread.h"

enum {
	RETRY_MS_MAX = 10000, /* how long a cluster may take to elect a leader */
	RETRY_DELAY_MS = 250,
	COPIES_MAX = 5, /* how often one run may begin the copy */
};

/* Whether to try again after STATUS. If so, waits a moment. */
static bool await_retry(struct ary_move *move, enum ary_status status)
{
	bool is_outage = status == ARY_NOT_LEADER ||
			 (move->has_cluster && ary_shard_is_outage(status));
	bool is_raced = move->is_raced && (status == ARY_CONFLICT || status == ARY_MOVING);

	if (!is_outage && !is_raced)
		return false;
	if (move->retry_until_ms == 0) {
		move->retry_until_ms = ary_command_now_ms() + RETRY_MS_MAX;
		ary_warn("%s; trying again", move->err.text);
	}
	if (ary_command_now_ms() >= move->retry_until_ms)
		return false;
	/* A step that an outage has interrupted may still arrive. */
	move->is_raced = is_outage;
	move->hint = NULL;
	ary_thread_sleep(RETRY_DELAY_MS);
	return true;
}

/* Repairs the routes of all shards, and warns of what stays wrong. Returns whether none does. */
static bool repair_routes(const struct ary_move *move)
{
	struct ary_repair repair = {.config = move->config, .is_best_effort = true};

	if (move->config->to != NULL)
		ary_repair_add(&repair, move->config->to, 0);
	/* The repair removes the old copy then. */
	if (move->source == NULL && move->source_urls != NULL)
		ary_repair_add(&repair, move->source_urls, 0);
	return ary_repair_run(&repair, move->config->running_server);
}

/* ---- Before the move ---- */

/* Drops the target's routes for parts of the prefix, which earlier moves have left. */
static enum ary_status merge_routes(struct ary_move *move)
{
	const struct ary_placement_map *map = &move->target.map;

	for (size_t i = 0; i < map->count; i++)
		if (ary_placement_is_inside(&map->all[i], move->prefix)) {
			(void)repair_routes(move);
			return ary_shard_refresh(&move->target, &move->err);
		}
	return ARY_OK;
}

/* Refuses a source that is a stale copy. Any other learns its addresses from the target. */
static enum ary_status check_owner(struct ary_move *move)
{
	/* ary_move_check_source explains a source without a map. */
	enum ary_status status = move->source->map.count > 0 ? ary_move_check_owner(move, false)
							     : ARY_OK;

	if (status == ARY_OK)
		ary_shard_learn_urls(move->source, &move->target.map);
	if (status == ARY_OK || !move->config->force)
		return status;
	ary_warn("%s; stop that store, or the keys have two owners", move->err.text);
	move->hint = NULL;
	return ARY_OK;
}

/* Runs the checks that must pass before the move begins. */
static enum ary_status check(struct ary_move *move)
{
	struct ary_shard_client *source = move->source;
	struct ary_shard_client *target = &move->target;
	bool force = move->config->force;
	enum ary_status status = ary_shard_refresh(target, &move->err);

	if (status == ARY_OK)
		status = check_owner(move);
	if (status == ARY_OK)
		status = ary_move_check_parts(source, target, move->prefix, &move->err);
	if (status == ARY_OK)
		status = ary_move_check_last_copy(source, target, move->prefix, &move->err);
	if (status == ARY_OK)
		status = merge_routes(move);
	if (status == ARY_OK)
		status = ary_move_check_target(target, move->prefix, &move->err);
	if (status == ARY_OK)
		status = ary_move_check_cache(source, target, move->prefix, force, &move->err);
	if (status != ARY_OK || force)
		return status;
	status = ary_move_check_source(source, target, move->prefix, &move->err);
	return status == ARY_OK ? ary_move_check_tokens(source, target, &move->err) : status;
}

/* ---- Until the target owns the prefix ---- */

/* Moves the prefix from the last shard of the path. A copy that has failed starts over, because
 * only a new number fences its writes that are still in flight. */
static enum ary_status migrate(struct ary_move *move)
{
	move->source = move->path[move->count - 1];
	ary_shard_learn_urls(&move->target, &move->server.map);
	ary_shard_learn_urls(&move->target, &move->source->map);
	enum ary_status status = check(move);

	if (status == ARY_OK)
		status = ary_move_begin(move);
	if (status != ARY_OK)
		return status;
	free(move->source_urls);
	move->source_urls = ary_address_set_join(&move->source->server.addresses);
	if (++move->copies < COPIES_MAX)
		move->retry_until_ms = 0;
	else
		move->retry_until_ms = ary_command_now_ms();
	return ary_move_run_rounds(move);
}

/* Whether the route of FROM is from the move that has made the target the owner. */
static bool has_just_given(const struct ary_move *move, const struct ary_shard_client *from,
			   const struct ary_placement *there)
{
	const struct ary_placement *route = ary_move_entry(move, from);

	/* The source of a cancelled move has its number too, but has owned the keys for longer. */
	return route != NULL && there != NULL && route->state == ARY_PLACEMENT_AWAY &&
	       route->move > 0 && there->since > route->move &&
	       (route->move == there->move || (route->copied > 0 && route->move < there->move));
}

/* Makes the target the owner. Sets `source` unless it has been the owner for longer. A route to the
 * target is not an interrupted move by itself: the prefix may have moved on, and the route be
 * stale. */
static enum ary_status transfer(struct ary_move *move)
{
	enum ary_status status = ary_move_follow(move);

	for (size_t i = 0; i < move->count && status != ARY_OK; i++) {
		const struct ary_shard_client *next = i + 1 < move->count ? move->path[i + 1]
									  : move->named_again;

		if (next == NULL || !ary_shard_is_same(next, &move->target) ||
		    !ary_move_is_handed_over(move, move->path[i], next))
			continue;
		move->source = move->path[i];
		move->number = ary_move_entry(move, next)->move;
		move->copied = ary_move_entry(move, next)->copied;
		return ary_move_take_over(move);
	}
	if (status != ARY_OK)
		return status;
	const struct ary_shard_client *owner = move->path[move->count - 1];
	if (!ary_shard_is_same(owner, &move->target))
		return migrate(move);
	const struct ary_placement route = ary_shard_route(&move->target);
	if (!owner->is_cluster && !ary_shard_shares_url(owner, &route))
		ary_warn("%s and %s have the same store ID, so they count as one shard; a new "
			 "shard needs an empty directory, not a copy",
			 owner->server.url.base, move->target.server.url.base);
	if (move->count > 1 && has_just_given(move, move->path[move->count - 2],
					      ary_shard_lookup(owner, move->prefix))) {
		move->source = move->path[move->count - 2];
		move->number = ary_move_entry(move, move->source)->move;
	}
	return ARY_OK;
}

/* ---- After the move ---- */

static void report(const struct ary_move *move)
{
	const char *base = ary_shard_name(&move->target);

	ary_move_show_prefix(move);
	if (move->source == NULL && move->copies == 0) {
		printf(" is already owned by %s\n", base);
	} else {
		printf(" is now owned by %s", base);
		if (move->held_ms > 0)
			printf("; writes waited for %.1f s",
			       (double)(ary_command_now_ms() - move->held_ms) / 1000);
		printf("; removing the old copy\n");
	}
	(void)ary_console_flush();
}

/* Returns the move whose old copy SHARD, one of the path, may drop; 0: none. The last shard of the
 * path must know that move or a later one, or else its keys are not those of SHARD. */
static uint64_t find_obsolete_move(const struct ary_move *move,
				   const struct ary_shard_client *shard)
{
	const struct ary_placement *given = ary_move_old_copy(move, shard);
	const struct ary_placement *last =
		ary_shard_lookup(move->path[move->count - 1], move->prefix);

	if (shard == move->source)
		return move->number;
	return given != NULL && last != NULL && given->move <= last->move ? given->move : 0;
}

/* Removes the old copies from the shards of the path. Returns whether all are gone. */
static bool drop_old_copies(struct ary_move *move)
{
	bool are_gone = true;

	for (size_t i = 0; i < move->count; i++) {
		struct ary_shard_client *shard = move->path[i];
		uint64_t number = find_obsolete_move(move, shard);
		enum ary_status status;

		if (ary_shard_is_same(shard, &move->target))
			continue;
		move->retry_until_ms = 0;
		do
			status = ary_move_drop_old_copy(move, shard, number);
		while (await_retry(move, status));
		if (status == ARY_OK)
			continue;
		ary_warn("%s; to remove the old copy, run the command again with --server %s",
			 move->err.text, ary_shard_name(shard));
		/* The other shards are not known to have a copy. */
		are_gone = are_gone && number == 0;
	}
	return are_gone;
}

static enum ary_exit finish(struct ary_move *move)
{
	report(move);
	/* The repair comes last: a second run finds an old copy by the route that it replaces. */
	if (!drop_old_copies(move))
		return ARY_EXIT_STORE;
	if (!repair_routes(move))
		return ARY_EXIT_OK;
	for (size_t i = 0; i < move->count; i++)
		if (!ary_shard_is_same(move->path[i], &move->target) &&
		    ary_ownership_is_idle(move->path[i]))
			printf("%s can be switched off, once no client uses it: it owns no keys\n",
			       ary_shard_name(move->path[i]));
	return ARY_EXIT_OK;
}

/* ---- The command ---- */

static enum ary_exit fail(const struct ary_move *move)
{
	return ary_complain(ARY_EXIT_STORE, "%s%s%s", move->err.text,
			    move->hint != NULL ? "; " : "", move->hint != NULL ? move->hint : "");
}

/* Opens the shard that the operator has named by URLS. Close OUT only after OK. */
static enum ary_status open_named(struct ary_move *move, const char *urls,
				  struct ary_shard_client *out)
{
	enum ary_status status;

	do
		status = ary_shard_open(move->config, urls, NULL, out, &move->err);
	while (await_retry(move, status));
	if (status != ARY_OK)
		return status;
	move->has_cluster |= out->is_cluster;
	status = ary_shard_check_urls(out, false, &move->err);
	if (status != ARY_OK)
		ary_shard_close(out);
	return status;
}

static enum ary_exit move_prefix(struct ary_move *move)
{
	enum ary_status status;

	if (open_named(move, move->config->to, &move->target) != ARY_OK)
		return fail(move);
	do
		status = transfer(move);
	while (await_retry(move, status));
	enum ary_exit code = status == ARY_OK ? finish(move) : fail(move);
	ary_shard_close(&move->target);
	return code;
}

static enum ary_exit take_back(struct ary_move *move)
{
	if (ary_move_take_back(move) != ARY_OK)
		return fail(move);
	(void)ary_console_flush();
	(void)repair_routes(move);
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_move(const struct ary_config *config)
{
	struct ary_move move = {.config = config, .prefix = ary_bytes_of(config->arguments[0])};
	enum ary_exit code;

	if (!ary_utf8_valid(move.prefix))
		return ary_complain(ARY_EXIT_USAGE, "the prefix of a move must be valid UTF-8; "
						    "move a shorter prefix that is");
	if (config->take_back && config->cancel)
		return ary_complain(ARY_EXIT_USAGE, "--cancel and --take-back exclude each other");
	if (!config->take_back && !config->cancel && config->to == NULL)
		return ary_complain(ARY_EXIT_USAGE,
				    "move needs --to, such as --to http://b.example:8080");
	if (open_named(&move, config->running_server, &move.server) != ARY_OK)
		return fail(&move);
	if (config->cancel)
		code = ary_move_cancel(&move) == ARY_OK ? ARY_EXIT_OK : fail(&move);
	else if (config->take_back)
		code = take_back(&move);
	else
		code = move_prefix(&move);
	ary_move_release_path(&move);
	free(move.source_urls);
	ary_shard_close(&move.server);
	return code;
}
