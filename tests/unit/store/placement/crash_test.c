/* SPDX-License-Identifier: MIT */
/* Promise: if the power fails while a store gets its first placement, or gives a prefix away, it
 * opens again and knows which shard owns each key, with every step that was acknowledged. */
/* Tier: tsan */
#include <string.h>

#include "lib/sim/crash.h"
#include "lib/sim/env.h"
#include "lib/test.h"
#include "store/placement/write_guard.h"

GROUP(test_print_errors_only, NULL);

#define B "http://b.example:8080"

static struct sim_random chance = {.state = 1};
static unsigned opened;
/* How many steps were acknowledged. */
static _Atomic int steps;

static struct ary_store *open_on(struct sim_env *sim)
{
	struct ary_store_options options;
	struct ary_store *store;
	struct ary_error err;

	ary_store_options_default(&options);
	options.env = &sim->env;
	options.path = "store";
	options.create = true;
	options.disk_reserve_bytes = 0;
	options.preallocate_bytes = 0;
	options.compact_stale_bytes = 0;
	if (ary_store_open(&options, &store, &err) != ARY_OK)
		fail_msg("%s", err.text);
	return store;
}

static struct ary_write take(struct ary_store *store, const struct ary_placement *placement)
{
	const struct ary_placement_step step = {.placement = *placement, .count = 1};
	struct ary_write write = {
		.op = ARY_WRITE_SET,
		.key = ary_bytes_of(ARY_PLACEMENT_KEY),
		.durability = ARY_DURABILITY_ALWAYS,
		.step = &step,
	};

	(void)ary_store_write(store, &write);
	write.step = NULL;
	return write;
}

static const struct ary_placement first = {.prefix = {(const uint8_t *)"p/", 2},
					   .to = {(const uint8_t *)B, sizeof(B) - 1}};

/* What the power failure has left must open, and know at least what was acknowledged. */
static bool check_state(void *context, struct sim_disk *state)
{
	int least = steps;
	struct sim_env sim;
	struct ary_value value;

	(void)context;
	sim_env_init(&sim);
	sim_disk_copy(state, &sim.disk);
	struct ary_store *store = open_on(&sim);
	struct ary_placements *placements = ary_placements_hold(store);
	const struct ary_placement *placement =
		ary_placements_find(placements, ary_bytes_of("p/1"));
	assert_int_not_equal(placement->state, ARY_PLACEMENT_UNKNOWN);
	if (least == 1)
		assert_true(placement->move > 0);
	if (least == 2)
		assert_int_equal(placement->state, ARY_PLACEMENT_AWAY);
	bool is_here = placement->state == ARY_PLACEMENT_HERE;
	ary_placements_release(placements);
	assert_int_equal(ary_store_get(store, ary_bytes_of("x"), &value, NULL), ARY_OK);
	ary_value_release(&value);
	/* A store that did not get its first placement can still get it. */
	assert_int_equal(take(store, &first).status, is_here ? ARY_OK : ARY_CONFLICT);
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
	sim_env_release(&sim);
	opened++;
	return true;
}

static enum sim_verdict cut_power(void *context, struct sim_call *call)
{
	const struct sim_crash_options options = {
		.exhaustive_max = 100,
		.mixes = 20,
		.random = &chance,
	};

	(void)sim_crash_states(call->sim, &options, check_state, context);
	return SIM_DO;
}

TEST(power_failure_keeps_every_acknowledged_step_of_a_shard_move)
{
	struct sim_env sim;

	sim_env_init(&sim);
	struct ary_store *store = open_on(&sim);
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("x"),
				  .value = ary_bytes_of("1")};
	assert_int_equal(ary_store_write(store, &write), ARY_OK);
	sim.hook = cut_power;
	struct ary_write begun = take(store, &first);
	assert_int_equal(begun.status, ARY_OK);
	steps = 1;
	const struct ary_placement given = {
		.prefix = first.prefix,
		.state = ARY_PLACEMENT_AWAY,
		.at = first.to,
		.move = begun.seq,
		.copied = begun.seq,
	};
	assert_int_equal(take(store, &given).status, ARY_OK);
	steps = 2;
	assert_int_equal(ary_store_write(store, &write), ARY_OK);
	/* cppcheck-suppress redundantAssignment ; the simulated host has called it */
	sim.hook = NULL;
	assert_int_equal(ary_store_close(store, NULL), ARY_OK);
	sim_env_release(&sim);
	assert_true(opened > 10);
}
