/* SPDX-License-Identifier: MIT */
/* Refuses fields that would be misunderstood: people write `expires` in seconds, or `if-match`.
 * Lines of our own log are not checked. Private to src/log.
 *
 * Threads: as log/decode_json.h. */
#ifndef ARY_CHANGE_FIELD_CHECK_H
#define ARY_CHANGE_FIELD_CHECK_H

#include "log/decode_json.h"

/* Checks EXPIRES_MS (0: there is none), which somebody wrote. CORRUPT: it can only be meant in
 * another unit than milliseconds. */
ARY_MUST_CHECK enum ary_status ary_field_check_expires(const struct ary_fields *fields,
						       uint64_t expires_ms);

/* Returns EXPIRES_MS, or an earlier time if ary_field_check_expires would take it for microseconds.
 * Both are then more than 30,000 years away. */
uint64_t ary_field_check_limit_expires(uint64_t expires_ms);

/* Checks the names of the fields of a Set or a removal in a line. CORRUPT: one of them has no
 * meaning there, or is another spelling of a field that has one. */
ARY_MUST_CHECK enum ary_status ary_field_check_line(const struct ary_fields *fields, bool is_set);

#endif
