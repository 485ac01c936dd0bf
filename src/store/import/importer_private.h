/* SPDX-License-Identifier: MIT */
/* What the files of the intake share: its state, its lines (parse.c), the writes in progress
 * (pipeline.c), and the values that come in parts (large_values.c). Private to intake*.c.
 *
 * Threads: the intake's, except for `results`, which the commit thread fills. */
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
	ARY_IMPORTER_BYTES_MAX = 2 * 1024 * 1024, /* of the writes in progress */
	/* Longer values are stored in parts. */
	ARY_IMPORTER_PLAIN_BYTES_MAX = 1024 * 1024,
};

/* One write in progress. */
struct ary_importer_slot {
	struct ary_write write;
	struct ary_importer *importer;
	struct ary_buf bytes;		/* what the views of the write borrow */
	struct ary_upload *upload;	/* owned; closed when the write is done. NULL: none */
	uint64_t line;			/* where it comes from */
	uint64_t if_seq;		/* of the condition of the write, if it has one */
	bool is_swept;			/* it removes, at a Mark, a key that still has this seq */
	struct ary_importer_slot *next; /* in a list of free slots */
};

/* Records without gaps between their seqs. */
struct ary_importer_range {
	uint64_t first;
	uint64_t last;
};

/* If other clients write all the time, an intake has more runs. It forgets the first ones, and
 * their values count as those of others. */
enum { ARY_IMPORTER_RANGES_MAX = 4096 };

/* The records that are the intake's own. */
struct ary_importer_own_seqs {
	struct ary_importer_range ranges[ARY_IMPORTER_RANGES_MAX];
	size_t count;
};

/* A store whose Marks came. */
struct ary_importer_source {
	uint64_t id;
	uint64_t seq;	  /* of its last Mark in this input; 0: there is none */
	uint64_t line;	  /* of that Mark */
	uint64_t reached; /* the highest Mark in the inputs before */
};

enum { ARY_IMPORTER_SOURCES_MAX = 8 };

/* The order of the lines that came. */
struct ary_importer_seq_check {
	uint64_t seq;	   /* of the last change; 0: the next one may have any */
	uint64_t line;	   /* of that change */
	uint64_t mark;	   /* seq of a Mark right before the next change, or 0 */
	uint64_t unmarked; /* a line that is lower than the Mark before it, until another
				    * Mark says that it began another feed. 0: none */
	struct ary_importer_source sources[ARY_IMPORTER_SOURCES_MAX]; /* the last ones */
	size_t next;						      /* how many there ever were */
};

/* What the commit thread reports. */
struct ary_importer_results {
	struct ary_mutex lock;
	uint64_t count; /* of writes that are done */
	uint64_t bytes; /* of these */
	uint64_t applied;
	uint64_t conflicts;
	uint64_t swept;
	uint64_t seq;
	enum ary_durability durability;
	struct ary_error error; /* of the first line that failed; its status is OK until then */
	uint64_t error_line;
	struct ary_importer_own_seqs own;
	struct ary_importer_slot *free;
	/* Whom to wake, and after how many writes and bytes. NULL: nobody. */
	void (*wake)(void *context);
	void *wake_context;
	uint64_t wake_count;
	uint64_t wake_bytes;
	bool is_closed; /* the write number `wake_count` frees the intake */
};

/* A value whose Set has not come yet. */
struct ary_importer_value {
	uint64_t number;     /* the upload's, in the lines; 0: the value was forgotten */
	uint64_t parts;	     /* how many have come */
	uint64_t part_bytes; /* size of the first one */
	bool has_last_part;  /* the last one was shorter: no more may follow */
	uint64_t size;
	struct ary_sha2 *sha2; /* owned; of all parts, because their Set may state a SHA-256 */
	/* Only if there is a store. Its parts may have another size. */
	struct ary_upload *upload; /* owned */
	struct ary_buf rest;	   /* bytes that do not fill a part yet */
};

/* What must happen before the next line, once no write is in progress. */
enum ary_importer_pending {
	ARY_IMPORTER_NOTHING,
	ARY_IMPORTER_SUBMIT_SET, /* close forgotten values, and submit `pending_set`, if any */
	ARY_IMPORTER_RESET, /* note the store's seq, and look for keys that must not be removed */
	ARY_IMPORTER_SWEEP, /* remove what was not written since then */
	ARY_IMPORTER_FAIL,
};

/* What the changes before the first Mark are. */
enum ary_importer_input_kind {
	ARY_IMPORTER_INPUT_EMPTY,
	/* Sets without a seq and a condition, as in a point-in-time read */
	ARY_IMPORTER_INPUT_DUMP,
	ARY_IMPORTER_INPUT_OTHER,
};

struct ary_importer {
	struct ary_importer_options options;
	struct ary_buf by;		   /* what `by` of the options borrows */
	struct ary_importer_report report; /* without what `results` has */
	struct ary_buf scratch;
	uint64_t charged_bytes; /* taken from the budget, in all */
	uint64_t line_bytes;	/* of these: for a long line */
	enum ary_importer_pending pending;
	bool has_ended;
	struct ary_importer_slot *pending_set; /* owned; a Set whose parts are in progress */
	/* The last Resets: those in a row. */
	uint64_t reset_line; /* 0: there was none, or its Mark has come */
	uint64_t reset_seq;  /* of the store at that time; UINT64_MAX: not known yet */
	struct ary_prefixes resets;
	size_t reset_bytes;	       /* that their lines may need in memory */
	bool is_after_reset;	       /* only blank lines have come since the last one */
	struct ary_scanned scanned;    /* how far the removal came, or the search before it */
	bool has_restored_shard;       /* the write that makes the places unknown was submitted */
	bool had_keys;		       /* the store had keys when the intake was opened */
	bool has_begun;		       /* a line has come that is no Reset */
	bool is_first_run;	       /* `resets` came before that line */
	struct ary_prefixes mirrored;  /* `resets` of the first row, in a later one: what is
					   * below them is a copy, and no other keys belong there */
	struct ary_prefixes unchecked; /* the last Reset, if it may remove other keys */
	struct ary_importer_seq_check seq_check;
	enum ary_importer_input_kind input_kind;
	/* parse.c */
	struct ary_transcoder transcoder;
	struct ary_bytes text;	     /* recoded, and not read yet; borrowed from `transcoder` */
	bool has_text;		     /* `transcoder` may have more */
	bool is_rewound;	     /* the next byte was taken already */
	bool is_in_line;	     /* something may follow the last object in its line */
	struct ary_object_scan scan; /* of what `line` has */
	struct ary_buf line;	     /* the beginning of an object whose rest has not come */
	/* large_values.c */
	struct ary_importer_value *values;
	size_t value_count;
	size_t value_capacity;
	size_t discarded_count;	      /* of `values` */
	struct ary_index *incomplete; /* the keys whose last line is a Set that names missing
					   * parts; `seq` is that line. NULL: no key yet */
	/* pipeline.c */
	uint64_t sent_count;
	uint64_t sent_bytes;
	uint64_t seen_count; /* `answers.count` and `answers.bytes` at the last look */
	uint64_t seen_bytes;
	struct ary_importer_slot *free;
	_Atomic uint64_t failed_position; /* see struct ary_write. Not 0: `results` has an error, or
					   * will have one when the writes in progress are done */
	struct ary_importer_results results;
};

/* See `allows_all` of the options. */
static inline bool ary_importer_allows_all(const struct ary_importer *importer)
{
	const struct ary_importer_options *options = &importer->options;
	return options->allows_all == NULL || options->allows_all(options->allows_context);
}

/* Whether KEY has the value that says where the keys of the store live, or is reserved for that
 * value and the caller may not write all keys. Lines and Resets leave it as it is. */
bool ary_importer_is_protected(const struct ary_importer *importer, struct ary_bytes key);

/* Frees IMPORTER, of which no write is in progress. Threads: also the commit thread. */
void ary_importer_free(struct ary_importer *importer);

/* Takes BYTES from the budget, until ary_importer_refund or the end. BUSY. */
ARY_MUST_CHECK enum ary_status ary_importer_charge(struct ary_importer *importer, uint64_t bytes,
						   struct ary_error *err);
void ary_importer_refund(struct ary_importer *importer, uint64_t bytes);

/* Ends the intake, because of ERR in line LINE. */
void ary_importer_fail(struct ary_importer *importer, uint64_t line, enum ary_status status,
		       const struct ary_error *err);

/* Does what comes before the next line. TAKEN: that line may be read. */
enum ary_importer_state ary_importer_advance(struct ary_importer *importer);

/* Gives VISIT the next keys below PREFIXES. If `scanned` is cut after that, there are more.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_scan(struct ary_importer *importer,
						 const struct ary_prefixes *prefixes,
						 ary_store_visit visit, void *context);

/* Carries out LINE, which began in the line NUMBER. */
void ary_importer_apply(struct ary_importer *importer, const struct ary_change *line,
			uint64_t number);

/* Fails if something was announced that has not come. All lines were carried out. */
void ary_importer_check_end(struct ary_importer *importer);

/* ---- pipeline.c ---- */

/* Whether another write may be submitted. It may have been possible earlier. */
bool ary_importer_has_room(struct ary_importer *importer);

/* Whether no write is in progress. */
bool ary_importer_is_idle(struct ary_importer *importer);

/* Copies WRITE with its views, for ary_importer_submit. Returns owned, or NULL: no memory. */
ARY_MUST_CHECK struct ary_importer_slot *ary_importer_slot_new(struct ary_importer *importer,
							       const struct ary_write *write);

/* As ary_importer_slot_new, except that `value` of WRITE is all of BYTES, which are taken. */
ARY_MUST_CHECK struct ary_importer_slot *ary_importer_slot_new_value(struct ary_importer *importer,
								     const struct ary_write *write,
								     struct ary_buf *bytes);

/* Takes SLOT, which was not submitted. */
void ary_importer_slot_free(struct ary_importer_slot *slot);

/* Takes SLOT and submits its write. */
void ary_importer_submit(struct ary_importer *importer, struct ary_importer_slot *slot);

/* ---- seq_check.c ---- */

/* Notes that LINE comes next. False: it comes too late, and the intake has failed. */
bool ary_importer_check_seq(struct ary_importer *importer, const struct ary_change *line);

/* Notes that an input ends. False: all of it came too late, and the intake has failed. */
bool ary_importer_end_input(struct ary_importer *importer);

/* ---- reset_guard.c ---- */

/* Whether STORE has a key of a client. Very many expired keys count as one. */
bool ary_importer_has_keys(struct ary_store *store);

/* Adds the record SEQ. The seqs mostly rise. */
void ary_importer_own_seqs_add(struct ary_importer_own_seqs *own, uint64_t seq);

/* Looks at the next keys below `unchecked`. If `scanned` is cut after that, there are more.
 * INVALID: there is one that the intake did not write. No write may be in progress. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_check_reset(struct ary_importer *importer,
							struct ary_error *err);

/* ---- large_values.c ---- */

/* Whether LINE is for ary_importer_apply_large: a Part, a Set that names parts, or a Set with a
 * long value. */
bool ary_importer_is_large(const struct ary_change *line);

/* Carries out LINE, for which ary_importer_is_large is true, or prepares that. *SET_OUT is the
 * write of a Set, which must be submitted when its parts are done. It is NULL for a Part, and if
 * lines are only checked. NOT_FOUND: LINE is a Set, and not all parts that it names have come;
 * nothing was done. CORRUPT: a Part has no bytes, or the parts have another SHA-256 than their Set
 * states. BUSY, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_apply_large(struct ary_importer *importer,
							const struct ary_change *line,
							struct ary_importer_slot **set_out,
							struct ary_error *err);

/* Compares the SHA-256 that SET states, if any, with DIGEST, the real one. CORRUPT: they differ. */
ARY_MUST_CHECK enum ary_status ary_importer_check_sha256(const struct ary_change *set,
							 const uint8_t digest[ARY_SHA256_BYTES],
							 struct ary_error *err);

/* Closes the uploads of values that were forgotten. No write may be in progress. */
void ary_importer_close_discarded(struct ary_importer *importer);

/* Frees the values whose Sets have not come. No write may be in progress. */
void ary_importer_release_values(struct ary_importer *importer);

/* Adds KEY, whose last line, LINE, names missing parts. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_incomplete_add(struct ary_importer *importer,
							   struct ary_bytes key, uint64_t line,
							   struct ary_error *err);

/* Forgets KEY, because another line sets or removes it. */
void ary_importer_incomplete_clear(struct ary_importer *importer, struct ary_bytes key);

/* The first line whose key is still there; 0: there is none. */
uint64_t ary_importer_incomplete_first(const struct ary_importer *importer);

#endif
