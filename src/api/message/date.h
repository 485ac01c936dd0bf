/* SPDX-License-Identifier: MIT */
/* Formats and parses HTTP dates (RFC 9110 section 5.6.7), independent of the locale, and RFC 3339
 * timestamps. */
#ifndef ARY_API_MESSAGE_DATE_H
#define ARY_API_MESSAGE_DATE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

enum { ARY_DATE_BYTES = 30, ARY_DATE_RFC3339_BYTES = 25 };

/* The last millisecond that an HTTP date or an RFC 3339 date can express: the end of the year
 * 9999. */
#define ARY_DATE_MS_MAX UINT64_C(253402300799999)

/* Writes TIME_MS (milliseconds since 1970, at most ARY_DATE_MS_MAX) as
 * "Sun, 06 Nov 1994 08:49:37 GMT". */
void ary_date_format(uint64_t time_ms, char out[ARY_DATE_BYTES]);

/* Reads TEXT in any of HTTP's three formats: "Sun, 06 Nov 1994 08:49:37 GMT", and the obsolete
 * "Sunday, 06-Nov-94 08:49:37 GMT" and "Sun Nov  6 08:49:37 1994". A date before 1970 counts as the
 * beginning of 1970. A year of two digits is the latest one that is at most 50 years after NOW_MS.
 * The weekday need not match the date. False: TEXT is not a date. */
ARY_MUST_CHECK bool ary_date_parse(struct ary_bytes text, uint64_t now_ms, uint64_t *time_ms_out);

/* As ary_date_format, in the form "1994-11-06T08:49:37.123Z". */
void ary_date_format_rfc3339(uint64_t time_ms, char out[ARY_DATE_RFC3339_BYTES]);

/* Parses TEXT as an RFC 3339 time, such as "1994-11-06T08:49:37.123+01:00". The T may be a space,
 * the seconds may be missing, and the offset may be "+0100" or "+01". A date alone is midnight in
 * UTC. Returns false if TEXT is malformed, is before 1970, or has a time of day without an
 * offset. */
ARY_MUST_CHECK bool ary_date_parse_rfc3339(struct ary_bytes text, uint64_t *time_ms_out);

/* Returns the Last-Modified of a value written at TIME_MS: the end of that second. Returns 0 if
 * TIME_MS is 0 (unknown). If the time were rounded down, a client that read the key earlier in the
 * same second would take its stale value for current. */
uint64_t ary_date_modified_ms(uint64_t time_ms);

/* Whether a response at NOW_MS may carry the Last-Modified MODIFIED_MS. That time must have passed.
 * Otherwise a later write could get the same Last-Modified, and the header would be later than the
 * response's Date (RFC 9110 section 8.8.2.1). */
bool ary_date_may_send(uint64_t modified_ms, uint64_t now_ms);

#endif
