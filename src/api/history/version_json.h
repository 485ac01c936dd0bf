/* SPDX-License-Identifier: MIT */
/* The JSON of a version of a key, as its list of versions, the log of a prefix and a diff have it.
 * The functions return false if out of memory. Threads: any. */
#ifndef ARY_API_HISTORY_VERSION_JSON_H
#define ARY_API_HISTORY_VERSION_JSON_H

#include "store/history/history.h"

/* Appends the members of RECORD, a Set, Rm or Expire, without braces. WITH_VALUE adds the value,
 * unless a list would omit it. */
ARY_MUST_CHECK bool ary_version_json_members(const struct ary_record *record, bool with_value,
					     struct ary_buf *out);

/* Appends the member `since`: the time at which the history begins. If SEQ is 0, the history is
 * complete, and the member is null. */
ARY_MUST_CHECK bool ary_version_json_since(uint64_t seq, uint64_t time_ms, struct ary_buf *out);

/* Appends a line of a diff; see struct ary_history_changes_options. */
ARY_MUST_CHECK bool ary_version_json_diff(struct ary_bytes key, const struct ary_value *before,
					  const struct ary_value *after, bool with_values,
					  struct ary_buf *out);

#endif
