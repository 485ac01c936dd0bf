/* SPDX-License-Identifier: MIT */
/* The engine: a key-value store over an append-only log. Start here.
 *
 * The log holds one record per line. One commit thread is the only writer of the log and the
 * index. Other threads queue their writes. The commit thread takes all waiting writes as one group:
 * it checks their preconditions, appends them to the log, makes them durable, updates the index,
 * and then answers them. Readers hold no lock during I/O and do not wait for a commit. They wait
 * only while a batch goes into the index, which takes some microseconds.
 *
 * Threads: between open and close, any thread may call any function at any time. The `done`
 * callback of a write runs on the commit thread, or on the caller's thread if the write is refused
 * at once. It must not block, and must not call functions that wait. */
#ifndef ARY_STORE_STORE_H
#define ARY_STORE_STORE_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/histogram.h"
#include "base/status.h"
#include "change/change.h"
#include "env/env.h"
#include "index/key_range.h"
#include "log/durability.h"
#include "log/record.h"

struct ary_membership_request;
struct ary_members;
struct ary_replicator;
struct ary_part_source;
struct ary_placement_step;
struct ary_store;
struct ary_upload;

/* Reports the progress of recovery, for readiness checks: DONE_BYTES of TOTAL_BYTES are
 * replayed. */
typedef void (*ary_store_progress)(void *context, uint64_t done_bytes, uint64_t total_bytes);

struct ary_store_options {
	/* Affects what is kept. */
	struct ary_env *env;
	const char *path;      /* the store's directory */
	bool create;	       /* create the directory if it is missing */
	bool scrub;	       /* verify in the background the logs that the open did not
					 * read, thanks to SNAPSHOT; set by long-running
					 * processes */
	bool no_expiry_writes; /* write no Expire records; set by read-only commands.
					 * Expired values are hidden all the same. With this, a
					 * store opens even if its files cannot be written */
	/* this machine shares the store with others, and this decides with them what is committed;
	 * borrowed until the close. NULL: the store is on this machine only. See
	 * store/core/replicator.h */
	const struct ary_replicator *replicator;
	const struct ary_members *members; /* with `replicator`, if no other machine has the store
					 * yet: these will share it; borrowed during the open */
	enum ary_durability durability;
	uint64_t sync_interval_ms; /* for ARY_DURABILITY_INTERVAL, also if only a write asks
					 * for it */
	/* Limits. */
	uint64_t key_bytes_max;
	uint64_t value_bytes_max;
	uint64_t part_bytes;	     /* size of one part of a large value: 1 byte to 1 MiB. While
					 * small writes arrive, a group has few parts, so that small
					 * writes do not wait long */
	uint64_t queue_bytes_max;    /* of writes that wait or are being committed. Further ones
					 * get BUSY, except those that belong to an upload */
	uint64_t disk_reserve_bytes; /* if less is free, only deletes are accepted; other writes
					 * get NO_SPACE */
	/* Affects performance. */
	uint64_t rotate_bytes;	      /* a log is sealed at this size, or at a quarter of the free
					 * disk space if that is less; the quarter counts as at
					 * least 1 MiB */
	uint64_t compact_stale_bytes; /* compaction starts by itself at this many, or sooner if
					 * half of all log bytes are stale or the disk is full.
					 * 0: never */
	uint64_t compact_percent;     /* of a log must be stale for such a compaction to rewrite
					 * it */
	/* a full compaction waits so long for deleted values that it cannot drop yet, and then is
	 * BUSY (store/compaction/purge.h); 0: it skips them */
	uint64_t purge_wait_ms;
	uint64_t compact_bytes_per_second; /* read and written by a compaction, and read by the
					    * background verification; 0: no limit */
	/* a compaction keeps the records of removals for this long, so that followers can read them
	 * (store/feed/feed.h); 0: it keeps none for them. On a full disk, and for a full request,
	 * it drops them at once */
	uint64_t tombstone_ms;
	uint64_t merge_bytes_max; /* of the log that results if several are merged */
	/* the folder `history` keeps lines for this long after a compaction has dropped them
	 * (store/archive/archive.h); 0: it keeps none */
	uint64_t history_ms;
	uint64_t history_bytes_max;	/* of that folder, which also never takes more than half of
					 * the free disk space. 0: as many as the logs had when they
					 * were largest in this time, plus a margin */
	uint64_t history_bytes_min;	/* that margin is a tenth of the disk, and at least this */
	uint64_t key_index_block_bytes; /* of a log, or of a file in that folder, share a table of
					 * their keys (store/history/key_index.h); at most 16 MiB */
	uint64_t batch_bytes_max;	/* of one group; parts of large values and other writes are
					 * counted separately */
	uint64_t gather_us_max;		/* how long the commit thread may wait for a group to have
					 * as many writes as the last one had. It also stops waiting
					 * once the time since the last sync exceeds the duration of
					 * that sync, or five times that after a large group.
					 * 0: it never waits */
	uint64_t preallocate_bytes;	/* newlines written in advance after a log's end, so that
					 * the next syncs need not store a new file size; 0: none */
	uint64_t map_bytes_max;		/* of each log file are mapped into memory, so that
					 * ary_store_get of a short value takes no system call;
					 * 0: none */
	uint64_t checkpoint_bytes_min;	/* SNAPSHOT is written only if an open would have to read at
					 * least this much of the logs without it. 0: never, and it
					 * is not used either */
	uint64_t snapshot_ratio;	/* and at least this many times the memory of the index */
	uint64_t watermark_interval_ms; /* the least time between two writes of WATERMARK while the
					 * store is running */
	/* Called during recovery. May be NULL. */
	ary_store_progress progress;
	void *progress_context;
};

/* Fills OUT with the production defaults; env is posix, path NULL, create false. */
void ary_store_options_default(struct ary_store_options *out);

/* Opens the store and replays its log. Returns owned.
 * NOT_FOUND: the directory is missing or holds no store, and `create` is false.
 * LOCKED: another process has the store open; the text names its pid.
 * CORRUPT: confirmed data is damaged; the text names file, offset and seq. The logs are unchanged.
 * UNSUPPORTED: a later format version. IO, NO_SPACE, NO_MEMORY.
 * READ_ONLY: several machines share the store, and neither `replicator` nor `no_expiry_writes` is
 * given. */
ARY_MUST_CHECK enum ary_status ary_store_open(const struct ary_store_options *options,
					      struct ary_store **out, struct ary_error *err);

/* Takes STORE (NULL is fine). Answers the queued writes, stops a compaction, syncs the log, writes
 * a closing Mark, and releases the lock. Returns an error if the last sync or the closing Mark
 * failed, or if a failure had made the store read-only. The store is freed in any case. A disk that
 * is too full for the Mark is no error. */
enum ary_status ary_store_close(struct ary_store *store, struct ary_error *err);

/* ---- Reading ---- */

/* A value as read. Owns its memory; views borrow until it is released. */
struct ary_value {
	struct ary_bytes value; /* empty if the value is large: store/core/upload.h reads it then */
	uint64_t size;		/* of the value, large or not */
	struct ary_attributes attributes; /* as given by the write */
	uint64_t seq;
	uint64_t time_ms;
	struct ary_buf line;	       /* private: the line as read */
	struct ary_buf scratch;	       /* private: unescaped fields */
	struct ary_record_large large; /* private: of a large value */
	struct ary_upload *upload;     /* private: of a large value that is its key's */
	/* private: of a large value that its key had earlier */
	struct ary_part_source *part_source;
	struct ary_buf part_line; /* private: as `line` and `scratch`, of the part read last */
	struct ary_buf part_scratch;
};

/* Longer values are written in parts, by store/core/upload.h. */
#define ARY_VALUE_INLINE_BYTES_MAX (UINT64_C(4) << 20)

/* Reads KEY's value, unless it has expired. Of a large value, this reads everything but its bytes.
 * Those stay readable until OUT is released, even if KEY is overwritten or removed.
 * *OUT need not be initialised. Release it only after OK, and before the store is closed.
 * NOT_FOUND. CORRUPT: the record fails its checksum, or is not this key's. IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_store_get(struct ary_store *store, struct ary_bytes key,
					     struct ary_value *out, struct ary_error *err);

/* Returns whether the caller already holds the value with SEQ. The store holds no lock during the
 * call. */
typedef bool (*ary_store_holds)(void *context, uint64_t seq);

/* As ary_store_get, for event loops. WOULD_BLOCK: the record is not in the page cache.
 * Reads nothing if HOLDS (may be NULL) returns true: OUT then has the seq and no value. HOLDS is
 * not called for a value that has an expiry time. */
ARY_MUST_CHECK enum ary_status ary_store_get_cached(struct ary_store *store, struct ary_bytes key,
						    ary_store_holds holds, void *context,
						    struct ary_value *out, struct ary_error *err);

void ary_value_release(struct ary_value *value);

/* The seq of KEY's last Set, unless it was removed; 0: there is none. An expired value counts until
 * its Expire record is written. So if this number changes, the value may have changed. */
uint64_t ary_store_seq_of(struct ary_store *store, struct ary_bytes key);

/* Called for each key in order; KEY borrows until it returns. It must not call the store. Returning
 * false ends the listing. */
typedef bool (*ary_store_visit)(void *context, struct ary_bytes key, uint64_t seq);

/* Visits in byte order up to LIMIT keys that begin with PREFIX and are greater than AFTER (empty:
 * from the first). Expired keys are left out. The keys are a snapshot: writes that add or remove
 * keys wait until the whole listing is done. So use this only if no other thread uses the store. */
void ary_store_list(struct ary_store *store, struct ary_bytes prefix, struct ary_bytes after,
		    uint64_t limit, ary_store_visit visit, void *context);

/* The most keys that one call of ary_store_scan looks at. That takes about 100 us under the lock of
 * the index, once the index is in memory. */
enum { ARY_SCAN_KEYS_MAX = 1024 };

struct ary_entry;

/* How far a scan came. All zero before the first call; the caller releases `last`. */
struct ary_scanned {
	uint64_t keys;	     /* looked at, visited or not; 0 before each call, unless earlier scans
			      * count towards its limit */
	bool is_cut;	     /* the scan stopped at its limit: more keys may follow `last` */
	struct ary_buf last; /* if `is_cut`: the last key that was looked at */
	const struct ary_entry *entry; /* during a visit: of its key, for store/core/listed.h */
};

/* Visits the keys of RANGE in its order, and leaves out expired ones. The index may still hold any
 * number of expired keys, so a call also ends after ARY_SCAN_KEYS_MAX keys. SCANNED then says where
 * the next call continues. The keys of one call are a snapshot: writes that add or remove keys wait
 * meanwhile. Finding the first key takes as long as a few look-ups, wherever it is.
 * NO_MEMORY: keys were visited, but the place to continue from is lost. */
ARY_MUST_CHECK enum ary_status ary_store_scan(struct ary_store *store,
					      const struct ary_key_range *range,
					      ary_store_visit visit, void *context,
					      struct ary_scanned *scanned);

/* How far a count came. All zero before it begins; the caller releases `from`. */
struct ary_counted {
	uint64_t keys;
	bool is_done;
	struct ary_buf from; /* private: where the next call continues */
};

/* Continues to count the keys of RANGE, which must be the same in each call. One call takes about a
 * millisecond and counts some ten thousand keys or more. Keys may be added and removed during a
 * count. Expired keys do not count. As long as there are some whose Expire records are not written
 * yet, one call counts only some thousand keys.
 * NO_MEMORY: the call can be repeated. */
ARY_MUST_CHECK enum ary_status ary_store_count(struct ary_store *store,
					       const struct ary_key_range *range,
					       struct ary_counted *counted);

/* ---- Writing ---- */

enum ary_match { ARY_MATCH_NONE, ARY_MATCH_ANY, ARY_MATCH_LIST };

/* A set of seqs with which a key's present seq is compared. ANY is "*": any present value. */
struct ary_match_set {
	enum ary_match kind;
	const uint64_t *seqs; /* borrowed by the write until `done` */
	size_t count;
};

/* Whether SEQ, the seq of a present value, is in SET. */
bool ary_match_set_has(const struct ary_match_set *set, uint64_t seq);

enum ary_write_op {
	ARY_WRITE_SET,
	ARY_WRITE_REMOVE,
	ARY_WRITE_PART,	   /* `value` is the next part of `upload`; no key and no conditions */
	ARY_WRITE_CHECK,   /* in a batch only: changes nothing, but its conditions must hold */
	ARY_WRITE_MEMBERS, /* has only a `membership`; never reaches the store */
};

/* The highest seq that a store jumps past. Only a move takes it so far, and then it still has seqs
 * for 250,000 jumps. A restore stops far below (store/commit/precondition.c). */
#define ARY_SOURCE_SEQ_MAX (ARY_SEQ_MAX / 4 * 3)

/* How many writes a batch may have. */
enum { ARY_BATCH_WRITES_MAX = 10000 };

/* How long the stages of a write took, in nanoseconds. 0: the write did not reach that stage. */
struct ary_write_timing {
	uint64_t queue_ns;     /* from queueing until its group was begun */
	uint64_t append_ns;    /* from there until the group was written */
	uint64_t sync_ns;      /* from there until the group was synced */
	uint64_t queued_at_ns; /* private to the store */
};

/* One write, allocated by the caller and borrowed by the store until `done`. */
struct ary_write {
	/* The command. All views are borrowed until `done`. */
	enum ary_write_op op;
	struct ary_bytes key;
	struct ary_bytes value;
	/* stored without a check; `sha256` need not be that of the value */
	struct ary_attributes attributes;
	struct ary_bytes by; /* Set, removal: the name of the token that its client has, or
				    * empty */
	uint64_t ttl_ms;     /* not 0: the value expires so long after the commit, and
				    * `about.expires_ms` must be 0 */
	/* Part: the upload that it belongs to. Set: NULL, or the upload whose parts become the
	 * value; `value` is empty then. See store/core/upload.h. */
	struct ary_upload *upload;
	uint64_t part;					 /* Part: its number, from 0 on */
	const struct ary_membership_request *membership; /* see cluster/membership.h */
	/* Set of ARY_PLACEMENT_KEY: the step of a move that the write is, and the store makes its
	 * `value`. Otherwise NULL. */
	const struct ary_placement_step *step;
	uint64_t move; /* the write belongs to this move of a prefix; 0: to none */
	/* Preconditions, decided at the commit (RFC 9110 section 13.1): the key's present seq must
	 * be in `if_match` (NONE: no condition) and must not be in `if_none_match`. */
	struct ary_match_set if_match;
	struct ary_match_set if_none_match;
	/* The seq that this write had in another store, from which it is restored; 0: none. The
	 * store's seq then jumps far beyond it, unless it already is far beyond. So no seq that
	 * the other store may have used before it was lost gets another meaning here. A store that
	 * several machines share cannot jump: it refuses a seq that it has not reached. */
	uint64_t source_seq;
	/* The caller limits how many bytes it has in the queue. So the write never gets BUSY
	 * because the queue is full. */
	bool is_bounded;
	/* Writes that share this number must happen in the order of their `position`, from 1 on. It
	 * is the lowest place of a write that has failed, or 0. All behind that one get CANCELLED.
	 * A removal of a missing key and a condition that does not hold are no failures. Borrowed
	 * until `done`. NULL: the write depends on no other one. */
	_Atomic uint64_t *failed_position;
	uint64_t position;
	/* The least durability that the write needs. The store's own applies if it is stronger. */
	enum ary_durability durability;
	/* Borrowed until `done`, and filled before it. NULL: nothing is measured. */
	struct ary_write_timing *timing;
	/* The first write of a batch has `is_batch`, and each one has the next. All writes of a
	 * batch happen, or none. Only the first one is submitted, and its `done`, `context`,
	 * `timing` and `durability` are those of the batch. No key may come twice, no value may
	 * have parts, and none may have a `source_seq`. The removal of a missing key is no
	 * failure. In a batch of one Set and then one Check, the value has only the limits of a
	 * single write, and may have parts. */
	bool is_batch;
	struct ary_write *batch_next;

	/* Called exactly once. From then on the write belongs to the caller again. */
	void (*done)(struct ary_write *write);
	void *context;

	/* The result:
	 * OK.
	 * NOT_FOUND: remove of a missing key without if_match.
	 * CONFLICT: a precondition did not hold, or the store cannot jump past `source_seq`.
	 * TOO_LARGE, INVALID.
	 * BUSY: the queue is full, or no more files can be opened.
	 * NO_SPACE, NO_MEMORY, IO, EXISTS (the file of a new log): the write was not stored.
	 * READ_ONLY: the store accepts no writes, for example because a sync failed earlier.
	 * UNCERTAIN: the write may or may not have been stored.
	 * SHUTDOWN. CANCELLED: see `failed_position`.
	 * MOVING, UNPLACED, DENIED: because of where the key lives; see
	 * store/placement/placement.h. The first write of a batch has the status of the whole
	 * batch; others have none. */
	enum ary_status status;
	struct ary_error error;
	struct ary_write *batch_failed; /* first of a batch, not OK: the write that is the reason;
					 * NULL: no single one is */
	uint64_t seq;	  /* OK: the seq of this write; 0: it changed nothing, because it is a check
			   * or the removal of a missing key in a batch. CONFLICT: the present seq
			   * of the key; 0: it has no value. NOT_FOUND: the last seq before this
			   * write, at which the key was missing */
	uint64_t time_ms; /* OK, of a set: when it was written, as in the value's `time_ms` */
	bool replaced;	  /* OK: the key had a value before */
	/* OK, of a set: `about.expires_ms` is when the value expires, or 0. */
	/* OK: `durability` is the one that was applied. */

	/* Private to the layers that carry it. */
	uint64_t key_hash;    /* the index's, of `key` */
	uint64_t queue_bytes; /* of the whole batch, as the queue counts them */
	uint32_t batch_count; /* writes in the batch; 1: there is none */
	struct ary_write *next;
	void (*replica_done)(struct ary_write *write);
	void *replica_context;
};

/* Returns the write that CHANGE asks for, a Set, Rm or Check. Its views borrow what those of CHANGE
 * do, and its conditions borrow from CHANGE itself. */
struct ary_write ary_write_of(const struct ary_change *change);

/* Returns how many bytes the texts of a batch may have together. */
uint64_t ary_store_batch_bytes_max(const struct ary_store *store);

/* Queues WRITE. Its `done` is called when it is finished, possibly before this returns. */
void ary_store_submit(struct ary_store *store, struct ary_write *write);

/* Queues WRITE and waits until it is finished. Returns its status. This call uses the `done` and
 * `context` of WRITE itself. */
enum ary_status ary_store_write(struct ary_store *store, struct ary_write *write);

/* Returns the latest time of any record, including records that a compaction has dropped. From now
 * on the result is at least AT_LEAST_MS. That also holds after a restart if a write that was
 * submitted after this call was stored. */
uint64_t ary_store_latest_ms(struct ary_store *store, uint64_t at_least_ms);

/* ---- Compaction ---- */

enum ary_compaction_state { ARY_COMPACTION_IDLE, ARY_COMPACTION_RUNNING };

/* What a compaction did, or has done so far. */
struct ary_compaction_report {
	enum ary_compaction_state state;
	uint64_t run;		/* its number: 1 is the first since the store was opened */
	uint64_t runs;		/* compactions finished since the store was opened */
	bool full;		/* it rewrites as much as a full request asks for */
	enum ary_status status; /* of the last finished one (OK if there was none) */
	uint64_t logs_before;	/* from here on: of the running one, or else of the last one */
	uint64_t logs_after;
	uint64_t bytes_before; /* of all logs, including those that are not rewritten */
	uint64_t bytes_after;
	uint64_t selected_logs; /* logs to rewrite: those worth it, and cheap neighbours */
	uint64_t selected_bytes;
	uint64_t scanned_bytes; /* progress: of selected_bytes */
	uint64_t written_bytes; /* of the logs that replace them */
	uint64_t records_kept;
	uint64_t records_dropped;
	uint64_t duration_ms;
	struct ary_error error;
};

/* One caller's request for a compaction, allocated by the caller, borrowed until `done`. */
struct ary_compaction_request {
	bool full; /* rewrite every log that has stale bytes, not only those worth it */
	void (*done)(struct ary_compaction_request *request);
	void *context;
	/* The result, in its `status`:
	 * OK.
	 * NO_SPACE: some or all of the new logs did not fit on the disk.
	 * NO_MEMORY, IO, CORRUPT, BUSY (no more files can be opened, too many requests wait, or
	 * `purge_wait_ms` has passed).
	 * After all of these, the store's contents are unchanged.
	 * CANCELLED: by ary_store_compact_cancel.
	 * READ_ONLY. UNCERTAIN: sealing the log failed. SHUTDOWN. */
	struct ary_compaction_report report;
	struct ary_compaction_request *next; /* private to the layers that carry it */
	uint64_t run;			     /* private: the compaction that answers it */
};

/* Starts a compaction of the logs that are worth it: a quarter of `compact_percent` must be stale.
 * If the request is `full`, it rewrites all logs that have stale bytes.
 * A request joins the running compaction if that rewrites enough for it; a full one, only if
 * nothing was written since that began. Otherwise another compaction follows for it. `done` is
 * called exactly once: on another thread, or on this one if the request is refused at once. */
void ary_store_compact(struct ary_store *store, struct ary_compaction_request *request);

/* As ary_store_compact, but does not wait for the result. When this returns, reports already show a
 * compaction as running. Returns the number of the run that does what was requested. */
uint64_t ary_store_compact_start(struct ary_store *store, bool full);

/* Asks the running compaction to stop soon. Merges that it has finished stay. A compaction that was
 * to follow it is dropped. Returns false if none is running. */
bool ary_store_compact_cancel(struct ary_store *store);

/* Answers all waiting compaction requests with SHUTDOWN, on this thread. A running compaction
 * continues. */
void ary_store_compact_refuse(struct ary_store *store);

/* Reports on the running compaction, or else on the last one. */
void ary_store_compaction_report(struct ary_store *store, struct ary_compaction_report *out);

/* How many compactions before the latest one ary_store_compaction_find remembers. */
enum { ARY_COMPACTION_REPORTS_MAX = 256 };

/* As ary_store_compaction_report, for the compaction with number RUN. One that is to follow the
 * running one is reported as if it had just begun. Returns false if RUN is unknown: it was
 * cancelled before it began, it is too long ago, or there was no memory to remember it. */
bool ary_store_compaction_find(struct ary_store *store, uint64_t run,
			       struct ary_compaction_report *out);

/* ---- Watching ---- */

struct ary_stats {
	uint64_t keys; /* without expired ones, like the next figure */
	uint64_t keys_with_expiry;
	uint64_t logs;
	uint64_t log_bytes;
	uint64_t live_bytes;  /* of records that hold a present value, or a part of one or
				       * of an upload */
	uint64_t stale_bytes; /* of records that a compaction could drop now; none of
				       * removals that it keeps for `tombstone_ms` */
	uint64_t seq;	      /* of the last record */
	uint64_t index_bytes; /* of memory, including the expiry times */
	uint64_t reads;
	uint64_t cold_reads; /* jobs of the reader threads, see store/core/read_pool.h */
	uint64_t sets;
	uint64_t removes;
	uint64_t expired; /* values for which an Expire record was written */
	uint64_t groups;  /* commits; fewer per write mean that more writes share a
				       * sync */
	uint64_t syncs;
	uint64_t appended_bytes;
	uint64_t compactions_done;
	uint64_t compactions_failed;
	uint64_t compactions_cancelled;
	uint64_t history_bytes;	      /* of the folder `history` */
	uint64_t history_since;	      /* all changes after this seq are known */
	uint64_t history_since_ms;    /* the time of that change, or a later one; 0: all are */
	uint64_t history_early_drops; /* how often history went before `history_ms` was over */
	uint64_t queue_bytes;
	uint64_t disk_free_bytes;
	uint64_t recovered_records;
	uint64_t recovered_torn_bytes;	/* cut off the end of the log when the store was opened */
	uint64_t recovered_uncommitted; /* writes at the end of a log that several machines share,
					 * which the open left out: perhaps only this one has
					 * them */
	uint64_t recovery_ms;
	enum ary_durability durability;
	bool read_only;		/* no writes are accepted, for example after a failed sync */
	bool disk_full;		/* the last write was refused for lack of space */
	struct ary_error fault; /* why the store is read-only */
};

void ary_store_stats(struct ary_store *store, struct ary_stats *out);

/* How long the syncs of logs took. Returns borrowed until the store is closed; it goes on
 * counting. */
const struct ary_histogram *ary_store_sync_durations(const struct ary_store *store);

/* Whether the store accepts writes: OK, or READ_ONLY or NO_SPACE with the reason. Cheap; does not
 * access the disk. */
enum ary_status ary_store_ready(struct ary_store *store, struct ary_error *err);

#endif
