/* SPDX-License-Identifier: MIT */
/* Formats the change feed in its two forms: JSON lines as in the log, or Server-Sent Events that
 * carry the same lines. Pure functions.
 *
 * The id of an event is the seq after which a browser resumes. So within a batch, only the last
 * event has an id.
 * Threads: any. All functions return false if out of memory; partial text may have been
 * appended. */
#ifndef ARY_API_CHANGES_FEED_FORMAT_H
#define ARY_API_CHANGES_FEED_FORMAT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "change/feed_line.h"
#include "log/record.h"

/* Server-Sent Events omit values longer than this. The client must GET the key instead. */
enum { ARY_CHANGE_EVENT_VALUE_BYTES_MAX = 64 * 1024 };

/* Appends LINE, a record of the log, to OUT: as a Server-Sent Event if AS_EVENT, otherwise as a
 * JSON line. RECORD is LINE decoded, without its value. The Part records of a large value get no
 * event. SHOWS_AUTHOR says whether the client may see who wrote the record. */
ARY_MUST_CHECK bool ary_changes_format_line(bool as_event, bool shows_author, struct ary_bytes line,
					    const struct ary_record *record, struct ary_buf *out);

/* Appends MARK, a progress notification, as a JSON line or an event. */
ARY_MUST_CHECK bool ary_changes_format_mark(bool as_event, const struct ary_feed_mark *mark,
					    struct ary_buf *out);

/* Appends a Reset: the client must drop all its keys that begin with PREFIX. */
ARY_MUST_CHECK bool ary_changes_format_reset(bool as_event, struct ary_bytes prefix,
					     uint64_t time_ms, struct ary_buf *out);

/* Appends an empty heartbeat, which keeps the connection open while the client is still catching
 * up. A client that has caught up gets a Mark (progress notification) instead, so that its resume
 * position advances even if none of its keys change. */
ARY_MUST_CHECK bool ary_changes_format_heartbeat(bool as_event, struct ary_buf *out);

#endif
