/* SPDX-License-Identifier: MIT */
/* The options with which a store is opened (store.h). */
#ifndef ARY_STORE_OPTIONS_H
#define ARY_STORE_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "env/env.h"
#include "log/durability.h"

struct ary_members;
struct ary_replicator;

/* Reports the progress of recovery, for readiness checks: DONE_BYTES of TOTAL_BYTES are
 * replayed. */
typedef void (*ary_store_progress)(void *context, uint64_t done_bytes, uint64_t total_bytes);

/* The part of `history_max_ms` that is left for a compaction and its retries: a day. */
enum { ARY_HISTORY_MAX_SLACK_MS = 86400000 };

struct ary_store_options {
	/* ---- What is stored, and how durably ---- */
	struct ary_env *env;
	const char *path; /* the store's directory */
	bool create;	  /* create the directory if it is missing */
	/* After the open, verify in the background the segments that recovery skipped because the
	 * hint file (SNAPSHOT) had their keys. Long-running processes set this. */
	bool scrub;
	/* Write no Expire records; expired values are still hidden from reads. Set by commands that
	 * only read. With this option, a store opens even if its files cannot be written. */
	bool no_expiry_writes;
	/* Raft, which decides together with the other nodes which records are committed
	 * (store/core/replicator.h). Borrowed until the store is closed. NULL: a single-node
	 * store. */
	const struct ary_replicator *replicator;
	/* The initial members, if this open bootstraps a new cluster. Only with `replicator`.
	 * Borrowed until the open returns. */
	const struct ary_members *members;
	enum ary_durability durability;
	/* The time between syncs for ARY_DURABILITY_INTERVAL, whether the store or a single write
	 * has that mode. */
	uint64_t sync_interval_ms;
	/* ---- Limits ---- */
	uint64_t key_bytes_max;
	uint64_t value_bytes_max;
	/* Size of one part of a large value: 1 byte to 1 MiB. While other writes arrive, each group
	 * commit takes only a few parts, so that a large value does not delay those writes long. */
	uint64_t part_bytes;
	/* Backpressure: limits the bytes of the writes that are queued or being committed. Further
	 * writes get BUSY, except those of an upload and those with `is_bounded`. */
	uint64_t queue_bytes_max;
	/* The least free disk space that values leave (store/space/space.h). 0: no reserve. */
	uint64_t disk_reserve_bytes;
	/* How long writes stall while neither eviction nor compaction makes room for them. */
	uint64_t stall_ms;
	/* The disk counts as hung if one call of the commit thread takes this long
	 * (store/watchdog/watchdog.h). 0: never. */
	uint64_t hung_ms;
	/* ---- A store that is a cache (store/cache/cache.h) ---- */
	/* Values are evicted when the live bytes exceed this size. 0: never. Not with
	 * `replicator`. */
	uint64_t cache_bytes;
	bool becomes_cache; /* with `cache_bytes`: accept an ordinary store that has keys */
	bool ends_cache;    /* without `cache_bytes`: the store stops being marked as a cache */
	/* ---- Performance ---- */
	/* A segment is sealed at this size, or sooner on a small volume (store/space/space.h). */
	uint64_t rotate_bytes;
	/* Segments begin with this size, and grow with the store. 0: only the volume limits
	 * them. */
	uint64_t segment_bytes_first;
	uint64_t segment_bytes_min; /* the least size that a small volume imposes */
	/* Automatic compaction starts at this many stale bytes, or sooner on a small log or
	 * volume (store/compaction/trigger.h). 0: never. */
	uint64_t compact_stale_bytes;
	/* Automatic compaction rewrites a segment if at least this percentage of it is stale. */
	uint64_t compact_percent;
	/* A full compaction must drop all deleted values, but some may still be in use
	 * (store/compaction/purge.h). It waits this long for them, and then fails with BUSY. 0: it
	 * does not wait, and leaves those values on disk. */
	uint64_t purge_wait_ms;
	uint64_t compact_bytes_per_second; /* I/O rate limit of compaction and scrub; 0: no limit */
	/* How long compactions retain tombstones for change feeds (store/feed/feed.h). 0: not at
	 * all. A full compaction, and one on a full disk, drops them at once. */
	uint64_t tombstone_ms;
	/* size limit of a segment that a merge makes from several segments */
	uint64_t merge_bytes_max;
	/* How long the archive (store/archive/archive.h) keeps the records that a compaction has
	 * dropped. 0: it keeps none. */
	uint64_t history_ms;
	/* A dead value leaves all files within this time (store/compaction/periodic.h). 0: no
	 * limit. Otherwise it must exceed `history_ms` by more than ARY_HISTORY_MAX_SLACK_MS. */
	uint64_t history_max_ms;
	/* The prefixes whose records are not archived, separated by commas
	 * (store/datadir/except_list.h). Borrowed until the close. NULL: none. */
	const char *history_except;
	/* Size limit of the archive. If 0, the limit is automatic: the peak size of the log during
	 * the last `history_ms`, plus a margin. */
	uint64_t history_bytes_max;
	/* Used only if `history_bytes_max` is 0. The archive may then exceed the peak size of the
	 * log by this many bytes, or by a tenth of the disk if that is more. */
	uint64_t history_bytes_min;
	/* The block size of the history's on-disk key indexes (store/history/key_index.h). Each
	 * block of a segment or archive file gets one hash table. At most 16 MiB. */
	uint64_t key_index_block_bytes;
	/* Size limit of one group commit. It applies separately to the parts of large values, and
	 * to all other writes. */
	uint64_t batch_bytes_max;
	/* Limit of the commit delay: how long the commit thread may wait for a group to have as
	 * many writes as the last group had. The wait also ends when the time of one fsync has
	 * passed since the last fsync, or the time of five fsyncs if the last group was large. 0:
	 * no delay. */
	uint64_t gather_us_max;
	/* Preallocation: how many bytes (newlines) are written in advance after a segment's end, so
	 * that the next fsyncs need not store a new file size. 0: none. */
	uint64_t preallocate_bytes;
	/* Lists and multi-gets map no segment of a log that has this size (multiread/mapping.h). */
	uint64_t map_bytes_max;
	/* The file SNAPSHOT, a checkpoint of the index, is written only if the next open would
	 * otherwise have to read at least this much of the log. 0: SNAPSHOT is neither written nor
	 * used. */
	uint64_t checkpoint_bytes_min;
	/* While the store runs, SNAPSHOT is written only if the next open would otherwise have to
	 * read at least (`snapshot_ratio` * memory size of the index) bytes of the log. */
	uint64_t snapshot_ratio;
	/* SNAPSHOT, which is smaller than the index, is not written if the index has more bytes. */
	uint64_t snapshot_index_bytes_max;
	uint64_t watermark_interval_ms; /* least time between writes of WATERMARK while running */
	/* Called during recovery. May be NULL. */
	ary_store_progress progress;
	void *progress_context;
};

/* Fills OUT with the production defaults; env is posix, path NULL, create false. */
void ary_store_options_default(struct ary_store_options *out);

#endif
