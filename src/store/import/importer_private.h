/* SPDX-License-Identifier: MIT */
/* The importer's state, and the functions that its files share: parsing (parse.c), the writes in
 * flight (pipeline.c), and values that come in parts (large_values.c). Private to this folder.
 *
 * Threads: the importer's, except for `results`, which the commit thread fills. */
#ifndef ARY_STORE_IMPORT_IMPORTER_PRIVATE_H
#define ARY_STORE_IMPORT_IMPORTER_PRIVATE_H

#include "base/hash.h"
#include "base/prefix_set.h"
#include "change/change.h"
#include "change/object_splitter.h"
#include "change/transcode.h"
#include "env/thread.h"
#include "index/index.h"
#include "store/core/upload.h"
#include "store/import/importer.h"

enum {
	ARY_IMPORTER_WRITES_MAX = 2048,
	ARY_IMPORTER_BYTES_MAX = 2 * 1024 * 1024, /* total size of the writes in flight */
	/* Longer values are stored in parts. */
	ARY_IMPORTER_PLAIN_BYTES_MAX = 1024 * 1024,
};

/* One write in flight. */
struct ary_importer_slot {
	struct ary_write write;
	struct ary_importer *importer;
	struct ary_buf bytes;		/* the memory that the views of `write` borrow */
	struct ary_upload *upload;	/* owned; closed when the write is done. NULL: none */
	uint64_t line;			/* the number of the input line that caused the write */
	uint64_t if_seq;		/* the seq in the write's precondition, if it has one */
	bool is_swept;			/* a removal after a Reset, if the key still has `if_seq` */
	struct ary_importer_slot *next; /* in a list of free slots */
};

/* A range of consecutive seqs. */
struct ary_importer_range {
	uint64_t first;
	uint64_t last;
};

/* The importer remembers its own seqs as ranges; each write of another client ends a range. At this
 * many ranges it drops the older half, whose values then count as written by other clients. */
enum { ARY_IMPORTER_RANGES_MAX = 4096 };

/* The seqs of the records that this importer has written. */
struct ary_importer_own_seqs {
	struct ary_importer_range ranges[ARY_IMPORTER_RANGES_MAX];
	size_t count;
};

/* A store that the input comes from, known by the id in its Mark lines. */
struct ary_importer_source {
	uint64_t id;
	uint64_t seq;	  /* seq of its last Mark in the current input; 0: there is none */
	uint64_t line;	  /* line number of the Mark with `seq` */
	uint64_t reached; /* the highest seq of its Marks in earlier inputs */
};

enum { ARY_IMPORTER_SOURCES_MAX = 8 };

/* The state of the check that the seqs of the lines do not go backwards (seq_check.c). */
struct ary_importer_seq_check {
	uint64_t seq;  /* seq of the last change; 0: the next change may have any seq */
	uint64_t line; /* line number of the change with `seq` */
	uint64_t mark; /* seq of a Mark right before the next change, or 0 */
	/* The number of a line whose seq is lower than that of the Mark before it; 0: none. The
	 * import fails, unless a later Mark shows that this line began another feed. */
	uint64_t unmarked;
	/* the most recently seen source stores; a ring buffer */
	struct ary_importer_source sources[ARY_IMPORTER_SOURCES_MAX];
	size_t next; /* how many were ever added to `sources` */
};

/* The results of the completed writes, which the commit thread records. */
struct ary_importer_results {
	struct ary_mutex lock;
	uint64_t count; /* number of completed writes */
	uint64_t bytes; /* total size of the completed writes */
	uint64_t applied;
	uint64_t conflicts;
	uint64_t swept;
	uint64_t seq;
	enum ary_durability durability;
	/* the error of the earliest failed line; its status is OK until then */
	struct ary_error error;
	uint64_t error_line;
	struct ary_importer_own_seqs own;
	struct ary_importer_slot *free;
	/* Called once `count` and `bytes` reach `wake_count` and `wake_bytes`. NULL: no waiter. */
	void (*wake)(void *context);
	void *wake_context;
	uint64_t wake_count;
	uint64_t wake_bytes;
	bool is_closed; /* the importer is closed; the last write in flight frees it */
};

/* A large value whose parts are arriving, and whose Set has not arrived yet. */
struct ary_importer_value {
	uint64_t number;     /* the upload's number in the input; 0: the value was discarded */
	uint64_t parts;	     /* how many parts have arrived */
	uint64_t part_bytes; /* size of the first part */
	bool has_last_part;  /* a shorter part has arrived, so no more may follow */
	uint64_t size;
	struct ary_sha2 *sha2; /* owned; SHA-256 of the parts so far, to compare with the Set's */
	/* The value is split again, because this store's part size may differ from that of the
	 * input. Unused in a dry run. */
	struct ary_upload *upload; /* owned */
	struct ary_buf rest;	   /* bytes that do not fill a part yet */
};

/* The action that must run before the next line, once no write is in flight. */
enum ary_importer_pending {
	ARY_IMPORTER_NOTHING,
	ARY_IMPORTER_SUBMIT_SET, /* close discarded values, and submit `pending_set`, if any */
	ARY_IMPORTER_RESET,	 /* note the store's seq, and check what the Reset would remove */
	ARY_IMPORTER_SWEEP,	 /* remove the keys that were not written since the Reset */
	ARY_IMPORTER_FAIL,
};

/* Whether the changes before the first Mark are a point-in-time export of a store. */
enum ary_importer_input_kind {
	ARY_IMPORTER_INPUT_EMPTY,
	/* only Sets without a seq or a precondition, as an export has them */
	ARY_IMPORTER_INPUT_EXPORT,
	ARY_IMPORTER_INPUT_OTHER,
};

struct ary_importer {
	struct ary_importer_options options;
	struct ary_buf by;		   /* the copy that `options.by` points to */
	struct ary_importer_report report; /* without the fields that `results` has */
	struct ary_buf scratch;
	uint64_t charged_bytes; /* total bytes charged to the budget */
	uint64_t line_bytes;	/* the share of `charged_bytes` for a long line */
	enum ary_importer_pending pending;
	bool has_ended;
	/* owned; a Set that waits until its parts are stored */
	struct ary_importer_slot *pending_set;
	/* The latest run of consecutive Resets. */
	uint64_t reset_line; /* line of the last Reset; 0: there was none, or its sweep is done */
	uint64_t reset_seq;  /* the store's seq at the first Reset; UINT64_MAX: not known yet */
	struct ary_prefixes resets;
	size_t reset_bytes;	    /* estimated memory of `resets` */
	bool is_after_reset;	    /* only blank lines have come since the last Reset */
	struct ary_scanned scanned; /* cursor of the key scan that checks a Reset, or sweeps */
	bool has_restored_shard; /* the write that marks the placement as unknown was submitted */
	bool had_keys;		 /* the store had keys when the importer was opened */
	bool has_begun;		 /* a line other than a Reset has been applied */
	bool is_first_run;	 /* `resets` came at the very start of the input */
	/* The prefixes of the Resets at the very start of the input; filled once a later Reset
	 * comes. The keys with these prefixes mirror the input, so later Resets may remove them. */
	struct ary_prefixes mirrored;
	/* the prefix of the last Reset, until it is checked that the Reset removes no keys of other
	 * clients */
	struct ary_prefixes unchecked;
	struct ary_importer_seq_check seq_check;
	enum ary_importer_input_kind input_kind;
	/* Used by parse.c. */
	struct ary_transcoder transcoder;
	struct ary_bytes text; /* transcoded, but not parsed yet; borrowed from `transcoder` */
	bool has_text;	       /* `transcoder` may have more output */
	bool is_rewound; /* the caller's next byte was consumed already, and must be skipped */
	bool is_in_line; /* the last JSON object did not end its line, so more may follow */
	struct ary_object_scan scan; /* how far the object in `line` is scanned */
	struct ary_buf line;	     /* the start of an object whose rest has not arrived */
	/* Used by large_values.c. */
	struct ary_importer_value *values;
	size_t value_count;
	size_t value_capacity;
	size_t discarded_count; /* how many of `values` are discarded */
	/* The keys whose last line is a Set that lacks parts. An entry's `seq` is the number of
	 * that line. NULL until there is such a key. */
	struct ary_index *incomplete;
	/* Used by pipeline.c. */
	uint64_t sent_count;
	uint64_t sent_bytes;
	uint64_t seen_count; /* `results.count` and `results.bytes` when they were last polled */
	uint64_t seen_bytes;
	struct ary_importer_slot *free;
	/* The position of the first failed write, which cancels the later ones (see struct
	 * ary_write). If not 0, `results` has an error, or will have one when the writes in flight
	 * are done. */
	_Atomic uint64_t failed_position;
	struct ary_importer_results results;
};

/* Whether the caller may write all keys; see `allows_all` of the options. */
static inline bool ary_importer_allows_all(const struct ary_importer *importer)
{
	const struct ary_importer_options *options = &importer->options;
	return options->allows_all == NULL || options->allows_all(options->allows_context);
}

/* Whether lines and Resets must leave KEY unchanged. That is so for the key of the placement map,
 * if the store is sharded or the caller may not write all keys. */
bool ary_importer_is_protected(const struct ary_importer *importer, struct ary_bytes key);

/* Frees IMPORTER, which has no write in flight. Threads: also the commit thread. */
void ary_importer_free(struct ary_importer *importer);

/* Charges BYTES to the budget, until ary_importer_refund or until IMPORTER is freed. BUSY if the
 * budget is used up. */
ARY_MUST_CHECK enum ary_status ary_importer_charge(struct ary_importer *importer, uint64_t bytes,
						   struct ary_error *err);
void ary_importer_refund(struct ary_importer *importer, uint64_t bytes);

/* Fails the import with STATUS and ERR at the input line with number LINE. */
void ary_importer_fail(struct ary_importer *importer, uint64_t line, enum ary_status status,
		       const struct ary_error *err);

/* Runs the pending action, if any, and checks for room for another write. TAKEN: the next line may
 * be read. */
enum ary_importer_state ary_importer_advance(struct ary_importer *importer);

/* Visits the next page of keys with these PREFIXES. Sets `scanned.is_cut` if more follow.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_scan(struct ary_importer *importer,
						 const struct ary_prefixes *prefixes,
						 ary_store_visit visit, void *context);

/* Applies LINE, a decoded object that began in input line NUMBER. */
void ary_importer_apply(struct ary_importer *importer, const struct ary_change *line,
			uint64_t number);

/* Fails the import if the input is incomplete: a Reset has no Mark, a Set lacks parts, or the last
 * input ends at a lower seq than an earlier input. Call this after all lines are applied. */
void ary_importer_check_end(struct ary_importer *importer);

/* ---- pipeline.c ---- */

/* Whether the limits on writes in flight allow another write. Polls `results` for completed writes
 * only if the limits seem to be reached. */
bool ary_importer_has_room(struct ary_importer *importer);

/* Whether no write is in flight. */
bool ary_importer_is_idle(struct ary_importer *importer);

/* Copies WRITE and the bytes of its views into a slot, for ary_importer_submit. Returns owned, or
 * NULL if out of memory. */
ARY_MUST_CHECK struct ary_importer_slot *ary_importer_slot_new(struct ary_importer *importer,
							       const struct ary_write *write);

/* Like ary_importer_slot_new, but takes BYTES as the `value` of the write, without a copy. */
ARY_MUST_CHECK struct ary_importer_slot *ary_importer_slot_new_value(struct ary_importer *importer,
								     const struct ary_write *write,
								     struct ary_buf *bytes);

/* Takes and frees SLOT, which is not in flight. */
void ary_importer_slot_free(struct ary_importer_slot *slot);

/* Takes SLOT and submits its write. */
void ary_importer_submit(struct ary_importer *importer, struct ary_importer_slot *slot);

/* ---- seq_check.c ---- */

/* Checks the seq of LINE against the earlier lines. Returns false if LINE is out of order; the
 * import has then failed. */
bool ary_importer_check_seq(struct ary_importer *importer, const struct ary_change *line);

/* Ends one input, such as a file. Returns false if its last Mark has a lower seq than a Mark of the
 * same store in an earlier input; the import has then failed. */
bool ary_importer_end_input(struct ary_importer *importer);

/* ---- reset_guard.c ---- */

/* Whether STORE has any key besides the placement map. Also true if the scan stops early, after
 * very many expired keys. */
bool ary_importer_has_keys(struct ary_store *store);

/* Records that the importer wrote SEQ. The seqs mostly come in ascending order. */
void ary_importer_own_seqs_add(struct ary_importer_own_seqs *own, uint64_t seq);

/* Checks the next page of keys with the prefixes `unchecked`. Sets `scanned.is_cut` if more follow.
 * INVALID if the Reset would remove a key that the importer did not write. NO_MEMORY. No write may
 * be in flight. */
ARY_MUST_CHECK enum ary_status ary_importer_check_reset(struct ary_importer *importer,
							struct ary_error *err);

/* ---- large_values.c ---- */

/* Whether LINE needs ary_importer_apply_large: a Part, a Set that refers to parts, or a Set with a
 * long value. */
bool ary_importer_is_large(const struct ary_change *line);

/* Applies or prepares LINE, for which ary_importer_is_large is true. For a Set, *SET_OUT is its
 * write, which the caller submits once the parts are stored. *SET_OUT is NULL for a Part, and in a
 * dry run.
 * NOT_FOUND if LINE is a Set whose parts have not all arrived; nothing was done.
 * CORRUPT if a Part is empty, or the parts have another SHA-256 than their Set states.
 * BUSY, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_apply_large(struct ary_importer *importer,
							const struct ary_change *line,
							struct ary_importer_slot **set_out,
							struct ary_error *err);

/* Fails with CORRUPT if SET states a SHA-256 that differs from DIGEST, the computed one. */
ARY_MUST_CHECK enum ary_status ary_importer_check_sha256(const struct ary_change *set,
							 const uint8_t digest[ARY_SHA256_BYTES],
							 struct ary_error *err);

/* Closes the uploads of discarded values, and removes these from `values`. No write may be in
 * flight. */
void ary_importer_close_discarded(struct ary_importer *importer);

/* Frees the values whose Sets have not arrived. No write may be in flight. */
void ary_importer_release_values(struct ary_importer *importer);

/* Adds KEY to `incomplete`: its latest Set, in input line LINE, lacks parts. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_incomplete_add(struct ary_importer *importer,
							   struct ary_bytes key, uint64_t line,
							   struct ary_error *err);

/* Removes KEY from `incomplete`, because a later line sets or removes KEY. */
void ary_importer_incomplete_clear(struct ary_importer *importer, struct ary_bytes key);

/* Returns the lowest line number in `incomplete`, or 0 if it is empty. */
uint64_t ary_importer_incomplete_first(const struct ary_importer *importer);

#endif
