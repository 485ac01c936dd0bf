/* SPDX-License-Identifier: MIT */
/* Where the parts of large values are, and which of them are live. See docs/FORMAT.md, "Large
 * values".
 *
 * An upload exists, and its parts are live, as long as it has a holder. Holders are: the client
 * code that uploads it, the present Set that names it, a replay until its end, and each reader.
 * When the last holder releases it, its parts become stale.
 *
 * Threads: only the commit thread adds, moves and drops parts (or recovery, before that thread
 * starts, and its loader, which only retires). Any thread may look up, hold and release uploads.
 * The lock is held for a moment, never together with another lock, and never during I/O.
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

/* An upload is found by two numbers: the seq of its first part, and the seq of the Set that names
 * it. This links one of them to the upload. Seqs are unique, so no two uploads share a number. */
struct ary_parts_link {
	uint64_t number;
	struct ary_upload *upload;
	struct ary_parts_link *next;
};

/* How far an upload is. */
struct ary_upload_state {
	uint64_t upload;  /* the seq of its first part; 0: it has none */
	uint64_t count;	  /* of parts */
	uint64_t size;	  /* of all parts, in bytes */
	bool is_complete; /* a Set names it, or its last part was shorter than the others */
	bool has_set;	  /* a Set names it */
};

struct ary_upload {
	struct ary_store *store;
	/* Under the lock of the parts. */
	struct ary_parts_link by_upload;
	struct ary_parts_link by_set;
	struct ary_location *locations; /* of the parts, by number; size 0: no such part. Owned */
	uint64_t location_count;
	uint64_t location_capacity;
	uint64_t refs;
	bool is_current;      /* the Set that names it is its key's value */
	uint64_t retired_seq; /* of the last record when it ceased to be that; 0: it has not */
	struct ary_upload *due_next; /* in the list `due`, or in a replay's list */
	/* Only for the thread that changes the parts. */
	struct ary_record_large large; /* as stated by the Set */
	struct ary_upload_state stored;
	struct ary_upload_state decided; /* including the current group */
	/* Only for the caller who uploads it. */
	uint64_t tag;
	uint64_t next_part; /* how many parts ary_upload_next has made */
};

struct ary_parts {
	struct ary_mutex lock;
	struct ary_parts_link **buckets; /* chains, by number */
	uint64_t bucket_count;		 /* a power of two */
	_Atomic uint64_t link_count;
	struct ary_upload *due; /* without holders; the commit thread drops them */
};

void ary_parts_init(struct ary_parts *parts);
/* Frees all uploads, even if they have holders. */
void ary_parts_release(struct ary_parts *parts);

/* Makes an upload without parts and with one holder. SEQ is the seq of its first part; 0: not known
 * yet. Returns owned by its holders, or NULL: no memory. Threads: any. */
ARY_MUST_CHECK struct ary_upload *ary_parts_new(struct ary_store *store, uint64_t seq);

/* ---- For the thread that changes the parts ----
 * In the functions below, an upload's own seq is the seq of its first part. */

/* Makes room for part NUMBER of UPLOAD, so that ary_parts_put cannot fail. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_parts_reserve(struct ary_upload *upload, uint64_t number);

/* Adds part NUMBER of UPLOAD, which is at LOCATION. SEQ is the upload's own, and from now on the
 * upload can be found by it. The caller has counted the part as live. Returns false if the upload
 * has that part already. */
bool ary_parts_put(struct ary_upload *upload, uint64_t seq, uint64_t number,
		   const struct ary_location *location);

/* The Set with SEQ names UPLOAD. It is a holder from now on, until ary_parts_retire. */
void ary_parts_attach(struct ary_upload *upload, uint64_t seq,
		      const struct ary_record_large *large);

/* The Set with SEQ is no longer its key's value. If it names an upload, this releases it. */
void ary_parts_retire(struct ary_store *store, uint64_t seq);

/* Whether parts are still live whose value was replaced or removed up to SEQ. */
bool ary_parts_has_retired(struct ary_parts *parts, uint64_t seq);

/* Part NUMBER of the upload with SEQ has moved to LOCATION. Returns whether it is still live. */
bool ary_parts_relocate(struct ary_parts *parts, uint64_t seq, uint64_t number,
			const struct ary_location *location);

/* Makes the caller one more holder of UPLOAD, which has one. */
void ary_parts_ref(struct ary_upload *upload);

/* Releases UPLOAD, and drops it if that was the last holder. */
void ary_parts_unref_now(struct ary_upload *upload);

/* Drops the uploads whose last holder was another thread. Returns whether there were any. */
bool ary_parts_drop_due(struct ary_store *store);

/* Returns the upload with SEQ, or NULL. Returns borrowed while it has a holder. */
struct ary_upload *ary_parts_find(struct ary_parts *parts, uint64_t seq);

/* Called for an upload. Returning false ends the visits. */
typedef bool (*ary_parts_visitor)(void *context, const struct ary_upload *upload);

/* Visits all uploads that have a part. VISIT must not call functions of this file. Returns false if
 * it ended the visits. */
bool ary_parts_visit(struct ary_parts *parts, ary_parts_visitor visit, void *context);

/* ---- For any thread ---- */

/* Whether part NUMBER of the upload with SEQ is live. */
bool ary_parts_is_live(struct ary_parts *parts, uint64_t seq, uint64_t number);

/* Returns the upload that the Set with SEQ names, and makes the caller a holder. NULL: that Set is
 * no longer its key's value. */
struct ary_upload *ary_parts_acquire(struct ary_parts *parts, uint64_t seq);

/* Finds part NUMBER of UPLOAD, which the caller holds: its place, and the segment (owned) that has
 * it. False: no such part. */
bool ary_parts_open(struct ary_upload *upload, uint64_t number, struct ary_location *location_out,
		    struct ary_segment **segment_out);

/* Releases UPLOAD. If that was the last holder, the commit thread drops it. */
void ary_parts_unref(struct ary_upload *upload);

/* ---- For opening a store ----
 * The open holds all uploads that it finds until it has read all logs. They are a list, linked by
 * `due_next`. */

/* Returns the upload with SEQ, which is in the list HELD from now on. NULL: no memory. */
struct ary_upload *ary_parts_hold_new(struct ary_store *store, struct ary_upload **held,
				      uint64_t seq);

/* Lets go of the uploads with seqs from FIRST to LAST, which will never be named. */
void ary_parts_abort_held(struct ary_upload **held, uint64_t first, uint64_t last);

/* Lets go of all, so that the parts that a present value names are left. In a replicated store,
 * uploads without a value stay in HELD, because the leader may go on with them. CORRUPT: a present
 * value lacks a part. */
ARY_MUST_CHECK enum ary_status ary_parts_finalize_held(struct ary_store *store,
						       struct ary_upload **held,
						       struct ary_error *err);

/* ---- The writes of an upload in a group; see upload.c ----
 * Threads: the commit thread's. */

/* Whether WRITE, which has an upload, may follow that upload's earlier writes, including those in
 * the current group. OK. INVALID: the upload has ended, or parts are missing (there are none, or an
 * earlier one failed). TOO_LARGE. BUSY: on several machines, a new term has begun since its first
 * part. */
ARY_MUST_CHECK enum ary_status ary_upload_check(const struct ary_store *store,
						const struct ary_write *write,
						struct ary_error *err);

/* Fills the fields of RECORD that describe the upload of WRITE, and reserves memory for the part.
 * SEQ is the seq that RECORD will have. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_upload_fill(const struct ary_store *store,
					       const struct ary_write *write, uint64_t seq,
					       struct ary_record *record);

/* Notes that the record of WRITE, with SEQ, is in the group. */
void ary_upload_decided(const struct ary_store *store, const struct ary_write *write, uint64_t seq);

/* Notes that the group of WRITE is not stored. */
void ary_upload_undecided(const struct ary_write *write);

/* Notes that the record of WRITE, with SEQ, is stored at LOCATION. Its log already counts its bytes
 * as live if it is a Part. */
void ary_upload_stored(const struct ary_store *store, const struct ary_write *write, uint64_t seq,
		       const struct ary_location *location);

#endif
