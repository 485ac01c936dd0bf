/* SPDX-License-Identifier: MIT */
/* The names of a store's files; no other code knows them. The folder `logs` has `N.log` (decimal,
 * no leading zero), `N.log.tmp` while a compaction writes it, and `SNAPSHOT`. `LOCK`, `NODE` and
 * `WATERMARK` are next to that folder, and `TERM` and `KEPT` of a machine in a cluster. The folder
 * `history` has `SEQ-ID.log` (ID: eight hexadecimal digits), `NEW.tmp` while a compaction writes
 * it, and `N.keys` and `SEQ-ID.keys` for the logs and files with these names. */
#ifndef ARY_LOG_FILENAME_H
#define ARY_LOG_FILENAME_H

#include <stdbool.h>
#include <stdint.h>

#define ARY_FILENAME_LOGS "logs"
#define ARY_FILENAME_HISTORY "history"
#define ARY_FILENAME_ARCHIVE_TEMPORARY "NEW.tmp"
#define ARY_FILENAME_LOCK "LOCK"
#define ARY_FILENAME_WATERMARK "WATERMARK"
#define ARY_FILENAME_SNAPSHOT "SNAPSHOT"
#define ARY_FILENAME_SNAPSHOT_TEMPORARY "SNAPSHOT.tmp"
#define ARY_FILENAME_CHECKPOINT "CHECKPOINT" /* of earlier versions; a start removes it */
#define ARY_FILENAME_NODE "NODE"
#define ARY_FILENAME_TERM "TERM"
#define ARY_FILENAME_OPTIONS "OPTIONS"
#define ARY_FILENAME_KEPT "KEPT"
#define ARY_FILENAME_KEPT_TEMPORARY "KEPT.tmp"

enum { ARY_FILENAME_BYTES = 40 };

enum ary_filename_kind {
	ARY_FILENAME_SEGMENT,
	ARY_FILENAME_TEMPORARY,
	ARY_FILENAME_CACHE,
	ARY_FILENAME_FOREIGN
};

/* Tells what kind of file in `logs` NAME is. *NUMBER_OUT is the log's number, if it is one of a
 * log. "7", "3.log.log", "07.log", "-1.log" and numbers over 2^53 - 1 are foreign. */
enum ary_filename_kind ary_filename_parse(const char *name, uint64_t *number_out);

/* Writes the file name of NUMBER, or of its temporary form. */
void ary_filename_segment(uint64_t number, char out[ARY_FILENAME_BYTES]);
void ary_filename_temporary(uint64_t number, char out[ARY_FILENAME_BYTES]);

/* Writes the name of a file in `history`. */
void ary_filename_archive(uint64_t seq, uint32_t id, char out[ARY_FILENAME_BYTES]);

/* Writes the name of the file in `history` that has the tables of FILE, which is a log or also in
 * `history` (store/history/key_index.h). */
void ary_filename_key_index(const char *file, char out[ARY_FILENAME_BYTES]);
bool ary_filename_is_key_index(const char *name);

/* Reads the name of a file in `history`, or of one that belongs to it: then something else than
 * `number` follows the dot. False: NAME has another form. */
bool ary_filename_parse_archive(const char *name, uint64_t *seq_out, uint32_t *id_out);

#endif
