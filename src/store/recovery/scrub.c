/* SPDX-License-Identifier: MIT */
#include "store/recovery/scrub.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "store/core/rate_limit.h"
#include "store/datadir/log_reader.h"
#include "store/recovery/snapshot.h"

/* A log that the open did not read, and that is still to be verified. */
struct ary_unread_log {
	uint32_t slot;
	uint64_t seq_first;
	uint64_t bytes;
	uint64_t lines;
};

/* The thread that verifies unread records in the background. */
struct ary_scrubber {
	struct ary_thread thread;
	struct ary_pacer pacer;
	struct ary_unread_log *logs; /* owned */
	size_t log_count;
	uint64_t bytes; /* the thread's own: verified so far */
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

/* The reader has already verified LINE. */
static enum ary_status pass_line(void *context, const struct ary_scan_line *line,
				 struct ary_error *err)
{
	struct ary_store *store = context;
	struct ary_scrubber *scrubber = store->scrubber;
	if (ary_pacer_is_stopped(&scrubber->pacer))
		return ary_fail(err, ARY_CANCELLED, "the store is closing");
	scrubber->bytes += line->line.size;
	ary_pace(store, &scrubber->pacer, line->line.size);
	return ARY_OK;
}

static void tell_failure(struct ary_store *store, const struct ary_error *err)
{
	bool is_damage = err->status == ARY_CORRUPT;
	ary_diag_failure(ARY_DIAG_ERROR, is_damage ? "damage_found" : "proof_failed", err);
	if (!is_damage)
		return;
	ary_order_tell_damage(store, err);
	/* A cluster's store goes on until it is opened anew, and heals then. */
	if (store->options.order == NULL)
		ary_store_latch(store, err);
}

/* CORRUPT: the log is damaged. CANCELLED: the thread is to end. Others: the log cannot be read. If
 * it is gone, a merge has replaced it, and has verified it by that. */
static enum ary_status verify_log(struct ary_store *store, const struct ary_unread_log *log)
{
	struct ary_error err;
	struct ary_segment *segment = ary_logs_ref(&store->logs, log->slot);
	if (segment == NULL)
		return ARY_OK;
	const struct ary_scan_start range = {.seq = log->seq_first - 1, .end = log->bytes};
	enum ary_status status =
		ary_log_reader_read_log(segment, range, log->lines, pass_line, store, &err);
	/* A file that a merge has replaced takes room until nobody holds it. */
	ary_segment_unref(segment);
	if (status != ARY_OK && status != ARY_CANCELLED)
		tell_failure(store, &err);
	return status;
}

static void run(void *context)
{
	struct ary_store *store = context;
	struct ary_scrubber *scrubber = store->scrubber;
	size_t verified = 0;
	for (size_t i = 0; i < scrubber->log_count; i++) {
		enum ary_status status = verify_log(store, &scrubber->logs[i]);
		if (status == ARY_CANCELLED || status == ARY_CORRUPT)
			return;
		/* If one cannot be read, the others may still be. */
		verified += status == ARY_OK;
	}
	if (verified == scrubber->log_count)
		ary_diag(ARY_DIAG_INFO, "logs_proved", "logs=%zu bytes=%" PRIu64, verified,
			 scrubber->bytes);
}

void ary_scrub_start(struct ary_store *store)
{
	struct ary_scrubber *scrubber = store->scrubber;
	struct ary_error err;
	if (store->logs.count == 0 || !store->options.prove_logs)
		return;
	scrubber->logs = ary_alloc(store->logs.count * sizeof(*scrubber->logs));
	for (size_t i = 0; i < store->logs.count; i++) {
		const struct ary_log *log = store->logs.ordered[i];
		if (!log->is_listed)
			continue;
		scrubber->logs[scrubber->log_count++] = (struct ary_unread_log){
			.slot = ary_segment_slot(log->segment),
			.seq_first = log->seq_first,
			.bytes = atomic_load(&log->bytes),
			.lines = log->lines,
		};
	}
	if (scrubber->log_count > 0 &&
	    ary_thread_start(&scrubber->thread, "scrub", run, store, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "proof_failed", &err);
}

void ary_scrub_stop(struct ary_store *store)
{
	struct ary_scrubber *scrubber = store->scrubber;
	ary_pacer_stop(&scrubber->pacer);
	ary_thread_join(&scrubber->thread);
	free(scrubber->logs);
	scrubber->logs = NULL;
	scrubber->log_count = 0;
}
