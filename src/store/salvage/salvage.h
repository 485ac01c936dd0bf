/* SPDX-License-Identifier: MIT */
/* store/salvage has the offline tools for damaged stores: `aryavarth verify` (verify.h), which is
 * like fsck without repairs, and `aryavarth salvage`. A salvage copies the intact records of a
 * damaged store to a new store, and reports what is lost. Both tools only read the damaged store.
 *
 * The new store is not replicated, even if the damaged one belonged to a cluster. Uncommitted Raft
 * entries are kept, because one of them may have been acknowledged.
 *
 * All segments in use are read to their ends, whatever is damaged in them. A line is intact if its
 * checksum matches, even if its newline or the one before it is damaged. The new store gets every
 * intact Set, Part, Rm and Expire, byte for byte, with two exceptions:
 * - A Set is left out if a part of its value is missing. Its key then keeps its previous value.
 * - A line is left out if its seq does not fit between those around it. It is then a misdirected
 *   write of the disk, or comes from another store (order.h).
 *
 * So log replay finds the newest intact value of each key, as in any other store, and the values
 * keep their seqs. A Set may still have the `batch` field of a batch whose other lines are lost. If
 * the intact lines around a damaged region have consecutive seqs, no record was between them. Lines
 * that are missing entirely leave no damaged bytes; losses.h says how they are found.
 *
 * Threads: one for each call, and those of the new store while that is read back.
 * Memory: 16 MiB and the longest line, and then that of a server with the same keys. */
#ifndef ARY_STORE_SALVAGE_SALVAGE_H
#define ARY_STORE_SALVAGE_SALVAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "env/env.h"
#include "store/store.h"

enum ary_loss_kind {
	/* `size` bytes of `segment` from `offset` on belong to no intact line. If `size` is 0,
	 * lines are missing there, although all bytes around are intact. */
	ARY_LOSS_BYTES,
	ARY_LOSS_SEGMENTS, /* the segments `segment` to `segment_last` are missing */
	/* The loss has what is still readable of a damaged line, which may be wrong. It is reported
	 * after the ARY_LOSS_BYTES whose range contains the line. */
	ARY_LOSS_LINE,
	ARY_LOSS_BATCH, /* some lines of the batch that ends with `seq` may be missing */
	/* the large value of `key`, written by the Set with `seq`, lacks its part number `part` */
	ARY_LOSS_VALUE,
	/* `size` bytes of `segment` from `offset` on are intact lines that cannot belong there, and
	 * were not copied. */
	ARY_LOSS_MISPLACED,
	/* `segment` and the other segments are from different points in time, so deleted keys may
	 * be back. */
	ARY_LOSS_MIXED,
};

enum { ARY_LOSS_COMMAND_BYTES = 16 };

struct ary_loss {
	enum ary_loss_kind kind;
	uint64_t segment;
	uint64_t segment_last;
	/* for ARY_LOSS_SEGMENTS: maybe no loss, as the next segment may be a merge of the missing
	 * ones */
	bool is_unsure;
	bool is_gap; /* ARY_LOSS_BYTES: whole lines are missing before `offset`; `size` is 0 */
	uint64_t offset;
	uint64_t size;
	/* For ARY_LOSS_BYTES and ARY_LOSS_SEGMENTS: the lost records have seqs between `seq_after`
	 * and `seq_before`, both exclusive. A bound is 0 if there is no intact line on that
	 * side. */
	uint64_t seq_after;
	uint64_t seq_before;
	uint64_t seq; /* the lost record's seq; for ARY_LOSS_LINE, 0 if the seq is unreadable */
	uint64_t part;
	char command[ARY_LOSS_COMMAND_BYTES]; /* for LINE: its `cmd` field; empty if unreadable */
	/* the lost record's key; for ARY_LOSS_LINE, empty if it cannot be read */
	struct ary_bytes key;
	uint64_t seq_now; /* seq of the value that `key` has in the new store; 0: it has none */
	bool has_later;	  /* a later line wrote `key`, so this loss does not affect its value */
};

/* Called for each loss, in log order. LOSS is borrowed during the call. */
typedef void (*ary_salvage_lost)(void *context, const struct ary_loss *loss);

struct ary_salvage_options {
	struct ary_env *env;
	const char *path;      /* the damaged store's directory */
	const char *new_path;  /* must be empty or missing; its parent must exist */
	uint64_t rotate_bytes; /* the new store begins another segment at this size */
	ary_salvage_lost lost;
	ary_store_progress progress; /* may be NULL */
	void *context;		     /* passed to `lost` and `progress` */
};

struct ary_salvage_report {
	uint64_t lines; /* number of intact lines */
	uint64_t keys;	/* number of keys in the new store, without expired ones */
	/* How many losses were passed to the callback `lost`, not counting the kinds ARY_LOSS_LINE
	 * and ARY_LOSS_BATCH. */
	uint64_t losses;
	bool is_begun; /* there may be files in the new directory; valid also after a failure */
};

/* Salvages the store. Returns OK if the new store is complete and was read back.
 * NOT_FOUND if there is no store. LOCKED if a process has it open.
 * EXISTS if the new directory is not empty; nothing was changed there.
 * UNSUPPORTED if a later version wrote the store.
 * After IO, NO_SPACE or NO_MEMORY, files may be left in the new directory. An attempt to open them
 * as a store fails, because they count as damaged. */
ARY_MUST_CHECK enum ary_status ary_salvage_store(const struct ary_salvage_options *options,
						 struct ary_salvage_report *out,
						 struct ary_error *err);

#endif
