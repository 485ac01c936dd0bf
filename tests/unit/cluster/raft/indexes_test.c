/* SPDX-License-Identifier: MIT */
/* Promise: seqs and libraft's indexes name the same entries, whatever the base of the log is, and
 * whichever Jumps were appended and truncated. A seq in a gap never counts as a stored Jump.
 *
 * ARYAVARTH_SEED: the first random log. */
/* Tier: asan */
#include "cluster/raft/indexes.h"

#include <inttypes.h>

#include "lib/settings.h"
#include "lib/sim/crash.h"
#include "lib/test.h"

enum { LOGS = 2000, STEPS = 40 };

/* The seqs of the example: 10 is followed by a Jump to FIRST, and FIRST + 2 by a Jump to SECOND.
 * So FIRST has the index 11, and SECOND the index 14. */
#define FIRST (10 + ARY_SEQ_JUMP_MIN)
#define SECOND (ARY_SEQ_MAX - 5)

static struct ary_indexes example;

static int setup(void **state)
{
	(void)state;
	ary_indexes_add(&example, 10, FIRST);
	ary_indexes_add(&example, FIRST + 2, SECOND);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_indexes_release(&example);
	return 0;
}

EACH(setup, teardown);

TEST(raft_index_equals_the_revision_in_a_log_without_revision_jumps)
{
	const struct ary_indexes none = {.count = 0};

	assert_int_equal(ary_indexes_index(&none, 0), 0);
	assert_int_equal(ary_indexes_index(&none, ARY_SEQ_MAX), ARY_SEQ_MAX);
	assert_int_equal(ary_indexes_seq(&none, ARY_SEQ_MAX), ARY_SEQ_MAX);
}

TEST(received_record_that_skips_many_revisions_counts_as_one_raft_entry)
{
	const struct ary_raft_message jump = {.kind = ARY_RAFT_APPEND_ENTRIES,
					      .seq = FIRST + 2,
					      .count = SECOND - (FIRST + 2),
					      .committed = FIRST + 1};
	const struct ary_raft_message indexed = ary_indexes_to_lib(&example, &jump);

	assert_int_equal(indexed.seq, 13);
	assert_int_equal(indexed.count, 1);
	assert_int_equal(indexed.committed, 12);
	assert_int_equal(indexed.rejected, 0);
}

TEST(outgoing_append_converts_its_raft_indexes_and_count_to_revisions)
{
	struct ary_raft_message append = {.kind = ARY_RAFT_APPEND_ENTRIES,
					  .seq = 9,
					  .count = 6,
					  .committed = 11};

	ary_indexes_from_lib(&example, &append, NULL);
	assert_int_equal(append.seq, 9);
	assert_int_equal(append.seq + append.count, SECOND + 1);
	assert_int_equal(append.committed, FIRST);
}

TEST(follower_revision_inside_a_revision_jump_maps_to_the_raft_index_before_the_gap)
{
	static const uint64_t rows[][2] = {
		{10, 10}, {11, 10}, {FIRST - 1, 10}, {FIRST, 11}, {FIRST + 3, 13}, {SECOND, 14},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
							.seq = rows[i][0],
							.rejected = SECOND};
		const struct ary_raft_message indexed = ary_indexes_to_lib(&example, &result);

		assert_int_equal(indexed.seq, rows[i][1]);
		assert_int_equal(indexed.rejected, 14);
	}
}

TEST(append_rejection_echoes_the_revision_that_the_leader_sent)
{
	const struct ary_raft_message append = {.kind = ARY_RAFT_APPEND_ENTRIES, .seq = 12};
	struct ary_raft_message result = {.kind = ARY_RAFT_APPEND_ENTRIES_RESULT,
					  .seq = 10,
					  .rejected = ary_indexes_to_lib(&example, &append).seq};

	assert_int_equal(result.rejected, 11);
	ary_indexes_from_lib(&example, &result, &append);
	assert_int_equal(result.rejected, 12);
	assert_int_equal(result.seq, 10);
}

/* ---- Random logs, compared with a plain array of their seqs ---- */

struct log {
	struct ary_indexes indexes;
	uint64_t seqs[STEPS + 1]; /* of the base, and of the entries after it */
	size_t last;
};

/* Appends an entry or a Jump to LOG, or truncates LOG. */
static void change(struct log *log, struct sim_random *random)
{
	uint64_t kind = sim_draw(random, 10);
	uint64_t prev = log->seqs[log->last];

	if (kind == 0) {
		log->last = sim_draw(random, log->last + 1);
		ary_indexes_truncate(&log->indexes, log->seqs[log->last] + 1);
	} else if (kind < 5) {
		log->seqs[++log->last] = prev + ARY_SEQ_JUMP_MIN +
					 (kind == 1 ? 0 : sim_draw(random, UINT64_C(1) << 40));
		ary_indexes_add(&log->indexes, prev, log->seqs[log->last]);
	} else {
		log->seqs[++log->last] = prev + 1;
	}
}

static bool is_pair(const struct log *log, uint64_t seq, uint64_t index)
{
	return ary_indexes_index(&log->indexes, seq) == index &&
	       ary_indexes_seq(&log->indexes, index) == seq;
}

/* Whether each entry of LOG has the next index, and both ends of each gap have that of its Jump. */
static bool is_translated(const struct log *log)
{
	uint64_t base = log->seqs[0];

	for (size_t i = 1; i <= log->last; i++) {
		uint64_t first = log->seqs[i - 1] + 1;
		uint64_t last = first < log->seqs[i] ? log->seqs[i] - 1 : first;

		if (!is_pair(log, log->seqs[i], base + i) ||
		    ary_indexes_index(&log->indexes, first) != base + i ||
		    ary_indexes_index(&log->indexes, last) != base + i)
			return false;
	}
	return is_pair(log, 0, 0) && is_pair(log, base, base) &&
	       is_pair(log, log->seqs[log->last] + 3, base + log->last + 3);
}

TEST(revisions_of_random_logs_with_revision_jumps_map_to_consecutive_raft_indexes)
{
	uint64_t first = number_from("ARYAVARTH_SEED", 1);

	for (uint64_t seed = first; seed < first + LOGS; seed++) {
		struct sim_random random = {seed};
		struct log log = {.seqs = {1 + sim_draw(&random, UINT64_C(1) << (seed % 50))}};

		for (int step = 0; step < STEPS; step++) {
			change(&log, &random);
			if (!is_translated(&log))
				fail_msg("ARYAVARTH_SEED=%" PRIu64 ": step %d", seed, step);
		}
		ary_indexes_release(&log.indexes);
	}
}

TEST(log_trim_forgets_old_revision_jumps_and_old_revisions_still_map_to_lower_indexes)
{
	enum { JUMPS = 50 };
	struct ary_indexes indexes = {.count = 0};

	/* Each Jump follows the one before it, so Jump I has the index I + 1. */
	for (uint64_t i = 1; i <= JUMPS; i++) {
		uint64_t seq = 1 + i * ARY_SEQ_JUMP_MIN;

		ary_indexes_add(&indexes, seq - ARY_SEQ_JUMP_MIN, seq);
		ary_indexes_trim(&indexes, i + 1);
		assert_in_range(indexes.count, 1, 2);
		assert_int_equal(ary_indexes_index(&indexes, seq), i + 1);
		assert_int_equal(ary_indexes_seq(&indexes, i + 2), seq + 1);
		for (uint64_t older = 1; older < seq; older += ARY_SEQ_JUMP_MIN)
			assert_in_range(ary_indexes_index(&indexes, older), 1, i);
	}
	ary_indexes_release(&indexes);
}
