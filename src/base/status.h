/* SPDX-License-Identifier: MIT */
/* src/base is the lowest layer: errors, assertions, log messages, allocation, byte strings,
 * checksums and text codecs. Invariants: it uses no other layer, opens no files, starts no threads
 * and reads no clock.
 *
 * This header is its error handling: a status code for programs, and one line of text for people.
 *
 * Threads: all functions here work on the caller's own memory. */
#ifndef ARY_BASE_STATUS_H
#define ARY_BASE_STATUS_H

#include <stdbool.h>

#include "base/attr.h"

/* One row per status: name, short text. Add a row only at the end: the nodes of a cluster send each
 * other the numeric codes of a write's result (cluster/transport/write_codec.h). No code is ever
 * stored. */
#define ARY_STATUS_TABLE(row) \
	row(OK, "ok") \
	row(NOT_FOUND, "not found") \
	row(INVALID, "invalid argument") \
	row(TOO_LARGE, "too large") \
	row(CONFLICT, "precondition failed") \
	row(EXISTS, "exists already") \
	row(BUSY, "busy, try again later") \
	row(LOCKED, "locked by another process") \
	row(READ_ONLY, "the store is read-only") \
	row(NO_SPACE, "no space left on the device") \
	row(NO_MEMORY, "out of memory") \
	row(CORRUPT, "damaged data") \
	row(IO, "input/output error") \
	row(UNCERTAIN, "outcome unknown") \
	row(CANCELLED, "cancelled") \
	row(SHUTDOWN, "shutting down") \
	row(UNSUPPORTED, "unsupported") \
	row(DENIED, "not allowed") \
	row(NOT_LEADER, "this node is not the leader") \
	row(FORGOTTEN, "no longer in the history") \
	row(MOVING, "the key is moving to another shard") \
	row(UNPLACED, "this shard does not know which keys it owns") \
	row(OVER_QUOTA, "the quota of keys is used up") \
	row(WOULD_BLOCK, "the read would wait for the disk") \
	row(DIVERGED, "the revision is of another timeline") \
	row(MEMORY_FULL, "the memory for keys is full")

enum ary_status {
#define ARY_STATUS_ROW(name, text) ARY_##name,
	ARY_STATUS_TABLE(ARY_STATUS_ROW)
#undef ARY_STATUS_ROW
};

enum { ARY_ERROR_TEXT_BYTES = 256 };

/* Why an operation failed. `text` is one line without a newline, truncated to fit. */
struct ary_error {
	enum ary_status status;
	int os_errno; /* 0 unless a system call failed */
	char text[ARY_ERROR_TEXT_BYTES];
};

/* The short text of STATUS; returns borrowed until the process ends. */
const char *ary_status_text(enum ary_status status);

/* The name of STATUS ("NOT_FOUND"); returns borrowed until the process ends. */
const char *ary_status_name(enum ary_status status);

/* Fills ERR (may be NULL) with a text made from FORMAT and returns STATUS, so that
 * `return ary_fail(err, ARY_CORRUPT, "...")` is one statement. */
ARY_COLD enum ary_status ary_fail(struct ary_error *err, enum ary_status status, const char *format,
				  ...) ARY_PRINTF(3, 4);

/* As ary_fail, for a failed system call: derives the status from OS_ERRNO (ENOSPC, EDQUOT, EFBIG:
 * NO_SPACE; ENOENT: NOT_FOUND; EEXIST: EXISTS; ENOMEM: NO_MEMORY; EMFILE, ENFILE: BUSY; ENOTSUP:
 * UNSUPPORTED; others: IO) and appends the system's own text. */
ARY_COLD enum ary_status ary_fail_errno(struct ary_error *err, int os_errno, const char *format,
					...) ARY_PRINTF(3, 4);

/* Whether ERR is a lack of disk space. ENOSPC and EDQUOT count whatever the status is, because some
 * file systems report them only in fsync, where the status is UNCERTAIN. */
bool ary_error_lacks_space(const struct ary_error *err);

/* Whether ERR may be transient: a lack of disk space, memory or file descriptors. A node should not
 * exit on such an error: its supervisor might reach the restart limit, and leave it down. */
bool ary_error_is_transient(const struct ary_error *err);

/* Prefixes the text of ERR with the printf-style FORMAT and ": ". Returns the status of ERR. If ERR
 * is NULL, only returns OTHERWISE. */
ARY_COLD enum ary_status ary_error_wrap(struct ary_error *err, enum ary_status otherwise,
					const char *format, ...) ARY_PRINTF(3, 4);

#endif
