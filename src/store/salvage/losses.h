/* SPDX-License-Identifier: MIT */
/* Collects what is lost while a damaged store is read, and finds out between which seqs it was.
 *
 * Bytes that are no intact lines need not be a loss: sequence numbers rise, so if the lines around
 * have neighbouring ones, there was nothing in between.
 *
 * A gap in the seqs of intact lines need not be a loss either: a merge drops lines, and a single
 * node skips seqs after a crash. So the gaps of its log count only with proof that the log has lost
 * lines: the Seal counts more lines, or a `durable` or WATERMARK confirms more bytes.
 *
 * Threads: one for each struct. Memory: 250 bytes for each damaged line that can still be read in
 * part, and its key twice. */
#ifndef ARY_STORE_SALVAGE_LOSSES_H
#define ARY_STORE_SALVAGE_LOSSES_H

#include "base/hash.h"
#include "index/index.h"
#include "store/datadir/lenient_scan.h"
#include "store/salvage/salvage.h"

/* All zero at the start, except the first field, which the caller sets. */
struct ary_losses {
	struct ary_hash_secret secret;
	struct ary_buf entries;	 /* the losses, oldest first */
	struct ary_buf keys;	 /* their keys */
	struct ary_index *later; /* the same keys; `seq` is that of the last line which was copied
				  * since the first loss, or 0. NULL while there are none */
	size_t first_open;	 /* the number of the first place whose `seq_before` is unknown */
	uint64_t segment;	 /* the log that is being read */
	bool is_merged;		 /* it is a merge, in which batches need not be complete */
	bool is_plain;		 /* its first line says that it is no merge */
	size_t segment_first;	 /* the number of its first entry */
	uint64_t lines;		 /* its intact lines so far */
	uint64_t proof_offset;	 /* whole lines of it are missing before this; 0: not proved */
	bool has_jump;		 /* its seqs jump, which may hide a gap */
	/* several machines have the store: lines without data repeat the seq before them */
	bool is_replicated;
	bool is_in_damage;	 /* the last bytes were no intact line */
	uint64_t seq;		 /* of the last intact line */
	uint64_t end;		 /* the offset after it */
	uint64_t batch;		 /* that this line leaves incomplete; 0: none */
	uint64_t batch_reported; /* the last one that was noted as incomplete */
	bool lacks_memory;	 /* something could not be noted */
};

/* Begins SEGMENT. */
void ary_losses_begin_segment(struct ary_losses *losses, uint64_t segment);

/* The logs FIRST to LAST are missing before the log that comes next. */
void ary_losses_add_segments(struct ary_losses *losses, uint64_t first, uint64_t last);

/* An ary_lenient_scan_on_damage; CONTEXT is the struct. */
bool ary_losses_add_damage(void *context, uint64_t offset, struct ary_bytes bytes);

/* Notes the next intact line. */
void ary_losses_note_line(struct ary_losses *losses, const struct ary_lenient_line *line);

/* The log is read. WATERMARK confirms DURABLE_BYTES of it, up to the line with SEQ; or 0 bytes. */
void ary_losses_end_segment(struct ary_losses *losses, uint64_t durable_bytes, uint64_t seq);

/* The log ends at END without the Seal that it should have. */
void ary_losses_add_missing_seal(struct ary_losses *losses, uint64_t end);

/* All logs are read. There were lines up to SEQ at least. */
void ary_losses_finish(struct ary_losses *losses, uint64_t seq);

/* Adds LOSS, whose key is copied. Not before the line after it is noted. */
void ary_losses_add(struct ary_losses *losses, const struct ary_loss *loss);

/* Adds LINE, which is intact but cannot belong there, and so was not copied. */
void ary_losses_add_misplaced(struct ary_losses *losses, const struct ary_lenient_line *line);

/* Notes that the new store has RECORD. */
void ary_losses_note_copied(struct ary_losses *losses, const struct ary_record *record);

/* Calls LOST for each loss. STORE is the new store. Returns how many there were, without those that
 * explain the one before. */
uint64_t ary_losses_report(const struct ary_losses *losses, struct ary_store *store,
			   ary_salvage_lost lost, void *context);

void ary_losses_release(struct ary_losses *losses);

#endif
