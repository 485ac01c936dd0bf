/* SPDX-License-Identifier: MIT */
#include "store/salvage/losses.h"

#include <string.h>

#include "base/base64.h"
#include "base/number.h"
#include "log/json_string.h"
#include "store/commit/append.h"

struct entry {
	struct ary_loss loss;
	size_t key_offset; /* where the loss's key begins in `keys` of struct ary_losses */
	/* The damaged region has only newlines so far. They may be preallocated space. */
	bool is_blank;
	bool lacks_seal; /* the segment ends in this region, without its Seal */
	/* The damaged region cannot have held a record with data, so it is not reported as a
	 * loss. */
	bool is_harmless;
	/* Only a gap in the seqs suggests this loss. It is not reported, unless something else
	 * proves that lines are missing. */
	bool is_unproved;
};

static struct entry *entries_of(const struct ary_losses *losses)
{
	return (void *)losses->entries.data;
}

static size_t count_of(const struct ary_losses *losses)
{
	return losses->entries.size / sizeof(struct entry);
}

/* Starts tracking whether a later line writes KEY, the key of a lost line. If one does, the loss
 * does not affect KEY's value. Returns false if out of memory. */
static bool track_key(struct ary_losses *losses, struct ary_bytes key)
{
	const struct ary_entry entry = {.seq = 0};
	struct ary_entry old;
	bool had;
	if (key.size == 0 || key.size > ARY_INDEX_KEY_BYTES_MAX)
		return true;
	if (losses->later == NULL)
		losses->later = ary_index_create(&losses->secret);
	return ary_index_get(losses->later, key, &old) ||
	       ary_index_put(losses->later, key, &entry, &had, &old) == ARY_OK;
}

static struct entry *add(struct ary_losses *losses, const struct ary_loss *loss)
{
	struct entry entry = {.loss = *loss, .key_offset = losses->keys.size};
	entry.loss.key.data = NULL;
	if (!track_key(losses, loss->key) || !ary_buf_append(&losses->keys, loss->key) ||
	    !ary_buf_append(&losses->entries,
			    (struct ary_bytes){(const uint8_t *)&entry, sizeof(entry)})) {
		losses->lacks_memory = true;
		return NULL;
	}
	return &entries_of(losses)[count_of(losses) - 1];
}

void ary_losses_add(struct ary_losses *losses, const struct ary_loss *loss)
{
	(void)add(losses, loss);
	losses->first_open = count_of(losses);
}

/* Returns the last loss, if it is a run of misplaced lines that ends at OFFSET; otherwise NULL. */
static struct ary_loss *run_before(const struct ary_losses *losses, uint64_t offset)
{
	size_t count = count_of(losses);
	struct ary_loss *last = count > 0 ? &entries_of(losses)[count - 1].loss : NULL;
	if (last != NULL && last->kind == ARY_LOSS_MISPLACED && last->segment == losses->segment &&
	    last->offset + last->size == offset)
		return last;
	return NULL;
}

void ary_losses_add_misplaced(struct ary_losses *losses, const struct ary_lenient_line *line)
{
	struct ary_loss *run = run_before(losses, line->offset);
	bool has_open_region = losses->first_open < count_of(losses);
	if (run != NULL) {
		run->size += line->size;
		return;
	}
	(void)add(losses, &(struct ary_loss){
				  .kind = ARY_LOSS_MISPLACED,
				  .segment = losses->segment,
				  .offset = line->offset,
				  .size = line->size,
			  });
	if (!has_open_region)
		losses->first_open = count_of(losses);
}

void ary_losses_note_copied(struct ary_losses *losses, const struct ary_record *record)
{
	const struct ary_entry entry = {.seq = record->seq};
	struct ary_entry old;
	bool had;
	if (losses->later == NULL || record->key.size == 0 ||
	    !ary_index_get(losses->later, record->key, &old))
		return;
	if (ary_index_put(losses->later, record->key, &entry, &had, &old) != ARY_OK)
		losses->lacks_memory = true;
}

void ary_losses_begin_segment(struct ary_losses *losses, uint64_t segment)
{
	losses->segment = segment;
	losses->is_merged = false;
	losses->is_plain = false;
	losses->segment_first = count_of(losses);
	losses->lines = 0;
	losses->proof_offset = 0;
	losses->has_jump = false;
	losses->is_in_damage = false;
}

void ary_losses_add_segments(struct ary_losses *losses, uint64_t first, uint64_t last)
{
	(void)add(losses, &(struct ary_loss){
				  .kind = ARY_LOSS_SEGMENTS,
				  .segment = first,
				  .segment_last = last,
				  .seq_after = losses->seq,
			  });
}

/* ---- What can still be read of a damaged line ---- */

/* The highest value of --max-key-bytes. */
enum { KEY_BYTES_MAX = 4096 };

/* Returns the text in BYTES between NAME and the next quote; empty if there is none. */
static struct ary_bytes text_after(struct ary_bytes bytes, const char *name)
{
	const uint8_t *at = memmem(bytes.data, bytes.size, name, strlen(name));
	if (at == NULL)
		return (struct ary_bytes){NULL, 0};
	at += strlen(name);
	const uint8_t *end = bytes.data + bytes.size;
	size_t size = 0;
	while (at + size < end && at[size] != '"')
		size += at[size] == '\\' ? 2 : 1;
	if (at + size >= end)
		return (struct ary_bytes){NULL, 0};
	return (struct ary_bytes){at, size};
}

/* Looks for a key field in BYTES, a damaged line, and decodes the key to OUT. OUT stays empty if no
 * key is found. Returns false if out of memory. */
static bool read_key(struct ary_bytes bytes, struct ary_buf *out)
{
	struct ary_bytes text = text_after(bytes, ",\"key\":\"");
	struct ary_bytes base64 = text_after(bytes, ",\"key_b64\":\"");
	if (text.size == 0)
		return base64.size == 0 || ary_base64_decode(base64, out) != ARY_NO_MEMORY;
	if (!ary_buf_reserve(out, text.size))
		return false;
	if (!ary_json_string_unescape(text, out->data, &out->size))
		out->size = 0;
	return true;
}

static uint64_t read_seq(struct ary_bytes bytes)
{
	static const char name[] = "{\"seq\":";
	uint64_t seq = 0;
	if (!ary_bytes_start_with(bytes, ary_bytes_of(name)))
		return 0;
	bytes = ary_bytes_skip(bytes, strlen(name));
	return ary_parse_u64(ary_cut_digits(bytes, &bytes), &seq) ? seq : 0;
}

/* Records the seq, command and key that can still be read from BYTES, a damaged line. */
static void add_line(struct ary_losses *losses, uint64_t offset, struct ary_bytes bytes)
{
	struct ary_buf key = {0};
	struct ary_bytes command = text_after(bytes, ",\"cmd\":\"");
	struct ary_loss loss = {
		.kind = ARY_LOSS_LINE,
		.segment = losses->segment,
		.offset = offset,
		.size = bytes.size,
		.seq = read_seq(bytes),
	};
	if (command.size > 0 && command.size < sizeof(loss.command) && ary_bytes_printable(command))
		memcpy(loss.command, command.data, command.size);
	if (!read_key(bytes, &key))
		losses->lacks_memory = true;
	/* Such a key comes from another line, whose rest has replaced that of this one. */
	if (key.size > KEY_BYTES_MAX || strcmp(loss.command, "Part") == 0)
		key.size = 0;
	loss.key = ary_buf_view(&key);
	if (loss.command[0] != '\0' || loss.key.size > 0)
		(void)add(losses, &loss);
	ary_buf_release(&key);
}

/* ---- Damaged regions ---- */

/* Called when the current segment's first line is damaged. The segment may then be a merged one
 * that replaced the missing segments before it. So marks the loss of those segments as unsure. */
static void doubt_missing_segments(struct ary_losses *losses)
{
	for (size_t i = losses->first_open; i < count_of(losses); i++)
		entries_of(losses)[i].loss.is_unsure = true;
}

/* Returns the damaged region that is still growing, or begins one at OFFSET. NULL if out of
 * memory. */
static struct entry *region_at(struct ary_losses *losses, uint64_t offset)
{
	struct entry *region;
	if (losses->is_in_damage) {
		region = &entries_of(losses)[count_of(losses) - 1];
		while (region->loss.kind != ARY_LOSS_BYTES)
			region--;
		return region;
	}
	if (offset == 0)
		doubt_missing_segments(losses);
	region = add(losses, &(struct ary_loss){
				     .kind = ARY_LOSS_BYTES,
				     .segment = losses->segment,
				     .offset = offset,
				     .seq_after = losses->seq,
			     });
	if (region == NULL)
		return NULL;
	losses->is_in_damage = true;
	region->is_blank = true;
	return region;
}

void ary_losses_add_missing_seal(struct ary_losses *losses, uint64_t end)
{
	struct entry *region = region_at(losses, end);
	if (region != NULL)
		region->lacks_seal = true;
}

bool ary_losses_add_damage(void *context, uint64_t offset, struct ary_bytes bytes)
{
	struct ary_losses *losses = context;
	/* A misplaced block ends with the start of a line, which is not lost. */
	bool is_misplaced = run_before(losses, offset) != NULL;
	struct entry *region = region_at(losses, offset);
	if (region == NULL)
		return false;
	region->loss.size = offset + bytes.size - region->loss.offset;
	if (bytes.data[0] != '\n') {
		region->is_blank = false;
		if (!is_misplaced)
			add_line(losses, offset, bytes);
	}
	return !losses->lacks_memory;
}

/* Returns how many control records may be missing in the damaged REGION, from 0 to 2: a segment's
 * first line, and its Seal. */
static uint64_t control_lines_at(const struct entry *region)
{
	if (region->loss.kind != ARY_LOSS_BYTES)
		return 0;
	return (uint64_t)(region->loss.offset == 0) + region->lacks_seal;
}

/* Whether the damaged REGION certainly contained no data. BEFORE is the seq of the first intact
 * line after REGION. CONTROL_LINES is how many of the missing seqs may belong to control
 * records. */
static bool is_harmless(const struct entry *region, uint64_t before, uint64_t control_lines)
{
	uint64_t after = region->loss.seq_after;
	if (before <= after)
		return region->loss.kind == ARY_LOSS_BYTES && region->is_blank;
	return before - after <= control_lines + 1;
}

/* Closes the open damaged regions, by setting their `seq_before` to BEFORE: the seq of the next
 * intact line, or 0 if unknown. Returns whether data may be lost in any of them. */
static bool close_regions(struct ary_losses *losses, uint64_t before)
{
	struct entry *entries = entries_of(losses);
	size_t count = count_of(losses);
	uint64_t control_lines = 0;
	bool is_loss = false;
	for (size_t i = losses->first_open; i < count && !losses->is_replicated; i++)
		control_lines += control_lines_at(&entries[i]);
	for (size_t i = losses->first_open; i < count; i++) {
		if (entries[i].loss.kind != ARY_LOSS_BYTES &&
		    entries[i].loss.kind != ARY_LOSS_SEGMENTS)
			continue;
		entries[i].loss.seq_before = before;
		entries[i].is_harmless = is_harmless(&entries[i], before, control_lines);
		is_loss = is_loss || !entries[i].is_harmless;
	}
	losses->first_open = count;
	losses->is_in_damage = false;
	return is_loss;
}

/* Records a loss: the batch that ends with SEQ may lack lines. Does nothing if that batch was just
 * recorded. */
static void add_batch(struct ary_losses *losses, uint64_t seq)
{
	if (losses->batch_reported == seq)
		return;
	losses->batch_reported = seq;
	ary_losses_add(losses, &(struct ary_loss){
				       .kind = ARY_LOSS_BATCH,
				       .segment = losses->segment,
				       .seq = seq,
			       });
}

/* ---- Whole lines that are missing ---- */

/* Whether a whole line is missing from a segment. DURABLE_BYTES were synced, but only BYTES are
 * there. A difference too small for a line, such as a lost newline, does not count. */
static bool lacks_line(uint64_t bytes, uint64_t durable_bytes)
{
	return durable_bytes > bytes + ARY_RECORD_TRAILER_BYTES;
}

static void note_proof(struct ary_losses *losses, const struct ary_lenient_line *line)
{
	const struct ary_record *record = &line->record;
	bool lacks_bytes = losses->is_plain && record->has_durable &&
			   lacks_line(line->offset, record->durable_bytes);
	bool lacks_lines = record->op == ARY_OP_SEAL && record->lines > losses->lines;
	if (losses->proof_offset == 0 && (lacks_bytes || lacks_lines))
		losses->proof_offset = line->offset;
}

/* Records a loss if whole lines may be missing right before LINE, although no byte is damaged
 * there. The missing lines have seqs below BEFORE. Returns true if the recorded loss is only a
 * suspicion, which other evidence must confirm. */
static bool note_gap(struct ary_losses *losses, const struct ary_lenient_line *line,
		     uint64_t before)
{
	bool has_gap = losses->is_plain && before > losses->seq + 1;
	bool is_certain = line->offset == 0 || losses->is_replicated || losses->batch != 0;
	if (ary_record_is_header(line->record.op) || losses->is_in_damage ||
	    (!has_gap && line->offset > 0))
		return false;
	if (!is_certain && before - losses->seq >= ARY_SEQ_JUMP_MIN) {
		losses->has_jump = true;
		return false;
	}
	struct entry *region = region_at(losses, line->offset);
	if (region != NULL)
		region->loss.is_gap = true;
	return !is_certain;
}

void ary_losses_end_segment(struct ary_losses *losses, uint64_t durable_bytes, uint64_t seq)
{
	bool is_explained = false;
	if (losses->proof_offset == 0 && losses->is_plain && seq <= losses->seq &&
	    lacks_line(losses->end, durable_bytes))
		losses->proof_offset = losses->end;
	if (losses->proof_offset == 0)
		return;
	for (size_t i = losses->segment_first; i < count_of(losses); i++) {
		struct entry *entry = &entries_of(losses)[i];
		entry->is_unproved = false;
		is_explained = is_explained || entry->loss.kind == ARY_LOSS_BYTES;
	}
	if (!is_explained && (losses->is_merged || losses->has_jump))
		ary_losses_add(losses, &(struct ary_loss){
					       .kind = ARY_LOSS_BYTES,
					       .segment = losses->segment,
					       .is_gap = true,
					       .offset = losses->proof_offset,
					       .seq_after = losses->seq,
					       .seq_before = losses->seq,
				       });
}

/* ---- Intact lines ---- */

void ary_losses_note_misplaced(struct ary_losses *losses, const struct ary_lenient_line *line)
{
	struct entry *region = line->offset == 0 ? region_at(losses, 0) : NULL;
	if (region != NULL)
		region->loss.is_gap = true;
	ary_losses_add_misplaced(losses, line);
	losses->lines++;
	losses->end = line->offset + line->size;
}

void ary_losses_note_line(struct ary_losses *losses, const struct ary_lenient_line *line)
{
	const struct ary_record *record = &line->record;
	/* `is_replicated` stays set for the rest of the log, because a replicated store never has
	 * unreplicated segments after replicated ones. */
	losses->is_replicated = losses->is_replicated || record->term > 0 ||
				record->has_committed ||
				ary_record_version_is_replicated(record->version);
	if (ary_record_is_header(record->op) &&
	    (record->log != losses->segment || losses->lines > 0)) {
		(void)ary_losses_add_damage(losses, line->offset, line->line);
		return;
	}
	bool repeats_seq = losses->is_replicated && ary_record_is_local(record->op);
	size_t first = count_of(losses);
	uint64_t before = ary_record_before(record) + 1 + repeats_seq;
	bool is_unproved = note_gap(losses, line, before);
	bool is_loss = close_regions(losses, before);
	note_proof(losses, line);
	if (losses->lines++ == 0)
		losses->is_plain = record->op == ARY_OP_LOG;
	if (record->op == ARY_OP_BASE || record->op == ARY_OP_MERGE)
		losses->is_merged = true;
	uint64_t batch = losses->is_merged ? 0 : record->batch;
	if (losses->batch != 0 && losses->batch != batch)
		add_batch(losses, losses->batch);
	if (is_loss && batch != 0)
		add_batch(losses, batch);
	for (size_t i = first; i < count_of(losses); i++)
		entries_of(losses)[i].is_unproved = is_unproved;
	losses->batch = batch > record->seq ? batch : 0;
	losses->seq = record->seq;
	losses->end = line->offset + line->size;
}

void ary_losses_finish(struct ary_losses *losses, uint64_t seq)
{
	bool is_short = seq > losses->seq;
	if (is_short && losses->first_open == count_of(losses))
		(void)region_at(losses, losses->end);
	(void)close_regions(losses, is_short ? seq + 1 : 0);
	if (losses->batch != 0)
		add_batch(losses, losses->batch);
}

/* ---- Reporting ---- */

static void look_up(const struct ary_losses *losses, struct ary_store *store, struct ary_loss *loss)
{
	struct ary_entry later;
	if (losses->later == NULL || !ary_index_get(losses->later, loss->key, &later))
		return;
	loss->seq_now = ary_store_seq_of(store, loss->key);
	loss->has_later = loss->seq > 0 && later.seq > loss->seq;
}

uint64_t ary_losses_report(const struct ary_losses *losses, struct ary_store *store,
			   ary_salvage_lost lost, void *context)
{
	uint64_t reported = 0;
	/* the current loss is not reported: it is harmless, or only suspected */
	bool is_left_out = false;
	for (size_t i = 0; i < count_of(losses); i++) {
		const struct entry *entry = &entries_of(losses)[i];
		struct ary_loss loss = entry->loss;
		if (loss.kind != ARY_LOSS_LINE)
			is_left_out = entry->is_harmless || entry->is_unproved;
		loss.key.data = losses->keys.data + entry->key_offset;
		look_up(losses, store, &loss);
		/* Missing parts of a value that was overwritten later are not a loss, because a
		 * compaction may have dropped them. */
		if (is_left_out || (loss.kind == ARY_LOSS_VALUE && loss.has_later))
			continue;
		lost(context, &loss);
		reported += loss.kind != ARY_LOSS_LINE && loss.kind != ARY_LOSS_BATCH;
	}
	return reported;
}

void ary_losses_release(struct ary_losses *losses)
{
	ary_index_destroy(losses->later);
	ary_buf_release(&losses->entries);
	ary_buf_release(&losses->keys);
}
