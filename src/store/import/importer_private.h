/* SPDX-License-Identifier: MIT */
/* The importer's state, and the functions that its files share: parsing (parse.c), the writes in
 * flight (pipeline.c), and values that come in parts (large_values.c). Private to this folder.
 *
 * Threads: only the thread that feeds the importer. The exception is the field `results`, which the
 * commit thread fills. */
#ifndef ARY_STORE_IMPORT_IMPORTER_PRIVATE_H
#define ARY_STORE_IMPORT_IMPORTER_PRIVATE_H

#include "base/hash.h"
#include "base/prefix_set.h"
#include "change/change.h"
#include "change/object_splitter.h"
#include "change/transcode.h"
#include "env/thread.h"
#include "index/index.h"
#include "log/placement_map.h"
#include "store/core/upload.h"
#include "store/import/importer.h"

enum {
	ARY_IMPORTER_WRITES_MAX = 2048,
	/* After so many writes, the importer yields: an event loop serves its other clients. */
	ARY_IMPORTER_STEP_WRITES = 128,
	/* Longer values are stored in parts. */
	ARY_IMPORTER_PLAIN_BYTES_MAX = 1024 * 1024,
};

/* One write in flight. */
struct ary_importer_slot {
	struct ary_write write;
	struct ary_importer *importer;
	struct ary_buf bytes; /* the memory that the views of `write` borrow */
	/* the upload to close when the write is done; owned. NULL: none */
	struct ary_upload *upload;
	struct ary_placement_step step; /* owned; `write.step` may point to it */
	uint64_t line;			/* the number of the input line that caused the write */
	uint64_t if_seq;		/* the seq in the write's precondition, if it has one */
	/* The write removes a key that was not set again after a Reset. It happens only if the key
	 * still has the seq `if_seq`. */
	bool is_swept;
	bool is_charged; /* `bytes` exceed the window, and are charged until the write is done */
	struct ary_importer_slot *next; /* in a list of free slots */
};

/* A range of consecutive seqs. */
struct ary_importer_range {
	uint64_t first;
	uint64_t last;
};

/* The importer remembers the seqs of its own writes as ranges of consecutive seqs. A write by
 * another client ends a range. With this many ranges, the importer forgets the older half. The
 * values with those seqs then count as written by other clients. */
enum { ARY_IMPORTER_RANGES_MAX = 4096 };

/* The seqs of the records that this importer has written. */
struct ary_importer_own_seqs {
	struct ary_importer_range ranges[ARY_IMPORTER_RANGES_MAX];
	size_t count;
};

/* A store that the input comes from, known by the id in its Mark lines. */
struct ary_importer_source {
	uint64_t id;
	uint64_t seq;	  /* seq of this store's last Mark in the current input; 0: there is none */
	uint64_t line;	  /* line number of this store's last Mark in the current input */
	uint64_t reached; /* the highest seq in this store's Mark lines in earlier inputs */
};

enum { ARY_IMPORTER_SOURCES_MAX = 8 };

/* The state of the check that the seqs of the lines do not go backwards (seq_check.c). */
struct ary_importer_seq_check {
	uint64_t seq;  /* seq of the last change; 0: the next change may have any seq */
	uint64_t line; /* line number of the change with `seq` */
	uint64_t mark; /* seq of the last Mark, if no change has followed it yet; otherwise 0 */
	/* The number of an input line whose seq is lower than that of the Mark before it, or 0 if
	 * there is none. Such a line makes the import fail, unless a later Mark shows that it was
	 * the start of another change feed. */
	uint64_t unmarked;
	/* a ring buffer of the stores that the input has come from most recently */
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
	/* the error of the earliest failed line; its status is OK if no line has failed */
	struct ary_error error;
	uint64_t error_line;
	struct ary_importer_own_seqs own;
	struct ary_importer_slot *free;
	/* Called once, when `count` has reached `wake_count` and `bytes` has reached `wake_bytes`.
	 * NULL if no thread waits for results. */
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
	bool has_last_part;  /* a part shorter than the first has arrived; no more may follow */
	uint64_t size;
	struct ary_sha2 *sha2; /* owned; SHA-256 of the parts so far, to compare with the Set's */
	/* `upload` and `rest` split the value into new parts, because this store's part size may
	 * differ from that of the input. They are unused in a dry run. */
	struct ary_upload *upload; /* owned */
	struct ary_buf rest;	   /* received bytes that are too few for a whole part */
};

/* The action that must run before the next line, once no write is in flight. */
enum ary_importer_pending {
	ARY_IMPORTER_NOTHING,
	/* close the uploads of discarded values, then submit `pending_set`, if any */
	ARY_IMPORTER_SUBMIT_SET,
	/* note the store's seq at a Reset line, and check which keys the Reset would remove */
	ARY_IMPORTER_RESET,
	ARY_IMPORTER_SWEEP, /* remove the keys that were not written since the Reset */
	ARY_IMPORTER_FAIL,
};

/* Whether the changes before the first Mark are a point-in-time export of a store. */
enum ary_importer_input_kind {
	ARY_IMPORTER_INPUT_EMPTY,
	/* So far the input looks like an export: it has only Sets, without seqs or
	 * preconditions. */
	ARY_IMPORTER_INPUT_EXPORT,
	ARY_IMPORTER_INPUT_OTHER,
};

struct ary_importer {
	struct ary_importer_options options;
	struct ary_buf by;		   /* the writes' author; `options.by` points to it */
	struct ary_importer_report report; /* the statistics, except those in `results` */
	struct ary_buf scratch;
	uint64_t base_bytes;	/* see ARY_IMPORTER_BASE_BYTES */
	uint64_t loan_bytes;	/* see `loan_budget` of the options */
	uint64_t charged_bytes; /* total bytes charged to the budget */
	/* how much of `charged_bytes` is for buffering the current line, if that line is long */
	uint64_t line_bytes;
	enum ary_importer_pending pending;
	bool has_ended;
	/* owned; a Set that waits for the writes in flight, such as its parts */
	struct ary_importer_slot *pending_set;
	/* These fields describe the latest sequence of consecutive Reset lines in the input. */
	uint64_t reset_line; /* line of the last Reset; 0: none, or its old keys are removed */
	uint64_t reset_seq;  /* the store's seq when the run began; UINT64_MAX: not known yet */
	struct ary_prefixes resets;
	size_t reset_bytes;  /* estimated bytes of memory that the prefixes in `resets` take */
	bool is_after_reset; /* only blank lines have come since the last Reset */
	/* cursor of the key scan that finds or removes the keys that a Reset drops */
	struct ary_scanned scanned;
	/* the input had a shard's placement map, and the importer has marked this store's placement
	 * as unknown */
	bool has_restored_shard;
	bool had_keys;	   /* the store had keys when the importer was opened */
	bool has_data;	   /* the import has submitted a write that surely leaves a record */
	bool has_begun;	   /* a line other than a Reset has been applied */
	bool is_first_run; /* the Resets in `resets` were the first lines of the input */
	/* The prefixes of the Reset lines at the very start of the input. The keys with these
	 * prefixes are a mirror of the input, so later Resets may remove them without a check. This
	 * field is filled only when the first of those later Resets comes. */
	struct ary_prefixes mirrored;
	/* The prefix of the last Reset line. It stays here until the importer has checked that the
	 * Reset would remove no keys that other clients wrote. */
	struct ary_prefixes unchecked;
	struct ary_importer_seq_check seq_check;
	enum ary_importer_input_kind input_kind;
	struct ary_bytes quota; /* of the current line; see `admit` of the options */
	uint64_t loose_bytes;	/* of the Part lines that no Set has used */
	/* Used by parse.c. */
	struct ary_transcoder transcoder;
	/* input that is converted to UTF-8, but not parsed yet; borrowed from `transcoder` */
	struct ary_bytes text;
	bool has_text; /* `transcoder` may have more output */
	/* the first byte of the next push was already parsed, and must be skipped; see
	 * rewind_if_full */
	bool is_rewound;
	bool is_in_line; /* the last JSON object did not end its line, so more may follow */
	struct ary_object_scan scan; /* how far the object in `line` is scanned */
	struct ary_buf line;	     /* the start of an object whose rest has not arrived */
	/* Used by large_values.c. */
	struct ary_importer_value *values;
	size_t value_count;
	size_t value_capacity;
	size_t discarded_count; /* how many of `values` are discarded */
	/* The keys whose latest input line is a Set with missing parts. Each entry's `seq` holds
	 * that line's number instead of a seq. NULL until there is such a key. */
	struct ary_index *incomplete;
	/* Used by pipeline.c. */
	uint64_t sent_count;
	uint64_t sent_bytes;
	uint64_t step_begin; /* `sent_count` at the last ary_importer_await */
	uint64_t seen_count; /* `results.count` and `results.bytes` when they were last polled */
	uint64_t seen_bytes;
	struct ary_importer_slot *free;
	/* The `position` (see struct ary_write) of the first write that failed; 0: none. All later
	 * writes are cancelled. `results` has the error, at the latest when the writes in flight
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

/* Whether the import must leave KEY unchanged, both by its lines and by its Resets. The placement
 * map is protected if the store is sharded, or the caller may not write all keys. Resets also spare
 * the restore flag. */
bool ary_importer_is_protected(const struct ary_importer *importer, struct ary_bytes key);

/* Whether the Reset of a migration must leave KEY, because the shard owns it by a longer prefix. */
bool ary_importer_is_exempt(const struct ary_importer *importer, struct ary_bytes key);

/* Reads LINE, a Set or a removal of ARY_PLACEMENT_KEY. Sets *IS_SPECIAL_OUT unless it is an
 * ordinary change. If LINE restores a shard, appends to STEP_OUT the step that replaces it.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_read_map(struct ary_importer *importer,
						     const struct ary_change *line,
						     bool *is_special_out, struct ary_buf *step_out,
						     struct ary_error *err);

/* Frees IMPORTER, which must have no write in flight. The commit thread may call this too. */
void ary_importer_free(struct ary_importer *importer);

/* Charges BYTES to the budget, until ary_importer_refund or until IMPORTER is freed. BUSY if the
 * budget is used up. */
ARY_MUST_CHECK enum ary_status ary_importer_charge(struct ary_importer *importer, uint64_t bytes,
						   struct ary_error *err);
void ary_importer_refund(struct ary_importer *importer, uint64_t bytes);

/* Raises the base to BYTES, or to ary_importer_base_bytes_max. Fails as ary_importer_charge. */
ARY_MUST_CHECK enum ary_status ary_importer_raise_base(struct ary_importer *importer,
						       uint64_t bytes, struct ary_error *err);

/* Raises the base to its maximum, if the budget and the caller's share then stay half free. */
void ary_importer_widen(struct ary_importer *importer);

/* Takes a loan, if the importer has none yet and may have one. */
void ary_importer_borrow(struct ary_importer *importer);

/* Fails the import with STATUS and ERR at the input line with number LINE. */
void ary_importer_fail(struct ary_importer *importer, uint64_t line, enum ary_status status,
		       const struct ary_error *err);

/* Runs the action in `importer->pending`, if any, and checks whether there is room for another
 * write. Returns TAKEN if the next input line may be read. */
enum ary_importer_state ary_importer_advance(struct ary_importer *importer);

/* Calls VISIT for the next page of the store's keys that have one of PREFIXES. Sets
 * `scanned.is_cut` of IMPORTER if more keys follow. May fail with NO_MEMORY. */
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

/* Whether the action in `importer->pending` may run. It may if no write is in flight. With a loan,
 * a sweep that has begun needs only room for its next page. */
bool ary_importer_may_run_pending(struct ary_importer *importer);

/* Copies WRITE, and the bytes that it points to, into a new slot (the importer's storage for one
 * write), to be passed to ary_importer_submit. The caller owns the result. Returns NULL if out of
 * memory. */
ARY_MUST_CHECK struct ary_importer_slot *ary_importer_slot_new(struct ary_importer *importer,
							       const struct ary_write *write);

/* Like ary_importer_slot_new, but takes BYTES as the `value` of the write, without a copy. */
ARY_MUST_CHECK struct ary_importer_slot *ary_importer_slot_new_value(struct ary_importer *importer,
								     const struct ary_write *write,
								     struct ary_buf *bytes);

/* Frees SLOT. Its write must not be in flight. */
void ary_importer_slot_free(struct ary_importer_slot *slot);

/* Submits the write in SLOT to the store. Takes ownership of SLOT. */
void ary_importer_submit(struct ary_importer *importer, struct ary_importer_slot *slot);

/* Takes SLOT, and submits it once no write is in flight. No line is read until then. */
void ary_importer_defer(struct ary_importer *importer, struct ary_importer_slot *slot);

/* ---- seq_check.c ---- */

/* Checks the seq of LINE against the earlier lines. Returns false if LINE is out of order; the
 * import has then failed. */
bool ary_importer_check_seq(struct ary_importer *importer, const struct ary_change *line);

/* Ends one input, such as a file. Fails the import and returns false if the inputs are out of
 * order: this input's last Mark has a lower seq than a Mark of the same store in an earlier
 * input. */
bool ary_importer_end_input(struct ary_importer *importer);

/* ---- reset_guard.c ---- */

/* Whether STORE has any key besides the placement map. To be safe, also returns true if the scan
 * fails, or gives up after very many expired keys. */
bool ary_importer_has_keys(struct ary_store *store);

/* Adds SEQ to OWN, the set of seqs that this importer wrote. They mostly come in ascending
 * order. */
void ary_importer_own_seqs_add(struct ary_importer_own_seqs *own, uint64_t seq);

/* Checks that the last Reset line would remove only keys that the importer itself has written. Each
 * call checks the next page of the keys with the prefixes in `importer->unchecked`, and sets
 * `scanned.is_cut` if more pages follow. Fails with INVALID if the Reset would remove another key,
 * or with NO_MEMORY. No write may be in flight. */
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

/* Closes the uploads of the large values that the importer has discarded, and removes those values
 * from `importer->values`. No write may be in flight. */
void ary_importer_close_discarded(struct ary_importer *importer);

/* Frees the large values of which only parts have arrived, but no Set line. No write may be in
 * flight. */
void ary_importer_release_values(struct ary_importer *importer);

/* Adds KEY to the importer's set of keys whose latest Set lacks parts (`incomplete`). LINE is the
 * input line of that Set. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_incomplete_add(struct ary_importer *importer,
							   struct ary_bytes key, uint64_t line,
							   struct ary_error *err);

/* Forgets that the last Set of KEY lacked parts (`importer->incomplete`). Call when a later line
 * sets or removes KEY. */
void ary_importer_incomplete_clear(struct ary_importer *importer, struct ary_bytes key);

/* Returns the number of the first input line that is a Set with missing parts, and whose key no
 * later line has written. Returns 0 if there is no such line. */
uint64_t ary_importer_incomplete_first(const struct ary_importer *importer);

#endif
