/* SPDX-License-Identifier: MIT */
/* Promise: queued messages are merged if that keeps their meaning, and are handled in order
 * otherwise. With a memory cap, entries wait until earlier ones are handled. */
/* Tier: asan */
#include <string.h>

#include "base/alloc.h"
#include "base/memory/memory.h"
#include "cluster/transport/inbox.h"
#include "lib/test.h"

enum { LEADER = 1, TERM = 3, LARGE_BYTES = 5 << 20 };

static struct ary_inbox inbox;

static int set_up(void **state)
{
	(void)state;
	ary_inbox_init(&inbox);
	return 0;
}

static int tear_down(void **state)
{
	(void)state;
	ary_memory_set_limit(0, 0);
	ary_inbox_release(&inbox);
	return 0;
}

EACH(set_up, tear_down);

static struct ary_inbound_message *make(uint64_t seq, uint64_t count, uint64_t committed)
{
	struct ary_inbound_message *inbound = ARY_NEW(struct ary_inbound_message);
	const uint64_t term = TERM;

	inbound->message = (struct ary_raft_message){.kind = ARY_RAFT_APPEND_ENTRIES,
						     .peer_id = LEADER,
						     .term = TERM,
						     .seq = seq,
						     .seq_term = TERM,
						     .count = count,
						     .committed = committed};
	for (uint64_t i = 1; i <= count; i++) {
		assert_true(ary_buf_printf(&inbound->lines, "%u\n", (unsigned)(seq + i)));
		assert_true(ary_buf_append(&inbound->terms,
					   (struct ary_bytes){(const uint8_t *)&term, 8}));
	}
	return inbound;
}

static void put(struct ary_inbound_message *inbound)
{
	assert_true(ary_inbox_put(&inbox, inbound));
}

/* The next message has these records, and says this. */
static void expect(uint64_t seq, const char *lines, uint64_t committed)
{
	struct ary_inbound_message *inbound = ary_inbox_take(&inbox);

	assert_non_null(inbound);
	assert_int_equal(inbound->message.seq, seq);
	assert_int_equal(inbound->message.committed, committed);
	assert_int_equal(inbound->lines.size, strlen(lines));
	assert_memory_equal(inbound->lines.data != NULL ? (const char *)inbound->lines.data : "",
			    lines, strlen(lines));
	assert_int_equal(inbound->terms.size, 8 * inbound->message.count);
	ary_inbox_finish(&inbox, inbound);
}

TEST(consecutive_appends_are_merged)
{
	put(make(4, 2, 3));
	put(make(6, 1, 6));
	put(make(7, 0, 7)); /* a sign that the leader is there */
	put(make(7, 2, 7));
	expect(4, "5\n6\n7\n8\n9\n", 7);
	assert_null(ary_inbox_take(&inbox));
}

TEST(appends_with_a_gap_or_overlap_are_not_merged)
{
	put(make(4, 1, 3));
	put(make(6, 1, 3));
	put(make(6, 1, 3)); /* again */
	expect(4, "5\n", 3);
	expect(6, "7\n", 3);
	expect(6, "7\n", 3);
}

TEST(votes_new_terms_and_membership_changes_are_not_merged_or_reordered)
{
	struct ary_inbound_message *vote = make(9, 0, 0);
	struct ary_inbound_message *next_term = make(6, 1, 3);
	struct ary_inbound_message *members = make(7, 1, 3);

	vote->message.kind = ARY_RAFT_REQUEST_VOTE;
	next_term->message.term++;
	members->message.term++;
	members->members = ARY_NEW(struct ary_members);
	members->message.members = members->members;
	put(make(4, 1, 3));
	put(vote);
	put(make(5, 1, 3));
	put(next_term);
	put(members);
	expect(4, "5\n", 3);
	expect(9, "", 0);
	expect(5, "6\n", 3);
	expect(6, "7\n", 3);
	expect(7, "8\n", 3);
}

/* A Jump has one line, but its `count` is the distance in seqs. */
TEST(append_that_skips_revisions_is_not_merged_with_its_neighbours)
{
	const uint64_t seq = 5 + ARY_SEQ_JUMP_MIN;
	struct ary_inbound_message *jump = make(5, 1, 3);

	jump->message.count = seq - 5;
	put(make(4, 1, 3));
	put(jump);
	put(make(seq, 1, 3));
	expect(4, "5\n", 3);
	jump = ary_inbox_take(&inbox);
	assert_int_equal(jump->message.seq, 5);
	assert_int_equal(jump->message.count, seq - 5);
	assert_int_equal(jump->terms.size, 8);
	ary_inbox_finish(&inbox, jump);
	expect(seq, "2147483654\n", 3);
}

/* A node makes a commit hint when it learns the commit index in another way than by
 * AppendEntries. */
TEST(commit_index_update_between_two_appends_is_merged_without_losing_entries)
{
	struct ary_inbound_message *hint = make(20, 0, 20);

	hint->is_commit_hint = true;
	put(make(4, 1, 3));
	put(hint);
	put(make(5, 1, 3));
	expect(4, "5\n6\n", 20);
}

TEST(merged_appends_have_a_size_limit)
{
	for (uint64_t seq = 1; seq <= 2; seq++) {
		struct ary_inbound_message *inbound = make(seq, 1, 0);

		assert_true(ary_buf_reserve(&inbound->lines, LARGE_BYTES));
		memset(inbound->lines.data, 'x', LARGE_BYTES);
		inbound->lines.size = LARGE_BYTES;
		put(inbound);
	}
	for (uint64_t seq = 1; seq <= 2; seq++) {
		struct ary_inbound_message *inbound = ary_inbox_take(&inbox);

		assert_int_equal(inbound->message.seq, seq);
		assert_int_equal(inbound->lines.size, LARGE_BYTES);
		ary_inbox_finish(&inbox, inbound);
	}
}

TEST(message_that_is_put_back_is_taken_next)
{
	put(make(4, 1, 3));
	ary_inbox_put_back(&inbox, ary_inbox_take(&inbox));
	put(make(9, 1, 3));
	expect(4, "5\n", 3);
	expect(9, "10\n", 3);
	assert_null(ary_inbox_take(&inbox));
}

/* Sets the lowest cap. Returns the room for entries. */
static uint64_t limit_memory(void)
{
	ary_memory_set_limit(64 << 20, 0);
	(void)ary_memory_set_index_bytes(64 << 20);
	return ary_memory_cap(ARY_MEMORY_PEERS) / 2;
}

TEST(entries_over_the_memory_cap_are_admitted_only_to_an_empty_inbox)
{
	put(make(4, 1, 3));
	assert_true(ary_inbox_wait_for_room(&inbox, LARGE_BYTES, 1));
	uint64_t left = limit_memory() - strlen("5\n");
	struct ary_inbound_message *taken = ary_inbox_take(&inbox);
	assert_true(ary_inbox_wait_for_room(&inbox, left, 1));
	assert_false(ary_inbox_wait_for_room(&inbox, left + 1, 1));
	ary_inbox_finish(&inbox, taken);
	assert_true(ary_inbox_wait_for_room(&inbox, LARGE_BYTES, 1));
}

static void finish_first(void *context)
{
	(void)context;
	ary_inbox_finish(&inbox, ary_inbox_take(&inbox));
}

TEST(receiver_blocks_on_a_full_inbox_but_fails_at_once_after_a_timeout)
{
	enum { HOUR_MS = 3600000 };
	struct ary_thread thread = {0};

	(void)limit_memory();
	put(make(4, 1, 3));
	assert_false(ary_inbox_wait_for_room(&inbox, LARGE_BYTES, 1));
	assert_false(ary_inbox_wait_for_room(&inbox, LARGE_BYTES, HOUR_MS));
	finish_first(NULL);
	put(make(5, 1, 3));
	assert_int_equal(ary_thread_start(&thread, "commit", finish_first, NULL, NULL), ARY_OK);
	assert_true(ary_inbox_wait_for_room(&inbox, LARGE_BYTES, HOUR_MS));
	ary_thread_join(&thread);
}

TEST(pings_between_appends_are_merged_into_them_with_their_flags)
{
	struct ary_inbound_message *pings[] = {make(3, 0, 3), make(3, 0, 3)};

	pings[0]->message.is_ping = pings[0]->message.holds_writes = true;
	pings[1]->message.is_ping = pings[1]->message.sends_entries = true;
	pings[0]->message.time_ms = 9;
	pings[1]->message.time_ms = 8;
	for (uint64_t i = 0; i < 2; i++) {
		put(pings[i]);
		put(make(4 + i, 1, 3));
	}
	struct ary_inbound_message *all = ary_inbox_take(&inbox);
	assert_int_equal(all->message.count, 2);
	assert_int_equal(all->message.time_ms, 8);
	assert_true(all->message.holds_writes && all->message.sends_entries);
	assert_false(all->message.is_ping);
	ary_inbox_finish(&inbox, all);
}

TEST(heartbeat_is_not_merged_with_a_locally_generated_commit_index_update)
{
	struct ary_inbound_message *hint = make(9, 0, 9);

	hint->is_commit_hint = true;
	put(make(3, 0, 3));
	put(hint);
	put(make(4, 0, 4));
	expect(3, "", 3);
	expect(9, "", 9);
	expect(4, "", 4);
}

TEST(inbox_refuses_heartbeats_beyond_its_memory_cap)
{
	uint64_t room = limit_memory();
	struct ary_inbound_message *last = make(4, 0, 3);

	for (uint64_t bytes = 0; bytes < room; bytes += sizeof(*last))
		put(make(4, 0, 3));
	assert_false(ary_inbox_put(&inbox, last));
	expect(4, "", 3);
	put(last);
}
