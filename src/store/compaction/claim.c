/* SPDX-License-Identifier: MIT */
#include "store/compaction/claim.h"

#include <inttypes.h>

#include "base/number.h"
#include "store/archive/retention.h"
#include "store/commit/commit.h"
#include "store/space/admission.h"
#include "store/space/quota.h"
#include "store/space/retired.h"

/* Added to the bytes that an error asks for, because file systems need some for themselves. */
enum { MARGIN_BYTES = 1 << 20, MARGIN_DIVISOR = 32 };

struct claim {
	const struct ary_merge *merge;
	uint64_t history_bytes;
	struct ary_archive_writer *archive;
	enum ary_status status;
	struct ary_error *err;
};

enum ary_status ary_claim_refuse(uint64_t lacking_bytes, uint64_t history_bytes,
				 struct ary_error *err)
{
	return ary_fail(err, ARY_NO_SPACE,
			"the disk has no room to compact a segment; free %" PRIu64
			" more bytes, or delete more keys, and compact again",
			lacking_bytes + ary_max_u64(history_bytes + history_bytes / MARGIN_DIVISOR,
						    MARGIN_BYTES));
}

uint64_t ary_claim_bytes_max(struct ary_store *store)
{
	return ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES) + ary_space_count_history(store) +
	       ary_retired_bytes(store);
}

/* Whether a reader holds an input of MERGE. The merge then frees nothing until that reader ends. */
static bool is_being_read(const struct ary_merge *merge)
{
	for (size_t i = 0; i < merge->count; i++) {
		const struct ary_segment *segment = merge->inputs[i]->segment;
		if (ary_segment_has_other_refs(segment) || ary_segment_is_pinned(segment))
			return true;
	}
	return false;
}

/* Whether writes lack the space that the merges of this run free. */
static bool is_needed(struct ary_store *store, const struct claim *claim)
{
	return claim->merge->is_urgent && ary_space_lacking_bytes(store) > 0;
}

static bool should_postpone(struct ary_store *store, const struct claim *claim, uint64_t bytes)
{
	if (ary_space_yields(ary_space_level(store), ARY_SPACE_HISTORY, is_needed(store, claim)))
		return false;
	bool frees_little = claim->archive->is_archiving &&
			    claim->history_bytes > claim->merge->stale_bytes / 2;
	if (frees_little && is_being_read(claim->merge))
		return bytes + ary_space_capacity_bytes(store) / ARY_HISTORY_RESERVE_DIVISOR >
		       ary_space_free_bytes(store, ARY_SPACE_FOR_VALUES);
	return bytes > ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES);
}

/* Commit thread job: decides the claim, so that no write comes in between. */
static void decide(struct ary_store *store, struct ary_job *job)
{
	struct claim *claim = job->context;
	uint64_t kept_bytes = claim->merge->kept_bytes;
	uint64_t bytes = kept_bytes + (claim->archive->is_archiving ? claim->history_bytes : 0);
	ary_space_take_precount(store);
	if (is_needed(store, claim))
		ary_space_revoke_pins(store, ary_space_level(store));
	if (bytes > ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES))
		ary_space_recount(store);
	uint64_t free_bytes = ary_space_free_bytes(store, ARY_SPACE_FOR_MERGES);
	uint64_t bytes_max = ary_claim_bytes_max(store);
	if (kept_bytes > bytes_max) {
		claim->status =
			ary_claim_refuse(kept_bytes - bytes_max, claim->history_bytes, claim->err);
		return;
	}
	/* Pins that are left were not revoked, or a read of theirs is just ending. */
	bytes_max -= ary_min_u64(bytes_max, ary_retired_bytes(store));
	if (kept_bytes > bytes_max || should_postpone(store, claim, bytes)) {
		claim->status = ARY_WOULD_BLOCK;
		return;
	}
	if (bytes > bytes_max) {
		ary_archive_writer_stop(claim->archive);
		bytes = kept_bytes;
	}
	if (bytes > free_bytes && ary_archive_yield(store, bytes - free_bytes))
		ary_space_recount(store);
	/* A merge that loses lines also makes the whole archive useless. */
	uint64_t lost_bytes = claim->archive->is_archiving ? 0 : ary_archive_count_bytes(store);
	ary_space_claim(store, bytes, claim->merge->stale_bytes + lost_bytes);
	ary_space_note_merge(store, claim->merge->stale_bytes, claim->history_bytes);
}

enum ary_status ary_claim_begin(struct ary_store *store, const struct ary_merge *merge,
				uint64_t history_bytes, struct ary_archive_writer *archive,
				struct ary_error *err)
{
	struct claim claim = {merge, history_bytes, archive, ARY_OK, err};
	struct ary_job job = {.run = decide, .context = &claim};
	ary_space_precount(store);
	ary_commit_run_job(store, &job);
	return claim.status;
}

static void end(struct ary_store *store, struct ary_job *job)
{
	const uint64_t *refused_bytes = job->context;
	ary_space_end_claim(store);
	if (*refused_bytes > 0)
		ary_space_note_failure(store, *refused_bytes, 0);
}

/* Useless archive files are removed first, so that stalled writes find their space. */
void ary_claim_end(struct ary_store *store, const struct ary_merge *merge, enum ary_status status)
{
	uint64_t bytes = status == ARY_NO_SPACE ? merge->kept_bytes + merge->stale_bytes : 0;
	struct ary_job job = {.run = end, .context = &bytes};
	if (!atomic_load(&store->read_only))
		ary_archive_trim(store);
	ary_space_precount(store);
	ary_commit_run_job(store, &job);
}
