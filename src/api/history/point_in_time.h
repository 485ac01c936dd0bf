/* SPDX-License-Identifier: MIT */
/* Reads the moments that people name in requests and on the command line: "1h30m", a time of
 * RFC 3339, or a revision, also as a quoted ETag. */
#ifndef ARY_API_HISTORY_POINT_IN_TIME_H
#define ARY_API_HISTORY_POINT_IN_TIME_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "store/history/history.h"

/* Reads TEXT, at NOW_MS. INVALID: it is no moment, or one in the future. The text of ERR can follow
 * the name of the parameter. */
ARY_MUST_CHECK enum ary_status ary_point_in_time_parse(struct ary_bytes text, uint64_t now_ms,
						       struct ary_point_in_time *out,
						       struct ary_error *err);

#endif
