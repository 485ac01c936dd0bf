/* SPDX-License-Identifier: MIT */
/* Concatenates the inputs of an import into one stream of lines. If an input does not end with a
 * newline, one is added. An empty line separates two inputs, and tells the importer that the next
 * input's seqs may be lower than those before (store/import/importer.h).
 *
 * A file with a format is converted to change lines on the way (conversion.h).
 *
 * Threads: one. Limits: none; a line may have any length. */
#ifndef ARY_APP_IMPORT_IMPORT_SOURCE_H
#define ARY_APP_IMPORT_IMPORT_SOURCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "app/client/temp_file.h"
#include "app/import/conversion.h"
#include "app/import/import_text.h"
#include "app/options/config.h"
#include "base/bytes.h"
#include "base/status.h"
#include "log/line_reader.h"

/* A span: consecutive lines of the stream that come from one input. Maps them back to the input's
 * line numbers, for error messages. */
struct ary_import_span {
	struct ary_import_file *file; /* borrowed */
	uint64_t stream_line;	      /* number of the span's first line in the stream, from 1 */
	uint64_t line; /* number of the span's first line in the change lines of `file` */
};

/* Whole lines of an open file, which need no transcoding. Everything is borrowed. */
struct ary_import_slice {
	struct ary_file *file;
	const char *path; /* for messages */
	uint64_t offset;
	uint64_t size;
	uint64_t lines_before; /* how many lines of the file come before `offset` */
	/* Optional. Appends LINE to OUT, or one line to import in its place. False: no memory. */
	bool (*edit)(void *context, struct ary_bytes line, struct ary_buf *out);
	void *edit_context;
};

/* Reads the inputs of an import as one stream of lines. The caller sets the fields up to
 * `is_for_check`, and zeroes the others. */
struct ary_import_source {
	const struct ary_config *config;
	struct ary_import_files *files;
	/* if not NULL, this file is read instead of `files` */
	struct ary_temp_file *lines;
	const struct ary_import_slice *slice; /* the same; at most one of the two is set */
	struct ary_bytes map_line;	      /* from ary_import_check; may be empty */
	bool is_only_map;		      /* read `map_line` instead of the inputs */
	bool sets_restoring;		      /* `map_line` sets the restore flag instead */
	bool is_repeatable;		      /* it does no harm to apply `lines` twice */
	/* The validation pass: skips pipes and foreign formats, and converts nothing. */
	bool is_for_check;
	uint64_t bytes; /* read so far */
	/* Private. */
	size_t next;			   /* index of the next of `files` */
	struct ary_import_file *file;	   /* NULL: none is open */
	uint64_t closed_bytes;		   /* read from the files before it */
	struct ary_conversion *conversion; /* of `file`; NULL: `text` is open instead */
	struct ary_import_text text;
	/* For a slice with `edit`: its reader, and the edited bytes that were not returned yet. */
	struct ary_line_reader reader;
	struct ary_buf edited;
	struct ary_bytes unread;
	bool is_in_line;      /* the last byte returned was not a newline */
	uint64_t stream_line; /* complete lines returned in the whole stream */
	uint64_t line;	      /* complete lines returned from the current input */
	struct ary_import_span *spans;
	size_t span_count;
	size_t span_capacity;
};

/* Reads up to SIZE bytes (at least 2) to OUT. *GOT_OUT is 0 at the end of all inputs. Fails with
 * NOT_FOUND, IO or NO_MEMORY; the text of ERR names the input. */
ARY_MUST_CHECK enum ary_status ary_import_source_read(struct ary_import_source *source, void *out,
						      size_t size, size_t *got_out,
						      struct ary_error *err);

/* Like ary_import_source_read, but returns a blank line as a keep-alive if the input is idle
 * between two lines for WAIT_MS. */
ARY_MUST_CHECK enum ary_status ary_import_source_read_live(struct ary_import_source *source,
							   void *out, size_t size, int wait_ms,
							   size_t *got_out, struct ary_error *err);

/* Whether the input that is being read stays silent for WAIT_MS. */
bool ary_import_source_is_idle(const struct ary_import_source *source, int wait_ms);

/* Whether all inputs can be sent again. A pipe cannot be read twice. Undo lines cannot be repeated
 * either: they are compare-and-swap writes, and would conflict once they are applied. */
bool ary_import_source_can_repeat(const struct ary_import_source *source);

/* Returns the size of all inputs whose size is known. */
uint64_t ary_import_source_size(const struct ary_import_source *source);

/* Returns how many of those bytes were read. */
uint64_t ary_import_source_offset(const struct ary_import_source *source);

/* Prefixes the text of ERR with the path of an input file and a line number in that file.
 * STREAM_LINE says which line: it counts the lines of all inputs together, and must have been read
 * already. */
void ary_import_source_locate(const struct ary_import_source *source, uint64_t stream_line,
			      struct ary_error *err);

/* Closes the input. SOURCE can be read from the start again after that. */
void ary_import_source_close(struct ary_import_source *source);

#endif
