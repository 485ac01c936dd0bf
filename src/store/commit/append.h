/* SPDX-License-Identifier: MIT */
/* Appends a group of records to the active segment: one write, and one fsync if the durability mode
 * asks for it. Also rotates segments.
 *
 * Rotation: when the active segment is full, the next one is created, and the directory is synced.
 * The group that filled the segment ends with a Seal record, and is synced. Only then does the next
 * segment get its first line.
 *
 * Use: ary_append_begin, ary_append_line (any number), ary_append_commit. Until the commit nothing
 * is on disk, and another begin discards the group.
 *
 * Preallocation (log/segment.h) helps most with few clients, and a larger step than the default
 * gains nothing. A group of more than 64 KiB gets none, because writing its bytes twice costs
 * more than it saves.
 *
 * Threads: the commit thread's. Opening and closing the store also use these functions, while that
 * thread does not run. */
#ifndef ARY_STORE_COMMIT_APPEND_H
#define ARY_STORE_COMMIT_APPEND_H

#include "log/record.h"
#include "store/core/state.h"

/* The buffer for the lines of a group is freed after ARY_APPEND_SHORT_GROUPS short groups in a row,
 * if it has grown beyond ARY_APPEND_KEPT_BYTES. */
enum { ARY_APPEND_KEPT_BYTES = 4 << 20, ARY_APPEND_SHORT_GROUPS = 64 };

/* Frees that buffer at once if it exceeds the memory cap of the queue. Call it between groups. */
void ary_append_trim(struct ary_store *store);

/* How far the store's seq jumps ahead if clients may have seen seqs that the log lacks. The jump
 * keeps those seqs from being reused. There are two cases:
 *
 * - After a crash. With durability `interval` or `never`, a power failure may lose records whose
 *   seqs clients have seen. So after an unclean shutdown in these modes, the next seq is
 *   ARY_SEQ_JUMP above the highest seq found. A Mark record gets that seq or, if a new segment
 *   begins, the Log record before the Mark. If the log ends with a merged segment there is no jump,
 *   because everything was synced before the merge. With `always`, no seq leaves the process before
 *   its record is on disk.
 * - When a value is restored from the backup of another store. That store may have written more
 *   after the backup. So before a record that had the seq S there, the seq jumps to S +
 *   ARY_SEQ_JUMP + a random number below ARY_SEQ_JUMP. There is no jump if the seq already is more
 *   than ARY_SEQ_JUMP_MIN above S. The random number keeps two stores restored from the same backup
 *   from using the same seqs. */
#define ARY_SEQ_JUMP (UINT64_C(1) << 32)

/* Crashes leave a seq gap of a multiple of ARY_SEQ_JUMP, plus a remainder below ARY_SEQ_JUMP_SLACK.
 * A restore never leaves a gap of such a size, so history queries can tell a crash from a restore
 * (store/history/jumps.h). */
#define ARY_SEQ_JUMP_SLACK (UINT64_C(1) << 20)

/* A group of records that is being encoded in memory, to be appended with one write. */
struct ary_append {
	struct ary_segment_entry *active; /* the segment to append to; borrowed */
	uint64_t offset;		  /* where the group begins in the segment file */
	uint64_t time_ms;		  /* default timestamp of the group's records */
	/* if the group has a Mark that persists the store's `latest_ms`, that time; otherwise 0 */
	uint64_t latest_ms;
	uint64_t seq_before; /* the store's seq before the group, for a rollback */
	/* seq of the group's last record; while the group is empty, of the last record before it */
	uint64_t seq_last;
	uint64_t seq_jumped; /* seq at which the group's last seq jump ends; or 0 */
	/* In a replicated store: a write of the group needs a Jump beyond this seq first. 0: none
	 * does. */
	uint64_t jump_base;
	uint64_t lines;
	/* size of the group's data records, which come last in it; a cluster replicates only
	 * these */
	uint64_t data_bytes;
	uint64_t key_bytes;		/* about how much memory the new keys will take */
	uint64_t freed_key_bytes;	/* and the removed keys will free */
	uint64_t tombstone_bytes;	/* of Rm and Expire records */
	uint64_t mark_bytes;		/* bytes of the Mark records */
	uint64_t overhead_bytes;	/* bytes of the Log and Seal records */
	enum ary_durability durability; /* the store's, or a stronger one that a write asks for */
	bool sync;			/* fsync the group, whatever the durability mode */
	bool has_batch;			/* has a batch, which must become visible atomically */
	bool has_jump;			/* its only data record is a Jump */
	bool has_seal;			/* ends with a Seal: rotate after this group */
	bool is_last; /* the segment's last group, before a rotation or a shutdown */
};

/* Begins a group for the active segment, and creates that segment if there is none. In an empty
 * segment, the group begins with the Log record. A Mark record follows if one is due.
 * Fails as ary_append_line does, or with the errors of file creation. READ_ONLY if the directory
 * could not be synced; the store is read-only then. */
ARY_MUST_CHECK enum ary_status ary_append_begin(struct ary_store *store, struct ary_append *append,
						struct ary_error *err);

/* Encodes RECORD into the group. Sets its seq, and its time if it has none. The group's first
 * record also gets `durable_bytes`: how much of the segment is synced. Fails as ary_record_encode
 * does, and RECORD is then not added. */
ARY_MUST_CHECK enum ary_status ary_append_line(struct ary_store *store, struct ary_append *append,
					       struct ary_record *record, struct ary_error *err);

/* Call this before restoring a record that had SOURCE_SEQ (at most ARY_SOURCE_SEQ_MAX) in another
 * store. Makes a seq jump far beyond SOURCE_SEQ (see ARY_SEQ_JUMP), and adds a Mark record with the
 * new seq to the group. A replicated store adds a Jump record instead, which must be the group's
 * only data record. Does nothing if the store's seq is that far ahead already. After a failure
 * nothing has changed. */
ARY_MUST_CHECK enum ary_status ary_append_jump_beyond(struct ary_store *store,
						      struct ary_append *append,
						      uint64_t source_seq, struct ary_error *err);

/* Writes the group to the active segment, and makes it as durable as APPEND asks. If the segment is
 * full then, seals it and rotates to the next one.
 * NO_SPACE, IO: nothing is stored; after IO the store is read-only.
 * UNCERTAIN: the group may or may not be stored, and the store is read-only. */
ARY_MUST_CHECK enum ary_status ary_append_commit(struct ary_store *store, struct ary_append *append,
						 struct ary_error *err);

/* Only writes the group to the segment file: no fsync, accounting or rotation. For the Raft log,
 * which does those steps itself. Fails as ary_append_commit does. */
ARY_MUST_CHECK enum ary_status ary_append_write(struct ary_store *store,
						const struct ary_append *append,
						struct ary_error *err);

/* As ary_append_write, and then writes LINES without copying them. The group has only local
 * records, which stay in the segment if that second write fails. Marks the store as dirty. */
ARY_MUST_CHECK enum ary_status ary_append_write_with(struct ary_store *store,
						     struct ary_append *append,
						     struct ary_bytes lines, struct ary_error *err);

/* Updates the statistics of the segment and of the store for the group APPEND, which has just been
 * written. */
void ary_append_account(struct ary_store *store, const struct ary_append *append);

/* Makes the prepared next segment the active one. The active segment must already end with a
 * durable Seal record. */
void ary_append_rotate(struct ary_store *store);

/* Whether the active segment is due for rotation: it has reached its size limit, or a full
 * compaction wants it sealed. */
bool ary_append_needs_rotation(const struct ary_store *store);

/* For a replicated store: seals the active segment if it is full and has no uncommitted entries.
 * Returns no error. If sealing fails, either the segment stays active and keeps growing, or the
 * store has become read-only. */
void ary_append_seal_if_full(struct ary_store *store);

/* Discards a group that was begun and not committed. Its seqs are free again. */
void ary_append_discard(struct ary_store *store, const struct ary_append *append);

/* Fsyncs everything appended so far. UNCERTAIN if the fsync fails; the store is read-only then. */
ARY_MUST_CHECK enum ary_status ary_append_sync(struct ary_store *store, struct ary_error *err);

/* Whether everything appended is synced. After a failed fsync it never is. */
bool ary_append_is_durable(const struct ary_store *store);

/* Makes every record that is in the index durable, so that recovery will find it. Call this before
 * installing a file that omits stale records, such as a merged segment: the records that replace
 * them must not get lost. Fails as ary_append_sync does, or with READ_ONLY. */
ARY_MUST_CHECK enum ary_status ary_append_make_durable(struct ary_store *store,
						       struct ary_error *err);

/* Seals the active segment now, for a compaction. Returns OK also if there is nothing to seal.
 * Fails as ary_append_begin and ary_append_commit do. ERR must not be NULL. */
ARY_MUST_CHECK enum ary_status ary_append_seal(struct ary_store *store, struct ary_error *err);

/* Records a clean shutdown: appends a clean Mark record, which says that everything before it is
 * durable and that nothing follows. Sets *MARKED_OUT to true if the Mark was written. It is left
 * out if nothing was appended since the open, or if the disk is full. ERR must not be NULL. */
ARY_MUST_CHECK enum ary_status ary_append_close(struct ary_store *store, bool *marked_out,
						struct ary_error *err);

#endif
