/* SPDX-License-Identifier: MIT */
#include "store/recovery/scrub.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/memory/pressure.h"
#include "store/core/rate_limit.h"
#include "store/datadir/log_reader.h"

/* A segment that recovery skipped, and that the scrub must verify. */
struct ary_scrub_segment {
	uint32_t slot;
	uint64_t seq_first;
	uint64_t bytes;
	uint64_t lines;
};

/* The thread that verifies, in the background, the segments that recovery skipped. */
struct ary_scrubber {
	struct ary_thread thread;
	struct ary_pacer pacer;
	struct ary_scrub_segment *segments; /* owned */
	size_t segment_count;
	uint64_t bytes; /* verified so far; only the scrub thread uses it */
};

struct ary_scrubber *ary_scrubber_create(void)
{
	struct ary_scrubber *scrubber = ARY_NEW(struct ary_scrubber);
	ary_pacer_init(&scrubber->pacer);
	return scrubber;
}

void ary_scrubber_destroy(struct ary_scrubber *scrubber)
{
	ary_pacer_release(&scrubber->pacer);
	free(scrubber);
}

/* Counts the bytes of LINE, and applies the scrub's rate limit. Does not verify LINE, because the
 * caller, the log reader, already has. */
static enum ary_status pace_line(void *context, const struct ary_scan_line *line,
				 struct ary_error *err)
{
	struct ary_store *store = context;
	struct ary_scrubber *scrubber = store->scrubber;
	if (ary_pacer_is_stopped(&scrubber->pacer))
		return ary_fail(err, ARY_CANCELLED, "the store is closing");
	scrubber->bytes += line->line.size;
	ary_pacer_throttle(store, &scrubber->pacer, line->line.size);
	return ARY_OK;
}

static void report_failure(struct ary_store *store, const struct ary_error *err)
{
	bool is_damage = err->status == ARY_CORRUPT;
	/* Writes end first, so that none is accepted after the message. Only a single-node store
	 * becomes read-only. A replicated store stays writable until it is reopened, and is then
	 * repaired from its peers. */
	if (is_damage && store->options.replicator == NULL)
		ary_store_set_read_only(store, err);
	ary_diag_failure(ARY_DIAG_ERROR, is_damage ? "damage_found" : "proof_failed", err);
	if (is_damage)
		ary_replicator_report_damage(store, err);
}

/* Verifies one segment. CORRUPT if it is damaged. CANCELLED if the thread must stop. Other errors:
 * it cannot be read. OK if the segment is gone: the merge that replaced it has verified it. */
static enum ary_status verify_segment(struct ary_store *store,
				      const struct ary_scrub_segment *unread)
{
	struct ary_error err;
	struct ary_segment *segment = ary_segment_table_ref(&store->segments, unread->slot);
	if (segment == NULL)
		return ARY_OK;
	const struct ary_scan_start range = {.seq = unread->seq_first - 1, .end = unread->bytes};
	enum ary_status status =
		ary_log_reader_read_segment(segment, range, unread->lines, pace_line, store, &err);
	/* Release the segment at once. If a merge has replaced it, its file uses disk space until
	 * the last reference is released. */
	ary_segment_unref(segment);
	if (status != ARY_OK && status != ARY_CANCELLED)
		report_failure(store, &err);
	return status;
}

static void run(void *context)
{
	struct ary_store *store = context;
	struct ary_scrubber *scrubber = store->scrubber;
	size_t verified = 0;
	ary_pressure_guard_thread(ARY_CLAIM_JOB_MS);
	for (size_t i = 0; i < scrubber->segment_count; i++) {
		enum ary_status status = verify_segment(store, &scrubber->segments[i]);
		if (status == ARY_CANCELLED || status == ARY_CORRUPT)
			return;
		/* An unreadable segment does not stop the scrub: the others may be readable. */
		verified += status == ARY_OK;
	}
	if (verified == scrubber->segment_count)
		ary_diag(ARY_DIAG_INFO, "logs_proved", "logs=%zu bytes=%" PRIu64, verified,
			 scrubber->bytes);
}

void ary_scrub_start(struct ary_store *store)
{
	struct ary_scrubber *scrubber = store->scrubber;
	struct ary_error err;
	if (store->segments.count == 0 || !store->options.scrub)
		return;
	scrubber->segments = ary_alloc(store->segments.count * sizeof(*scrubber->segments));
	for (size_t i = 0; i < store->segments.count; i++) {
		const struct ary_segment_entry *entry = store->segments.ordered[i];
		if (!entry->in_snapshot)
			continue;
		scrubber->segments[scrubber->segment_count++] = (struct ary_scrub_segment){
			.slot = entry->slot,
			.seq_first = entry->seq_first,
			.bytes = atomic_load(&entry->bytes),
			.lines = entry->lines,
		};
	}
	if (scrubber->segment_count > 0 &&
	    ary_thread_start(&scrubber->thread, "scrub", run, store, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "proof_failed", &err);
}

void ary_scrub_stop(struct ary_store *store)
{
	struct ary_scrubber *scrubber = store->scrubber;
	ary_pacer_stop(&scrubber->pacer);
	ary_thread_join(&scrubber->thread);
	free(scrubber->segments);
	scrubber->segments = NULL;
	scrubber->segment_count = 0;
}
