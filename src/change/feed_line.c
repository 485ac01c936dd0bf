/* SPDX-License-Identifier: MIT */
#include "change/feed_line.h"

#include <inttypes.h>
#include <string.h>

#include "base/hash.h"
#include "log/json_string.h"
#include "log/record.h"

#define MARK_COMMAND ",\"cmd\":\"Mark\""

static bool begin(struct ary_buf *out, uint64_t seq, uint64_t time_ms)
{
	return ary_buf_printf(out, "{\"seq\":%" PRIu64 ",\"time\":%" PRIu64, seq, time_ms);
}

static bool put_flag(struct ary_buf *out, const char *name, bool is_set)
{
	return !is_set || ary_buf_printf(out, ",\"%s\":true", name);
}

static bool put_position(struct ary_buf *out, struct ary_feed_position position)
{
	return (position.series == 0 ||
		ary_buf_printf(out, ",\"series\":%" PRIu64, position.series)) &&
	       (position.offset == 0 ||
		ary_buf_printf(out, ",\"offset\":%" PRIu64, position.offset));
}

/* Ends the line that begins at offset START of OUT with its checksum. IS_WHOLE says whether the
 * line was written completely so far. If it was not, or if memory runs out, removes the line from
 * OUT and returns false. */
static bool end(struct ary_buf *out, size_t start, bool is_whole)
{
	if (is_whole && ary_buf_printf(out, ",\"crc\":\"%08" PRIx32 "\"}\n",
				       ary_crc32c(out->data + start, out->size - start)))
		return true;
	out->size = start;
	return false;
}

/* The order of the fields matters. Backup scripts accept a backup only if its last line matches
 * `"Mark","store":N,"crc"` (backup.sh). Any further field after `cmd` breaks that match.
 * So put a field there only if it means that the backup is incomplete, and all others before
 * `cmd`. */
bool ary_feed_line_mark(const struct ary_feed_mark *mark, struct ary_buf *out)
{
	size_t start = out->size;

	return end(out, start,
		   begin(out, mark->seq, mark->time_ms) &&
			   (mark->timeline == 0 ||
			    ary_buf_printf(out, ",\"timeline\":%" PRIu64, mark->timeline)) &&
			   put_flag(out, "elsewhere",
				    mark->has_elsewhere && !mark->has_old_order) &&
			   put_position(out, mark->position) &&
			   ary_buf_append(out, ary_bytes_of(MARK_COMMAND)) &&
			   (mark->store == 0 ||
			    ary_buf_printf(out, ",\"store\":%" PRIu64, mark->store)) &&
			   put_flag(out, "partial", mark->is_partial) &&
			   put_flag(out, "elsewhere", mark->has_elsewhere && mark->has_old_order) &&
			   (mark->next.size == 0 ||
			    ary_buf_printf(out, ",\"next\":\"%.*s\"", (int)mark->next.size,
					   (const char *)mark->next.data)));
}

bool ary_feed_line_add_position(struct ary_bytes line, struct ary_feed_position position,
				struct ary_buf *out)
{
	const struct ary_bytes fields = {line.data, line.size - ARY_RECORD_TRAILER_BYTES};
	const uint8_t *command =
		memmem(fields.data, fields.size, MARK_COMMAND, strlen(MARK_COMMAND));
	const struct ary_bytes before = {fields.data, command != NULL
							      ? (size_t)(command - fields.data)
							      : fields.size};
	size_t start = out->size;

	return end(out, start,
		   ary_buf_append(out, before) && put_position(out, position) &&
			   ary_buf_append(out, ary_bytes_skip(fields, before.size)));
}

bool ary_feed_line_reset(struct ary_bytes prefix, uint64_t time_ms, struct ary_buf *out)
{
	size_t start = out->size;

	return end(out, start,
		   begin(out, 0, time_ms) &&
			   ary_buf_append(out, ary_bytes_of(",\"cmd\":\"Reset\",")) &&
			   ary_json_string_append_member(out, "prefix", prefix));
}

bool ary_feed_line_is(struct ary_bytes line, const char *name)
{
	/* Only numbers and flags precede the command. */
	static const char member[] = "\"cmd\":\"";
	const uint8_t *found = memmem(line.data, line.size, member, strlen(member));
	struct ary_bytes rest;

	if (found == NULL)
		return false;
	rest = ary_bytes_skip(line, (size_t)(found - line.data) + strlen(member));
	return ary_bytes_equal(ary_bytes_cut(rest, '"', &rest), ary_bytes_of(name));
}
