/* SPDX-License-Identifier: MIT */
/* The memory and the processors that the host and the control groups (v1 and v2) grant this
 * process. The least limit of its group and of that group's ancestors counts.
 *
 * Threads: any. */
#ifndef ARY_ENV_CGROUP_H
#define ARY_ENV_CGROUP_H

#include <stdbool.h>
#include <stdint.h>

struct ary_cgroup_limits {
	uint64_t memory_bytes; /* RAM and swap; 0: unknown */
	uint64_t swap_bytes;   /* the part of `memory_bytes` that is swap */
	bool is_confined;      /* a group grants less memory than the host has */
	uint64_t cpus;	       /* the CPU quota, rounded up; UINT64_MAX: none */
};

/* Reads /proc and the mounted groups below ROOT, which is "" except in tests. A file that is
 * missing or not understood sets no limit. */
struct ary_cgroup_limits ary_cgroup_read_limits(const char *root);

#endif
