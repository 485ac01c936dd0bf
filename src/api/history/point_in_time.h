/* SPDX-License-Identifier: MIT */
/* Parses a point in time, as given in requests and on the command line: an age such as "1h30m", an
 * RFC 3339 time, or a revision (plain, or as a quoted ETag). */
#ifndef ARY_API_HISTORY_POINT_IN_TIME_H
#define ARY_API_HISTORY_POINT_IN_TIME_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "store/history/history.h"

/* Parses TEXT. An age counts back from NOW_MS. INVALID if TEXT is not a point in time, or is in the
 * future. The text of ERR is worded to follow the parameter's name. */
ARY_MUST_CHECK enum ary_status ary_point_in_time_parse(struct ary_bytes text, uint64_t now_ms,
						       struct ary_point_in_time *out,
						       struct ary_error *err);

#endif
