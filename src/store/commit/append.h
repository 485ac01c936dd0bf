/* SPDX-License-Identifier: MIT */
/* Stores a group of records in the active log: one write, and one sync if the durability mode asks
 * for it. Also moves on to the next log, and watches the free space of the disk.
 *
 * When the active log has reached its size, the next one is created, and its name synced. The
 * group that fills the log gets a Seal after it, and the log is synced. Only then the next log
 * gets its first line.
 *
 * Use: ary_append_begin, ary_append_line (any number), ary_append_commit. Until the commit nothing
 * is on disk, and another begin discards the group.
 * Threads: the commit thread's; also open before that thread runs, and close after it. */
#ifndef ARY_STORE_COMMIT_APPEND_H
#define ARY_STORE_COMMIT_APPEND_H

#include "log/record.h"
#include "store/core/state.h"

/* How far the store's seq jumps when others may know higher seqs than its logs have:
 *
 * - After a crash. With `interval` and `never`, a power failure may take back lines whose seqs
 *   somebody has already seen. So if the last run had one of these modes and was not closed in
 *   order, the next seq is this much above the highest one found. If a new log begins with this
 *   run, its Log line comes before the Mark and has that seq. After a merge there is no jump,
 *   because everything before it was synced. With `always`, no seq leaves the program before its
 *   line is on disk.
 * - When a value of another store is restored. That store may have written more after the backup.
 *   So before a line that had the seq S there, the seq jumps to S plus this plus a random number
 *   below it, unless it already is more than ARY_SEQ_JUMP_MIN above S. Then two stores restored
 *   from the same backup do not use the same seqs. */
#define ARY_SEQ_JUMP (UINT64_C(1) << 32)

/* A record that is this far above the one before it follows a jump. A store restored from another
 * one jumps again only if fewer seqs than this are left between the two. */
#define ARY_SEQ_JUMP_MIN (ARY_SEQ_JUMP / 2)

/* Between two changes, crashes leave a gap that is less than this above a multiple of ARY_SEQ_JUMP.
 * A restore never does, so that readers of the past can tell the two apart
 * (store/history/jumps.h). */
#define ARY_SEQ_JUMP_SLACK (UINT64_C(1) << 20)

/* The group that is being prepared. */
struct ary_append {
	struct ary_segment_entry *active; /* the one that it goes to; borrowed */
	uint64_t offset;		  /* of the group in the log's file */
	uint64_t time_ms;		  /* for every record that has no time of its own */
	uint64_t latest_ms;  /* the time of a Mark in the group that has its own; or 0 */
	uint64_t seq_before; /* the store's seq, restored if nothing is stored */
	uint64_t seq_last;   /* of the last record, in the group or before it */
	uint64_t seq_jumped; /* of the group's last record after a jump; or 0 */
	uint64_t lines;
	uint64_t data_bytes;	  /* of records that other machines get, too; at the group's end */
	uint64_t tombstone_bytes; /* of Rm and Expire records */
	uint64_t mark_bytes;	  /* of Mark records */
	uint64_t overhead_bytes;  /* of Log and Seal records */
	enum ary_durability durability; /* the store's, or a stronger one that a write asks for */
	bool sync;			/* must be synced in any mode */
	bool has_batch;			/* some of its writes must become visible together */
	bool has_seal;			/* the next log becomes the active one after this group */
	bool is_last; /* this run appends nothing more to the log after this group */
};

/* Begins a group for the active log, and creates that log if there is none. If the log is new, the
 * group begins with its Log record. If a Mark is due, that follows. NO_MEMORY. Fails as file
 * creation does. READ_ONLY: the directory could not be synced, and the store has become
 * read-only. */
ARY_MUST_CHECK enum ary_status ary_append_begin(struct ary_store *store, struct ary_append *append,
						struct ary_error *err);

/* Adds RECORD to the group. Sets its seq and watermark, and its time if it has none.
 * NO_MEMORY, TOO_LARGE: it was not added. */
ARY_MUST_CHECK enum ary_status ary_append_line(struct ary_store *store, struct ary_append *append,
					       struct ary_record *record);

/* The next record restores one that had SOURCE_SEQ in another store, at most ARY_SOURCE_SEQ_MAX. If
 * the store's seq is not far beyond that, it jumps, and a Mark with the new seq joins the group.
 * NO_MEMORY: nothing has changed. */
ARY_MUST_CHECK enum ary_status ary_append_jump_beyond(struct ary_store *store,
						      struct ary_append *append,
						      uint64_t source_seq);

/* Writes the group to the log, and makes it as durable as APPEND asks. If the log is full then, it
 * is sealed, and the next log becomes the active one.
 * NO_SPACE, IO: nothing is stored; after IO the store is read-only.
 * UNCERTAIN: the group may or may not be stored, and the store is read-only. */
ARY_MUST_CHECK enum ary_status ary_append_commit(struct ary_store *store, struct ary_append *append,
						 struct ary_error *err);

/* Writes the group to the log, and does nothing else. Fails as ary_append_commit. For a store that
 * several machines share. */
ARY_MUST_CHECK enum ary_status ary_append_write(struct ary_store *store,
						const struct ary_append *append,
						struct ary_error *err);

/* The group is in the file: updates the figures of the log and of the store. */
void ary_append_account(struct ary_store *store, const struct ary_append *append);

/* The next log becomes the active one. The last record of the present one is its Seal, and is
 * durable. */
void ary_append_rotate(struct ary_store *store);

/* Whether the active log has as many bytes as one may have. */
bool ary_append_needs_rotation(const struct ary_store *store);

/* Seals the active log if it is full, and all its records are committed. For a store that several
 * machines share. A failure makes the log grow further, or the store read-only. */
void ary_append_seal_if_full(struct ary_store *store);

/* Discards a group that was begun and not committed. Its seqs are free again. */
void ary_append_discard(struct ary_store *store, const struct ary_append *append);

/* Makes everything appended so far durable. UNCERTAIN: it failed, and the store is read-only. */
ARY_MUST_CHECK enum ary_status ary_append_sync(struct ary_store *store, struct ary_error *err);

/* Makes everything durable that is in the index, so that the next start finds it: before a file is
 * committed that lacks older records because of it. Fails as ary_append_sync; READ_ONLY. */
ARY_MUST_CHECK enum ary_status ary_append_make_durable(struct ary_store *store,
						       struct ary_error *err);

/* Seals the active log now, for a compaction. OK also if there is nothing to seal.
 * Fails as ary_append_begin and ary_append_commit. ERR must not be NULL. */
ARY_MUST_CHECK enum ary_status ary_append_seal(struct ary_store *store, struct ary_error *err);

/* Ends the log of this run with a clean Mark: everything before it is durable, and nothing follows.
 * *MARKED_OUT is set to true if the Mark was written. A run that has written nothing needs none,
 * and on a full disk there is none. ERR must not be NULL. */
ARY_MUST_CHECK enum ary_status ary_append_close(struct ary_store *store, bool *marked_out,
						struct ary_error *err);

/* ---- Free space ----
 * Writes leave `disk_reserve_bytes` free, so that a full disk still takes deletes and
 * compaction. */

/* How long after a write was refused for lack of space the disk is checked again. */
enum { ARY_SPACE_PROBE_MS = 1000 };

/* Looks at the free space at NOW_NS, unless that was done a moment before. */
void ary_append_refresh_space(struct ary_store *store, uint64_t now_ns);

/* Returns how many bytes writes may still take, as of the last look. */
uint64_t ary_append_usable_bytes(const struct ary_store *store);

/* Whether the group may grow by MORE bytes of values. NO_SPACE: it may not, and the disk counts as
 * full. */
ARY_MUST_CHECK enum ary_status ary_append_check_space(struct ary_store *store, uint64_t more,
						      struct ary_error *err);

/* Whether a short value could be written now. If not, the disk counts as full. */
bool ary_append_has_room(struct ary_store *store);

/* The disk counts as full from now on, because a write was refused for lack of space, or would
 * be. */
void ary_append_set_disk_full(struct ary_store *store);

/* After a full disk: checks whether there is space again. */
void ary_append_probe_space(struct ary_store *store);

#endif
