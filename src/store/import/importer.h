/* SPDX-License-Identifier: MIT */
/* store/import is the bulk loader: it applies a stream of change lines to the store, with many
 * writes pipelined and with backpressure. Restores, imports and mirrors of a change feed use it.
 * change/change.h defines the lines.
 *
 * The input comes as bytes, split anywhere. The lines are applied in order, each as a write of its
 * own. An invalid line stops the importer: the lines before it stay applied, and those after it are
 * not. (If another node is the leader, some later lines may be applied too.) Importing all lines
 * again is harmless.
 *
 * A Reset line announces that all keys with a prefix follow, up to the next Mark line. At that
 * Mark, the importer sweeps: it removes the keys with that prefix that were not written since the
 * Reset. It sweeps in steps, so that other clients are served meanwhile. The prefixes of
 * consecutive Resets are swept together; there may be some thousands. Without a Reset, the lines
 * are merged into the existing keys.
 *
 * Resets at the start of the input make the store a mirror: the existing keys with those prefixes
 * are removed, also by later Resets. Any other Reset is refused if it would remove a key that this
 * importer did not write. So restoring a backup with a Reset inside removes no key that was never
 * in the backup.
 *
 * Lines of a log or a change feed have seqs. A change is refused if its seq is lower than that of
 * the previous change, unless a Mark, a Reset, or a line that changes nothing comes between them. A
 * Mark is refused if newer changes of the same store came before it. An empty line begins another
 * input, which may repeat earlier lines (seq_check.c).
 *
 * Segment files can be imported as well. A compaction may have dropped some parts of an overwritten
 * value. Its Set then changes nothing, and a later line must set or remove the key. If the Set has
 * an `if_seq`, it counts as a conflict instead.
 *
 * Threads: one at a time for each importer. Only ary_importer_wait blocks.
 * Limits: an importer has up to 2048 writes and 2 MiB in flight, or one line that is longer. It
 * yields after 128 writes. A sweep has one page of keys in flight. A loan widens both windows. */
#ifndef ARY_STORE_IMPORT_IMPORTER_H
#define ARY_STORE_IMPORT_IMPORTER_H

#include <stdint.h>

#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"
#include "store/store.h"

/* An importer's *base* is its charge for writes in flight and short lines. Its window of writes
 * follows from that. */
enum { ARY_IMPORTER_BASE_BYTES = 4 * 1024 * 1024 };

/* The base with which an importer opens, and the most to which that grows. Both are
 * ARY_IMPORTER_BASE_BYTES, or less while memory is short. The base grows once the window is full,
 * if half of the budget stays free. */
uint64_t ary_importer_first_base_bytes(void);
uint64_t ary_importer_base_bytes_max(void);

struct ary_importer;

struct ary_importer_options {
	struct ary_store *store; /* borrowed; NULL: a dry run, which only checks the lines */
	/* Queues a write, like ary_store_submit. NULL: ary_store_submit is used. */
	void (*submit)(void *context, struct ary_write *write);
	void *submit_context;
	/* Returns whether the imported lines may change KEY and all keys that begin with it. If
	 * not, the importer fails with DENIED. The answer may change during the import. If this
	 * callback is NULL, every key is allowed. */
	bool (*allows)(void *context, struct ary_bytes key);
	/* Whether the caller may write all keys. NULL means true. The result may change during the
	 * import. Without that permission, the lines cannot restore store-wide state:
	 * - their seqs cause no seq jump;
	 * - their Resets spare ARY_PLACEMENT_KEY;
	 * - they fail with UNPLACED while a key's owner is unknown, like other writes. */
	bool (*allows_all)(void *context);
	/* Optional. Checks LINE, a Set, removal or Part, and sets *QUOTA_OUT to the `quota` of its
	 * write, borrowed until the next call. LOOSE_BYTES is the size of the Part lines up to
	 * LINE that no Set has used. An error stops the importer. */
	enum ary_status (*admit)(void *context, const struct ary_change *line, uint64_t loose_bytes,
				 struct ary_bytes *quota_out, struct ary_error *err);
	void *allows_context; /* for the three callbacks above */
	/* The importer charges its memory to this budget. Borrowed until the last write is done.
	 * NULL: no limit. */
	struct ary_budget *budget;
	/* A per-caller memory limit. The importer also counts its memory in *CALLER_BYTES, which
	 * all importers of one caller share, and which may not exceed `caller_bytes_max`. Borrowed
	 * until the importer is closed. NULL: only `budget` counts. */
	_Atomic uint64_t *caller_bytes;
	uint64_t caller_bytes_max;
	bool keeps_window; /* the base does not grow just for speed */
	/* For writes that are forwarded to a leader, and so take a round trip more. When its window
	 * is full, the importer takes a *loan* of ARY_IMPORTER_BASE_BYTES from this budget, if half
	 * of the budget stays free. Borrowed as `budget` is. NULL: no loan. */
	struct ary_budget *loan_budget;
	uint64_t key_bytes_max;
	uint64_t value_bytes_max;
	enum ary_durability durability; /* the durability that every imported write asks for */
	/* The token name that is stored as the author of every write. An author in the input lines
	 * is ignored. The importer copies the name. */
	struct ary_bytes by;
	uint64_t move; /* the number of the shard migration that the writes belong to; 0: none */
	bool may_set_restoring; /* else a Set of the restore flag changes nothing */
	/* Optional, and empty. Gets the first line with the placement map of a sharded store. */
	struct ary_buf *map_line;
};

enum ary_importer_state {
	ARY_IMPORTER_TAKEN,  /* all bytes were consumed */
	ARY_IMPORTER_FULL,   /* backpressure, or a yield: call ary_importer_await, then retry */
	ARY_IMPORTER_FAILED, /* see ary_importer_report; no write is in flight any more */
};

/* The statistics of an import so far. */
struct ary_importer_report {
	uint64_t lines;
	uint64_t sets; /* how many of `lines` are Sets */
	uint64_t removes;
	uint64_t skipped; /* lines that change nothing, such as blank ones */
	uint64_t swept; /* keys that a Reset line has removed; they are removed at the next Mark */
	/* a Mark in the input said that the feed omits keys, for lack of read permission */
	bool is_partial;
	bool is_of_shard;    /* a line had the placement map of a sharded store */
	uint64_t applied;    /* completed Sets and removals */
	uint64_t conditions; /* lines with an `if_seq` */
	/* lines with an `if_seq` that changed nothing, because the key had another seq */
	uint64_t conflicts;
	uint64_t seq; /* the highest seq of the completed writes; 0: there was none */
	/* the durability that all completed writes got; valid only if there was a write */
	enum ary_durability durability;
	/* After ARY_IMPORTER_FAILED: the error, and the number of the failed line, counted from 1.
	 * - INVALID, TOO_LARGE, CORRUPT, UNSUPPORTED: the line is invalid.
	 * - DENIED: the callback `allows` of the options has refused the line.
	 * - Other errors are those of the write; see struct ary_write. */
	struct ary_error error;
	uint64_t line;
};

/* Creates an importer, and copies OPTIONS. The caller owns *OUT. Fails with BUSY if the memory
 * budget is used up, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_open(const struct ary_importer_options *options,
						 struct ary_importer **out, struct ary_error *err);

/* Closes IMPORTER (NULL is fine). Writes in flight still complete. IMPORTER is freed once no write
 * is in flight. */
void ary_importer_close(struct ary_importer *importer);

/* Parses and applies bytes from the front of DATA, and advances DATA past them. After FULL at least
 * one byte is left in DATA, and the next call must begin with that byte. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_push(struct ary_importer *importer,
							 struct ary_bytes *data);

/* Applies CHANGE as if it were an input line. Do not mix this with ary_importer_push. Returns FULL
 * if CHANGE was not consumed. If CHANGE is invalid, this call still returns TAKEN, and the next
 * call fails. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_push_change(struct ary_importer *importer,
								const struct ary_change *change);

/* Ends the input; the last line may lack its newline. Returns:
 * - TAKEN once all changes are applied.
 * - FULL if the caller must wait (ary_importer_await) and call this again.
 * - FAILED on an error, or if the input is incomplete: no Mark follows a Reset, or parts of a value
 *   are missing. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_finish(struct ary_importer *importer);

/* Call this after ARY_IMPORTER_FULL. It calls WAKE once, as soon as IMPORTER can continue: on
 * another thread, or before this returns. IMPORTER must not be used until then. */
void ary_importer_await(struct ary_importer *importer, void (*wake)(void *context), void *context);

/* Call this after ARY_IMPORTER_FULL. Blocks until IMPORTER can continue. */
void ary_importer_wait(struct ary_importer *importer);

void ary_importer_report(struct ary_importer *importer, struct ary_importer_report *out);

#endif
