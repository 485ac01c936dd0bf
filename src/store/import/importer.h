/* SPDX-License-Identifier: MIT */
/* store/import is the bulk loader: it applies a stream of change lines to the store, with many
 * writes pipelined and with backpressure. Restores, followers of a change feed and imports use it.
 * change/change.h defines the lines.
 *
 * The input comes as bytes, split anywhere. The lines are applied in order, each as a write of its
 * own. An invalid line stops the importer: the lines before it stay applied, and those after it are
 * not. (Some may be, if another node is the leader.) Importing all lines again is harmless.
 *
 * A Reset announces that all keys with a prefix follow. At the next Mark, the importer sweeps: it
 * removes the keys with that prefix that were not written since the Reset. It sweeps in steps, so
 * that other clients are served meanwhile. Consecutive Resets add up; there may be some thousands.
 * Without a Reset, the lines are merged into the existing keys.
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
 * Limits: an importer has up to 2048 writes and 2 MiB in flight, or one line that is longer. */
#ifndef ARY_STORE_IMPORT_IMPORTER_H
#define ARY_STORE_IMPORT_IMPORTER_H

#include <stdint.h>

#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"
#include "store/store.h"

/* The bytes that every importer charges to its budget, for writes in flight and short lines. */
enum { ARY_IMPORTER_BASE_BYTES = 4 * 1024 * 1024 };

struct ary_importer;

struct ary_importer_options {
	struct ary_store *store; /* borrowed; NULL: a dry run, which only checks the lines */
	/* Queues a write, like ary_store_submit. NULL: ary_store_submit is used. */
	void (*submit)(void *context, struct ary_write *write);
	void *submit_context;
	/* Whether the lines may change KEY and all keys that begin with it. If not, the importer
	 * fails with DENIED. NULL: every key is allowed. The result may change during the
	 * import. */
	bool (*allows)(void *context, struct ary_bytes key);
	/* Whether the caller may write all keys. If not, its lines restore no store-wide state:
	 * their seqs cause no seq jump, their Resets spare ARY_PLACEMENT_KEY, and they get UNPLACED
	 * like other writes. NULL means true. The result may change during the import. */
	bool (*allows_all)(void *context);
	void *allows_context;
	/* The importer charges its memory to this budget. Borrowed until the last write is done.
	 * NULL: no limit. */
	struct ary_budget *budget;
	/* The same memory also counts in *CALLER_BYTES, which all importers of one caller share, up
	 * to `caller_bytes_max`. Borrowed until the importer is closed. NULL: only `budget`
	 * counts. */
	_Atomic uint64_t *caller_bytes;
	uint64_t caller_bytes_max;
	uint64_t key_bytes_max;
	uint64_t value_bytes_max;
	enum ary_durability durability; /* for every write; see struct ary_write */
	struct ary_bytes by;		/* for every write, whatever the lines say; copied */
	uint64_t move;			/* for every write; see struct ary_write */
};

enum ary_importer_state {
	ARY_IMPORTER_TAKEN,  /* all bytes were consumed */
	ARY_IMPORTER_FULL,   /* backpressure: wait with ary_importer_await, then call again */
	ARY_IMPORTER_FAILED, /* see ary_importer_report; no write is in flight any more */
};

/* The statistics of an import so far. */
struct ary_importer_report {
	uint64_t lines;
	uint64_t sets; /* how many of `lines` are Sets */
	uint64_t removes;
	uint64_t skipped; /* lines that change nothing, such as blank ones */
	uint64_t swept;	  /* keys that were removed at a Mark, because of a Reset */
	bool is_partial;  /* a Mark said that its feed omits keys that the watcher may not read */
	bool is_of_shard; /* a line had the placement map of a sharded store */
	uint64_t applied; /* completed Sets and removals */
	uint64_t conditions; /* lines with an `if_seq` */
	/* those of `conditions` that changed nothing, because the key had another seq */
	uint64_t conflicts;
	uint64_t seq; /* the highest seq of the completed writes; 0: there was none */
	enum ary_durability durability; /* the durability that all writes got, if there was any */
	/* After FAILED: the reason, and the number of the line, counted from 1. INVALID, TOO_LARGE,
	 * CORRUPT, UNSUPPORTED: the line is invalid. DENIED: see `allows`. Other errors as in
	 * struct ary_write. */
	struct ary_error error;
	uint64_t line;
};

/* Creates an importer, and copies OPTIONS. Returns owned. BUSY if the budget is used up.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_open(const struct ary_importer_options *options,
						 struct ary_importer **out, struct ary_error *err);

/* Takes IMPORTER (NULL is fine). Writes in flight still complete, and the last one frees
 * IMPORTER. */
void ary_importer_close(struct ary_importer *importer);

/* Consumes bytes from the front of DATA. After FULL at least one byte is left in DATA, and the next
 * call must begin with that byte. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_push(struct ary_importer *importer,
							 struct ary_bytes *data);

/* Applies CHANGE as if it were a line. Do not mix this with ary_importer_push. FULL: CHANGE was not
 * consumed. If CHANGE is invalid, this returns TAKEN and the next call fails. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_push_change(struct ary_importer *importer,
								const struct ary_change *change);

/* Ends the input; the last line may lack its newline. TAKEN: all changes are applied. FULL: wait,
 * and call this again. Also returns FAILED if no Mark follows a Reset, or if parts of a value are
 * missing. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_finish(struct ary_importer *importer);

/* Call this after FULL. It calls WAKE once, as soon as IMPORTER can continue: on another thread, or
 * before this returns. IMPORTER must not be used until then. */
void ary_importer_await(struct ary_importer *importer, void (*wake)(void *context), void *context);

/* Call this after FULL. Blocks until IMPORTER can continue. */
void ary_importer_wait(struct ary_importer *importer);

void ary_importer_report(struct ary_importer *importer, struct ary_importer_report *out);

#endif
