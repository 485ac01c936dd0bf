/* SPDX-License-Identifier: MIT */
/* Promise: while a cluster commits slowly, small writes overtake large ones, which do not starve.
 * The writes of one key and those of a pipeline keep their order. */
/* Tier: tsan */
#include <ctype.h>

#include "env/thread.h"
#include "lib/cluster/node.h"
#include "lib/test.h"

enum { WRITES_MAX = 16, LARGE_BYTES = 300000, SLOW_NS = 100000000 };

static struct node node;
static struct ary_write writes[WRITES_MAX];
static struct ary_wait_group pending;
static _Atomic uint64_t sync_ns;
static const char *script;
static char order[WRITES_MAX];
static size_t submitted, answered;

static void take_time(void *context, enum fault_kind kind, const char *name)
{
	(void)context;
	(void)name;
	if (kind == FAULT_FILE_SYNC)
		fault_env_pass_time(node.test.faults, sync_ns);
}

static int setup(void **state)
{
	(void)state;
	node_begin(&node);
	node.test.options.batch_bytes_max = LARGE_BYTES;
	node.test.options.gather_us_max = 0;
	sync_ns = SLOW_NS;
	fault_env_set_hook(node.test.faults, take_time, NULL);
	fault_env_hold_clock(node.test.faults, true);
	node_open(&node);
	node_become_leader(&node, 2);
	ary_wait_group_init(&pending);
	for (size_t i = 0; i < WRITES_MAX; i++)
		writes[i] = (struct ary_write){.op = ARY_WRITE_SET};
	submitted = answered = 0;
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	node_end(&node);
	ary_wait_group_release(&pending);
	return 0;
}

EACH(setup, teardown);

static void note_answer(struct ary_write *write);

static void submit(size_t i)
{
	static const uint8_t letters[] = "abcdefghijklmnopqrstuvwxyz", large[LARGE_BYTES];

	writes[i].key = (struct ary_bytes){letters + (tolower(script[i]) - 'a'), 1};
	writes[i].value = (struct ary_bytes){large, isupper(script[i]) ? sizeof(large) : 1};
	writes[i].done = note_answer;
	ary_wait_group_enter(&pending);
	ary_store_submit(node.test.store, &writes[i]);
}

/* Runs on the commit thread, so the next word of the script is queued before the next group. */
static void note_answer(struct ary_write *write)
{
	order[answered++] = (char)(write->status == ARY_OK ? script[write - writes] : '!');
	submitted += script[submitted] == ' ';
	while (isalpha(script[submitted]))
		submit(submitted++);
	ary_wait_group_leave(&pending);
}

/* Each letter of WORDS is a write of that key, and a capital one fills a group. Each answer submits
 * the next word. The first word has one letter. Returns the letters in commit order. */
static const char *commit(const char *words)
{
	script = words;
	submitted = 1;
	submit(0);
	assert_true(ary_wait_group_wait(&pending, 600000));
	order[answered] = '\0';
	return order;
}

TEST(queued_small_writes_overtake_large_ones_without_starving_them)
{
	assert_string_equal(commit("a BCDx y z"), "axByzCD");
}

TEST(writes_are_not_reordered_after_a_fast_commit)
{
	sync_ns = 0;
	assert_string_equal(commit("a BCx"), "aBCx");
}

TEST(small_write_does_not_overtake_a_large_write_of_the_same_key)
{
	assert_string_equal(commit("a BCcx"), "axBCc");
}

TEST(write_does_not_overtake_an_earlier_transaction_with_a_precondition_on_its_key)
{
	struct ary_write check = {.op = ARY_WRITE_CHECK, .key = ary_bytes_of("x")};

	writes[2].is_batch = true;
	writes[2].batch_next = &check;
	assert_string_equal(commit("a Bxy"), "ayBx");
}

TEST(small_write_does_not_overtake_a_large_write_of_the_same_ordered_series)
{
	writes[2].position = 1;
	writes[3].position = 2;
	assert_string_equal(commit("a Bcx"), "axBc");
}
