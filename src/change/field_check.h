/* SPDX-License-Identifier: MIT */
/* Refuses fields of a client's change that are probably mistakes, such as `expires` in seconds, or
 * `if-match` instead of `if_seq`. Records of our own log are not checked. Private to src/change.
 *
 * Threads: any; the functions use only the caller's memory. */
#ifndef ARY_CHANGE_FIELD_CHECK_H
#define ARY_CHANGE_FIELD_CHECK_H

#include "log/decode_json.h"

/* Checks EXPIRES_MS from a user's input (0: no expiry). CORRUPT if the number only makes sense as
 * seconds or microseconds. */
ARY_MUST_CHECK enum ary_status ary_field_check_expires(const struct ary_fields *fields,
						       uint64_t expires_ms);

/* Returns EXPIRES_MS, changed so that ary_field_check_expires does not refuse it as microseconds. A
 * value in the refused range is lowered to just below that range, which is still about 30,000 years
 * away. */
uint64_t ary_field_check_limit_expires(uint64_t expires_ms);

/* Checks the field names of a Set line or an Rm line. CORRUPT if a field has no meaning in that
 * command, or is a misspelling of a known field. */
ARY_MUST_CHECK enum ary_status ary_field_check_line(const struct ary_fields *fields, bool is_set);

/* Returns the names of the fields of a Set line or an Rm line that have no effect, each followed by
 * a NUL. The result borrows from the scratch buffer of FIELDS. IS_RECORD: the line has a
 * checksum. */
struct ary_bytes ary_field_check_ignored(const struct ary_fields *fields, bool is_record);

#endif
