/* SPDX-License-Identifier: MIT */
/* Resource usage of this process. Threads: any. */
#ifndef ARY_ENV_RUSAGE_H
#define ARY_ENV_RUSAGE_H

#include <stdint.h>

/* A statistic that the system does not report is 0. */
struct ary_rusage {
	uint64_t cpu_us;
	uint64_t resident_bytes;
	uint64_t virtual_bytes;
	uint64_t files; /* open descriptors */
	uint64_t files_max;
};

void ary_rusage_read(struct ary_rusage *out);

#endif
