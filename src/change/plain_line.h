/* SPDX-License-Identifier: MIT */
/* The two paths of ary_change_decode for plain lines, which have no checksum. Only the slow path
 * refuses a line, so the messages do not depend on the path. Private to src/change.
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

#endif
