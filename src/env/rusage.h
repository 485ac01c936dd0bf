/* SPDX-License-Identifier: MIT */
/* What this process uses of the machine. Threads: any. */
#ifndef ARY_ENV_RUSAGE_H
#define ARY_ENV_RUSAGE_H

#include <stdint.h>

/* A figure that the system does not tell is 0. */
struct ary_rusage {
	uint64_t cpu_us;
	uint64_t resident_bytes;
	uint64_t virtual_bytes;
	uint64_t files; /* open descriptors */
	uint64_t files_max;
};

void ary_rusage_read(struct ary_rusage *out);

#endif
