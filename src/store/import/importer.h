/* SPDX-License-Identifier: MIT */
/* Takes changes as lines and carries them out, many at a time. Restores, followers and imports
 * stand on it. change/change.h says which lines there are.
 *
 * The lines come as bytes, cut anywhere. They are carried out in their order, each one by itself. A
 * line that is wrong ends the intake; the lines before it stay, and those behind it do not happen.
 * (Some may if another machine leads.) Taking all lines once more is harmless.
 *
 * A Reset says that the whole content below a prefix follows. At the next Mark, the intake removes
 * the keys below that prefix that nobody has written since the Reset. It does so in steps, so that
 * other clients go on meanwhile. Several Resets in a row add up; there may be some thousands.
 * Without a Reset, the lines are merged into what is there.
 *
 * If the lines begin with Resets, they make a copy: what was below those prefixes goes away, also
 * at later Resets. Any other Reset is refused if it would remove a key that the intake did not
 * write. So a restore of a backup with a Reset inside removes nothing that was never in the backup.
 *
 * Lines of a log or of a feed have numbers. A change is refused if its number is lower than that of
 * the change before it, unless a Mark, a Reset, or a line that changes nothing comes between them.
 * A Mark is refused if newer changes of the same store came before it. An empty line says that
 * another input begins, which may repeat what came before (seq_check.c).
 *
 * Logs can be taken in as well. A compaction may have dropped some parts of a value that was
 * replaced. Its Set then changes nothing, and a later line must set or remove the key. If the Set
 * has an `if_seq`, it counts as a conflict instead.
 *
 * Threads: one at a time for each intake. It never waits, except in ary_importer_wait.
 * Limits: an intake has up to 2048 writes and 2 MiB in progress, or one line that is longer. */
#ifndef ARY_STORE_IMPORT_IMPORTER_H
#define ARY_STORE_IMPORT_IMPORTER_H

#include <stdint.h>

#include "base/budget.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"
#include "store/store.h"

/* What an intake always takes of its budget: for its writes in progress, and for short lines. */
enum { ARY_IMPORTER_BASE_BYTES = 4 * 1024 * 1024 };

struct ary_importer;

struct ary_importer_options {
	struct ary_store *store; /* borrowed; NULL: the lines are only checked */
	/* Queues a write, as ary_store_submit does. NULL: that function itself. */
	void (*submit)(void *context, struct ary_write *write);
	void *submit_context;
	/* Whether the lines may change KEY, and everything that begins with it. Otherwise they end
	 * the intake with DENIED. NULL: they may change every key. The answer may change. */
	bool (*allows)(void *context, struct ary_bytes key);
	/* Whether the caller may write all keys. Otherwise its lines restore nothing that belongs
	 * to the whole store: their seqs cause no jump, their Resets leave ARY_PLACEMENT_KEY, and
	 * they get UNPLACED like other writes. NULL: it may. The answer may change. */
	bool (*allows_all)(void *context);
	void *allows_context;
	/* The memory of the intake counts here; borrowed until the last write is done. NULL: it has
	 * no limit. */
	struct ary_budget *budget;
	/* The same memory also counts in *CALLER_BYTES, which all intakes of one caller share, up
	 * to `caller_bytes_max`. Borrowed until the close. NULL: only `budget` counts. */
	_Atomic uint64_t *caller_bytes;
	uint64_t caller_bytes_max;
	uint64_t key_bytes_max;
	uint64_t value_bytes_max;
	enum ary_durability durability; /* as in struct ary_write */
	struct ary_bytes by;		/* the same, whatever the lines say; copied */
	uint64_t move;			/* the same */
};

enum ary_importer_state {
	ARY_IMPORTER_TAKEN,  /* all bytes were taken */
	ARY_IMPORTER_FULL,   /* writes are in progress. Wait with ary_importer_await, then go on */
	ARY_IMPORTER_FAILED, /* ary_importer_report says why. No write is in progress any more */
};

/* What was taken so far. */
struct ary_importer_report {
	uint64_t lines;
	uint64_t sets; /* of these lines */
	uint64_t removes;
	uint64_t skipped; /* lines that change nothing, such as blank ones */
	uint64_t swept;	  /* keys that were removed at a Mark, because of a Reset */
	bool is_partial;  /* a Mark said that its feed lacks keys that the reader could not see */
	bool is_of_shard; /* a line had the places of another store */
	uint64_t applied; /* Sets and removals that are done */
	uint64_t conditions; /* lines with an `if_seq` */
	uint64_t conflicts;  /* of these: they changed nothing, because the key did not have it */
	uint64_t seq;	     /* the highest seq of these writes; 0: there was none */
	enum ary_durability durability; /* that all of them got, if there was one */
	/* FAILED: why, and the number of the line, from 1 on. INVALID, TOO_LARGE, CORRUPT,
	 * UNSUPPORTED: the line is wrong. DENIED: see `allows`. Other errors as in struct
	 * ary_write. */
	struct ary_error error;
	uint64_t line;
};

/* Copies OPTIONS. Returns owned. BUSY: the budget is used up. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_importer_open(const struct ary_importer_options *options,
						 struct ary_importer **out, struct ary_error *err);

/* Takes IMPORTER (NULL is fine). Writes in progress still happen, and the last one frees it. */
void ary_importer_close(struct ary_importer *importer);

/* Takes bytes from the front of DATA. FULL: at least one byte is left in DATA, and the next call
 * must begin with it. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_push(struct ary_importer *importer,
							 struct ary_bytes *data);

/* Takes CHANGE as if it were a line. Use it instead of ary_importer_push, not beside it. FULL:
 * CHANGE was not taken. TAKEN: if CHANGE is wrong, the next call says so. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_push_change(struct ary_importer *importer,
								const struct ary_change *change);

/* Says that no more bytes follow; the last line may lack its newline. TAKEN: all changes are done.
 * FULL: wait and call this again. FAILED also if a Reset has no Mark behind it, or if parts of a
 * value are missing. */
ARY_MUST_CHECK enum ary_importer_state ary_importer_finish(struct ary_importer *importer);

/* Calls WAKE once, as soon as IMPORTER can go on after FULL: on another thread, or before this
 * returns. IMPORTER must not be used until then. */
void ary_importer_await(struct ary_importer *importer, void (*wake)(void *context), void *context);

/* As ary_importer_await, and waits for that. */
void ary_importer_wait(struct ary_importer *importer);

void ary_importer_report(struct ary_importer *importer, struct ary_importer_report *out);

#endif
