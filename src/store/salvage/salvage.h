/* SPDX-License-Identifier: MIT */
/* `aryavarth salvage`: copies what is intact in a damaged store to a new one, and says what is
 * lost. The damaged store is only read.
 *
 * The new store is on one machine, also if the damaged one belonged to a cluster. Records whose
 * fate was open there are kept, because one of them may have been acknowledged.
 *
 * All logs in use are read once, to their ends, whatever is damaged in them. A line is intact if
 * its checksum is right, also if only its newline is damaged or the one before it. The new store
 * gets every intact Set, Part, Rm and Expire, byte for byte, with two exceptions:
 * - A Set is left out if a part of its value is missing. Its key then has the value that it had
 *   before.
 * - A line is left out if its seq does not fit to those around it, because the disk has written it
 *   to a wrong place or it comes from another store.
 *
 * So a start finds the newest intact value of each key as in any other store, and the values keep
 * their seqs. Sets may still have the `batch` of a batch of which other lines are lost. If the
 * intact lines around a damaged place have neighbouring seqs, nothing was between them. Whole lines
 * that are gone leave no damaged bytes; losses.h says how they are found.
 *
 * Threads: one for each call, and those of the new store while that is read back.
 * Memory: 16 MiB, and then that of a server with the same keys. */
#ifndef ARY_STORE_SALVAGE_SALVAGE_H
#define ARY_STORE_SALVAGE_SALVAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"
#include "store/store.h"

enum ary_loss_kind {
	/* `size` bytes of log `segment` from `offset` on are no intact lines. 0: lines are missing
	 * there, although all bytes around are intact. */
	ARY_LOSS_BYTES,
	ARY_LOSS_SEGMENTS, /* the logs `segment` to `segment_last` are missing */
	/* What can still be read of a damaged line, which may be wrong. It follows its BYTES. */
	ARY_LOSS_LINE,
	ARY_LOSS_BATCH, /* some lines of the batch that ends with `seq` may be missing */
	ARY_LOSS_VALUE, /* the large value that `seq` gave to `key` lacks its part `part` */
	/* `size` bytes of log `segment` from `offset` on are intact lines that cannot belong there,
	 * and were not copied. */
	ARY_LOSS_MISPLACED,
	/* Log `segment` and the others are not of one moment, so removed keys may be back. */
	ARY_LOSS_MIXED,
};

enum { ARY_LOSS_COMMAND_BYTES = 16 };

struct ary_loss {
	enum ary_loss_kind kind;
	uint64_t segment;
	uint64_t segment_last;
	bool is_unsure; /* LOGS: perhaps the next log replaced them, and nothing is lost */
	bool is_gap;	/* BYTES: whole lines are missing before `offset`, and `size` is 0 */
	uint64_t offset;
	uint64_t size;
	uint64_t seq_after; /* BYTES, LOGS: the seqs around the missing lines; 0: there is none */
	uint64_t seq_before;
	uint64_t seq; /* LINE: 0 if it cannot be read */
	uint64_t part;
	char command[ARY_LOSS_COMMAND_BYTES]; /* LINE: its `cmd`; empty if it cannot be read */
	struct ary_bytes key;		      /* LINE: empty if it cannot be read */
	uint64_t seq_now; /* of the value that `key` has in the new store; 0: it has none */
	bool has_later;	  /* a later line wrote `key`, so the loss does it no harm */
};

/* Called for each loss, in the order of the logs. LOSS borrows until it returns. */
typedef void (*ary_salvage_lost)(void *context, const struct ary_loss *loss);

struct ary_salvage_options {
	struct ary_env *env;
	const char *path;      /* the damaged store's directory */
	const char *new_path;  /* must be empty or missing; its parent must exist */
	uint64_t rotate_bytes; /* the new store begins another log at this size */
	ary_salvage_lost lost;
	ary_store_progress progress; /* may be NULL */
	void *context;		     /* for both functions */
};

struct ary_salvage_report {
	uint64_t lines;	 /* that are intact */
	uint64_t keys;	 /* of the new store; expired ones do not count */
	uint64_t losses; /* calls of `lost`, without those for LINE and BATCH */
	bool is_begun;	 /* set in any case: there may be files in the new directory */
};

/* Salvages the store. OK: the new store is complete and was read back.
 * NOT_FOUND: there is no store. LOCKED: a process has it open.
 * EXISTS: there is something in the new directory; nothing was changed there.
 * UNSUPPORTED: a later version wrote the store.
 * IO, NO_SPACE, NO_MEMORY: if the new directory has files then, they are refused as damaged. */
ARY_MUST_CHECK enum ary_status ary_salvage_store(const struct ary_salvage_options *options,
						 struct ary_salvage_report *out,
						 struct ary_error *err);

#endif
