/* SPDX-License-Identifier: MIT */
/* Tracks where the parts of large values are, and which of them are live. See docs/FORMAT.md,
 * "Large values". An upload is the set of parts of one large value, also after the value is
 * complete.
 *
 * Uploads are reference counted. References are held by: the code that uploads the value, the Set
 * that refers to the upload while it is its key's value, a replay until it ends, and each reader.
 * When the last reference is released, the upload is dropped, and its parts become stale.
 *
 * Threads: only the commit thread adds, moves and drops parts. Before that thread starts, recovery
 * does, and recovery's loader calls only ary_parts_retire. Any thread may look up uploads, and take
 * and release references. The lock is held briefly, never together with another lock, and never
 * during I/O.
 * Memory: 16 bytes for each part, and about 220 for each upload. */
#ifndef ARY_STORE_CORE_PARTS_H
#define ARY_STORE_CORE_PARTS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "env/thread.h"
#include "index/index.h"
#include "log/record.h"

struct ary_segment;
struct ary_store;
struct ary_write;

/* An entry of the hash table of uploads. Each upload has two entries, with different keys in
 * `number`: the seq of its first part, and the seq of its Set. Seqs are unique, so no two uploads
 * share a key. */
struct ary_parts_link {
	uint64_t number;
	struct ary_upload *upload;
	struct ary_parts_link *next;
};

/* The progress of an upload. */
struct ary_upload_state {
	uint64_t upload;  /* the seq of its first part; 0: it has none */
	uint64_t count;	  /* of parts */
	uint64_t size;	  /* of all parts, in bytes */
	bool is_complete; /* it has a Set, or a short last part: no part may follow */
	bool has_set;	  /* a Set refers to it */
};

struct ary_upload {
	struct ary_store *store;
	/* Guarded by the lock of struct ary_parts. */
	struct ary_parts_link by_upload;
	struct ary_parts_link by_set;
	struct ary_location *locations; /* by part number; size 0: no such part. Owned */
	uint64_t location_count;
	uint64_t location_capacity;
	uint64_t refs;
	bool is_current;      /* its Set is the key's current value */
	uint64_t retired_seq; /* the store's seq when its Set was replaced or removed; or 0 */
	struct ary_upload *due_next; /* next in `due` of struct ary_parts, or in a replay's list */
	/* Only for the thread that changes the parts. */
	struct ary_record_large large; /* as recorded in its Set */
	struct ary_upload_state stored;
	/* `stored`, plus the writes accepted into the current group */
	struct ary_upload_state accepted;
	/* Only for the code that uploads the value. */
	uint64_t tag;
	uint64_t next_part; /* how many parts ary_upload_next has made */
};

struct ary_parts {
	struct ary_mutex lock;
	struct ary_parts_link **buckets; /* a chained hash table, by seq */
	uint64_t bucket_count;		 /* a power of two */
	_Atomic uint64_t link_count;
	struct ary_upload *due; /* unreferenced uploads, for the commit thread to drop */
};

void ary_parts_init(struct ary_parts *parts);
/* Frees all uploads, even if they are still referenced. */
void ary_parts_release(struct ary_parts *parts);

/* Creates an upload without parts. SEQ is the seq of its first part; 0: not known yet. Returns the
 * only reference, or NULL: no memory. Threads: any. */
ARY_MUST_CHECK struct ary_upload *ary_parts_new(struct ary_store *store, uint64_t seq);

/* ---- For the thread that changes the parts ----
 * An upload is identified by the seq of its first part: "the upload with SEQ". */

/* Makes room for part NUMBER of UPLOAD, so that ary_parts_put cannot fail. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_parts_reserve(struct ary_upload *upload, uint64_t number);

/* Adds part NUMBER of UPLOAD, which is at LOCATION. SEQ is the seq of the upload's first part, by
 * which UPLOAD can be found from now on. The caller has counted the part as live. Returns false if
 * UPLOAD has that part already. */
bool ary_parts_put(struct ary_upload *upload, uint64_t seq, uint64_t number,
		   const struct ary_location *location);

/* Attaches UPLOAD to the Set with SEQ, which holds a reference until ary_parts_retire. */
void ary_parts_attach(struct ary_upload *upload, uint64_t seq,
		      const struct ary_record_large *large);

/* Notes that the Set with SEQ is no longer its key's value. Releases its upload, if it has one. */
void ary_parts_retire(struct ary_store *store, uint64_t seq);

/* Whether a value that was replaced or removed at SEQ or before still has live parts. */
bool ary_parts_has_retired(struct ary_parts *parts, uint64_t seq);

/* Notes that a merge has moved part NUMBER of the upload with SEQ to LOCATION. Returns whether the
 * part is still live. */
bool ary_parts_relocate(struct ary_parts *parts, uint64_t seq, uint64_t number,
			const struct ary_location *location);

/* Takes another reference to UPLOAD, which must still be referenced. */
void ary_parts_ref(struct ary_upload *upload);

/* Releases a reference to UPLOAD. Drops UPLOAD at once if that was the last one. */
void ary_parts_unref_now(struct ary_upload *upload);

/* Drops the uploads that ary_parts_unref has queued in `due`. Returns whether there were any. */
bool ary_parts_drop_due(struct ary_store *store);

/* Returns the upload whose first part has SEQ, or NULL. It is borrowed, and valid while it is
 * referenced. */
struct ary_upload *ary_parts_find(struct ary_parts *parts, uint64_t seq);

/* Called for each upload. Returning false stops the iteration. */
typedef bool (*ary_parts_visitor)(void *context, const struct ary_upload *upload);

/* Visits all uploads that have a part. VISIT must not call functions of this file. Returns false if
 * VISIT stopped the iteration. */
bool ary_parts_visit(struct ary_parts *parts, ary_parts_visitor visit, void *context);

/* ---- For any thread ---- */

/* Whether part NUMBER of the upload with SEQ is live. */
bool ary_parts_is_live(struct ary_parts *parts, uint64_t seq, uint64_t number);

/* Returns a new reference to the upload of the Set with SEQ. NULL: that Set is no longer its key's
 * value. */
struct ary_upload *ary_parts_acquire(struct ary_parts *parts, uint64_t seq);

/* Finds part NUMBER of UPLOAD, to which the caller holds a reference. Returns its location, and its
 * segment (owned). False: no such part. */
bool ary_parts_open(struct ary_upload *upload, uint64_t number, struct ary_location *location_out,
		    struct ary_segment **segment_out);

/* Releases a reference to UPLOAD. If that was the last one, the commit thread drops UPLOAD
 * later. */
void ary_parts_unref(struct ary_upload *upload);

/* ---- For opening a store ----
 * Recovery holds a reference to every upload that it finds, until it has read all segments. These
 * uploads form the list HELD, linked by `due_next`. */

/* Returns the upload whose first part has SEQ. If there is none, creates it and adds it to HELD,
 * recovery's list of uploads. NULL: no memory. */
struct ary_upload *ary_parts_hold_new(struct ary_store *store, struct ary_upload **held,
				      uint64_t seq);

/* Releases the uploads in recovery's list HELD whose first parts have seqs from FIRST to LAST. They
 * will never get a Set. */
void ary_parts_abort_held(struct ary_upload **held, uint64_t first, uint64_t last);

/* Releases the uploads in recovery's list HELD, so that only the parts of current values stay live.
 * In a replicated store, uploads without a Set stay in HELD, because the leader may continue them.
 * CORRUPT: a current value lacks a part. */
ARY_MUST_CHECK enum ary_status ary_parts_finalize_held(struct ary_store *store,
						       struct ary_upload **held,
						       struct ary_error *err);

/* ---- The writes of an upload in a group; see upload.c ----
 * Threads: the commit thread's. */

/* Checks that WRITE, which has an upload, may follow that upload's earlier writes, including those
 * in the current group. INVALID: the upload is complete, or parts are missing (there are none, or
 * an earlier one failed). TOO_LARGE. BUSY: in a cluster, a new term has begun since the first
 * part. */
ARY_MUST_CHECK enum ary_status ary_upload_check(const struct ary_store *store,
						const struct ary_write *write,
						struct ary_error *err);

/* Fills the fields of RECORD that describe the upload of WRITE, and reserves memory for the part.
 * SEQ is the seq that RECORD will have. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_upload_fill(const struct ary_store *store,
					       const struct ary_write *write, uint64_t seq,
					       struct ary_record *record);

/* Advances the upload of WRITE, whose record with SEQ was accepted into the current group. */
void ary_upload_note_accepted(const struct ary_store *store, const struct ary_write *write,
			      uint64_t seq);

/* Rolls back the upload of WRITE to its stored state, because the group of WRITE was not stored. */
void ary_upload_roll_back(const struct ary_write *write);

/* Notes that the record of WRITE, with SEQ, is stored at LOCATION. If it is a Part, its segment
 * already counts its bytes as live. */
void ary_upload_note_stored(const struct ary_store *store, const struct ary_write *write,
			    uint64_t seq, const struct ary_location *location);

#endif
