/* SPDX-License-Identifier: MIT */
/* The in-memory state of an open store, shared by all folders of store/ and grouped by the threads
 * that use it. core/ holds this state and the read path. As in Bitcask, an index maps each key to
 * the location of its record in an append-only segment.
 *
 * Invariants: while the commit thread runs, only that thread appends to the log and changes the
 * index. A record enters the index only after it is committed. core/ calls higher folders only
 * through hooks.h and struct ary_store_callbacks. */
#ifndef ARY_STORE_CORE_STATE_H
#define ARY_STORE_CORE_STATE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/histogram.h"
#include "env/env.h"
#include "env/thread.h"
#include "index/index.h"
#include "log/watermark.h"
#include "store/core/expiry.h"
#include "store/core/parts.h"
#include "store/core/read_pool.h"
#include "store/core/replicator.h"
#include "store/core/segment_table.h"
#include "store/core/visibility.h"
#include "store/store.h"

/* Work that only the commit thread may do. Another thread requests it and waits for it. */
struct ary_job {
	void (*run)(struct ary_store *store, struct ary_job *job);
	void *context;
	bool finished;
	struct ary_job *next;
};

/* A FIFO list of queued writes. */
struct ary_write_list {
	struct ary_write *first;
	struct ary_write *last;
	size_t count;
};

/* The bytes that each write counts in the queue in addition to its key, value and other strings. */
enum { ARY_QUEUE_OVERHEAD_BYTES = 512 };

/* The commit thread's input queue. Parts of large values have their own list and byte count, so
 * that other writes neither wait behind them nor get BUSY because of them. A part depends only on
 * earlier parts, which are ahead of it in the same list. All other writes keep their order. `lock`
 * guards all fields. */
struct ary_queue {
	struct ary_mutex lock;
	struct ary_cond work; /* signalled if the commit thread has something to do */
	struct ary_cond job_done;
	struct ary_write_list writes;
	struct ary_write_list parts; /* the Part writes of uploads */
	size_t wanted;	     /* during the commit delay: how many writes to wait for; or 0 */
	bool wants_parts;    /* `wanted` counts parts; any other write ends the wait */
	uint64_t bytes;	     /* size of the queued and committing writes, without parts */
	uint64_t part_bytes; /* of queued parts, and parts being committed */
	struct ary_job *jobs;
	bool parts_due;	     /* there may be uploads to drop */
	bool replicator_due; /* the replicator has work to do */
	bool stopping;
};

/* The state of the file WATERMARK: what it records, and what it could record by now. */
struct ary_watermark_file {
	struct ary_file *file; /* NULL: not opened yet */
	bool created;	       /* created since the open: its directory entry may not be durable */
	bool dirty;	       /* written since the open, and not synced */
	bool failed;	       /* a write or sync of it failed, and that was logged */
	uint64_t due_ns;       /* earliest time of its next write */
	struct ary_watermark stated; /* the watermark in the file */
	struct ary_watermark known;  /* the watermark as of the last sync of the log */
};

/* How many Expire records one group may have. */
enum { ARY_GROUP_EXPIRED_MAX = 256 };

/* When the current group, or else the last one, was begun, written and synced. 0: not reached. */
struct ary_group_times {
	uint64_t begun_ns;
	uint64_t written_ns;
	uint64_t synced_ns;
};

/* The commit thread's own state: no other thread reads or writes it while that thread runs. */
struct ary_committer {
	struct ary_thread thread;
	uint64_t seq; /* the last seq assigned, or skipped after a crash */
	/* of the last record in the log; if replicated, of the last applied one */
	uint64_t seq_stored;
	uint64_t seq_jumped;	/* the first seq after the latest jump since the open; or 0 */
	uint64_t max_record_ms; /* the latest time of any record in the log */
	struct ary_segment_entry *active; /* NULL: the next group starts a segment */
	struct ary_segment *next;	  /* created for the coming rotation, still empty; owned */
	uint32_t slot;			  /* of the next segment, if `has_slot` */
	bool has_slot;
	bool rotation_postponed; /* creating the next segment failed; that was logged */
	bool wants_seal;	 /* treat the active segment as full, for a full compaction */
	bool mark_due;	      /* the first group after the open starts with a Mark, and is synced */
	bool wrote;	      /* something was appended since the open */
	bool dirty;	      /* some appended data is not synced */
	bool sync_promised;   /* some unsynced data has a sync deadline */
	uint64_t sync_due_ns; /* the deadline, if `sync_promised` */
	uint64_t space_checked_ns;  /* when free space was last checked */
	uint64_t space_free_bytes;  /* free space at that check, minus bytes appended since */
	uint64_t space_exact_bytes; /* free space at the file system's last exact count */
	uint64_t space_exact_at;    /* counters.appended_bytes at that exact count */
	bool full_logged;	    /* `disk_full` was logged, and `disk_has_room` not yet */
	uint64_t space_probe_ns;    /* a full disk is not checked again before this */
	/* the stale bytes when the compactor last found no segment worth compacting; 0: check
	 * again */
	uint64_t quiet_stale_bytes;
	struct ary_watermark_file watermark;
	struct ary_raft_log *raft_log; /* owned; see store/raftlog/raft_log.h */
	uint64_t replicator_due_ns;    /* when the replicator's `run` must be called */
	/* the values whose Expire records are in the group */
	struct ary_expired expired[ARY_GROUP_EXPIRED_MAX];
	size_t expired_count;
	uint64_t expire_retry_ns; /* after a failure: earliest time for more Expire records */
	/* Earliest time for a group of only Expire records. 0: no expired value is known. */
	uint64_t expire_due_ns;
	struct ary_group_times times;
	size_t small_writes; /* number of writes in the last group that belong to no upload */
	size_t group_parts;  /* number of upload parts in the last group */
	/* start of the last group with a write outside an upload; 0: never */
	uint64_t small_write_ns;
	uint64_t plain_sync_ns;	 /* estimated fsync time of a group without parts */
	struct ary_buf lines;	 /* the encoded records of one group */
	struct ary_group *group; /* the writes accepted into the current group; owned */
};

/* The visible seq, and the listener that waits for it to advance; see visibility.h. */
struct ary_visibility {
	_Atomic uint64_t seq; /* of the last record whose change is in the index */
	/* The announced seq, an upper bound of the seqs in the index: the last seq of the group
	 * that is being applied, or else `seq`. */
	_Atomic uint64_t announced_seq;
	_Atomic bool is_awaited; /* call the listener at the next publish */
	struct ary_mutex lock;	 /* guards `listener`, also while it is called */
	struct ary_visibility_listener listener;
};

/* How the lower folders notify the background features above them. open.c sets the functions. */
struct ary_store_callbacks {
	void (*consider_compaction)(struct ary_store *store); /* ary_compactor_consider */
	void (*wake_compactor)(struct ary_store *store);      /* ary_compactor_wake */
	void (*give_up_snapshot)(struct ary_store *store);    /* ary_snapshot_disable */
};

struct ary_counters {
	_Atomic uint64_t reads;
	_Atomic uint64_t sets;
	_Atomic uint64_t removes;
	_Atomic uint64_t expired;
	_Atomic uint64_t groups;
	_Atomic uint64_t syncs;
	_Atomic uint64_t appended_bytes;
	_Atomic uint64_t seq;
	_Atomic uint64_t compactions_done;
	_Atomic uint64_t compactions_failed;
	_Atomic uint64_t compactions_cancelled;
	struct ary_histogram sync_durations; /* of segment fsyncs; written by the commit thread */
};

struct ary_store {
	/* Constant after open. */
	struct ary_store_options options;
	struct ary_store_callbacks callbacks;
	struct ary_dir *root;
	struct ary_dir *dir; /* the folder of the segments */
	struct ary_file *lock_file;
	bool opened_read_only; /* opened without write access: no file is changed */
	uint64_t recovered_records;
	uint64_t recovered_torn_bytes;
	uint64_t recovered_uncommitted;
	uint64_t recovery_ms;
	bool recovered_clean;	   /* the last record that the open found is a clean Mark */
	bool recovered_strict;	   /* the previous process used durability `always` */
	bool is_replicated;	   /* replicated by a cluster: format version 2 or 4 */
	_Atomic uint64_t id;	   /* see ary_store_id */
	struct ary_error id_error; /* why `id` is 0 */

	/* The structs below have locks of their own. */
	struct ary_index *index;
	_Atomic bool batch_applying;  /* a batch is being applied to the index */
	struct ary_rwlock batch_lock; /* held for writing while `batch_applying` is true */
	struct ary_segment_table segments;
	struct ary_parts parts;
	struct ary_queue queue;
	struct ary_read_pool read_pool;

	/* The features. Each struct is private to its folder; open.c creates and destroys them. */
	struct ary_placements_state *placements; /* store/placement */
	struct ary_archive_table *archive;	 /* store/archive */
	struct ary_history_worker *history;	 /* store/history */
	struct ary_scrubber *scrubber;		 /* store/recovery */
	struct ary_compactor *compactor;	 /* store/compaction */

	struct ary_committer committer;

	struct ary_counters counters;
	struct ary_visibility visibility;
	/* A change feed that is behind this seq gets RESET, and must start over. This is the higher
	 * of two seqs: that of the last tombstone that a compaction has dropped although a feed may
	 * need it, and that of the first record after the last seq jump. */
	_Atomic uint64_t purged_seq;
	_Atomic uint64_t last_ms;   /* the time of the last record; see clock.h */
	_Atomic uint64_t latest_ms; /* the latest time of any record or generated key */
	/* Only for a replicated store. */
	_Atomic bool is_follower;	   /* this node is not the leader */
	_Atomic uint64_t leader_ms;	   /* the leader's time; values expire by it */
	_Atomic uint64_t leader_offset_ms; /* leader's time minus monotonic clock; 0: unknown */
	uint64_t opened_offset_ms;	   /* wall clock minus monotonic clock, at the open */
	/* the leader's clock minus monotonic clock (ary_raft_log_set_clock); or 0 */
	_Atomic uint64_t offset_ms;
	_Atomic uint64_t term_seq;    /* of the last Term record, which merges must keep */
	_Atomic uint64_t members_seq; /* of the last Members record, which merges must keep */

	_Atomic bool is_sharded;     /* sharding was turned on: format version 3 or 4 */
	_Atomic bool wants_sharding; /* a migration step was submitted before `is_sharded` */
	_Atomic bool has_snapshot;   /* SNAPSHOT may exist */
	_Atomic bool is_damaged;     /* a damaged line was read, so there must be no SNAPSHOT */
	_Atomic bool snapshot_due;   /* a segment was sealed since SNAPSHOT was last considered */
	/* the file system cannot fsync directories; that was logged */
	_Atomic bool dir_sync_unsupported;
	_Atomic bool disk_full;
	_Atomic bool read_only;
	struct ary_mutex fault_lock;
	struct ary_error fault; /* under fault_lock: why read_only is set */
};

/* Opens `root` and `dir` of STORE, as its options say, and takes the lock in `lock_file`. With
 * `opened_read_only` the lock is shared, and `lock_file` stays NULL if the folder has no such file.
 * The caller closes all three, also after a failure. */
ARY_MUST_CHECK enum ary_status ary_store_open_dirs(struct ary_store *store, struct ary_error *err);

/* Maps SEGMENT into memory (mmap) for reads, up to `map_bytes_max`. Call this right after SEGMENT
 * is created or opened. */
void ary_store_map(struct ary_store *store, struct ary_segment *segment);

/* Syncs DIR, one of the store's directories. If the file system does not sync directories, this
 * logs a warning once and returns OK. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_sync_dir(struct ary_store *store, struct ary_dir *dir,
						  struct ary_error *err);

/* Returns the format version for new segments of STORE. Threads: any. */
uint64_t ary_store_version(const struct ary_store *store);

/* Fills VALUE from RECORD. RECORD must have been decoded from the buffers of VALUE, because the
 * fields of VALUE borrow from the same memory. */
void ary_value_from_record(struct ary_value *value, const struct ary_record *record);

/* Reads the line at LOCATION in SEGMENT into OUT. WOULD_BLOCK: only without MAY_BLOCK. */
ARY_MUST_CHECK enum ary_status ary_store_read_line(struct ary_segment *segment,
						   const struct ary_location *location,
						   bool may_block, struct ary_buf *out,
						   struct ary_error *err);

/* Makes the store read-only for the reason in ERR. If it already is, the first reason stays.
 * Threads: any. */
void ary_store_set_read_only(struct ary_store *store, const struct ary_error *err);

#endif
