/* SPDX-License-Identifier: MIT */
#include "store/raftlog/raft_log.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/diag.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "env/pages.h"
#include "log/filename.h"
#include "log/scan.h"
#include "store/commit/append.h"
#include "store/commit/watermark_file.h"
#include "store/raftlog/raft_log_private.h"
#include "store/timeline/timeline.h"

/* ---- Terms ---- */

static struct ary_term_run *terms_of(const struct ary_store *store)
{
	return (void *)store->committer.raft_log->terms.data;
}

static size_t term_count(const struct ary_store *store)
{
	return store->committer.raft_log->terms.size / sizeof(struct ary_term_run);
}

/* Makes room for one more struct ary_term_run in TERMS. Aborts if memory is out, which is
 * acceptable because each has 16 bytes, and terms are few. */
static void make_room(struct ary_buf *terms)
{
	if (terms->capacity - terms->size >= sizeof(struct ary_term_run))
		return;
	size_t capacity = 2 * terms->capacity + 16 * sizeof(struct ary_term_run);
	uint8_t *data = ary_alloc(capacity);
	if (terms->size > 0)
		memcpy(data, terms->data, terms->size);
	free(terms->data);
	terms->data = data;
	terms->capacity = capacity;
}

void ary_raft_log_note_term(struct ary_store *store, uint64_t seq, uint64_t term)
{
	const struct ary_term_run run = {.first = seq, .term = term};
	size_t count = term_count(store);
	if (count > 0 && terms_of(store)[count - 1].term == term)
		return;
	make_room(&store->committer.raft_log->terms);
	terms_of(store)[count] = run;
	store->committer.raft_log->terms.size += sizeof(run);
}

void ary_raft_log_note_jump(struct ary_store *store, uint64_t prev, uint64_t seq)
{
	uint64_t term = ary_replicator_term_of(terms_of(store), term_count(store), prev);
	ary_raft_log_note_term(store, prev + 1, 0);
	ary_raft_log_note_term(store, seq, term);
}

uint64_t ary_raft_log_trim_terms(struct ary_store *store)
{
	/* A merge may have kept all entries of its last terms, which followers can still get. */
	enum { RUNS_KEPT = 8 };
	struct ary_term_run *runs = terms_of(store);
	size_t count = term_count(store);
	size_t dropped = 0;
	struct ary_replicated_log log;

	if (count <= RUNS_KEPT)
		return count > 0 ? runs[0].first : 0;
	ary_raft_log_describe(store, &log);
	while (dropped + RUNS_KEPT < count && runs[dropped + RUNS_KEPT].first <= log.base)
		dropped++;
	/* The first run must not be a gap. */
	if (dropped > 0 && runs[dropped].term == 0)
		dropped--;
	if (dropped > 0)
		memmove(runs, runs + dropped, (count - dropped) * sizeof(*runs));
	store->committer.raft_log->terms.size -= dropped * sizeof(*runs);
	return runs[0].first;
}

static void truncate_terms(struct ary_store *store, uint64_t seq)
{
	size_t count = term_count(store);
	while (count > 0 && terms_of(store)[count - 1].first >= seq)
		count--;
	store->committer.raft_log->terms.size = count * sizeof(struct ary_term_run);
}

/* ---- Describing the log ---- */

bool ary_raft_log_is_committed(const struct ary_store *store)
{
	const struct ary_committer *committer = &store->committer;
	return committer->active == NULL ||
	       committer->raft_log->offset == ary_segment_bytes(committer->active->segment);
}

/* Returns the seq after which the log still has every Raft entry. Merged segments lack entries, and
 * so do segments from before the store was replicated. So that seq lies just before the first
 * segment that follows all of those. Each group asks, so the result is cached. */
static uint64_t find_base(const struct ary_store *store)
{
	const struct ary_segment_table *table = &store->segments;
	struct ary_raft_log *raft_log = store->committer.raft_log;
	if (raft_log->whole_generation != table->generation) {
		raft_log->whole_generation = table->generation;
		raft_log->whole_seq = 0;
	}
	if (raft_log->whole_seq > 0)
		return raft_log->whole_seq - 1;
	for (size_t i = table->count; i > 0; i--) {
		const struct ary_segment_entry *entry = table->ordered[i - 1];
		/* The first record of the active segment may be uncommitted still. */
		if (i == table->count && entry->seq_first == 0)
			continue;
		if (entry->merged || !entry->is_replicated)
			break;
		raft_log->whole_seq = entry->seq_first;
	}
	return raft_log->whole_seq > 0 ? raft_log->whole_seq - 1 : store->committer.seq_stored;
}

void ary_raft_log_describe(const struct ary_store *store, struct ary_replicated_log *out)
{
	const struct ary_committer *committer = &store->committer;
	*out = (struct ary_replicated_log){
		.base = find_base(store),
		.committed = committer->seq_stored,
		.last = committer->seq,
		.members = &committer->raft_log->members,
		.next = &committer->raft_log->next,
		.next_seq = committer->raft_log->next_seq,
		.terms = terms_of(store),
		.term_count = term_count(store),
	};
	if (out->term_count > 0)
		out->base = ary_max_u64(out->base, out->terms[0].first);
}

/* ---- Log retention ---- */

uint64_t ary_raft_log_replicated_seq(const struct ary_store *store)
{
	return store->committer.raft_log->replicated_seq;
}

void ary_raft_log_set_replicated_seq(struct ary_store *store, uint64_t seq)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	raft_log->replicated_seq = seq;
	if (raft_log->compact_seq == 0 || seq < raft_log->compact_seq)
		return;
	raft_log->compact_seq = 0;
	store->committer.quiet_stale_bytes = 0;
	store->callbacks.consider_compaction(store);
}

uint64_t ary_raft_log_awaited_seq(const struct ary_store *store)
{
	return store->committer.raft_log->awaited_seq;
}

void ary_raft_log_set_awaited_seq(struct ary_store *store, uint64_t seq)
{
	store->committer.raft_log->awaited_seq = seq;
}

void ary_raft_log_compact_at(struct ary_store *store, uint64_t seq)
{
	store->committer.raft_log->compact_seq = seq;
}

/* ---- Appending ---- */

enum ary_status ary_raft_log_put_first_line(struct ary_store *store, struct ary_append *append,
					    struct ary_record *record, struct ary_error *err)
{
	record->term = ary_replicator_term_of(terms_of(store), term_count(store),
					      ary_max_u64(store->committer.seq, 1));
	return ary_append_line(store, append, record, err);
}

enum ary_status ary_raft_log_put_mark(struct ary_store *store, struct ary_append *append,
				      struct ary_error *err)
{
	struct ary_record record = {.op = ARY_OP_MARK};
	return ary_append_line(store, append, &record, err);
}

/* Writes the group in APPEND as uncommitted entries. Does not sync. */
static enum ary_status write_uncommitted(struct ary_store *store, const struct ary_append *append,
					 struct ary_error *err)
{
	enum ary_status status = ary_append_write(store, append, err);
	if (status != ARY_OK) {
		ary_append_discard(store, append);
		return status;
	}
	store->committer.dirty = true;
	store->committer.wrote = true;
	return ARY_OK;
}

/* Writes the group in APPEND, followed by the leader's LINES. Does not sync. */
static enum ary_status write_entries(struct ary_store *store, struct ary_append *append,
				     struct ary_bytes lines, struct ary_error *err)
{
	if (lines.size > ary_memory_cap(ARY_MEMORY_RAFT_COPY))
		return ary_append_write_with(store, append, lines, err);
	if (ary_buf_append(&store->committer.lines, lines))
		return write_uncommitted(store, append, err);
	ary_append_discard(store, append);
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the records of another node");
}

enum ary_status ary_raft_log_append(struct ary_store *store, struct ary_bytes lines, uint64_t last,
				    uint64_t committed, struct ary_error *err)
{
	struct ary_append append;
	enum ary_status status = ARY_OK;
	/* A full segment can be sealed only while all its entries are committed. On a follower
	 * under constant load, that can be so only here, before the next append. So apply the
	 * entries up to COMMITTED now. */
	if (ary_append_needs_rotation(store))
		status = ary_raft_log_commit(store, committed, err);
	if (status != ARY_OK)
		return status;
	ary_append_seal_if_full(store);
	status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	status = write_entries(store, &append, lines, err);
	if (status == ARY_OK)
		store->committer.seq = last;
	return status;
}

/* Appends RECORD, one of the leader's own Raft records (Term, Members), as a group by itself. */
static enum ary_status append_raft_record(struct ary_store *store, struct ary_record *record,
					  struct ary_error *err)
{
	struct ary_append append;
	ary_append_seal_if_full(store);
	enum ary_status status = ary_append_begin(store, &append, err);
	if (status != ARY_OK)
		return status;
	status = ary_append_line(store, &append, record, err);
	if (status != ARY_OK) {
		ary_append_discard(store, &append);
		return status;
	}
	return write_uncommitted(store, &append, err);
}

enum ary_status ary_raft_log_begin_term(struct ary_store *store, uint64_t term,
					struct ary_error *err)
{
	struct ary_buf timelines = {0};
	enum ary_status status = ary_timeline_propose(store, &timelines, err);
	struct ary_record record = {.op = ARY_OP_TERM,
				    .term = term,
				    .timelines = ary_buf_view(&timelines)};
	if (status == ARY_OK)
		status = append_raft_record(store, &record, err);
	ary_buf_release(&timelines);
	if (status == ARY_OK)
		ary_raft_log_note_term(store, record.seq, term);
	return status;
}

enum ary_status ary_raft_log_put_members(struct ary_store *store, const struct ary_members *members,
					 struct ary_error *err)
{
	struct ary_buf text = {0};
	if (!ary_members_write(members, &text)) {
		ary_buf_release(&text);
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the members");
	}
	struct ary_record record = {.op = ARY_OP_MEMBERS, .members = ary_buf_view(&text)};
	enum ary_status status = append_raft_record(store, &record, err);
	ary_buf_release(&text);
	return status;
}

enum ary_status ary_raft_log_sync(struct ary_store *store, struct ary_error *err)
{
	if (store->committer.dirty)
		return ary_append_sync(store, err);
	ARY_CHECK(ary_append_is_durable(store) || atomic_load(&store->read_only));
	return ARY_OK;
}

/* Replicates the group APPEND, which is already in the local log: sends it to the followers, syncs
 * it, and waits until a quorum has it. */
static enum ary_status replicate(struct ary_store *store, const struct ary_append *append,
				 struct ary_error *err)
{
	const struct ary_replicator *replicator = store->options.replicator;
	const struct ary_buf *lines = &store->committer.lines;
	const struct ary_replicator_group group = {
		.last = store->committer.seq,
		.lines = {lines->data + lines->size - append->data_bytes, append->data_bytes},
		.is_discarded = append->data_bytes > ary_memory_cap(ARY_MEMORY_PEERS),
		.has_batch = append->has_batch,
	};
	struct ary_error own;
	/* Sending takes another buffer, and there is room for only one of that size. */
	if (group.is_discarded)
		ary_pages_discard(lines->data, lines->size);
	enum ary_status status = replicator->submit(replicator->context, &group, err);
	/* CANCELLED: leadership was lost before the group was sent. Truncate it, or it might still
	 * be committed after a restart. */
	if (status == ARY_CANCELLED &&
	    ary_raft_log_truncate(store, append->seq_before + 1, &own) != ARY_OK)
		return ary_fail(err, ARY_UNCERTAIN, "%s", own.text);
	if (status == ARY_OK)
		status = ary_append_sync(store, err);
	return status == ARY_OK ? replicator->wait_for_quorum(replicator->context, err) : status;
}

enum ary_status ary_raft_log_commit_group(struct ary_store *store, struct ary_append *append,
					  struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	/* Only a group of Mark records may follow uncommitted entries. A sealed segment could be
	 * neither truncated nor applied. */
	bool had_uncommitted = !ary_raft_log_is_committed(store);
	ARY_CHECK(!had_uncommitted || !append->has_seal);
	ARY_DCHECK(!had_uncommitted || append->data_bytes == 0);
	/* Every node would refuse a log that skips seqs without a Jump. */
	ARY_CHECK(append->has_jump || committer->seq - append->seq_before <= append->lines);
	enum ary_status status = write_uncommitted(store, append, err);
	if (status != ARY_OK)
		return status;
	if (append->has_jump)
		ary_raft_log_note_jump(store, append->seq_before, committer->seq);
	status = append->data_bytes > 0 ? replicate(store, append, err)
					: ary_append_sync(store, err);
	if (status != ARY_OK || had_uncommitted)
		return status;
	committer->times.synced_ns = ary_monotonic_ns(store->options.env);
	ary_append_account(store, append);
	committer->raft_log->offset = append->has_seal ? 0
						       : ary_segment_bytes(append->active->segment);
	if (append->has_seal)
		ary_append_rotate(store);
	return ARY_OK;
}

enum ary_status ary_raft_log_persist_commit(struct ary_store *store, struct ary_error *err)
{
	struct ary_append append;
	enum ary_status status = ary_append_begin(store, &append, err);
	if (status == ARY_OK)
		status = ary_append_commit(store, &append, err);
	return status == ARY_NO_SPACE ? ARY_OK : status;
}

/* ---- Abandoned uploads ---- */

void ary_raft_log_put_drops(struct ary_store *store, struct ary_append *append, size_t count_max)
{
	struct ary_buf *dropped = &store->committer.raft_log->dropped;
	const uint64_t *seqs = (const void *)dropped->data;
	size_t count = (size_t)ary_min_u64(dropped->size / sizeof(*seqs), count_max);
	enum ary_status status = ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < count; i++) {
		struct ary_record record = {.op = ARY_OP_DROP, .upload = seqs[i]};
		status = ary_append_line(store, append, &record, NULL);
	}
	store->committer.raft_log->dropped_in_group = count * sizeof(*seqs);
}

void ary_raft_log_clear_drops(struct ary_store *store)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	raft_log->dropped.size -= raft_log->dropped_in_group;
	if (raft_log->dropped.size > 0)
		memmove(raft_log->dropped.data, raft_log->dropped.data + raft_log->dropped_in_group,
			raft_log->dropped.size);
	raft_log->dropped_in_group = 0;
}

/* ---- Truncating ---- */

/* The state of the search for the truncation point, which is the first data record whose seq is at
 * least `seq`. */
struct search {
	uint64_t seq;
	uint64_t offset;
	/* Offset of the last line after the truncation point that has a `durable_bytes` field; 0:
	 * there is none. */
	uint64_t watermark_line;
	bool is_found;
};

static enum ary_status search_line(void *context, const struct ary_scan_line *line,
				   struct ary_error *err)
{
	struct search *search = context;
	(void)err;
	if (search->is_found && line->record->has_durable)
		search->watermark_line = line->offset;
	if (search->is_found || ary_record_is_local(line->record->op) ||
	    line->record->seq < search->seq)
		return ARY_OK;
	search->offset = line->offset;
	search->is_found = true;
	return ARY_OK;
}

/* Scans the uncommitted entries for the place to truncate the log: the first entry with
 * `search->seq` or a higher seq. Fails with CORRUPT if there is none. */
static enum ary_status find_truncation_point(struct ary_store *store, struct search *search,
					     struct ary_error *err)
{
	const struct ary_committer *committer = &store->committer;
	struct ary_segment *segment = committer->active->segment;
	const struct ary_scan_start range = {
		.offset = committer->raft_log->offset,
		.seq = committer->seq_stored,
		.end = ary_segment_bytes(segment),
	};
	char name[ARY_FILENAME_BYTES];
	struct ary_scan_report report;
	ary_filename_segment(ary_segment_number(segment), name);
	enum ary_status status =
		ary_scan(ary_segment_file(segment), name, range, search_line, search, &report, err);
	return status != ARY_OK || search->is_found
		       ? status
		       : ary_fail(err, ARY_CORRUPT, "%s: seq %" PRIu64 " is missing", name,
				  search->seq);
}

/* Removes the records from SEQ on from the active segment.
 *
 * A power failure during the truncation may leave a hole at that point, followed by old lines. Each
 * line may state how many bytes were durable before it (`durable_bytes`). If an old line claims
 * that the hole was durable, recovery would report damage. So such lines are truncated first, from
 * last to first, each durably. They are few, because a leader sends no further group until the last
 * one is committed. */
static enum ary_status truncate_file(struct ary_store *store, uint64_t seq, struct ary_error *err)
{
	struct ary_segment *segment = store->committer.active->segment;
	struct search search = {.seq = seq};
	enum ary_status status = ary_raft_log_sync(store, err);
	if (status == ARY_OK)
		status = find_truncation_point(store, &search, err);
	/* Lower the watermark in the file WATERMARK before truncating: it must never cover
	 * truncated bytes, even after a power failure. That file also keeps the commit index, in
	 * case the truncation removes the Mark record that states it. */
	if (status == ARY_OK)
		status = ary_watermark_file_lower(store, ary_segment_number(segment), search.offset,
						  err);
	while (status == ARY_OK && search.watermark_line > 0) {
		status = ary_segment_repair(segment, search.watermark_line, search.watermark_line,
					    err);
		search = (struct search){.seq = seq};
		if (status == ARY_OK)
			status = find_truncation_point(store, &search, err);
	}
	return status == ARY_OK ? ary_segment_repair(segment, search.offset, search.offset, err)
				: status;
}

/* The truncation is made durable before new records reuse the truncated offsets. Otherwise a power
 * failure could leave some of the old records after the new ones. */
enum ary_status ary_raft_log_truncate(struct ary_store *store, uint64_t seq, struct ary_error *err)
{
	struct ary_committer *committer = &store->committer;
	/* After a restart libraft has a lower commit index than the store. It then obeys a leader
	 * whose log has diverged, as after a rollback of that leader's disk. */
	enum ary_status status =
		seq > committer->seq_stored && seq <= committer->seq
			? truncate_file(store, seq, err)
			: ary_fail(err, ARY_CORRUPT,
				   "the leader's log differs from seq %" PRIu64
				   " on, but this node has committed up to seq %" PRIu64,
				   seq, committer->seq_stored);
	if (status != ARY_OK) {
		ary_store_set_read_only(store, err);
		return status;
	}
	ary_diag(ARY_DIAG_INFO, "records_cut",
		 "seq_first=%" PRIu64 " seq_last=%" PRIu64
		 " hint=\"the new leader does not have these records\"",
		 seq, committer->seq);
	committer->dirty = false;
	committer->seq = seq - 1;
	truncate_terms(store, seq);
	/* The segment may now end with records that are not Raft entries, such as a Mark. Apply
	 * them. Otherwise they would count as uncommitted entries, and keep this node from writing
	 * as the leader. */
	return ary_raft_log_commit(store, committer->seq_stored, err);
}

/* ---- Time ---- */

void ary_raft_log_note_time(struct ary_store *store, uint64_t time_ms)
{
	uint64_t told_ms = atomic_load(&store->leader_ms);
	/* Both clocks are rounded down to milliseconds. Subtract 1, so that this node's estimate of
	 * the leader's time is never too late. */
	uint64_t offset_ms = time_ms - ary_monotonic_ms(store->options.env) - 1;
	/* Store the clock offset from the leader's latest message, even if an earlier offset was
	 * higher. Keeping the highest one would let clock drift add up. */
	atomic_store(&store->leader_offset_ms, offset_ms != 0 ? offset_ms : UINT64_MAX);
	while (time_ms > told_ms &&
	       !atomic_compare_exchange_weak(&store->leader_ms, &told_ms, time_ms))
		;
}

void ary_raft_log_become_follower(struct ary_store *store, uint64_t time_ms)
{
	/* If the leader's TIME_MS is more than LATE_MS_MAX behind `leader_ms`, a delayed message
	 * cannot explain it: the leader's clock was ahead and has been corrected. Then set
	 * `leader_ms` back too, or later values would expire too early. */
	static const uint64_t LATE_MS_MAX = 10000;
	if (time_ms != 0 && time_ms + LATE_MS_MAX < atomic_load(&store->leader_ms))
		atomic_store(&store->leader_ms, time_ms);
	if (time_ms != 0)
		ary_raft_log_note_time(store, time_ms);
	atomic_store(&store->is_follower, true);
}

uint64_t ary_raft_log_now_ms(struct ary_store *store)
{
	return ary_clock_is_guessed(store) ? atomic_load(&store->last_ms) : ary_clock_now_ms(store);
}

void ary_raft_log_set_clock(struct ary_store *store, uint64_t offset_ms)
{
	atomic_store(&store->offset_ms, offset_ms);
}

void ary_raft_log_become_leader(struct ary_store *store)
{
	struct ary_raft_log *raft_log = store->committer.raft_log;
	if (!atomic_load(&store->is_follower))
		return;
	/* The store's time must not fall behind the last time received from the old leader. So note
	 * that time as if it were the time of the last record. If this node's clock is behind it,
	 * the clock is treated as one that was set back (store/core/clock.h). */
	ary_clock_note_last(store, ary_max_u64(atomic_load(&store->last_ms),
					       atomic_load(&store->leader_ms)));
	/* Recompute the monotonic expiry times of the values that were loaded when the store was
	 * opened. Those times were derived from a wall clock that may have been wrong. */
	uint64_t now_ms = ary_clock_is_guessed(store) ? ary_clock_local_ms(store)
						      : ary_clock_now_ms(store);
	if (raft_log->loaded_seq > 0)
		ary_index_rebase(store->index, raft_log->loaded_seq,
				 (struct ary_instant){
					 {now_ms, ary_monotonic_ms(store->options.env) + 1}});
	raft_log->loaded_seq = 0;
	atomic_store(&store->is_follower, false);
}
