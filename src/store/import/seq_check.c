/* SPDX-License-Identifier: MIT */
/* Refuses changes that come after newer ones of the same store, because an old value could
 * overwrite a newer one.
 *
 * The lines may come from several inputs, such as files. Inputs are separated by an empty line, or
 * by another line that changes nothing, such as the first line of a segment. Within an input, the
 * seqs of a store's Marks never decrease. The next input may begin at a lower seq, for example to
 * repeat changes, but it must not end at a lower one. */
#include <inttypes.h>

#include "base/number.h"
#include "store/import/importer_private.h"

static bool refuse(struct ary_importer *importer, uint64_t line)
{
	struct ary_error err;
	(void)ary_fail(
		&err, ARY_INVALID,
		"newer changes came before this line; keep the lines of a file in order, and give "
		"files in the order of their last Marks, as ls -v lists inc-1 to inc-10");
	ary_importer_fail(importer, line, err.status, &err);
	return false;
}

static bool check_change(struct ary_importer *importer, uint64_t seq, uint64_t number)
{
	struct ary_importer_seq_check *check = &importer->seq_check;
	uint64_t above = number - check->line;
	struct ary_error err;
	if (seq < check->seq) {
		(void)ary_fail(&err, ARY_INVALID,
			       "seq %" PRIu64 " comes after seq %" PRIu64 ", which is %" PRIu64
			       " line%s above; keep the lines in order, or an old value could "
			       "replace a newer one",
			       seq, check->seq, above, above == 1 ? "" : "s");
		ary_importer_fail(importer, number, err.status, &err);
		return false;
	}
	if (seq < check->mark)
		check->unmarked = number;
	check->seq = seq;
	check->line = number;
	check->mark = 0;
	return true;
}

static bool check_mark(struct ary_importer *importer, const struct ary_change *mark,
		       uint64_t number)
{
	struct ary_importer_seq_check *check = &importer->seq_check;
	struct ary_importer_source *source = check->sources;
	while (source < check->sources + ARY_IMPORTER_SOURCES_MAX && source->id != mark->store)
		source++;
	if (source == check->sources + ARY_IMPORTER_SOURCES_MAX) {
		source = &check->sources[check->next++ % ARY_IMPORTER_SOURCES_MAX];
		*source = (struct ary_importer_source){.id = mark->store};
	}
	if (mark->seq < source->seq)
		return refuse(importer, number);
	check->mark = source->seq = mark->seq;
	source->line = number;
	return true;
}

bool ary_importer_end_input(struct ary_importer *importer)
{
	struct ary_importer_seq_check *check = &importer->seq_check;
	if (check->unmarked > 0)
		return refuse(importer, check->unmarked);
	for (size_t i = 0; i < ARY_IMPORTER_SOURCES_MAX; i++) {
		struct ary_importer_source *source = &check->sources[i];
		if (source->seq > 0 && source->seq < source->reached)
			return refuse(importer, source->line);
		source->reached = ary_max_u64(source->reached, source->seq);
		source->seq = 0;
	}
	return true;
}

bool ary_importer_check_seq(struct ary_importer *importer, const struct ary_change *line)
{
	struct ary_importer_seq_check *check = &importer->seq_check;
	uint64_t number = importer->report.lines;
	/* Parts come right before their Set, and may have lower seqs than the lines before them. */
	if (line->op == ARY_CHANGE_PART)
		return true;
	/* A line without a seq, such as one written by hand, is not checked. */
	if (line->op == ARY_CHANGE_SET || line->op == ARY_CHANGE_RM)
		return line->seq == 0 || check_change(importer, line->seq, number);
	check->seq = check->mark = check->unmarked = 0;
	/* The data after a Reset is complete and replaces earlier data, so the check restarts. */
	if (line->op == ARY_CHANGE_RESET)
		*check = (struct ary_importer_seq_check){.seq = 0};
	if (line->op == ARY_CHANGE_MARK)
		return line->store == 0 || check_mark(importer, line, number);
	return ary_importer_end_input(importer);
}
