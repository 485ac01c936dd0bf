/* SPDX-License-Identifier: MIT */
#include "store/commit/watermark_file.h"

#include "base/diag.h"
#include "log/filename.h"

/* Sets the earliest time for the next write of WATERMARK. A write after each fsync would cost a
 * single client a tenth of its write speed. */
static void set_due(struct ary_store *store)
{
	store->committer.watermark.due_ns = ary_monotonic_ns(store->options.env) +
					    store->options.watermark_interval_ms * 1000000;
}

void ary_watermark_file_start(struct ary_store *store, const struct ary_watermark *mark)
{
	store->committer.watermark.stated = *mark;
	set_due(store);
}

void ary_watermark_file_note(struct ary_store *store, uint64_t number, uint64_t bytes, uint64_t seq)
{
	/* An empty segment needs no watermark. Keep the watermark of the previous segment. */
	if (bytes == 0)
		return;
	store->committer.watermark.known =
		(struct ary_watermark){.seq = seq, .log = number, .durable_bytes = bytes};
}

/* WATERMARK must be rewritten only if the watermark has risen. Without replication an older
 * watermark stays true: bytes that it confirms are never truncated, and segment numbers are never
 * reused. */
bool ary_watermark_file_pending(const struct ary_store *store)
{
	const struct ary_watermark *known = &store->committer.watermark.known;
	const struct ary_watermark *stated = &store->committer.watermark.stated;

	if (atomic_load(&store->read_only))
		return false;
	return known->log > stated->log ||
	       (known->log == stated->log && known->durable_bytes > stated->durable_bytes);
}

static enum ary_status open_file(struct ary_store *store, struct ary_error *err)
{
	struct ary_watermark_file *watermark = &store->committer.watermark;

	if (watermark->file != NULL)
		return ARY_OK;
	enum ary_status status = ary_file_open(store->root, ARY_FILENAME_WATERMARK, ARY_OPEN_WRITE,
					       &watermark->file, err);
	if (status != ARY_NOT_FOUND)
		return status;
	watermark->created = true;
	return ary_file_open(store->root, ARY_FILENAME_WATERMARK, ARY_OPEN_CREATE_NEW,
			     &watermark->file, err);
}

static enum ary_status write_known(struct ary_store *store, struct ary_error *err)
{
	struct ary_watermark_file *watermark = &store->committer.watermark;
	uint8_t bytes[ARY_WATERMARK_BYTES];
	size_t written;

	/* Update `stated` first, so that a failed write of WATERMARK is not retried until the next
	 * fsync of the log advances `known`. */
	watermark->stated = watermark->known;
	enum ary_status status = open_file(store, err);
	if (status != ARY_OK)
		return status;
	watermark->known.time_ms = ary_wall_ms(store->options.env);
	ary_watermark_encode(&watermark->known, bytes);
	watermark->dirty = true;
	return ary_file_write_at(watermark->file, 0, bytes, sizeof(bytes), &written, err);
}

enum ary_status ary_watermark_file_lower(struct ary_store *store, uint64_t number, uint64_t bytes,
					 struct ary_error *err)
{
	struct ary_watermark_file *watermark = &store->committer.watermark;

	watermark->known = (struct ary_watermark){.seq = store->committer.seq_stored,
						  .log = number,
						  .durable_bytes = bytes};
	enum ary_status status = write_known(store, err);
	if (status == ARY_OK)
		status = ary_file_sync(watermark->file, err);
	if (status == ARY_OK && watermark->created)
		status = ary_store_sync_dir(store, store->root, err);
	watermark->created = false;
	watermark->dirty = false;
	return status;
}

/* Reports that the file WATERMARK could not be written; only the first failure is logged. The store
 * goes on, even after a failed fsync, because no reply depends on WATERMARK. The file is then old,
 * missing or torn. An old watermark is still true, and a torn file counts as missing. */
static void report_failure(struct ary_watermark_file *watermark, const struct ary_error *err)
{
	if (!watermark->failed)
		ary_diag_failure(ARY_DIAG_WARN, "watermark_not_written", err);
	watermark->failed = true;
}

void ary_watermark_file_write_if_due(struct ary_store *store)
{
	struct ary_error err;

	if (!ary_watermark_file_pending(store) ||
	    ary_monotonic_ns(store->options.env) < store->committer.watermark.due_ns)
		return;
	if (write_known(store, &err) != ARY_OK)
		report_failure(&store->committer.watermark, &err);
	set_due(store);
}

void ary_watermark_file_flush(struct ary_store *store)
{
	struct ary_watermark_file *watermark = &store->committer.watermark;
	enum ary_status status = ARY_OK;
	struct ary_error err;

	if (atomic_load(&store->read_only))
		return;
	if (ary_watermark_file_pending(store))
		status = write_known(store, &err);
	/* A failed fsync must not be retried. So `dirty` and `created` are cleared before the fsync
	 * that they ask for, not after it. */
	if (status == ARY_OK && watermark->dirty) {
		watermark->dirty = false;
		status = ary_file_sync(watermark->file, &err);
	}
	if (status == ARY_OK && watermark->created) {
		watermark->created = false;
		status = ary_store_sync_dir(store, store->root, &err);
	}
	if (status != ARY_OK)
		report_failure(watermark, &err);
}
