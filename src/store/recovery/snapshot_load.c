/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/diag.h"
#include "log/filename.h"
#include "store/core/visibility.h"
#include "store/raftlog/raft_log.h"
#include "store/recovery/snapshot.h"

/* A file that is being examined. */
struct examination {
	struct ary_store *store;
	const struct ary_inventory *inventory;
	struct ary_snapshot *snapshot;
	struct ary_segment **segments; /* by place in the inventory: of logs that are not read */
	size_t known_end;	       /* the place after the last of them */
	struct ary_error *err;
};

static const struct ary_snapshot_log *logs_of(const struct ary_snapshot *snapshot)
{
	return (const void *)snapshot->facts;
}

static enum ary_status fail(const struct examination *work, const char *what)
{
	return ary_fail(work->err, ARY_CORRUPT, "%s", what);
}

static enum ary_status fail_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the index");
}

static enum ary_status fail_keys(struct ary_error *err)
{
	return ary_fail(err, ARY_CORRUPT, "the keys in " ARY_NAME_SNAPSHOT " are damaged");
}

/* A disk that fails is no damage: the next start may succeed. */
static enum ary_status read_all(struct ary_file *file, uint64_t offset, void *data, size_t size,
				struct ary_error *err)
{
	size_t got = 0;
	enum ary_status status = ary_file_read_at(file, offset, data, size, &got, err);
	return status != ARY_OK || got == size ? status : fail_keys(err);
}

/* ---- Whether it can be used ---- */

/* Reads the block at *OFFSET, and moves *OFFSET after it. CORRUPT, NO_MEMORY, and failures of the
 * disk. */
static enum ary_status read_block(const struct ary_snapshot *snapshot, uint64_t *offset,
				  struct ary_buf *keys, struct ary_error *err)
{
	struct ary_snapshot_block block;
	uint64_t end = sizeof(snapshot->head) + snapshot->head.keys_bytes;
	if (end - *offset < sizeof(block))
		return fail_keys(err);
	enum ary_status status = read_all(snapshot->file, *offset, &block, sizeof(block), err);
	if (status != ARY_OK)
		return status;
	if (block.bytes > end - *offset - sizeof(block))
		return fail_keys(err);
	keys->size = 0;
	if (!ary_buf_reserve(keys, (size_t)block.bytes))
		return fail_memory(err);
	status = read_all(snapshot->file, *offset + sizeof(block), keys->data, (size_t)block.bytes,
			  err);
	if (status != ARY_OK)
		return status;
	keys->size = (size_t)block.bytes;
	*offset += sizeof(block) + block.bytes;
	return ary_hash_long(&snapshot->head.secret, ary_buf_view(keys)) == block.hash
		       ? ARY_OK
		       : fail_keys(err);
}

static enum ary_status verify_blocks(const struct ary_snapshot *snapshot, struct ary_error *err)
{
	struct ary_buf keys = {0};
	uint64_t offset = sizeof(snapshot->head);
	enum ary_status status = ARY_OK;
	while (status == ARY_OK && offset < sizeof(snapshot->head) + snapshot->head.keys_bytes)
		status = read_block(snapshot, &offset, &keys, err);
	ary_buf_release(&keys);
	return status;
}

/* Reads and verifies the head and the facts. */
static enum ary_status read_facts(struct examination *work)
{
	struct ary_snapshot *snapshot = work->snapshot;
	struct ary_snapshot_head *head = &snapshot->head;
	uint64_t bytes;
	enum ary_status status = ary_file_size(snapshot->file, &bytes, work->err);
	if (status != ARY_OK)
		return status;
	if (bytes < sizeof(*head) ||
	    read_all(snapshot->file, 0, head, sizeof(*head), work->err) != ARY_OK ||
	    !ary_snapshot_is_signed(head))
		return fail(work, "its head is damaged, or of another version of the program");
	if (head->keys_bytes > bytes || head->facts_bytes > bytes ||
	    bytes != sizeof(*head) + head->keys_bytes + head->facts_bytes)
		return fail(work, "its size is not what it says");
	snapshot->facts = ary_try_alloc((size_t)head->facts_bytes);
	if (snapshot->facts == NULL)
		return ary_fail(work->err, ARY_NO_MEMORY, "no memory for it");
	const struct ary_bytes facts = {snapshot->facts, (size_t)head->facts_bytes};
	if (read_all(snapshot->file, sizeof(*head) + head->keys_bytes, snapshot->facts, facts.size,
		     work->err) != ARY_OK ||
	    ary_hash_long(&head->secret, facts) != head->facts_hash)
		return fail(work, "its facts are damaged");
	return ARY_OK;
}

/* Opens the log at PLACE of the inventory if it still begins with what FACTS describe. A listed log
 * must have nothing more. NULL: it is another one. */
static struct ary_segment *open_same(const struct examination *work, size_t place,
				     const struct ary_snapshot_log *facts, bool is_listed)
{
	struct ary_store *store = work->store;
	struct ary_segment *segment;
	uint64_t hash;
	if (work->inventory->logs[place] != facts->number ||
	    work->inventory->bases[place] != facts->base ||
	    ary_segment_open(store->dir, facts->number, ary_logs_slot(&store->logs), &segment,
			     NULL) != ARY_OK)
		return NULL;
	uint64_t bytes = ary_segment_bytes(segment);
	if ((is_listed ? bytes == facts->bytes : bytes >= facts->bytes) &&
	    ary_snapshot_tail_hash(segment, facts->bytes, &work->snapshot->head.secret, &hash,
				   NULL) == ARY_OK &&
	    hash == facts->tail_hash)
		return segment;
	ary_segment_unref(segment);
	return NULL;
}

/* Finds out what has become of log I of the file. It may be as it was, or in a merge that knew all
 * records up to the end of the file. Anything else is another log: an older copy, for example. */
static enum ary_status match_log(struct examination *work, size_t i)
{
	const struct ary_inventory *inventory = work->inventory;
	const struct ary_snapshot_log *facts = &logs_of(work->snapshot)[i];
	bool is_listed = i < work->snapshot->head.listed_count;
	size_t place = 0;
	while (place < inventory->log_count && inventory->logs[place] < facts->number)
		place++;
	if (place == inventory->log_count)
		return fail(work, "one of its logs is missing");
	struct ary_segment *segment = open_same(work, place, facts, is_listed);
	if (segment == NULL)
		return inventory->merges[place].cleaned >= work->snapshot->head.seq
			       ? ARY_OK
			       : fail(work, "the logs are not those it was made of");
	if (!is_listed) {
		ary_segment_unref(segment);
		return ARY_OK;
	}
	work->segments[place] = segment;
	work->snapshot->seqs[place] = facts->seq_last;
	work->snapshot->bytes += facts->bytes;
	work->known_end = place + 1;
	return ARY_OK;
}

/* Opens the logs between those that are not read, too, because the table has the logs in order. */
static enum ary_status match_logs(struct examination *work)
{
	struct ary_store *store = work->store;
	const struct ary_inventory *inventory = work->inventory;
	enum ary_status status = ARY_OK;
	for (size_t i = 0; status == ARY_OK && i < work->snapshot->head.log_count; i++)
		status = match_log(work, i);
	for (size_t i = 0; status == ARY_OK && i < work->known_end; i++) {
		if (work->segments[i] == NULL)
			status = ary_segment_open(store->dir, inventory->logs[i],
						  ary_logs_slot(&store->logs), &work->segments[i],
						  work->err);
	}
	return status;
}

static void restore_log(const struct ary_snapshot_log *facts, struct ary_log *log)
{
	log->sealed = true;
	log->is_listed = true;
	log->merged = facts->is_merged != 0;
	log->is_shared = facts->is_shared != 0;
	log->cleaned = facts->cleaned;
	log->seq_first = facts->seq_first;
	log->base = facts->base;
	log->lines = facts->lines;
	atomic_store(&log->tombstone_bytes, facts->tombstone_bytes);
	atomic_store(&log->removed_ms, facts->removed_ms);
	atomic_store(&log->mark_bytes, facts->mark_bytes);
	atomic_store(&log->overhead_bytes, facts->overhead_bytes);
	atomic_store(&log->bytes, facts->bytes);
}

/* Adds the logs to the table. */
static void add_logs(struct examination *work)
{
	struct ary_snapshot *snapshot = work->snapshot;
	const struct ary_snapshot_log *facts = logs_of(snapshot);
	size_t next = 0;
	for (size_t i = 0; i < work->known_end; i++) {
		uint64_t number = work->inventory->logs[i];
		ary_store_map(work->store, work->segments[i]);
		struct ary_log *log = ary_logs_append(&work->store->logs, work->segments[i]);
		work->segments[i] = NULL;
		if (snapshot->seqs[i] == 0)
			continue;
		while (facts[next].number < number)
			next++;
		restore_log(&facts[next], log);
		snapshot->logs[next] = log;
	}
}

static enum ary_status examine(struct examination *work)
{
	struct ary_snapshot *snapshot = work->snapshot;
	size_t count = work->inventory->log_count;
	enum ary_status status = read_facts(work);
	if (status != ARY_OK)
		return status;
	snapshot->logs = ary_try_alloc_zeroed(snapshot->head.log_count * sizeof(*snapshot->logs));
	snapshot->seqs = ary_try_alloc_zeroed((count + 1) * sizeof(*snapshot->seqs));
	work->segments = ary_try_alloc_zeroed((count + 1) * sizeof(*work->segments));
	if (snapshot->logs == NULL || snapshot->seqs == NULL || work->segments == NULL)
		return ary_fail(work->err, ARY_NO_MEMORY, "no memory for it");
	status = match_logs(work);
	if (status == ARY_OK)
		status = verify_blocks(snapshot, work->err);
	if (status == ARY_OK)
		add_logs(work);
	for (size_t i = 0; i < count; i++)
		ary_segment_unref(work->segments[i]);
	return status;
}

void ary_snapshot_open(struct ary_store *store, const struct ary_inventory *inventory,
		       struct ary_snapshot *out)
{
	struct ary_error err;
	struct examination work = {.store = store,
				   .inventory = inventory,
				   .snapshot = out,
				   .err = &err};
	char quoted[ARY_DIAG_QUOTED_BYTES];
	*out = (struct ary_snapshot){.file = NULL};
	enum ary_status status =
		ary_file_open(store->dir, ARY_NAME_SNAPSHOT, ARY_OPEN_READ, &out->file, &err);
	if (status != ARY_OK) {
		/* One that cannot be opened must go, too. */
		atomic_store(&store->has_snapshot, status != ARY_NOT_FOUND);
		out->file = NULL;
		return;
	}
	atomic_store(&store->has_snapshot, true);
	status = store->options.checkpoint_bytes_min == 0 ? fail(&work, "the options want none")
							  : examine(&work);
	free(work.segments);
	if (status == ARY_OK)
		return;
	ary_diag(ARY_DIAG_INFO, "snapshot_ignored", "reason=%s", ary_diag_quote(err.text, quoted));
	ary_snapshot_close(out);
}

/* ---- Using it ---- */

/* The rest of the bytes that are being read. */
static const void *take(struct ary_bytes *rest, size_t size)
{
	const uint8_t *data = rest->data;
	if (rest->size < size)
		return NULL;
	rest->data += size;
	rest->size -= size;
	return data;
}

static enum ary_status load_key(const struct ary_snapshot *snapshot, struct ary_loader *loader,
				struct ary_bytes *rest, struct ary_error *err)
{
	struct ary_snapshot_key item;
	uint64_t expires_ms = 0;
	const void *head = take(rest, sizeof(item));
	if (head == NULL)
		return fail_keys(err);
	memcpy(&item, head, sizeof(item));
	bool has_end = (item.seq_ends & 1) != 0;
	size_t key_bytes = item.offset_key_bytes & 0xffff;
	const void *ends = has_end ? take(rest, sizeof(expires_ms)) : &expires_ms;
	const struct ary_bytes key = {take(rest, key_bytes), key_bytes};
	if (ends == NULL || key.data == NULL || item.log >= snapshot->head.listed_count)
		return fail_keys(err);
	memcpy(&expires_ms, ends, sizeof(expires_ms));
	struct ary_log *log = snapshot->logs[item.log];
	if (log == NULL)
		return ARY_OK;
	const struct ary_entry entry = {
		.seq = item.seq_ends >> 1,
		.location = {item.offset_key_bytes >> 16, item.size,
			     ary_segment_slot(log->segment)},
		.ends = has_end,
		.expiry.ms[ARY_CLOCK_STORE] = expires_ms,
	};
	atomic_fetch_add(&log->live_bytes, item.size);
	return ary_loader_add(loader, key, &entry) == ARY_OK ? ARY_OK : fail_memory(err);
}

static enum ary_status load_keys(const struct ary_snapshot *snapshot, struct ary_log_reader *reader,
				 struct ary_loader *loader, struct ary_error *err)
{
	struct ary_buf keys = {0};
	uint64_t offset = sizeof(snapshot->head);
	enum ary_status status = ARY_OK;
	while (status == ARY_OK && offset < sizeof(snapshot->head) + snapshot->head.keys_bytes) {
		status = read_block(snapshot, &offset, &keys, err);
		struct ary_bytes rest = ary_buf_view(&keys);
		while (status == ARY_OK && rest.size > 0)
			status = load_key(snapshot, loader, &rest, err);
		ary_log_reader_tell_progress(reader, keys.size);
	}
	ary_buf_release(&keys);
	return status;
}

/* Adds the parts of UPLOAD that are in logs which are not read. *FOUND_OUT: how many these are. */
static enum ary_status load_parts(const struct ary_snapshot *snapshot,
				  struct ary_log_reader *reader, struct ary_upload *upload,
				  const struct ary_snapshot_upload *item, struct ary_bytes *rest,
				  uint64_t *found_out, struct ary_error *err)
{
	*found_out = 0;
	for (uint64_t i = 0; i < item->part_count; i++) {
		const struct ary_snapshot_part *part = take(rest, sizeof(*part));
		if (part == NULL || part->log >= snapshot->head.listed_count)
			return fail_keys(err);
		struct ary_log *log = snapshot->logs[part->log];
		if (log == NULL)
			continue;
		const struct ary_location place = {part->offset, part->size,
						   ary_segment_slot(log->segment)};
		if (ary_parts_reserve(upload, part->number) != ARY_OK)
			return fail_memory(err);
		atomic_fetch_add(&log->live_bytes, part->size);
		(void)ary_parts_put(upload, item->upload, part->number, &place);
		++*found_out;
		enum ary_status status =
			ary_rules_parts_know(&reader->parts, item->upload, part->number, err);
		if (status != ARY_OK)
			return status;
	}
	return ARY_OK;
}

/* Whether the Set with SEQ, which the file lists, is in a log that is not read. */
static bool is_set_known(const struct ary_snapshot *snapshot, uint64_t seq)
{
	const struct ary_snapshot_log *logs = logs_of(snapshot);
	size_t low = 0;
	size_t high = (size_t)snapshot->head.listed_count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (logs[middle].seq_last < seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low < snapshot->head.listed_count && snapshot->logs[low] != NULL;
}

static enum ary_status load_uploads(struct ary_store *store, const struct ary_snapshot *snapshot,
				    struct ary_log_reader *reader, struct ary_bytes rest,
				    struct ary_upload **held, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	while (status == ARY_OK && rest.size > 0) {
		const struct ary_snapshot_upload *item = take(&rest, sizeof(*item));
		uint64_t found;
		if (item == NULL)
			return fail_keys(err);
		struct ary_upload *upload = ary_parts_hold_new(store, held, item->upload);
		if (upload == NULL)
			return fail_memory(err);
		status = load_parts(snapshot, reader, upload, item, &rest, &found, err);
		if (status != ARY_OK || item->set_seq == 0 ||
		    !is_set_known(snapshot, item->set_seq))
			continue;
		ary_parts_name(upload, item->set_seq, &item->large);
		if (found == item->large.count)
			ary_rules_parts_end_upload(&reader->parts, item->upload);
	}
	return status;
}

enum ary_status ary_snapshot_load(struct ary_store *store, struct ary_snapshot *snapshot,
				  struct ary_log_reader *reader, struct ary_loader *loader,
				  struct ary_upload **held, struct ary_error *err)
{
	const struct ary_snapshot_head *head = &snapshot->head;
	struct ary_bytes rest = {snapshot->facts, (size_t)head->facts_bytes};
	(void)take(&rest, head->log_count * sizeof(struct ary_snapshot_log));
	const struct ary_term_run *terms = take(&rest, head->term_count * sizeof(*terms));
	ary_clock_note_last(store, head->last_ms);
	ary_clock_note_stated(store, head->latest_ms);
	ary_feed_forget(store, head->forgotten);
	for (size_t i = 0; i < head->term_count; i++)
		ary_tail_note_term(store, terms[i].first, terms[i].term);
	/* In a cluster, only a record in a listed log may say so. */
	if (head->has_places != 0)
		atomic_store(&store->has_places, true);
	atomic_store(&store->term_seq, head->term_seq);
	atomic_store(&store->members_seq, head->members_seq);
	ary_tail_set_members(store, &head->members);
	enum ary_status status = load_uploads(store, snapshot, reader, rest, held, err);
	if (status != ARY_OK)
		return status;
	ary_diag(ARY_DIAG_INFO, "snapshot_used",
		 "keys=%" PRIu64 " unread_bytes=%" PRIu64 " bytes_to_read=%" PRIu64, head->keys,
		 snapshot->bytes, reader->total_bytes - head->keys_bytes);
	return load_keys(snapshot, reader, loader, err);
}

void ary_snapshot_close(struct ary_snapshot *snapshot)
{
	(void)ary_file_close(snapshot->file, NULL);
	free(snapshot->facts);
	free(snapshot->logs);
	free(snapshot->seqs);
	*snapshot = (struct ary_snapshot){.file = NULL};
}
