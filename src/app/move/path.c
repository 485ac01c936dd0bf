/* SPDX-License-Identifier: MIT */
/* Follows a prefix's routes to its owner, and explains a path that has none. */
#include "app/move/move_private.h"
#include "app/shards/ownership.h"

const struct ary_placement *ary_move_entry(const struct ary_move *move,
					   const struct ary_shard_client *shard)
{
	return ary_placement_map_find_exact(&shard->map, move->prefix);
}

const struct ary_placement *ary_move_old_copy(const struct ary_move *move,
					      const struct ary_shard_client *shard)
{
	const struct ary_placement *entry = ary_move_entry(move, shard);

	return entry != NULL && entry->state == ARY_PLACEMENT_AWAY && entry->copied > 0 ? entry
											: NULL;
}

bool ary_move_is_handed_over(const struct ary_move *move, const struct ary_shard_client *from,
			     const struct ary_shard_client *to)
{
	const struct ary_placement *given = ary_move_old_copy(move, from);
	const struct ary_placement *there = ary_move_entry(move, to);

	return given != NULL && there != NULL && there->state == ARY_PLACEMENT_COPYING &&
	       there->move == given->move && there->copied == given->copied;
}

/* Fails because the shard to which FROM routes the prefix does not have its keys. */
static enum ary_status explain_loss(struct ary_move *move, const struct ary_shard_client *from)
{
	const struct ary_placement *route = ary_shard_lookup(from, move->prefix);
	const char *at = (const char *)route->at.data;

	if (route->state == ARY_PLACEMENT_AWAY && route->copied > 0) {
		move->hint = "was its disk lost, or restored from a backup? If so, use --take-back";
		return ary_fail(
			&move->err, ARY_UNPLACED,
			"%s has given the prefix to %s, which does not have that copy any more",
			from->server.url.base, at);
	}
	move->hint = "mount its disk or restore it. If it is empty and the keys are lost for good, "
		     "move the prefix from it to another shard with --force";
	return ary_fail(&move->err, ARY_UNPLACED,
			"%s should have these keys, but is empty or another store; was its disk "
			"lost? %s has no copy",
			at, from->server.url.base);
}

/* Fails because the last shard of the path names `named_again` as the owner. */
static enum ary_status explain_loop(struct ary_move *move)
{
	for (size_t i = move->count; i-- > 0;) {
		const struct ary_shard_client *from = move->path[i];
		const struct ary_shard_client *to = i + 1 < move->count ? move->path[i + 1]
									: move->named_again;

		if (ary_move_is_handed_over(move, from, to))
			return ary_fail(&move->err, ARY_CONFLICT,
					"a move %s was interrupted; complete it with --to %s",
					ary_shard_is_same(from, &move->target)
						? "in the other direction"
						: "to another shard",
					to->server.url.base);
	}
	for (size_t i = move->count; i-- > 0;)
		if (ary_move_old_copy(move, move->path[i]) != NULL)
			return explain_loss(move, move->path[i]);
	return ary_fail(&move->err, ARY_CONFLICT,
			"the shards name each other as the owner of the prefix; run the command "
			"with the --to of the last move");
}

/* Adds the shard that ROUTE names to the path. Sets `named_again` instead if the path has it. */
static enum ary_status extend(struct ary_move *move, const struct ary_placement *route)
{
	struct ary_shard_client *next = &move->target;
	enum ary_status status;

	for (size_t i = 0; i < move->count; i++)
		if (ary_shard_is_named(move->path[i], route)) {
			move->named_again = move->path[i];
			return ARY_OK;
		}
	if (move->count == ARY_MOVE_PATH_MAX)
		return ary_fail(&move->err, ARY_CONFLICT,
				"the owner is more than %d shards away; run 'places --repair'",
				ARY_MOVE_PATH_MAX);
	if (ary_shard_is_named(next, route)) {
		status = ary_shard_refresh(next, &move->err);
	} else {
		next = &move->hops[move->count];
		status = ary_shard_open_route(move->config, route, &move->server, next, &move->err);
	}
	if (status != ARY_OK)
		return status;
	move->has_cluster |= next->is_cluster;
	/* A route without an ID may spell the address of a known shard in another way. */
	for (size_t i = 0; i < move->count; i++)
		if (ary_shard_is_same(move->path[i], next))
			move->named_again = move->path[i];
	if (move->named_again == NULL)
		move->path[move->count++] = next;
	else if (next != &move->target)
		ary_shard_close(next);
	return ARY_OK;
}

enum ary_status ary_move_follow(struct ary_move *move)
{
	ary_move_release_path(move);
	move->path[move->count++] = &move->server;
	enum ary_status status = ary_shard_refresh(&move->server, &move->err);

	while (status == ARY_OK && !ary_shard_owns(move->path[move->count - 1], move->prefix)) {
		const struct ary_shard_client *shard = move->path[move->count - 1];
		const struct ary_placement *route = ary_shard_lookup(shard, move->prefix);

		if (route->state == ARY_PLACEMENT_UNKNOWN)
			return ary_fail(&move->err, ARY_UNPLACED,
					"%s does not know which keys it owns",
					shard->server.url.base);
		move->has_cluster |= route->also.size > 0;
		status = extend(move, route);
		if (move->named_again != NULL)
			return explain_loop(move);
		/* A shard that a route names has a map, unless it has lost its data. */
		if (status == ARY_UNPLACED ||
		    (status == ARY_OK && move->path[move->count - 1]->map.count == 0))
			return explain_loss(move, shard);
	}
	return status;
}

void ary_move_release_path(struct ary_move *move)
{
	for (size_t i = 0; i < move->count; i++)
		if (move->path[i] == &move->hops[i])
			ary_shard_close(&move->hops[i]);
	move->count = 0;
	move->named_again = NULL;
	move->source = NULL;
}

/* ---- A second owner ---- */

/* Checks that OWNER, to which the target's routes lead, is the source. */
static enum ary_status compare_owner(struct ary_move *move, const struct ary_shard_client *owner,
				     bool is_announced)
{
	const struct ary_placement *entry = ary_move_entry(move, owner);

	move->may_have_twin = ary_shard_is_same(owner, move->source);
	if (move->may_have_twin &&
	    (!is_announced || (entry != NULL && entry->move == move->number)))
		return ARY_OK;
	return ary_fail(&move->err, ARY_CONFLICT,
			"%s claims the prefix, but the target's routes lead to %s, another store "
			"that owns it",
			move->source->server.url.base, owner->server.url.base);
}

/* Whether ROUTE names SHARD, and begins with one of its addresses. */
static bool begins_at(const struct ary_placement *route, const struct ary_shard_client *shard)
{
	return ary_shard_is_named(shard, route) &&
	       ary_shard_shares_url(shard, &(struct ary_placement){.at = route->at});
}

enum ary_status ary_move_check_owner(struct ary_move *move, bool is_announced)
{
	const struct ary_placement *route = ary_shard_lookup(&move->target, move->prefix);
	struct ary_shard_options probe = {.credentials = &move->server.server.url,
					  .is_optional = true};
	struct ary_shard_client hops[ARY_MOVE_PATH_MAX];
	enum ary_status status = ARY_OK;
	size_t count = 0;
	struct ary_error err;

	move->may_have_twin = false;
	while (count < ARY_MOVE_PATH_MAX && route != NULL && route->at.size > 0 &&
	       !begins_at(route, move->source) && !begins_at(route, &move->target)) {
		probe.route = route;
		if (ary_shard_open_with(move->config, &probe, &hops[count], &err) != ARY_OK)
			break;
		const struct ary_shard_client *shard = &hops[count++];

		route = ary_shard_lookup(shard, move->prefix);
		/* A shard without a map has lost its data, and owns nothing. */
		if (shard->map.count > 0 && ary_shard_owns(shard, move->prefix)) {
			status = compare_owner(move, shard, is_announced);
			break;
		}
	}
	while (count > 0)
		ary_shard_close(&hops[--count]);
	if (status != ARY_OK)
		move->hint =
			"is the source an old copy? Move from the owner. If the source has the "
			"right keys, stop the other store, or use --force. If they are two "
			"shards, " ARY_OWNERSHIP_RESOLVE;
	return status;
}
