/* SPDX-License-Identifier: MIT */
/* What the files of this layer share: the store's parts, grouped by the threads that use them. */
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

/* Waiting writes, in their order. */
struct ary_write_list {
	struct ary_write *first;
	struct ary_write *last;
	size_t count;
};

/* How much a write counts in the queue beside its texts, for its other memory. */
enum { ARY_QUEUE_OVERHEAD_BYTES = 512 };

/* The queue in front of the commit thread. It has two lists, so that small writes wait neither for
 * the parts of large values nor for the memory that those take. A part depends only on earlier
 * parts, which are ahead of it in the same list. All other writes keep their order. `lock` guards
 * all fields. */
struct ary_queue {
	struct ary_mutex lock;
	struct ary_cond work; /* signalled if the commit thread has something to do */
	struct ary_cond job_done;
	struct ary_write_list writes;
	struct ary_write_list parts; /* of uploads */
	size_t wanted;		     /* the commit thread waits for this many writes; or 0 */
	bool wants_parts;	     /* `wanted` counts parts; any other write ends the wait */
	uint64_t bytes;	     /* of `writes` and of the group being committed, without parts */
	uint64_t part_bytes; /* the same, of parts only */
	struct ary_job *jobs;
	bool parts_due;	     /* there may be uploads to drop */
	bool replicator_due; /* the owner of the order has something to do */
	bool stopping;
};

/* The file WATERMARK: what it states, and what it could state by now. */
struct ary_watermark_file {
	struct ary_file *file;	     /* NULL: not opened yet */
	bool created;		     /* by this run: its name may not be durable */
	bool dirty;		     /* written by this run, not synced */
	bool failed;		     /* a write or sync of it failed, and that was logged */
	uint64_t due_ns;	     /* not written before this */
	struct ary_watermark stated; /* by the file */
	struct ary_watermark known;  /* since the last sync of the log */
};

/* How many Expire records one group may have. */
enum { ARY_GROUP_EXPIRED_MAX = 256 };

/* When the current group, or else the last one, was begun, written and synced. 0: it was not. */
struct ary_group_times {
	uint64_t begun_ns;
	uint64_t written_ns;
	uint64_t synced_ns;
};

/* Belongs to the commit thread: no other thread reads or writes it while that thread runs. */
struct ary_committer {
	struct ary_thread thread;
	uint64_t seq;		/* the last one used, or skipped after a crash */
	uint64_t seq_stored;	/* of the last record in a log */
	uint64_t seq_jumped;	/* of this run's last record after a jump; 0: there is none */
	uint64_t max_record_ms; /* the latest time of any record in a log */
	struct ary_segment_entry *active; /* appended to; NULL: the next group begins a log */
	struct ary_segment *next;	  /* created for the coming rotation, still empty; owned */
	uint32_t slot;			  /* of the log to be created, if `has_slot` */
	bool has_slot;
	bool rotation_postponed;    /* the next log could not be created, and that was logged */
	bool wants_seal;	    /* the active log counts as full, for a full compaction */
	bool mark_due;		    /* the run's first group begins with a Mark, and is synced */
	bool wrote;		    /* this run has appended something */
	bool dirty;		    /* some appended data is not synced */
	bool sync_promised;	    /* some unsynced data has a sync deadline */
	uint64_t sync_due_ns;	    /* that deadline */
	uint64_t space_checked_ns;  /* when free space was last checked */
	uint64_t space_free_bytes;  /* free space found then, less what was appended since */
	uint64_t space_exact_bytes; /* free space when the file system last counted exactly */
	uint64_t space_exact_at;    /* counters.appended_bytes at that time */
	/* it was logged that the disk is full, and not yet that it has room again */
	bool full_logged;
	uint64_t space_probe_ns;    /* a full disk is not checked again before this */
	uint64_t quiet_stale_bytes; /* there were this many stale bytes when no log was worth a
				     * compaction; 0: unknown */
	struct ary_watermark_file watermark;
	struct ary_raft_log *raft_log; /* owned; see store/raftlog/raft_log.h */
	uint64_t replicator_due_ns;    /* when `run` of the order must be called */
	struct ary_expired expired[ARY_GROUP_EXPIRED_MAX]; /* the group has their Expire records */
	size_t expired_count;
	uint64_t expire_retry_ns; /* after a failure, no Expire records are written before
				       * this */
	uint64_t expire_due_ns;	  /* before this, Expire records get no group of their own.
				       * 0: no expired value is known */
	struct ary_group_times times;
	size_t group_writes;	 /* writes in the last group that belong to no upload */
	size_t group_parts;	 /* parts in the last group */
	uint64_t writes_ns;	 /* when the last group with `group_writes` began; 0: never */
	uint64_t plain_sync_ns;	 /* an estimate of how long a group without parts syncs */
	struct ary_buf lines;	 /* the encoded records of one group */
	struct ary_group *group; /* the writes decided so far; owned */
};

/* How far readers can see, and who is told of it; see visibility.h. */
struct ary_visibility {
	_Atomic uint64_t seq;		/* of the last record whose change is in the index */
	_Atomic uint64_t announced_seq; /* of the last record whose change may be in the index: that
				      * of the group that is being applied, or else `seq` */
	_Atomic bool is_awaited;	/* the listener is to be called */
	struct ary_mutex lock;		/* guards `listener`, also while it is called */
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
	struct ary_histogram sync_durations; /* of the syncs of logs; the commit thread adds */
};

struct ary_store {
	/* Constant after open. */
	struct ary_store_options options;
	struct ary_store_callbacks callbacks;
	struct ary_dir *root;
	struct ary_dir *dir; /* the folder of the logs */
	struct ary_file *lock_file;
	bool opened_read_only; /* the files cannot be written, and the store does not try to */
	uint64_t recovered_records;
	uint64_t recovered_torn_bytes;
	uint64_t recovered_uncommitted;
	uint64_t recovery_ms;
	bool recovered_clean;	   /* the last record that the open found is a clean Mark */
	bool recovered_strict;	   /* the last run was in mode `always` */
	bool is_replicated;	   /* several machines have it: format version 2 */
	_Atomic uint64_t id;	   /* see ary_store_id */
	struct ary_error id_error; /* why `id` is 0 */

	/* With locks of their own. */
	struct ary_index *index;
	_Atomic bool batch_applying;  /* a batch is going into the index */
	struct ary_rwlock batch_lock; /* held for writing while `batch_applying` is true */
	struct ary_segment_table segments;
	struct ary_parts parts;
	struct ary_queue queue;
	struct ary_read_pool read_pool;

	/* The features. Each struct is private to its folder; open.c creates and destroys them. */
	struct ary_placements_state *placements; /* placement */
	struct ary_archive_table *archive;	 /* archive */
	struct ary_history_worker *history;	 /* history */
	struct ary_scrubber *scrubber;		 /* recovery */
	struct ary_compactor *compactor;	 /* compaction */

	struct ary_committer committer;

	struct ary_counters counters;
	struct ary_visibility visibility;
	_Atomic uint64_t purged_seq; /* the highest seq of any removal that a compaction has dropped
				      * although a follower may need it, or of the first record
				      * after a jump of the seq; a follower below it gets RESET */
	_Atomic uint64_t last_ms;    /* the time of the last record; see expiry.h */
	_Atomic uint64_t latest_ms;  /* the latest time of any record, or of a key that the server
				     * made */
	/* Of a store that is shared: */
	_Atomic bool is_follower;	   /* another machine leads, or none */
	_Atomic uint64_t leader_ms;	   /* the leader's time; values expire by it */
	_Atomic uint64_t leader_offset_ms; /* that time less the monotonic clock; 0: not told yet */
	uint64_t opened_offset_ms;	   /* the same for the wall clock at the open */
	_Atomic uint64_t offset_ms;	   /* see ary_raft_log_set_clock; 0: not set */
	_Atomic uint64_t term_seq;	   /* of the last Term record; merges keep it */
	_Atomic uint64_t members_seq;	   /* of the last Members record; merges keep it */

	_Atomic bool is_sharded;     /* it has format version 3 or 4, because it had a place */
	_Atomic bool wants_sharding; /* a migration step was submitted without `is_sharded` */
	_Atomic bool has_snapshot;   /* SNAPSHOT may exist */
	_Atomic bool is_damaged;     /* a damaged line was read, so there must be no SNAPSHOT */
	_Atomic bool snapshot_due;   /* a log was sealed since the compaction thread last considered
				     * to write SNAPSHOT */
	_Atomic bool dir_sync_unsupported; /* the file system does not sync directories; that was
				      * logged */
	_Atomic bool disk_full;
	_Atomic bool read_only;
	struct ary_mutex fault_lock;
	struct ary_error fault; /* under fault_lock: why read_only is set */
};

/* Opens `root` and `dir` of STORE, as its options say, and takes the lock in `lock_file`. If STORE
 * is `opened_read_only`, the lock is shared, and `lock_file` stays NULL if the folder has no such
 * file. The caller closes all three, also after a failure. */
ARY_MUST_CHECK enum ary_status ary_store_open_dirs(struct ary_store *store, struct ary_error *err);

/* Maps SEGMENT into memory as far as the options say, so that values can be read from there.
 * SEGMENT was just created or opened. */
void ary_store_map(struct ary_store *store, struct ary_segment *segment);

/* Syncs DIR, one of the store's directories. If the file system does not sync directories, this
 * logs a warning once and returns OK. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_store_sync_dir(struct ary_store *store, struct ary_dir *dir,
						  struct ary_error *err);

/* Returns the format version of the logs that STORE begins now. Threads: any. */
uint64_t ary_store_version(const struct ary_store *store);

/* Fills VALUE with what RECORD says. The fields borrow from the buffers of VALUE, from which RECORD
 * was decoded. */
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
