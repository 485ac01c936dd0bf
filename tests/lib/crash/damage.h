/* SPDX-License-Identifier: MIT */
/* Damages a store's files once, and predicts the result of the next open by FORMAT.md ("Torn
 * tail or damage", "The file WATERMARK"). The prediction compares the files before and after the
 * damage, which the store cannot do. The simulated disks are `always_durable`.
 *
 * Threads: any, each with its own disks. */
#ifndef ARY_TESTS_LIB_CRASH_DAMAGE_H
#define ARY_TESTS_LIB_CRASH_DAMAGE_H

#include <stdint.h>

#include "lib/sim/crash.h"
#include "log/record.h"

enum damage_kind {
	DAMAGE_FLIP,   /* one flipped bit */
	DAMAGE_ZERO,   /* a sector of zeros */
	DAMAGE_RANDOM, /* a sector of random bytes */
	DAMAGE_CUT,    /* the file is truncated at a sector boundary */
	DAMAGE_REMOVE, /* the file is gone */
	DAMAGE_KINDS,
};

enum { DAMAGE_SECTOR_BYTES = 512 };

struct damage {
	enum damage_kind kind;
	char name[SIM_NAME_BYTES]; /* of the file */
	size_t offset;
	size_t size; /* bytes that may have changed; for CUT and REMOVE, all lost bytes */
};

const char *damage_kind_name(enum damage_kind kind);

/* Damages DISK, which must have at least one byte. RANDOM chooses the location: any file, any byte,
 * or the end of the last segment. If KIND is DAMAGE_KINDS, the kind is random, too. */
void damage_do(struct sim_disk *disk, enum damage_kind kind, struct sim_random *random,
	       struct damage *out);

struct damage_forecast {
	bool refused;
	uint64_t seq; /* unless `refused`: of the last line that is recovered; 0: none is */
};

/* Predicts the result of opening the disk DAMAGED. WHOLE is the same disk before its one damage. */
struct damage_forecast damage_forecast(const struct sim_disk *whole,
				       const struct sim_disk *damaged);

/* Visits the lines of all segments of DISK in order, up to seq SEQ_MAX. DISK must be undamaged. */
typedef void (*damage_visit)(void *context, const struct ary_record *record);
void damage_visit_lines(const struct sim_disk *disk, uint64_t seq_max, damage_visit visit,
			void *context);

/* Returns the name (borrowed) of the segment of DISK that has the Set with SEQ, or NULL.
 * *OFFSET_OUT and *SIZE_OUT are the location of its line. */
const char *damage_find_line(const struct sim_disk *disk, uint64_t seq, size_t *offset_out,
			     size_t *size_out);

#endif
