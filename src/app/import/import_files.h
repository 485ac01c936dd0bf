/* SPDX-License-Identifier: MIT */
/* The arguments of the command import, and what its first pass has learnt about them.
 *
 * Threads: one. Limits: memory for the keys of all files that have a `format`. */
#ifndef ARY_APP_IMPORT_IMPORT_FILES_H
#define ARY_APP_IMPORT_IMPORT_FILES_H

#include "app/client/temp_file.h"
#include "app/formats/reader.h"
#include "app/import/omissions.h"
#include "app/options/config.h"

struct ary_import_file {
	const char *path; /* borrowed from the config */
	uint64_t size;	  /* 0: unknown */
	bool is_repeatable;
	bool is_stream; /* a pipe that must have change lines, also in a dry run */
	/* A pipe that was read to its end. Its first MiB needs no temporary file. */
	bool is_copied;
	struct ary_buf head;
	struct ary_temp_file rest;
	bool has_rest;
	bool is_foreign;		 /* it does not consist of change lines */
	const struct ary_format *format; /* NULL: the store gets the lines as they are */
	/* From ary_conversion_check: */
	uint64_t sets_before;	   /* how many Sets the formats of earlier files yield */
	uint32_t keys_crc;	   /* of its keys, in their order */
	struct ary_buf large_sets; /* with --if-absent: its Sets that follow Parts, in order */
};

struct ary_import_files {
	const struct ary_config *config;
	struct ary_import_file *all;
	size_t count;
	const char *key_name;	/* --key; NULL: not given */
	const char *value_name; /* --value, likewise */
	uint64_t now_ms;	/* all passes agree on what has expired */
	struct ary_omissions omissions;
	/* From ary_conversion_check: for each key, `seq` is the number of its last Set, from 1, and
	 * `location.offset` the line of that Set. */
	struct ary_index *keys;
	uint64_t sets;
	/* From ary_conversion_check, with --sync: the keys of the entries that are left out. `seq`
	 * is 1 if the entry may be a folder. */
	struct ary_index *skipped;
};

/* Whether an option of CONFIG changes the imported keys, or makes their writes conditional. */
bool ary_import_files_are_rewritten(const struct ary_config *config);

/* Fills OUT with the arguments of CONFIG, without formats. Sorts each run of segments of one folder
 * by number; other files keep their places. Copies the pipes if an option needs two passes. Release
 * OUT whatever the result. IO, NO_SPACE, NO_MEMORY, NOT_FOUND. */
ARY_MUST_CHECK enum ary_status ary_import_files_open(const struct ary_config *config,
						     struct ary_import_files *out,
						     struct ary_error *err);

/* Whether all FILES, whose formats are known, are .env files. */
bool ary_import_files_are_env(const struct ary_import_files *files);

/* Whether FILES, which were checked, lack KEY although one of them could have it. KEY begins with
 * --prefix. False if its entry or its folder is in `skipped`. */
bool ary_import_files_lack(const struct ary_import_files *files, struct ary_bytes key);

/* As ary_input_read, at OFFSET in the copy of a pipe. */
ARY_MUST_CHECK enum ary_status ary_import_file_read_copy(struct ary_import_file *file,
							 uint64_t offset, struct ary_span out,
							 size_t *got_out, struct ary_error *err);

void ary_import_files_release(struct ary_import_files *files);

#endif
