/* SPDX-License-Identifier: MIT */
#include "change/change.h"

#include <inttypes.h>
#include <string.h>

#include "base/number.h"
#include "change/feed_line.h"
#include "change/field_check.h"
#include "change/fields.h"
#include "change/format_hint.h"
#include "change/plain_line.h"
#include "log/json_string.h"
#include "log/record.h"
#include "log/record_private.h"

/* The start of a line with seq 0. Only a change feed writes such lines; seqs in the log begin at
 * 1. */
static const char feed_start[] = "{\"seq\":0,";

static const struct ary_field_names prefix_field = {"prefix", "prefix_b64"};

/* Converts RECORD to a change with the command OP. */
static struct ary_change change_of(const struct ary_record *record, enum ary_change_op op)
{
	return (struct ary_change){
		.op = op,
		.seq = record->seq,
		.time_ms = record->time_ms,
		.key = record->key,
		.value = record->value,
		.attributes = record->attributes,
		.large = record->large,
		.expired = record->op == ARY_OP_EXPIRE,
		.upload = record->upload,
		.part = record->part,
	};
}

/* Converts RECORD, a record of our own log, to a change. */
static enum ary_status read_record(const struct ary_record *record, struct ary_change *out,
				   struct ary_error *err)
{
	enum ary_change_op op = ARY_CHANGE_NONE;

	if (record->op == ARY_OP_UNKNOWN || record->version > ARY_FORMAT_VERSION_MAX)
		return ary_fail(err, ARY_UNSUPPORTED, "only a later version understands this");
	if (record->op == ARY_OP_SET)
		op = ARY_CHANGE_SET;
	else if (record->op == ARY_OP_RM || record->op == ARY_OP_EXPIRE)
		op = ARY_CHANGE_RM;
	else if (record->op == ARY_OP_PART)
		op = ARY_CHANGE_PART;
	else if (record->op == ARY_OP_MARK)
		op = ARY_CHANGE_MARK;
	*out = change_of(record, op);
	return ARY_OK;
}

/* Decodes a record of our own log. The caller has verified its checksum. */
static enum ary_status decode_log_line(struct ary_bytes line, struct ary_buf *scratch,
				       struct ary_change *out, struct ary_error *err)
{
	struct ary_record record;
	enum ary_status status = ary_record_decode(line, scratch, &record, err);

	return status == ARY_OK ? read_record(&record, out, err) : status;
}

static enum ary_status decode_reset(const struct ary_fields *fields, struct ary_change *out)
{
	struct ary_change change = {.op = ARY_CHANGE_RESET};
	enum ary_status status = ary_fields_bytes(fields, prefix_field, &change.key);

	if (status == ARY_OK)
		*out = change;
	return status;
}

/* Reads the number field NAME, if it is present. */
static enum ary_status read_optional(const struct ary_fields *fields, const char *name,
				     uint64_t *out)
{
	return ary_fields_has(fields, name) ? ary_fields_number(fields, name, 0, out) : ARY_OK;
}

/* Decodes a Mark, from a feed or from the log. */
static enum ary_status decode_mark(const struct ary_fields *fields, struct ary_change *out)
{
	struct ary_change change = {.op = ARY_CHANGE_MARK};
	const json_t *partial = json_object_get(fields->object, "partial");
	enum ary_status status = read_optional(fields, "seq", &change.seq);

	if (status == ARY_OK)
		status = read_optional(fields, "time", &change.time_ms);
	if (status == ARY_OK)
		status = read_optional(fields, "store", &change.store);
	if (status == ARY_OK)
		status = read_optional(fields, "timeline", &change.timeline);
	if (status == ARY_OK)
		status = read_optional(fields, "series", &change.position.series);
	if (status == ARY_OK)
		status = read_optional(fields, "offset", &change.position.offset);
	if (status == ARY_OK && partial != NULL && !json_is_boolean(partial))
		status = ary_fields_refuse(fields, "partial", "is neither true nor false");
	change.partial = json_is_true(partial);
	change.elsewhere = json_is_true(json_object_get(fields->object, "elsewhere"));
	if (status == ARY_OK)
		*out = change;
	return status;
}

/* Decodes a Reset or a Mark. The caller has verified the line's checksum. */
static enum ary_status decode_feed_line(const struct ary_fields *fields, struct ary_change *out)
{
	struct ary_bytes name;
	enum ary_status status = ary_fields_string(fields, "cmd", &name);

	if (status != ARY_OK)
		return status;
	if (ary_bytes_equal(name, ary_bytes_of("Reset")))
		return decode_reset(fields, out);
	if (ary_bytes_equal(name, ary_bytes_of("Mark")))
		return decode_mark(fields, out);
	return ary_fail(fields->err, ARY_UNSUPPORTED, "only a later version understands this");
}

static enum ary_status decode_part(const struct ary_fields *fields, struct ary_change *out)
{
	struct ary_change change = {.op = ARY_CHANGE_PART};
	enum ary_status status = ary_fields_number(fields, "upload", 1, &change.upload);

	if (status == ARY_OK)
		status = ary_fields_number(fields, "part", 0, &change.part);
	if (status == ARY_OK)
		status = ary_fields_bytes(fields, ary_field_value, &change.value);
	if (status == ARY_OK)
		*out = change;
	return status;
}

/* Decodes the fields of the command OP. */
static enum ary_status decode_command(const struct ary_fields *fields, enum ary_change_op op,
				      struct ary_change *out)
{
	if (op == ARY_CHANGE_PART)
		return decode_part(fields, out);
	if (op == ARY_CHANGE_RESET)
		return decode_reset(fields, out);
	if (op == ARY_CHANGE_MARK)
		return decode_mark(fields, out);
	if (op == ARY_CHANGE_NONE) {
		*out = (struct ary_change){.op = op};
		return ARY_OK;
	}
	enum ary_status status = ary_field_check_line(fields, op == ARY_CHANGE_SET);
	if (status == ARY_OK)
		status = ary_change_read(fields, op, out);
	if (status == ARY_OK)
		out->ignored = ary_field_check_ignored(fields, false);
	return status;
}

/* Decodes an object whose field `cmd` names the command. */
static enum ary_status decode_flat(const struct ary_fields *fields, struct ary_change *out)
{
	struct ary_bytes name;
	enum ary_change_op op = ARY_CHANGE_NONE;
	enum ary_status status = ary_fields_string(fields, "cmd", &name);

	if (status != ARY_OK)
		return status;
	/* A user may have stripped seq and checksum from our own log, for example with jq. So the
	 * names of control records are accepted here, too. */
	if (!ary_change_find_command(name, &op) && ary_record_op_of(name) == ARY_OP_UNKNOWN)
		return ary_fields_refuse(fields, "cmd",
					 ary_bytes_equal(name, ary_bytes_of("Check"))
						 ? "is a command that only a batch can have: POST "
						   "the changes to /changes as one JSON array"
						 : "is an unknown command");
	return decode_command(fields, op, out);
}

/* Decodes the form `{"Set":{...}}`: ROOT has one member, whose name is the command. */
static enum ary_status decode_tagged(struct ary_fields *fields, json_t *root,
				     struct ary_change *out)
{
	enum ary_change_op op;
	const char *name;
	json_t *inner;

	if (json_object_size(root) != 1)
		return ary_fields_refuse(fields, "cmd", "is missing");
	void *member = json_object_iter(root);
	name = json_object_iter_key(member);
	inner = json_object_iter_value(member);
	if (!ary_change_find_command(ary_bytes_of(name), &op))
		return ary_fail(fields->err, ARY_CORRUPT, "an unknown command");
	if (!json_is_object(inner))
		return ary_fields_refuse(fields, name, "is not an object");
	fields->object = inner;
	return decode_command(fields, op, out);
}

/* Whether the field `crc` in FIELDS, a parsed input line, equals the checksum in OWN. OWN is the
 * same line, encoded again in the canonical form of the log. */
static bool checksum_matches(const struct ary_fields *fields, const struct ary_buf *own)
{
	static const char before[] = ",\"crc\":\"";
	const uint8_t *trailer = own->data + own->size - ARY_RECORD_TRAILER_BYTES;
	const json_t *crc = json_object_get(fields->object, "crc");

	return json_string_length(crc) == ARY_HEX32_DIGITS &&
	       memcmp(trailer + sizeof(before) - 1, json_string_value(crc), ARY_HEX32_DIGITS) == 0;
}

/* Decodes the Mark or Reset in FIELDS to OUT. Encodes it again into OWN, in the canonical form of a
 * change feed, so that the caller can compare the checksums. */
static enum ary_status rewrite_feed_line(const struct ary_fields *fields, struct ary_buf *own,
					 struct ary_change *out)
{
	enum ary_status status = decode_feed_line(fields, out);
	struct ary_feed_mark mark = {.seq = 0};

	if (status == ARY_OK)
		status = ary_fields_number(fields, "time", 0, &mark.time_ms);
	if (status == ARY_OK)
		status = ary_fields_number(fields, "seq", 0, &mark.seq);
	if (status != ARY_OK)
		return status;
	mark.position = out->position;
	mark.store = out->store;
	mark.timeline = out->timeline;
	mark.is_partial = out->partial;
	mark.has_elsewhere = out->elsewhere;
	bool done = out->op == ARY_CHANGE_RESET ? ary_feed_line_reset(out->key, mark.time_ms, own)
						: ary_feed_line_mark(&mark, own);
	if (done && mark.has_elsewhere && !checksum_matches(fields, own)) {
		own->size = 0;
		mark.has_old_order = true;
		done = ary_feed_line_mark(&mark, own);
	}
	return done ? ARY_OK : ary_fail(fields->err, ARY_NO_MEMORY, "no memory to check a line");
}

/* Decodes the log record in LINE to OUT. Encodes it again into OWN, in the canonical form of the
 * log, so that the caller can compare the checksums. */
static enum ary_status rewrite_log_line(const struct ary_fields *fields, struct ary_bytes line,
					struct ary_buf *own, struct ary_change *out)
{
	struct ary_record record;
	enum ary_status status =
		ary_record_decode_json(line, true, fields->scratch, &record, fields->err);

	if (status == ARY_OK)
		status = read_record(&record, out, fields->err);
	if (status == ARY_OK && (out->op == ARY_CHANGE_SET || out->op == ARY_CHANGE_RM))
		out->ignored = ary_field_check_ignored(fields, true);
	return status == ARY_OK ? ary_record_encode(&record, own, fields->err) : status;
}

/* Decodes LINE, whose checksum does not match its bytes. Another program may have reformatted a
 * line of ours, with other spaces, escapes, number formats or field order. Such a line is accepted
 * if the checksum matches our canonical encoding of it. */
static enum ary_status decode_rewritten(const struct ary_fields *fields, struct ary_bytes line,
					struct ary_change *out)
{
	const json_t *seq = json_object_get(fields->object, "seq");
	struct ary_change change = {.op = ARY_CHANGE_NONE};
	struct ary_buf own = {0};
	enum ary_status status;

	fields->scratch->size = 0;
	if (json_number_value(seq) == 0 || ary_fields_has(fields, "store") ||
	    ary_fields_has(fields, "partial") || ary_fields_has(fields, "elsewhere"))
		status = rewrite_feed_line(fields, &own, &change);
	else
		status = rewrite_log_line(fields, line, &own, &change);
	if (status == ARY_OK && checksum_matches(fields, &own))
		*out = change;
	else if (status != ARY_NO_MEMORY)
		status = ary_fail(fields->err, ARY_CORRUPT,
				  "the checksum does not match: the line was changed. If that was "
				  "on purpose, remove its seq and crc");
	ary_buf_release(&own);
	return status;
}

/* Whether LINE has seq 0. Only a line of a change feed has that seq, never a log record. */
static bool is_feed_line(struct ary_bytes line)
{
	const size_t size = sizeof(feed_start) - 1;

	return line.size > size && memcmp(line.data, feed_start, size) == 0;
}

/* Decodes the change in ROOT, which is LINE parsed as JSON. Handles all forms of a line, except log
 * records with a valid checksum: the caller decodes those itself, unless they are Marks. */
static enum ary_status decode_object(struct ary_fields *fields, json_t *root, struct ary_bytes line,
				     struct ary_change *out)
{
	if (ary_record_intact(line))
		return decode_feed_line(fields, out);
	if (ary_fields_has(fields, "crc"))
		return decode_rewritten(fields, line, out);
	if (ary_fields_has(fields, "seq"))
		return ary_fail(fields->err, ARY_CORRUPT,
				"the line has a seq but no checksum: remove the seq, too");
	return ary_fields_has(fields, "cmd") ? decode_flat(fields, out)
					     : decode_tagged(fields, root, out);
}

enum ary_status ary_plain_line_decode_json(struct ary_bytes line, struct ary_buf *scratch,
					   struct ary_change *out, struct ary_error *err)
{
	struct ary_fields fields = {.scratch = scratch,
				    .err = err,
				    .is_change = true,
				    .allow_nul = true};
	const char *hint;
	json_t *root = NULL;
	enum ary_status status = ary_fields_parse(line, &fields, &root);

	if (status == ARY_OK && json_is_object(root)) {
		status = decode_object(&fields, root, line, out);
	} else if (status != ARY_NO_MEMORY) {
		hint = ary_format_hint(line);
		if (hint != NULL || status == ARY_OK)
			status = ary_fail(err, ARY_CORRUPT, "not a JSON object%s%s",
					  hint != NULL ? ", but " : "", hint != NULL ? hint : "");
	}
	json_decref(root);
	return status;
}

enum ary_status ary_change_decode(struct ary_bytes line, struct ary_buf *scratch,
				  struct ary_change *out, struct ary_error *err)
{
	scratch->size = 0;
	if (ary_bytes_skip_space(line).size == 0) {
		*out = (struct ary_change){.op = ARY_CHANGE_NONE};
		return ARY_OK;
	}
	if (!is_feed_line(line) && ary_record_intact(line)) {
		enum ary_status status = decode_log_line(line, scratch, out, err);
		/* A Mark is parsed a second time below, because the record decoder ignores the
		 * fields that a change feed adds to it. */
		if (status != ARY_OK || out->op != ARY_CHANGE_MARK)
			return status;
		scratch->size = 0;
	}
	if (!ary_buf_reserve(scratch, line.size))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to decode a line");
	if (ary_plain_line_decode(line, scratch, out))
		return ARY_OK;
	scratch->size = 0;
	return ary_plain_line_decode_json(line, scratch, out, err);
}

static bool append_member(struct ary_buf *out, const char *name, struct ary_bytes bytes)
{
	return ary_buf_append(out, ary_bytes_of(",")) &&
	       ary_json_string_append_member(out, name, bytes);
}

static bool append_attributes(struct ary_buf *out, const struct ary_attributes *stored)
{
	struct ary_attributes attributes = *stored;

	/* A stored expiry can be so large that an import would refuse it as a time in microseconds.
	 * Lower it, so that this line can be imported. */
	attributes.expires_ms = ary_field_check_limit_expires(attributes.expires_ms);
	if (!ary_buf_reserve(out, (size_t)ary_attributes_bytes_max(&attributes)))
		return false;
	out->size = (size_t)(ary_attributes_put(out->data + out->size, &attributes) - out->data);
	return true;
}

static bool append_part(struct ary_buf *out, const struct ary_change *change)
{
	return ary_buf_printf(out, "{\"cmd\":\"Part\",\"upload\":%" PRIu64 ",\"part\":%" PRIu64,
			      change->upload, change->part) &&
	       append_member(out, "value", change->value) &&
	       ary_buf_append(out, ary_bytes_of("}\n"));
}

static bool append_value(struct ary_buf *out, const struct ary_change *change)
{
	const struct ary_record_large *large = &change->large;

	if (large->count == 0)
		return append_member(out, "value", change->value);
	return ary_buf_printf(out,
			      ",\"parts\":{\"upload\":%" PRIu64 ",\"count\":%" PRIu64
			      ",\"part_bytes\":%" PRIu64 ",\"size\":%" PRIu64 "}",
			      large->upload, large->count, large->part_bytes, large->size);
}

static bool append_line(struct ary_buf *out, const struct ary_change *change)
{
	bool set = change->op == ARY_CHANGE_SET;

	if (change->op == ARY_CHANGE_PART)
		return append_part(out, change);
	return ary_buf_printf(out, "{\"cmd\":\"%s\"", set ? "Set" : "Rm") &&
	       append_member(out, "key", change->key) &&
	       (!change->has_if_seq ||
		ary_buf_printf(out, ",\"if_seq\":%" PRIu64, change->if_seq)) &&
	       (change->ttl_s == 0 || ary_buf_printf(out, ",\"ttl\":%" PRIu64, change->ttl_s)) &&
	       (!set || append_attributes(out, &change->attributes)) &&
	       (!set || append_value(out, change)) && ary_buf_append(out, ary_bytes_of("}\n"));
}

bool ary_change_encode(const struct ary_change *change, struct ary_buf *out)
{
	size_t size = out->size;

	if (append_line(out, change))
		return true;
	out->size = size;
	return false;
}

bool ary_change_read_mark(struct ary_bytes line, struct ary_change *out)
{
	struct ary_buf scratch = {.size = 0};
	bool is_mark = ary_feed_line_is(line, "Mark") &&
		       ary_change_decode(line, &scratch, out, NULL) == ARY_OK;

	ary_buf_release(&scratch);
	return is_mark;
}
