/* SPDX-License-Identifier: MIT */
#include "app/history/line_diff.h"

#include "base/alloc.h"

enum {
	CONTEXT_LINES = 3,
	/* A comparison of two lines costs one step, and one more for each STEP_BYTES. */
	STEPS_MAX = 20 * 1000 * 1000,
	STEP_BYTES = 64,
};

struct side {
	struct ary_bytes text;
	int count;	  /* of lines */
	uint32_t *starts; /* the offset of each line, and then the size of the text */
	bool *is_changed; /* for each line, and then false */
	/* The lines from `first` up to but without `end` have all differences. */
	int first;
	int end;
};

struct diff {
	struct side old;
	struct side new;
	uint64_t steps;
	/* Row D has D + 1 cells: how many old lines a path of D edits gets past, on each of its
	 * diagonals. A diagonal K has the points where the old line minus the new line is K. */
	int *reach;
};

/* A number of a line in each text, from 0. */
struct point {
	int old;
	int new;
};

static bool split(struct ary_bytes text, struct side *out)
{
	size_t count = 0;

	for (size_t i = 0; i < text.size; i++)
		count += i == 0 || text.data[i - 1] == '\n';
	*out = (struct side){.text = text,
			     .starts = ary_try_alloc((count + 1) * sizeof(*out->starts)),
			     .is_changed = ary_try_alloc_zeroed((count + 1) * sizeof(bool))};
	if (out->starts == NULL || out->is_changed == NULL)
		return false;
	for (size_t i = 0; i < text.size; i++)
		if (i == 0 || text.data[i - 1] == '\n')
			out->starts[out->count++] = (uint32_t)i;
	out->starts[out->count] = (uint32_t)text.size;
	out->end = out->count;
	return true;
}

/* The result includes the line's newline, if it has one. */
static struct ary_bytes line_at(const struct side *side, int i)
{
	return (struct ary_bytes){side->text.data + side->starts[i],
				  side->starts[i + 1] - side->starts[i]};
}

static bool are_equal(struct diff *diff, int old, int new)
{
	const struct ary_bytes line = line_at(&diff->old, old);

	diff->steps += 1 + line.size / STEP_BYTES;
	return ary_bytes_equal(line, line_at(&diff->new, new));
}

static void skip_common_ends(struct diff *diff)
{
	struct side *old = &diff->old, *new = &diff->new;

	while (old->first < old->end && new->first < new->end &&
	       are_equal(diff, old->first, new->first)) {
		old->first++;
		new->first++;
	}
	while (old->first < old->end && new->first < new->end &&
	       are_equal(diff, old->end - 1, new->end - 1)) {
		old->end--;
		new->end--;
	}
}

static int *reach_at(const struct diff *diff, int edits, int diagonal)
{
	return &diff->reach[edits * (edits + 1) / 2 + (diagonal + edits) / 2];
}

/* Whether the last of EDITS on the best path to DIAGONAL adds a line. Else it deletes one. */
static bool is_addition(const struct diff *diff, int edits, int diagonal)
{
	return diagonal == -edits ||
	       (diagonal != edits && *reach_at(diff, edits - 1, diagonal - 1) <
					     *reach_at(diff, edits - 1, diagonal + 1));
}

/* Fills the cell of EDITS and DIAGONAL. Returns whether its path has reached the end. */
static bool extend(struct diff *diff, int edits, int diagonal)
{
	int old = diff->old.first;

	if (edits > 0)
		old = is_addition(diff, edits, diagonal)
			      ? *reach_at(diff, edits - 1, diagonal + 1)
			      : *reach_at(diff, edits - 1, diagonal - 1) + 1;
	while (old < diff->old.end &&
	       old - diagonal < diff->new.end &&are_equal(diff, old, old - diagonal))
		old++;
	*reach_at(diff, edits, diagonal) = old;
	return old >= diff->old.end && old - diagonal >= diff->new.end;
}

/* Returns the least number of edits, or -1 at a limit. */
static int search(struct diff *diff, int edits_max)
{
	for (int edits = 0; edits <= edits_max; edits++) {
		for (int diagonal = -edits; diagonal <= edits; diagonal += 2) {
			if (extend(diff, edits, diagonal))
				return edits;
			if (diff->steps > STEPS_MAX)
				return -1;
		}
	}
	return -1;
}

static void mark_path(struct diff *diff, int edits)
{
	for (int diagonal = diff->old.end - diff->new.end; edits > 0; edits--) {
		const bool adds = is_addition(diff, edits, diagonal);

		diagonal += adds ? 1 : -1;
		const int old = *reach_at(diff, edits - 1, diagonal);
		if (adds)
			diff->new.is_changed[old - diagonal] = true;
		else
			diff->old.is_changed[old] = true;
	}
}

static void mark_all(struct side *side)
{
	for (int i = side->first; i < side->end; i++)
		side->is_changed[i] = true;
}

static bool mark_changes(struct diff *diff)
{
	skip_common_ends(diff);
	const int lines = diff->old.end - diff->old.first + diff->new.end - diff->new.first;
	const int edits_max = lines < ARY_LINE_DIFF_EDITS_MAX ? lines : ARY_LINE_DIFF_EDITS_MAX;
	const size_t rows = (size_t)edits_max + 1;

	diff->reach = ary_try_alloc(rows * (rows + 1) / 2 * sizeof(*diff->reach));
	if (diff->reach == NULL)
		return false;
	const int edits = search(diff, edits_max);
	if (edits >= 0) {
		mark_path(diff, edits);
	} else {
		mark_all(&diff->old);
		mark_all(&diff->new);
	}
	return true;
}

/* ---- The unified format ---- */

/* Returns how many unchanged lines begin at AT. */
static int count_unchanged(const struct diff *diff, struct point at)
{
	int count = 0;

	while (at.old + count < diff->old.count && !diff->old.is_changed[at.old + count] &&
	       !diff->new.is_changed[at.new + count])
		count++;
	return count;
}

static struct point advance(struct point at, int lines)
{
	return (struct point){at.old + lines, at.new + lines};
}

static bool is_end(const struct diff *diff, struct point at)
{
	return at.old == diff->old.count && at.new == diff->new.count;
}

static int context_of(int unchanged)
{
	return unchanged < CONTEXT_LINES ? unchanged : CONTEXT_LINES;
}

/* Returns the point after the last change of the hunk whose first change is at AT. */
static struct point find_last_change(const struct diff *diff, struct point at)
{
	for (;;) {
		while (diff->old.is_changed[at.old])
			at.old++;
		while (diff->new.is_changed[at.new])
			at.new ++;
		const int unchanged = count_unchanged(diff, at);
		if (unchanged > 2 * CONTEXT_LINES || is_end(diff, advance(at, unchanged)))
			return at;
		at = advance(at, unchanged);
	}
}

static bool append_range(char sign, int first, int end, struct ary_buf *out)
{
	if (end - first == 1)
		return ary_buf_printf(out, " %c%d", sign, end);
	return ary_buf_printf(out, " %c%d,%d", sign, first + (end > first), end - first);
}

static bool append_line(const char *sign, struct ary_bytes line, const char *if_open,
			struct ary_buf *out)
{
	return line.size == 0 ||
	       (ary_buf_append(out, ary_bytes_of(sign)) && ary_buf_append(out, line) &&
		(line.data[line.size - 1] == '\n' || ary_buf_append(out, ary_bytes_of(if_open))));
}

static bool append_hunk(const struct diff *diff, struct point at, struct point end,
			struct ary_buf *out)
{
	static const char if_open[] = "\n\\ No newline at end of value\n";
	bool fits = ary_buf_printf(out, "@@") && append_range('-', at.old, end.old, out) &&
		    append_range('+', at.new, end.new, out) && ary_buf_printf(out, " @@\n");

	while (fits && (at.old < end.old || at.new < end.new)) {
		if (diff->old.is_changed[at.old]) {
			fits = append_line("-", line_at(&diff->old, at.old++), if_open, out);
		} else if (diff->new.is_changed[at.new]) {
			fits = append_line("+", line_at(&diff->new, at.new ++), if_open, out);
		} else {
			fits = append_line(" ", line_at(&diff->old, at.old), if_open, out);
			at = advance(at, 1);
		}
	}
	return fits;
}

static bool append_hunks(const struct diff *diff, struct ary_buf *out)
{
	for (struct point at = {0, 0};;) {
		const int unchanged = count_unchanged(diff, at);
		const struct point first = advance(at, unchanged);

		if (is_end(diff, first))
			return true;
		at = find_last_change(diff, first);
		if (!append_hunk(diff, advance(first, -context_of(unchanged)),
				 advance(at, context_of(count_unchanged(diff, at))), out))
			return false;
	}
}

static bool has_newline(struct ary_bytes text)
{
	return text.size > 0 && memchr(text.data, '\n', text.size) != NULL;
}

bool ary_line_diff_append(struct ary_bytes old, struct ary_bytes new, struct ary_buf *out)
{
	struct diff diff = {.reach = NULL};

	if (ary_bytes_equal(old, new))
		return true;
	if (!has_newline(old) && !has_newline(new))
		return append_line("-", old, "\n", out) && append_line("+", new, "\n", out);
	const bool fits = split(old, &diff.old) && split(new, &diff.new) && mark_changes(&diff) &&
			  append_hunks(&diff, out);

	free(diff.reach);
	free(diff.old.starts);
	free(diff.old.is_changed);
	free(diff.new.starts);
	free(diff.new.is_changed);
	return fits;
}
