/* SPDX-License-Identifier: MIT */
/* Promise: several nodes replicate one store. Followers get the leader's writes, uncommitted
 * entries are invisible, and entries that a new leader lacks are truncated. */
/* Tier: tsan */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/cluster/node.h"
#include "lib/store/files.h"
#include "lib/store/large.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "store/core/upload.h"
#include "store/raftlog/raft_log.h"
#include "store/timeline/timeline.h"

static struct node leader;
static struct node other;

static int setup(void **state)
{
	(void)state;
	node_begin(&leader);
	node_begin(&other);
	leader.may_jump = other.may_jump = true;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&leader);
	node_end(&other);
	return 0;
}

EACH(setup, teardown);

/* Founds a cluster: `leader` is the leader, with some keys from before, and `other` has a copy. */
static void found(void)
{
	store_test_open(&leader.test);
	store_test_fill(&leader.test, 10);
	store_test_close(&leader.test);
	node_open(&leader);
	store_test_close(&leader.test);
	node_copy(&leader, &other);
	node_open(&leader);
	node_open(&other);
	node_become_leader(&leader, 2);
}

static void expect_same(void)
{
	struct ary_buf ours = store_portrait(leader.test.store);
	struct ary_buf theirs = store_portrait(other.test.store);

	/* The last line has the statistics of the segments. They differ, as each node writes its
	 * own Marks. */
	*strrchr((char *)ours.data, '\n') = '\0';
	*strrchr((char *)theirs.data, '\n') = '\0';
	assert_string_equal((char *)ours.data, (char *)theirs.data);
	ary_buf_release(&ours);
	ary_buf_release(&theirs);
}

TEST(bootstrap_replicates_the_existing_keys)
{
	struct ary_replicated_log log;

	found();
	store_test_expect_filled(&leader.test, 10);
	store_test_expect_filled(&other.test, 10);
	node_describe(&other, &log);
	assert_int_equal(log.members->count, 2);
	assert_string_equal(log.members->all[1].address, "b:1");
	assert_int_equal(log.committed, log.last);
}

TEST(follower_shows_only_committed_entries)
{
	found();
	uint64_t seq = store_test_set(&leader.test, "new", "1");
	store_test_remove(&leader.test, "k3");
	node_deliver(&leader, &other);
	store_test_expect(&other.test, "new", NULL);
	node_commit(&other, seq);
	store_test_expect(&other.test, "new", "1");
	store_test_expect(&other.test, "k3", "k3");
	node_commit(&other, seq + 1);
	store_test_expect(&other.test, "k3", NULL);
	expect_same();
	node_reopen(&other);
	node_commit(&other, seq + 1);
	expect_same();
}

TEST(restart_hides_uncommitted_entries)
{
	struct ary_replicated_log log;
	struct ary_stats stats;

	found();
	uint64_t first = store_test_set(&leader.test, "a", "1");
	node_deliver(&leader, &other);
	node_commit(&other, first);
	uint64_t second = store_test_set(&leader.test, "a", "2");
	store_test_set(&leader.test, "b", "2");
	node_deliver(&leader, &other);
	node_reopen(&other);
	store_test_expect(&other.test, "a", "1");
	store_test_expect(&other.test, "b", NULL);
	ary_store_stats(other.test.store, &stats);
	assert_int_equal(stats.recovered_uncommitted, 2);
	node_describe(&other, &log);
	assert_int_equal(log.committed, first);
	assert_int_equal(log.last, second + 1);
	node_cut(&other, second);
	node_reopen(&other);
	node_describe(&other, &log);
	assert_int_equal(log.last, first);
	node_become_leader(&other, 3);
	assert_int_equal(store_test_set(&other.test, "b", "3"), second + 1);
	node_reopen(&other);
	node_commit(&other, second + 1);
	store_test_expect(&other.test, "a", "1");
	store_test_expect(&other.test, "b", "3");
}

TEST(truncating_a_committed_entry_fails_and_makes_the_follower_read_only)
{
	found();
	uint64_t seq = store_test_set(&leader.test, "a", "1");
	node_deliver(&leader, &other);
	node_commit(&other, seq);
	assert_int_equal(node_try_cut(&other, seq), ARY_CORRUPT);
	assert_non_null(strstr(other.error.text, "committed"));
	assert_true(store_test_stats(&other.test).read_only);
	store_test_expect(&other.test, "a", "1");
}

TEST(deposed_leader_applies_its_entries_once_committed)
{
	found();
	leader.loses = true;
	assert_int_equal(store_test_write(&leader.test, "x", "1"), ARY_UNCERTAIN);
	store_test_expect(&leader.test, "x", NULL);
	node_become_follower(&leader);
	assert_int_equal(store_test_write(&leader.test, "y", "1"), ARY_NOT_LEADER);
	node_commit(&leader, UINT64_MAX);
	store_test_expect(&leader.test, "x", "1");
	node_deliver(&leader, &other);
	node_commit(&other, UINT64_MAX);
	expect_same();
}

TEST(nodes_stay_equal_while_compacting_independently)
{
	char value[200];

	leader.test.options.rotate_bytes = 4096;
	other.test.options.rotate_bytes = 3000;
	found();
	memset(value, 'v', sizeof(value) - 1);
	value[sizeof(value) - 1] = '\0';
	for (int i = 0; i < 200; i++) {
		char key[16];

		snprintf(key, sizeof(key), "k%d", i % 20);
		uint64_t seq = store_test_set(&leader.test, key, value);
		node_deliver(&leader, &other);
		node_commit(&other, seq);
		if (i % 50 == 49)
			assert_int_equal(store_test_compact_full(&leader.test).status, ARY_OK);
		if (i % 70 == 69)
			assert_int_equal(store_test_compact_full(&other.test).status, ARY_OK);
	}
	expect_same();
	node_reopen(&other);
	expect_same();
	store_test_compact_full(&other.test);
	node_reopen(&other);
	expect_same();
	node_reopen(&leader);
	expect_same();
	store_test_close(&leader.test);
	struct ary_verify_report report;
	assert_int_equal(store_test_verify(&leader.test, &report, NULL), ARY_OK);
}

/* The quorum is lost. The node that is left founds a new cluster with all that it has. */
TEST(surviving_node_bootstraps_a_new_cluster_with_all_its_entries)
{
	struct ary_replicated_log log;

	found();
	store_test_set(&leader.test, "committed", "1");
	node_deliver(&leader, &other);
	node_commit(&other, UINT64_MAX);
	store_test_set(&leader.test, "open", "1");
	node_deliver(&leader, &other);
	store_test_close(&other.test);
	other.has_joined = false;
	other.members.count = 1;
	node_open(&other);
	store_test_expect(&other.test, "committed", "1");
	store_test_expect(&other.test, "open", "1");
	node_describe(&other, &log);
	assert_int_equal(log.members->count, 1);
	assert_int_equal(log.committed, log.last);
	/* A copy of this node must know the timeline of the bootstrap too. */
	uint64_t timeline = ary_timeline_of(other.test.store, log.last);
	node_reopen(&other);
	assert_int_equal(ary_timeline_of(other.test.store, log.last), timeline);
	node_become_leader(&other, 5);
	store_test_set(&other.test, "new", "1");
	node_reopen(&other);
	node_commit(&other, UINT64_MAX);
	store_test_expect(&other.test, "new", "1");
	store_test_expect(&other.test, "open", "1");
}

TEST(follower_rotates_segments_under_continuous_appends)
{
	struct ary_stats stats;

	other.test.options.rotate_bytes = 3000;
	found();
	for (int i = 0; i < 100; i++) {
		store_test_set(&leader.test, "key", "value");
		node_deliver(&leader, &other);
	}
	ary_store_stats(other.test.store, &stats);
	assert_in_range(stats.logs, 3, 30);
	node_commit(&other, UINT64_MAX);
	expect_same();
}

/* Sends the first part of a value that has all its bytes in it. */
static struct ary_upload *upload_part(struct ary_bytes bytes)
{
	struct ary_write write = {.op = ARY_WRITE_PART, .value = bytes};

	assert_int_equal(ary_upload_begin(leader.test.store, &write.upload, NULL), ARY_OK);
	assert_int_equal(ary_store_write(leader.test.store, &write), ARY_OK);
	return write.upload;
}

TEST(follower_time_follows_a_leader_clock_that_is_set_back)
{
	const uint64_t now_ms = ary_wall_ms(other.test.options.env);

	found();
	ary_raft_log_become_follower(other.test.store, now_ms + 3600000);
	/* This message was sent before. */
	ary_raft_log_become_follower(other.test.store, now_ms + 3599000);
	assert_int_equal(ary_raft_log_now_ms(other.test.store), now_ms + 3600000);
	ary_raft_log_become_follower(other.test.store, now_ms);
	store_test_set_until(&leader.test, "ends", now_ms + 1800000);
	node_deliver(&leader, &other);
	node_commit(&other, UINT64_MAX);
	store_test_expect(&other.test, "ends", "ends");
	node_become_leader(&other, 3);
	store_test_set(&other.test, "new", "1");
	store_test_expect(&other.test, "ends", "ends");
}

TEST(new_term_aborts_open_uploads)
{
	found();
	struct ary_upload *upload = upload_part(ary_bytes_of("all of it"));
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("large"),
				  .upload = upload};
	/* The other nodes have dropped the part. */
	node_become_leader(&leader, 3);
	assert_int_equal(ary_store_write(leader.test.store, &write), ARY_BUSY);
	ary_upload_close(upload);
	node_reopen(&leader);
	store_test_expect(&leader.test, "large", NULL);
}

TEST(follower_reports_corrupt_if_a_second_key_claims_an_already_completed_upload)
{
	struct ary_buf line = {0};

	found();
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("large"),
				  .upload = upload_part(ary_bytes_of("all"))};
	unsigned long long upload = leader.sent_last;
	assert_int_equal(ary_store_write(leader.test.store, &write), ARY_OK);
	ary_upload_close(write.upload);
	node_deliver(&leader, &other);
	lines_sealf(&line,
		    "{\"seq\":%llu,\"time\":1,\"cmd\":\"Set\",\"key\":\"twin\",\"parts\":"
		    "{\"upload\":%llu,\"count\":1,\"part_bytes\":3,\"size\":3}",
		    (unsigned long long)write.seq + 1, upload);
	assert_int_equal(node_try_append(&other, ary_buf_view(&line), write.seq + 1), ARY_OK);
	ary_buf_release(&line);
	node_commit(&other, write.seq);
	assert_int_equal(node_try_commit(&other, write.seq + 1), ARY_CORRUPT);
	assert_non_null(strstr(other.error.text, "cannot be applied"));
	store_test_expect(&other.test, "twin", NULL);
}

TEST(upload_with_a_timed_out_part_is_dropped)
{
	static const char drop[] = "\"cmd\":\"Drop\"";

	leader.test.options.part_bytes = 5;
	found();
	struct ary_upload *upload = upload_part(ary_bytes_of("first"));
	struct ary_write write = {.op = ARY_WRITE_PART,
				  .value = ary_bytes_of("next"),
				  .upload = upload,
				  .part = 1};
	leader.loses = true;
	assert_int_equal(ary_store_write(leader.test.store, &write), ARY_UNCERTAIN);
	ary_upload_close(upload);
	/* The node stays the leader all the time. */
	leader.loses = false;
	node_commit(&leader, UINT64_MAX);
	store_test_set(&leader.test, "a", "1");
	store_test_set(&leader.test, "b", "1");
	assert_non_null(memmem(leader.sent.data, leader.sent.size, drop, sizeof(drop) - 1));
	node_deliver(&leader, &other);
	node_commit(&other, UINT64_MAX);
	expect_same();
}

TEST(upload_refuses_writes_after_an_unknown_outcome)
{
	leader.test.options.part_bytes = 5;
	found();
	struct ary_upload *upload = upload_part(ary_bytes_of("first"));
	struct ary_write write = {.op = ARY_WRITE_PART,
				  .value = ary_bytes_of("next"),
				  .upload = upload,
				  .part = 1};
	leader.loses = true;
	assert_int_equal(ary_store_write(leader.test.store, &write), ARY_UNCERTAIN);
	leader.loses = false;
	node_commit(&leader, UINT64_MAX);
	/* A peer that forwards the part again would put it into the log twice. */
	assert_int_equal(ary_store_write(leader.test.store, &write), ARY_BUSY);
	assert_int_equal(large_name(leader.test.store, upload, "large"), ARY_BUSY);
	ary_upload_close(upload);
	node_reopen(&leader);
}

TEST(record_that_aborts_an_upload_is_retried_after_enospc_and_replicated)
{
	static const char drop[] = "\"cmd\":\"Drop\"";

	found();
	struct ary_upload *upload = upload_part(ary_bytes_of("first"));
	fault_env_fail(leader.test.faults,
		       (struct fault){.kind = FAULT_FILE_WRITE, .nth = 1, .os_errno = ENOSPC});
	ary_upload_close(upload);
	/* The group with the Drop fails, be it this one or an earlier one. */
	(void)store_test_write(&leader.test, "a", "1");
	store_test_set(&leader.test, "b", "1");
	assert_non_null(memmem(leader.sent.data, leader.sent.size, drop, sizeof(drop) - 1));
	node_deliver(&leader, &other);
	node_commit(&other, UINT64_MAX);
	expect_same();
}

TEST(uncommitted_large_value_survives_step_down_and_compaction)
{
	struct ary_value value;
	struct ary_bytes bytes;

	found();
	struct ary_upload *upload = upload_part(ary_bytes_of("all of it"));
	struct ary_write write = {.op = ARY_WRITE_SET,
				  .key = ary_bytes_of("large"),
				  .upload = upload};
	leader.loses = true;
	assert_int_equal(ary_store_write(leader.test.store, &write), ARY_UNCERTAIN);
	ary_upload_close(upload);
	node_become_follower(&leader);
	store_test_compact_full(&leader.test);
	node_commit(&leader, UINT64_MAX);
	assert_int_equal(ary_store_get(leader.test.store, write.key, &value, NULL), ARY_OK);
	assert_int_equal(ary_value_read(&value, 0, &bytes, NULL), ARY_OK);
	assert_true(ary_bytes_equal(bytes, ary_bytes_of("all of it")));
	ary_value_release(&value);
}

TEST(node_compacted_before_its_first_election_restarts_and_accepts_writes)
{
	store_test_open(&leader.test);
	store_test_fill(&leader.test, 10);
	store_test_close(&leader.test);
	node_open(&leader);
	assert_int_equal(store_test_compact_full(&leader.test).status, ARY_OK);
	node_reopen(&leader);
	node_become_leader(&leader, 2);
	store_test_set(&leader.test, "k1", "new");
	node_reopen(&leader);
	node_commit(&leader, UINT64_MAX);
	store_test_expect(&leader.test, "k1", "new");
}

enum { SOURCE_SEQ = 1000000 };

/* Returns how many of the records that the leader has sent are a Jump. */
static size_t count_jumps(void)
{
	static const char jump[] = "\"cmd\":\"Jump\"";
	size_t count = 0;

	for (size_t at = 0; at + sizeof(jump) <= leader.sent.size; at++)
		count += memcmp(leader.sent.data + at, jump, sizeof(jump) - 1) == 0;
	return count;
}

TEST(restore_replicates_exactly_one_entry_that_skips_beyond_the_revisions_of_the_backup)
{
	found();
	assert_int_equal(node_try_restore(&leader, "a", SOURCE_SEQ), ARY_OK);
	assert_int_equal(node_try_restore(&leader, "b", SOURCE_SEQ + 1), ARY_OK);
	assert_int_equal(count_jumps(), 1);
	uint64_t seq = store_test_seq(&leader.test, "a");
	assert_true(seq > SOURCE_SEQ + ARY_SEQ_JUMP_MIN);
	node_deliver(&leader, &other);
	node_commit(&other, seq + 1);
	expect_same();
	node_reopen(&other);
	node_commit(&other, seq + 1);
	expect_same();
	assert_int_equal(store_test_compact_full(&other.test).status, ARY_OK);
	node_reopen(&other);
	assert_int_equal(store_test_seq(&other.test, "a"), seq);
	node_become_leader(&other, 3);
	assert_int_equal(store_test_set(&other.test, "c", "1"), seq + 3);
}

TEST(restore_of_a_future_revision_is_refused_if_a_member_is_too_old_to_skip_revisions)
{
	found();
	leader.may_jump = false;
	assert_int_equal(node_try_restore(&leader, "a", leader.sent_last + 1), ARY_CONFLICT);
	assert_int_equal(node_try_restore(&leader, "a", leader.sent_last), ARY_OK);
	assert_int_equal(count_jumps(), 0);
}

/* Leaves an uncommitted Jump on both nodes, and returns its seq. */
static uint64_t lose_lead_in_jump(void)
{
	found();
	leader.loses = true;
	assert_int_equal(node_try_restore(&leader, "a", SOURCE_SEQ), ARY_NOT_LEADER);
	leader.loses = false;
	assert_int_equal(count_jumps(), 1);
	node_become_follower(&leader);
	node_deliver(&leader, &other);
	return leader.sent_last;
}

TEST(restore_retried_on_a_new_leader_does_not_skip_revisions_a_second_time)
{
	uint64_t jump = lose_lead_in_jump();

	node_become_leader(&other, 3);
	store_test_expect(&other.test, "a", NULL);
	assert_int_equal(node_try_restore(&other, "a", SOURCE_SEQ), ARY_OK);
	assert_int_equal(store_test_seq(&other.test, "a"), jump + 2);
	node_deliver(&other, &leader);
	node_commit(&leader, jump + 2);
	expect_same();
}

TEST(truncating_an_uncommitted_entry_that_skips_revisions_resumes_at_the_old_revision)
{
	struct ary_replicated_log log;

	(void)lose_lead_in_jump();
	node_describe(&leader, &log);
	uint64_t prev = log.committed;
	assert_int_equal(ary_replicator_log_term(&log, prev + 1), 0);
	node_cut(&leader, prev + 1);
	node_describe(&leader, &log);
	assert_int_equal(log.last, prev);
	assert_int_equal(log.terms[log.term_count - 1].term, 2);
	node_become_leader(&leader, 3);
	assert_int_equal(store_test_set(&leader.test, "b", "1"), prev + 2);
	node_reopen(&leader);
	node_describe(&leader, &log);
	assert_int_equal(log.last, prev + 2);
	assert_int_equal(ary_replicator_log_term(&log, prev + 1), 3);
}

/* Expects that the leader knows the terms from FIRST on, and only a few before its base. */
static void expect_few_terms(uint64_t first)
{
	struct ary_replicated_log log;

	node_describe(&leader, &log);
	assert_in_range(log.term_count, 1, 10);
	assert_int_equal(log.terms[0].first, first);
	assert_int_not_equal(log.terms[0].term, 0);
	assert_int_equal(node_try_read(&leader, first - 1), ARY_NOT_FOUND);
	assert_int_equal(node_try_read(&leader, log.base), ARY_OK);
}

TEST(term_table_is_trimmed_after_a_merge)
{
	uint64_t term = 2;

	found();
	for (int terms = 20; terms < 23; terms++) {
		uint64_t begin = store_test_set(&leader.test, "k1", "new");

		for (int i = 0; i < terms; i++) {
			uint64_t seq = store_test_set(&leader.test, "k1", "new");

			node_become_leader(&leader, ++term);
			if (i % 2 == 0)
				assert_int_equal(node_try_restore(&leader, "a", seq + 9), ARY_OK);
		}
		assert_true(node_trim_terms(&leader) <= begin);
		assert_int_equal(node_try_read(&leader, begin), ARY_OK);
		assert_int_equal(store_test_compact_full(&leader.test).status, ARY_OK);
		expect_few_terms(node_trim_terms(&leader));
	}
	node_reopen(&leader);
	expect_few_terms(node_trim_terms(&leader));
}

TEST(segment_rotation_with_uncommitted_entries_trims_no_entry_from_the_raft_log)
{
	struct ary_replicated_log before;
	struct ary_replicated_log log;

	other.test.options.rotate_bytes = 1000;
	found();
	for (int i = 0; i < 30; i++) {
		uint64_t seq = store_test_set(&leader.test, "k", "v");

		node_deliver(&leader, &other);
		node_describe(&other, i == 0 ? &before : &log);
		assert_true(i == 0 || log.base == before.base);
		node_commit(&other, seq);
	}
	assert_true(store_count(other.test.path) > 3);
}

TEST(cluster_directory_opens_only_for_reading_without_raft)
{
	struct ary_error err;

	found();
	store_test_close(&leader.test);
	leader.test.options.replicator = NULL;
	assert_int_equal(store_test_try_open(&leader.test, &err), ARY_READ_ONLY);
	assert_non_null(strstr(err.text, "belongs to a cluster"));
	leader.test.options.no_expiry_writes = true;
	store_test_open(&leader.test);
	store_test_expect_filled(&leader.test, 10);
	assert_int_equal(store_test_write(&leader.test, "x", "1"), ARY_READ_ONLY);
}

/* A node would retry NO_MEMORY for ever. */
TEST(becoming_leader_with_an_out_of_range_term_reports_corrupt)
{
	found();
	assert_int_equal(node_try_become_leader(&other, ARY_SEQ_MAX + 1), ARY_CORRUPT);
	node_deliver(&leader, &other);
	node_become_leader(&other, ARY_SEQ_MAX);
}
