/* SPDX-License-Identifier: MIT */
/* Tracks where the parts of large values are, and which of them are live. See FORMAT.md,
 * "Large values". An upload is the set of parts of one large value, also after the value is
 * complete.
 *
 * Uploads are reference counted. References are held by: the code that uploads the value, the Set
 * that refers to the upload while it is its key's value, a replay until it ends, and each reader.
 * When the last reference is released, the upload is dropped, and its parts become stale.
 *
 * Threads: only the commit thread adds, moves and drops parts. Before that thread starts, recovery
 * does, and recovery's loader calls only ary_parts_retire. Any thread may look up uploads, and take
 * and release references. The lock is held briefly, and never during I/O. Its holder takes no
 * other lock.
 * Memory: 48 KiB, 16 bytes for each part, and about 220 for each upload. */
#ifndef ARY_STORE_CORE_PARTS_H
#define ARY_STORE_CORE_PARTS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/queue.h>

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
	uint64_t upload;  /* the seq of the upload's first part; 0: no part yet */
	uint64_t count;	  /* of parts */
	uint64_t size;	  /* the total size of the parts so far, in bytes */
	bool is_complete; /* no part may follow: the upload has its Set, or a short last part */
	bool has_set;	  /* a Set record refers to the upload */
	/* a write of the upload had an unknown outcome, so the log may have more than this says */
	bool is_uncertain;
};

struct ary_upload {
	struct ary_store *store;
	/* Guarded by the lock of struct ary_parts. */
	struct ary_parts_link by_upload;
	struct ary_parts_link by_set;
	/* the location of each part, by part number; a size of 0 means that the part is missing.
	 * Owned */
	struct ary_location *locations;
	uint64_t location_count;
	uint64_t location_capacity;
	uint64_t refs;
	/* the prefix of `history_except` that the key has (store/datadir/except_list.h); 0: none,
	 * or the key is unknown */
	uint32_t except_bit;
	/* Recovery found the upload. So its Set may be in the archive. */
	bool is_recovered;
	bool is_current; /* the Set that refers to this upload is its key's current value */
	/* the store's seq when the upload's Set was replaced or removed; 0: it was not */
	uint64_t retired_seq;
	/* Link in the list `due` of struct ary_parts, or in a list of uploads held during
	 * replay. */
	struct ary_upload *due_next;
	/* Only the commit thread, or recovery before it starts, uses the next three fields. */
	struct ary_record_large large; /* copied from the Set record of the upload */
	struct ary_upload_state stored;
	/* the upload's progress as in `stored`, plus its writes in the current group commit */
	struct ary_upload_state accepted;
	/* Only the code that uploads the value uses the following fields. */
	uint64_t tag;
	/* The number of the next part that ary_upload_next splits off the value. */
	uint64_t next_part;
	uint64_t admitted_bytes; /* for admission control (struct ary_store_callbacks) */
};

/* A dropped upload whose parts the archive does not need. */
struct ary_parts_omitted {
	uint64_t upload;
	uint64_t dropped_seq; /* the store's seq at the drop */
	uint32_t except_bit;  /* 0: the upload was abandoned without a Set */
};

enum { ARY_PARTS_OMITTED_MAX = 2048 };

struct ary_parts {
	struct ary_mutex lock;
	struct ary_parts_link **buckets; /* a chained hash table, by seq */
	uint64_t bucket_count;		 /* a power of two */
	_Atomic uint64_t link_count;
	_Atomic uint64_t memory_bytes;	   /* of the uploads that have parts */
	struct ary_upload *due;		   /* unreferenced uploads, for the commit thread to drop */
	struct ary_parts_omitted *omitted; /* a ring buffer of ARY_PARTS_OMITTED_MAX; owned */
	uint64_t omitted_count;		   /* of all that were ever added */
	struct ary_mutex pins_lock;	   /* guards `pins`; taken before `lock` */
	LIST_HEAD(ary_part_pins_list, ary_part_pins) pins; /* store/feed/part_pins.h */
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

/* Attaches UPLOAD, the parts of a large value, to the Set record with SEQ. That Set holds a
 * reference to UPLOAD until ary_parts_retire is called. KEY is that of the Set; empty: unknown. */
void ary_parts_attach(struct ary_upload *upload, uint64_t seq, struct ary_bytes key,
		      const struct ary_record_large *large);

/* Notes that the Set with SEQ is no longer its key's value. Releases its upload, if it has one. */
void ary_parts_retire(struct ary_store *store, uint64_t seq);

/* Whether any large value that was replaced or removed at or before SEQ still has live parts. The
 * parts stay live as long as their upload is referenced. */
bool ary_parts_has_retired(struct ary_parts *parts, uint64_t seq);

/* Notes that a merge has moved part NUMBER of a large value to LOCATION. SEQ, the seq of the
 * value's first part, identifies the upload. Returns whether the part is still live. */
bool ary_parts_relocate(struct ary_parts *parts, uint64_t seq, uint64_t number,
			const struct ary_location *location);

/* Adds a reference to UPLOAD. At least one reference must exist already. */
void ary_parts_ref(struct ary_upload *upload);

/* Releases a reference to UPLOAD. Drops UPLOAD at once if that was the last one. */
void ary_parts_unref_now(struct ary_upload *upload);

/* Frees the unreferenced uploads that ary_parts_unref has queued; their parts become stale. Returns
 * whether there were any. */
bool ary_parts_drop_due(struct ary_store *store);

/* Returns the upload whose first part has SEQ, or NULL. Takes no reference, so the result is valid
 * only while another reference to the upload exists. */
struct ary_upload *ary_parts_find(struct ary_parts *parts, uint64_t seq);

/* Called for each upload. Returning false stops the iteration. */
typedef bool (*ary_parts_visitor)(void *context, const struct ary_upload *upload);

/* Visits all uploads that have a part. VISIT must not call functions of this file. Returns false if
 * VISIT stopped the iteration. */
bool ary_parts_visit(struct ary_parts *parts, ary_parts_visitor visit, void *context);

/* ---- For any thread ---- */

/* Whether part NUMBER of the upload whose first part has SEQ is live, so that a merge must keep
 * it. */
bool ary_parts_is_live(struct ary_parts *parts, uint64_t seq, uint64_t number);

/* Whether the dropped upload with SEQ is remembered as abandoned, or as the value of an excepted
 * key. If so, sets *EXCEPT_BIT_OUT as in struct ary_parts_omitted. */
bool ary_parts_is_omitted(struct ary_parts *parts, uint64_t seq, uint32_t *except_bit_out);

/* Returns the lowest seq of such an upload that was dropped at DROPPED_SEQ or later, or
 * UINT64_MAX. */
uint64_t ary_parts_first_omitted(struct ary_parts *parts, uint64_t dropped_seq);

/* Returns a new reference to the upload of the Set with SEQ. NULL: that Set is no longer its key's
 * value. */
struct ary_upload *ary_parts_acquire(struct ary_parts *parts, uint64_t seq);

/* Sets *BYTES_OUT to the size of the Part records of the Set with SEQ; 0 if it has none. Returns
 * whether removing the Set would make them stale at once, because nobody is reading them. */
bool ary_parts_measure(struct ary_parts *parts, uint64_t seq, uint64_t *bytes_out);

/* Finds part NUMBER of UPLOAD, to which the caller holds a reference. Sets *LOCATION_OUT, and
 * *SEGMENT_OUT to the part's segment (owned). Returns false if there is no such part. */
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

/* Recovery holds a reference to each upload in the list HELD. This releases the uploads whose first
 * parts have seqs from FIRST to LAST, because they will never get a Set. */
void ary_parts_abort_held(struct ary_upload **held, uint64_t first, uint64_t last);

/* Releases the uploads in HELD whose Sets have a seq up to SEQ, and were replaced or removed. The
 * replay must have passed SEQ, so that no part of them follows. */
void ary_parts_drop_retired_held(struct ary_upload **held, uint64_t seq);

/* Releases the uploads in recovery's list HELD, so that only the parts of current values stay live.
 * In a replicated store, uploads without a Set stay in HELD, because the leader may continue them.
 * CORRUPT: a current value lacks a part. */
ARY_MUST_CHECK enum ary_status ary_parts_finalize_held(struct ary_store *store,
						       struct ary_upload **held,
						       struct ary_error *err);

/* ---- The writes of an upload in a group; see upload.c ----
 * Threads: the commit thread's. */

/* Checks that WRITE, a Part or the final Set of an upload, may follow the earlier writes of that
 * upload, including those in the current group. Fails with:
 * - INVALID if the upload is already complete, or if parts are missing (there are none, or an
 *   earlier one failed).
 * - BUSY if, in a cluster, a new term has begun since the first part, or a write was UNCERTAIN.
 * - TOO_LARGE. */
ARY_MUST_CHECK enum ary_status ary_upload_check(const struct ary_store *store,
						const struct ary_write *write,
						struct ary_error *err);

/* WRITE stores a part of a large value, or the Set that completes the value. Fills the fields of
 * RECORD that refer to that upload, and reserves memory to track the part. SEQ is the seq that
 * RECORD will have. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_upload_fill(const struct ary_store *store,
					       const struct ary_write *write, uint64_t seq,
					       struct ary_record *record);

/* Advances the upload of WRITE, whose record with SEQ was accepted into the current group. */
void ary_upload_note_accepted(const struct ary_store *store, const struct ary_write *write,
			      uint64_t seq);

/* Rolls back the upload of WRITE to its stored state, because the group of WRITE was not stored. */
void ary_upload_roll_back(const struct ary_write *write);

/* Notes that the record of WRITE, with SEQ, is stored at LOCATION. If the record is a Part, the
 * caller must already have counted it in the live bytes of its segment. */
void ary_upload_note_stored(const struct ary_store *store, const struct ary_write *write,
			    uint64_t seq, const struct ary_location *location);

#endif
