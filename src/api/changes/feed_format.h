/* SPDX-License-Identifier: MIT */
/* Writes changes in the two forms in which clients get them: lines of JSON as in the log, or
 * server-sent events with the same lines. Pure functions.
 *
 * The id of an event is the seq from which a browser goes on later. So within a batch, only the
 * last event has one.
 * Threads: any. False: out of memory, and a part of the text may have been appended. */
#ifndef ARY_API_CHANGES_FEED_FORMAT_H
#define ARY_API_CHANGES_FEED_FORMAT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "change/feed_line.h"
#include "log/record.h"

/* Events leave out longer values: the client asks for the key. */
enum { ARY_CHANGE_EVENT_VALUE_BYTES_MAX = 64 * 1024 };

/* Appends LINE of the log, which says what RECORD does (without its value). Events leave out Parts.
 * SHOWS_AUTHOR: the client may learn who wrote it. */
ARY_MUST_CHECK bool ary_changes_format_line(bool as_event, bool shows_author, struct ary_bytes line,
					    const struct ary_record *record, struct ary_buf *out);

/* Appends MARK. */
ARY_MUST_CHECK bool ary_changes_format_mark(bool as_event, const struct ary_feed_mark *mark,
					    struct ary_buf *out);

/* Appends a Reset: the client must forget all keys below PREFIX. */
ARY_MUST_CHECK bool ary_changes_format_reset(bool as_event, struct ary_bytes prefix,
					     uint64_t time_ms, struct ary_buf *out);

/* Appends what keeps a silent connection open, for a client that is still catching up: says
 * nothing. One that has caught up gets another Mark. So the place from which it goes on later moves
 * on, even if no change concerns it. */
ARY_MUST_CHECK bool ary_changes_format_heartbeat(bool as_event, struct ary_buf *out);

#endif
