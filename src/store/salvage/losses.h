/* SPDX-License-Identifier: MIT */
/* Collects the losses while a damaged store is read, and finds the seqs between which each lies. A
 * region is a stretch of damaged or missing bytes between two intact lines. Misplaced lines do not
 * end a region, because their seqs say nothing about the lines that they have replaced.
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

/* What a salvage has found to be lost so far. All zero at the start, except `secret`, which the
 * caller sets. */
struct ary_losses {
	struct ary_hash_secret secret;
	struct ary_buf entries; /* the losses, in log order */
	struct ary_buf keys;	/* the bytes of the keys of `entries` */
	/* Has an entry for each key with a loss. The entry's `seq` is that of the key's latest line
	 * that was copied after the key's first loss; 0 if there is no such line. `later` is NULL
	 * until a loss has a key. */
	struct ary_index *later;
	/* index in `entries` of the first loss that still waits for the next intact line to give
	 * its `seq_before` */
	size_t first_open;
	uint64_t segment; /* the number of the segment being read */
	bool is_merged;	  /* a compaction made this segment, so its batches may be incomplete */
	/* the segment is known to be an ordinary one, not the output of a merge: its first line
	 * says so */
	bool is_plain;
	size_t segment_first; /* index in `entries` of the current segment's first loss */
	uint64_t lines;	      /* intact lines of the segment so far */
	/* the offset at which it became certain that the segment lacks whole lines; 0: there is no
	 * such proof */
	uint64_t proof_offset;
	bool has_jump; /* the seqs of the segment have a large gap: a seq jump, or lost records */
	/* the store was replicated, so its lines without data (such as Mark and Seal) repeat the
	 * previous seq */
	bool is_replicated;
	bool is_in_damage;	 /* the last bytes read belong to no intact line */
	uint64_t seq;		 /* seq of the last intact line that is in order */
	uint64_t end;		 /* the offset after the last intact line */
	uint64_t batch;		 /* last seq of the batch that is still unfinished; 0: none */
	uint64_t batch_reported; /* the last batch that was recorded as incomplete */
	bool lacks_memory;	 /* a loss could not be recorded for lack of memory */
};

/* Notes that the salvage begins to read the segment with the number SEGMENT. */
void ary_losses_begin_segment(struct ary_losses *losses, uint64_t segment);

/* Records that the segments FIRST to LAST are missing before the next segment. */
void ary_losses_add_segments(struct ary_losses *losses, uint64_t first, uint64_t last);

/* Records that BYTES, at OFFSET of the current segment, are damaged. This is an
 * ary_lenient_scan_on_damage callback, whose CONTEXT is the struct ary_losses. */
bool ary_losses_add_damage(void *context, uint64_t offset, struct ary_bytes bytes);

/* Records that LINE is the next intact line. Any damaged region before LINE ends here. A second
 * header, or that of another segment, counts as damage instead, because it has replaced lines. */
void ary_losses_note_line(struct ary_losses *losses, const struct ary_lenient_line *line);

/* Replaces ary_losses_note_line for a LINE that is out of order, and records it as a loss. */
void ary_losses_note_misplaced(struct ary_losses *losses, const struct ary_lenient_line *line);

/* Ends the current segment. DURABLE_BYTES and SEQ come from the file WATERMARK: that many bytes of
 * the segment were synced, up to the line with SEQ. DURABLE_BYTES is 0 if WATERMARK is about
 * another segment. */
void ary_losses_end_segment(struct ary_losses *losses, uint64_t durable_bytes, uint64_t seq);

/* Records that the current segment ends at offset END without the Seal that it should have. */
void ary_losses_add_missing_seal(struct ary_losses *losses, uint64_t end);

/* Call this after all segments are read. The log is known to have reached at least SEQ. */
void ary_losses_finish(struct ary_losses *losses, uint64_t seq);

/* Adds LOSS, and copies its key. Call ary_losses_note_line for the current line first, so that the
 * damaged regions before that line are closed. */
void ary_losses_add(struct ary_losses *losses, const struct ary_loss *loss);

/* Records the loss of LINE, which was not copied: it is intact and in order, but cannot belong at
 * this position in the log. Call ary_losses_note_line for it first. */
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
