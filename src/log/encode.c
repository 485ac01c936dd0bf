/* SPDX-License-Identifier: MIT */
/* The record encoder, and the validation of a record's fields. Memory for the longest possible line
 * is reserved first, so that no later step can fail. */
#include "log/record.h"

#include <string.h>

#include "base/base64.h"
#include "base/check.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/filename.h"
#include "log/json_string.h"
#include "log/meta.h"
#include "log/record_private.h"

/* An upper bound for the field names, numbers, quotes and trailer of any line. */
enum { FRAME_BYTES = 512 };

/* An upper bound for the field names, numbers, quotes and digest of a Set's attributes. */
enum { ATTRIBUTES_FRAME_BYTES = 192 };

/* The text of the field `cmd`. */
static const char *const cmds[ARY_OP_UNKNOWN] = {
	[ARY_OP_SET] = "Set",	       [ARY_OP_RM] = "Rm",	     [ARY_OP_LOG] = "Log",
	[ARY_OP_BASE] = "Base",	       [ARY_OP_MERGE] = "Merge",     [ARY_OP_SEAL] = "Seal",
	[ARY_OP_MARK] = "Mark",	       [ARY_OP_EXPIRE] = "Expire",   [ARY_OP_PART] = "Part",
	[ARY_OP_TERM] = "Term",	       [ARY_OP_MEMBERS] = "Members", [ARY_OP_DROP] = "Drop",
	[ARY_OP_PLACEMENT] = "Places", [ARY_OP_JUMP] = "Jump",
};

enum ary_op ary_record_op_of(struct ary_bytes cmd)
{
	for (int op = 0; op < ARY_OP_UNKNOWN; op++) {
		if (ary_bytes_equal(cmd, ary_bytes_of(cmds[op])))
			return (enum ary_op)op;
	}
	return ARY_OP_UNKNOWN;
}

bool ary_record_word_valid(struct ary_bytes word, size_t bytes_max)
{
	return word.size <= bytes_max && ary_bytes_printable(word);
}

bool ary_record_type_valid(struct ary_bytes type)
{
	return ary_record_word_valid(type, ARY_RECORD_TYPE_BYTES_MAX);
}

bool ary_record_large_valid(const struct ary_record_large *large, uint64_t seq)
{
	if (large->upload == 0 || large->upload >= seq || large->count == 0 ||
	    large->count > ARY_RECORD_PARTS_MAX)
		return false;
	if (large->part_bytes == 0 || large->part_bytes > ARY_RECORD_PART_BYTES_MAX)
		return false;
	return large->size > (large->count - 1) * large->part_bytes &&
	       large->size <= large->count * large->part_bytes;
}

bool ary_record_is_local(enum ary_op op)
{
	return op == ARY_OP_LOG || op == ARY_OP_BASE || op == ARY_OP_MERGE || op == ARY_OP_SEAL ||
	       op == ARY_OP_MARK;
}

uint64_t ary_record_crc_digits(struct ary_bytes line)
{
	enum { CRC_END_BYTES = 3 }; /* `"}` and the newline */
	uint64_t digits;

	ARY_CHECK(line.size > ARY_RECORD_TRAILER_BYTES);
	memcpy(&digits, line.data + line.size - CRC_END_BYTES - sizeof(digits), sizeof(digits));
	return digits;
}

uint64_t ary_record_part_bytes(const struct ary_record_large *large, uint64_t number)
{
	uint64_t before = number * large->part_bytes;

	return number + 1 < large->count ? large->part_bytes : large->size - before;
}

bool ary_record_part_valid(const struct ary_record *record)
{
	if (record->upload == 0 || record->part >= ARY_RECORD_PARTS_MAX)
		return false;
	return record->part == 0 ? record->upload == record->seq : record->upload < record->seq;
}

static uint8_t *put_text(uint8_t *out, const char *text)
{
	size_t size = strlen(text);
	memcpy(out, text, size);
	return out + size;
}

static uint8_t *put_number(uint8_t *out, uint64_t number)
{
	return out + ary_format_u64(number, out);
}

/* Writes NAME and NUMBER. NAME includes the punctuation, as in `,"prev":`. */
static uint8_t *put_number_field(uint8_t *out, const char *name, uint64_t number)
{
	return put_number(put_text(out, name), number);
}

/* Clamps TIME_MS to ARY_SEQ_MAX, the largest number that a line may have. So the line can be
 * decoded even if the host's clock is wrong. */
static uint8_t *put_time_field(uint8_t *out, const char *name, uint64_t time_ms)
{
	return put_number_field(out, name, time_ms < ARY_SEQ_MAX ? time_ms : ARY_SEQ_MAX);
}

static uint8_t *put_text_field(uint8_t *out, const char *name, struct ary_bytes text)
{
	out = ary_json_string_escape(text, put_text(out, name));
	*out++ = '"';
	return out;
}

/* Writes a JSON field whose value is BYTES in base64. NAME is all text before the value, including
 * the value's opening quote. */
static uint8_t *put_base64_field(uint8_t *out, const char *name, struct ary_bytes bytes)
{
	out = put_text(out, name);
	ary_base64_encode(bytes, out);
	out += ary_base64_size(bytes.size);
	*out++ = '"';
	return out;
}

/* Writes the text NAME to OUT, then BYTES as the content of a JSON string, then the closing quote.
 * Returns the end of the output, or NULL if BYTES are not UTF-8 or contain U+0000. */
static inline uint8_t *try_text_field(uint8_t *out, const char *name, struct ary_bytes bytes)
{
	out = ary_json_string_try_escape(bytes, put_text(out, name));
	return out != NULL ? put_text(out, "\"") : NULL;
}

static uint8_t *put_key(uint8_t *out, struct ary_bytes key)
{
	uint8_t *end = try_text_field(out, ",\"key\":\"", key);

	return end != NULL ? end : put_base64_field(out, ",\"key_b64\":\"", key);
}

static uint8_t *put_value(uint8_t *out, struct ary_bytes value)
{
	uint8_t *end = NULL;

	if (value.size <= ARY_RECORD_TEXT_VALUE_BYTES_MAX)
		end = try_text_field(out, ",\"value\":\"", value);
	return end != NULL ? end : put_base64_field(out, ",\"value_b64\":\"", value);
}

/* Writes the 32 bytes of SHA256 as 64 lower-case hexadecimal digits to OUT. */
static void put_sha256(const uint8_t *sha256, uint8_t *out)
{
	for (size_t i = 0; i < ARY_RECORD_SHA256_BYTES; i += ARY_HEX32_DIGITS / 2) {
		const uint8_t *four = sha256 + i;

		ary_format_hex32((uint32_t)four[0] << 24 | (uint32_t)four[1] << 16 |
					 (uint32_t)four[2] << 8 | four[3],
				 out + i * 2);
	}
}

#define POINT_TO(name, bytes_max) texts[ARY_ATTRIBUTE_TEXT_##name] = &attributes->name;

void ary_attributes_texts(struct ary_attributes *attributes,
			  struct ary_bytes *texts[ARY_ATTRIBUTE_TEXTS])
{
	ARY_ATTRIBUTE_WORDS(POINT_TO)
	texts[ARY_ATTRIBUTE_TEXT_meta] = &attributes->meta;
	texts[ARY_ATTRIBUTE_TEXT_sha256] = &attributes->sha256;
}

#define ADD_SIZE(name, bytes_max) size += attributes->name.size;

size_t ary_attributes_size(const struct ary_attributes *attributes)
{
	size_t size = attributes->meta.size + attributes->sha256.size;

	ARY_ATTRIBUTE_WORDS(ADD_SIZE)
	return size;
}

#define CHECK_WORD(name, bytes_max) \
	if (!ary_record_word_valid(attributes->name, bytes_max)) \
		return ary_fail(err, ARY_INVALID, "the %s of a value is not at most %d printable " \
				"ASCII characters", #name, bytes_max);

enum ary_status ary_attributes_check(const struct ary_attributes *attributes, struct ary_error *err)
{
	ARY_ATTRIBUTE_WORDS(CHECK_WORD)
	if (attributes->meta.size > ARY_META_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the metadata has %zu bytes, more than %d",
				attributes->meta.size, ARY_META_BYTES_MAX);
	if (attributes->meta.size > 0 && !ary_meta_valid(attributes->meta))
		return ary_fail(err, ARY_INVALID, "the metadata is not in its canonical form");
	if (attributes->sha256.size != 0 && attributes->sha256.size != ARY_RECORD_SHA256_BYTES)
		return ary_fail(err, ARY_INVALID, "a SHA-256 has %d bytes, not %zu",
				ARY_RECORD_SHA256_BYTES, attributes->sha256.size);
	return ARY_OK;
}

#define PUT_WORD(name, bytes_max) \
	if (attributes->name.size > 0) \
		out = put_text_field(out, ",\"" #name "\":\"", attributes->name);

/* Writes only the attributes that are set. Most values have none. */
uint8_t *ary_attributes_put(uint8_t *out, const struct ary_attributes *attributes)
{
	ARY_ATTRIBUTE_WORDS(PUT_WORD)
	if (attributes->expires_ms > 0)
		out = put_number_field(out, ",\"expires\":", attributes->expires_ms);
	if (attributes->meta.size > 0) {
		out = put_text(out, ",\"meta\":");
		memcpy(out, attributes->meta.data, attributes->meta.size);
		out += attributes->meta.size;
	}
	if (attributes->sha256.size > 0) {
		out = put_text(out, ",\"sha256\":\"");
		put_sha256(attributes->sha256.data, out);
		out = put_text(out + ARY_RECORD_SHA256_DIGITS, "\"");
	}
	return out;
}

uint64_t ary_attributes_bytes_max(const struct ary_attributes *attributes)
{
	uint64_t size = 0; /* total size of `type` and `encoding` */

	ARY_ATTRIBUTE_WORDS(ADD_SIZE)
	return ATTRIBUTES_FRAME_BYTES + attributes->meta.size + size * ARY_JSON_ESCAPE_BYTES_MAX;
}

/* Writes the field `parts`, which replaces the value in the Set of a large value. */
static uint8_t *put_large(uint8_t *out, const struct ary_record_large *large)
{
	out = put_number_field(out, ",\"parts\":{\"upload\":", large->upload);
	out = put_number_field(out, ",\"count\":", large->count);
	out = put_number_field(out, ",\"part_bytes\":", large->part_bytes);
	out = put_number_field(out, ",\"size\":", large->size);
	return put_text(out, "}");
}

static uint8_t *put_command(uint8_t *out, const struct ary_record *record)
{
	out = put_key(out, record->key);
	if (record->op == ARY_OP_SET)
		out = ary_attributes_put(out, &record->attributes);
	if (record->prev > 0)
		out = put_number_field(out, ",\"prev\":", record->prev);
	if (record->by.size > 0)
		out = put_text_field(out, ",\"by\":\"", record->by);
	if (record->batch > 0)
		out = put_number_field(out, ",\"batch\":", record->batch);
	if (record->op != ARY_OP_SET)
		return out;
	return record->large.count > 0 ? put_large(out, &record->large)
				       : put_value(out, record->value);
}

static uint8_t *put_part(uint8_t *out, const struct ary_record *record)
{
	out = put_number_field(out, ",\"upload\":", record->upload);
	out = put_number_field(out, ",\"part\":", record->part);
	return put_base64_field(out, ",\"value_b64\":\"", record->value);
}

static uint8_t *put_merged(uint8_t *out, const struct ary_record *record)
{
	out = put_number_field(out, ",\"base\":", record->base);
	if (record->cleaned > 0)
		out = put_number_field(out, ",\"cleaned\":", record->cleaned);
	if (record->merges == 0)
		return out;
	out = put_number_field(out, ",\"merges\":", record->merges);
	return put_number_field(out, ",\"others\":", record->others);
}

static uint8_t *put_timelines(uint8_t *out, const struct ary_record *record)
{
	if (record->timelines.size == 0)
		return out;
	out = put_text(out, ",\"timelines\":\"");
	for (size_t i = 0; i < record->timelines.size; i++) {
		uint8_t byte = record->timelines.data[i];

		if (byte == '"' || byte == '\\')
			*out++ = '\\';
		*out++ = byte;
	}
	return put_text(out, "\"");
}

static uint8_t *put_members(uint8_t *out, struct ary_bytes members)
{
	out = put_text(out, ",\"members\":");
	memcpy(out, members.data, members.size);
	return out + members.size;
}

static uint8_t *put_first_line(uint8_t *out, const struct ary_record *record)
{
	out = put_number_field(out, ",\"version\":", record->version);
	out = put_number_field(out, ",\"log\":", record->log);
	if (record->op != ARY_OP_LOG)
		return put_merged(out, record);
	out = put_text_field(out, ",\"durability\":\"", record->durability);
	return ary_record_version_is_replicated(record->version)
		       ? put_number_field(out, ",\"term\":", record->term)
		       : out;
}

static uint8_t *put_mark(uint8_t *out, const struct ary_record *record)
{
	if (record->clean)
		out = put_text(out, ",\"clean\":true");
	if (record->durability.size > 0)
		out = put_text_field(out, ",\"durability\":\"", record->durability);
	if (record->has_committed)
		out = put_number_field(out, ",\"committed\":", record->committed);
	return out;
}

static uint8_t *put_except(uint8_t *out, struct ary_bytes except)
{
	uint8_t *end = try_text_field(out, ",\"except\":\"", except);

	return end != NULL ? end : put_base64_field(out, ",\"except_b64\":\"", except);
}

/* Writes the archive fields of a Seal, which locate the records that compaction has dropped. */
static uint8_t *put_archive(uint8_t *out, const struct ary_record_archive *archive)
{
	char name[ARY_FILENAME_BYTES];

	if (archive->has_since) {
		out = put_number_field(out, ",\"since\":", archive->since);
		out = put_time_field(out, ",\"since_time\":", archive->since_ms);
	}
	if (archive->except.size > 0)
		out = put_except(out, archive->except);
	if (archive->log_bytes > 0)
		out = put_number_field(out, ",\"log_bytes\":", archive->log_bytes);
	if (archive->newest.seq == 0)
		return out;
	ary_filename_archive(archive->newest.seq, archive->newest.id, name);
	out = put_text_field(out, ",\"history\":\"", ary_bytes_of(name));
	return put_time_field(out, ",\"history_time\":", archive->newest.time_ms);
}

static uint8_t *put_seal(uint8_t *out, const struct ary_record *record)
{
	out = put_number_field(out, ",\"lines\":", record->lines);
	if (record->has_purged_seq)
		out = put_number_field(out, ",\"forgotten\":", record->purged_seq);
	if (record->needs > 0)
		out = put_number_field(out, ",\"needs\":", record->needs);
	return record->archive != NULL ? put_archive(out, record->archive) : out;
}

/* Writes the fields that are specific to the record's op. */
static uint8_t *put_op_fields(uint8_t *out, const struct ary_record *record)
{
	switch (record->op) {
	case ARY_OP_SET:
	case ARY_OP_RM:
	case ARY_OP_EXPIRE:
		return put_command(out, record);
	case ARY_OP_LOG:
	case ARY_OP_BASE:
	case ARY_OP_MERGE:
		return put_first_line(out, record);
	case ARY_OP_SEAL:
		return put_seal(out, record);
	case ARY_OP_MARK:
		return put_mark(out, record);
	case ARY_OP_PART:
		return put_part(out, record);
	case ARY_OP_TERM:
		return put_timelines(put_number_field(out, ",\"term\":", record->term), record);
	case ARY_OP_MEMBERS:
		return put_timelines(put_members(out, record->members), record);
	case ARY_OP_DROP:
		return put_number_field(out, ",\"upload\":", record->upload);
	case ARY_OP_JUMP:
		return put_number_field(out, ",\"prev\":", record->prev);
	case ARY_OP_PLACEMENT:
		return out;
	case ARY_OP_UNKNOWN:
		break;
	}
	ary_check_failed("a line of a known op", __FILE__, __LINE__);
}

uint8_t *ary_record_put_trailer(uint8_t *out, const uint8_t *line)
{
	uint32_t crc = ary_crc32c(line, (size_t)(out - line));

	out = put_text(out, ",\"crc\":\"");
	ary_format_hex32(crc, out);
	return put_text(out + ARY_HEX32_DIGITS, "\"}\n");
}

static uint8_t *put_line(uint8_t *line, const struct ary_record *record)
{
	uint8_t *out = put_number_field(line, "{\"seq\":", record->seq);
	out = put_time_field(out, ",\"time\":", record->time_ms);
	out = put_text(put_text(put_text(out, ",\"cmd\":\""), cmds[record->op]), "\"");
	if (record->has_durable)
		out = put_number_field(out, ",\"durable\":", record->durable_bytes);
	return ary_record_put_trailer(put_op_fields(out, record), line);
}

static uint64_t value_bytes_max(uint64_t size)
{
	/* A longer value is always written in base64. Otherwise each byte takes at most six bytes:
	 * six as a JSON escape, or up to four in base64. */
	if (size > ARY_RECORD_TEXT_VALUE_BYTES_MAX)
		return size / 3 * 4 + 4;
	return size * ARY_JSON_ESCAPE_BYTES_MAX;
}

uint64_t ary_record_line_bytes_max(const struct ary_record *record)
{
	uint64_t texts = (uint64_t)record->key.size + record->durability.size + record->by.size +
			 record->timelines.size +
			 (record->archive != NULL ? record->archive->except.size : 0);

	return FRAME_BYTES + texts * ARY_JSON_ESCAPE_BYTES_MAX +
	       ary_attributes_bytes_max(&record->attributes) + record->members.size +
	       value_bytes_max(record->value.size);
}

/* Whether a reader accepts the numbers of RECORD. Most continue numbers from the log or from a
 * peer, so a forged line can drive them out of range. */
static bool has_valid_numbers(const struct ary_record *record)
{
	uint64_t bits = record->seq | record->durable_bytes | record->prev | record->log |
			record->base | record->cleaned | record->purged_seq | record->merges |
			record->others | record->needs | record->batch | record->version |
			record->lines | record->term | record->committed |
			record->attributes.expires_ms;

	if (record->archive != NULL)
		bits |= record->archive->since | record->archive->newest.seq;
	return bits <= ARY_SEQ_MAX; /* which has no zero bit below its highest */
}

/* Without these checks, a bug in a caller would write a line that recovery takes for damage. */
static void check_record(const struct ary_record *record)
{
	ARY_CHECK(record->op < ARY_OP_UNKNOWN);
	ARY_CHECK(record->seq > 0);
	ARY_CHECK(record->batch == 0 || record->batch >= record->seq);
	ARY_CHECK(record->members.size > 0 || record->op != ARY_OP_MEMBERS);
	ARY_CHECK(record->term > 0 || (record->op != ARY_OP_TERM &&
				       (record->op != ARY_OP_LOG ||
					!ary_record_version_is_replicated(record->version))));
	ARY_CHECK(record->upload > 0 || record->op != ARY_OP_DROP);
	ARY_CHECK(ary_record_type_valid(record->durability));
	ARY_CHECK(ary_attributes_check(&record->attributes, NULL) == ARY_OK);
	ARY_CHECK(record->key.size > 0 || record->op > ARY_OP_EXPIRE);
	ARY_CHECK(record->prev > 0 || (record->op != ARY_OP_EXPIRE && record->op != ARY_OP_JUMP));
	ARY_CHECK(record->durability.size > 0 || record->op != ARY_OP_LOG);
	ARY_CHECK(record->large.count == 0 || ary_record_large_valid(&record->large, record->seq));
	ARY_CHECK(record->op != ARY_OP_PART || ary_record_part_valid(record));
	ARY_CHECK(record->op != ARY_OP_PART || record->value.size <= ARY_RECORD_PART_BYTES_MAX);
}

static enum ary_status fail_too_long(struct ary_error *err)
{
	return ary_fail(err, ARY_TOO_LARGE, "the record is too long for a line of the log");
}

enum ary_status ary_record_encode(const struct ary_record *record, struct ary_buf *out,
				  struct ary_error *err)
{
	if (!has_valid_numbers(record))
		return ary_fail(err, ARY_CORRUPT,
				"the log has no revision or term left: a line with a number near "
				"2^53 was forged");
	check_record(record);
	if (record->key.size > ARY_RECORD_LINE_BYTES_MAX ||
	    record->value.size > ARY_RECORD_LINE_BYTES_MAX)
		return fail_too_long(err);
	if (!ary_buf_reserve(out, (size_t)ary_record_line_bytes_max(record)))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line of the log");
	uint8_t *line = out->data + out->size;
	size_t line_bytes = (size_t)(put_line(line, record) - line);
	if (line_bytes > ARY_RECORD_LINE_BYTES_MAX)
		return fail_too_long(err);
	out->size += line_bytes;
	return ARY_OK;
}
