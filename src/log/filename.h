/* SPDX-License-Identifier: MIT */
/* The names of a store's files; no other code knows them. FORMAT.md, "Files", describes each.
 * - The folder `logs` has the segments `N.log` (decimal, no leading zero), `N.log.tmp` while a
 *   compaction writes one, and `SNAPSHOT`.
 * - Next to that folder are `LOCK`, `NODE`, `OPTIONS`, `TIMELINES` and `WATERMARK`, in a cluster
 *   `TERM` and `KEPT`, and in a cache `CACHE`. Each fetched JWK set has a file `JWKS-ID`. Periodic
 *   compaction has `COMPACTED`.
 * - The folder `history` has the archive files `SEQ-ID.log` (ID: eight hexadecimal digits), and
 *   `NEW.tmp` while a compaction writes one. It also has the key indexes: `N.keys` for a segment,
 *   and `SEQ-ID.keys` for an archive file. */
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
#define ARY_FILENAME_CHECKPOINT "CHECKPOINT" /* obsolete file; removed at startup */
#define ARY_FILENAME_NODE "NODE"
#define ARY_FILENAME_TERM "TERM"
#define ARY_FILENAME_TIMELINES "TIMELINES"
#define ARY_FILENAME_OPTIONS "OPTIONS"
#define ARY_FILENAME_CACHE_MARKER "CACHE"
#define ARY_FILENAME_COMPACTED "COMPACTED"
#define ARY_FILENAME_BALLAST "BALLAST" /* has its name only for a moment */
#define ARY_FILENAME_KEPT "KEPT"
#define ARY_FILENAME_KEPT_TEMPORARY "KEPT.tmp"

enum { ARY_FILENAME_BYTES = 40 };

enum ary_filename_kind {
	ARY_FILENAME_SEGMENT,
	ARY_FILENAME_TEMPORARY,
	ARY_FILENAME_CACHE,
	ARY_FILENAME_FOREIGN
};

/* Classifies NAME, a file in the folder `logs`. For a segment or its temporary file, sets
 * *NUMBER_OUT to the segment's number. SNAPSHOT and SNAPSHOT.tmp are CACHE. All other names are
 * FOREIGN, such as "7", "3.log.log", "07.log", "-1.log", or a number above ARY_SEQ_MAX. */
enum ary_filename_kind ary_filename_parse(const char *name, uint64_t *number_out);

/* These two functions write the file name of segment NUMBER to OUT: its final name, or its
 * temporary one. */
void ary_filename_segment(uint64_t number, char out[ARY_FILENAME_BYTES]);
void ary_filename_temporary(uint64_t number, char out[ARY_FILENAME_BYTES]);

/* Writes the name of the archive file with SEQ and ID to OUT: `SEQ-ID.log`. */
void ary_filename_archive(uint64_t seq, uint32_t id, char out[ARY_FILENAME_BYTES]);

/* Writes the name of the key index (store/history/key_index.h) of FILE, which is a segment or an
 * archive file. Key indexes are in the folder `history`. */
void ary_filename_key_index(const char *file, char out[ARY_FILENAME_BYTES]);
bool ary_filename_is_key_index(const char *name);

/* Writes the name of a JWK set's copy to OUT: `JWKS-` and the first 16 hexadecimal digits of ID.
 * The second function also accepts the name of its temporary file. */
void ary_filename_jwks(const char *id, char out[ARY_FILENAME_BYTES]);
bool ary_filename_is_jwks(const char *name);

/* Parses the name `SEQ-ID.log` of an archive file. Accepts any suffix, such as `.keys` for its key
 * index. False: NAME has another form. */
bool ary_filename_parse_archive(const char *name, uint64_t *seq_out, uint32_t *id_out);

#endif
