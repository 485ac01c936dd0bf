/* SPDX-License-Identifier: MIT */
/* The command undo. It first spools all undo lines (the writes that restore the old state) to a
 * temporary file, and applies them only if they are complete. */
#include <inttypes.h>
#include <stdio.h>

#include "app/client/history_lines.h"
#include "app/client/local.h"
#include "app/command.h"
#include "app/commands/import.h"
#include "app/options/console.h"
#include "base/number.h"
#include "env/input.h"

struct undo {
	struct ary_temp_file lines;
	struct ary_error err; /* error in writing `lines` */
	uint64_t seq;	      /* the store's revision before the undo */
};

/* The lines of an undo have no seq, except the final Mark line, which begins like this. */
#define MARK_START "{\"seq\":"

static bool is_mark(struct ary_bytes line)
{
	return ary_bytes_start_with(line, ary_bytes_of(MARK_START));
}

static bool print_line(void *context, struct ary_bytes line)
{
	(void)context;
	if (!is_mark(line))
		ary_console_write(line);
	return ary_console_good();
}

static bool save_line(void *context, struct ary_bytes line)
{
	struct undo *undo = context;
	struct ary_bytes rest;

	if (is_mark(line) &&
	    !ary_parse_u64(ary_cut_digits(ary_bytes_skip(line, sizeof(MARK_START) - 1), &rest),
			   &undo->seq))
		undo->seq = 0;
	return ary_temp_file_append(&undo->lines, line, &undo->err) == ARY_OK;
}

/* Tells the user how to revert UNDO, but only if standard error is a terminal. */
static void print_revert_hint(const struct undo *undo)
{
	if (undo->seq == 0 || !ary_is_terminal(2))
		return;
	(void)fflush(stdout);
	(void)ary_complain(ARY_EXIT_OK, "to undo this, run the same command with --at %" PRIu64,
			   undo->seq);
}

static enum ary_exit apply_undo(const struct ary_config *config, struct ary_store *store,
				struct undo *undo)
{
	const struct ary_import_source lines = {.config = config, .lines = &undo->lines};
	struct ary_importer_report report;
	enum ary_exit code = ary_history_lines_read(config, store, true, save_line, undo);

	if (undo->err.status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", undo->err.text);
	if (code != ARY_EXIT_OK)
		return code;
	code = ary_import_lines(&lines, store, &report);
	if (code != ARY_EXIT_OK) {
		/* Some lines may have been applied. */
		print_revert_hint(undo);
		return code;
	}
	printf("sets %" PRIu64 "\n", report.sets);
	printf("removes %" PRIu64 "\n", report.removes);
	printf("conflicts %" PRIu64 "\n", report.conflicts);
	if (report.sets + report.removes > report.conflicts)
		print_revert_hint(undo);
	return ARY_EXIT_OK;
}

static enum ary_exit run(const struct ary_config *config, struct ary_store *store)
{
	struct undo undo = {.seq = 0};
	enum ary_exit code;

	if (config->dry_run)
		return ary_history_lines_read(config, store, true, print_line, NULL);
	if (ary_temp_file_open(&undo.lines, &undo.err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", undo.err.text);
	undo.err.status = ARY_OK;
	code = apply_undo(config, store, &undo);
	ary_temp_file_close(&undo.lines);
	return code;
}

enum ary_exit ary_cmd_undo(const struct ary_config *config)
{
	struct ary_store *store;
	enum ary_exit code;

	if (*config->at == '\0')
		return ary_complain(ARY_EXIT_USAGE, "undo needs --at, such as --at 2h");
	code = ary_local_open(config, config->dry_run ? ARY_LOCAL_READ : ARY_LOCAL_WRITE, &store);
	return code == ARY_EXIT_OK ? ary_local_close(store, run(config, store)) : code;
}
