/* SPDX-License-Identifier: MIT */
/* Promise: a membership request times out only without progress. */
/* Tier: tsan */
#include "cluster/membership_timeout.h"

#include "lib/test.h"

TEST(membership_deadline_is_extended_by_voter_catch_up_or_first_connection)
{
	static const struct {
		uint64_t now_ms, last, match_seq, deadline_ms;
		bool is_connected;
	} rows[] = {
		{100, 9, 1, 105, false},   /* the first attempt */
		{101, 9, 1, 105, false},   /* only a learner advances */
		{102, 9, 2, 107, false},   /* a voter advances */
		{103, 20, 9, 108, false},  /* and has caught up */
		{104, 30, 30, 108, false}, /* later writes */
		{105, 30, 30, 110, true},  /* the new node accepts a connection */
		{106, 30, 30, 110, false}, /* closes it */
		{107, 30, 30, 110, true},  /* and accepts the next */
	};
	struct ary_membership_timeout timeout = {.limit_ms = 5};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		const uint64_t match_seqs[ARY_PEERS_MAX] = {rows[i].last, rows[i].match_seq, i};

		ary_membership_timeout_renew(&timeout, match_seqs, 1 | 2, rows[i].is_connected,
					     rows[i].now_ms);
		assert_int_equal(timeout.deadline_ms, rows[i].deadline_ms);
	}
}
