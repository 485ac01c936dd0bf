/* SPDX-License-Identifier: MIT */
/* Charges an importer's memory to the server's budget and to its caller's share. */
#include <inttypes.h>

#include "base/memory/charge.h"
#include "base/memory/memory.h"
#include "base/number.h"
#include "store/import/importer_private.h"

uint64_t ary_importer_first_base_bytes(void)
{
	return ary_memory_fit(ARY_MEMORY_IMPORT_START, ARY_IMPORTER_BASE_BYTES);
}

uint64_t ary_importer_base_bytes_max(void)
{
	return ary_memory_fit(ARY_MEMORY_IMPORT, ARY_IMPORTER_BASE_BYTES);
}

enum ary_status ary_importer_charge(struct ary_importer *importer, uint64_t bytes,
				    struct ary_error *err)
{
	const struct ary_importer_options *options = &importer->options;
	if (options->budget == NULL)
		return ARY_OK;
	if (!ary_budget_take(options->budget, bytes)) {
		struct ary_charge more = {.budget = options->budget,
					  .other_bytes = importer->charged_bytes};
		/* Only a long line may overdraw, because the body timeout ends it. */
		if (importer->line_bytes == 0)
			return ary_fail(err, ARY_BUSY, "too many bytes are being received or sent");
		if (ary_charge_raise(&more, bytes, err) != ARY_OK)
			return ARY_BUSY;
	}
	importer->charged_bytes += bytes;
	if (options->caller_bytes == NULL ||
	    atomic_fetch_add(options->caller_bytes, bytes) + bytes <= options->caller_bytes_max)
		return ARY_OK;
	ary_importer_refund(importer, bytes);
	return ary_fail(err, ARY_BUSY,
			"the imports of one token for a prefix may hold %" PRIu64 " bytes",
			options->caller_bytes_max);
}

void ary_importer_refund(struct ary_importer *importer, uint64_t bytes)
{
	if (importer->options.budget == NULL)
		return;
	ary_budget_give(importer->options.budget, bytes);
	if (importer->options.caller_bytes != NULL)
		atomic_fetch_sub(importer->options.caller_bytes, bytes);
	importer->charged_bytes -= bytes;
}

enum ary_status ary_importer_raise_base(struct ary_importer *importer, uint64_t bytes,
					struct ary_error *err)
{
	uint64_t more = ary_less_u64(ary_min_u64(bytes, ary_importer_base_bytes_max()),
				     importer->base_bytes);
	enum ary_status status = more > 0 ? ary_importer_charge(importer, more, err) : ARY_OK;
	if (status == ARY_OK)
		importer->base_bytes += more;
	return status;
}

void ary_importer_widen(struct ary_importer *importer)
{
	const struct ary_importer_options *options = &importer->options;
	uint64_t more = ary_less_u64(ary_importer_base_bytes_max(), importer->base_bytes);
	struct ary_error err;
	if (more == 0 || options->keeps_window || importer->line_bytes > 0)
		return;
	if (options->budget != NULL &&
	    !ary_budget_fits(options->budget, more + ary_budget_max(options->budget) / 2))
		return;
	if (options->caller_bytes != NULL &&
	    atomic_load(options->caller_bytes) + more > options->caller_bytes_max / 2)
		return;
	enum ary_status ignored = ary_importer_raise_base(importer, UINT64_MAX, &err);
	(void)ignored;
}

void ary_importer_borrow(struct ary_importer *importer)
{
	struct ary_budget *budget = importer->options.loan_budget;

	if (budget != NULL && importer->loan_bytes == 0 &&
	    ary_budget_fits(budget, ARY_IMPORTER_BASE_BYTES + ary_budget_max(budget) / 2) &&
	    ary_budget_take(budget, ARY_IMPORTER_BASE_BYTES))
		importer->loan_bytes = ARY_IMPORTER_BASE_BYTES;
}
