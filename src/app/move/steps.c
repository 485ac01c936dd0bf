/* SPDX-License-Identifier: MIT */
/* The steps before and after the copy. ARCHITECTURE.md, "Sharding", numbers them.
 *
 * A move from A to B may be interrupted:
 * - If the command ends between steps 5 and 6, running it again does step 6.
 * - Before step 5, the move can be cancelled. A gets `here` with `move` N and without `to`. Step
 *   7, sent to B, abandons the copy.
 * - Until step 7, A can take the prefix back.
 *
 * A disk may also be rolled back during a move:
 * - Each round after the first sends A the timeline of the copied revision. After a rollback of
 *   A's disk, the feed then begins with a Reset, and the copy starts over.
 * - The command reads B's latest timeline before the first round, and after each step 4. If it
 *   has changed, B's disk may have been rolled back. The move then begins again at step 1.
 * - If B loses the last step 4 in a rollback, B refuses step 6. */
#include "api/reply/released.h"
#include "app/move/move_private.h"
#include "app/options/console.h"
#include "app/shards/requests.h"

void ary_move_show_prefix(const struct ary_move *move)
{
	ary_console_show(move->prefix.size > 0 ? move->prefix : ary_bytes_of("the empty prefix"));
}

enum ary_status ary_move_send(struct ary_move *move, struct ary_shard_client *shard,
			      struct ary_placement step)
{
	uint64_t seq;

	step.prefix = move->prefix;
	return ary_shard_step(shard, &step, &seq, &move->err);
}

struct ary_placement ary_move_step(const struct ary_move *move, enum ary_placement_state state,
				   const struct ary_shard_client *other, uint64_t copied)
{
	struct ary_placement step = ary_shard_route(other);

	step.prefix = move->prefix;
	step.state = state;
	step.move = move->number;
	step.copied = copied;
	return step;
}

/* ---- Removing a copy ---- */

/* Returns the `move` with which SHARD lets all its keys with the prefix be removed. 0: it does not,
 * because it owns some of them, or has them for a move. */
static uint64_t find_removal_number(const struct ary_move *move,
				    const struct ary_shard_client *shard)
{
	const struct ary_placement *cover = ary_shard_lookup(shard, move->prefix);

	for (size_t i = 0; i < shard->map.count; i++) {
		const struct ary_placement *entry = &shard->map.all[i];

		if ((entry == cover || ary_placement_is_inside(entry, move->prefix)) &&
		    (entry->state != ARY_PLACEMENT_AWAY || entry->copied > 0))
			return 0;
	}
	return cover != NULL ? cover->move : 0;
}

/* Removes the keys with the prefix that a move has left behind in SHARD. A repair may change their
 * number at any moment, so the removal begins again for as long as the number rises. */
static enum ary_status remove_leftovers(struct ary_move *move, struct ary_shard_client *shard)
{
	enum ary_status status = ARY_OK;
	uint64_t tried = 0;

	do {
		enum ary_status read = ary_shard_refresh(shard, &move->err);
		uint64_t number = find_removal_number(move, shard);

		if (read != ARY_OK || number == 0)
			return read;
		if (number <= tried)
			break;
		tried = number;
		status = ary_shards_remove_copy(shard, move->prefix, number, &move->err);
	} while (status == ARY_MOVING);
	return status;
}

enum ary_status ary_move_drop_old_copy(struct ary_move *move, struct ary_shard_client *shard,
				       uint64_t number)
{
	enum ary_status status = ary_shard_refresh(shard, &move->err);
	const struct ary_placement *given = ary_move_old_copy(move, shard);

	if (status == ARY_OK && given != NULL && given->move == number) {
		struct ary_placement step = *given;

		step.copied = 0;
		status = ary_move_send(move, shard, step);
	}
	return status == ARY_OK ? remove_leftovers(move, shard) : status;
}

enum ary_status ary_move_abandon(struct ary_move *move, struct ary_shard_client *target,
				 uint64_t number)
{
	enum ary_status status = ary_shard_refresh(target, &move->err);
	const struct ary_placement *there = ary_move_entry(move, target);

	if (status != ARY_OK || there == NULL || there->state != ARY_PLACEMENT_COPYING ||
	    there->move != number)
		return status;
	/* A server of a released version cannot leave the state `copying`. */
	if (!target->knows_ids)
		return ary_shards_remove_copy(target, move->prefix, number, &move->err);
	struct ary_placement step = *there;
	step.state = ARY_PLACEMENT_AWAY;
	step.copied = 0;
	status = ary_move_send(move, target, step);
	return status == ARY_OK ? remove_leftovers(move, target) : status;
}

void ary_move_abandon_target(struct ary_move *move, const struct ary_placement *begun)
{
	struct ary_shard_client target;
	enum ary_status status =
		ary_shard_open_route(move->config, begun, &move->server, &target, &move->err);

	if (status == ARY_OK) {
		status = ary_move_abandon(move, &target, begun->move);
		ary_shard_close(&target);
	}
	if (status != ARY_OK)
		ary_warn("%s; its copy stays, and is never shown. To remove it, use --cancel "
			 "--server %s",
			 move->err.text, (const char *)begun->to.data);
}

/* ---- The beginning ---- */

static uint64_t known_number(const struct ary_move *move)
{
	const struct ary_placement *known = ary_shard_lookup(&move->target, move->prefix);

	return known != NULL ? known->move : 0;
}

static enum ary_status announce(struct ary_move *move)
{
	const struct ary_placement *replaced = ary_move_entry(move, move->source);
	struct ary_placement step = ary_move_step(move, ARY_PLACEMENT_HERE, &move->target, 0);

	step.to = step.at;
	step.at = (struct ary_bytes){NULL, 0};
	/* The new number must be above the last one that the target knows. */
	step.move = known_number(move);
	enum ary_status status = ary_shard_step(move->source, &step, &move->number, &move->err);
	if (status == ARY_OK && replaced != NULL && replaced->to.size > 0 &&
	    !ary_shard_is_named(&move->target, replaced))
		ary_move_abandon_target(move, replaced);
	return status;
}

static enum ary_status claim(struct ary_move *move)
{
	struct ary_shard_client *target = &move->target;
	enum ary_status status =
		ary_move_send(move, target,
			      ary_move_step(move, ARY_PLACEMENT_COPYING, move->source, 0));
	bool lacks_jump = ary_released_says(&target->transfer.reply, ARY_RELEASED_NO_JUMP);

	if (status == ARY_CONFLICT && ary_shard_refresh(target, NULL) == ARY_OK)
		move->is_raced |= known_number(move) >= move->number;
	/* A leader of a release without jumps advises a single server, and not an upgrade. */
	if (status == ARY_CONFLICT && lacks_jump)
		move->hint = "or upgrade all nodes of the target";
	/* A node of a released version refuses the copy until it has applied the step. A
	 * linearizable read waits for that. */
	return status == ARY_OK && target->is_cluster && !target->knows_ids
		       ? ary_shard_refresh(target, &move->err)
		       : status;
}

/* Checks that SHARD can proxy to a shard whose placement of the prefix has STATE. With --force,
 * DENIED counts as OK: the route works, and only the tokens differ. */
static enum ary_status probe(struct ary_move *move, struct ary_shard_client *shard,
			     enum ary_placement_state state)
{
	const struct ary_placement expected = {.prefix = move->prefix,
					       .state = state,
					       .move = move->number};
	enum ary_status status = ary_shards_check_route(shard, &expected, &move->err);

	return status == ARY_DENIED && move->config->force ? ARY_OK : status;
}

/* Checks that the source and the target reach each other. If the source cannot, its clients would
 * lose the moved keys, so this fails. The other direction only warns. */
static enum ary_status probe_both(struct ary_move *move)
{
	enum ary_status status = probe(move, move->source, ARY_PLACEMENT_COPYING);

	if (status == ARY_UNSUPPORTED)
		ary_warn("%s; check that it reaches the target", move->err.text);
	else if (status != ARY_OK)
		return ary_error_wrap(&move->err, status, "the source cannot reach the target");
	status = probe(move, &move->target, ARY_PLACEMENT_HERE);
	if (status != ARY_OK && status != ARY_UNSUPPORTED)
		ary_warn("the target cannot reach the source, so it will serve only its own "
			 "keys: %s",
			 move->err.text);
	return ARY_OK;
}

void ary_move_withdraw(struct ary_move *move)
{
	const struct ary_placement step = {.state = ARY_PLACEMENT_HERE, .move = move->number};
	struct ary_error why = move->err;
	enum ary_status at_source = ary_move_send(move, move->source, step);
	enum ary_status at_target = ary_move_abandon(move, &move->target, move->number);

	move->is_raced |= at_source == ARY_UNCERTAIN || at_target == ARY_UNCERTAIN;
	move->err = why;
}

enum ary_status ary_move_begin(struct ary_move *move)
{
	enum ary_status status = announce(move);

	if (status != ARY_OK)
		return status;
	if (move->may_have_twin && !move->config->force)
		status = ary_move_check_owner(move, true);
	if (status == ARY_OK)
		status = claim(move);
	if (status == ARY_OK)
		status = probe_both(move);
	if (status != ARY_OK)
		ary_move_withdraw(move);
	return status;
}

enum ary_status ary_move_take_over(struct ary_move *move)
{
	const struct ary_placement step = {.state = ARY_PLACEMENT_HERE,
					   .move = move->number,
					   .copied = move->copied};
	enum ary_status status = ary_move_send(move, &move->target, step);

	if (status != ARY_OK)
		move->hint = "no shard owns the prefix until you run the command again";
	return status;
}
