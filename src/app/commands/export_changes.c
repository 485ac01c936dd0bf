/* SPDX-License-Identifier: MIT */
#include "app/commands/export.h"

#include "app/client/change_stream.h"
#include "app/options/console.h"
#include "env/input.h"

struct printer {
	bool shows_progress; /* false if the lines themselves go to a terminal */
	uint64_t bytes;
};

static bool print_line(void *context, struct ary_bytes line)
{
	struct printer *printer = context;

	ary_console_write(line);
	printer->bytes += line.size;
	if (printer->shows_progress)
		ary_console_progress("exporting", printer->bytes, 0);
	return ary_console_good();
}

/* If the output fails, ary_console_finish prints the reason. */
enum ary_exit ary_export_changes(const struct ary_config *config)
{
	const struct ary_change_query query = {
		.prefix = ary_bytes_of(config->prefix),
		.after = config->after,
		.store_id = config->store_id,
	};
	struct printer printer = {.shows_progress = !ary_is_terminal(1)};

	return ary_change_stream_read(config, &query, print_line, &printer, NULL);
}
