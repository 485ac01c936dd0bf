/* SPDX-License-Identifier: MIT */
/* The memory and the processors that the host and the control groups (v1 and v2) grant this
 * process. The least limit of its group and of that group's ancestors counts. With v2, a cgroup
 * namespace hides the ancestors above its root.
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
	uint64_t socket_bytes; /* what an accepted socket takes of the memory, without buffers */
};

/* Reads /proc and the mounted groups below ROOT, which is "" except in tests. A file that is
 * missing or not understood sets no limit. Without /proc/meminfo, the host has the RAM that
 * sysinfo(2) reports, and no swap. */
struct ary_cgroup_limits ary_cgroup_read_limits(const char *root);

struct ary_cgroup_memory {
	uint64_t limit_bytes; /* as `memory_bytes` */
	/* Of the host or the group that has the least available, with swap. What the kernel can
	 * reclaim is available. Both are 0 without /proc/meminfo. */
	uint64_t whole_bytes;
	uint64_t available_bytes;
};

/* Reads the memory as it is now, like ary_cgroup_read_limits. False: descriptors or memory have run
 * out, so that a limit may have been missed. */
bool ary_cgroup_read_memory(const char *root, struct ary_cgroup_memory *out);

/* The anonymous memory of this process, in RAM and in swap. 0: unknown. */
uint64_t ary_cgroup_read_own_bytes(const char *root);

#endif
