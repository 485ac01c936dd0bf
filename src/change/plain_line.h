/* SPDX-License-Identifier: MIT */
/* The two paths that decode a change without a checksum: a plain line of an import, or an element
 * of a batch's array. Only the slow path refuses a change, so the messages do not depend on the
 * path. Private to src/change.
 *
 * The slow path takes several times as long (`script/bench import` measures the fast one).
 * `aryavarth help import --all` lists the lines that take it.
 *
 * Threads: any; the functions use only the caller's memory. */
#ifndef ARY_CHANGE_PLAIN_LINE_H
#define ARY_CHANGE_PLAIN_LINE_H

#include "change/change.h"

/* The fast path: decodes a valid Set or Rm with the field `cmd`, in one pass and without jansson.
 * The fields may have any order, spaces and escapes. SCRATCH is empty, and has room for LINE.
 * False: LINE needs the slow path, and OUT is untouched. */
ARY_MUST_CHECK bool ary_plain_line_decode(struct ary_bytes line, struct ary_buf *scratch,
					  struct ary_change *out);

/* The slow path: as ary_change_decode, with jansson. LINE is neither blank nor an intact record of
 * the log, but may be a Mark. SCRATCH is empty, and has room for LINE. */
ARY_MUST_CHECK enum ary_status ary_plain_line_decode_json(struct ary_bytes line,
							  struct ary_buf *scratch,
							  struct ary_change *out,
							  struct ary_error *err);

/* The fast path for the element at the front of *REST, which may also be a Check and have newlines.
 * Consumes the element, and appends its strings to SCRATCH, which has room for *REST. OUT borrows
 * only from SCRATCH. False: the element needs the slow path, and no argument has changed. */
ARY_MUST_CHECK bool ary_plain_line_take(struct ary_bytes *rest, struct ary_buf *scratch,
					struct ary_change *out);

/* The slow path for that element, with jansson. CORRUPT, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_plain_line_take_json(struct ary_bytes *rest,
							struct ary_buf *scratch,
							struct ary_change *out,
							struct ary_error *err);

#endif
