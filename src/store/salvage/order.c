/* SPDX-License-Identifier: MIT */
#include "store/salvage/order.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

struct data_line {
	size_t segment; /* as an index into the inventory */
	uint64_t offset;
	uint64_t seq;
	/* The line before it in the longest increasing subsequence that ends with it: an index of
	 * `lines`, plus one. 0: there is none. */
	uint32_t previous;
	bool is_chosen;
	bool is_certain; /* it belongs to an undamaged merge */
};

/* What the lookahead has read of one segment. */
struct segment_scan {
	struct ary_lenient_scan scan; /* `scan.segment` is owned; NULL: not opened yet */
	uint64_t lines;		      /* how many intact lines it has found */
	uint64_t seq;		      /* the seq of the last of them */
	uint64_t end;		      /* the offset after that line */
	bool is_ordered_merge;	      /* the segment is a merge, and those lines are in order */
	bool is_foreign;	      /* the last line continues the header of another segment */
};

struct ary_salvage_lookahead {
	size_t segment; /* the segment being read, as an index into the inventory */
	struct segment_scan read;
	struct data_line lines[ARY_SALVAGE_ORDER_LINES];
	size_t count;
	size_t passed;	    /* how many of `lines` come before the one that is being checked */
	size_t next_chosen; /* no line before this one can still be copied */
	uint16_t tails[ARY_SALVAGE_ORDER_LINES]; /* scratch space of `choose` */
};

_Static_assert(ARY_SALVAGE_ORDER_LINES <= UINT16_MAX, "`tails` holds indexes of `lines`");

static bool has_data(const struct ary_record *record)
{
	return record->op == ARY_OP_PART || record->key.size > 0;
}

/* ---- Reading ahead ---- */

static void trust_segment(struct ary_salvage_lookahead *ahead)
{
	for (size_t i = ahead->count; i > 0 && ahead->lines[i - 1].segment == ahead->segment; i--)
		ahead->lines[i - 1].is_certain = true;
}

/* Notes LINE, the next intact line of the segment NUMBER. */
static void add_line(struct ary_salvage_lookahead *ahead, uint64_t number,
		     const struct ary_lenient_line *line)
{
	const struct ary_record *record = &line->record;
	struct segment_scan *read = &ahead->read;
	if (record->seq < read->seq || line->offset != read->end)
		read->is_ordered_merge = read->is_foreign = false;
	if (ary_record_is_header(record->op)) {
		read->is_foreign = record->log != number;
		read->is_ordered_merge = line->offset == 0 && !read->is_foreign &&
					 record->op != ARY_OP_LOG;
	}
	if (record->op == ARY_OP_SEAL && read->is_ordered_merge && record->lines == read->lines)
		trust_segment(ahead);
	read->lines++;
	read->seq = record->seq;
	read->end = line->offset + line->size;
	if (!has_data(record) || read->is_foreign)
		return;
	ahead->lines[ahead->count++] = (struct data_line){
		.segment = ahead->segment,
		.offset = line->offset,
		.seq = record->seq,
	};
}

static void close_segment(struct ary_salvage_lookahead *ahead)
{
	ary_lenient_scan_release(&ahead->read.scan);
	ary_segment_unref(ahead->read.scan.segment);
	ahead->read = (struct segment_scan){.lines = 0};
}

/* Reads the next intact line, or goes on to the next segment. */
static enum ary_status read_line(struct ary_salvage_order *order, struct ary_error *err)
{
	struct ary_salvage_lookahead *ahead = order->ahead;
	uint64_t number = order->inventory->segments[ahead->segment];
	struct ary_lenient_scan *scan = &ahead->read.scan;
	if (scan->segment == NULL) {
		scan->has_short_window = true;
		return ary_segment_open(order->dir, number, 0, &scan->segment, err);
	}
	struct ary_lenient_line line;
	bool found;
	enum ary_status status = ary_lenient_scan_next(scan, &found, &line, err);
	if (found) {
		add_line(ahead, number, &line);
	} else if (status == ARY_OK) {
		ahead->segment++;
		close_segment(ahead);
	}
	return status;
}

/* ---- Choosing lines ---- */

/* Patience sorting: marks a longest increasing subsequence of the lines whose seqs are above
 * SEQ. */
static void choose(struct ary_salvage_lookahead *ahead, uint64_t seq)
{
	struct data_line *lines = ahead->lines;
	/* tails[N] is the line with the lowest seq that ends a subsequence of N + 1 lines. */
	uint16_t *tails = ahead->tails;
	size_t length = 0;
	for (size_t i = 0; i < ahead->count; i++) {
		lines[i].is_chosen = false;
		if (lines[i].seq <= seq)
			continue;
		size_t low = 0;
		for (size_t high = length; low < high;) {
			size_t middle = low + (high - low) / 2;
			if (lines[tails[middle]].seq < lines[i].seq)
				low = middle + 1;
			else
				high = middle;
		}
		lines[i].previous = low > 0 ? tails[low - 1] + 1U : 0;
		tails[low] = (uint16_t)i;
		length += low == length;
	}
	for (size_t i = length > 0 ? tails[length - 1] + 1U : 0; i > 0; i = lines[i - 1].previous)
		lines[i - 1].is_chosen = true;
}

static bool is_at_end(const struct ary_salvage_order *order)
{
	return order->ahead->segment == order->inventory->segment_count;
}

/* Drops the lines that are passed, reads new ones, and chooses anew. */
static enum ary_status refill(struct ary_salvage_order *order, struct ary_error *err)
{
	struct ary_salvage_lookahead *ahead = order->ahead;
	enum ary_status status = ARY_OK;
	ahead->count -= ahead->passed;
	memmove(ahead->lines, ahead->lines + ahead->passed, ahead->count * sizeof(ahead->lines[0]));
	ahead->passed = 0;
	ahead->next_chosen = 0;
	while (status == ARY_OK && ahead->count < ARY_SALVAGE_ORDER_LINES && !is_at_end(order))
		status = read_line(order, err);
	choose(ahead, order->data_seq);
	return status;
}

static bool is_before(const struct data_line *line, size_t segment, uint64_t offset)
{
	return line->segment < segment || (line->segment == segment && line->offset < offset);
}

/* Passes the lines before OFFSET of SEGMENT, and makes sure that enough later lines are known. */
static enum ary_status advance(struct ary_salvage_order *order, size_t segment, uint64_t offset,
			       struct ary_error *err)
{
	if (order->ahead == NULL)
		order->ahead = ary_try_alloc_zeroed(sizeof(*order->ahead));
	struct ary_salvage_lookahead *ahead = order->ahead;
	if (ahead == NULL)
		return ary_fail(err, ARY_NO_MEMORY, "no memory to read ahead");
	/* Segments without gaps in their seqs need no second scan. */
	if (ahead->segment < segment) {
		close_segment(ahead);
		ahead->segment = segment;
	}
	for (;;) {
		while (ahead->passed < ahead->count &&
		       is_before(&ahead->lines[ahead->passed], segment, offset))
			ahead->passed++;
		if (ahead->count - ahead->passed >= ARY_SALVAGE_ORDER_LINES / 2 || is_at_end(order))
			return ARY_OK;
		enum ary_status status = refill(order, err);
		if (status != ARY_OK)
			return status;
	}
}

/* Whether the line with SEQ, which follows the passed lines, can be copied after the one with
 * LAST_SEQ without displacing a chosen line. */
static bool fits(struct ary_salvage_lookahead *ahead, uint64_t last_seq, uint64_t seq)
{
	const struct data_line *lines = ahead->lines;
	if (ahead->passed < ahead->count && lines[ahead->passed].seq == seq &&
	    lines[ahead->passed].is_certain)
		return true;
	for (; ahead->next_chosen < ahead->count; ahead->next_chosen++) {
		const struct data_line *line = &lines[ahead->next_chosen];
		if (ahead->next_chosen >= ahead->passed && line->is_chosen && line->seq > last_seq)
			return seq <= line->seq;
	}
	return true;
}

enum ary_status ary_salvage_order_check(struct ary_salvage_order *order, size_t segment,
					const struct ary_lenient_line *line, bool *fits_out,
					struct ary_error *err)
{
	const struct ary_record *record = &line->record;
	bool is_above = record->seq > order->data_seq;
	bool continues = is_above && ary_record_before(record) == order->seq;
	/* A replicated store's Mark or Seal repeats the seq before it. */
	bool repeats = !has_data(record) && record->seq == order->seq;
	*fits_out = continues || repeats || ary_record_is_header(record->op);
	if (is_above && !*fits_out) {
		enum ary_status status = advance(order, segment, line->offset, err);
		if (status != ARY_OK)
			return status;
		*fits_out = fits(order->ahead, order->data_seq, record->seq);
	}
	if (continues)
		order->seq = record->seq;
	if (*fits_out && has_data(record))
		order->seq = order->data_seq = record->seq;
	return ARY_OK;
}

void ary_salvage_order_release(struct ary_salvage_order *order)
{
	if (order->ahead != NULL)
		close_segment(order->ahead);
	free(order->ahead);
}
