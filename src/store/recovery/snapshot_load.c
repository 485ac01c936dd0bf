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

/* The state while SNAPSHOT is validated against the segments on disk. */
struct validation {
	struct ary_store *store;
	const struct ary_inventory *inventory;
	struct ary_snapshot *snapshot;
	struct ary_segment **segments; /* by index in the inventory: the segments opened so far */
	size_t skipped_end; /* inventory index after the last segment that replay skips */
	struct ary_error *err;
};

static const struct ary_snapshot_segment *segments_of(const struct ary_snapshot *snapshot)
{
	return (const void *)snapshot->footer;
}

static enum ary_status fail(const struct validation *work, const char *what)
{
	return ary_fail(work->err, ARY_CORRUPT, "%s", what);
}

static enum ary_status fail_memory(struct ary_error *err)
{
	return ary_fail(err, ARY_NO_MEMORY, "no memory for the index");
}

static enum ary_status fail_keys(struct ary_error *err)
{
	return ary_fail(err, ARY_CORRUPT, "the keys in " ARY_FILENAME_SNAPSHOT " are damaged");
}

/* Reads SIZE bytes. A short file gives CORRUPT. An I/O error is returned as it is, since the next
 * start may succeed. */
static enum ary_status read_all(struct ary_file *file, uint64_t offset, void *data, size_t size,
				struct ary_error *err)
{
	size_t got = 0;
	enum ary_status status = ary_file_read_at(file, offset, data, size, &got, err);
	return status != ARY_OK || got == size ? status : fail_keys(err);
}

/* ---- Validating SNAPSHOT ---- */

/* Reads and verifies the block of keys at *OFFSET, and advances *OFFSET past it. CORRUPT,
 * NO_MEMORY, and I/O errors. */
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

/* Reads and verifies the head and the footer. */
static enum ary_status read_footer(struct validation *work)
{
	struct ary_snapshot *snapshot = work->snapshot;
	struct ary_snapshot_head *head = &snapshot->head;
	uint64_t bytes;
	enum ary_status status = ary_file_size(snapshot->file, &bytes, work->err);
	if (status != ARY_OK)
		return status;
	if (bytes < sizeof(*head) ||
	    read_all(snapshot->file, 0, head, sizeof(*head), work->err) != ARY_OK ||
	    !ary_snapshot_head_is_valid(head))
		return fail(work, "its head is damaged, or of another version of the program");
	if (head->keys_bytes > bytes || head->footer_bytes > bytes ||
	    bytes != sizeof(*head) + head->keys_bytes + head->footer_bytes)
		return fail(work, "its size differs from the recorded size");
	snapshot->footer = ary_try_alloc((size_t)head->footer_bytes);
	if (snapshot->footer == NULL)
		return ary_fail(work->err, ARY_NO_MEMORY, "no memory for it");
	const struct ary_bytes footer = {snapshot->footer, (size_t)head->footer_bytes};
	if (read_all(snapshot->file, sizeof(*head) + head->keys_bytes, snapshot->footer,
		     footer.size, work->err) != ARY_OK ||
	    ary_hash_long(&head->secret, footer) != head->footer_hash)
		return fail(work, "its footer is damaged");
	return ARY_OK;
}

/* Opens the segment at POSITION of the inventory, if it still begins with the bytes that INFO from
 * SNAPSHOT describes. If IS_LISTED, SNAPSHOT has the segment's keys, and the segment must also have
 * the same size as then. Returns NULL if the segment differs. */
static struct ary_segment *open_same(const struct validation *work, size_t position,
				     const struct ary_snapshot_segment *info, bool is_listed)
{
	struct ary_store *store = work->store;
	struct ary_segment *segment;
	uint64_t hash;
	if (work->inventory->segments[position] != info->number ||
	    work->inventory->bases[position] != info->base ||
	    ary_segment_open(store->dir, info->number, ary_segment_table_new_slot(&store->segments),
			     &segment, NULL) != ARY_OK)
		return NULL;
	uint64_t bytes = ary_segment_bytes(segment);
	if ((is_listed ? bytes == info->bytes : bytes >= info->bytes) &&
	    ary_snapshot_tail_hash(segment, info->bytes, &work->snapshot->head.secret, &hash,
				   NULL) == ARY_OK &&
	    hash == info->tail_hash)
		return segment;
	ary_segment_unref(segment);
	return NULL;
}

/* Checks the I-th segment that SNAPSHOT describes against the files on disk. The segment must be
 * unchanged, or replaced by a merge that took all records up to SNAPSHOT's last seq into account.
 * Anything else, such as an older copy of the file, makes SNAPSHOT unusable. POSITION is that of
 * the inventory's first segment whose number is not lower. */
static enum ary_status match_segment(struct validation *work, size_t i, size_t position)
{
	const struct ary_inventory *inventory = work->inventory;
	const struct ary_snapshot_segment *info = &segments_of(work->snapshot)[i];
	bool is_listed = i < work->snapshot->head.listed_count;
	if (position == inventory->segment_count)
		return fail(work, "one of its segments is missing");
	struct ary_segment *segment = open_same(work, position, info, is_listed);
	if (segment == NULL)
		return inventory->merges[position].cleaned >= work->snapshot->head.seq
			       ? ARY_OK
			       : fail(work, "it was made from other segments");
	if (!is_listed) {
		ary_segment_unref(segment);
		return ARY_OK;
	}
	work->segments[position] = segment;
	work->snapshot->seqs[position] = info->seq_last;
	work->snapshot->bytes += info->bytes;
	work->skipped_end = position + 1;
	return ARY_OK;
}

/* Checks that the segments on disk match those that SNAPSHOT describes. This opens the segments
 * that replay can skip. All segments before the last of these are opened too, because the segment
 * table must be filled in order. */
static enum ary_status match_segments(struct validation *work)
{
	struct ary_store *store = work->store;
	const struct ary_inventory *inventory = work->inventory;
	enum ary_status status = ARY_OK;
	size_t position = 0;
	/* Both lists ascend by number. */
	for (size_t i = 0; status == ARY_OK && i < work->snapshot->head.segment_count; i++) {
		uint64_t number = segments_of(work->snapshot)[i].number;
		while (position < inventory->segment_count &&
		       inventory->segments[position] < number)
			position++;
		status = match_segment(work, i, position);
	}
	for (size_t i = 0; status == ARY_OK && i < work->skipped_end; i++) {
		if (work->segments[i] == NULL)
			status = ary_segment_open(store->dir, inventory->segments[i],
						  ary_segment_table_new_slot(&store->segments),
						  &work->segments[i], work->err);
	}
	return status;
}

static void restore_segment(const struct ary_snapshot_segment *info,
			    struct ary_segment_entry *entry)
{
	entry->sealed = true;
	entry->in_snapshot = true;
	entry->merged = info->is_merged != 0;
	entry->is_replicated = info->is_replicated != 0;
	entry->cleaned = info->cleaned;
	entry->seq_first = info->seq_first;
	entry->base = info->base;
	entry->lines = info->lines;
	atomic_store(&entry->tombstone_bytes, info->tombstone_bytes);
	atomic_store(&entry->removed_ms, info->removed_ms);
	atomic_store(&entry->mark_bytes, info->mark_bytes);
	atomic_store(&entry->overhead_bytes, info->overhead_bytes);
	atomic_store(&entry->bytes, info->bytes);
}

/* Adds the segments that replay will skip, which are already open, to the segment table. Restores
 * their statistics from SNAPSHOT. */
static void add_segments(struct validation *work)
{
	struct ary_snapshot *snapshot = work->snapshot;
	const struct ary_snapshot_segment *info = segments_of(snapshot);
	size_t next = 0;
	for (size_t i = 0; i < work->skipped_end; i++) {
		uint64_t number = work->inventory->segments[i];
		struct ary_segment_entry *entry =
			ary_segment_table_append(&work->store->segments, work->segments[i]);
		work->segments[i] = NULL;
		if (snapshot->seqs[i] == 0)
			continue;
		while (info[next].number < number)
			next++;
		restore_segment(&info[next], entry);
		snapshot->entries[next] = entry;
	}
}

static enum ary_status validate(struct validation *work)
{
	struct ary_snapshot *snapshot = work->snapshot;
	size_t count = work->inventory->segment_count;
	enum ary_status status = read_footer(work);
	if (status != ARY_OK)
		return status;
	snapshot->entries =
		ary_try_alloc_zeroed(snapshot->head.segment_count * sizeof(*snapshot->entries));
	snapshot->seqs = ary_try_alloc_zeroed((count + 1) * sizeof(*snapshot->seqs));
	work->segments = ary_try_alloc_zeroed((count + 1) * sizeof(*work->segments));
	if (snapshot->entries == NULL || snapshot->seqs == NULL || work->segments == NULL)
		return ary_fail(work->err, ARY_NO_MEMORY, "no memory for it");
	status = match_segments(work);
	if (status == ARY_OK)
		status = verify_blocks(snapshot, work->err);
	if (status == ARY_OK)
		add_segments(work);
	for (size_t i = 0; i < count; i++)
		ary_segment_unref(work->segments[i]);
	return status;
}

void ary_snapshot_open(struct ary_store *store, const struct ary_inventory *inventory,
		       struct ary_snapshot *out)
{
	struct ary_error err;
	struct validation work = {.store = store,
				  .inventory = inventory,
				  .snapshot = out,
				  .err = &err};
	char quoted[ARY_DIAG_QUOTED_BYTES];
	*out = (struct ary_snapshot){.file = NULL};
	enum ary_status status =
		ary_file_open(store->dir, ARY_FILENAME_SNAPSHOT, ARY_OPEN_READ, &out->file, &err);
	if (status != ARY_OK) {
		/* If the file SNAPSHOT exists but cannot be opened, still note that it exists, so
		 * that ary_snapshot_remove deletes it later. */
		atomic_store(&store->has_snapshot, status != ARY_NOT_FOUND);
		out->file = NULL;
		return;
	}
	atomic_store(&store->has_snapshot, true);
	status = store->options.checkpoint_bytes_min == 0
			 ? fail(&work, "--checkpoint-bytes-min is 0")
			 : validate(&work);
	free(work.segments);
	if (status == ARY_OK)
		return;
	ary_diag(ARY_DIAG_INFO, "snapshot_ignored", "reason=%s", ary_diag_quote(err.text, quoted));
	ary_snapshot_close(out);
}

/* ---- Loading SNAPSHOT ---- */

/* Consumes SIZE bytes from the front of REST. Returns them, or NULL if REST is shorter. */
static const void *consume(struct ary_bytes *rest, size_t size)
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
	const void *head = consume(rest, sizeof(item));
	if (head == NULL)
		return fail_keys(err);
	memcpy(&item, head, sizeof(item));
	bool has_ttl = (item.seq_and_flag & 1) != 0;
	size_t key_bytes = item.offset_key_bytes & 0xffff;
	const void *expiry = has_ttl ? consume(rest, sizeof(expires_ms)) : &expires_ms;
	const struct ary_bytes key = {consume(rest, key_bytes), key_bytes};
	if (expiry == NULL || key.data == NULL || item.segment_index >= snapshot->head.listed_count)
		return fail_keys(err);
	memcpy(&expires_ms, expiry, sizeof(expires_ms));
	struct ary_segment_entry *segment_entry = snapshot->entries[item.segment_index];
	if (segment_entry == NULL)
		return ARY_OK;
	const struct ary_entry entry = {
		.seq = item.seq_and_flag >> 1,
		.location = {item.offset_key_bytes >> 16, item.size, segment_entry->slot},
		.has_ttl = has_ttl,
		.expiry.ms[ARY_CLOCK_STORE] = expires_ms,
	};
	atomic_fetch_add(&segment_entry->live_bytes, item.size);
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
		ary_log_reader_add_progress(reader, keys.size);
	}
	ary_buf_release(&keys);
	return status;
}

/* Reads the part locations of UPLOAD, a large value, from REST, the unread bytes of SNAPSHOT.
 * Registers only the parts in the segments that recovery does not replay, and sets *FOUND_OUT to
 * their count. */
static enum ary_status load_parts(const struct ary_snapshot *snapshot,
				  struct ary_log_reader *reader, struct ary_upload *upload,
				  const struct ary_snapshot_upload *item, struct ary_bytes *rest,
				  uint64_t *found_out, struct ary_error *err)
{
	*found_out = 0;
	for (uint64_t i = 0; i < item->part_count; i++) {
		const struct ary_snapshot_part *part = consume(rest, sizeof(*part));
		if (part == NULL || part->segment_index >= snapshot->head.listed_count ||
		    part->number >= ARY_RECORD_PARTS_MAX)
			return fail_keys(err);
		struct ary_segment_entry *entry = snapshot->entries[part->segment_index];
		if (entry == NULL)
			continue;
		const struct ary_location location = {part->offset, part->size, entry->slot};
		if (ary_parts_reserve(upload, part->number) != ARY_OK)
			return fail_memory(err);
		atomic_fetch_add(&entry->live_bytes, part->size);
		(void)ary_parts_put(upload, item->upload, part->number, &location);
		++*found_out;
		enum ary_status status =
			ary_validator_parts_add(&reader->parts, item->upload, part->number, err);
		if (status != ARY_OK)
			return status;
	}
	return ARY_OK;
}

/* Whether the Set with SEQ, which the hint file lists, is in a segment that recovery need not read
 * because of that file. */
static bool is_set_skipped(const struct ary_snapshot *snapshot, uint64_t seq)
{
	const struct ary_snapshot_segment *segments = segments_of(snapshot);
	size_t low = 0;
	size_t high = (size_t)snapshot->head.listed_count;
	while (low < high) {
		size_t middle = low + (high - low) / 2;
		if (segments[middle].seq_last < seq)
			low = middle + 1;
		else
			high = middle;
	}
	return low < snapshot->head.listed_count && snapshot->entries[low] != NULL;
}

static enum ary_status load_uploads(struct ary_store *store, const struct ary_snapshot *snapshot,
				    struct ary_log_reader *reader, struct ary_bytes rest,
				    struct ary_upload **held, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	while (status == ARY_OK && rest.size > 0) {
		const struct ary_snapshot_upload *item = consume(&rest, sizeof(*item));
		uint64_t found;
		if (item == NULL)
			return fail_keys(err);
		struct ary_upload *upload = ary_parts_hold_new(store, held, item->upload);
		if (upload == NULL)
			return fail_memory(err);
		status = load_parts(snapshot, reader, upload, item, &rest, &found, err);
		if (status != ARY_OK || item->set_seq == 0 ||
		    !is_set_skipped(snapshot, item->set_seq))
			continue;
		ary_parts_attach(upload, item->set_seq, ary_bytes_of(""), &item->large);
		if (found == item->large.count)
			ary_validator_parts_complete(&reader->parts, item->upload);
	}
	return status;
}

enum ary_status ary_snapshot_load(struct ary_store *store, struct ary_snapshot *snapshot,
				  struct ary_log_reader *reader, struct ary_loader *loader,
				  struct ary_upload **held, struct ary_error *err)
{
	const struct ary_snapshot_head *head = &snapshot->head;
	struct ary_bytes rest = {snapshot->footer, (size_t)head->footer_bytes};
	(void)consume(&rest, head->segment_count * sizeof(struct ary_snapshot_segment));
	const struct ary_term_run *terms = consume(&rest, head->term_count * sizeof(*terms));
	if (terms == NULL)
		return ary_fail(err, ARY_CORRUPT, "the footer of SNAPSHOT is too short");
	ary_clock_note_last(store, head->last_ms);
	ary_clock_note_record(store, head->latest_ms);
	ary_visibility_raise_purged(store, head->purged_seq);
	for (size_t i = 0; i < head->term_count; i++)
		ary_raft_log_note_term(store, terms[i].first, terms[i].term);
	/* Take `is_sharded` from the hint file. In a cluster, only one record says that the store
	 * is sharded, and recovery may skip its segment. */
	if (head->is_sharded != 0)
		atomic_store(&store->is_sharded, true);
	atomic_store(&store->term_seq, head->term_seq);
	atomic_store(&store->members_seq, head->members_seq);
	ary_raft_log_set_members(store, &head->members);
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
	free(snapshot->footer);
	free(snapshot->entries);
	free(snapshot->seqs);
	*snapshot = (struct ary_snapshot){.file = NULL};
}
