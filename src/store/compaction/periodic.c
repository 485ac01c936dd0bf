/* SPDX-License-Identifier: MIT */
#include "store/compaction/periodic.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/archive/retention.h"
#include "store/compaction/compactor_private.h"
#include "store/core/blank.h"
#include "store/core/expiry.h"
#include "store/datadir/small_file.h"

enum {
	HOUR_MS = 3600000,
	/* The least time between two runs, and between two warnings. */
	RETRY_MS = HOUR_MS,
	/* A run, or the removal of an archive file, is overdue after this delay. */
	OVERDUE_MS = 6 * HOUR_MS,
	/* A run that is later than this shortens the life of its archive files. */
	GRACE_MS = 12 * HOUR_MS,
	/* A timed wait follows the monotonic clock, but the wall clock may be set. */
	POLL_MS = 1000,
};

/* ---- The policy ---- */

/* Whether WAIT_MS have passed since THEN_MS, or the clock was set back by as much. */
static bool has_passed(uint64_t wait_ms, uint64_t then_ms, uint64_t now_ms)
{
	return then_ms == 0 || now_ms >= then_ms + wait_ms || now_ms + wait_ms <= then_ms;
}

bool ary_periodic_is_due(const struct ary_periodic *periodic, uint64_t now_ms)
{
	/* The clock was set back. `since_ms` does not follow it: if the clock is wrong now, its
	 * correction would expire all history. */
	if (now_ms + RETRY_MS < periodic->since_ms)
		return has_passed(periodic->period_ms, periodic->tried_ms, now_ms);
	return now_ms >= periodic->since_ms + periodic->period_ms &&
	       has_passed(RETRY_MS, periodic->tried_ms, now_ms);
}

bool ary_periodic_is_late(const struct ary_periodic *periodic, uint64_t now_ms)
{
	return now_ms >= periodic->since_ms + periodic->period_ms + OVERDUE_MS;
}

/* ---- The state ---- */

/* Returns 0 if STORE has no periodic compaction. */
static uint64_t period_of(const struct ary_store *store)
{
	return ary_less_u64(store->options.history_max_ms,
			    store->options.history_ms + ARY_HISTORY_MAX_SLACK_MS);
}

static struct ary_periodic state_of(const struct ary_store *store)
{
	return (struct ary_periodic){
		.period_ms = period_of(store),
		.since_ms = atomic_load(&store->compactor->periodic.since_ms),
		.tried_ms = atomic_load(&store->compactor->periodic.tried_ms),
	};
}

static bool find_number(struct ary_bytes line, const char *name, uint64_t *out)
{
	struct ary_bytes text;
	return ary_small_file_find(line, name, &text) && ary_parse_u64(text, out);
}

/* Returns the time in COMPACTED. 0: the file is missing or unreadable, or is for another period. */
static uint64_t load_since(struct ary_store *store)
{
	uint8_t data[ARY_SMALL_FILE_BYTES_MAX];
	struct ary_bytes line = {data, 0};
	struct ary_error err;
	uint64_t period_ms, since_ms;
	bool is_valid = ary_small_file_read(store->root, ARY_FILENAME_COMPACTED, data, &line.size,
					    &err) == ARY_OK &&
			line.size > 0 && find_number(line, "period", &period_ms) &&
			find_number(line, "since", &since_ms) && period_ms == period_of(store);
	return is_valid ? since_ms : 0;
}

static void set_since(struct ary_store *store, uint64_t since_ms)
{
	char line[ARY_SMALL_FILE_BYTES_MAX];
	struct ary_error err;
	atomic_store(&store->compactor->periodic.since_ms, since_ms);
	if (!store->options.scrub || atomic_load(&store->read_only))
		return;
	int size = snprintf(line, sizeof(line), "{\"since\":%" PRIu64 ",\"period\":%" PRIu64,
			    since_ms, period_of(store));
	if (ary_small_file_replace(store->root, ARY_FILENAME_COMPACTED, line, size, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "compaction_not_recorded", &err);
}

void ary_periodic_open(struct ary_store *store)
{
	if (period_of(store) == 0)
		return;
	uint64_t since_ms = load_since(store);
	if (since_ms > 0)
		atomic_store(&store->compactor->periodic.since_ms, since_ms);
	else
		set_since(store, ary_less_u64(ary_wall_ms(store->options.env),
					      ary_store_is_blank(store) ? 0 : period_of(store)));
}

void ary_periodic_start(struct ary_store *store)
{
	if (period_of(store) == 0 || !store->options.scrub)
		return;
	atomic_store(&store->compactor->periodic.is_started, true);
	ary_compactor_wake(store);
}

uint64_t ary_periodic_archive_ms_max(const struct ary_store *store)
{
	const struct ary_periodic periodic = state_of(store);
	return periodic.period_ms == 0 ? UINT64_MAX
				       : periodic.since_ms + periodic.period_ms + GRACE_MS;
}

bool ary_periodic_is_overdue(struct ary_store *store)
{
	const struct ary_periodic periodic = state_of(store);
	if (periodic.period_ms == 0)
		return false;
	uint64_t now_ms = ary_wall_ms(store->options.env);
	return ary_periodic_is_late(&periodic, now_ms) || atomic_load(&store->has_leftover) ||
	       ary_archive_expiry_ms(store) <= ary_less_u64(now_ms, OVERDUE_MS);
}

/* ---- Runs ---- */

/* Whether the log has a value that is replaced, removed or expired. A value passes the three checks
 * in this order, so none is missed. */
static bool has_dead_values(struct ary_store *store)
{
	return ary_expiry_has_expired(store) || ary_parts_has_retired(&store->parts, UINT64_MAX) ||
	       ary_store_has_dead_bytes(store);
}

static void warn_if_overdue(struct ary_store *store, uint64_t now_ms)
{
	uint64_t *warned_ms = &store->compactor->periodic.warned_ms;
	if (!has_passed(RETRY_MS, *warned_ms, now_ms) || !ary_periodic_is_overdue(store))
		return;
	*warned_ms = now_ms;
	ary_diag(ARY_DIAG_WARN, "history_overdue",
		 "hint=\"deleted values may stay in the files for longer than --history-max; for "
		 "the cause, see the last compaction_failed, compaction_postponed, leftover_kept "
		 "or read_only\"");
}

uint64_t ary_periodic_check(struct ary_store *store)
{
	if (!atomic_load(&store->compactor->periodic.is_started))
		return UINT64_MAX;
	uint64_t late_ms = atomic_exchange(&store->late_change_ms, 0);
	if (late_ms > 0 && late_ms < state_of(store).since_ms)
		set_since(store, late_ms);
	const struct ary_periodic periodic = state_of(store);
	uint64_t now_ms = ary_wall_ms(store->options.env);
	bool is_writable = !atomic_load(&store->read_only);
	if (is_writable && ary_archive_expiry_ms(store) <= now_ms)
		ary_archive_trim(store);
	if (!is_writable || !ary_periodic_is_due(&periodic, now_ms)) {
		warn_if_overdue(store, now_ms);
	} else if (has_dead_values(store)) {
		(void)ary_compactor_request(store, ARY_EFFORT_PERIODIC);
	} else if (now_ms > periodic.since_ms) {
		/* A crash may have left archive files that the table does not list. */
		ary_archive_trim(store);
		set_since(store, now_ms);
	}
	return POLL_MS;
}

void ary_periodic_begin_run(struct ary_store *store)
{
	atomic_store(&store->compactor->periodic.tried_ms, ary_wall_ms(store->options.env));
}

void ary_periodic_end_run(struct ary_store *store, bool is_complete)
{
	const struct ary_periodic periodic = state_of(store);
	if (is_complete && periodic.tried_ms > periodic.since_ms)
		set_since(store, periodic.tried_ms);
}
