/* SPDX-License-Identifier: MIT */
#include "store/recovery/snapshot.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/raftlog/raft_log.h"
#include "store/space/space.h"

/* The index is read in pages of up to PAGE_KEYS keys. A write that adds or removes a key waits
 * while a page is read, so pages are short. */
enum { PAGE_KEYS = 256, BLOCK_BYTES = 1 << 16 };

/* SNAPSHOT is written once the log has grown by a certain multiple of the index's size. When the
 * store closes, that threshold is divided by this number. */
enum { CLOSING_DIVISOR = 8 };

struct listed_slot {
	uint32_t slot;
	uint32_t position; /* of the segment in SNAPSHOT, plus 1 */
};

struct writer {
	struct ary_store *store;
	bool is_closing; /* no other thread runs; `pacer` and `cancelled` are NULL */
	struct ary_pacer *pacer;
	const atomic_bool *cancelled;
	struct ary_file *file;
	struct ary_snapshot_head head;
	struct ary_buf footer;	       /* begins with an array of struct ary_snapshot_segment */
	struct ary_buf slots;	       /* array of uint32_t: the table slot of each segment */
	struct listed_slot *positions; /* `head.listed_count` of them, sorted by slot */
	uint64_t seq_last; /* the last seq of the segments whose keys go into SNAPSHOT */
	struct ary_buf block;
	struct ary_buf last; /* the key that was visited last */
	size_t page;	     /* keys visited in the current scan of the index; at most PAGE_KEYS */
	bool has_more;	     /* the current scan has stopped before the end of the index */
	uint64_t offset;     /* the file offset of the next write */
	enum ary_status status;
	struct ary_error err;
};

static void append(struct writer *writer, struct ary_buf *out, const void *data, size_t size)
{
	/* The footer grows with the large values. SNAPSHOT is only a cache, so it may fail. */
	bool fits = out->size + size <= ary_memory_cap(ARY_MEMORY_SNAPSHOT);
	if (writer->status == ARY_OK &&
	    (!fits || !ary_buf_append(out, (struct ary_bytes){data, size})))
		writer->status = ary_fail(&writer->err, ARY_NO_MEMORY,
					  "no memory for " ARY_FILENAME_SNAPSHOT);
}

static void run_job(struct writer *writer, void (*run)(struct ary_store *, struct ary_job *))
{
	struct ary_job job = {.run = run, .context = writer};
	if (writer->is_closing)
		run(writer->store, &job);
	else
		ary_commit_run_job(writer->store, &job);
}

/* ---- Choosing the segments ---- */

/* Whether a new SNAPSHOT is worth writing, given that the next start could then skip BYTES bytes of
 * the log. The threshold is lower if the store IS_CLOSING. */
static bool is_worth_writing(const struct ary_store *store, uint64_t bytes, bool is_closing)
{
	uint64_t bytes_min = store->options.checkpoint_bytes_min;
	uint64_t index_bytes = ary_index_memory_bytes(store->index);
	uint64_t wanted = store->options.snapshot_ratio * index_bytes;
	if (index_bytes > store->options.snapshot_index_bytes_max)
		return false;
	return bytes_min > 0 && bytes >= bytes_min &&
	       bytes >= (is_closing ? wanted / CLOSING_DIVISOR : wanted);
}

/* Returns how many segments SNAPSHOT can list: all that come before the last non-empty segment. */
static size_t count_sealed(const struct ary_store *store)
{
	size_t count = store->segments.count;
	while (count > 0 && store->segments.ordered[count - 1]->lines == 0)
		count--;
	return count > 0 ? count - 1 : 0;
}

/* Returns how many bytes of the first COUNT segments the next start would replay. */
static uint64_t unlisted_bytes(const struct ary_store *store, size_t count)
{
	bool exists = atomic_load(&store->has_snapshot);
	uint64_t bytes = 0;
	for (size_t i = 0; i < count; i++) {
		const struct ary_segment_entry *entry = store->segments.ordered[i];
		bytes += exists && entry->in_snapshot ? 0 : atomic_load(&entry->bytes);
	}
	return bytes;
}

/* Whether the first COUNT segments lack SNAPSHOT only because a small store seals them early
 * (ary_space_rotate_bytes). That must not make it write more hint files. */
static bool are_sealed_early(const struct ary_store *store, size_t count)
{
	uint64_t bytes = ary_min_u64(store->options.rotate_bytes, ary_space_segment_bytes(store));
	for (size_t i = 0; i < count; i++) {
		if (store->segments.ordered[i]->merged && !store->segments.ordered[i]->in_snapshot)
			return false;
	}
	return ary_space_rotate_bytes(store) < bytes && unlisted_bytes(store, count) < bytes;
}

static void add_segment(struct writer *writer, const struct ary_segment_entry *entry,
			uint64_t seq_last)
{
	const struct ary_snapshot_segment info = {
		.number = ary_segment_number(entry->segment),
		.base = entry->base,
		.bytes = atomic_load(&entry->bytes),
		.seq_first = entry->seq_first,
		.seq_last = seq_last,
		.lines = entry->lines,
		.cleaned = entry->cleaned,
		.tombstone_bytes = atomic_load(&entry->tombstone_bytes),
		.removed_ms = atomic_load(&entry->removed_ms),
		.mark_bytes = atomic_load(&entry->mark_bytes),
		.overhead_bytes = atomic_load(&entry->overhead_bytes),
		.is_merged = entry->merged,
		.is_replicated = entry->is_replicated,
	};
	append(writer, &writer->footer, &info, sizeof(info));
	append(writer, &writer->slots, &entry->slot, sizeof(entry->slot));
	writer->head.segment_count++;
}

static int compare_slots(const void *a, const void *b)
{
	const struct listed_slot *left = a, *right = b;
	return (left->slot > right->slot) - (left->slot < right->slot);
}

/* Chooses the segments whose keys go into a new hint file, if one is worth writing. Runs as a job
 * of the commit thread. */
static void choose_segments(struct ary_store *store, struct ary_job *job)
{
	struct writer *writer = job->context;
	const struct ary_segment_table *table = &store->segments;
	size_t count = count_sealed(store);
	/* Write no hint file if the segment table is `broken`: a merge failed to update the index,
	 * so the table does not match the files. */
	if (count == 0 || store->segments.broken || atomic_load(&store->read_only) ||
	    atomic_load(&store->is_damaged) ||
	    (!writer->is_closing && are_sealed_early(store, count)) ||
	    !is_worth_writing(store, unlisted_bytes(store, count), writer->is_closing))
		return;
	writer->positions = ary_alloc(count * sizeof(*writer->positions));
	for (size_t i = 0; i < count; i++) {
		writer->seq_last = table->ordered[i + 1]->seq_first - 1;
		writer->positions[i] =
			(struct listed_slot){table->ordered[i]->slot, (uint32_t)i + 1};
		add_segment(writer, table->ordered[i], writer->seq_last);
	}
	qsort(writer->positions, count, sizeof(*writer->positions), compare_slots);
	writer->head.listed_count = count;
}

/* Returns the position of the segment with SLOT in the segment list of SNAPSHOT, counted from 1.
 * Returns 0 if the segment is not listed. */
static uint32_t position_of(const struct writer *writer, uint32_t slot)
{
	const struct listed_slot wanted = {.slot = slot};
	const struct listed_slot *found = bsearch(&wanted, writer->positions,
						  writer->head.listed_count, sizeof(wanted),
						  compare_slots);
	return found != NULL ? found->position : 0;
}

/* ---- Keys ---- */

static void write_at(struct writer *writer, uint64_t offset, struct ary_bytes bytes)
{
	if (writer->status == ARY_OK)
		writer->status = ary_file_write_bulk(writer->file, offset, bytes, &writer->err);
}

static void write_next(struct writer *writer, struct ary_bytes bytes)
{
	write_at(writer, writer->offset, bytes);
	writer->offset += bytes.size;
}

static void flush_block(struct writer *writer)
{
	struct ary_bytes keys = ary_buf_view(&writer->block);
	const struct ary_snapshot_block block = {
		.bytes = keys.size,
		.hash = ary_hash_long(&writer->head.secret, keys),
	};
	write_next(writer, (struct ary_bytes){(const uint8_t *)&block, sizeof(block)});
	write_next(writer, keys);
	writer->block.size = 0;
}

static void add_key(struct writer *writer, struct ary_bytes key, const struct ary_entry *entry)
{
	uint32_t position = position_of(writer, entry->location.slot);
	/* The index may hold the expiry time 0 for an expired value. Write 1 instead, because the
	 * loader takes 0 for "no TTL". */
	uint64_t expires_ms = ary_max_u64(entry->expiry.ms[ARY_CLOCK_STORE], 1);
	if (position == 0)
		return;
	const struct ary_snapshot_key item = {
		.seq_and_flag = entry->seq << 1 | entry->has_ttl,
		.offset_key_bytes = entry->location.offset << 16 | key.size,
		.size = entry->location.size,
		.segment_index = position - 1,
	};
	append(writer, &writer->block, &item, sizeof(item));
	if (entry->has_ttl)
		append(writer, &writer->block, &expires_ms, sizeof(expires_ms));
	append(writer, &writer->block, key.data, key.size);
	writer->head.keys++;
}

static bool visit_key(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct writer *writer = context;
	add_key(writer, key, entry);
	if (++writer->page < PAGE_KEYS && writer->block.size < BLOCK_BYTES)
		return true;
	writer->has_more = true;
	writer->last.size = 0;
	append(writer, &writer->last, key.data, key.size);
	return false;
}

/* Called after BYTES were written to the new SNAPSHOT file. Applies the compaction's rate limit. */
static void throttle(struct writer *writer, uint64_t bytes)
{
	if (writer->is_closing)
		return;
	ary_pacer_throttle(writer->store, writer->pacer, bytes);
	if (writer->status == ARY_OK && atomic_load(writer->cancelled))
		writer->status = ARY_CANCELLED;
}

static void write_keys(struct writer *writer)
{
	writer->offset = sizeof(writer->head);
	do {
		const struct ary_key_range range = {
			.from = ary_buf_view(&writer->last),
			.after = writer->last.size > 0,
		};
		writer->page = 0;
		writer->has_more = false;
		ary_index_scan(writer->store->index, &range, visit_key, writer);
		uint64_t bytes = writer->block.size;
		if (bytes < BLOCK_BYTES)
			continue;
		flush_block(writer);
		throttle(writer, bytes);
	} while (writer->has_more && writer->status == ARY_OK);
	if (writer->block.size > 0)
		flush_block(writer);
	writer->head.keys_bytes = writer->offset - sizeof(writer->head);
}

/* ---- Footer ---- */

/* Whether SNAPSHOT must describe UPLOAD, because the next start needs the upload but will not read
 * the segments that SNAPSHOT covers. */
static bool is_upload_needed(const struct ary_store *store, const struct ary_upload *upload)
{
	if (upload->large.count > 0)
		return upload->is_current;
	/* A new Raft term ends all unfinished uploads. */
	return !store->is_replicated || upload->by_upload.number > atomic_load(&store->term_seq);
}

static bool add_upload(void *context, const struct ary_upload *upload)
{
	struct writer *writer = context;
	struct ary_buf *out = &writer->footer;
	bool is_listed = upload->is_current && upload->by_set.number <= writer->seq_last;
	struct ary_snapshot_upload item = {
		.upload = upload->by_upload.number,
		.set_seq = is_listed ? upload->by_set.number : 0,
	};
	size_t at = out->size;
	if (!is_upload_needed(writer->store, upload))
		return true;
	if (is_listed)
		item.large = upload->large;
	append(writer, out, &item, sizeof(item));
	for (uint64_t i = 0; i < upload->location_count; i++) {
		const struct ary_location *location = &upload->locations[i];
		const struct ary_snapshot_part part = {
			.number = i,
			.offset = location->offset,
			.size = location->size,
			.segment_index = position_of(writer, location->slot) - 1,
		};
		if (location->size == 0 || position_of(writer, location->slot) == 0)
			continue;
		append(writer, out, &part, sizeof(part));
		item.part_count++;
	}
	if (writer->status != ARY_OK)
		return false;
	if (item.part_count > 0)
		memcpy(out->data + at, &item, sizeof(item));
	else
		out->size = at;
	return true;
}

/* Adds the Raft terms that began in the segments whose keys SNAPSHOT lists. */
static void add_terms(struct writer *writer, const struct ary_term_run *runs, size_t count)
{
	while (count > 0 && runs[count - 1].first > writer->seq_last)
		count--;
	append(writer, &writer->footer, runs, count * sizeof(*runs));
	writer->head.term_count = count;
}

/* Collects the data for the head and the footer of SNAPSHOT. Runs as a job of the commit thread.
 *
 * First syncs the log, and stores the log's last seq in the head. The reason: SNAPSHOT may omit a
 * key because a record in a later segment has changed it. That record must then be durable, and the
 * next start must treat it as committed. */
static void collect_footer(struct ary_store *store, struct ary_job *job)
{
	struct writer *writer = job->context;
	struct ary_snapshot_head *head = &writer->head;
	if (writer->status == ARY_OK)
		writer->status = ary_append_make_durable(store, &writer->err);
	if (writer->status != ARY_OK)
		return;
	for (size_t i = head->listed_count; i < store->segments.count; i++) {
		if (store->segments.ordered[i]->lines > 0)
			add_segment(writer, store->segments.ordered[i], 0);
	}
	struct ary_replicated_log raft_log;
	ary_raft_log_describe(store, &raft_log);
	add_terms(writer, raft_log.terms, raft_log.term_count);
	(void)ary_parts_visit(&store->parts, add_upload, writer);
	head->seq = store->committer.seq_stored;
	head->purged_seq = atomic_load(&store->purged_seq);
	head->last_ms = atomic_load(&store->last_ms);
	head->latest_ms = atomic_load(&store->latest_ms);
	head->is_sharded = atomic_load(&store->is_sharded);
	head->term_seq = atomic_load(&store->term_seq);
	head->members_seq = atomic_load(&store->members_seq);
	head->members = *raft_log.members;
}

/* Hashes the last bytes of each segment, by which the next start recognizes it. These bytes cannot
 * change meanwhile: no merge runs, and appends only add bytes after them. */
static void hash_segments(struct writer *writer)
{
	struct ary_snapshot_segment *segments = (void *)writer->footer.data;
	const uint32_t *slots = (const void *)writer->slots.data;
	for (size_t i = 0; writer->status == ARY_OK && i < writer->head.segment_count; i++) {
		struct ary_segment *segment =
			ary_segment_table_ref(&writer->store->segments, slots[i]);
		writer->status = ary_snapshot_tail_hash(segment, segments[i].bytes,
							&writer->head.secret,
							&segments[i].tail_hash, &writer->err);
		ary_segment_unref(segment);
	}
}

static void write_footer(struct writer *writer)
{
	struct ary_snapshot_head *head = &writer->head;
	run_job(writer, collect_footer);
	hash_segments(writer);
	head->footer_bytes = writer->footer.size;
	head->footer_hash = ary_hash_long(&head->secret, ary_buf_view(&writer->footer));
	write_next(writer, ary_buf_view(&writer->footer));
	ary_snapshot_head_finish(head);
	write_at(writer, 0, (struct ary_bytes){(const uint8_t *)head, sizeof(*head)});
}

/* ---- The file ---- */

/* Fails with NO_SPACE unless the disk has room for the file in addition to its reserve. */
static void check_space(struct writer *writer)
{
	struct ary_store *store = writer->store;
	uint64_t wanted = ary_index_memory_bytes(store->index) + ary_space_reserve_bytes(store);
	uint64_t free_bytes;
	if (ary_space_read(store, &free_bytes) && free_bytes < wanted)
		writer->status = ary_fail(&writer->err, ARY_NO_SPACE,
					  "no room on the disk for " ARY_FILENAME_SNAPSHOT);
}

static void write_file(struct writer *writer)
{
	struct ary_dir *dir = writer->store->dir;
	struct ary_hash_secret *secret = &writer->head.secret;
	check_space(writer);
	if (writer->status == ARY_OK)
		writer->status = ary_random(writer->store->options.env, secret->bytes,
					    sizeof(secret->bytes), &writer->err);
	if (writer->status == ARY_OK)
		writer->status =
			ary_dir_unlink_if_there(dir, ARY_FILENAME_SNAPSHOT_TEMPORARY, &writer->err);
	if (writer->status == ARY_OK)
		writer->status = ary_file_open(dir, ARY_FILENAME_SNAPSHOT_TEMPORARY,
					       ARY_OPEN_CREATE_NEW, &writer->file, &writer->err);
	if (writer->status != ARY_OK)
		return;
	write_keys(writer);
	write_footer(writer);
	if (writer->status == ARY_OK)
		writer->status = ary_file_sync(writer->file, &writer->err);
	if (writer->status == ARY_OK)
		writer->status = ary_file_close(writer->file, &writer->err);
	else
		(void)ary_file_close(writer->file, NULL);
	if (writer->status != ARY_OK)
		(void)ary_dir_unlink_if_there(dir, ARY_FILENAME_SNAPSHOT_TEMPORARY, NULL);
}

/* Sets `in_snapshot` for each segment whose keys the new SNAPSHOT lists. The next start can skip
 * these segments. Runs as a job of the commit thread. */
static void note_listed(struct ary_store *store, struct ary_job *job)
{
	const struct writer *writer = job->context;
	for (size_t i = 0; i < writer->head.listed_count; i++)
		store->segments.ordered[i]->in_snapshot = true;
}

/* Syncs the directory, so that the rename or removal of SNAPSHOT is durable. */
static enum ary_status sync_name(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status = ary_store_sync_dir(store, store->dir, err);
	/* After a failed sync the store must stop writing. The error may concern the directory
	 * entry of a new segment, and the kernel reports an fsync error only once. */
	if (status != ARY_OK)
		ary_store_set_read_only(store, err);
	return status;
}

/* Renames the temporary file to SNAPSHOT, durably. */
static void commit_file(struct writer *writer)
{
	struct ary_store *store = writer->store;
	struct ary_dir *dir = store->dir;
	writer->status = ary_dir_rename(dir, ARY_FILENAME_SNAPSHOT_TEMPORARY, ARY_FILENAME_SNAPSHOT,
					&writer->err);
	if (writer->status != ARY_OK) {
		(void)ary_dir_unlink_if_there(dir, ARY_FILENAME_SNAPSHOT_TEMPORARY, NULL);
		return;
	}
	atomic_store(&store->has_snapshot, true);
	writer->status = sync_name(store, &writer->err);
	if (writer->status != ARY_OK)
		return;
	run_job(writer, note_listed);
	/* If damage was found meanwhile, remove the new hint file. With it, the next start would
	 * skip the damaged segment and miss the damage. */
	if (atomic_load(&store->is_damaged))
		writer->status = ary_snapshot_remove(store, &writer->err);
}

void ary_snapshot_write_if_due(struct ary_store *store, struct ary_pacer *pacer,
			       const atomic_bool *cancelled)
{
	struct writer *writer = ARY_NEW(struct writer);
	uint64_t begun_ns = ary_monotonic_ns(store->options.env);
	writer->store = store;
	writer->is_closing = pacer == NULL;
	writer->pacer = pacer;
	writer->cancelled = cancelled;
	run_job(writer, choose_segments);
	if (writer->head.listed_count > 0) {
		if (writer->status == ARY_OK)
			write_file(writer);
		if (writer->status == ARY_OK)
			commit_file(writer);
		if (writer->status == ARY_OK)
			ary_diag(ARY_DIAG_INFO, "snapshot_written",
				 "keys=%" PRIu64 " logs=%" PRIu64 " bytes=%" PRIu64 " ms=%" PRIu64,
				 writer->head.keys, writer->head.listed_count, writer->offset,
				 (ary_monotonic_ns(store->options.env) - begun_ns) / 1000000);
		else if (writer->status != ARY_CANCELLED)
			ary_diag_failure(ARY_DIAG_WARN, "snapshot_not_written", &writer->err);
	}
	free(writer->positions);
	ary_buf_release(&writer->footer);
	ary_buf_release(&writer->slots);
	ary_buf_release(&writer->block);
	ary_buf_release(&writer->last);
	free(writer);
}

void ary_snapshot_seal_active(struct ary_store *store)
{
	const struct ary_segment_entry *active = store->committer.active;
	struct ary_error err;
	/* A replicated store writes no SNAPSHOT when it closes, so its active segment need not be
	 * sealed. A command that only reads has begun no timeline, so it must use no revision. */
	if (active == NULL || store->is_replicated || store->options.no_expiry_writes ||
	    atomic_load(&store->read_only) ||
	    atomic_load(&active->bytes) < store->options.checkpoint_bytes_min ||
	    !is_worth_writing(store, unlisted_bytes(store, store->segments.count), true))
		return;
	if (ary_append_seal(store, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "snapshot_not_written", &err);
}

void ary_snapshot_write_at_close(struct ary_store *store)
{
	if (!store->is_replicated)
		ary_snapshot_write_if_due(store, NULL, NULL);
}

enum ary_status ary_snapshot_remove(struct ary_store *store, struct ary_error *err)
{
	if (!atomic_exchange(&store->has_snapshot, false))
		return ARY_OK;
	enum ary_status status = ary_dir_unlink_if_there(store->dir, ARY_FILENAME_SNAPSHOT, err);
	if (status == ARY_OK)
		return sync_name(store, err);
	atomic_store(&store->has_snapshot, true);
	return status;
}

void ary_snapshot_disable(struct ary_store *store)
{
	struct ary_error err;
	if (atomic_exchange(&store->is_damaged, true) || store->opened_read_only)
		return;
	if (ary_snapshot_remove(store, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", &err);
}
