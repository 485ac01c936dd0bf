/* SPDX-License-Identifier: MIT */
/* Reduces each object to its traits: a set of bits for the telling names among its fields. A syntax
 * error only ends the sample, as its cut does. The chosen reader reports that error. */
#include "app/formats/json_detect.h"

#include <inttypes.h>

#include "app/formats/change_lines.h"
#include "app/formats/cloudflare.h"
#include "app/formats/consul.h"
#include "app/formats/etcd.h"
#include "app/formats/json.h"
#include "app/formats/json_stream.h"

enum {
	KEY = 1 << 0,
	VALUE = 1 << 1,
	NAME = 1 << 2,
	CMD = 1 << 3,
	OURS = 1 << 4, /* only a change has this field */
	FLAGS = 1 << 5,
	CONSUL = 1 << 6,
	WRANGLER = 1 << 7,
	ETCD_INNER = 1 << 8, /* a field of the header, or of a pair */
	ETCD_OUTER = 1 << 9,
	BAD_STATUS = 1 << 10,
	ERROR = 1 << 11,
	ERROR_TEXT = 1 << 12,
	ERROR_EXTRA = 1 << 13,
	WRAPPER = 1 << 14,   /* of {"Set":{...}} */
	ATTRIBUTE = 1 << 15, /* a further field of a change, whose name other files have too */
	CRC = 1 << 16,
	OTHER = 1 << 17,
};

/* clang-format off */
/* Names are compared ignoring case. `starts` has the possible first bytes of the value; "": any. */
static const struct {
	const char *name;
	const char *starts;
	unsigned trait;
} known[] = {
	{"key", "", KEY}, {"value", "", VALUE}, {"name", "", NAME}, {"cmd", "", CMD},
	{"key_b64", "", OURS}, {"value_b64", "", OURS}, {"crc", "", CRC},
	{"set", "{", WRAPPER}, {"rm", "{", WRAPPER},
	{"seq", "", ATTRIBUTE}, {"if_seq", "", ATTRIBUTE}, {"ttl", "", ATTRIBUTE},
	{"expires", "", ATTRIBUTE}, {"encoding", "", ATTRIBUTE}, {"meta", "", ATTRIBUTE},
	{"sha256", "", ATTRIBUTE},
	{"flags", "0123456789", FLAGS}, {"namespace", "", CONSUL}, {"partition", "", CONSUL},
	{"session", "", CONSUL}, {"lockindex", "", CONSUL}, {"createindex", "", CONSUL},
	{"modifyindex", "", CONSUL},
	{"base64", "", WRANGLER}, {"expiration", "", WRANGLER}, {"expiration_ttl", "", WRANGLER},
	{"metadata", "", WRANGLER},
	{"header", "{", ETCD_OUTER}, {"kvs", "[", ETCD_OUTER}, {"raft_term", "", ETCD_INNER},
	{"member_id", "", ETCD_INNER}, {"mod_revision", "", ETCD_INNER},
	{"status", "45", BAD_STATUS}, {"error", "", ERROR}, {"errors", "[", ERROR},
	{"title", "\"", ERROR_TEXT}, {"detail", "\"", ERROR | ERROR_TEXT},
	{"type", "\"", ERROR_TEXT}, {"message", "\"", ERROR_TEXT}, {"code", "", ERROR_EXTRA},
	{"instance", "", ERROR_EXTRA},
};
/* clang-format on */

static bool has_all(unsigned traits, unsigned wanted)
{
	return (traits & wanted) == wanted;
}

/* Whether TRAITS has all of REQUIRED, and nothing else but some of OPTIONAL. */
static bool fits(unsigned traits, unsigned required, unsigned optional)
{
	return (traits & ~optional) == required;
}

/* Returns the trait of the current member. */
static unsigned find_trait(struct ary_json_stream *stream)
{
	const struct ary_bytes name = {stream->name.data + 1, stream->name.size - 2};
	const int first = ary_json_stream_peek(stream);

	for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++) {
		const char *starts = known[i].starts;

		if (ary_bytes_are_caseless(name, known[i].name) &&
		    (*starts == '\0' || first == ARY_JSON_STREAM_END ||
		     strchr(starts, first) != NULL))
			return known[i].trait;
	}
	return OTHER;
}

/* Consumes the current item, and returns its traits. 0: it is not an object, or has no fields. */
static unsigned scan_record(struct ary_json_stream *stream)
{
	unsigned traits = 0;

	if (!ary_json_stream_enter(stream, '{')) {
		ary_json_stream_load(stream);
		return 0;
	}
	while (ary_json_stream_next(stream)) {
		traits |= find_trait(stream);
		ary_json_stream_load(stream);
	}
	return traits;
}

/* Consumes the rest of an array, and returns the union of its records' traits. */
static unsigned scan_records(struct ary_json_stream *stream)
{
	unsigned traits = 0;

	while (ary_json_stream_next(stream))
		traits |= scan_record(stream);
	return traits;
}

static bool resembles_change(unsigned traits)
{
	return (traits & OURS) != 0 || has_all(traits, CMD | KEY) || has_all(traits, CMD | VALUE) ||
	       ((traits & CRC) != 0 && (traits & (CMD | KEY | ATTRIBUTE)) != 0) ||
	       fits(traits, WRAPPER, ATTRIBUTE);
}

static bool resembles_error(unsigned traits)
{
	return has_all(traits, BAD_STATUS | ERROR_TEXT) || has_all(traits, BAD_STATUS | ERROR) ||
	       fits(traits, ERROR, ERROR_TEXT | ERROR_EXTRA);
}

static enum ary_status detect_array(struct ary_json_stream *stream, const struct ary_format **out,
				    struct ary_error *err)
{
	const unsigned traits = scan_records(stream);

	if (traits == 0)
		return ARY_OK;
	if (resembles_change(traits))
		*out = ary_change_lines_format();
	else if (fits(traits, KEY | VALUE | FLAGS, CONSUL))
		*out = ary_consul_format();
	else if (traits == (KEY | VALUE | WRANGLER) || traits == (NAME | WRANGLER))
		*out = ary_cloudflare_format();
	else if (stream->error.status != ARY_OK && !stream->has_ended)
		return ary_fail(err, ARY_INVALID, "line %" PRIu64 ": %s", stream->reader->line,
				stream->error.text);
	else if (has_all(traits, KEY | VALUE))
		return ary_fail(
			err, ARY_INVALID,
			"records with \"key\" and \"value\" but no \"cmd\" fit several formats; "
			"add --key key --value value for plain values, --format cloudflare for "
			"Wrangler's file, or --format consul for values in base64");
	else
		return ary_fail(err, ARY_INVALID, "the input has an array; " ARY_JSON_KEY_HINT);
	return ARY_OK;
}

struct object {
	unsigned traits;
	unsigned inner; /* the union of the members' own traits; OTHER for a member without any */
	bool is_of_etcd;
};

static struct object scan_object(struct ary_json_stream *stream)
{
	struct object object = {0};

	while (ary_json_stream_next(stream)) {
		const unsigned trait = find_trait(stream);
		const unsigned inner = ary_json_stream_enter(stream, '[')
					       ? scan_records(stream) | OTHER
					       : scan_record(stream);
		const struct ary_bytes last = ary_buf_view(&stream->value);

		object.traits |= trait;
		if (trait == CMD && (ary_bytes_are_caseless(last, "\"set\"") ||
				     ary_bytes_are_caseless(last, "\"rm\"")))
			object.traits |= OURS;
		if (trait == WRAPPER && (inner & (KEY | OURS)) != 0)
			object.traits |= OURS;
		if (trait == ETCD_OUTER && (inner & ETCD_INNER) != 0)
			object.is_of_etcd = true;
		object.inner |= inner == 0 && stream->error.status == ARY_OK ? OTHER : inner;
	}
	return object;
}

static enum ary_status detect_object(struct ary_json_stream *stream, const struct ary_format **out,
				     struct ary_error *err)
{
	const struct object object = scan_object(stream);
	const int following = ary_json_stream_peek(stream);

	if (object.is_of_etcd)
		*out = ary_etcd_format();
	else if (ary_json_stream_take(stream, ARY_CLOUDFLARE_TRAILER))
		*out = ary_cloudflare_format();
	else if (resembles_change(object.traits))
		*out = ary_change_lines_format();
	else if (resembles_error(object.traits))
		return ary_fail(err, ARY_INVALID,
				"the file resembles the error response of a failed download; if it "
				"has your data, add --format json");
	else if (has_all(object.traits, KEY | VALUE) &&
		 ((object.traits & OTHER) == 0 || following == '{'))
		return ary_fail(err, ARY_INVALID,
				"an object with \"key\" and \"value\" but no \"cmd\" fits several "
				"formats; add --key key --value value to store it as one key, or "
				"--format json to store each member");
	else if (fits(object.inner, VALUE, WRANGLER))
		return ary_fail(
			err, ARY_INVALID,
			"each member is an object with \"value\"; add --format cloudflare to store "
			"these values, or --format json to store the whole objects");
	else if (following == '{')
		return ary_fail(err, ARY_INVALID,
				"the input has several objects; " ARY_JSON_KEY_HINT);
	else
		*out = ary_json_format();
	return ARY_OK;
}

static enum ary_status read_sample(void *context, struct ary_bytes *out, struct ary_error *err)
{
	struct ary_bytes *sample = context;

	(void)err;
	*out = *sample;
	sample->size = 0;
	return ARY_OK;
}

enum ary_status ary_json_detect_format(struct ary_bytes start, bool has_key,
				       const struct ary_format **out, struct ary_error *err)
{
	struct ary_reader reader = {.read = read_sample, .context = &start};
	struct ary_json_stream stream = {.reader = &reader};
	const int first = ary_json_stream_peek(&stream);
	const struct ary_format *format = NULL;
	enum ary_status status = ARY_OK;

	if (has_key && (first == '[' || first == '{'))
		format = ary_json_format();
	else if (ary_json_stream_enter(&stream, '['))
		status = detect_array(&stream, &format, err);
	else if (ary_json_stream_enter(&stream, '{'))
		status = detect_object(&stream, &format, err);
	if (stream.error.status == ARY_NO_MEMORY)
		status = ary_fail(err, ARY_NO_MEMORY, "no memory to detect the format");
	ary_json_stream_release(&stream);
	if (status == ARY_OK)
		*out = format;
	return status;
}
