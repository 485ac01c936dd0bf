/* SPDX-License-Identifier: MIT */
#include "store/salvage/copy.h"

#include <inttypes.h>

#include "base/number.h"
#include "log/placement_map.h"
#include "store/commit/append.h"

/* ---- One line ---- */

/* Handles LINE, which changes the placement map of a shard. The latest map may be lost, so the new
 * store only remembers this one, as it does after a restore. Without any, the new store is still
 * marked as sharded, and so does not assume that it owns all keys. */
static enum ary_status note_map(struct ary_salvage_copy *copy, const struct ary_lenient_line *line,
				struct ary_error *err)
{
	struct ary_placement_map map = {.count = 0};
	enum ary_status status = ary_placement_map_read(line->record.value, &map, NULL);
	if (map.count > 0) {
		copy->output.map.size = 0;
		if (!ary_placement_map_write_unknown(&map, &copy->output.map))
			status = ARY_NO_MEMORY;
	}
	ary_placement_map_free(&map);
	return status == ARY_NO_MEMORY ? ary_fail(err, status, "no memory for the placement map")
				       : ARY_OK;
}

/* Copies LINE, a data line. A Set that lacks parts is left out, so its key keeps its previous
 * value. */
static enum ary_status copy_line(struct ary_salvage_copy *copy, const struct ary_lenient_line *line,
				 struct ary_error *err)
{
	const struct ary_record *record = &line->record;
	const struct ary_scan_line plain = {line->offset, line->line, record};
	/* A dummy: ary_validator_parts_check needs a validator only for its error text, which is
	 * discarded here. */
	const struct ary_validator validator = {.number = 0};
	size_t suspects = copy->parts.suspect_count;
	if (copy->inventory.is_sharded &&
	    ary_bytes_equal(record->key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		return note_map(copy, line, err);
	enum ary_status status =
		record->key.size > ARY_INDEX_KEY_BYTES_MAX
			? ARY_CORRUPT
			: ary_validator_parts_check(&copy->parts, &validator, &plain, NULL);
	if (status == ARY_CORRUPT) {
		ary_losses_add_misplaced(&copy->losses, line);
		return ARY_OK;
	}
	if (status != ARY_OK)
		return ary_fail(err, status, "no memory for the parts of values");
	if (copy->parts.suspect_count > suspects) {
		ary_losses_add(&copy->losses, &(struct ary_loss){
						      .kind = ARY_LOSS_VALUE,
						      .segment = copy->losses.segment,
						      .seq = record->seq,
						      .part = copy->parts.suspects[suspects].part,
						      .key = record->key,
					      });
		return ARY_OK;
	}
	ary_losses_note_copied(&copy->losses, record);
	return ary_salvage_output_add(&copy->output, line->line, record->seq, err);
}

/* Handles a Placement record with SEQ. Such a record says that a cluster is sharded from there on,
 * even if the format version of its segments does not say so yet. So this marks the new store as a
 * shard. */
static enum ary_status note_sharded(struct ary_salvage_copy *copy, uint64_t seq,
				    struct ary_error *err)
{
	if (copy->inventory.is_sharded)
		return ARY_OK;
	copy->inventory.is_sharded = true;
	return ary_salvage_output_drop_placement(&copy->output, seq, err);
}

static enum ary_status fail_unsupported(const struct ary_salvage_copy *copy,
					const struct ary_lenient_line *line, struct ary_error *err)
{
	return ary_fail(err, ARY_UNSUPPORTED,
			"%" PRIu64
			".log: a later version of aryavarth wrote the line at offset %" PRIu64
			"; salvage the store with that version",
			copy->losses.segment, line->offset);
}

/* FITS says whether LINE is in order. */
static enum ary_status visit_record(struct ary_salvage_copy *copy,
				    const struct ary_lenient_line *line, bool fits,
				    struct ary_error *err)
{
	const struct ary_record *record = &line->record;
	switch (record->op) {
	case ARY_OP_SET:
	case ARY_OP_RM:
	case ARY_OP_EXPIRE:
	case ARY_OP_PART:
		return fits ? copy_line(copy, line, err) : ARY_OK;
	case ARY_OP_LOG:
	case ARY_OP_BASE:
	case ARY_OP_MERGE:
		copy->seq_seen = ary_max_u64(copy->seq_seen, record->cleaned);
		return record->version > ARY_FORMAT_VERSION_MAX ? fail_unsupported(copy, line, err)
								: ARY_OK;
	case ARY_OP_SEAL:
		copy->seq_seen = ary_max_u64(copy->seq_seen, record->needs);
		copy->is_sealed = true;
		return ARY_OK;
	case ARY_OP_PLACEMENT:
		return note_sharded(copy, record->seq, err);
	/* The new store is not replicated, so it needs none of these records. */
	case ARY_OP_TERM:
	case ARY_OP_MEMBERS:
	case ARY_OP_DROP:
	case ARY_OP_JUMP:
	case ARY_OP_MARK:
		return ARY_OK;
	case ARY_OP_UNKNOWN:
		break;
	}
	return fail_unsupported(copy, line, err);
}

static enum ary_status visit_line(struct ary_salvage_copy *copy,
				  const struct ary_lenient_line *line, struct ary_error *err)
{
	const struct ary_record *record = &line->record;
	bool fits;
	enum ary_status status =
		ary_salvage_order_check(&copy->order, copy->position, line, &fits, err);
	if (status != ARY_OK)
		return status;
	if (fits)
		ary_losses_note_line(&copy->losses, line);
	else
		ary_losses_note_misplaced(&copy->losses, line);
	copy->lines++;
	copy->seq_seen = ary_max_u64(copy->seq_seen, record->seq);
	copy->output.latest_ms = ary_max_u64(copy->output.latest_ms, record->time_ms);
	/* A Mark that has only a time does not count for `last_ms`. It stores the latest time that
	 * the store has ever seen, not the time when it was written. */
	if (record->op != ARY_OP_MARK || record->clean || record->durability.size > 0)
		copy->output.last_ms = record->time_ms;
	return visit_record(copy, line, fits, err);
}

/* ---- All segments ---- */

static void report_progress(struct ary_salvage_copy *copy, uint64_t segment_bytes)
{
	const struct ary_salvage_options *options = copy->options;
	if (options->progress != NULL)
		options->progress(options->context, copy->done_bytes + segment_bytes,
				  copy->inventory.bytes);
}

/* Copies the segment with index `copy->position` in the inventory. IS_LAST says that it is the last
 * segment of the log, which need not have a Seal. */
static enum ary_status copy_segment(struct ary_salvage_copy *copy, bool is_last,
				    struct ary_error *err)
{
	enum { PROGRESS_LINES = 4096 };
	uint64_t number = copy->inventory.segments[copy->position];
	struct ary_lenient_scan scan = {
		.on_damage = ary_losses_add_damage,
		.context = &copy->losses,
	};
	enum ary_status status = ary_segment_open(copy->dir, number, 0, &scan.segment, err);
	if (status != ARY_OK)
		return status;
	uint64_t bytes = ary_segment_bytes(scan.segment);
	bool found = true;
	copy->is_sealed = false;
	ary_losses_begin_segment(&copy->losses, number);
	for (uint64_t lines = 1; status == ARY_OK && found; lines++) {
		struct ary_lenient_line line;
		status = ary_lenient_scan_next(&scan, &found, &line, err);
		if (status == ARY_OK && found)
			status = visit_line(copy, &line, err);
		if (lines % PROGRESS_LINES == 0)
			report_progress(copy, scan.at);
	}
	const struct ary_watermark *mark = &copy->watermark;
	ary_losses_end_segment(&copy->losses, mark->log == number ? mark->durable_bytes : 0,
			       mark->seq);
	if (status == ARY_OK && !copy->is_sealed && !is_last)
		ary_losses_add_missing_seal(&copy->losses, bytes);
	copy->done_bytes += bytes;
	ary_lenient_scan_release(&scan);
	ary_segment_unref(scan.segment);
	return status;
}

/* Records a loss if segment files are missing right before the segment with index `copy->position`
 * in the inventory. */
static void check_gap(struct ary_salvage_copy *copy)
{
	const struct ary_inventory *inventory = &copy->inventory;
	size_t i = copy->position;
	uint64_t wanted = i > 0 ? inventory->segments[i - 1] + 1 : 0;
	if (inventory->bases[i] > wanted && !(i == 0 && inventory->has_base))
		ary_losses_add_segments(&copy->losses, wanted, inventory->bases[i] - 1);
}

/* Records the losses that no single segment reveals, such as missing segments at the end of the
 * log. */
static void check_all(struct ary_salvage_copy *copy)
{
	const struct ary_inventory *inventory = &copy->inventory;
	const struct ary_watermark *mark = &copy->watermark;
	size_t count = inventory->segment_count;
	uint64_t next = count > 0 ? inventory->segments[count - 1] + 1 : 0;
	if (mark->durable_bytes > 0 && mark->log >= next)
		ary_losses_add_segments(&copy->losses, next, mark->log);
	copy->seq_seen = ary_max_u64(copy->seq_seen, mark->seq);
	ary_losses_finish(&copy->losses, copy->seq_seen);
	size_t last = ary_inventory_last_merge(inventory);
	if (last < count && ary_inventory_check_merges(inventory, last, NULL) != ARY_OK)
		ary_losses_add(&copy->losses, &(struct ary_loss){
						      .kind = ARY_LOSS_MIXED,
						      .segment = inventory->segments[last],
					      });
}

/* Finishes the new segments with a random seq jump, as after a restore. Clients may have seen seqs
 * that are lost, and the damaged store may be used again. The jump keeps the new store from reusing
 * the seqs of either. */
static enum ary_status finish(struct ary_salvage_copy *copy, struct ary_error *err)
{
	uint32_t more;
	enum ary_status status = ary_random(copy->options->env, &more, sizeof(more), err);
	if (status != ARY_OK)
		return status;
	return ary_salvage_output_finish(&copy->output, copy->seq_seen + ARY_SEQ_JUMP + more, err);
}

enum ary_status ary_salvage_copy_all(struct ary_salvage_copy *copy, struct ary_error *err)
{
	const struct ary_inventory *inventory = &copy->inventory;
	size_t count = inventory->segment_count;
	/* An empty last segment may have been created for a rotation that did not happen. The
	 * segment before it then needs no Seal. */
	size_t last = inventory->last_empty ? count - 1 : count;
	struct ary_hash_secret *secret = &copy->losses.secret;
	enum ary_status status =
		ary_random(copy->options->env, secret->bytes, sizeof(secret->bytes), err);
	copy->parts = (struct ary_validator_parts){.secret = *secret, .with_values = true};
	copy->order = (struct ary_salvage_order){.dir = copy->dir, .inventory = inventory};
	copy->output.version = inventory->is_sharded ? ARY_FORMAT_VERSION_SHARDED
						     : ARY_FORMAT_VERSION;
	if (status == ARY_OK)
		status = ary_salvage_output_begin(&copy->output, err);
	for (; status == ARY_OK && copy->position < count; copy->position++) {
		check_gap(copy);
		status = copy_segment(copy, copy->position + 1 >= last, err);
	}
	if (status != ARY_OK)
		return status;
	check_all(copy);
	if (copy->losses.lacks_memory)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the list of losses");
	return finish(copy, err);
}

void ary_salvage_copy_release(struct ary_salvage_copy *copy)
{
	ary_validator_parts_release(&copy->parts);
	ary_salvage_order_release(&copy->order);
	ary_losses_release(&copy->losses);
	ary_salvage_output_release(&copy->output);
	ary_inventory_release(&copy->inventory);
}
