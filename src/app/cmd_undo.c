/* SPDX-License-Identifier: MIT */
/* The command undo. It first gets all lines that lead back, and applies them only if they are
 * complete. */
#include <inttypes.h>
#include <stdio.h>

#include "app/command.h"
#include "app/console.h"
#include "app/import.h"
#include "app/local.h"
#include "app/past_lines.h"

struct undo {
	struct ary_scratch lines;
	struct ary_error err; /* why the lines could not be kept */
};

static bool print_line(void *context, struct ary_bytes line)
{
	(void)context;
	/* The Mark is the only one with a number. */
	if (!ary_bytes_start_with(line, ary_bytes_of("{\"seq\":")))
		ary_console_write(line);
	return ary_console_good();
}

static bool keep_line(void *context, struct ary_bytes line)
{
	struct undo *undo = context;

	return ary_scratch_add(&undo->lines, line, &undo->err) == ARY_OK;
}

static enum ary_exit go_back(const struct ary_config *config, struct ary_store *store,
			     struct undo *undo)
{
	struct ary_intake_report report;
	enum ary_exit code = ary_past_lines(config, store, true, keep_line, undo);

	if (undo->err.status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", undo->err.text);
	if (code == ARY_EXIT_OK)
		code = ary_import_lines(config, store, &undo->lines, &report);
	if (code != ARY_EXIT_OK)
		return code;
	printf("sets %" PRIu64 "\n", report.sets);
	printf("removes %" PRIu64 "\n", report.removes);
	printf("conflicts %" PRIu64 "\n", report.conflicts);
	return ARY_EXIT_OK;
}

static enum ary_exit run(const struct ary_config *config, struct ary_store *store)
{
	struct undo undo;
	enum ary_exit code;

	if (config->dry_run)
		return ary_past_lines(config, store, true, print_line, NULL);
	if (ary_scratch_open(&undo.lines, &undo.err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", undo.err.text);
	undo.err.status = ARY_OK;
	code = go_back(config, store, &undo);
	ary_scratch_close(&undo.lines);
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
