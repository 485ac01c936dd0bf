/* SPDX-License-Identifier: MIT */
#include "store/recovery/lookahead.h"

#include <inttypes.h>

#include "base/number.h"
#include "env/pages.h"
#include "store/core/apply.h"
#include "store/raftlog/raft_log.h"

void ary_lookahead_init(struct ary_lookahead *ahead, const struct ary_log_reader *reader,
			struct ary_loader *loader, struct ary_upload **held)
{
	*ahead = (struct ary_lookahead){.reader = reader, .loader = loader, .held = held};
}

static enum ary_status visit_line(void *context, const struct ary_scan_line *line,
				  struct ary_error *err)
{
	struct ary_lookahead *ahead = context;
	struct ary_store *store = ahead->loader->store;
	const struct ary_record *record = line->record;
	struct ary_entry entry;
	if (ary_max_u64(record->seq, record->batch) > ahead->committed)
		return ary_fail(err, ARY_CANCELLED, "the record may be uncommitted");
	if (record->op != ARY_OP_SET && record->op != ARY_OP_RM && record->op != ARY_OP_EXPIRE)
		return ARY_OK;
	if (ary_index_get(store->index, record->key, &entry) && entry.seq < record->seq) {
		ary_apply_remove_key(store, record->key);
		ahead->needed_seq = ary_max_u64(ahead->needed_seq, record->seq);
	}
	return ARY_OK;
}

/* Returns whether segment NUMBER was scanned to its end. */
static bool scan_segment(struct ary_lookahead *ahead, uint64_t number)
{
	const struct ary_store *store = ahead->loader->store;
	const struct ary_scan_start all = {.offset = 0};
	struct ary_segment *segment;
	struct ary_scan_report scan = {.torn = false};
	struct ary_error err;
	enum ary_status status = ary_segment_open(store->dir, number, 0, &segment, &err);
	if (status != ARY_OK)
		return false;
	ahead->committed = UINT64_MAX;
	if (store->is_replicated && ary_segment_bytes(segment) > 0)
		status = ary_raft_log_find_committed(segment, &ahead->committed, &err);
	if (status == ARY_OK)
		status = ary_scan(ary_segment_file(segment), "", all, visit_line, ahead, &scan,
				  &err);
	ary_segment_unref(segment);
	return status == ARY_OK && !scan.torn;
}

void ary_lookahead_run(struct ary_lookahead *ahead)
{
	const struct ary_log_reader *reader = ahead->reader;
	ahead->has_failed = ahead->has_failed || ary_loader_drain(ahead->loader) != ARY_OK;
	if (ahead->has_failed)
		return;
	for (size_t i = 0; i < reader->inventory->segment_count; i++) {
		uint64_t number = reader->inventory->segments[i];
		bool is_listed = reader->known_seqs != NULL && reader->known_seqs[i] > 0;
		if (number >= reader->validator.number && !is_listed &&
		    !scan_segment(ahead, number))
			break;
	}
	ary_parts_drop_retired_held(ahead->held, reader->validator.seq_last);
	/* The loader defragments the index, and measures it again. */
	ahead->has_failed = ary_loader_drain(ahead->loader) != ARY_OK;
	ary_pages_trim();
}

enum ary_status ary_lookahead_check(const struct ary_lookahead *ahead, uint64_t seq,
				    struct ary_error *err)
{
	if (ahead->has_failed)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the index");
	if (seq >= ahead->needed_seq)
		return ARY_OK;
	return ary_fail(err, ARY_IO,
			"the record with seq %" PRIu64
			" vanished while the log was read; check the disk, and start again",
			ahead->needed_seq);
}
