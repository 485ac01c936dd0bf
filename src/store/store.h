/* SPDX-License-Identifier: MIT */
/* The storage engine: a Bitcask-style key-value store. Start here.
 *
 * All data is in an append-only log, one record per line, which is split into segment files. An
 * in-memory index maps each key to its record, and can be rebuilt from the log. Each record has a
 * seq: its revision, which only grows. Compaction merges segments and drops stale records.
 *
 * Group commit: one commit thread is the only writer of the log and the index. Other threads queue
 * their writes. The commit thread takes all waiting writes as one group: it checks their
 * preconditions, appends them to the log, makes them durable, updates the index, and then answers
 * them. Readers hold no lock during I/O and do not wait for a commit. They wait only while an
 * atomic batch is applied to the index, which takes some microseconds.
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
#include "store/options.h"

struct ary_membership_request;
struct ary_part_source;
struct ary_placement_step;
struct ary_store;
struct ary_update;
struct ary_upload;

/* Opens the store and replays its log. Returns owned.
 * NOT_FOUND: the directory is missing or holds no store, and `create` is false.
 * LOCKED: another process has the store open; the text names its pid.
 * CORRUPT: acknowledged data is damaged; the text names file, offset and seq. The log is unchanged.
 * INVALID: `cache_bytes` is set, but the store has keys and is not a cache.
 * UNSUPPORTED: a later format version. IO, NO_MEMORY.
 * NO_SPACE: but a single server, or a command that only reads, opens its data read-only instead.
 * READ_ONLY: the store is replicated, and neither `replicator` nor `no_expiry_writes` is set. */
ARY_MUST_CHECK enum ary_status ary_store_open(const struct ary_store_options *options,
					      struct ary_store **out, struct ary_error *err);

/* Takes STORE (NULL is fine). Answers the queued writes, stops a compaction, syncs the log, writes
 * a closing Mark, and releases the lock. Returns an error if the last sync or the closing Mark
 * failed, or if a failure had made the store read-only. The store is freed in any case. A disk that
 * is too full for the Mark is not an error. */
enum ary_status ary_store_close(struct ary_store *store, struct ary_error *err);

/* ---- Reading ---- */

/* A value that was read from the store. The struct owns its buffers, and its byte strings point
 * into them until ary_value_release. */
struct ary_value {
	struct ary_bytes value; /* empty if large: read it with ary_value_read (core/upload.h) */
	uint64_t size;		/* of the value, large or not */
	struct ary_attributes attributes; /* as given by the write */
	uint64_t seq;
	uint64_t time_ms;
	struct ary_bytes by;	       /* the name of the token that wrote it, or empty */
	struct ary_buf line;	       /* private: the line as read */
	struct ary_buf scratch;	       /* private: unescaped fields */
	struct ary_record_large large; /* private: id and sizes of a large value's parts */
	/* private: the parts of a large value that was read as the key's current value */
	struct ary_upload *upload;
	struct ary_part_source *part_source; /* private: reads the parts of an earlier value */
	struct ary_buf part_line;	     /* private: the record of the part read last */
	struct ary_buf part_scratch;
};

/* Fills VALUE from RECORD. RECORD must have been decoded from the buffers of VALUE, because the
 * fields of VALUE borrow from the same memory. */
void ary_value_from_record(struct ary_value *value, const struct ary_record *record);

/* The longest value that one record may hold. Longer values are written in parts
 * (store/core/upload.h). */
#define ARY_VALUE_INLINE_BYTES_MAX (UINT64_C(4) << 20)

/* Reads KEY's value, unless it has expired. For a large value, this reads only the size and
 * attributes. Its bytes can be read until OUT is released, even if KEY is overwritten or removed.
 * *OUT need not be initialised. Release it only after OK, and before the store is closed.
 * Fails with NOT_FOUND, IO or NO_MEMORY. Fails with CORRUPT if the record has a wrong checksum, or
 * is not this key's. */
ARY_MUST_CHECK enum ary_status ary_store_get(struct ary_store *store, struct ary_bytes key,
					     struct ary_value *out, struct ary_error *err);

void ary_value_release(struct ary_value *value);

/* Returns the seq of KEY's last Set, or 0 if KEY is missing or was removed. An expired value keeps
 * its seq until its Expire record is written. Callers compare two results to detect that the value
 * may have changed. */
uint64_t ary_store_seq_of(struct ary_store *store, struct ary_bytes key);

/* The callback of a listing, called for each key in order. KEY is valid only during the call. The
 * callback must not call the store. It returns false to end the listing. */
typedef bool (*ary_store_visit)(void *context, struct ary_bytes key, uint64_t seq);

/* Calls VISIT, in byte order, for up to LIMIT keys that begin with PREFIX and are greater than
 * AFTER. An empty AFTER starts at the first key. Expired keys are left out. The keys are a
 * snapshot: writes that add or remove keys wait until the whole listing is done. So use this only
 * if no other thread uses the store. */
void ary_store_list(struct ary_store *store, struct ary_bytes prefix, struct ary_bytes after,
		    uint64_t limit, ary_store_visit visit, void *context);

/* The most keys that one call of ary_store_scan looks at. Such a call holds the lock of the index
 * for about 100 us, unless it has page faults. */
enum { ARY_SCAN_KEYS_MAX = 1024 };

struct ary_entry;

/* The progress of a scan. All zero before the first call; the caller releases `last`. */
struct ary_scanned {
	/* Keys examined, including expired ones. Set it to 0 before each call, unless several calls
	 * are to share one limit of ARY_SCAN_KEYS_MAX. */
	uint64_t keys;
	bool wants_expired;  /* set by the caller: visit only the expired keys, not the others */
	bool is_cut;	     /* the scan stopped at its limit: more keys may follow `last` */
	struct ary_buf last; /* if `is_cut`: the last key that was looked at */
	/* While the visitor runs: the index entry of the visited key (see core/listed.h). */
	const struct ary_entry *entry;
};

/* Visits the keys of RANGE in its order, and leaves out expired ones. The index may still hold any
 * number of expired keys, so a call also ends after ARY_SCAN_KEYS_MAX keys. SCANNED then says where
 * the next call continues. The keys of one call are a snapshot: writes that add or remove keys wait
 * meanwhile. Finding the first key takes as long as a few look-ups, wherever it is.
 * NO_MEMORY: keys were visited, but the position to continue from is lost. */
ARY_MUST_CHECK enum ary_status ary_store_scan(struct ary_store *store,
					      const struct ary_key_range *range,
					      ary_store_visit visit, void *context,
					      struct ary_scanned *scanned);

/* The progress of counting keys, which may take several calls. All zero before the first call,
 * except for `with_bytes`; the caller releases `from`. */
struct ary_counted {
	bool with_bytes; /* also add up `bytes` */
	uint64_t keys;
	uint64_t bytes; /* of the keys' records in the log, with the parts of large values */
	bool is_done;
	struct ary_buf from; /* private: where the next call continues */
};

/* Continues to count the keys of RANGE, which must be the same in each call. One call takes about a
 * millisecond and counts tens of thousands of keys or more. Keys may be added and removed during a
 * count. Expired keys do not count. While some of them have no Expire record yet, or `with_bytes`,
 * one call counts only a few thousand keys.
 * NO_MEMORY: the call can be repeated. */
ARY_MUST_CHECK enum ary_status ary_store_count(struct ary_store *store,
					       const struct ary_key_range *range,
					       struct ary_counted *counted);

/* ---- Writing ---- */

enum ary_match { ARY_MATCH_NONE, ARY_MATCH_ANY, ARY_MATCH_LIST };

/* For compare-and-swap: the set of seqs that a key's current seq is compared with. The kind
 * ARY_MATCH_ANY matches every existing value, like `If-Match: *`. */
struct ary_match_set {
	enum ary_match kind;
	const uint64_t *seqs; /* borrowed by the write until `done` */
	size_t count;
};

/* Whether SEQ, the seq of an existing value, is in SET. */
bool ary_match_set_has(const struct ary_match_set *set, uint64_t seq);

enum ary_write_op {
	ARY_WRITE_SET,
	ARY_WRITE_REMOVE,
	ARY_WRITE_PART,	 /* `value` is the next part of `upload`; see store/core/upload.h */
	ARY_WRITE_CHECK, /* in a batch only: changes nothing, but its preconditions must hold */
	/* a membership change: has only `membership`; the cluster handles it, not the store */
	ARY_WRITE_MEMBERS,
	/* a read-modify-write: has `update`, and goes to ary_update_submit instead of the store */
	ARY_WRITE_UPDATE,
};

/* The highest `source_seq` (see struct ary_write) that is accepted. The store's seq jumps beyond a
 * `source_seq`, and this limit leaves room for 250,000 more jumps. Only a shard migration may go so
 * high; a restore has a far lower limit (store/commit/precondition.c). */
#define ARY_SOURCE_SEQ_MAX (ARY_SEQ_MAX / 4 * 3)

/* How many writes a batch may have. */
enum { ARY_BATCH_WRITES_MAX = 10000 };

/* How long the stages of a write took, in nanoseconds. 0: the write did not reach that stage. */
struct ary_write_timing {
	uint64_t queue_ns;     /* from queueing until its group was begun */
	uint64_t append_ns;    /* from then until the group was written */
	uint64_t sync_ns;      /* from the write of the group until its fsync was done */
	uint64_t queued_at_ns; /* private to the store */
};

/* One write. The caller allocates it, and the store borrows it until it calls the callback
 * `done`. */
struct ary_write {
	/* The request, which the caller fills in. All views are borrowed until `done`. */
	enum ary_write_op op;
	struct ary_bytes key;
	struct ary_bytes value;
	/* The store does not check that their `sha256` matches the value. */
	struct ary_attributes attributes;
	/* the author of a Set or a removal: the name of the client's token, or empty */
	struct ary_bytes by;
	/* The TTL, counted from the commit; 0: none. If set, `attributes.expires_ms` must be 0. */
	uint64_t ttl_ms;
	/* For ARY_WRITE_PART: the upload that the part belongs to. For ARY_WRITE_SET: NULL, or the
	 * upload whose parts become the value; `value` is empty then. See store/core/upload.h. */
	struct ary_upload *upload;
	uint64_t part; /* For a Part write: the number of the part in its upload, from 0 on. */
	uint64_t following_bytes; /* for a Part write: how much of the value is known to follow */
	/* for ARY_WRITE_MEMBERS: the requested membership change (cluster/membership.h) */
	const struct ary_membership_request *membership;
	struct ary_update *update; /* for ARY_WRITE_UPDATE; see store/update/update.h */
	/* For a Set of ARY_PLACEMENT_KEY: the migration step, from which the store builds `value`.
	 * Otherwise NULL. */
	const struct ary_placement_step *step;
	uint64_t move; /* number of the prefix migration that makes this write; 0: none */
	/* The write is a line of an import by a caller who may change all keys. A restored shard
	 * accepts it, although it does not know yet which keys it owns. */
	bool may_restore;
	/* Compare-and-swap preconditions, checked at the commit (RFC 9110 section 13.1): the key's
	 * current seq must be in `if_match` (NONE: no precondition) and must not be in
	 * `if_none_match`. */
	struct ary_match_set if_match;
	struct ary_match_set if_none_match;
	struct ary_bytes quota; /* the rules of store/commit/quota.h; empty: none */
	/* For a restore: the seq that this write had in the source store; 0: none. This store's seq
	 * then jumps far beyond `source_seq`, unless it is far ahead already. That avoids reusing a
	 * seq that the source store may have given out after the backup. A cluster with a member
	 * that does not know the Jump record refuses a `source_seq` that it has not reached. */
	uint64_t source_seq;
	/* The caller itself limits how many bytes it queues, so this write gets no BUSY from a full
	 * queue. */
	bool is_bounded;
	/* Orders a pipeline of writes, so that none is applied after an earlier one has failed. The
	 * writes share one `failed_position`, and are numbered by `position`, from 1 on.
	 * *failed_position is the lowest position that has failed, or 0. All later writes get
	 * CANCELLED. A removal of a missing key and an unmet precondition do not count as failures.
	 *
	 * `failed_position` is borrowed until `done`. It is NULL if the write is in no pipeline. */
	_Atomic uint64_t *failed_position;
	uint64_t position;
	/* The least durability that the write needs. The store's own applies if it is stronger. */
	enum ary_durability durability;
	/* The store writes the durations of the write's stages here, before it calls `done`.
	 * Borrowed until then. NULL: nothing is measured. */
	struct ary_write_timing *timing;
	/* Atomic batch (transaction): all its writes happen, or none. The first write has
	 * `is_batch`, and `batch_next` links the others. Only the first one is submitted, and its
	 * `done`, `context`, `timing` and `durability` are those of the batch. No key may come
	 * twice, no value may have parts, and no write may have a `source_seq`. The removal of a
	 * missing key is not a failure. In a batch of one Set and then one Check, the value has
	 * only the limits of a single write, and may have parts. */
	bool is_batch;
	struct ary_write *batch_next;

	/* Called exactly once. From then on the write belongs to the caller again. */
	void (*done)(struct ary_write *write);
	void *context;

	/* The result:
	 * OK.
	 * NOT_FOUND: remove of a missing key without if_match.
	 * CONFLICT: a precondition did not hold, or the store cannot jump past `source_seq`.
	 * TOO_LARGE, INVALID. OVER_QUOTA, MEMORY_FULL: `quota` or the memory allows no new key.
	 * BUSY: the queue is full, or no more files can be opened.
	 * NO_SPACE, NO_MEMORY, IO, EXISTS (the file of a new segment): the write was not stored.
	 * READ_ONLY: the store accepts no writes, for example because an fsync failed earlier.
	 * UNCERTAIN: the write may or may not have been stored.
	 * SHUTDOWN. CANCELLED: see `failed_position`.
	 * MOVING, UNPLACED, DENIED: refused by sharding; see store/placement/placement.h.
	 * The first write of a batch has the status of the whole batch; the others have none. */
	enum ary_status status;
	struct ary_error error;
	/* Only in the first write of a failed batch: points to the write that caused the failure.
	 * NULL if no single write caused it. */
	struct ary_write *batch_failed;
	/* A result that depends on `status`:
	 * - OK: the seq of this write. 0 if the write changed nothing (a check, or the removal of a
	 *   missing key in a batch).
	 * - CONFLICT: the key's current seq; 0 if the key has no value.
	 * - NOT_FOUND: the store's last seq before this write. The key was missing at that seq. */
	uint64_t seq;
	uint64_t time_ms; /* after an OK Set: the time at which the value was written */
	bool replaced;	  /* after OK: the key had a value before this write */
	/* Also a result: after an OK Set, `attributes.expires_ms` is when the value expires, or
	 * 0. */
	/* Also a result: after OK, `durability` is the durability that was applied. */

	/* The fields below are private to the store and the cluster. */
	uint64_t key_hash; /* the index's hash of `key` */
	/* the size of the whole batch, as counted against the queue's byte limit */
	uint64_t queue_bytes;
	uint32_t batch_count; /* the number of writes in this batch; 1 for a single write */
	struct ary_write *next;
	void (*replica_done)(struct ary_write *write);
	void *replica_context;
};

/* Converts CHANGE, which is a Set, Rm or Check, to a write. The write's byte strings point to the
 * same memory as those of CHANGE. Its preconditions point into CHANGE itself, so CHANGE must
 * outlive the write. */
struct ary_write ary_write_of(const struct ary_change *change);

/* Compare-and-swap: makes WRITE conditional on its key having revision *SEQ (0: no value). WRITE
 * borrows SEQ. */
void ary_write_pin(struct ary_write *write, const uint64_t *seq);

/* Returns the limit on the total bytes of a batch's keys, values and other strings. */
uint64_t ary_store_batch_bytes_max(const struct ary_store *store);

/* Queues WRITE. Its `done` is called when it is finished, possibly before this returns. */
void ary_store_submit(struct ary_store *store, struct ary_write *write);

/* Queues WRITE and waits until it is finished. Returns its status. Overwrites the `done` and
 * `context` of WRITE, so the caller need not set them. */
enum ary_status ary_store_write(struct ary_store *store, struct ary_write *write);

/* Raises the store's high-water mark of time to at least AT_LEAST_MS, and returns the mark. No
 * record has a later time, not even one that a compaction has dropped. The raised mark survives a
 * restart once a write submitted after this call is stored. */
uint64_t ary_store_latest_ms(struct ary_store *store, uint64_t at_least_ms);

/* ---- Compaction ---- */

enum ary_compaction_state { ARY_COMPACTION_IDLE, ARY_COMPACTION_RUNNING };

/* What a compaction did, or has done so far. */
struct ary_compaction_report {
	enum ary_compaction_state state;
	uint64_t run;		/* run number, from 1 since the store was opened */
	uint64_t runs;		/* compactions finished since the store was opened */
	bool full;		/* a full compaction; see struct ary_compaction_request */
	enum ary_status status; /* of the last finished run (OK if there was none) */
	/* The fields from here on describe the running compaction, or else the last one. */
	uint64_t logs_before;
	uint64_t logs_after;
	uint64_t bytes_before; /* of all segments, including those not rewritten */
	uint64_t bytes_after;
	/* the number of segments to rewrite: those with enough stale bytes, and adjacent ones that
	 * are cheap to copy */
	uint64_t selected_logs;
	uint64_t selected_bytes;
	uint64_t scanned_bytes; /* progress: how much of `selected_bytes` is read */
	uint64_t written_bytes; /* of the output segments */
	uint64_t records_kept;
	uint64_t records_dropped;
	uint64_t duration_ms;
	struct ary_error error;
};

/* One caller's request for a compaction, allocated by the caller, borrowed until `done`. */
struct ary_compaction_request {
	bool full; /* rewrite every segment that has any stale bytes */
	void (*done)(struct ary_compaction_request *request);
	void *context;
	/* The result. `report.status` is one of:
	 * - OK.
	 * - NO_SPACE: some or all of the new segments did not fit on the disk.
	 * - BUSY: no more files can be opened, too many requests wait, or `purge_wait_ms` has
	 *   passed.
	 * - NO_MEMORY, IO, CORRUPT. These and the statuses above leave the keys and values
	 *   unchanged.
	 * - CANCELLED: by ary_store_compact_cancel.
	 * - UNCERTAIN: sealing the active segment failed.
	 * - READ_ONLY, SHUTDOWN. */
	struct ary_compaction_report report;
	struct ary_compaction_request *next; /* private: links waiting requests */
	uint64_t run;			     /* private: the run that answers this request */
};

/* Starts a compaction. It rewrites each segment whose stale percentage is at least
 * `compact_percent` / 4. If REQUEST is `full`, it rewrites every segment that has stale bytes.
 *
 * If a running compaction covers all segments that REQUEST asks for, REQUEST shares its result. For
 * a `full` request, this also requires that nothing was written since that compaction began. In all
 * other cases, another compaction follows the running one.
 *
 * `done` is called exactly once: on another thread, or on this one if the request is refused at
 * once. */
void ary_store_compact(struct ary_store *store, struct ary_compaction_request *request);

/* As ary_store_compact, but does not wait for the result. When this returns,
 * ary_store_compaction_report already shows a compaction as running. Returns the number of the
 * compaction run that will serve this request. */
uint64_t ary_store_compact_start(struct ary_store *store, bool full);

/* Asks the running compaction to stop soon. Its finished merges stay. A queued compaction is
 * dropped. Returns false if none is running. */
bool ary_store_compact_cancel(struct ary_store *store);

/* Answers all waiting compaction requests with SHUTDOWN, on this thread. A running compaction
 * continues. */
void ary_store_compact_refuse(struct ary_store *store);

/* Reports on the running compaction, or else on the last one. */
void ary_store_compaction_report(struct ary_store *store, struct ary_compaction_report *out);

/* For ary_store_compaction_find, the store keeps the reports of this many compactions, besides the
 * latest one. */
enum { ARY_COMPACTION_REPORTS_MAX = 256 };

/* As ary_store_compaction_report, for the compaction with number RUN. A queued compaction is
 * reported as if it had just begun. Returns false if RUN is unknown: it was cancelled before it
 * began, it is too old, or there was no memory to remember it. */
bool ary_store_compaction_find(struct ary_store *store, uint64_t run,
			       struct ary_compaction_report *out);

/* ---- Statistics ---- */

struct ary_stats {
	uint64_t store; /* the store ID (store/feed/store_id.h); 0: the store has none */
	uint64_t keys;	/* number of keys; like `keys_with_expiry`, without expired keys */
	uint64_t keys_with_expiry;
	uint64_t logs;
	uint64_t log_bytes;
	uint64_t live_bytes;  /* bytes of the records and parts that are not stale */
	uint64_t stale_bytes; /* bytes that a compaction could drop now; not retained tombstones */
	uint64_t seq;	      /* of the last record */
	uint64_t index_bytes; /* memory of the index, including the expiry queue */
	uint64_t memory_limit_bytes;	/* 0: none */
	uint64_t memory_keys_bytes;	/* see store/commit/key_memory.h */
	uint64_t memory_keys_bytes_max; /* 0: no limit */
	uint64_t reads;
	uint64_t cold_reads; /* jobs of the reader threads, see store/core/read_pool.h */
	uint64_t sets;
	uint64_t removes;
	uint64_t expired;     /* values for which an Expire record was written */
	uint64_t cache_bytes; /* the option; 0: the store evicts nothing */
	uint64_t evicted;     /* values that a cache has evicted; they count in `removes` too */
	uint64_t cache_waits; /* writes that had to wait before a cache admitted them */
	uint64_t groups;      /* group commits; the writes of a group share one fsync */
	uint64_t syncs;
	uint64_t appended_bytes;
	uint64_t compactions_done;
	uint64_t compactions_failed;
	uint64_t compactions_cancelled;
	uint64_t history_bytes; /* size of the archive */
	uint64_t history_since; /* the history has all changes after this seq */
	/* time of seq `history_since`, or a later time; 0: the history is complete */
	uint64_t history_since_ms;
	bool is_history_overdue;      /* dead values may outlive `history_max_ms` */
	uint64_t history_early_drops; /* how often history younger than `history_ms` was dropped */
	bool is_history_short;	      /* after such a drop, it still reaches less far back */
	uint64_t queue_bytes;
	uint64_t disk_free_bytes;
	uint64_t disk_reserve_bytes; /* how much free space writes must leave */
	uint64_t recovered_records;
	uint64_t recovered_torn_bytes; /* torn tail that the open truncated */
	/* Uncommitted writes at the end of a replicated log, which the open did not apply. Perhaps
	 * only this node has them. */
	uint64_t recovered_uncommitted;
	uint64_t recovery_ms;
	enum ary_durability durability;
	bool read_only;		/* no writes are accepted, for example after a failed sync */
	bool disk_full;		/* the last write was refused for lack of space */
	struct ary_error fault; /* why the store is read-only */
};

void ary_store_stats(struct ary_store *store, struct ary_stats *out);

/* Returns the histogram of segment fsync durations, borrowed until the store is closed. It keeps
 * being updated. */
const struct ary_histogram *ary_store_sync_durations(const struct ary_store *store);

#define ARY_HUNG_TEXT "the disk hangs; writes are refused until it responds again"

/* Whether the disk hangs (`hung_ms`). The store is READ_ONLY meanwhile, and a write that is
 * submitted all the same fails at the watchdog's next check. Never true on the commit thread. */
bool ary_store_is_hung(const struct ary_store *store);

/* Whether the store accepts writes: OK, or READ_ONLY or NO_SPACE with the reason. Cheap; does not
 * access the disk. */
enum ary_status ary_store_ready(struct ary_store *store, struct ary_error *err);

/* As ary_store_ready, but measures the free space: also NO_SPACE if no write was refused yet. */
enum ary_status ary_store_probe(struct ary_store *store, struct ary_error *err);

#endif
