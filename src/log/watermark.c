/* SPDX-License-Identifier: MIT */
#include "log/watermark.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "log/decode_json.h"
#include "log/record.h"

/* The field `cmd` of the line in the file WATERMARK. No enum ary_op has this name, so in a segment
 * the line would decode as ARY_OP_UNKNOWN. */
static const char watermark_cmd[] = "Watermark";

void ary_watermark_encode(const struct ary_watermark *mark, uint8_t out[ARY_WATERMARK_BYTES])
{
	uint8_t line[ARY_WATERMARK_BYTES];
	const size_t room = sizeof(line) - ARY_RECORD_TRAILER_BYTES;
	/* Clamp the time: a wrong host clock could give a number that the parser of this line
	 * refuses. */
	uint64_t time_ms = mark->time_ms < ARY_SEQ_MAX ? mark->time_ms : ARY_SEQ_MAX;

	int printed = snprintf((char *)line, room,
			       "{\"seq\":%" PRIu64 ",\"time\":%" PRIu64 ",\"cmd\":\"%s\","
			       "\"log\":%" PRIu64 ",\"durable\":%" PRIu64,
			       mark->seq, time_ms, watermark_cmd, mark->log, mark->durable_bytes);
	ARY_CHECK(printed > 0 && (size_t)printed < room);
	/* Pad with spaces, which overwrite the rest of a longer previous line. */
	memset(out, ' ', ARY_WATERMARK_BYTES);
	out[ARY_WATERMARK_BYTES - 1] = '\n';
	memcpy(out, line, (size_t)(ary_record_put_trailer(line + printed, line) - line));
}

static enum ary_status read_fields(const struct ary_fields *fields, struct ary_watermark *out)
{
	struct ary_watermark mark = {.seq = 0};
	struct ary_bytes cmd;

	enum ary_status status = ary_fields_string(fields, "cmd", &cmd);
	if (status == ARY_OK && !ary_bytes_equal(cmd, ary_bytes_of(watermark_cmd)))
		status = ary_fields_refuse(fields, "cmd", "is not that of a watermark");
	if (status == ARY_OK)
		status = ary_fields_number(fields, "seq", 1, &mark.seq);
	if (status == ARY_OK)
		status = ary_fields_number(fields, "time", 0, &mark.time_ms);
	if (status == ARY_OK)
		status = ary_fields_number(fields, "log", 0, &mark.log);
	if (status == ARY_OK)
		status = ary_fields_number(fields, "durable", 1, &mark.durable_bytes);
	if (status == ARY_OK)
		*out = mark;
	return status;
}

enum ary_status ary_watermark_decode(struct ary_bytes bytes, struct ary_watermark *out,
				     struct ary_error *err)
{
	const uint8_t *newline = bytes.size > 0 ? memchr(bytes.data, '\n', bytes.size) : NULL;
	struct ary_fields fields = {.err = err};
	json_t *root;

	if (newline == NULL)
		return ary_fail(err, ARY_CORRUPT, "the line lacks its newline");
	struct ary_bytes line = {bytes.data, (size_t)(newline - bytes.data) + 1};
	if (!ary_record_intact(line))
		return ary_fail(err, ARY_CORRUPT, "the checksum does not match");
	enum ary_status status = ary_fields_parse(line, &fields, &root);
	if (status != ARY_OK)
		return status;
	status = read_fields(&fields, out);
	json_decref(root);
	return status;
}
