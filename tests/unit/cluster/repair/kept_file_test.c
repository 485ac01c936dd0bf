/* SPDX-License-Identifier: MIT */
/* Promise: a node whose segments are damaged keeps the records that the copy of another node's
 * segments may lack. It appends them to the copy only if they belong there. */
/* Tier: asan */
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "cluster/repair/kept_file.h"
#include "lib/store/files.h"
#include "lib/store/lines.h"
#include "lib/test.h"
#include "lib/tmpdir.h"

GROUP(test_print_errors_only, NULL);

enum { TRIES_MAX = 100, LINES_MAX = 10 };

/* Lines without their trailers. */
#define SET(seq) "{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Set\",\"key\":\"k\",\"value\":\"v\""
#define BATCH(seq, last) \
	"{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Rm\",\"key\":\"k\",\"batch\":" #last
#define TERM(seq, term) "{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Term\",\"term\":" #term
#define JUMP(seq, prev) "{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Jump\",\"prev\":" #prev
#define MARK(seq, committed) \
	"{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Mark\",\"committed\":" #committed
#define SEAL(seq, lines) "{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Seal\",\"lines\":" #lines
#define BASE(seq, cleaned) \
	"{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Base\",\"version\":2,\"log\":0,\"base\":0," \
	"\"cleaned\":" #cleaned
#define LOG(seq, log, term) \
	"{\"seq\":" #seq ",\"time\":1,\"cmd\":\"Log\",\"version\":2,\"log\":" #log \
	",\"durability\":\"always\",\"term\":" #term

static struct tmpdir tmpdir;
static char path[TMPDIR_PATH_BYTES];
static struct ary_dir *root;
static struct ary_dir *logs;

static int setup(void **state)
{
	char logs_path[TMPDIR_PATH_BYTES];

	(void)state;
	tmpdir_create(&tmpdir);
	tmpdir_join(&tmpdir, "store", path);
	assert_int_equal(ary_dir_open(ary_env_posix(), path, true, &root, NULL), ARY_OK);
	tmpdir_join(&tmpdir, "store/logs", logs_path);
	assert_int_equal(ary_dir_open(ary_env_posix(), logs_path, true, &logs, NULL), ARY_OK);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	ary_dir_close(logs);
	ary_dir_close(root);
	tmpdir_remove(&tmpdir);
	return 0;
}

EACH(setup, teardown);

/* Makes the segment NAME of BODIES, which end with NULL. */
static void put_log(const char *name, const char *const bodies[LINES_MAX])
{
	struct ary_buf lines = {0};

	for (size_t i = 0; i < LINES_MAX && bodies[i] != NULL; i++)
		lines_seal(&lines, ary_bytes_of(bodies[i]));
	file_write(path, name, ary_buf_view(&lines));
	ary_buf_release(&lines);
}

#define PUT_LOG(name, ...) put_log(name, (const char *const[LINES_MAX]){__VA_ARGS__})

static void assert_log(const char *name, const char *const bodies[LINES_MAX])
{
	struct ary_buf expected = {0};
	struct ary_buf found = file_read(path, name);

	for (size_t i = 0; i < LINES_MAX && bodies[i] != NULL; i++)
		lines_seal(&expected, ary_bytes_of(bodies[i]));
	assert_int_equal(found.size, expected.size);
	assert_memory_equal(found.data, expected.data, expected.size);
	ary_buf_release(&expected);
	ary_buf_release(&found);
}

#define ASSERT_LOG(name, ...) assert_log(name, (const char *const[LINES_MAX]){__VA_ARGS__})

/* Keeps what a copy up to seq HEAD may lack. Returns the seq of the first record in KEPT. */
static uint64_t keep(uint64_t head)
{
	struct ary_surviving_tail surviving_tail;
	struct ary_surviving_tail kept;
	uint64_t first;

	assert_int_equal(ary_surviving_tail_find(root, logs, &surviving_tail, NULL), ARY_OK);
	assert_true(surviving_tail.is_complete);
	assert_int_equal(ary_surviving_tail_keep(root, logs, &surviving_tail, head, &first, NULL),
			 ARY_OK);
	assert_int_equal(ary_kept_file_find(root, &kept, NULL), ARY_OK);
	assert_int_equal(kept.first, first);
	assert_int_equal(kept.last, surviving_tail.last);
	return first;
}

/* Makes the log of a node that knows that seq 3 is committed, and has acknowledged two more
 * records. */
static void put_node(void)
{
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), MARK(3, 3), SET(4), SET(5));
}

TEST(repair_restores_saved_entries_into_a_new_segment_if_the_last_one_is_sealed)
{
	put_node();
	assert_int_equal(keep(3), 4);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SEAL(3, 3));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("1.log", LOG(3, 1, 2), SET(4), SET(5));
}

/* The first node of a cluster may merge its segments before there has been a leader. */
TEST(repair_restores_saved_entries_of_the_first_term_although_no_record_names_that_term)
{
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), MARK(2, 2), SET(3));
	assert_int_equal(keep(2), 3);
	PUT_LOG("0.log", BASE(1, 2), SET(2), SEAL(2, 2));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("1.log", LOG(2, 1, 1), SET(3));
}

TEST(repair_appends_no_saved_entry_to_a_snapshot_that_already_has_them_all)
{
	put_node();
	/* Records that are not known to be committed are kept, because they show who was the
	 * leader. */
	assert_int_equal(keep(6), 4);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4), SET(5), SET(6));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4), SET(5), SET(6), MARK(6, 6));
}

TEST(repair_refuses_a_snapshot_that_ends_before_the_saved_local_entries_begin)
{
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4), SET(5), MARK(5, 5));
	assert_int_equal(keep(9), 5);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_CONFLICT);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4), MARK(4, 4), SET(5));
}

/* A compaction has dropped seq 5. */
TEST(repair_refuses_a_snapshot_that_lacks_the_last_local_entry_if_that_was_compacted)
{
	const struct ary_surviving_tail surviving_tail = {.first = 5, .last = 5, .committed = 5};
	struct ary_surviving_tail kept;
	uint64_t first;

	PUT_LOG("0.log", BASE(1, 5), SET(2), SEAL(5, 2));
	/* A copy that lacks it would need it. */
	assert_int_equal(ary_surviving_tail_keep(root, logs, &surviving_tail, 4, &first, NULL),
			 ARY_IO);
	assert_int_equal(ary_surviving_tail_keep(root, logs, &surviving_tail, 5, &first, NULL),
			 ARY_OK);
	assert_int_equal(first, 6);
	assert_int_equal(ary_kept_file_find(root, &kept, NULL), ARY_OK);
	assert_int_equal(kept.first, 6);
	assert_int_equal(kept.last, 5);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_CONFLICT);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4), SET(5));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), SET(4), SET(5), MARK(5, 5));
}

/* Another node has been the leader since, and did not have seq 4. After that leader's records, seq
 * 5 would seem to be of its term. */
TEST(repair_drops_saved_entries_that_a_later_leader_has_overwritten)
{
	put_node();
	assert_int_equal(keep(4), 4);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), TERM(4, 3));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), TERM(4, 3), MARK(4, 4));
}

TEST(repair_does_not_save_the_entries_of_an_unfinished_transaction)
{
	struct ary_surviving_tail surviving_tail;

	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), MARK(2, 2), BATCH(3, 4), BATCH(4, 4), BATCH(5, 6));
	assert_int_equal(ary_surviving_tail_find(root, logs, &surviving_tail, NULL), ARY_OK);
	assert_true(surviving_tail.is_complete);
	assert_int_equal(surviving_tail.last, 4);
	assert_int_equal(keep(2), 3);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), MARK(2, 2), BATCH(3, 4), BATCH(4, 4));
}

/* In segments from before the cluster, lines without data have seqs of their own. */
TEST(repair_restores_saved_entries_in_a_store_that_predates_the_cluster)
{
	PUT_LOG("0.log",
		"{\"seq\":1,\"time\":1,\"cmd\":\"Log\",\"version\":1,\"log\":0,"
		"\"durability\":\"always\"",
		SET(2), SEAL(3, 2));
	PUT_LOG("1.log", LOG(3, 1, 1), SET(4), MARK(4, 4), SET(5));
	assert_int_equal(keep(4), 5);
	PUT_LOG("1.log", LOG(3, 1, 1), SET(4));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("1.log", LOG(3, 1, 1), SET(4), MARK(4, 4), SET(5));
}

/* Nobody can tell whether seq 5 follows what the others have now. */
TEST(repair_detects_a_lost_entry_after_the_commit_index)
{
	struct ary_surviving_tail surviving_tail;

	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), MARK(3, 3), SET(5));
	assert_int_equal(ary_surviving_tail_find(root, logs, &surviving_tail, NULL), ARY_OK);
	assert_false(surviving_tail.is_complete);
}

/* As put_node, but the uncommitted records begin with a Jump. */
static void put_node_with_jump(void)
{
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), MARK(3, 3), JUMP(5000000000, 3),
		SET(5000000001));
}

TEST(repair_appends_a_saved_entry_that_skips_revisions_to_the_snapshot)
{
	put_node_with_jump();
	assert_int_equal(keep(3), 4);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_CONFLICT);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), MARK(3, 3), JUMP(5000000000, 3),
		   SET(5000000001));
}

TEST(repair_does_not_duplicate_an_entry_that_skips_revisions_if_the_snapshot_has_it)
{
	put_node_with_jump();
	assert_int_equal(keep(5000000000), 4);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), JUMP(5000000000, 3));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), JUMP(5000000000, 3),
		   MARK(5000000000, 5000000000), SET(5000000001));
}

/* The next leader lacked the Jump, and has used a seq of its gap. */
TEST(repair_drops_a_saved_entry_that_skips_revisions_if_a_later_leader_overwrote_it)
{
	put_node_with_jump();
	assert_int_equal(keep(4), 4);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), TERM(4, 3));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), TERM(4, 3), MARK(4, 4));
}

/* The next leader has jumped to the same seq. */
TEST(repair_drops_saved_entries_if_a_later_leader_skipped_to_the_same_revision)
{
	put_node_with_jump();
	assert_int_equal(keep(5000000000), 4);
	PUT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), TERM(4, 3), JUMP(5000000000, 4));
	assert_int_equal(ary_kept_file_restore(root, logs, NULL), ARY_OK);
	ASSERT_LOG("0.log", LOG(1, 0, 1), SET(2), TERM(3, 2), TERM(4, 3), JUMP(5000000000, 4),
		   MARK(5000000000, 5000000000));
}

TEST(repair_detects_a_lost_entry_before_at_or_after_a_deliberate_revision_jump)
{
	static const char *const damaged[][LINES_MAX] = {
		{LOG(1, 0, 1), SET(2), MARK(2, 2), JUMP(5000000000, 3), SET(5000000001)},
		{LOG(1, 0, 1), SET(2), MARK(2, 2), SET(3), SET(5000000001)},
		{LOG(1, 0, 1), SET(2), MARK(2, 2), SET(3), JUMP(5000000000, 3), SET(5000000002)},
	};
	struct ary_surviving_tail surviving_tail;

	for (size_t i = 0; i < sizeof(damaged) / sizeof(damaged[0]); i++) {
		put_log("0.log", damaged[i]);
		assert_int_equal(ary_surviving_tail_find(root, logs, &surviving_tail, NULL),
				 ARY_OK);
		assert_false(surviving_tail.is_complete);
	}
}

/* A compaction makes a segment shorter than WATERMARK says. */
TEST(repair_does_not_mistake_a_compacted_last_segment_for_lost_entries)
{
	struct ary_surviving_tail surviving_tail;

	PUT_LOG("0.log", BASE(1, 2), SET(2), SEAL(2, 2));
	PUT_LOG("../WATERMARK", "{\"seq\":2,\"time\":1,\"cmd\":\"Watermark\",\"log\":0,"
				"\"durable\":9000");
	assert_int_equal(ary_surviving_tail_find(root, logs, &surviving_tail, NULL), ARY_OK);
	assert_true(surviving_tail.is_complete);
}

/* Each bit is flipped, and the file is cut off at each byte, also between two lines. */
TEST(any_bit_flip_or_truncation_of_the_file_of_entries_saved_for_a_repair_is_detected)
{
	struct ary_surviving_tail kept;

	put_node();
	assert_int_equal(keep(3), 4);
	uint64_t bytes = file_bytes(path, "../KEPT");
	for (uint64_t bit = 0; bit < 8 * bytes; bit++) {
		file_flip(path, "../KEPT", bit / 8, (uint8_t)(1 << bit % 8));
		assert_int_equal(ary_kept_file_find(root, &kept, NULL), ARY_CORRUPT);
		file_flip(path, "../KEPT", bit / 8, (uint8_t)(1 << bit % 8));
	}
	while (bytes > 0) {
		file_truncate(path, "../KEPT", --bytes);
		assert_int_equal(ary_kept_file_find(root, &kept, NULL), ARY_CORRUPT);
	}
}

/* Keeps records, finds them again, and adds them to a copy. Try number N to get memory for that
 * fails. */
static enum ary_status keep_and_add(unsigned long n, bool *has_failed_out)
{
	struct ary_surviving_tail surviving_tail;
	struct ary_error err;
	uint64_t first;

	put_node();
	ary_alloc_fail_at(n, 0);
	enum ary_status status = ary_surviving_tail_find(root, logs, &surviving_tail, &err);
	if (status == ARY_OK)
		status = ary_surviving_tail_keep(root, logs, &surviving_tail, 3, &first, &err);
	if (status == ARY_OK)
		status = ary_kept_file_find(root, &surviving_tail, &err);
	/* The node's own segments serve as a complete copy. */
	if (status == ARY_OK)
		status = ary_kept_file_restore(root, logs, &err);
	*has_failed_out = ary_alloc_failed();
	ary_alloc_fail_at(0, 0);
	return status;
}

TEST(saving_and_restoring_local_entries_for_a_repair_report_out_of_memory)
{
	unsigned long n = 0;
	bool has_failed = true;

	while (has_failed) {
		assert_true(++n < TRIES_MAX);
		enum ary_status status = keep_and_add(n, &has_failed);
		assert_int_equal(status, has_failed ? ARY_NO_MEMORY : ARY_OK);
	}
	assert_true(n > 5);
}
