/* SPDX-License-Identifier: MIT */
/* The command move: live migration of a prefix to another shard. Each shard refuses a step that is
 * out of order (store/placement/migration.c), so an interrupted move can safely be run again. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/client/copy_changes.h"
#include "app/client/shard.h"
#include "app/command.h"
#include "app/move/move_check.h"
#include "app/options/console.h"
#include "env/env.h"
#include "log/json_string.h"

enum {
	SHARDS_MAX = 8, /* most shards that a request passes from --server to the owner */
	/* The most rounds of copying. Each round copies the changes made during the last. */
	COPIES_MAX = 100,
};

struct move {
	const struct ary_config *config;
	struct ary_bytes prefix;
	struct ary_shard_client shards[SHARDS_MAX]; /* from --server to the prefix's owner */
	size_t count;
	struct ary_shard_client target;
	uint64_t number;
	uint64_t copied; /* the target has all changes up to this seq of the owner */
	uint64_t sets;
	uint64_t held_ms; /* when the owner began to refuse writes; 0: it has not */
	struct ary_error err;
};

static struct ary_shard_client *owner_of(struct move *move)
{
	return &move->shards[move->count - 1];
}

static bool is_at(const struct ary_placement *placement, const struct ary_shard_client *shard)
{
	return ary_shard_is_named(shard, placement);
}

/* ---- The steps ---- */

static enum ary_status send_step(struct move *move, struct ary_shard_client *shard,
				 struct ary_placement step, uint64_t *seq_out)
{
	struct ary_placement route =
		ary_shard_route(shard == &move->target ? owner_of(move) : &move->target);

	if (!move->config->take_back && (step.at.size > 0 || step.to.size > 0)) {
		*(step.at.size > 0 ? &step.at : &step.to) = route.at;
		step.also = route.also;
		step.store = route.store;
	}
	step.prefix = move->prefix;
	return ary_shard_step(shard, &step, seq_out, &move->err);
}

/* Sends STEP to SHARD. In a cluster, then makes a linearizable read, so that the node has applied
 * STEP. Until then, the node would refuse the migration's writes. */
static enum ary_status send_and_sync(struct move *move, struct ary_shard_client *shard,
				     struct ary_placement step)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/places"};
	uint64_t seq;
	enum ary_status status = send_step(move, shard, step, &seq);

	return status == ARY_OK && shard->is_cluster
		       ? ary_transfer_run(&shard->transfer, &shard->server, &request, &move->err)
		       : status;
}

static enum ary_status begin(struct move *move)
{
	const struct ary_placement *known = ary_shard_lookup(&move->target, move->prefix);
	struct ary_bytes from = ary_bytes_of(owner_of(move)->server.url.base);
	const struct ary_placement first = {
		.state = ARY_PLACEMENT_HERE,
		.to = ary_bytes_of(move->target.server.url.base),
		/* The new migration's number must be above the last one that the target knows. */
		.move = known != NULL ? known->move : 0,
	};
	enum ary_status status = send_step(move, owner_of(move), first, &move->number);

	if (status != ARY_OK)
		return status;
	return send_and_sync(move, &move->target,
			     (struct ary_placement){.state = ARY_PLACEMENT_COPYING,
						    .at = from,
						    .move = move->number});
}

/* Checks that SHARD can proxy to a shard whose placement of the prefix has STATE. With --force,
 * DENIED counts as OK: the route works, and only the tokens differ. */
static enum ary_status probe(struct move *move, struct ary_shard_client *shard,
			     enum ary_placement_state state)
{
	const struct ary_placement expected = {.prefix = move->prefix,
					       .state = state,
					       .move = move->number};
	enum ary_status status = ary_move_check_route(shard, &expected, &move->err);

	return status == ARY_DENIED && move->config->force ? ARY_OK : status;
}

/* Checks that the prefix's owner and the target shard reach each other. If the owner cannot, its
 * clients would lose the moved keys, so this fails. The other direction only warns. */
static enum ary_status probe_both(struct move *move)
{
	enum ary_status status = probe(move, owner_of(move), ARY_PLACEMENT_COPYING);

	if (status == ARY_UNSUPPORTED)
		ary_complain(ARY_EXIT_OK, "%s; check that it reaches the target", move->err.text);
	else if (status != ARY_OK)
		return ary_error_wrap(&move->err, status, "the source cannot reach the target");
	status = probe(move, &move->target, ARY_PLACEMENT_HERE);
	if (status != ARY_OK && status != ARY_UNSUPPORTED)
		ary_complain(ARY_EXIT_OK,
			     "the target cannot reach the source, so it will serve only its own "
			     "keys: %s",
			     move->err.text);
	return ARY_OK;
}

/* Copies the prefix's changes after seq `copied` to the target shard, which records how far. */
static enum ary_status copy(struct move *move)
{
	struct ary_endpoint *from = &owner_of(move)->server;
	struct ary_copy copy = {
		.from = from,
		.prefix = move->prefix,
		.after = move->copied > 0 ? move->copied : ARY_SEQ_MAX,
		.to = &move->target.server,
	};
	char path[80];
	uint64_t seq;

	snprintf(path, sizeof(path), "/changes?durability=always&move=%" PRIu64, move->number);
	copy.path = path;
	enum ary_status status = ary_copy_changes(&copy, &move->err);
	if (status != ARY_OK)
		return status;
	move->copied = copy.upto;
	move->sets += copy.sets;
	return send_step(move, &move->target,
			 (struct ary_placement){.state = ARY_PLACEMENT_COPYING,
						.at = ary_bytes_of(from->url.base),
						.move = move->number,
						.copied = move->copied},
			 &seq);
}

static enum ary_status give_away(struct move *move)
{
	const struct ary_placement step = {
		.state = ARY_PLACEMENT_AWAY,
		.at = ary_bytes_of(move->target.server.url.base),
		.move = move->number,
		.copied = move->copied,
	};
	uint64_t before_ms = ary_monotonic_ms(ary_env_posix());
	uint64_t seq;
	enum ary_status status = send_step(move, owner_of(move), step, &seq);

	if (move->held_ms == 0)
		move->held_ms = before_ms;
	return status;
}

static enum ary_status take_over(struct move *move)
{
	uint64_t seq;

	return send_step(move, &move->target,
			 (struct ary_placement){.state = ARY_PLACEMENT_HERE,
						.move = move->number,
						.copied = move->copied},
			 &seq);
}

/* Deletes the keys with the prefix from SHARD, which does not own them, by a Reset line. */
static enum ary_status remove_copy(struct move *move, struct ary_shard_client *shard)
{
	struct ary_buf lines = {.size = 0};
	char path[60];
	struct ary_transfer_request request = {
		.method = ARY_POST,
		.path = path,
		.type = ary_bytes_of("application/x-ndjson"),
	};
	enum ary_status status = ary_fail(&move->err, ARY_NO_MEMORY, "no memory for a request");

	snprintf(path, sizeof(path), "/changes?move=%" PRIu64, move->number);
	if (ary_buf_printf(&lines, "{\"cmd\":\"Reset\",") &&
	    ary_json_string_append_member(&lines, "prefix", move->prefix) &&
	    ary_buf_printf(&lines, "}\n{\"cmd\":\"Mark\"}\n")) {
		request.body = ary_buf_view(&lines);
		status = ary_transfer_run(&shard->transfer, &shard->server, &request, &move->err);
	}
	ary_buf_release(&lines);
	return status;
}

/* Removes the old owner's copy. After that, --take-back is no longer possible. */
static enum ary_status drop_old_copy(struct move *move)
{
	const struct ary_placement step = {
		.state = ARY_PLACEMENT_AWAY,
		.at = ary_bytes_of(move->target.server.url.base),
		.move = move->number,
	};
	enum ary_status status = send_and_sync(move, owner_of(move), step);

	return status == ARY_OK ? remove_copy(move, owner_of(move)) : status;
}

/* Tells SHARD, which owns the prefix, that the migration is cancelled. */
static enum ary_status cancel(struct move *move, struct ary_shard_client *shard)
{
	const struct ary_placement step = {.state = ARY_PLACEMENT_HERE, .move = move->number};
	uint64_t seq;

	return send_step(move, shard, step, &seq);
}

/* Makes SHARD proxy the prefix to the target. Undoes that if SHARD cannot reach the target. */
static enum ary_status reroute(struct move *move, struct ary_shard_client *shard)
{
	struct ary_placement route = {.state = ARY_PLACEMENT_AWAY,
				      .at = ary_bytes_of(move->target.server.url.base)};
	uint64_t seq;
	enum ary_status status = send_step(move, shard, route, &seq);

	if (status != ARY_OK)
		return status;
	status = probe(move, shard, ARY_PLACEMENT_HERE);
	if (status == ARY_OK || status == ARY_UNSUPPORTED)
		return ARY_OK;
	struct ary_error why = move->err;
	route.at = ary_shard_lookup(shard, move->prefix)->at;
	if (send_step(move, shard, route, &seq) == ARY_OK)
		move->err = why;
	return status;
}

/* Makes each shard that proxied the prefix to its old owner proxy directly to the new one. */
static void reroute_all(struct move *move)
{
	for (size_t i = 0; i + 1 < move->count; i++)
		if (strcmp(move->shards[i].server.url.base, move->target.server.url.base) != 0 &&
		    reroute(move, &move->shards[i]) != ARY_OK)
			ary_complain(ARY_EXIT_OK, "%s; requests to it take an extra proxy hop",
				     move->err.text);
}

/* ---- All steps ---- */

static enum ary_exit fail(const struct move *move, const char *hint)
{
	return ary_complain(ARY_EXIT_STORE, "%s%s", move->err.text, hint);
}

/* Reports that the target now owns the prefix, removes the old copy, and updates the routes. */
static enum ary_exit finish(struct move *move)
{
	const char *base = move->target.server.url.base;

	ary_console_show(move->prefix);
	printf(" is now owned by %s", base);
	if (move->held_ms > 0)
		printf("; writes waited for %.1f s",
		       (double)(ary_monotonic_ms(ary_env_posix()) - move->held_ms) / 1000);
	printf("; removing the old copy\n");
	(void)ary_console_flush();
	/* Remove the old copy before rerouting, or a retry could not find the old owner. */
	if (drop_old_copy(move) != ARY_OK)
		return ary_complain(
			ARY_EXIT_STORE,
			"%s; to remove the old copy, run the command again with --server %s",
			move->err.text, owner_of(move)->server.url.base);
	reroute_all(move);
	return ARY_EXIT_OK;
}

static enum ary_exit run(struct move *move)
{
	enum ary_status status = begin(move);
	bool is_late = true;

	if (status == ARY_OK)
		status = probe_both(move);
	if (status != ARY_OK) {
		enum ary_exit code = fail(move, "");

		/* Nothing was copied yet. If cancelling fails, a later move replaces this one. */
		if (move->number > 0)
			(void)cancel(move, owner_of(move));
		return code;
	}
	for (int i = 0; is_late && i < COPIES_MAX; i++) {
		status = copy(move);
		is_late = status == ARY_OK && (status = give_away(move)) == ARY_MOVING;
	}
	if (status != ARY_OK)
		return fail(move, ary_move_check_advise(&move->target, status));
	printf("copied %" PRIu64 " values, up to revision %" PRIu64 "\n", move->sets, move->copied);
	if (take_over(move) != ARY_OK)
		return fail(move, "; no shard owns the prefix until you run the command again");
	return finish(move);
}

/* Resumes an interrupted move. PLACEMENT, from the source shard's map, names the target shard. */
static enum ary_exit resume(struct move *move, const struct ary_placement *placement)
{
	const struct ary_placement *there = ary_shard_lookup(&move->target, move->prefix);
	bool is_same = there != NULL && ary_bytes_equal(there->prefix, move->prefix) &&
		       there->move == placement->move && placement->move > 0 &&
		       placement->state == ARY_PLACEMENT_AWAY;

	move->number = placement->move;
	move->copied = placement->copied;
	if (is_same && there->state == ARY_PLACEMENT_COPYING &&
	    there->copied == placement->copied && take_over(move) != ARY_OK)
		return fail(move, "; no shard owns the prefix until you run the command again");
	if (is_same && (there->state == ARY_PLACEMENT_HERE || there->copied == placement->copied))
		return finish(move);
	bool is_owner = move->target.map.count > 0 && ary_shard_owns(&move->target, move->prefix);
	if (!is_owner && placement->state == ARY_PLACEMENT_COPYING)
		return ary_complain(
			ARY_EXIT_STORE,
			"a move in the other direction was interrupted; complete it with --to %s",
			owner_of(move)->server.url.base);
	if (!is_owner && placement->copied == 0)
		return ary_complain(
			ARY_EXIT_STORE,
			"%s should have these keys, but does not, and %s has no copy; mount its "
			"disk "
			"or restore it. If it is empty and the keys are lost for good, move the "
			"prefix from it to another shard with --force",
			move->target.server.url.base, owner_of(move)->server.url.base);
	if (!is_owner)
		return ary_complain(
			ARY_EXIT_STORE,
			"%s has given the prefix to %s, which does not have that copy any more; "
			"was its disk lost, or restored from a backup? If so, use --take-back",
			owner_of(move)->server.url.base, move->target.server.url.base);
	ary_console_show(move->prefix);
	printf(" is already owned by %s\n", move->target.server.url.base);
	return ARY_EXIT_OK;
}

/* ---- Finding the owner ---- */

/* Follows the prefix's placements from --server to its owner, or until one names the target. */
static enum ary_status find_owner(struct move *move)
{
	const char *url = move->config->running_server;
	const struct ary_placement *placement = NULL;

	do {
		struct ary_shard_client *shard = &move->shards[move->count];
		enum ary_status status =
			placement == NULL
				? ary_shard_open(move->config, url, NULL, shard, &move->err)
				: ary_shard_open_route(move->config, placement, move->shards, shard,
						       &move->err);

		if (status != ARY_OK)
			return status;
		/* A shard named in another shard's map must have a map, unless it lost its data. */
		if (++move->count > 1 && shard->map.count == 0)
			return ary_fail(&move->err, ARY_UNPLACED,
					"%s should have these keys, but has no placement map; was "
					"its disk lost, or is it not mounted? Restore it first",
					shard->server.url.base);
		placement = ary_shard_lookup(shard, move->prefix);
		if (placement == NULL || placement->state == ARY_PLACEMENT_HERE ||
		    is_at(placement, &move->target))
			return ARY_OK;
		if (placement->state == ARY_PLACEMENT_UNKNOWN)
			return ary_fail(&move->err, ARY_UNPLACED,
					"%s does not know which keys it owns",
					shard->server.url.base);
	} while (move->count < SHARDS_MAX);
	return ary_fail(&move->err, ARY_CONFLICT,
			"the shards name each other as the owner of the prefix; run the command "
			"with the --to of the last move");
}

/* Refuses a move that would overwrite the last copy of some keys. That happens if they once moved
 * from the target to the source, and the source has since lost its data (an empty map). */
static enum ary_status check_last_copy(struct move *move)
{
	const struct ary_shard_client *source = owner_of(move);
	const struct ary_placement_map *map = &move->target.map;
	const struct ary_placement *route = ary_shard_lookup(&move->target, move->prefix);

	for (size_t i = 0; source->map.count == 0 && i < map->count; i++) {
		const struct ary_placement *placement = &map->all[i];

		if (placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0 &&
		    (placement == route || is_at(placement, source)))
			return ary_fail(&move->err, ARY_CONFLICT,
					"the source has no placement map, and the target has the "
					"last copy of '%s'; if the source's disk is lost, use "
					"--take-back --server %s",
					(const char *)placement->prefix.data,
					move->target.server.url.base);
	}
	return ARY_OK;
}

/* Runs the checks that must pass before the move begins. */
static enum ary_status check(struct move *move)
{
	struct ary_shard_client *owner = owner_of(move);
	enum ary_status status = ary_move_check_target(&move->target, move->prefix, &move->err);

	if (status == ARY_OK)
		status = check_last_copy(move);
	if (status == ARY_OK)
		status = ary_move_check_cache(owner, &move->target, move->prefix,
					      move->config->force, &move->err);
	if (status != ARY_OK || move->config->force)
		return status;
	status = ary_move_check_source(owner, &move->target, move->prefix, &move->err);
	return status == ARY_OK ? ary_move_check_tokens(owner, &move->target, &move->err) : status;
}

static enum ary_exit move_prefix(struct move *move)
{
	const struct ary_placement *placement;

	if (ary_shard_check_urls(&move->target, &move->err) != ARY_OK ||
	    find_owner(move) != ARY_OK || ary_shard_check_urls(move->shards, &move->err) != ARY_OK)
		return fail(move, "");
	placement = ary_shard_lookup(owner_of(move), move->prefix);
	if (placement != NULL && placement->state != ARY_PLACEMENT_HERE)
		return resume(move, placement);
	if (owner_of(move)->id == move->target.id) {
		ary_console_show(move->prefix);
		printf(" is already owned by %s\n", move->target.server.url.base);
		return ARY_EXIT_OK;
	}
	return check(move) == ARY_OK ? run(move) : fail(move, "");
}

/* ---- --cancel and --take-back ---- */

/* Cancels a move while --server still owns the prefix. PLACEMENT is from its map, or NULL. */
static enum ary_exit cancel_move(struct move *move, const struct ary_placement *placement)
{
	struct ary_shard_client *shard = move->shards;

	if (placement != NULL && placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0)
		return ary_complain(ARY_EXIT_STORE,
				    "it is too late to cancel the move; complete it with --to %s",
				    (const char *)placement->at.data);
	if (placement == NULL || placement->to.size == 0)
		return ary_complain(ARY_EXIT_STORE, "no move of this prefix has begun at %s",
				    shard->server.url.base);
	move->number = placement->move;
	if (cancel(move, shard) != ARY_OK)
		return fail(move, "");
	ary_console_show(move->prefix);
	printf(" stays at %s\n", shard->server.url.base);
	(void)ary_console_flush();
	enum ary_status status = ary_shard_open(move->config, (const char *)placement->to.data,
						shard, &move->target, &move->err);
	if (status == ARY_OK) {
		const struct ary_placement *there = ary_shard_lookup(&move->target, move->prefix);

		if (there != NULL && there->state == ARY_PLACEMENT_COPYING &&
		    there->move == placement->move)
			status = remove_copy(move, &move->target);
		ary_shard_close(&move->target);
	}
	if (status != ARY_OK)
		ary_complain(ARY_EXIT_OK, "%s; its copy stays, and is never shown", move->err.text);
	return ARY_EXIT_OK;
}

/* Fencing before --take-back: makes sure that the target has not taken the prefix over, and never
 * will. PLACEMENT is the entry in which --server gave the prefix to the target. */
static enum ary_status fence(struct move *move, const struct ary_placement *placement)
{
	struct ary_shard_client *target = &move->target;
	const struct ary_placement *there = ary_shard_lookup(target, move->prefix);
	const struct ary_placement later = {
		.state = ARY_PLACEMENT_COPYING,
		.at = ary_bytes_of(move->shards->server.url.base),
		.move = placement->move + 1,
	};
	uint64_t seq;

	if (target->map.count > 0 && ary_shard_owns(target, move->prefix))
		return ary_fail(&move->err, ARY_CONFLICT,
				"%s has these keys; to move them back, use --to %s",
				target->server.url.base, move->shards->server.url.base);
	/* A `since` above the move's number means that the target has owned the prefix since. */
	if (there != NULL &&
	    (there->since > placement->move ||
	     (there->state == ARY_PLACEMENT_AWAY && there->move >= placement->move)))
		return ary_fail(&move->err, ARY_CONFLICT,
				"%s had these keys, and has given them to %s",
				target->server.url.base, (const char *)there->at.data);
	if (there != NULL && there->state == ARY_PLACEMENT_UNKNOWN && !move->config->force)
		return ary_fail(&move->err, ARY_UNPLACED,
				"%s was restored, and may have later writes; send it PUT /places, "
				"or use --force",
				target->server.url.base);
	/* Fence the target: a higher move number makes a takeover that is still in flight fail. */
	return there != NULL && there->state == ARY_PLACEMENT_COPYING &&
			       there->move == placement->move
		       ? send_step(move, target, later, &seq)
		       : ARY_OK;
}

/* Whether the target shard is certainly down, after connecting to it has failed: it refuses
 * connections, and the --server shard cannot reach it either. Otherwise it may be serving. */
static bool is_down(struct move *move)
{
	const struct ary_placement expected = {.prefix = move->prefix};
	struct ary_error err;

	if (move->err.os_errno != ECONNREFUSED)
		return false;
	enum ary_status status = ary_move_check_route(move->shards, &expected, &err);
	return status == ARY_BUSY || status == ARY_UNSUPPORTED;
}

/* Takes a migrated prefix back to --server, whose placement for it is PLACEMENT (or NULL). If the
 * target shard neither replies nor is surely down, needs --force: it may still serve the keys. */
static enum ary_exit take_back(struct move *move, const struct ary_placement *placement)
{
	struct ary_shard_client *shard = move->shards;
	const char *base = shard->server.url.base;
	uint64_t seq;

	if (placement == NULL || placement->state != ARY_PLACEMENT_AWAY || placement->copied == 0)
		return ary_complain(ARY_EXIT_STORE, "%s has no copy of these keys", base);
	if (ary_shard_open(move->config, (const char *)placement->at.data, shard, &move->target,
			   &move->err) == ARY_OK) {
		enum ary_status status = fence(move, placement);

		ary_shard_close(&move->target);
		if (status != ARY_OK)
			return fail(move, "");
	} else if (!move->config->force && !is_down(move)) {
		return fail(move,
			    "; that server may be running, and own the keys. If it is gone for "
			    "good, use --force");
	} else {
		ary_complain(ARY_EXIT_OK,
			     "%s; never start that server with its old directory, or both may own "
			     "the keys",
			     move->err.text);
	}
	if (send_step(move, shard,
		      (struct ary_placement){.state = ARY_PLACEMENT_HERE,
					     .move = placement->move,
					     .copied = placement->copied},
		      &seq) != ARY_OK)
		return fail(move, "");
	ary_console_show(move->prefix);
	printf(" is owned by %s again\n", base);
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_move(const struct ary_config *config)
{
	struct move move = {.config = config, .prefix = ary_bytes_of(config->arguments[0])};
	enum ary_exit code;

	if (config->take_back && config->cancel)
		return ary_complain(ARY_EXIT_USAGE, "--cancel and --take-back exclude each other");
	if (config->take_back || config->cancel) {
		if (ary_shard_open(config, config->running_server, NULL, move.shards, &move.err) !=
		    ARY_OK)
			return fail(&move, "");
		const struct ary_placement *placement = ary_shard_lookup(move.shards, move.prefix);

		if (placement != NULL && !ary_bytes_equal(placement->prefix, move.prefix))
			placement = NULL;
		code = config->cancel ? cancel_move(&move, placement) : take_back(&move, placement);
		ary_shard_close(move.shards);
		return code;
	}
	if (config->to == NULL)
		return ary_complain(ARY_EXIT_USAGE,
				    "move needs --to, such as --to http://b.example:8080");
	if (ary_shard_open(config, config->to, NULL, &move.target, &move.err) != ARY_OK)
		return fail(&move, "");
	code = move_prefix(&move);
	while (move.count > 0)
		ary_shard_close(&move.shards[--move.count]);
	ary_shard_close(&move.target);
	return code;
}
