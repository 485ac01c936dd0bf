/* SPDX-License-Identifier: MIT */
#include "store/recovery/snapshot.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "base/number.h"
#include "log/filename.h"
#include "store/commit/append.h"
#include "store/commit/commit.h"
#include "store/raftlog/raft_log.h"

/* Adding or removing a key waits for a page, so pages are short. */
enum { PAGE_KEYS = 256, BLOCK_BYTES = 1 << 16 };

/* At a close, the bytes that the next start need not read pay sooner than while the store runs. */
enum { CLOSING_PART = 8 };

struct writing {
	struct ary_store *store;
	bool is_closing; /* no other thread runs, and the next two are NULL */
	struct ary_pacer *pacer;
	const atomic_bool *cancelled;
	struct ary_file *file;
	struct ary_snapshot_head head;
	struct ary_buf logs;  /* of struct ary_snapshot_log */
	struct ary_buf slots; /* of uint32_t, one for each log */
	struct ary_buf terms;
	struct ary_buf uploads;
	uint32_t *places; /* by slot: the place of a listed log, plus 1; 0: not listed */
	uint32_t slot_count;
	uint64_t seq_last; /* of the last listed log */
	struct ary_buf block;
	struct ary_buf last; /* the key that was visited last */
	size_t page;	     /* how many keys were visited in this page */
	uint64_t offset;     /* in the file */
	enum ary_status status;
	struct ary_error err;
};

static void append(struct writing *writing, struct ary_buf *out, const void *data, size_t size)
{
	if (writing->status == ARY_OK && !ary_buf_append(out, (struct ary_bytes){data, size}))
		writing->status =
			ary_fail(&writing->err, ARY_NO_MEMORY, "no memory for " ARY_NAME_SNAPSHOT);
}

static void run_job(struct writing *writing, void (*run)(struct ary_store *, struct ary_job *))
{
	struct ary_job job = {.run = run, .context = writing};
	if (writing->is_closing)
		run(writing->store, &job);
	else
		ary_commit_run_job(writing->store, &job);
}

/* ---- Which logs ---- */

/* Whether the next start saves enough if it need not read BYTES more. */
static bool pays(const struct ary_store *store, uint64_t bytes, bool is_closing)
{
	uint64_t bytes_min = store->options.checkpoint_bytes_min;
	uint64_t wanted = store->options.snapshot_ratio * ary_index_memory_bytes(store->index);
	return bytes_min > 0 && bytes >= bytes_min &&
	       bytes >= (is_closing ? wanted / CLOSING_PART : wanted);
}

/* Returns how many logs can be listed: all before the last one that has records. */
static size_t count_sealed(const struct ary_store *store)
{
	size_t count = store->logs.count;
	while (count > 0 && store->logs.ordered[count - 1]->lines == 0)
		count--;
	return count > 0 ? count - 1 : 0;
}

/* Returns the bytes of the first COUNT logs that the next start would read. */
static uint64_t unlisted_bytes(const struct ary_store *store, size_t count)
{
	bool exists = atomic_load(&store->has_snapshot);
	uint64_t bytes = 0;
	for (size_t i = 0; i < count; i++) {
		const struct ary_log *log = store->logs.ordered[i];
		bytes += exists && log->is_listed ? 0 : atomic_load(&log->bytes);
	}
	return bytes;
}

static void add_log(struct writing *writing, const struct ary_log *log, uint64_t seq_last)
{
	const uint32_t slot = ary_segment_slot(log->segment);
	const struct ary_snapshot_log facts = {
		.number = ary_segment_log(log->segment),
		.base = log->base,
		.bytes = atomic_load(&log->bytes),
		.seq_first = log->seq_first,
		.seq_last = seq_last,
		.lines = log->lines,
		.cleaned = log->cleaned,
		.tombstone_bytes = atomic_load(&log->tombstone_bytes),
		.removed_ms = atomic_load(&log->removed_ms),
		.mark_bytes = atomic_load(&log->mark_bytes),
		.overhead_bytes = atomic_load(&log->overhead_bytes),
		.is_merged = log->merged,
		.is_shared = log->is_shared,
	};
	append(writing, &writing->logs, &facts, sizeof(facts));
	append(writing, &writing->slots, &slot, sizeof(slot));
	writing->head.log_count++;
}

/* Job: chooses the logs to list, if a new file pays. */
static void choose_logs(struct ary_store *store, struct ary_job *job)
{
	struct writing *writing = job->context;
	const struct ary_logs *logs = &store->logs;
	size_t count = count_sealed(store);
	/* If the index could not be moved to a merged log, the table does not match the files. */
	if (count == 0 || store->logs.broken || atomic_load(&store->read_only) ||
	    atomic_load(&store->is_damaged) ||
	    !pays(store, unlisted_bytes(store, count), writing->is_closing))
		return;
	writing->slot_count = atomic_load(&logs->slot_next);
	writing->places = ary_alloc(writing->slot_count * sizeof(*writing->places));
	for (size_t i = 0; i < count; i++) {
		writing->seq_last = logs->ordered[i + 1]->seq_first - 1;
		writing->places[ary_segment_slot(logs->ordered[i]->segment)] = (uint32_t)i + 1;
		add_log(writing, logs->ordered[i], writing->seq_last);
	}
	writing->head.listed_count = count;
}

/* Returns the place of a listed log, plus 1. 0: the log with SLOT is not listed. */
static uint32_t place_of(const struct writing *writing, uint32_t slot)
{
	return slot < writing->slot_count ? writing->places[slot] : 0;
}

/* ---- Keys ---- */

static void write_at(struct writing *writing, uint64_t offset, struct ary_bytes bytes)
{
	size_t written;
	if (writing->status == ARY_OK)
		writing->status = ary_file_write_at(writing->file, offset, bytes.data, bytes.size,
						    &written, &writing->err);
}

static void write_next(struct writing *writing, struct ary_bytes bytes)
{
	write_at(writing, writing->offset, bytes);
	writing->offset += bytes.size;
}

static void flush_block(struct writing *writing)
{
	struct ary_bytes keys = ary_buf_view(&writing->block);
	const struct ary_snapshot_block block = {
		.bytes = keys.size,
		.hash = ary_hash_long(&writing->head.secret, keys),
	};
	write_next(writing, (struct ary_bytes){(const uint8_t *)&block, sizeof(block)});
	write_next(writing, keys);
	writing->block.size = 0;
}

static void add_key(struct writing *writing, struct ary_bytes key, const struct ary_entry *entry)
{
	uint32_t place = place_of(writing, entry->location.slot);
	/* In the file, a value that has expired for good expires at 1. */
	uint64_t expires_ms = ary_max_u64(entry->expiry.ms[ARY_CLOCK_STORE], 1);
	if (place == 0)
		return;
	const struct ary_snapshot_key item = {
		.seq_ends = entry->seq << 1 | entry->ends,
		.offset_key_bytes = entry->location.offset << 16 | key.size,
		.size = entry->location.size,
		.log = place - 1,
	};
	append(writing, &writing->block, &item, sizeof(item));
	if (entry->ends)
		append(writing, &writing->block, &expires_ms, sizeof(expires_ms));
	append(writing, &writing->block, key.data, key.size);
	writing->head.keys++;
}

static bool visit_key(void *context, struct ary_bytes key, const struct ary_entry *entry)
{
	struct writing *writing = context;
	add_key(writing, key, entry);
	if (++writing->page < PAGE_KEYS)
		return true;
	writing->last.size = 0;
	append(writing, &writing->last, key.data, key.size);
	return false;
}

/* Lets other work go first, as a compaction does. What is not on disk yet would delay the sync of a
 * client's write, so it never grows beyond a block. */
static void pause_after(struct writing *writing, uint64_t bytes)
{
	if (writing->is_closing)
		return;
	if (writing->status == ARY_OK)
		writing->status = ary_file_sync(writing->file, &writing->err);
	ary_pace(writing->store, writing->pacer, bytes);
	if (writing->status == ARY_OK && atomic_load(writing->cancelled))
		writing->status = ARY_CANCELLED;
}

static void write_keys(struct writing *writing)
{
	writing->offset = sizeof(writing->head);
	do {
		const struct ary_key_range range = {
			.from = ary_buf_view(&writing->last),
			.after = writing->last.size > 0,
		};
		writing->page = 0;
		ary_index_page(writing->store->index, &range, visit_key, writing);
		uint64_t bytes = writing->block.size;
		if (bytes < BLOCK_BYTES)
			continue;
		flush_block(writing);
		pause_after(writing, bytes);
	} while (writing->page == PAGE_KEYS && writing->status == ARY_OK);
	if (writing->block.size > 0)
		flush_block(writing);
	writing->head.keys_bytes = writing->offset - sizeof(writing->head);
}

/* ---- Facts ---- */

/* Whether the next start needs UPLOAD if it does not read the listed logs. */
static bool is_upload_needed(const struct ary_store *store, const struct ary_upload *upload)
{
	if (upload->large.count > 0)
		return upload->present;
	/* A new term ends all uploads. */
	return !store->is_shared || upload->by_upload.number > atomic_load(&store->term_seq);
}

static bool add_upload(void *context, const struct ary_upload *upload)
{
	struct writing *writing = context;
	struct ary_buf *out = &writing->uploads;
	bool is_listed = upload->present && upload->by_set.number <= writing->seq_last;
	struct ary_snapshot_upload item = {
		.upload = upload->by_upload.number,
		.set_seq = is_listed ? upload->by_set.number : 0,
	};
	size_t at = out->size;
	if (!is_upload_needed(writing->store, upload))
		return true;
	if (is_listed)
		item.large = upload->large;
	append(writing, out, &item, sizeof(item));
	for (uint64_t i = 0; i < upload->place_count; i++) {
		const struct ary_location *place = &upload->places[i];
		const struct ary_snapshot_part part = {
			.number = i,
			.offset = place->offset,
			.size = place->size,
			.log = place_of(writing, place->slot) - 1,
		};
		if (place->size == 0 || place_of(writing, place->slot) == 0)
			continue;
		append(writing, out, &part, sizeof(part));
		item.part_count++;
	}
	if (writing->status != ARY_OK)
		return false;
	if (item.part_count > 0)
		memcpy(out->data + at, &item, sizeof(item));
	else
		out->size = at;
	return true;
}

/* Adds the terms that began in listed logs. */
static void add_terms(struct writing *writing, const struct ary_term_run *runs, size_t count)
{
	while (count > 0 && runs[count - 1].first > writing->seq_last)
		count--;
	append(writing, &writing->terms, runs, count * sizeof(*runs));
	writing->head.term_count = count;
}

/* Job: notes all facts but the keys. A key may be missing in the file because of a record in a
 * later log, so that must be durable, and the next start must not take it for uncommitted. */
static void note_facts(struct ary_store *store, struct ary_job *job)
{
	struct writing *writing = job->context;
	struct ary_snapshot_head *head = &writing->head;
	if (writing->status == ARY_OK)
		writing->status = ary_append_secure(store, &writing->err);
	if (writing->status != ARY_OK)
		return;
	for (size_t i = head->listed_count; i < store->logs.count; i++) {
		if (store->logs.ordered[i]->lines > 0)
			add_log(writing, store->logs.ordered[i], 0);
	}
	struct ary_ordered_log raft_log;
	ary_tail_describe(store, &raft_log);
	add_terms(writing, raft_log.terms, raft_log.term_count);
	(void)ary_parts_visit(&store->parts, add_upload, writing);
	head->seq = store->committer.seq_stored;
	head->forgotten = atomic_load(&store->forgotten);
	head->last_ms = atomic_load(&store->last_ms);
	head->latest_ms = atomic_load(&store->latest_ms);
	head->has_places = atomic_load(&store->has_places);
	head->term_seq = atomic_load(&store->term_seq);
	head->members_seq = atomic_load(&store->members_seq);
	head->members = *raft_log.members;
}

/* Hashes the end of each log. None is merged meanwhile, and later records come after that. */
static void hash_logs(struct writing *writing)
{
	struct ary_snapshot_log *logs = (void *)writing->logs.data;
	const uint32_t *slots = (const void *)writing->slots.data;
	for (size_t i = 0; writing->status == ARY_OK && i < writing->head.log_count; i++) {
		struct ary_segment *segment = ary_logs_ref(&writing->store->logs, slots[i]);
		writing->status = ary_snapshot_tail_hash(segment, logs[i].bytes,
							 &writing->head.secret, &logs[i].tail_hash,
							 &writing->err);
		ary_segment_unref(segment);
	}
}

static void write_facts(struct writing *writing)
{
	struct ary_snapshot_head *head = &writing->head;
	run_job(writing, note_facts);
	hash_logs(writing);
	append(writing, &writing->logs, writing->terms.data, writing->terms.size);
	append(writing, &writing->logs, writing->uploads.data, writing->uploads.size);
	head->facts_bytes = writing->logs.size;
	head->facts_hash = ary_hash_long(&head->secret, ary_buf_view(&writing->logs));
	write_next(writing, ary_buf_view(&writing->logs));
	ary_snapshot_sign(head);
	write_at(writing, 0, (struct ary_bytes){(const uint8_t *)head, sizeof(*head)});
}

/* ---- The file ---- */

/* Fails if the disk has no room for the file in addition to its reserve. */
static void check_room(struct writing *writing)
{
	struct ary_store *store = writing->store;
	uint64_t wanted = ary_index_memory_bytes(store->index) + store->options.disk_reserve_bytes;
	uint64_t free_bytes;
	uint64_t total_bytes;
	writing->status = ary_dir_space(store->dir, &free_bytes, &total_bytes, &writing->err);
	if (writing->status == ARY_OK && free_bytes < wanted)
		writing->status = ary_fail(&writing->err, ARY_NO_SPACE,
					   "no room on the disk for " ARY_NAME_SNAPSHOT);
}

static void write_file(struct writing *writing)
{
	struct ary_dir *dir = writing->store->dir;
	struct ary_hash_secret *secret = &writing->head.secret;
	check_room(writing);
	if (writing->status == ARY_OK)
		writing->status = ary_random(writing->store->options.env, secret->bytes,
					     sizeof(secret->bytes), &writing->err);
	if (writing->status == ARY_OK)
		writing->status =
			ary_dir_unlink_if_there(dir, ARY_NAME_SNAPSHOT_TEMPORARY, &writing->err);
	if (writing->status == ARY_OK)
		writing->status = ary_file_open(dir, ARY_NAME_SNAPSHOT_TEMPORARY,
						ARY_OPEN_CREATE_NEW, &writing->file, &writing->err);
	if (writing->status != ARY_OK)
		return;
	write_keys(writing);
	write_facts(writing);
	if (writing->status == ARY_OK)
		writing->status = ary_file_sync(writing->file, &writing->err);
	if (writing->status == ARY_OK)
		writing->status = ary_file_close(writing->file, &writing->err);
	else
		(void)ary_file_close(writing->file, NULL);
	if (writing->status != ARY_OK)
		(void)ary_dir_unlink_if_there(dir, ARY_NAME_SNAPSHOT_TEMPORARY, NULL);
}

/* Job: the next start need not read the listed logs. */
static void note_listed(struct ary_store *store, struct ary_job *job)
{
	const struct writing *writing = job->context;
	for (size_t i = 0; i < writing->head.listed_count; i++)
		store->logs.ordered[i]->is_listed = true;
}

/* Makes the file's name, or that it has none, durable. */
static enum ary_status sync_name(struct ary_store *store, struct ary_error *err)
{
	enum ary_status status = ary_store_sync_names(store, store->dir, err);
	/* The system reports a failure once, and it may concern the name of a new log. */
	if (status != ARY_OK)
		ary_store_latch(store, err);
	return status;
}

/* Gives the file its name. */
static void commit_file(struct writing *writing)
{
	struct ary_store *store = writing->store;
	struct ary_dir *dir = store->dir;
	writing->status =
		ary_dir_rename(dir, ARY_NAME_SNAPSHOT_TEMPORARY, ARY_NAME_SNAPSHOT, &writing->err);
	if (writing->status != ARY_OK) {
		(void)ary_dir_unlink_if_there(dir, ARY_NAME_SNAPSHOT_TEMPORARY, NULL);
		return;
	}
	atomic_store(&store->has_snapshot, true);
	writing->status = sync_name(store, &writing->err);
	if (writing->status != ARY_OK)
		return;
	run_job(writing, note_listed);
	/* Damage that was found meanwhile must not be hidden from the next start. */
	if (atomic_load(&store->is_damaged))
		writing->status = ary_snapshot_drop(store, &writing->err);
}

void ary_snapshot_consider(struct ary_store *store, struct ary_pacer *pacer,
			   const atomic_bool *cancelled)
{
	struct writing *writing = ARY_NEW(struct writing);
	uint64_t begun_ns = ary_monotonic_ns(store->options.env);
	writing->store = store;
	writing->is_closing = pacer == NULL;
	writing->pacer = pacer;
	writing->cancelled = cancelled;
	run_job(writing, choose_logs);
	if (writing->head.listed_count > 0) {
		if (writing->status == ARY_OK)
			write_file(writing);
		if (writing->status == ARY_OK)
			commit_file(writing);
		if (writing->status == ARY_OK)
			ary_diag(ARY_DIAG_INFO, "snapshot_written",
				 "keys=%" PRIu64 " logs=%" PRIu64 " bytes=%" PRIu64 " ms=%" PRIu64,
				 writing->head.keys, writing->head.listed_count, writing->offset,
				 (ary_monotonic_ns(store->options.env) - begun_ns) / 1000000);
		else if (writing->status != ARY_CANCELLED)
			ary_diag_failure(ARY_DIAG_WARN, "snapshot_not_written", &writing->err);
	}
	free(writing->places);
	ary_buf_release(&writing->logs);
	ary_buf_release(&writing->slots);
	ary_buf_release(&writing->terms);
	ary_buf_release(&writing->uploads);
	ary_buf_release(&writing->block);
	ary_buf_release(&writing->last);
	free(writing);
}

void ary_snapshot_seal(struct ary_store *store)
{
	const struct ary_log *active = store->committer.active;
	struct ary_error err;
	/* The machines of a cluster seal their logs together. */
	if (active == NULL || store->is_shared || atomic_load(&store->read_only) ||
	    atomic_load(&active->bytes) < store->options.checkpoint_bytes_min ||
	    !pays(store, unlisted_bytes(store, store->logs.count), true))
		return;
	if (ary_append_seal(store, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "snapshot_not_written", &err);
}

void ary_snapshot_leave(struct ary_store *store)
{
	if (!store->is_shared)
		ary_snapshot_consider(store, NULL, NULL);
}

enum ary_status ary_snapshot_drop(struct ary_store *store, struct ary_error *err)
{
	if (!atomic_exchange(&store->has_snapshot, false))
		return ARY_OK;
	enum ary_status status = ary_dir_unlink_if_there(store->dir, ARY_NAME_SNAPSHOT, err);
	if (status == ARY_OK)
		return sync_name(store, err);
	atomic_store(&store->has_snapshot, true);
	return status;
}

void ary_snapshot_give_up(struct ary_store *store)
{
	struct ary_error err;
	if (atomic_exchange(&store->is_damaged, true) || store->only_reads)
		return;
	if (ary_snapshot_drop(store, &err) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "leftover_kept", &err);
}
