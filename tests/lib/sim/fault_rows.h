/* SPDX-License-Identifier: MIT */
/* For the fault injection test: the statuses that each store call may return while an operation of
 * the env (struct ary_env_ops) fails. */
#ifndef ARY_TESTS_LIB_SIM_FAULT_ROWS_H
#define ARY_TESTS_LIB_SIM_FAULT_ROWS_H

#include <stddef.h>

#include "lib/sim/fault_env.h"

/* In a set of statuses: the status that corresponds to the errno of the injected fault. */
#define FAULT_SELF (1U << 31)

/* Which faults a row covers: any errno, a full disk, a broken disk, or a short read (HALVED). */
enum fault_sort { FAULT_ANY, FAULT_FULL, FAULT_BROKEN, FAULT_HALVED };

/* The statuses, besides OK, that the store's calls may return while one env operation fails. A call
 * whose set is empty must succeed. */
struct fault_row {
	const char *name;
	size_t operation; /* its offset in struct ary_env_ops */
	enum fault_kind kind;
	enum fault_sort sort;
	unsigned open; /* this and the next fields: sets of statuses, one bit for each */
	unsigned write;
	unsigned read;
	unsigned compact;
	unsigned close;
	unsigned verify; /* verifying the whole store, or one segment */
};

/* The number of env operations without the optional ones at their end, which fail no caller, and
 * the indexes of the two that have no row. Only event loops call file_read_cached, which fails as
 * file_read_at does. Only files of a MiB get file_write_back. */
enum { FAULT_OPTIONAL = 6 };
enum { FAULT_OPERATIONS = 22, FAULT_OPERATION_CACHED = 14, FAULT_OPERATION_WRITE_BACK = 18 };
extern const struct fault_row fault_rows[];
extern const size_t fault_row_count;

/* Two special rows: an allocation fails; a write fails, and so does the truncation that should undo
 * it. */
extern const struct fault_row fault_no_memory;
extern const struct fault_row fault_no_cut;

#endif
