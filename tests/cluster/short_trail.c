/* SPDX-License-Identifier: MIT */
/* Linked into the program for tests/cluster/trail. $TRAIL_MAX is the `trail_max` of its Raft. The
 * program reports on standard error where libraft's trail begins, and its greatest length. */
#include <raft.h>
#include <stdint.h>
#include <stdio.h>

#include "cluster/raft/raft.h"
#include "lib/settings.h"

/* The linker's option --wrap needs these symbols. */
__typeof__(ary_raft_start) real_start __asm__("__real_ary_raft_start");
__typeof__(ary_raft_start) start_short __asm__("__wrap_ary_raft_start");
__typeof__(raft_step) real_step __asm__("__real_raft_step");
__typeof__(raft_step) step_and_report __asm__("__wrap_raft_step");

enum ary_status start_short(const struct ary_raft_options *options, uint64_t term, uint64_t vote,
			    const struct ary_replicated_log *log,
			    const struct ary_raft_driver *driver, struct ary_raft **out,
			    struct ary_error *err)
{
	struct ary_raft_options changed = *options;

	changed.trail_max = number_from("TRAIL_MAX", 0);
	return real_start(&changed, term, vote, log, driver, out, err);
}

int step_and_report(struct raft *raft, struct raft_event *event, struct raft_update *update)
{
	static raft_index longest;
	static raft_index offset = UINT64_MAX;
	int code = real_step(raft, event, update);
	raft_index length = raft_last_index(raft) - raft->trail.offset;

	if (raft->trail.offset != offset) {
		offset = raft->trail.offset;
		fprintf(stderr, "trail_offset=%llu\n", offset);
	}
	if (length > longest) {
		longest = length;
		fprintf(stderr, "trail_entries=%llu\n", length);
	}
	return code;
}
