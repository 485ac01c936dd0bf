/* SPDX-License-Identifier: MIT */
/* Copies a prefix in rounds, and hands it over: steps 3 to 6 of a move. */
#include <inttypes.h>
#include <stdio.h>

#include "app/client/cache_size.h"
#include "app/move/monitor.h"
#include "app/move/move_check.h"
#include "app/move/move_private.h"
#include "app/move/pace.h"
#include "base/number.h"

enum { ROUNDS_MAX = 100 };

struct rounds {
	struct ary_move *move;
	struct ary_copy copy;
	struct ary_pace pace;
	struct ary_monitor monitor;
	uint64_t target_timeline; /* before the first round */
};

/* Copies the prefix's changes after seq `copied` to the target, which records how far. */
static enum ary_status copy_backlog(struct ary_move *move, struct ary_copy *copy)
{
	copy->after = move->copied > 0 ? move->copied : ARY_SEQ_MAX;
	enum ary_status status = ary_copy_changes(copy, &move->err);

	if (status != ARY_OK)
		return status;
	move->copied = atomic_load(&copy->upto);
	return ary_move_send(move, &move->target,
			     ary_move_step(move, ARY_PLACEMENT_COPYING, move->source,
					   move->copied));
}

/* Fails with CONFLICT if the target may have lost a part of the copy. Each round ends with a write
 * to the target, and a write after a rollback has a new timeline. After a rollback that follows the
 * last round, the target refuses the takeover, because its `copied` differs. */
static enum ary_status check_target(struct rounds *rounds)
{
	struct ary_move *move = rounds->move;
	uint64_t timeline;
	enum ary_status status = ary_copy_target_timeline(&rounds->copy, &timeline, &move->err);

	if (status != ARY_OK || timeline == rounds->target_timeline)
		return status;
	move->is_raced = true;
	return ary_fail(
		&move->err, ARY_CONFLICT,
		"the target has restarted or elected a leader during the copy, and may have "
		"been rolled back");
}

/* Fails with MOVING if the copy is behind. Writes are then paused, for at most --pause-max. */
static enum ary_status give_away(struct rounds *rounds)
{
	struct ary_move *move = rounds->move;
	struct ary_placement step =
		ary_move_step(move, ARY_PLACEMENT_AWAY, &move->target, move->copied);

	step.timeline = rounds->copy.timeline;
	if (move->held_ms == 0)
		move->held_ms = ary_command_now_ms();
	enum ary_status status = ary_move_send(move, move->source, step);
	atomic_store(&rounds->monitor.hold_until_ms,
		     status == ARY_MOVING ? move->held_ms + rounds->pace.pause_ms_max : 0);
	return status;
}

static enum ary_status give_up(struct ary_move *move)
{
	uint64_t needed_ms = ary_command_now_ms() - move->held_ms;

	/* The hint has a margin, because the next run has another backlog. */
	return ary_fail(&move->err, ARY_CANCELLED,
			"clients write faster than the target copies, so their writes must pause "
			"for about %.1f s; raise --pause-max to %" PRIu64 "s",
			(double)needed_ms / 1000, needed_ms * 3 / 2 / 1000 + 1);
}

/* Runs rounds until the source has given the prefix away. */
static enum ary_status run_rounds(struct rounds *rounds)
{
	struct ary_move *move = rounds->move;
	enum ary_status status =
		ary_copy_target_timeline(&rounds->copy, &rounds->target_timeline, &move->err);

	if (status != ARY_OK)
		return status;
	for (unsigned round = 1; round <= ROUNDS_MAX; round++) {
		uint64_t begun_ms = ary_command_now_ms();
		uint64_t bytes = atomic_load(&rounds->copy.bytes);

		atomic_store(&rounds->monitor.round, round);
		status = copy_backlog(move, &rounds->copy);
		if (status == ARY_OK)
			status = check_target(rounds);
		if (status != ARY_OK)
			return status;
		enum ary_pace_choice choice =
			ary_pace_choose(&rounds->pace, atomic_load(&rounds->copy.bytes) - bytes,
					ary_command_now_ms() - begun_ms,
					move->held_ms > 0 ? ary_command_now_ms() - move->held_ms
							  : 0);
		if (choice == ARY_PACE_GIVE_UP)
			return give_up(move);
		if (choice != ARY_PACE_GIVE_AWAY)
			continue;
		status = give_away(rounds);
		if (status != ARY_MOVING)
			return status;
	}
	return ary_fail(&move->err, ARY_CANCELLED, "the copy is still behind after %d rounds",
			ROUNDS_MAX);
}

enum ary_status ary_move_run_rounds(struct ary_move *move)
{
	char path[80];
	struct rounds rounds = {
		.move = move,
		.copy = {.from = &move->source->server,
			 .prefix = move->prefix,
			 .to = &move->target.server,
			 .path = path},
		.pace.pause_ms_max =
			ary_max_u64(move->config->pause_max_seconds * 1000, ARY_MONITOR_HOLD_MS),
	};

	snprintf(path, sizeof(path), "/changes?durability=always&move=%" PRIu64, move->number);
	move->copied = move->held_ms = 0;
	enum ary_status status =
		ary_monitor_start(&rounds.monitor, &rounds.copy,
				  ary_move_step(move, ARY_PLACEMENT_AWAY, &move->target, 0),
				  &move->err);
	if (status != ARY_OK)
		return status;
	status = run_rounds(&rounds);
	atomic_store(&rounds.monitor.hold_until_ms, 0);
	if (status == ARY_OK) {
		printf("copied %" PRIu64 " values, up to revision %" PRIu64 "\n",
		       atomic_load(&rounds.copy.sets), move->copied);
		status = ary_move_take_over(move);
	} else if ((status == ARY_NO_SPACE || status == ARY_MEMORY_FULL) && move->copied == 0 &&
		   ary_cache_size_get(&move->target.server) == 0) {
		/* An incomplete copy is of no use to the next run, and fills the target. */
		ary_move_withdraw(move);
		move->hint = "make room at the target, and run the command again";
	} else {
		move->hint = ary_move_check_advise(&move->target, status);
	}
	/* Stopping may wait for a request, so it comes after the prefix has an owner again. */
	ary_monitor_stop(&rounds.monitor);
	return status;
}
