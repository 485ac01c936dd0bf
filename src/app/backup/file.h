/* SPDX-License-Identifier: MIT */
/* One backup file: the change feed of a store from its beginning (the full backup), and then the
 * increments, each of which ends with a Mark. The lines up to any Mark are the store at one moment.
 * Each line has a checksum. A Mark that the command backup has saved states its own offset, so a
 * line that is missing or doubled before it shows. Marks of scripts and released versions do not.
 * The user may have compressed the file with gzip. Offsets and sizes are those of its lines.
 *
 * Threads: one. Limits: memory for the longest line. */
#ifndef ARY_APP_BACKUP_FILE_H
#define ARY_APP_BACKUP_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "app/backup/gzip_file.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"
#include "env/env.h"
#include "log/placement_map.h"

enum { ARY_BACKUP_NAME_BYTES = 256, ARY_BACKUP_MARK_BYTES_MAX = 256 };

/* A state of the store that a file has: what a Mark says, and where the state's lines are. */
struct ary_backup_state {
	uint64_t seq;
	uint64_t time_ms;  /* by the store's clock */
	uint64_t store;	   /* 0: the store had no ID */
	uint64_t series;   /* the ID of the folder's series (folder.h); 0: not stated */
	uint64_t timeline; /* 0: the store has stated none */
	bool is_of_shard;
	bool has_offset; /* the Mark states its offset, and so has ended a download */
	/* The offset after the last Reset, which makes all earlier lines obsolete, and the number
	 * of those lines. Valid only if the file was read from its beginning. */
	uint64_t begin;
	uint64_t lines_before;
	uint64_t end; /* the offset after the Mark; 0: there is no such state */
};

struct ary_backup_file {
	char name[ARY_BACKUP_NAME_BYTES];
	uint64_t number;    /* from the name; 0: the command backup did not make the file */
	uint64_t begun_ms;  /* from the name: when the full backup was made, or 0 */
	uint64_t store;	    /* from the name, or else from `last`; 0: unknown */
	bool is_extra;	    /* from the name: the full backup was not the daily one */
	bool is_compressed; /* by its name or its first bytes; such a file is only read */
	bool is_paired;	    /* the folder had both NAME and NAME.gz when it was opened */
	bool is_loaded;	    /* `size` and `last` are set */
	uint64_t size;	    /* without the rest of an interrupted append */
	struct ary_backup_state last; /* at the end of the file; none if the end is damaged */
	/* From the folder's note (note.h). */
	uint64_t heir; /* the ID of the store that has taken the file over; 0: none */
	bool stays;    /* the file may have writes that `heir` lacks */
};

/* Verifies LINE. If it is a Mark or a Reset, decodes it into OUT; otherwise the `op` of OUT is
 * NONE. OUT has no key. CORRUPT if the checksum is wrong. DENIED if the line says that the feed has
 * only some keys. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_backup_line_read(struct ary_bytes line, struct ary_change *out,
						    struct ary_error *err);

/* If LINE sets a placement map, replaces the text in MAP with it. NOT_FOUND, without a text in ERR,
 * for any other line. Other errors are those of ary_change_decode. */
ARY_MUST_CHECK enum ary_status ary_backup_line_read_map(struct ary_bytes line, struct ary_buf *map,
							struct ary_error *err);

/* Returns the state that MARK ends at offset END. */
struct ary_backup_state ary_backup_state_of(const struct ary_change *mark, uint64_t end);

/* How many bytes a writer of a backup collects before ary_backup_file_flush. */
enum { ARY_BACKUP_WRITE_BYTES = 256 * 1024 };

/* Writes PENDING to FILE at *OFFSET, advances *OFFSET, and empties PENDING. Fails like
 * ary_file_write_at. */
ARY_MUST_CHECK enum ary_status ary_backup_file_flush(struct ary_file *file, uint64_t *offset,
						     struct ary_buf *pending,
						     struct ary_error *err);

/* Sets `size` and `last` of FILE, which is in DIR, unless it is loaded already. Reads only the end
 * of a plain file, but all of a compressed one. A file that cannot be read has no `last`;
 * ary_backup_file_verify says why. */
void ary_backup_file_load(struct ary_dir *dir, struct ary_backup_file *file);

/* Whether DIR may have a NAME.gz of FILE now. gzip creates NAME.gz before it reads NAME, and
 * removes NAME at its end. So what was written to FILE before a false is safe from gzip. */
bool ary_backup_file_has_gzip(struct ary_dir *dir, const struct ary_backup_file *file);

/* Returns the NAME.gz of FILE, which has the name of a backup. The result is not loaded. */
struct ary_backup_file ary_backup_file_gzip_of(const struct ary_backup_file *file);

/* Adds a position to the Mark that ends INCOMING, a download. START has the series, and the offset
 * that the download's first line will have in its backup. Sets OUT to the state at the new end of
 * INCOMING. NO_MEMORY, or the error of a file operation. */
ARY_MUST_CHECK enum ary_status ary_backup_file_add_position(struct ary_file *incoming,
							    struct ary_feed_position start,
							    struct ary_backup_state *out,
							    struct ary_error *err);

/* If FILE, which is in DIR, begins like another kind of file than a backup, returns what it is and
 * what to do, as the words after its name. Otherwise returns NULL. */
const char *ary_backup_file_diagnose(struct ary_dir *dir, const struct ary_backup_file *file);

/* Which lines of a file to verify. */
struct ary_backup_scan {
	uint64_t from; /* begin with the first line that starts at or after this offset */
	uint64_t to;   /* end before the first line that starts at or after this offset */
	/* Called for each Mark; may be NULL. */
	void (*found)(void *context, const struct ary_backup_state *state);
	void *context;
	struct ary_buf *map; /* gets the text of the last placement map; may be NULL */
};

/* Verifies the lines that SCAN selects of FILE, which is loaded and in DIR. If they include the
 * last line, it must be a Mark. Shows progress. Fails at the first bad line: as
 * ary_backup_line_read does, with CORRUPT at a Mark that is not at its offset, or with the error of
 * a read. The text of ERR names the file. */
ARY_MUST_CHECK enum ary_status ary_backup_file_verify(struct ary_dir *dir,
						      const struct ary_backup_file *file,
						      const struct ary_backup_scan *scan,
						      struct ary_error *err);

/* Verifies all of FILE, as ary_backup_file_verify does. */
ARY_MUST_CHECK enum ary_status ary_backup_file_verify_all(struct ary_dir *dir,
							  const struct ary_backup_file *file,
							  struct ary_error *err);

/* Sets OUT to the placement map that FILE, which is in DIR, has at STATE. OUT is empty if there is
 * none. Reads all lines of STATE, and fails as ary_backup_file_verify does. */
ARY_MUST_CHECK enum ary_status ary_backup_file_read_map(struct ary_dir *dir,
							const struct ary_backup_file *file,
							const struct ary_backup_state *state,
							struct ary_placement_map *out,
							struct ary_error *err);

#endif
