/* SPDX-License-Identifier: MIT */
/* Promise: in a cluster, too, memory that runs out and calls that fail are told as that, and cost
 * no data. A machine founds a cluster, takes records, starts again, cuts some off and leads, each
 * time with another call failing. Then it must still have every record that it has confirmed. If
 * it had no room for records, it can take them again. */
#include <errno.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "lib/cluster/node.h"
#include "lib/settings.h"
#include "lib/store/files.h"
#include "lib/store/large.h"
#include "lib/test.h"

enum { KEYS = 8, PART_BYTES = 300, LARGE_BYTES = 2 * PART_BYTES + 1 };
enum { TRIES_MIN = 10, TRIES_MAX = 5000 };

/* What another machine sends. */
struct records {
	struct ary_buf lines;
	uint64_t last;
};

static struct tmpdir made_dir;
static char made_path[TMPDIR_PATH_BYTES]; /* a store of one machine, with some keys */
static uint64_t founded;		  /* the seq of the last record of the founding machine */
static struct records early;
static struct records middle; /* these fill a log */
static struct records late;

/* Takes what LEADER has sent since the last call. */
static void collect(struct machine *leader, struct records *out)
{
	*out = (struct records){.lines = leader->sent, .last = leader->sent_last};
	leader->sent = (struct ary_buf){0};
}

static void begin(struct machine *machine)
{
	machine_begin(machine);
	machine->test.options.part_bytes = PART_BYTES;
	machine->test.options.rotate_bytes = 1000;
	store_copy(made_path, machine->test.path);
}

static int make_records(void **state)
{
	struct machine leader;
	struct store_test alone;
	struct ary_ordered_log log;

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
	machine_open(&leader);
	machine_describe(&leader, &log);
	founded = log.last;
	machine_lead(&leader, 2);
	large_set(leader.test.store, "large", 1, LARGE_BYTES);
	store_test_set(&leader.test, "k1", "early");
	store_test_set_until(&leader.test, "ends", UINT64_C(1) << 50);
	store_test_remove(&leader.test, "k2");
	collect(&leader, &early);
	store_test_set(&leader.test, "k1", "middle");
	large_set(leader.test.store, "large", 2, 4 * LARGE_BYTES);
	collect(&leader, &middle);
	store_test_set(&leader.test, "k1", "late");
	store_test_set(&leader.test, "k3", "cut off");
	collect(&leader, &late);
	machine_end(&leader);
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

/* What the machine has done. */
struct done {
	uint64_t confirmed; /* it has said that it has the records up to here */
	bool has_led;	    /* it has acknowledged a write */
};

/* Takes RECORDS. If there was no room for them, nothing has changed, so it can be tried again. */
static enum ary_status take(struct machine *machine, const struct records *records,
			    struct done *done)
{
	const struct ary_bytes lines = ary_buf_view(&records->lines);
	enum ary_status status = machine_try_take(machine, lines, records->last);

	if (status == ARY_NO_SPACE) {
		status = machine_try_take(machine, lines, records->last);
		assert_int_equal(status, ARY_OK);
	}
	if (status == ARY_OK)
		done->confirmed = records->last;
	return status;
}

static enum ary_status restart(struct machine *machine)
{
	enum ary_status status = ary_store_close(machine->test.store, &machine->error);

	machine->test.store = NULL;
	return status == ARY_OK ? machine_try_open(machine) : status;
}

/* Does one thing after the other, until one fails. */
static enum ary_status live(struct machine *machine, struct done *done)
{
	enum ary_status status = machine_try_open(machine);
	if (status == ARY_OK)
		status = take(machine, &early, done);
	if (status == ARY_OK)
		status = machine_try_commit(machine, early.last);
	if (status == ARY_OK)
		status = take(machine, &middle, done);
	if (status == ARY_OK)
		status = take(machine, &late, done);
	if (status == ARY_OK)
		status = machine_try_read(machine, founded);
	if (status == ARY_OK)
		status = restart(machine);
	if (status != ARY_OK)
		return status;
	done->confirmed = late.last - 1;
	status = machine_try_cut(machine, late.last);
	if (status == ARY_OK)
		status = machine_try_commit(machine, late.last - 1);
	if (status == ARY_OK)
		status = machine_try_lead(machine, 3);
	if (status != ARY_OK)
		return status;
	status = store_test_write(&machine->test, "led", "1");
	done->has_led = status == ARY_OK;
	return status;
}

/* Nothing fails any more: the machine has what it has confirmed, and works. */
static void expect_all(struct machine *machine, const struct done *done)
{
	struct ary_ordered_log log;

	if (machine->test.store != NULL)
		(void)ary_store_close(machine->test.store, NULL);
	machine->test.store = NULL;
	machine_open(machine);
	machine_describe(machine, &log);
	assert_true(log.last >= done->confirmed);
	machine_commit(machine, done->has_led ? UINT64_MAX : done->confirmed);
	store_test_expect(&machine->test, "k0", "k0");
	if (done->confirmed >= early.last) {
		store_test_expect(&machine->test, "ends", "ends");
		store_test_expect(&machine->test, "k2", NULL);
	}
	if (done->confirmed >= middle.last)
		large_expect(machine->test.store, "large", 2, 4 * LARGE_BYTES);
	else if (done->confirmed >= early.last)
		large_expect(machine->test.store, "large", 1, LARGE_BYTES);
	if (done->confirmed > middle.last)
		store_test_expect(&machine->test, "k1", "late");
	if (done->has_led)
		store_test_expect(&machine->test, "led", "1");
	machine_lead(machine, 9);
	store_test_set(&machine->test, "after", "all");
	machine_reopen(machine);
	machine_commit(machine, UINT64_MAX);
	store_test_expect(&machine->test, "after", "all");
}

/* Lets the NTH call of FAULT's kind fail, or the NTH try to get memory. Returns whether there was
 * one. */
static bool fail_at(unsigned long nth, const struct fault *fault)
{
	struct machine machine;
	struct done done = {.confirmed = 0};

	begin(&machine);
	fault_env_skip_syncs(machine.test.faults);
	if (fault != NULL) {
		struct fault this_one = *fault;

		this_one.nth = nth;
		fault_env_fail(machine.test.faults, this_one);
	} else {
		ary_alloc_fail_at(nth, 0);
	}
	enum ary_status status = live(&machine, &done);
	bool has_failed = fault != NULL ? fault_env_fired(machine.test.faults) > 0
					: ary_alloc_failed();
	ary_alloc_fail_at(0, 0);
	fault_env_reset(machine.test.faults);
	if (status != ARY_OK && (!has_failed || status == ARY_CORRUPT))
		fail_msg("number %lu: %s: %s", nth, ary_status_name(status), machine.error.text);
	expect_all(&machine, &done);
	machine_end(&machine);
	return has_failed;
}

/* From the first call on, until a run is through before the one that should fail. */
static void fail_everywhere(const struct fault *fault)
{
	unsigned long nth = 1;

	while (fail_at(nth, fault))
		nth += one_in();
	print_message("the last call that failed was before number %lu\n", nth);
	assert_in_range(nth, TRIES_MIN, TRIES_MAX);
}

TEST(memory_that_runs_out_costs_no_data)
{
	fail_everywhere(NULL);
}

TEST(a_failing_disk_costs_no_data)
{
	fail_everywhere(&(struct fault){.kind = FAULT_KINDS});
}

TEST(a_full_disk_costs_no_data)
{
	fail_everywhere(
		&(struct fault){.kind = FAULT_FILE_WRITE, .os_errno = ENOSPC, .short_bytes = 100});
}
