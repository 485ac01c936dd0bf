/* SPDX-License-Identifier: MIT */
#include "api/changes/feed_format.h"

#include <string.h>

static bool put(struct ary_buf *out, const char *text)
{
	return ary_buf_append(out, ary_bytes_of(text));
}

/* Appends an event whose data is LINE, which must end with a newline. The event has no id if SEQ is
 * 0. */
static bool put_event(struct ary_buf *out, uint64_t seq, struct ary_bytes line)
{
	return (seq == 0 || ary_buf_printf(out, "id: %llu\n", (unsigned long long)seq)) &&
	       put(out, "data: ") && ary_buf_append(out, line) && put(out, "\n");
}

/* ---- Lines of the log ---- */

/* Sets *OUT to whether the value of the Set in LINE is too long for a Server-Sent Event. A long
 * LINE is decoded first, because without its escapes the value may fit. Returns false if out of
 * memory. */
static bool check_too_long(struct ary_bytes line, const struct ary_record *record, bool *out)
{
	struct ary_buf scratch = {0};
	struct ary_record whole;
	enum ary_status status;

	*out = record->large.count > 0;
	if (*out || line.size <= ARY_CHANGE_EVENT_VALUE_BYTES_MAX)
		return true;
	status = ary_record_decode(line, &scratch, &whole, NULL);
	if (status == ARY_OK)
		*out = whole.value.size > ARY_CHANGE_EVENT_VALUE_BYTES_MAX;
	ary_buf_release(&scratch);
	return status == ARY_OK;
}

/* Appends RECORD, a Set, as a JSON line without its value and checksum. To do so, encodes RECORD
 * with an empty value, and then cuts off these two fields, which come last. */
static bool put_without_value(const struct ary_record *record, struct ary_buf *out)
{
	static const char last_field[] = ",\"value\":\"\"";
	struct ary_record bare = *record;

	bare.value = (struct ary_bytes){NULL, 0};
	bare.large = (struct ary_record_large){0};
	if (ary_record_encode(&bare, out, NULL) != ARY_OK)
		return false;
	out->size -= ARY_RECORD_TRAILER_BYTES + strlen(last_field);
	return put(out, "}\n");
}

static bool put_short_event(uint64_t id, const struct ary_record *record, struct ary_buf *out)
{
	struct ary_buf line = {0};
	bool fits = put_without_value(record, &line) && put_event(out, id, ary_buf_view(&line));

	ary_buf_release(&line);
	return fits;
}

static bool put_line(bool as_event, struct ary_bytes line, const struct ary_record *record,
		     struct ary_buf *out)
{
	uint64_t id = record->batch == 0 || record->batch == record->seq ? record->seq : 0;
	bool is_long = false;

	if (!as_event)
		return ary_buf_append(out, line);
	if (record->op == ARY_OP_PART)
		return true;
	if (record->op == ARY_OP_SET && !check_too_long(line, record, &is_long))
		return false;
	return is_long ? put_short_event(id, record, out) : put_event(out, id, line);
}

/* Appends LINE to OUT, encoded again without its author (the field `by`). If AS_EVENT, formats it
 * as a Server-Sent Event. */
static bool put_anonymous(bool as_event, struct ary_bytes line, struct ary_buf *out)
{
	struct ary_buf scratch = {0}, anonymous = {0};
	struct ary_record record;
	bool fits = ary_record_decode(line, &scratch, &record, NULL) == ARY_OK;

	if (fits) {
		record.by = (struct ary_bytes){NULL, 0};
		fits = ary_record_encode(&record, as_event ? &anonymous : out, NULL) == ARY_OK &&
		       (!as_event || put_line(true, ary_buf_view(&anonymous), &record, out));
	}
	ary_buf_release(&scratch);
	ary_buf_release(&anonymous);
	return fits;
}

bool ary_changes_format_line(bool as_event, bool shows_author, struct ary_bytes line,
			     const struct ary_record *record, struct ary_buf *out)
{
	if (!shows_author && record->by.size > 0)
		return put_anonymous(as_event, line, out);
	return put_line(as_event, line, record, out);
}

/* ---- Control lines of the feed ---- */

bool ary_changes_format_mark(bool as_event, const struct ary_feed_mark *mark, struct ary_buf *out)
{
	if (!as_event)
		return ary_feed_line_mark(mark, out);
	return ary_buf_printf(out, "id: %llu\ndata: ", (unsigned long long)mark->seq) &&
	       ary_feed_line_mark(mark, out) && put(out, "\n");
}

bool ary_changes_format_reset(bool as_event, struct ary_bytes prefix, uint64_t time_ms,
			      struct ary_buf *out)
{
	if (!as_event)
		return ary_feed_line_reset(prefix, time_ms, out);
	return put(out, "data: ") && ary_feed_line_reset(prefix, time_ms, out) && put(out, "\n");
}

/* A heartbeat is an empty line in JSON lines, and a comment in an event stream; clients skip both.
 * No empty line follows the comment, because that would be an event without data. */
bool ary_changes_format_heartbeat(bool as_event, struct ary_buf *out)
{
	return put(out, as_event ? ":\n" : "\n");
}
