/* SPDX-License-Identifier: MIT */
/* Refuses changes that come after newer ones of the same store, because an old value could replace
 * a newer one.
 *
 * The lines may be those of several inputs, such as files. An empty line comes between them, or
 * another one that changes nothing, such as the first line of a log. Inside an input, no Mark of a
 * store is lower than the one before it. The next input may begin lower, for example with the same
 * changes once more, but it must not end lower. */
#include <inttypes.h>

#include "base/number.h"
#include "store/import/importer_private.h"

static bool refuse(struct ary_intake *intake, uint64_t line)
{
	struct ary_error err;
	(void)ary_fail(
		&err, ARY_INVALID,
		"newer changes came before this line; keep the lines of a file in order, and give "
		"files in the order of their last Marks, as ls -v lists inc-1 to inc-10");
	ary_intake_fail(intake, line, err.status, &err);
	return false;
}

static bool take_change(struct ary_intake *intake, uint64_t seq, uint64_t number)
{
	struct ary_intake_order *order = &intake->order;
	uint64_t above = number - order->line;
	struct ary_error err;
	if (seq < order->seq) {
		(void)ary_fail(&err, ARY_INVALID,
			       "seq %" PRIu64 " comes after seq %" PRIu64 ", which is %" PRIu64
			       " line%s above; keep the lines in order, or an old value could "
			       "replace a newer one",
			       seq, order->seq, above, above == 1 ? "" : "s");
		ary_intake_fail(intake, number, err.status, &err);
		return false;
	}
	if (seq < order->mark)
		order->unmarked = number;
	order->seq = seq;
	order->line = number;
	order->mark = 0;
	return true;
}

static bool take_mark(struct ary_intake *intake, const struct ary_change *mark, uint64_t number)
{
	struct ary_intake_order *order = &intake->order;
	struct ary_intake_store *store = order->stores;
	while (store < order->stores + ARY_INTAKE_STORES && store->id != mark->store)
		store++;
	if (store == order->stores + ARY_INTAKE_STORES) {
		store = &order->stores[order->next++ % ARY_INTAKE_STORES];
		*store = (struct ary_intake_store){.id = mark->store};
	}
	if (mark->seq < store->seq)
		return refuse(intake, number);
	order->mark = store->seq = mark->seq;
	store->line = number;
	return true;
}

bool ary_intake_order_end(struct ary_intake *intake)
{
	struct ary_intake_order *order = &intake->order;
	if (order->unmarked > 0)
		return refuse(intake, order->unmarked);
	for (size_t i = 0; i < ARY_INTAKE_STORES; i++) {
		struct ary_intake_store *store = &order->stores[i];
		if (store->seq > 0 && store->seq < store->reached)
			return refuse(intake, store->line);
		store->reached = ary_max_u64(store->reached, store->seq);
		store->seq = 0;
	}
	return true;
}

bool ary_intake_order_take(struct ary_intake *intake, const struct ary_change *line)
{
	struct ary_intake_order *order = &intake->order;
	uint64_t number = intake->report.lines;
	/* Parts come right before their Set, and may be older than the lines before them. */
	if (line->op == ARY_CHANGE_PART)
		return true;
	/* What people write has no seq. */
	if (line->op == ARY_CHANGE_SET || line->op == ARY_CHANGE_RM)
		return line->seq == 0 || take_change(intake, line->seq, number);
	order->seq = order->mark = order->unmarked = 0;
	/* What follows a Reset is complete, and replaces what came before. */
	if (line->op == ARY_CHANGE_RESET)
		*order = (struct ary_intake_order){.seq = 0};
	if (line->op == ARY_CHANGE_MARK)
		return line->store == 0 || take_mark(intake, line, number);
	return ary_intake_order_end(intake);
}
