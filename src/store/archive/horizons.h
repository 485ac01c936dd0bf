/* SPDX-License-Identifier: MIT */
/* The history horizons of excepted prefixes (--history-except). A merge that omits a line of such a
 * prefix from the archive raises only that prefix's horizon. A key's history begins at the latest
 * of the general horizon and the horizons of its prefixes.
 *
 * Each merge repeats all horizons in the field `except` of its Seal, so they outlive the option. An
 * earlier program ignores that field. For its sake, the Seal's `since` is the latest of all
 * horizons, and the general one is in `except`. FORMAT.md has the syntax.
 *
 * Limits: a horizon is forgotten once the general one has passed it. If the list overflows, the
 * general horizon rises to the oldest one. Pure functions. */
#ifndef ARY_STORE_ARCHIVE_HORIZONS_H
#define ARY_STORE_ARCHIVE_HORIZONS_H

#include "base/bytes.h"
#include "log/record.h"

enum {
	/* More than the horizons of any one --history-except need. */
	ARY_HORIZONS_LIST_BYTES_MAX = 2048,
	ARY_HORIZONS_FIELD_BYTES_MAX = ARY_HORIZONS_LIST_BYTES_MAX + 128,
};

/* All changes after `seq` of the keys with `prefix` are known. */
struct ary_horizon {
	struct ary_bytes prefix; /* borrowed */
	uint64_t seq;
	uint64_t time_ms; /* the time of record `seq`, or a later time */
};

/* What the omitted lines would tell a query for other keys. */
struct ary_horizons_summary {
	/* Omitted lines leave gaps that resemble seq jumps (store/history/jumps.h). So the changes
	 * up to `searched_seq` were searched for a restore beforehand. */
	uint64_t searched_seq;
	uint64_t restored_seq; /* the first change of the last restore; 0: none */
	uint64_t restored_ms;
	/* the highest seq of an omitted line that was in a batch, and not its last; 0: none */
	uint64_t batch_seq;
};

/* All zero: no line was omitted. */
struct ary_horizons {
	struct ary_horizons_summary summary;
	size_t size;
	uint8_t list[ARY_HORIZONS_LIST_BYTES_MAX]; /* "SEQ:TIME:PREFIX," for each, oldest first */
};

/* How one merge changes the horizons. */
struct ary_horizons_update {
	/* the prefixes of which it has omitted lines (store/datadir/except_list.h) */
	uint32_t except_bits;
	struct ary_horizons_summary summary;
	/* The results of ary_horizons_seal: */
	struct ary_horizons horizons;
	struct ary_horizon general;
	char field[ARY_HORIZONS_FIELD_BYTES_MAX];
};

/* Iterates over HORIZONS, oldest first. *AT must be 0 before the first call. False: there are no
 * more. *OUT borrows from HORIZONS. */
bool ary_horizons_next(const struct ary_horizons *horizons, size_t *at, struct ary_horizon *out);

/* Returns the latest horizon among the prefixes of KEY. Its seq is 0 if there is none. */
struct ary_horizon ary_horizons_find(const struct ary_horizons *horizons, struct ary_bytes key);

/* Returns the latest horizon of all. No later line was omitted. Its seq is 0 if there is none. */
struct ary_horizon ary_horizons_latest(const struct ary_horizons *horizons);

/* Computes the results of UPDATE: the horizons OLD, with its prefixes of EXCEPT_LIST raised to TO.
 * Adds them to SEAL, which has the general horizon, and then borrows from UPDATE. */
void ary_horizons_seal(struct ary_horizons_update *update, const struct ary_horizons *old,
		       const char *except_list, struct ary_horizon to,
		       struct ary_record_archive *seal);

/* Reads the horizons of SEAL into OUT, and leaves only the general horizon in SEAL. A malformed
 * field is ignored, which is as safe as for an earlier program. */
void ary_horizons_read(struct ary_record_archive *seal, struct ary_horizons *out);

#endif
