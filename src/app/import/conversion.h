/* SPDX-License-Identifier: MIT */
/* Runs the reader of a file's format, and makes change lines of what it yields, with
 * --strip-prefix, --prefix and --if-absent applied. The lines are never stored: each pass runs the
 * reader again. Only the last value of a key gets a line, so that --if-absent stores that one too.
 *
 * Threads: one. Limits: holds the lines of one step of the reader. */
#ifndef ARY_APP_IMPORT_CONVERSION_H
#define ARY_APP_IMPORT_CONVERSION_H

#include "app/command.h"
#include "app/import/import_files.h"
#include "store/import/importer.h"

struct ary_conversion;

/* The first pass over FILE, one of FILES: validates it with an importer that has OPTIONS, and notes
 * its keys and omissions in FILES. Prints the error. Call this for the files in their order. */
enum ary_exit ary_conversion_check(struct ary_import_files *files, struct ary_import_file *file,
				   const struct ary_importer_options *options);

/* Begins a pass over FILE, after all FILES were checked. Returns owned. */
struct ary_conversion *ary_conversion_open(struct ary_import_files *files,
					   struct ary_import_file *file);

/* Reads the next bytes of the lines to OUT. *GOT_OUT is 0 at their end. Fails if the file has
 * become unreadable or has other keys now; ERR names the file. */
ARY_MUST_CHECK enum ary_status ary_conversion_read(struct ary_conversion *conversion,
						   struct ary_span out, size_t *got_out,
						   struct ary_error *err);

/* Borrows CHANGE, a Set or a Part. NUMBER is that of a Set, as `keys` of the files has it. */
typedef enum ary_status (*ary_conversion_visitor)(void *context, const struct ary_change *change,
						  uint64_t number, struct ary_error *err);

/* A whole pass over FILE, after all FILES were checked. VISIT gets the changes instead of their
 * lines. It also gets a large Set that a later Set replaces. Fails as ary_conversion_read, or as
 * VISIT has. */
ARY_MUST_CHECK enum ary_status ary_conversion_visit(struct ary_import_files *files,
						    struct ary_import_file *file,
						    ary_conversion_visitor visit, void *context,
						    struct ary_error *err);

/* How many bytes of the file were read. */
uint64_t ary_conversion_offset(const struct ary_conversion *conversion);

/* Takes CONVERSION, which may be NULL. */
void ary_conversion_close(struct ary_conversion *conversion);

/* Prefixes the text of ERR with the line and key of FILE that give the change line LINE, counted
 * from 1. */
void ary_conversion_locate(struct ary_import_files *files, struct ary_import_file *file,
			   uint64_t line, struct ary_error *err);

#endif
