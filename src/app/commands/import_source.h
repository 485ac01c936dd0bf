/* SPDX-License-Identifier: MIT */
/* The inputs of an import, one after the other, as one stream of lines. If an input does not end
 * with a newline, one is added. An empty line comes between two inputs, so that the second one may
 * begin with older changes (store/import/importer.h).
 *
 * Threads: one. Limits: none; a line may be as long as it likes. */
#ifndef ARY_APP_COMMANDS_IMPORT_SOURCE_H
#define ARY_APP_COMMANDS_IMPORT_SOURCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "app/client/temp_file.h"
#include "app/commands/import_text.h"
#include "app/options/config.h"
#include "base/bytes.h"
#include "base/status.h"
#include "env/input.h"

/* Where some lines of the stream come from. */
struct ary_import_span {
	const char *path;     /* borrowed from the config */
	uint64_t stream_line; /* number of the first line in the stream, from 1 on */
	uint64_t line;	      /* its number in the input */
};

/* All zero at the start, except the first three. */
struct ary_import_source {
	const struct ary_config *config;
	struct ary_temp_file *lines; /* read instead of the inputs that CONFIG names; may be NULL */
	bool is_for_check;	     /* leave out inputs that can be read only once */
	uint64_t bytes;		     /* read so far */
	/* Private. */
	size_t next; /* argument that follows the present one */
	const char *path;
	struct ary_input *input; /* NULL: none is open */
	struct ary_import_text text;
	bool is_in_line;      /* the last byte given was no newline */
	uint64_t stream_line; /* number of the line that the next byte belongs to, minus 1 */
	uint64_t line;	      /* the same, in the input */
	struct ary_import_span *spans;
	size_t span_count;
	size_t span_capacity;
};

/* Reads up to SIZE bytes (at least 2) to OUT; *GOT_OUT of 0 is the end of all inputs. The text of
 * an error names the input. NOT_FOUND, IO, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_import_source_read(struct ary_import_source *source, void *out,
						      size_t size, size_t *got_out,
						      struct ary_error *err);

/* As ary_import_source_read. But if an input pauses between two lines for WAIT_MS, the stream gets
 * a blank line. This keeps a connection alive. */
ARY_MUST_CHECK enum ary_status ary_import_source_read_live(struct ary_import_source *source,
							   void *out, size_t size, int wait_ms,
							   size_t *got_out, struct ary_error *err);

/* Puts the path and the number of line STREAM_LINE, which was read, before the text of ERR. */
void ary_import_source_locate(const struct ary_import_source *source, uint64_t stream_line,
			      struct ary_error *err);

/* Closes the input. SOURCE can be read from the start again after that. */
void ary_import_source_close(struct ary_import_source *source);

#endif
