/* SPDX-License-Identifier: MIT */
#include "app/import/sync_plan.h"

#include <inttypes.h>

#include "app/import/import.h"
#include "app/import/stored_keys.h"
#include "app/options/console.h"
#include "app/shards/fan_out.h"

enum { ARRAY_BYTES_MAX = 4 * 1024 * 1024 };

/* ---- Planning ---- */

enum ary_status ary_sync_plan_open(struct ary_sync_plan *out, struct ary_error *err)
{
	*out = (struct ary_sync_plan){.count = 0};
	enum ary_status status = ary_temp_file_open(&out->lines, err);

	if (status != ARY_OK)
		return status;
	status = ary_temp_file_open(&out->removes, err);
	if (status != ARY_OK)
		ary_temp_file_close(&out->lines);
	return status;
}

/* Adds CHANGE, a Set or an Rm, to the transaction. False: out of memory. */
static bool add_to_array(struct ary_sync_plan *plan, const struct ary_change *change)
{
	struct ary_change whole = *change;

	plan->is_too_large = plan->is_too_large || plan->count > ARY_BATCH_WRITES_MAX ||
			     plan->array.size + change->large.size > ARRAY_BYTES_MAX;
	if (plan->is_too_large)
		return true;
	if (change->large.count > 0) {
		whole.large = (struct ary_record_large){.count = 0};
		whole.value = ary_buf_view(&plan->parts);
	}
	if (plan->count > 1)
		plan->array.data[plan->array.size - 1] = ',';
	if ((plan->count == 1 && !ary_buf_append(&plan->array, ary_bytes_of("["))) ||
	    !ary_change_encode(&whole, &plan->array))
		return false;
	plan->array.data[plan->array.size - 1] = ']';
	plan->is_too_large = plan->array.size > ARRAY_BYTES_MAX;
	return true;
}

enum ary_status ary_sync_plan_add(struct ary_sync_plan *plan, const struct ary_change *change,
				  struct ary_error *err)
{
	struct ary_temp_file *file = change->op == ARY_CHANGE_RM ? &plan->removes : &plan->lines;
	bool fits;

	plan->line.size = 0;
	fits = ary_change_encode(change, &plan->line);
	if (change->op != ARY_CHANGE_PART) {
		plan->count++;
		fits = fits && add_to_array(plan, change);
		plan->parts.size = 0;
		if (change->op == ARY_CHANGE_SET)
			plan->kept_bytes = plan->lines.size + plan->line.size;
	} else if (!plan->is_too_large && plan->parts.size < ARRAY_BYTES_MAX) {
		fits = fits && ary_buf_append(&plan->parts, change->value);
	}
	return fits ? ary_temp_file_append(file, ary_buf_view(&plan->line), err)
		    : ary_fail(err, ARY_NO_MEMORY, "no memory for a value");
}

enum ary_status ary_sync_plan_drop_parts(struct ary_sync_plan *plan, struct ary_error *err)
{
	plan->parts.size = 0;
	return plan->lines.size > plan->kept_bytes
		       ? ary_temp_file_truncate(&plan->lines, plan->kept_bytes, err)
		       : ARY_OK;
}

static void release_buffers(struct ary_sync_plan *plan)
{
	ary_buf_release(&plan->line);
	ary_buf_release(&plan->parts);
	ary_buf_release(&plan->array);
}

void ary_sync_plan_close(struct ary_sync_plan *plan)
{
	ary_temp_file_close(&plan->lines);
	ary_temp_file_close(&plan->removes);
	release_buffers(plan);
}

/* ---- Applying ---- */

/* Applies the lines in FILE, and adds the keys that have changed meanwhile to *CONFLICTS. */
static enum ary_exit send_file(struct ary_temp_file *file, const struct ary_config *config,
			       bool fans_out, uint64_t *conflicts)
{
	const struct ary_import_source lines = {.config = config, .lines = file};
	struct ary_importer_report report = {.lines = 0};

	if (file->size == 0)
		return ARY_EXIT_OK;
	enum ary_exit code = fans_out ? ary_import_shards(&lines, &report)
				      : ary_import_lines(&lines, ary_inner_server_store(), &report);
	*conflicts += report.conflicts;
	return code;
}

/* REASON says why the plan is not one transaction. The deletes come last, so that a refused value
 * does not cost the key that it was to replace. */
static enum ary_exit send_lines(struct ary_sync_plan *plan, const struct ary_config *config,
				bool spans_shards, const char *reason)
{
	const bool fans_out = ary_fan_out_is_needed(config, ary_bytes_of(config->import_prefix));
	uint64_t conflicts = 0;

	if (spans_shards && !fans_out)
		return ary_complain(ARY_EXIT_STORE,
				    "the prefix spans shards; use a token with the "
				    "permission stats, which finds them; nothing was applied");
	release_buffers(plan);
	ary_warn("this sync is not atomic, because %s; each key is written by itself", reason);
	enum ary_exit code = send_file(&plan->lines, config, fans_out, &conflicts);
	if (code != ARY_EXIT_OK)
		return ary_complain(
			code,
			"nothing was deleted; an import without --sync names the entry that fails");
	code = send_file(&plan->removes, config, fans_out, &conflicts);
	if (code != ARY_EXIT_OK || conflicts == 0)
		return code;
	return ary_complain(ARY_EXIT_MISS,
			    "keys that changed during the sync, and were left alone: %" PRIu64
			    "; the other changes were applied; run the command again",
			    conflicts);
}

/* Says why the transaction has failed with ERR. */
static enum ary_exit report_failure(const struct ary_connection *remote, struct ary_error *err)
{
	const bool is_conflict = ary_connection_got(remote, ARY_PROBLEM_PRECONDITION_FAILED);
	struct ary_buf storage = {.size = 0};
	struct ary_bytes key;

	if (ary_stored_keys_read_name(&remote->transfer.reply, &storage, &key))
		ary_console_name(is_conflict ? "aryavarth: this key changed during the sync"
					     : "aryavarth: this key was refused",
				 key);
	ary_buf_release(&storage);
	if (is_conflict)
		return ary_complain(ARY_EXIT_MISS, "nothing was applied; run the command again");
	(void)ary_transfer_note_foreign(&remote->transfer, err);
	return ary_complain(ARY_EXIT_STORE, "%s; %s", err->text,
			    err->status == ARY_UNCERTAIN
				    ? "all changes were applied or none; run the command again"
				    : "nothing was applied");
}

enum ary_exit ary_sync_plan_apply(struct ary_sync_plan *plan, struct ary_connection *remote,
				  bool spans_shards)
{
	static const char too_large[] = "its changes do not fit into one transaction";
	const struct ary_config *config = remote->server.config;
	struct ary_transfer_request request = {.method = ARY_POST,
					       .body = ary_buf_view(&plan->array),
					       .type = ary_bytes_of("application/json")};
	struct ary_error err;

	if (plan->count == 0)
		return ARY_EXIT_OK;
	if (plan->is_too_large)
		return send_lines(plan, config, spans_shards, too_large);
	ary_connection_collect(remote, &request);
	if (ary_connection_request(remote, "/changes", &request, &err) == ARY_OK)
		return ary_bytes_start_with(ary_buf_view(&remote->page), ary_bytes_of("{\"seqs\":"))
			       ? ARY_EXIT_OK
			       : ary_connection_report_foreign(remote);
	if (ary_connection_got(remote, ARY_PROBLEM_BATCH_TOO_LARGE))
		return send_lines(plan, config, spans_shards, too_large);
	if (ary_connection_got(remote, ARY_PROBLEM_CROSS_SHARD))
		return send_lines(plan, config, true, "its changes span shards");
	return report_failure(remote, &err);
}
