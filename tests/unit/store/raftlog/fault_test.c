/* SPDX-License-Identifier: MIT */
/* Promise: in a cluster, too, failed allocations and I/O calls are reported as such, and lose no
 * data. A node bootstraps a cluster, appends records, restarts, truncates some, becomes the leader
 * and jumps to higher seqs, each time with another call failing. Then it must still have every
 * record that it has confirmed. If it had no room for records, it can take them again. */
/* Tier: tsan_soak */
#include <errno.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "lib/cluster/node.h"
#include "lib/settings.h"
#include "lib/store/files.h"
#include "lib/store/large.h"
#include "lib/test.h"

enum { KEYS = 8, PART_BYTES = 300, LARGE_BYTES = 2 * PART_BYTES + 1 };
enum { TRIES_MIN = 10, TRIES_MAX = 5000, JUMP_CALLS_MAX = 20, PASSES_MAX = 20 };

/* The seqs that two restored values had in their stores. */
#define FIRST_SOURCE_SEQ UINT64_C(1000)
#define SECOND_SOURCE_SEQ (UINT64_C(1) << 40)

/* Records that a leader sends. */
struct records {
	struct ary_buf lines;
	uint64_t last;
};

static struct tmpdir made_dir;
static char made_path[TMPDIR_PATH_BYTES]; /* a store with some keys that is not replicated */
static uint64_t founded;		  /* the seq of the founding node's last record */
static struct records early;
static struct records middle; /* these fill a segment */
static struct records late;
static unsigned long failed_restores; /* how often the write that needs a Jump has failed */

/* Takes what LEADER has sent since the last call. */
static void collect(struct node *leader, struct records *out)
{
	*out = (struct records){.lines = leader->sent, .last = leader->sent_last};
	leader->sent = (struct ary_buf){0};
}

static void begin(struct node *node)
{
	node_begin(node);
	node->may_jump = true;
	node->test.options.part_bytes = PART_BYTES;
	node->test.options.rotate_bytes = 1000;
	store_copy(made_path, node->test.path);
}

static int make_records(void **state)
{
	struct node leader;
	struct store_test alone;
	struct ary_replicated_log log;

	(void)state;
	ary_diag_set_level(ARY_DIAG_ERROR);
	store_test_begin(&alone);
	store_test_open(&alone);
	store_test_fill(&alone, KEYS);
	store_test_close(&alone);
	tmpdir_create(&made_dir);
	store_copy(alone.path, tmpdir_join(&made_dir, "made", made_path));
	store_test_end(&alone);
	begin(&leader);
	node_open(&leader);
	node_describe(&leader, &log);
	founded = log.last;
	node_become_leader(&leader, 2);
	large_set(leader.test.store, "large", 1, LARGE_BYTES);
	store_test_set(&leader.test, "k1", "early");
	store_test_set_until(&leader.test, "ends", UINT64_C(1) << 50);
	store_test_remove(&leader.test, "k2");
	collect(&leader, &early);
	store_test_set(&leader.test, "k1", "middle");
	assert_int_equal(node_try_restore(&leader, "first", FIRST_SOURCE_SEQ), ARY_OK);
	large_set(leader.test.store, "large", 2, 4 * LARGE_BYTES);
	collect(&leader, &middle);
	store_test_set(&leader.test, "k1", "late");
	store_test_set(&leader.test, "k3", "cut off");
	collect(&leader, &late);
	node_end(&leader);
	return 0;
}

static int release_records(void **state)
{
	(void)state;
	ary_buf_release(&early.lines);
	ary_buf_release(&middle.lines);
	ary_buf_release(&late.lines);
	tmpdir_remove(&made_dir);
	return 0;
}

GROUP(make_records, release_records);

/* What the node has done. */
struct done {
	uint64_t confirmed;	  /* it has said that it has the records up to here */
	bool has_led;		  /* it has acknowledged a write */
	enum ary_status restored; /* the result of the write that needs a Jump of its own */
};

/* Takes RECORDS. If there was no room for them, nothing has changed, so it can be tried again. */
static enum ary_status take(struct node *node, const struct records *records, struct done *done)
{
	const struct ary_bytes lines = ary_buf_view(&records->lines);
	enum ary_status status = node_try_append(node, lines, records->last);

	if (status == ARY_NO_SPACE) {
		status = node_try_append(node, lines, records->last);
		assert_int_equal(status, ARY_OK);
	}
	if (status == ARY_OK)
		done->confirmed = records->last;
	return status;
}

static enum ary_status restart(struct node *node)
{
	enum ary_status status = ary_store_close(node->test.store, &node->error);

	node->test.store = NULL;
	return status == ARY_OK ? node_try_open(node) : status;
}

/* Does one thing after the other, until one fails. */
static enum ary_status live(struct node *node, struct done *done)
{
	enum ary_status status = node_try_open(node);
	if (status == ARY_OK)
		status = take(node, &early, done);
	if (status == ARY_OK)
		status = node_try_commit(node, early.last);
	if (status == ARY_OK)
		status = take(node, &middle, done);
	if (status == ARY_OK)
		status = take(node, &late, done);
	if (status == ARY_OK)
		status = node_try_read(node, founded);
	if (status == ARY_OK)
		status = restart(node);
	if (status != ARY_OK)
		return status;
	done->confirmed = late.last - 1;
	status = node_try_cut(node, late.last);
	if (status == ARY_OK)
		status = node_try_commit(node, late.last - 1);
	if (status == ARY_OK)
		status = node_try_become_leader(node, 3);
	if (status != ARY_OK)
		return status;
	status = store_test_write(&node->test, "led", "1");
	done->has_led = status == ARY_OK;
	if (status != ARY_OK)
		return status;
	done->restored = node_try_restore(node, "second", SECOND_SOURCE_SEQ);
	failed_restores += done->restored != ARY_OK;
	/* A store that stays writable has no trace of the failure. */
	if (done->restored != ARY_OK && ary_store_ready(node->test.store, NULL) != ARY_READ_ONLY &&
	    done->restored != ARY_UNCERTAIN) {
		store_test_expect(&node->test, "second", NULL);
		done->restored = node_try_restore(node, "second", SECOND_SOURCE_SEQ);
		assert_int_equal(done->restored, ARY_OK);
	}
	return done->restored;
}

/* With no more faults, checks that the node has all that it has acknowledged, and works. */
static void expect_all(struct node *node, const struct done *done)
{
	struct ary_replicated_log log;

	if (node->test.store != NULL)
		(void)ary_store_close(node->test.store, NULL);
	node->test.store = NULL;
	node_open(node);
	node_describe(node, &log);
	assert_true(log.last >= done->confirmed);
	node_commit(node, done->has_led ? UINT64_MAX : done->confirmed);
	store_test_expect(&node->test, "k0", "k0");
	if (done->confirmed >= early.last) {
		store_test_expect(&node->test, "ends", "ends");
		store_test_expect(&node->test, "k2", NULL);
	}
	if (done->confirmed >= middle.last)
		large_expect(node->test.store, "large", 2, 4 * LARGE_BYTES);
	else if (done->confirmed >= early.last)
		large_expect(node->test.store, "large", 1, LARGE_BYTES);
	if (done->confirmed > middle.last)
		store_test_expect(&node->test, "k1", "late");
	if (done->has_led)
		store_test_expect(&node->test, "led", "1");
	if (done->confirmed >= middle.last)
		assert_true(store_test_seq(&node->test, "first") >
			    FIRST_SOURCE_SEQ + ARY_SEQ_JUMP_MIN);
	if (done->restored == ARY_OK)
		assert_true(store_test_seq(&node->test, "second") >
			    SECOND_SOURCE_SEQ + ARY_SEQ_JUMP_MIN);
	else if (done->restored != ARY_UNCERTAIN)
		store_test_expect(&node->test, "second", NULL);
	node_become_leader(node, 9);
	store_test_set(&node->test, "after", "all");
	node_reopen(node);
	node_commit(node, UINT64_MAX);
	store_test_expect(&node->test, "after", "all");
}

/* Lets the NTH call of FAULT's kind fail, or the NTH try to get memory. Returns whether there was
 * one. */
static bool fail_at(unsigned long nth, const struct fault *fault)
{
	struct node node;
	struct done done = {.restored = ARY_CANCELLED};

	begin(&node);
	fault_env_skip_syncs(node.test.faults);
	if (fault != NULL) {
		struct fault this_one = *fault;

		this_one.nth = nth;
		fault_env_fail(node.test.faults, this_one);
	} else {
		ary_alloc_fail_at(nth, 0);
	}
	enum ary_status status = live(&node, &done);
	bool has_failed = fault != NULL ? fault_env_fired(node.test.faults) > 0
					: ary_alloc_failed();
	ary_alloc_fail_at(0, 0);
	fault_env_reset(node.test.faults);
	if (status != ARY_OK && (!has_failed || status == ARY_CORRUPT))
		fail_msg("number %lu: %s: %s", nth, ary_status_name(status), node.error.text);
	expect_all(&node, &done);
	node_end(&node);
	return has_failed;
}

/* Fails each of the calls before number END that may belong to the leader's own Jump. */
static void fail_at_the_end(unsigned long end, const struct fault *fault)
{
	for (unsigned long i = 1; i < end && i <= JUMP_CALLS_MAX + one_in(); i++)
		(void)fail_at(end - i, fault);
}

/* From the first call on, until a run is through before the one that should fail. */
static void fail_everywhere(const struct fault *fault)
{
	unsigned long nth = 1;

	failed_restores = 0;
	while (fail_at(nth, fault))
		nth += one_in();
	/* A sample must not skip any call of the Jump. */
	if (one_in() > 1)
		fail_at_the_end(nth, fault);
	/* The number of earlier calls varies from run to run, so a pass may miss the Jump. */
	for (int pass = 0; pass < PASSES_MAX && failed_restores < 2; pass++)
		fail_at_the_end(nth, fault);
	print_message(
		"the last call that failed was before number %lu; %lu runs failed in the restore\n",
		nth, failed_restores);
	assert_true(failed_restores >= 2);
	assert_in_range(nth, TRIES_MIN, TRIES_MAX);
}

TEST(out_of_memory_loses_no_acknowledged_entry)
{
	fail_everywhere(NULL);
}

TEST(io_error_loses_no_acknowledged_entry)
{
	fail_everywhere(&(struct fault){.kind = FAULT_KINDS});
}

TEST(full_disk_loses_no_acknowledged_entry)
{
	fail_everywhere(
		&(struct fault){.kind = FAULT_FILE_WRITE, .os_errno = ENOSPC, .short_bytes = 100});
}
