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

#define ARY_NAME_LOGS "logs"
#define ARY_NAME_HISTORY "history"
#define ARY_NAME_HISTORY_TEMPORARY "NEW.tmp"
#define ARY_NAME_LOCK "LOCK"
#define ARY_NAME_WATERMARK "WATERMARK"
#define ARY_NAME_SNAPSHOT "SNAPSHOT"
#define ARY_NAME_SNAPSHOT_TEMPORARY "SNAPSHOT.tmp"
#define ARY_NAME_CHECKPOINT "CHECKPOINT" /* of earlier versions; a start removes it */
#define ARY_NAME_NODE "NODE"
#define ARY_NAME_TERM "TERM"
#define ARY_NAME_OPTIONS "OPTIONS"
#define ARY_NAME_KEPT "KEPT"
#define ARY_NAME_KEPT_TEMPORARY "KEPT.tmp"

enum { ARY_NAME_BYTES = 40 };

enum ary_name_kind { ARY_NAME_LOG, ARY_NAME_TEMPORARY, ARY_NAME_CACHE, ARY_NAME_FOREIGN };

/* Tells what kind of file in `logs` NAME is. *LOG_OUT is the log's number, if it is one of a log.
 * "7", "3.log.log", "07.log", "-1.log" and numbers over 2^53 - 1 are foreign. */
enum ary_name_kind ary_name_parse(const char *name, uint64_t *log_out);

/* Writes the file name of LOG, or of its temporary form. */
void ary_name_log(uint64_t log, char out[ARY_NAME_BYTES]);
void ary_name_temporary(uint64_t log, char out[ARY_NAME_BYTES]);

/* Writes the name of a file in `history`. */
void ary_name_history(uint64_t seq, uint32_t id, char out[ARY_NAME_BYTES]);

/* Writes the name of the file in `history` that has the tables of FILE, which is a log or also in
 * `history` (store/history/key_index.h). */
void ary_name_keys(const char *file, char out[ARY_NAME_BYTES]);
bool ary_name_is_keys(const char *name);

/* Reads the name of a file in `history`, or of one that belongs to it: then something else than
 * `log` follows the dot. False: NAME has another form. */
bool ary_name_parse_history(const char *name, uint64_t *seq_out, uint32_t *id_out);

#endif
