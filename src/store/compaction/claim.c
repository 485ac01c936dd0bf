/* SPDX-License-Identifier: MIT */
#include "store/compaction/claim.h"

#include <inttypes.h>

#include "base/number.h"
#include "store/archive/retention.h"
#include "store/commit/commit.h"
#include "store/space/headroom.h"
#include "store/space/room.h"

/* Added to the bytes that an error asks for, because file systems need some for themselves. */
static const uint64_t MARGIN_BYTES = 1 << 20;

struct claim {
	const struct ary_merge *merge;
	struct ary_archive_estimate estimate;
	struct ary_archive_writer *archive;
	enum ary_status status;
	struct ary_error *err;
};

enum ary_status ary_claim_refuse(uint64_t lacking_bytes, struct ary_error *err)
{
	return ary_fail(err, ARY_NO_SPACE,
			"the disk has no room to compact a segment; free %" PRIu64
			" more bytes, or delete more keys, and compact again",
			lacking_bytes + MARGIN_BYTES);
}

/* Whether a reader holds an input of MERGE. The merge then frees nothing until that reader ends. */
static bool is_being_read(const struct ary_merge *merge)
{
	for (size_t i = 0; i < merge->count; i++) {
		if (ary_segment_has_other_refs(merge->inputs[i]->segment))
			return true;
	}
	return false;
}

/* An oversized segment cannot wait until writes need its space, because by then its merge would
 * have no room. */
static bool is_needed(struct ary_store *store, const struct claim *claim)
{
	return (claim->merge->is_urgent && ary_room_lacking_bytes(store) > 0) ||
	       ary_space_is_oversized(store, claim->estimate.kept_bytes);
}

static uint64_t count_stale(const struct claim *claim)
{
	uint64_t bytes = 0;
	for (size_t i = 0; i < claim->merge->count; i++)
		bytes += atomic_load(&claim->merge->inputs[i]->bytes);
	return ary_less_u64(bytes, claim->estimate.kept_bytes);
}

static bool should_postpone(struct ary_store *store, const struct claim *claim, uint64_t bytes)
{
	if (is_needed(store, claim))
		return false;
	bool frees_little = claim->archive->is_archiving &&
			    claim->estimate.dropped_bytes > count_stale(claim) / 2;
	if (frees_little && is_being_read(claim->merge))
		return bytes + ary_space_capacity_bytes(store) / ARY_HEADROOM_DIVISOR >
		       ary_space_usable_bytes(store);
	return bytes > ary_space_mergeable_bytes(store);
}

static void grant(struct ary_store *store, const struct claim *claim, uint64_t bytes)
{
	uint64_t stale_bytes = count_stale(claim);
	/* A merge that loses lines also makes the whole archive useless. */
	uint64_t lost_bytes = claim->archive->is_archiving ? 0 : ary_archive_count_bytes(store);
	ary_space_claim(store, bytes, stale_bytes + lost_bytes);
	ary_space_note_omitted(store, stale_bytes,
			       ary_less_u64(stale_bytes, claim->estimate.dropped_bytes));
}

/* Commit thread job: decides the claim, so that no write comes in between. */
static void decide(struct ary_store *store, struct ary_job *job)
{
	struct claim *claim = job->context;
	uint64_t kept_bytes = claim->estimate.kept_bytes;
	uint64_t bytes = kept_bytes +
			 (claim->archive->is_archiving ? claim->estimate.dropped_bytes : 0);
	ary_space_take_precount(store);
	if (bytes > ary_space_mergeable_bytes(store))
		ary_space_recount(store);
	uint64_t free_bytes = ary_space_mergeable_bytes(store);
	uint64_t room_bytes = free_bytes + ary_archive_count_bytes(store);
	if (kept_bytes > room_bytes) {
		claim->status = ary_claim_refuse(kept_bytes - room_bytes, claim->err);
		return;
	}
	if (should_postpone(store, claim, bytes)) {
		claim->status = ARY_WOULD_BLOCK;
		return;
	}
	if (bytes > room_bytes) {
		ary_archive_writer_stop(claim->archive);
		bytes = kept_bytes;
	}
	if (bytes > free_bytes && ary_archive_yield(store, bytes - free_bytes))
		ary_space_recount(store);
	grant(store, claim, bytes);
}

enum ary_status ary_claim_begin(struct ary_store *store, const struct ary_merge *merge,
				struct ary_archive_estimate estimate,
				struct ary_archive_writer *archive, struct ary_error *err)
{
	struct claim claim = {merge, estimate, archive, ARY_OK, err};
	struct ary_job job = {.run = decide, .context = &claim};
	ary_space_precount(store);
	ary_commit_run_job(store, &job);
	return claim.status;
}

static void end(struct ary_store *store, struct ary_job *job)
{
	(void)job;
	ary_space_end_claim(store);
}

/* Useless archive files are removed first, so that stalled writes find their space. */
void ary_claim_end(struct ary_store *store)
{
	struct ary_job job = {.run = end};
	if (!atomic_load(&store->read_only))
		ary_archive_trim(store);
	ary_space_precount(store);
	ary_commit_run_job(store, &job);
}
