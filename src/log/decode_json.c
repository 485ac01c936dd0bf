/* SPDX-License-Identifier: MIT */
/* The slow path of the record decoder: parses any valid line with jansson, also one with another
 * order of fields, unknown fields, or spaces and escapes that this program does not write. */
#include "log/decode_json.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "log/filename.h"
#include "log/json_guard.h"
#include "log/meta.h"
#include "log/record.h"
#include "log/record_private.h"

static json_t *load_guarded(struct ary_bytes text, size_t flags, bool is_change,
			    json_error_t *error)
{
	ary_json_guard_begin();
	if (is_change)
		ary_json_guard_limit_change();
	json_t *root = json_loadb((const char *)text.data, text.size, flags, error);
	ary_json_guard_end();
	return root;
}

json_t *ary_fields_load(struct ary_bytes text, size_t flags, json_error_t *error)
{
	return load_guarded(text, flags, false, error);
}

/* jansson refuses a line that has an integer of more than 63 bits, even in an ignored field. The
 * line is then parsed again with all integers as doubles, which are exact up to ARY_SEQ_MAX. */
static json_t *load(struct ary_bytes line, size_t flags, bool is_change, json_error_t *error)
{
	flags |= JSON_REJECT_DUPLICATES | JSON_ALLOW_NUL;
	json_t *root = load_guarded(line, flags, is_change, error);

	if (root == NULL && !ary_json_guard_has_failed() &&
	    json_error_code(error) == json_error_numeric_overflow)
		root = load_guarded(line, flags | JSON_DECODE_INT_AS_REAL, is_change, error);
	return root;
}

/* Parses TEXT with jansson's FLAGS. */
static enum ary_status parse(struct ary_bytes text, size_t flags, struct ary_fields *fields,
			     json_t **out, json_error_t *error)
{
	json_t *root = load(text, flags, fields->is_change, error);
	if (root == NULL && ary_json_guard_has_failed())
		return ary_fail(fields->err, ARY_NO_MEMORY, "no memory to decode a line");
	if (root == NULL)
		return ary_fail(fields->err, ARY_CORRUPT, "not JSON: %s", error->text);
	fields->object = root;
	*out = root;
	return ARY_OK;
}

enum ary_status ary_fields_parse(struct ary_bytes line, struct ary_fields *fields, json_t **out)
{
	json_error_t error = {.line = 0}; /* jansson leaves `error` unset if memory runs out */

	/* A newline always ends a line, even if JSON would allow it as space. */
	if (memchr(line.data, '\n', line.size - 1) != NULL)
		return ary_fail(fields->err, ARY_CORRUPT, "a newline inside the line");
	return parse(line, 0, fields, out, &error);
}

enum ary_status ary_fields_parse_first(struct ary_bytes text, struct ary_fields *fields,
				       json_t **out, size_t *size_out)
{
	json_error_t error = {.line = 0};

	enum ary_status status = parse(text, JSON_DISABLE_EOF_CHECK, fields, out, &error);
	if (status == ARY_OK)
		*size_out = (size_t)error.position;
	return status;
}

enum ary_status ary_fields_number(const struct ary_fields *fields, const char *name, uint64_t min,
				  uint64_t *out)
{
	const json_t *field = json_object_get(fields->object, name);

	if (field == NULL)
		return ary_fields_refuse(fields, name, "is missing");
	/* Accept reals, too: some programs write 1763796000000 as 1.763796e12, or add ".0". */
	if (!json_is_number(field))
		return ary_fields_refuse(fields, name, "is not a whole number");
	/* A double suffices: it is exact up to ARY_SEQ_MAX, and larger numbers stay above that. */
	double number = json_number_value(field);
	if (number < (double)min || number > (double)ARY_SEQ_MAX)
		return ary_fields_refuse(fields, name, "is out of range");
	if ((double)(uint64_t)number < number)
		return ary_fields_refuse(fields, name, "is not a whole number");
	*out = (uint64_t)number;
	return ARY_OK;
}

enum ary_status ary_fields_string(const struct ary_fields *fields, const char *name,
				  struct ary_bytes *out)
{
	const json_t *field = json_object_get(fields->object, name);

	if (!json_is_string(field))
		return ary_fields_refuse(fields, name,
					 field != NULL ? "is not a string" : "is missing");
	out->data = (const uint8_t *)json_string_value(field);
	out->size = json_string_length(field);
	return ARY_OK;
}

/* Copies TEXT, which jansson owns, to the scratch buffer, which has room for it. */
static struct ary_bytes keep(const struct ary_fields *fields, struct ary_bytes text)
{
	uint8_t *start = fields->scratch->data + fields->scratch->size;

	memcpy(start, text.data, text.size);
	fields->scratch->size += text.size;
	return (struct ary_bytes){start, text.size};
}

/* Reads `by`, the name of the access token that wrote the record. */
static enum ary_status read_by(const struct ary_fields *fields, struct ary_bytes *out)
{
	struct ary_bytes text;

	if (!ary_fields_has(fields, "by"))
		return ARY_OK;
	enum ary_status status = ary_fields_string(fields, "by", &text);
	if (status == ARY_OK)
		*out = keep(fields, text);
	return status;
}

/* Copies the string field NAME to `scratch`. It must be printable ASCII, at most BYTES_MAX long. */
static enum ary_status read_word(const struct ary_fields *fields, const char *name,
				 size_t bytes_max, struct ary_bytes *out)
{
	struct ary_bytes text;

	enum ary_status status = ary_fields_string(fields, name, &text);
	if (status != ARY_OK)
		return status;
	if (!ary_record_word_valid(text, bytes_max))
		return ary_fields_refuse(fields, name, "is not printable ASCII or too long");
	*out = keep(fields, text);
	return ARY_OK;
}

static enum ary_status read_base64(const struct ary_fields *fields, const char *name,
				   struct ary_bytes *out)
{
	struct ary_bytes text;
	size_t start = fields->scratch->size;

	enum ary_status status = ary_fields_string(fields, name, &text);
	if (status != ARY_OK)
		return status;
	status = ary_base64_decode(text, fields->scratch);
	if (status == ARY_NO_MEMORY)
		return ary_fail(fields->err, status, "no memory to decode a line");
	if (status != ARY_OK)
		return ary_fields_refuse(fields, name, "is not base64");
	*out = (struct ary_bytes){fields->scratch->data + start, fields->scratch->size - start};
	return ARY_OK;
}

const struct ary_field_names ary_field_key = {"key", "key_b64"};
const struct ary_field_names ary_field_value = {"value", "value_b64"};

enum ary_status ary_fields_bytes(const struct ary_fields *fields, struct ary_field_names names,
				 struct ary_bytes *out)
{
	struct ary_bytes text;

	if (ary_fields_has(fields, names.base64)) {
		if (ary_fields_has(fields, names.text))
			return ary_fields_refuse(fields, names.base64,
						 "cannot be combined with its text form");
		return read_base64(fields, names.base64, out);
	}
	enum ary_status status = ary_fields_string(fields, names.text, &text);
	if (status != ARY_OK)
		return status;
	if (!fields->allow_nul && text.size > 0 && memchr(text.data, 0, text.size) != NULL)
		return ary_fields_refuse(fields, names.text, "has a U+0000");
	*out = keep(fields, text);
	return ARY_OK;
}

/* Appends the metadata pair NAME, TEXT to the JSON object at offset START of `scratch`. */
static enum ary_status read_member(const struct ary_fields *fields, size_t start, const char *name,
				   const json_t *text)
{
	struct ary_error err;

	if (!json_is_string(text))
		return ary_fields_refuse(fields, "meta", "is not an object of strings");
	const struct ary_bytes value = {(const uint8_t *)json_string_value(text),
					json_string_length(text)};
	enum ary_status status =
		ary_meta_add(fields->scratch, start, ary_bytes_of(name), value, &err);
	if (status == ARY_NO_MEMORY)
		return ary_fail(fields->err, status, "no memory to decode a line");
	return status == ARY_OK ? status : ary_fields_refuse(fields, "meta", err.text);
}

static enum ary_status read_meta(const struct ary_fields *fields, struct ary_bytes *out)
{
	json_t *object = json_object_get(fields->object, "meta");
	size_t start = fields->scratch->size;
	enum ary_status status = ARY_OK;
	const char *name;
	json_t *text;

	if (object == NULL)
		return ARY_OK;
	if (!json_is_object(object))
		return ary_fields_refuse(fields, "meta", "is not an object of strings");
	json_object_foreach(object, name, text) {
		status = read_member(fields, start, name, text);
		if (status != ARY_OK)
			return status;
	}
	*out = (struct ary_bytes){fields->scratch->data + start, fields->scratch->size - start};
	return ARY_OK;
}

static enum ary_status read_sha256(const struct ary_fields *fields, struct ary_bytes *out)
{
	struct ary_bytes digits;
	uint8_t *start = fields->scratch->data + fields->scratch->size;

	if (!ary_fields_has(fields, "sha256"))
		return ARY_OK;
	enum ary_status status = ary_fields_string(fields, "sha256", &digits);
	if (status != ARY_OK)
		return status;
	if (!ary_record_parse_sha256(digits, start))
		return ary_fields_refuse(fields, "sha256", "is not 64 hexadecimal digits");
	fields->scratch->size += ARY_RECORD_SHA256_BYTES;
	*out = (struct ary_bytes){start, ARY_RECORD_SHA256_BYTES};
	return ARY_OK;
}

/* Checks that there is a value, without decoding it. */
static enum ary_status check_value(const struct ary_fields *fields)
{
	struct ary_bytes text;

	if (!ary_fields_has(fields, ary_field_value.base64))
		return ary_fields_string(fields, ary_field_value.text, &text);
	if (ary_fields_has(fields, ary_field_value.text))
		return ary_fields_refuse(fields, ary_field_value.base64,
					 "cannot be combined with its text form");
	return ary_fields_string(fields, ary_field_value.base64, &text);
}

/* Reads the value. Without WITH_VALUE it only checks that there is one, and *OUT is untouched. */
static enum ary_status read_value(const struct ary_fields *fields, bool with_value,
				  struct ary_bytes *out)
{
	return with_value ? ary_fields_bytes(fields, ary_field_value, out) : check_value(fields);
}

/* Reads `parts`, the JSON member that describes a large value. Fails if there is a value too. */
static enum ary_status read_large(const struct ary_fields *fields, struct ary_record_large *out)
{
	struct ary_fields inner = *fields;
	struct ary_record_large large = {0};

	if (ary_fields_has(fields, ary_field_value.text) ||
	    ary_fields_has(fields, ary_field_value.base64))
		return ary_fields_refuse(fields, "parts", "cannot be combined with a value");
	inner.object = json_object_get(fields->object, "parts");
	if (!json_is_object(inner.object))
		return ary_fields_refuse(fields, "parts", "is not an object");
	enum ary_status status = ary_fields_number(&inner, "upload", 1, &large.upload);
	if (status == ARY_OK)
		status = ary_fields_number(&inner, "count", 1, &large.count);
	if (status == ARY_OK)
		status = ary_fields_number(&inner, "part_bytes", 1, &large.part_bytes);
	if (status == ARY_OK)
		status = ary_fields_number(&inner, "size", 1, &large.size);
	if (status == ARY_OK && !ary_record_large_valid(&large, UINT64_MAX))
		return ary_fields_refuse(fields, "parts", "has an invalid count or size");
	if (status == ARY_OK)
		*out = large;
	return status;
}

#define READ_WORD(name, bytes_max) \
	if (status == ARY_OK && ary_fields_has(fields, #name)) \
		status = read_word(fields, #name, bytes_max, &out->attributes.name);

enum ary_status ary_fields_content(const struct ary_fields *fields, bool with_value,
				   struct ary_record *out)
{
	enum ary_status status = ARY_OK;

	ARY_ATTRIBUTE_WORDS(READ_WORD)
	if (status == ARY_OK && ary_fields_has(fields, "expires"))
		status = ary_fields_number(fields, "expires", 1, &out->attributes.expires_ms);
	if (status == ARY_OK)
		status = read_meta(fields, &out->attributes.meta);
	if (status == ARY_OK)
		status = read_sha256(fields, &out->attributes.sha256);
	if (status != ARY_OK)
		return status;
	if (ary_fields_has(fields, "parts"))
		return read_large(fields, &out->large);
	return read_value(fields, with_value, &out->value);
}

/* Reads the durability, which must not be empty. */
static enum ary_status read_durability(const struct ary_fields *fields, struct ary_record *record)
{
	enum ary_status status =
		read_word(fields, "durability", ARY_RECORD_TYPE_BYTES_MAX, &record->durability);

	if (status == ARY_OK && record->durability.size == 0)
		return ary_fields_refuse(fields, "durability", "is empty");
	return status;
}

static enum ary_status read_key(const struct ary_fields *fields, struct ary_record *record)
{
	enum ary_status status = ary_fields_bytes(fields, ary_field_key, &record->key);

	if (status != ARY_OK)
		return status;
	if (record->key.size == 0)
		return ary_fields_refuse(fields, "key", "is empty");
	/* `prev` is required in an Expire, and optional otherwise. */
	if (ary_fields_has(fields, "prev") || record->op == ARY_OP_EXPIRE)
		status = ary_fields_number(fields, "prev", 1, &record->prev);
	if (record->op == ARY_OP_EXPIRE)
		return status;
	if (status == ARY_OK)
		status = read_by(fields, &record->by);
	if (status != ARY_OK || !ary_fields_has(fields, "batch"))
		return status;
	return ary_fields_number(fields, "batch", record->seq, &record->batch);
}

static enum ary_status read_command(const struct ary_fields *fields, bool with_value,
				    struct ary_record *record)
{
	enum ary_status status = read_key(fields, record);

	if (status != ARY_OK || record->op != ARY_OP_SET)
		return status;
	status = ary_fields_content(fields, with_value, record);
	if (status == ARY_OK && record->large.count > 0 && record->large.upload >= record->seq)
		return ary_fields_refuse(fields, "parts",
					 "names an upload that is not before this record");
	return status;
}

static enum ary_status read_part(const struct ary_fields *fields, bool with_value,
				 struct ary_record *record)
{
	enum ary_status status = ary_fields_number(fields, "upload", 1, &record->upload);

	if (status == ARY_OK)
		status = ary_fields_number(fields, "part", 0, &record->part);
	if (status == ARY_OK && !ary_record_part_valid(record))
		return ary_fields_refuse(fields, "part", "is out of range for its upload");
	if (status == ARY_OK)
		status = read_value(fields, with_value, &record->value);
	if (status == ARY_OK && record->value.size > ARY_RECORD_PART_BYTES_MAX)
		return ary_fields_refuse(fields, ary_field_value.base64, "is longer than a part");
	return status;
}

static enum ary_status read_merged(const struct ary_fields *fields, struct ary_record *record)
{
	enum ary_status status = ary_fields_number(fields, "base", 0, &record->base);

	if (status == ARY_OK && ary_fields_has(fields, "cleaned"))
		status = ary_fields_number(fields, "cleaned", 1, &record->cleaned);
	if (status != ARY_OK || !ary_fields_has(fields, "merges"))
		return status;
	status = ary_fields_number(fields, "merges", 1, &record->merges);
	return status == ARY_OK ? ary_fields_number(fields, "others", 0, &record->others) : status;
}

/* Copies the array `members` as JSON text. members.h parses its contents. */
static enum ary_status read_members(const struct ary_fields *fields, struct ary_record *record)
{
	const json_t *members = json_object_get(fields->object, "members");
	struct ary_buf *scratch = fields->scratch;
	size_t room = scratch->capacity - scratch->size;

	if (!json_is_array(members))
		return ary_fields_refuse(fields, "members", "is not an array");
	size_t size =
		json_dumpb(members, (char *)scratch->data + scratch->size, room, JSON_COMPACT);
	/* An array has at least two bytes, so 0 means that json_dumpb has failed. */
	if (size == 0)
		return ary_fail(fields->err, ARY_NO_MEMORY, "no memory to decode a line");
	if (size > room)
		return ary_fields_refuse(fields, "members", "is too long");
	record->members = (struct ary_bytes){scratch->data + scratch->size, size};
	scratch->size += size;
	return ARY_OK;
}

static enum ary_status read_first_line(const struct ary_fields *fields, struct ary_record *record)
{
	enum ary_status status = ary_fields_number(fields, "version", 0, &record->version);

	if (status == ARY_OK)
		status = ary_fields_number(fields, "log", 0, &record->log);
	if (status != ARY_OK)
		return status;
	if (record->op != ARY_OP_LOG)
		return read_merged(fields, record);
	status = read_durability(fields, record);
	if (status == ARY_OK && ary_record_version_is_replicated(record->version))
		status = ary_fields_number(fields, "term", 1, &record->term);
	return status;
}

/* Reads a Seal's reference to an archive file: the fields `history` and `history_time`. */
static enum ary_status read_archive_ref(const struct ary_fields *fields,
					struct ary_archive_ref *out)
{
	struct ary_bytes name;

	if (!ary_fields_has(fields, "history"))
		return ARY_OK;
	enum ary_status status = ary_fields_string(fields, "history", &name);
	/* jansson's strings are NUL-terminated. */
	if (status == ARY_OK &&
	    !ary_filename_parse_archive((const char *)name.data, &out->seq, &out->id))
		return ary_fields_refuse(fields, "history", "is not the name of a history file");
	return status == ARY_OK ? ary_fields_number(fields, "history_time", 0, &out->time_ms)
				: status;
}

/* Reads the archive fields of a Seal into a struct at the beginning of the scratch buffer. That
 * overwrites nothing, because a Seal has no other strings that borrow from the buffer. */
static enum ary_status read_archive(const struct ary_fields *fields, struct ary_record *record)
{
	static const struct ary_field_names except = {"except", "except_b64"};
	struct ary_record_archive archive = {.has_since = ary_fields_has(fields, "since")};
	enum ary_status status = ARY_OK;

	if (!archive.has_since && !ary_fields_has(fields, "history") &&
	    !ary_fields_has(fields, "log_bytes"))
		return ARY_OK;
	if (archive.has_since)
		status = ary_fields_number(fields, "since", 0, &archive.since);
	if (status == ARY_OK && archive.has_since)
		status = ary_fields_number(fields, "since_time", 0, &archive.since_ms);
	if (status == ARY_OK && ary_fields_has(fields, "log_bytes"))
		status = ary_fields_number(fields, "log_bytes", 1, &archive.log_bytes);
	if (status == ARY_OK)
		status = read_archive_ref(fields, &archive.newest);
	if (status != ARY_OK)
		return status;
	fields->scratch->size = sizeof(archive);
	if (ary_fields_has(fields, except.text) || ary_fields_has(fields, except.base64))
		status = ary_fields_bytes(fields, except, &archive.except);
	record->archive = memcpy(fields->scratch->data, &archive, sizeof(archive));
	return status;
}

static enum ary_status read_seal(const struct ary_fields *fields, struct ary_record *record)
{
	enum ary_status status = ary_fields_number(fields, "lines", 0, &record->lines);

	record->has_purged_seq = ary_fields_has(fields, "forgotten");
	if (status == ARY_OK && record->has_purged_seq)
		status = ary_fields_number(fields, "forgotten", 0, &record->purged_seq);
	if (status == ARY_OK && ary_fields_has(fields, "needs"))
		status = ary_fields_number(fields, "needs", 1, &record->needs);
	return status == ARY_OK ? read_archive(fields, record) : status;
}

static enum ary_status read_mark(const struct ary_fields *fields, struct ary_record *record)
{
	const json_t *clean = json_object_get(fields->object, "clean");

	if (clean != NULL && !json_is_boolean(clean))
		return ary_fields_refuse(fields, "clean", "is neither true nor false");
	record->clean = json_is_true(clean);
	record->has_committed = ary_fields_has(fields, "committed");
	if (record->has_committed) {
		enum ary_status status =
			ary_fields_number(fields, "committed", 0, &record->committed);
		if (status != ARY_OK)
			return status;
	}
	return ary_fields_has(fields, "durability") ? read_durability(fields, record) : ARY_OK;
}

static enum ary_status read_jump(const struct ary_fields *fields, struct ary_record *record)
{
	enum ary_status status = ary_fields_number(fields, "prev", 1, &record->prev);

	return status == ARY_OK && record->prev + ARY_SEQ_JUMP_MIN > record->seq
		       ? ary_fields_refuse(fields, "prev", "is not far enough below seq")
		       : status;
}

/* Reads a Term or a Members record. */
static enum ary_status read_raft_record(const struct ary_fields *fields, struct ary_record *record)
{
	enum ary_status status = ARY_OK;

	if (ary_fields_has(fields, "timelines"))
		status = read_word(fields, "timelines", SIZE_MAX, &record->timelines);
	if (status != ARY_OK)
		return status;
	return record->op == ARY_OP_TERM ? ary_fields_number(fields, "term", 1, &record->term)
					 : read_members(fields, record);
}

/* Reads the fields that are specific to the record's op. */
static enum ary_status read_op_fields(const struct ary_fields *fields, bool with_value,
				      struct ary_record *record)
{
	switch (record->op) {
	case ARY_OP_SET:
	case ARY_OP_RM:
	case ARY_OP_EXPIRE:
		return read_command(fields, with_value, record);
	case ARY_OP_LOG:
	case ARY_OP_BASE:
	case ARY_OP_MERGE:
		return read_first_line(fields, record);
	case ARY_OP_SEAL:
		return read_seal(fields, record);
	case ARY_OP_MARK:
		return read_mark(fields, record);
	case ARY_OP_PART:
		return read_part(fields, with_value, record);
	case ARY_OP_TERM:
	case ARY_OP_MEMBERS:
		return read_raft_record(fields, record);
	case ARY_OP_DROP:
		return ary_fields_number(fields, "upload", 1, &record->upload);
	case ARY_OP_JUMP:
		return read_jump(fields, record);
	case ARY_OP_PLACEMENT:
	case ARY_OP_UNKNOWN:
		break;
	}
	return ARY_OK;
}

static enum ary_status read_object(const struct ary_fields *fields, bool with_value,
				   struct ary_record *record)
{
	struct ary_bytes cmd;

	enum ary_status status = ary_fields_number(fields, "seq", 1, &record->seq);
	if (status == ARY_OK)
		status = ary_fields_number(fields, "time", 0, &record->time_ms);
	if (status == ARY_OK)
		status = ary_fields_string(fields, "cmd", &cmd);
	if (status != ARY_OK)
		return status;
	record->op = ary_record_op_of(cmd);
	record->has_durable = ary_fields_has(fields, "durable");
	if (record->has_durable)
		status = ary_fields_number(fields, "durable", 0, &record->durable_bytes);
	return status == ARY_OK ? read_op_fields(fields, with_value, record) : status;
}

enum ary_status ary_record_decode_json(struct ary_bytes line, bool with_value,
				       struct ary_buf *scratch, struct ary_record *out,
				       struct ary_error *err)
{
	struct ary_fields fields = {.scratch = scratch, .err = err, .is_change = true};
	struct ary_record record = {0};
	json_t *root = NULL;

	/* Decoded text is never longer than the line, so SCRATCH will not move. */
	if (!ary_buf_reserve(scratch, line.size + sizeof(struct ary_record_archive)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory to decode a line");
	enum ary_status status = ary_fields_parse(line, &fields, &root);
	if (status != ARY_OK)
		return status;
	if (json_is_object(root))
		status = read_object(&fields, with_value, &record);
	else
		status = ary_fail(err, ARY_CORRUPT, "not a JSON object");
	json_decref(root);
	if (status == ARY_OK)
		*out = record;
	return status;
}
