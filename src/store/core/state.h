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
#include "env/disk_calls.h"
#include "env/env.h"
#include "env/thread.h"
#include "index/index.h"
#include "log/watermark.h"
#include "store/core/expiry.h"
#include "store/core/parts.h"
#include "store/core/read_pool.h"
#include "store/core/replicator.h"
#include "store/core/room.h"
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

/* A fixed overhead that is added to each write's size (its key, value and other strings) when the
 * write is counted against the queue's byte limit. */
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
	/* how many queued writes the commit thread waits for before it commits a group; 0: it is
	 * not waiting for a number */
	size_t wanted;
	bool wants_parts;    /* `wanted` counts only Part writes; any other write ends the delay */
	uint64_t bytes;	     /* size of the queued and committing writes, without parts */
	uint64_t part_bytes; /* size of the upload parts that are queued or being committed */
	struct ary_job *jobs;
	/* Some uploads may have lost their last reference, so the commit thread must drop them. */
	bool parts_due;
	bool replicator_due; /* the replicator has work to do */
	bool stopping;
};

/* The state of the file WATERMARK: the watermark that was last written to it, and a later one that
 * may be waiting to be written. */
struct ary_watermark_file {
	struct ary_file *file;	     /* NULL: not opened yet */
	bool created;		     /* the file is new: its directory entry may not be durable */
	bool dirty;		     /* WATERMARK was written since the open, and is not synced */
	bool failed;		     /* a write or sync of WATERMARK failed, and that was logged */
	uint64_t due_ns;	     /* WATERMARK is not written again before this time */
	struct ary_watermark stated; /* the watermark in the file */
	struct ary_watermark known;  /* the watermark as of the last sync of the log */
};

/* How many Expire records one group may have. */
enum { ARY_GROUP_EXPIRED_MAX = 256 };

/* The times at which the latest group commit began, was written, and was synced. A time is 0 if the
 * group has not reached that stage. */
struct ary_group_times {
	uint64_t begun_ns;
	uint64_t written_ns;
	uint64_t synced_ns;
};

/* The commit thread's own state: no other thread reads or writes it while that thread runs. */
struct ary_committer {
	struct ary_thread thread;
	struct ary_quorum_room quorum; /* for the group that is being built */
	uint64_t seq; /* the last seq that was assigned to a record, or skipped by a seq jump */
	/* the seq of the last record in the log; in a cluster, of the last applied record */
	uint64_t seq_stored;
	/* seq of the first record after the latest seq jump; 0: no jump since the store was
	 * opened */
	uint64_t seq_jumped;
	uint64_t max_record_ms; /* the latest time of any record in the log */
	/* the active segment. NULL: there is none, and the next group starts one */
	struct ary_segment_entry *active;
	struct ary_segment *next; /* created for the coming rotation, still empty; owned */
	uint32_t slot; /* the slot (ID in memory) for the next segment; valid if `has_slot` */
	bool has_slot;
	bool rotation_postponed; /* creating the next segment failed; that was logged */
	/* Seal the active segment even if it is not full, because a full compaction needs that. */
	bool wants_seal;
	bool is_enabling_sharding; /* the group stores the empty map, before the first step */
	/* The next group is the first since the store was opened. It must start with a Mark, and be
	 * synced. */
	bool mark_due;
	bool wrote;	    /* something was appended since the open */
	bool dirty;	    /* some appended data is not synced */
	bool sync_promised; /* an fsync is scheduled for some unsynced data */
	/* when the unsynced data must be synced; valid only if `sync_promised` */
	uint64_t sync_due_ns;
	/* How many bytes were stale when the compactor last found no segment worth compacting. It
	 * searches again only when that number has grown enough. 0: it searches at the next
	 * chance. */
	uint64_t quiet_stale_bytes;
	struct ary_watermark_file watermark;
	struct ary_raft_log *raft_log; /* owned; see store/raftlog/raft_log.h */
	uint64_t replicator_due_ns;    /* when the replicator's `run` must be called */
	/* the expired values for which the current group commit has Expire records */
	struct ary_expired expired[ARY_GROUP_EXPIRED_MAX];
	size_t expired_count;
	uint64_t expire_retry_ns; /* after a failure: earliest time for more Expire records */
	/* Earliest time for a group of only Expire records. 0: no expired value is known. */
	uint64_t expire_due_ns;
	struct ary_group_times times;
	size_t small_writes; /* number of writes in the last group that belong to no upload */
	size_t group_parts;  /* number of upload parts in the last group */
	/* When the last group began that had an ordinary write (not of an upload); 0: never. */
	uint64_t small_write_ns;
	uint64_t plain_sync_ns;	 /* estimated fsync time of a group without parts */
	struct ary_buf lines;	 /* the encoded records of one group */
	size_t short_groups;	 /* consecutive groups that needed little of `lines` */
	struct ary_group *group; /* the writes accepted into the current group; owned */
};

/* The visible seq, and the listener that waits for it to advance; see visibility.h. */
struct ary_visibility {
	_Atomic uint64_t seq; /* of the last record whose change is in the index */
	/* The announced seq: no entry in the index has a higher seq. While a group is being applied
	 * to the index, this is the group's last seq. At other times it equals `seq`. */
	_Atomic uint64_t announced_seq;
	_Atomic bool is_awaited; /* call `listener` when the visible seq next advances */
	struct ary_mutex lock;	 /* guards `listener`; also held while the listener is called */
	struct ary_visibility_listener listener;
};

/* Callbacks through which the store's lower layers call the code of higher folders, which they
 * may not include. open.c sets the functions. */
struct ary_store_callbacks {
	void (*consider_compaction)(struct ary_store *store); /* set to ary_trigger_consider */
	void (*wake_compactor)(struct ary_store *store);      /* set to ary_compactor_wake */
	void (*give_up_snapshot)(struct ary_store *store);    /* ary_snapshot_disable */
	/* What yields disk space to writes (store/space/admission.h). */
	bool (*drop_key_indexes)(struct ary_store *store);
	uint64_t (*count_archive)(struct ary_store *store);
	bool (*yield_archive)(struct ary_store *store, uint64_t bytes);
	uint64_t (*count_reclaimable)(struct ary_store *store, uint64_t free_bytes);
	bool (*hasten_compaction)(struct ary_store *store);
	/* Admission control; all three are NULL in a store without it. `admit` gets each valid
	 * write. If it returns true, it has taken the write, and queues or answers it sooner or
	 * later. */
	bool (*admit)(struct ary_store *store, struct ary_write *write);
	void (*log_changed)(struct ary_store *store); /* after each turn of the commit thread */
	void (*upload_closed)(struct ary_upload *upload);
};

enum { ARY_TIMELINES_MAX = 1000, ARY_TIMELINES_REPLICATED_MAX = 64 };

struct ary_timeline {
	uint64_t after;
	uint64_t id; /* 0: the writer has stated none */
};

/* The latest timelines of a store; see store/timeline/timeline.h. */
struct ary_timelines {
	struct ary_mutex lock;			    /* guards `all` and `count` */
	struct ary_timeline all[ARY_TIMELINES_MAX]; /* `after` rises */
	size_t count;
	bool is_unsaved; /* TIMELINES could not be written */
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

/* See store/commit/key_memory.h. */
struct ary_key_memory {
	_Atomic uint64_t bytes;
	/* Only for the commit thread. */
	uint64_t limit_bytes; /* the memory limit for which the next two were set */
	uint64_t bytes_max;   /* UINT64_MAX: no limit */
	uint64_t margin_bytes;
	uint64_t pressed_bytes;	 /* the size when other programs began to press; 0: they do not */
	uint64_t outgrown_bytes; /* the same, for the bound of the quorum */
	uint64_t capped_bytes;	 /* the size for which the caps of the buffers were last set */
	bool is_full;		 /* a refusal has been logged */
	uint64_t excess_bytes;	 /* beyond `bytes_max`, when that was logged; 0: it was not */
	/* For a follower's entries: */
	uint64_t fatal_limit_bytes; /* the kernel's limit for which the next was set */
	uint64_t fatal_bytes;	    /* the size at which it takes no more keys; 0: not set yet */
	uint64_t refused_bytes;	    /* the growth of the last entries, if they did not fit; or 0 */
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
	uint64_t recovered_unsynced_bytes; /* that the repair of the log's end must rewrite */
	uint64_t recovered_uncommitted;
	uint64_t recovery_ms;
	/* When the store was opened, its log ended with the Mark of a clean shutdown. */
	bool recovered_clean;
	bool recovered_strict;	   /* the previous process used durability `always` */
	bool is_replicated;	   /* replicated by a cluster: format version 2 or 4 */
	_Atomic uint64_t id;	   /* the store ID; 0: the store has none */
	struct ary_error id_error; /* why `id` is 0 */

	/* The structs below have locks of their own. */
	struct ary_index *index;
	_Atomic bool batch_applying; /* a batch is being applied to the index */
	/* Write-locked while keys are set or removed, and for the whole of a batch; see apply.h. */
	struct ary_rwlock batch_lock;
	struct ary_segment_table segments;
	struct ary_parts parts;
	struct ary_queue queue;
	struct ary_read_pool read_pool;

	/* The state of the optional and background features. Each struct is private to the folder
	 * named beside it; open.c creates and destroys them. */
	struct ary_placements_state *placements; /* the sharding state; see store/placement */
	struct ary_space *space;		 /* store/space */
	struct ary_archive_table *archive;	 /* defined in store/archive */
	struct ary_history_worker *history;	 /* defined in store/history */
	struct ary_scrubber *scrubber;		 /* defined in store/recovery */
	struct ary_compactor *compactor;	 /* store/compaction */
	struct ary_cache *cache;		 /* store/cache; NULL: the store is not a cache */
	struct ary_updater *updater;		 /* store/update */
	struct ary_watchdog *watchdog;		 /* store/watchdog */

	struct ary_committer committer;
	struct ary_key_memory key_memory;
	struct ary_disk_calls disk_calls; /* of the commit thread */
	_Atomic uint64_t hung_call; /* the number of the last one that hung, from 1 on; 0: none */

	struct ary_counters counters;
	atomic_bool has_mapped; /* a multi-read may have mapped pages since the last trim */
	struct ary_visibility visibility;
	/* A change feed that is behind this seq gets RESET, and must start over. This is the higher
	 * of two seqs: that of the last tombstone that a compaction has dropped although a feed may
	 * need it, and that of the first record after the last seq jump. */
	_Atomic uint64_t purged_seq;
	_Atomic uint64_t last_ms; /* the time of the last record; see clock.h */
	/* the latest time of any record, or in any time-ordered key that the server generated */
	_Atomic uint64_t latest_ms;
	/* Only for a replicated store. */
	_Atomic bool is_follower; /* this node is not the leader */
	/* the latest time known from the leader; TTLs are checked against it */
	_Atomic uint64_t leader_ms;
	/* the leader's time minus this node's monotonic clock; 0: unknown */
	_Atomic uint64_t leader_offset_ms;
	uint64_t opened_offset_ms; /* wall clock minus monotonic clock, when the store was opened */
	/* When this node is the leader, its clock is the monotonic clock plus this offset
	 * (ary_raft_log_set_clock). 0: not set. */
	_Atomic uint64_t offset_ms;
	/* With `history_max_ms`: the earliest change that this node has applied long after its
	 * commit, by the host's clock. The compaction thread takes it. 0: none. */
	_Atomic uint64_t late_change_ms;
	_Atomic uint64_t term_seq; /* Seq of the last Term record. Merges must keep that record. */
	_Atomic uint64_t members_seq; /* of the last Members record, which merges must keep */

	_Atomic bool is_sharded;     /* sharding was turned on: format version 3 or 4 */
	_Atomic bool wants_sharding; /* a migration step was submitted before `is_sharded` */
	_Atomic bool is_restoring;   /* the index has the restore flag (restoring.h) */
	_Atomic bool has_snapshot;   /* SNAPSHOT may exist */
	_Atomic bool is_damaged;     /* a damaged line was read, so there must be no SNAPSHOT */
	_Atomic bool has_leftover;   /* an obsolete file with values could not be removed */
	_Atomic bool snapshot_due;   /* a segment was sealed since SNAPSHOT was last considered */
	/* a Bloom filter of the files in whose key index a query has missed a table */
	_Atomic uint64_t suspect_files;
	/* the file system cannot fsync directories; that was logged */
	_Atomic bool dir_sync_unsupported;
	_Atomic uint64_t archived_bytes;  /* size of the archive; 0 until its table is loaded */
	_Atomic uint64_t key_index_bytes; /* of the key indexes that their builder knows */
	_Atomic bool read_only;
	struct ary_mutex fault_lock;
	struct ary_error fault; /* under fault_lock: why read_only is set */
	struct ary_timelines timelines;
};

/* Opens `root` and `dir` of STORE, as its options say, and takes the lock in `lock_file`. With
 * `opened_read_only` the lock is shared, and `lock_file` stays NULL if the folder has no such file.
 * The caller closes all three, also after a failure. */
ARY_MUST_CHECK enum ary_status ary_store_open_dirs(struct ary_store *store, struct ary_error *err);

/* Logs that FAULT has made STORE read-only. */
void ary_store_log_read_only(const struct ary_store *store, const struct ary_error *fault);

/* Logs ERR, why an obsolete file with values could not be removed. Threads: any. */
void ary_store_report_leftover(struct ary_store *store, const struct ary_error *err);

/* As ary_store_ready, but a full disk is OK. Threads: any. */
enum ary_status ary_store_check_writable(struct ary_store *store, struct ary_error *err);

/* Syncs DIR, one of the store's directories. If the file system does not sync directories, this
 * logs a warning once and returns OK. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_sync_dir(struct ary_store *store, struct ary_dir *dir,
						  struct ary_error *err);

/* Returns the format version for new segments of STORE. Threads: any. */
uint64_t ary_store_version(const struct ary_store *store);

/* Frees the line of a long VALUE whose bytes were decoded to `scratch`. That is more than half of
 * its memory. Does nothing if there is no memory for copies of its short texts. */
void ary_value_drop_line(struct ary_value *value);

/* Reads the line at LOCATION in SEGMENT into OUT. If MAY_BLOCK is false, fails with WOULD_BLOCK
 * instead of waiting for the disk. */
ARY_MUST_CHECK enum ary_status ary_store_read_line(struct ary_segment *segment,
						   const struct ary_location *location,
						   bool may_block, struct ary_buf *out,
						   struct ary_error *err);

/* Makes the store read-only for the reason in ERR. If it already is, the first reason stays.
 * Threads: any. */
void ary_store_set_read_only(struct ary_store *store, const struct ary_error *err);

#endif
