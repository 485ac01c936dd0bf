/* SPDX-License-Identifier: MIT */
/* The two ways out of a move: --cancel before the handover, and --take-back after it. */
#include <errno.h>
#include <stdio.h>

#include "app/move/move_private.h"
#include "app/options/console.h"
#include "app/shards/requests.h"

/* ---- --cancel ---- */

/* Cancels the move that SOURCE has begun with the entry BEGUN. */
static enum ary_status cancel_at_source(struct ary_move *move, struct ary_shard_client *source,
					const struct ary_placement *begun)
{
	return ary_move_send(move, source,
			     (struct ary_placement){.state = ARY_PLACEMENT_HERE,
						    .move = begun->move});
}

static enum ary_status refuse_late(struct ary_move *move, const struct ary_placement *given)
{
	return ary_fail(&move->err, ARY_CONFLICT,
			"it is too late to cancel the move; complete it with --to %s",
			(const char *)given->at.data);
}

/* Makes sure that SOURCE never gives the prefix away in move NUMBER. */
static enum ary_status end_at_source(struct ary_move *move, struct ary_shard_client *source,
				     uint64_t number)
{
	const struct ary_placement *cover = ary_shard_lookup(source, move->prefix);
	const struct ary_placement *entry = ary_move_entry(move, source);

	if (source->map.count == 0 || (cover != NULL && cover->state == ARY_PLACEMENT_UNKNOWN))
		return ary_fail(&move->err, ARY_UNPLACED,
				"the source %s does not know which keys it owns; restore it first",
				source->server.url.base);
	if (entry == NULL || entry->move != number)
		return ARY_OK;
	if (entry->state == ARY_PLACEMENT_AWAY)
		return refuse_late(move, entry);
	return entry->to.size > 0 ? cancel_at_source(move, source, entry) : ARY_OK;
}

/* Cancels the move for which --server has the entry COPYING. Without its source, nobody knows
 * whether the copy is the last one, so the source must reply. */
static enum ary_status cancel_at_target(struct ary_move *move, const struct ary_placement *copying)
{
	struct ary_shard_client source;
	enum ary_status status =
		ary_shard_open_route(move->config, copying, &move->server, &source, &move->err);

	if (status != ARY_OK)
		return status;
	status = end_at_source(move, &source, copying->move);
	ary_shard_close(&source);
	if (status == ARY_OK)
		status = ary_move_abandon(move, &move->server, copying->move);
	if (status != ARY_OK)
		return status;
	ary_move_show_prefix(move);
	printf(" does not move to %s\n", move->server.server.url.base);
	return ARY_OK;
}

enum ary_status ary_move_cancel(struct ary_move *move)
{
	const struct ary_placement *entry = ary_move_entry(move, &move->server);

	if (entry != NULL && entry->state == ARY_PLACEMENT_COPYING)
		return cancel_at_target(move, entry);
	if (entry != NULL && entry->copied > 0)
		return refuse_late(move, entry);
	if (entry == NULL || entry->to.size == 0)
		return ary_fail(&move->err, ARY_CONFLICT, "no move of this prefix has begun at %s",
				move->server.server.url.base);
	enum ary_status status = cancel_at_source(move, &move->server, entry);
	if (status != ARY_OK)
		return status;
	ary_move_show_prefix(move);
	printf(" stays at %s\n", move->server.server.url.base);
	(void)ary_console_flush();
	ary_move_abandon_target(move, entry);
	return ARY_OK;
}

/* ---- --take-back ---- */

/* Whether the target's route leads back to --server, through shards that have no copy. If the
 * target had owned the prefix, its route would lead to a later owner. */
static bool is_routed_back(struct ary_move *move)
{
	bool is_back = ary_move_follow(move) != ARY_OK && move->named_again == &move->server;

	move->hint = NULL;
	for (size_t i = 1; is_back && i < move->count; i++)
		is_back = !ary_placement_is_moving(ary_shard_lookup(move->path[i], move->prefix));
	return is_back;
}

/* Fencing: makes sure that the target has not taken the prefix over in this move, and never
 * will. */
static enum ary_status fence(struct ary_move *move)
{
	struct ary_shard_client *target = &move->target;
	const struct ary_placement *there = ary_shard_lookup(target, move->prefix);
	const char *base = target->server.url.base;

	if (target->map.count == 0)
		return ARY_OK;
	if (ary_shard_owns(target, move->prefix))
		return ary_fail(&move->err, ARY_CONFLICT,
				"%s has these keys; to move them back, use --to %s", base,
				move->server.server.url.base);
	if (there->state == ARY_PLACEMENT_COPYING && there->move == move->number) {
		struct ary_placement later = *there;

		/* A higher number makes a takeover that is still in flight fail. */
		later.move++;
		later.copied = 0;
		return ary_move_send(move, target, later);
	}
	/* With such numbers the target has owned the prefix since, or a repair has raised them. */
	if (there->since > move->number ||
	    (there->state == ARY_PLACEMENT_AWAY && there->move >= move->number)) {
		struct ary_error why;

		(void)ary_fail(&why, ARY_CONFLICT, "%s had these keys, and has given them to %s",
			       base, (const char *)there->at.data);
		if (is_routed_back(move))
			return ARY_OK;
		move->err = why;
		return why.status;
	}
	if (there->state == ARY_PLACEMENT_UNKNOWN && !move->config->force)
		return ary_fail(
			&move->err, ARY_UNPLACED,
			"%s was restored, and may have later writes; run 'places --repair', "
			"or use --force",
			base);
	return ARY_OK;
}

/* Whether the shard that ROUTE names is certainly not running: each of its addresses has an empty
 * store, or refuses connections. A refusal counts only if --server cannot reach it either. */
static bool is_gone(struct ary_move *move, const struct ary_placement *route)
{
	const struct ary_placement expected = {.prefix = move->prefix};
	bool is_refused = false;
	struct ary_bytes url;
	struct ary_error err;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++) {
		struct ary_shard_client other;

		if (ary_shard_open(move->config, (const char *)url.data, &move->server, &other,
				   &err) == ARY_OK) {
			bool is_empty = other.map.count == 0;

			ary_shard_close(&other);
			if (!is_empty)
				return false;
		} else if (err.os_errno == ECONNREFUSED) {
			is_refused = true;
		} else {
			return false;
		}
	}
	if (!is_refused)
		return true;
	enum ary_status status = ary_shards_check_route(&move->server, &expected, &err);
	return status == ARY_BUSY || status == ARY_UNSUPPORTED;
}

static enum ary_status own_again(struct ary_move *move)
{
	const struct ary_placement step = {.state = ARY_PLACEMENT_HERE,
					   .move = move->number,
					   .copied = move->copied};
	enum ary_status status = ary_move_send(move, &move->server, step);

	if (status != ARY_OK)
		return status;
	ary_move_show_prefix(move);
	printf(" is owned by %s again\n", move->server.server.url.base);
	return ARY_OK;
}

static enum ary_status take_from_target(struct ary_move *move)
{
	enum ary_status status = fence(move);

	if (status == ARY_OK)
		status = own_again(move);
	if (status == ARY_OK && ary_move_abandon(move, &move->target, move->number + 1) != ARY_OK)
		ary_warn("%s; its copy stays, and is never shown", move->err.text);
	return status;
}

enum ary_status ary_move_take_back(struct ary_move *move)
{
	const struct ary_placement *given = ary_move_old_copy(move, &move->server);

	if (given == NULL)
		return ary_fail(&move->err, ARY_CONFLICT, "%s has no copy of these keys",
				move->server.server.url.base);
	move->number = given->move;
	move->copied = given->copied;
	enum ary_status status =
		ary_shard_open_route(move->config, given, &move->server, &move->target, &move->err);
	if (status == ARY_OK) {
		status = take_from_target(move);
		ary_shard_close(&move->target);
		return status;
	}
	if (!move->config->force && !is_gone(move, given)) {
		move->hint =
			"that server may be running, and own the keys. If it is gone for good, "
			"use --force";
		return status;
	}
	ary_warn("%s; never start that server with its old directory, or both may own the keys",
		 move->err.text);
	return own_again(move);
}
