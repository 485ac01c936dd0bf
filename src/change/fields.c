/* SPDX-License-Identifier: MIT */
#include "change/fields.h"

#include "base/etag.h"
#include "base/number.h"
#include "change/field_check.h"

/* The command names that are accepted in lines without a checksum. */
static const struct {
	const char *name;
	enum ary_change_op op;
} commands[] = {
	{"Set", ARY_CHANGE_SET},   {"set", ARY_CHANGE_SET},   {"Rm", ARY_CHANGE_RM},
	{"rm", ARY_CHANGE_RM},	   {"Get", ARY_CHANGE_NONE},  {"get", ARY_CHANGE_NONE},
	{"Expire", ARY_CHANGE_RM}, {"Part", ARY_CHANGE_PART}, {"Reset", ARY_CHANGE_RESET},
	{"Mark", ARY_CHANGE_MARK},
};

bool ary_change_find_command(struct ary_bytes name, enum ary_change_op *out)
{
	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++) {
		if (ary_bytes_equal(name, ary_bytes_of(commands[i].name))) {
			*out = commands[i].op;
			return true;
		}
	}
	return false;
}

bool ary_change_find_batch_command(struct ary_bytes name, enum ary_change_op *out)
{
	static const char *const names[] = {
		[ARY_CHANGE_SET] = "Set",
		[ARY_CHANGE_RM] = "Rm",
		[ARY_CHANGE_CHECK] = "Check",
	};

	for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (ary_bytes_equal(name, ary_bytes_of(names[i]))) {
			*out = (enum ary_change_op)i;
			return true;
		}
	}
	return false;
}

/* Reads `ttl`: a number of seconds, or a duration string such as "15m". */
static enum ary_status read_ttl(const struct ary_fields *fields, uint64_t *out)
{
	const json_t *ttl = json_object_get(fields->object, "ttl");
	struct ary_bytes text;

	/* Round a fraction up. json_real_value is 0 for other types. */
	double seconds = json_real_value(ttl);
	if (seconds > 0 && seconds <= (double)ARY_SEQ_MAX) {
		*out = (uint64_t)seconds;
		*out += (double)*out < seconds;
		return ARY_OK;
	}
	if (!json_is_string(ttl))
		return ary_fields_number(fields, "ttl", 1, out);
	text.data = (const uint8_t *)json_string_value(ttl);
	text.size = json_string_length(ttl);
	if (!ary_parse_duration(text, 1000, out) || *out == 0)
		return ary_fields_refuse(fields, "ttl", "is not a time such as 90s, 15m or 1h30m");
	return ARY_OK;
}

static enum ary_status read_set(const struct ary_fields *fields, struct ary_change *out)
{
	struct ary_record record = {0};
	enum ary_status status = ary_fields_content(fields, true, &record);

	if (status == ARY_OK && ary_fields_has(fields, "ttl"))
		status = read_ttl(fields, &out->ttl_s);
	if (status == ARY_OK && out->ttl_s > ARY_TTL_SECONDS_MAX)
		return ary_fields_refuse(fields, "ttl", "is longer than 100 years");
	if (status == ARY_OK && out->ttl_s > 0 && record.attributes.expires_ms > 0)
		return ary_fields_refuse(fields, "ttl", "cannot be combined with expires");
	if (status == ARY_OK)
		status = ary_field_check_expires(fields, record.attributes.expires_ms);
	out->value = record.value;
	out->attributes = record.attributes;
	out->large = record.large;
	return status;
}

bool ary_change_parse_etag(struct ary_bytes tag, uint64_t *out)
{
	if (!ary_etag_unquote(&tag) && ary_bytes_start_with(tag, ary_bytes_of("W/")))
		tag = ary_bytes_skip(tag, 2);
	return ary_etag_read(tag, out);
}

/* Reads `if_seq`, the revision that the key must have: a number, or a string with an ETag. */
static enum ary_status read_if_seq(const struct ary_fields *fields, uint64_t *out)
{
	struct ary_bytes tag;

	if (!json_is_string(json_object_get(fields->object, "if_seq")))
		return ary_fields_number(fields, "if_seq", 0, out);
	enum ary_status status = ary_fields_string(fields, "if_seq", &tag);
	if (status != ARY_OK || ary_change_parse_etag(tag, out))
		return status;
	return ary_fields_refuse(fields, "if_seq", "is not an ETag");
}

enum ary_status ary_change_read(const struct ary_fields *fields, enum ary_change_op op,
				struct ary_change *out)
{
	struct ary_change change = {.op = op, .has_if_seq = ary_fields_has(fields, "if_seq")};
	enum ary_status status = ary_fields_bytes(fields, ary_field_key, &change.key);

	if (status == ARY_OK && change.key.size == 0)
		status = ary_fields_refuse(fields, "key", "is empty");
	if (status == ARY_OK && (change.has_if_seq || op == ARY_CHANGE_CHECK))
		status = read_if_seq(fields, &change.if_seq);
	if (status == ARY_OK && op == ARY_CHANGE_SET)
		status = read_set(fields, &change);
	if (status == ARY_OK)
		*out = change;
	return status;
}
