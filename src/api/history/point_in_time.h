/* SPDX-License-Identifier: MIT */
/* Parses a point in time, as given in requests and on the command line: an age such as "1h30m", an
 * RFC 3339 time, or a revision (plain, or as a quoted ETag). "17~" is just before revision 17. */
#ifndef ARY_API_HISTORY_POINT_IN_TIME_H
#define ARY_API_HISTORY_POINT_IN_TIME_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "store/history/history.h"

/* Parses TEXT as a point in time. A relative time such as "2h" counts back from NOW_MS. Fails with
 * INVALID if TEXT is malformed, or is in the future. The caller must put the parameter's name in
 * front of the text of ERR, to make it a sentence. */
ARY_MUST_CHECK enum ary_status ary_point_in_time_parse(struct ary_bytes text, uint64_t now_ms,
						       struct ary_point_in_time *out,
						       struct ary_error *err);

#endif
