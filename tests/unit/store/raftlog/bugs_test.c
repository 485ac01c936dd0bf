/* SPDX-License-Identifier: MIT */
/* Promise: the crash test of a node in a cluster can fail. Each of these bugs makes it fail within
 * a bounded number of scripts.
 *
 * ARYAVARTH_SEED repeats a run. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/diag.h"
#include "base/hash.h"
#include "lib/cluster/script.h"
#include "lib/settings.h"
#include "lib/sim/thread_use.h"
#include "lib/test.h"

GROUP(test_print_errors_only, NULL);

enum { SCRIPTS_MAX = 1000 };

static bool is_log(const struct sim_call *call)
{
	const char *dot = call->name != NULL ? strrchr(call->name, '.') : NULL;

	return dot != NULL && strcmp(dot, ".log") == 0;
}

static bool is_watermark(const struct sim_call *call)
{
	return call->name != NULL && strcmp(call->name, "../WATERMARK") == 0;
}

static enum sim_verdict skip_if(bool skips)
{
	return skips ? SIM_SKIP : SIM_DO;
}

static enum sim_verdict watermark_not_lowered(const struct sim_node *node, struct sim_call *call)
{
	return skip_if(node->work == SIM_NODE_CUTS && call->op == SIM_OP_WRITE &&
		       is_watermark(call));
}

static enum sim_verdict watermark_not_synced(const struct sim_node *node, struct sim_call *call)
{
	return skip_if(node->work == SIM_NODE_CUTS && call->op == SIM_OP_SYNC &&
		       is_watermark(call));
}

static enum sim_verdict cut_not_synced(const struct sim_node *node, struct sim_call *call)
{
	return skip_if(node->work == SIM_NODE_CUTS && call->op == SIM_OP_SYNC && is_log(call));
}

static enum sim_verdict uncommitted_not_cut(const struct sim_node *node, struct sim_call *call)
{
	return skip_if(node->work == SIM_NODE_CUTS && call->op == SIM_OP_TRUNCATE);
}

static enum sim_verdict records_not_synced(const struct sim_node *node, struct sim_call *call)
{
	return skip_if(node->work == SIM_NODE_APPENDS && call->op == SIM_OP_SYNC && is_log(call));
}

static enum sim_verdict vote_not_synced(const struct sim_node *node, struct sim_call *call)
{
	return skip_if(node->work == SIM_NODE_VOTES && call->op == SIM_OP_SYNC);
}

static enum sim_verdict vote_not_named(const struct sim_node *node, struct sim_call *call)
{
	return skip_if(node->work == SIM_NODE_VOTES && call->op == SIM_OP_DIR_SYNC);
}

/* The Marks say that everything is committed, so that the next start shows it. */
static enum sim_verdict uncommitted_shown(const struct sim_node *node, struct sim_call *call)
{
	static const char field[] = "\"committed\":";
	struct ary_buf group = {0};

	(void)node;
	if (call->op != SIM_OP_WRITE || !is_log(call) || call->recovering)
		return SIM_DO;
	ARY_CHECK(ary_buf_append(&group, call->data));
	uint8_t *found = memmem(group.data, group.size, field, sizeof(field) - 1);
	if (found != NULL) {
		uint8_t *start = group.data;
		uint8_t *end = memchr(found, '\n', group.size - (size_t)(found - group.data));
		char digits[9];

		for (uint8_t *at = found; at > start; at--) {
			if (at[-1] == '\n')
				start = at;
		}
		for (uint8_t *at = found + sizeof(field) - 1; *at != ','; at++)
			*at = '9';
		size_t body = (size_t)(end - start) + 1 - ARY_RECORD_TRAILER_BYTES;
		snprintf(digits, sizeof(digits), "%08x", ary_crc32c(start, body));
		memcpy(start + body + 8, digits, 8);
	}
	sim_inode_write(call->disk->inodes[call->inode], call->offset, group.data, group.size);
	ary_buf_release(&group);
	return SIM_SKIP;
}

static const struct {
	const char *name;
	sim_node_bug bug;
} rows[] = {
	{"WATERMARK is not lowered before a cut", watermark_not_lowered},
	{"the lower WATERMARK is not synced", watermark_not_synced},
	{"a cut is not synced", cut_not_synced},
	{"nothing is cut", uncommitted_not_cut},
	{"a follower does not sync", records_not_synced},
	{"TERM is not synced", vote_not_synced},
	{"the new name of TERM is not synced", vote_not_named},
	{"a start shows records that are not committed", uncommitted_shown},
};

TEST(crash_test_finds_each_injected_bug)
{
	uint64_t seed = number_from("ARYAVARTH_SEED", (uint64_t)time(NULL) * 1000000);
	size_t missed = 0;

	print_message("ARYAVARTH_SEED=%llu\n", (unsigned long long)seed);
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cluster_script_stats stats = {.scripts = 0};
		char why[MODEL_WHY_BYTES];
		bool is_found = false;

		while (!is_found && stats.scripts < SCRIPTS_MAX)
			is_found =
				!cluster_script_run(seed + stats.scripts, rows[i].bug, &stats, why);
		missed += !is_found;
		print_message("%-45s %s after %llu scripts: %s\n", rows[i].name,
			      is_found ? "found" : "MISSED", (unsigned long long)stats.scripts,
			      why);
		crash_set_release(&stats.images);
		crash_set_release(&stats.checks);
	}
	assert_int_equal(missed, 0);
}
