/* SPDX-License-Identifier: MIT */
/* Collects the losses while a damaged store is read, and finds the seqs between which each lies. A
 * region is a stretch of damaged or missing bytes between two intact lines.
 *
 * A region need not be a loss. Seqs rise, so if the lines around it have consecutive seqs, no
 * record was between them.
 *
 * A gap in the seqs of intact lines need not be a loss either: a merge drops lines, and a single
 * node skips seqs after a crash. So such gaps count only with proof that the segment has lost
 * lines: its Seal counts more lines, or a `durable` field or WATERMARK confirms more bytes.
 *
 * Threads: one for each struct. Memory: 250 bytes for each damaged line that is still partly
 * readable, and its key twice. */
#ifndef ARY_STORE_SALVAGE_LOSSES_H
#define ARY_STORE_SALVAGE_LOSSES_H

#include "base/hash.h"
#include "index/index.h"
#include "store/datadir/lenient_scan.h"
#include "store/salvage/salvage.h"

/* All zero at the start, except the first field, which the caller sets. */
struct ary_losses {
	struct ary_hash_secret secret;
	struct ary_buf entries; /* the losses, in log order */
	struct ary_buf keys;	/* the bytes of the keys of `entries` */
	/* The keys of the losses. An entry's `seq` is that of the key's last line that was copied
	 * after its first loss, or 0. NULL while no loss has a key. */
	struct ary_index *later;
	size_t first_open;    /* index of the first loss whose `seq_before` is still unknown */
	uint64_t segment;     /* the number of the segment being read */
	bool is_merged;	      /* the segment is merged, so its batches need not be complete */
	bool is_plain;	      /* the segment's first line says that it is not merged */
	size_t segment_first; /* index of the current segment's first loss in `entries` */
	uint64_t lines;	      /* intact lines of the segment so far */
	/* whole lines are proved to be missing before this offset; 0: no proof */
	uint64_t proof_offset;
	bool has_jump;	    /* the segment has a seq jump, which may hide lost lines */
	bool is_replicated; /* in a replicated store, lines without data repeat the previous seq */
	bool is_in_damage;  /* the last bytes read belong to no intact line */
	uint64_t seq;	    /* seq of the last intact line */
	uint64_t end;	    /* the offset after the last intact line */
	uint64_t batch;	    /* last seq of the batch that is still unfinished; 0: none */
	uint64_t batch_reported; /* the last batch that was recorded as incomplete */
	bool lacks_memory;	 /* a loss could not be recorded for lack of memory */
};

/* Begins the segment with number SEGMENT. */
void ary_losses_begin_segment(struct ary_losses *losses, uint64_t segment);

/* Records that the segments FIRST to LAST are missing before the next segment. */
void ary_losses_add_segments(struct ary_losses *losses, uint64_t first, uint64_t last);

/* Records damaged BYTES. An ary_lenient_scan_on_damage callback; CONTEXT is the struct
 * ary_losses. */
bool ary_losses_add_damage(void *context, uint64_t offset, struct ary_bytes bytes);

/* Notes LINE, the next intact line, which closes the damaged regions before it. */
void ary_losses_note_line(struct ary_losses *losses, const struct ary_lenient_line *line);

/* Ends the current segment. WATERMARK says that DURABLE_BYTES of the segment were synced, up to the
 * line with SEQ. DURABLE_BYTES is 0 if WATERMARK is about another segment. */
void ary_losses_end_segment(struct ary_losses *losses, uint64_t durable_bytes, uint64_t seq);

/* Records that the current segment ends at offset END without the Seal that it should have. */
void ary_losses_add_missing_seal(struct ary_losses *losses, uint64_t end);

/* Call this after all segments are read. The log is known to have reached at least SEQ. */
void ary_losses_finish(struct ary_losses *losses, uint64_t seq);

/* Adds LOSS, and copies its key. Call ary_losses_note_line for the current line first, so that the
 * damaged regions before that line are closed. */
void ary_losses_add(struct ary_losses *losses, const struct ary_loss *loss);

/* Adds LINE, which is intact but cannot belong at its position, and so was not copied. */
void ary_losses_add_misplaced(struct ary_losses *losses, const struct ary_lenient_line *line);

/* Notes that RECORD was copied to the new store. */
void ary_losses_note_copied(struct ary_losses *losses, const struct ary_record *record);

/* Calls LOST for each loss. STORE is the new store. Returns the number of losses. The kinds
 * ARY_LOSS_LINE and ARY_LOSS_BATCH are not counted, because they only add detail to the loss before
 * them. */
uint64_t ary_losses_report(const struct ary_losses *losses, struct ary_store *store,
			   ary_salvage_lost lost, void *context);

void ary_losses_release(struct ary_losses *losses);

#endif
