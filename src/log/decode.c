/* SPDX-License-Identifier: MIT */
/* The fast path of the record decoder: parses lines in the canonical form that this program writes,
 * in one pass. Text without escapes is not copied. Lines in any other form fall back to
 * decode_json.c. Only the fallback refuses a line with a valid checksum, so that both paths agree
 * on what is damage. */
#include "log/record.h"

#include <string.h>

#include "base/alloc.h"
#include "base/base64.h"
#include "base/charclass.h"
#include "base/hash.h"
#include "base/number.h"
#include "log/json_string.h"
#include "log/meta.h"
#include "log/record_private.h"

struct cursor {
	const uint8_t *at;
	const uint8_t *end; /* where the line's `,"crc":` trailer begins */
};

/* A string without its quotes, as it is in the line. */
struct text {
	struct ary_bytes raw;
	enum ary_string_kind kind;
};

#define TEXT_MEMBER(name, bytes_max) struct text name;

/* A line whose strings are not decoded yet. */
struct parts {
	struct ary_record record;
	struct text key;
	ARY_ATTRIBUTE_WORDS(TEXT_MEMBER)
	struct text sha256;
	struct text value;
	struct text durability;
};

static inline bool skip(struct cursor *cursor, size_t size)
{
	cursor->at += size;
	return true;
}

/* Whether LITERAL comes next at CURSOR. A macro, so that the compiler knows the size, and compiles
 * the comparison to two instructions. Each line needs six such comparisons. */
#define FOLLOWS(cursor, literal) \
	((size_t)((cursor)->end - (cursor)->at) >= sizeof(literal) - 1 && \
	 memcmp((cursor)->at, literal, sizeof(literal) - 1) == 0)

/* As FOLLOWS, and moves CURSOR past LITERAL. */
#define TAKE(cursor, literal) \
	(FOLLOWS(cursor, literal) && skip(cursor, sizeof(literal) - 1))

/* Loads eight bytes as little-endian, whatever the byte order of the host. */
static inline uint64_t load_little(const uint8_t *bytes)
{
	return (uint64_t)bytes[0] | (uint64_t)bytes[1] << 8 | (uint64_t)bytes[2] << 16 |
	       (uint64_t)bytes[3] << 24 | (uint64_t)bytes[4] << 32 | (uint64_t)bytes[5] << 40 |
	       (uint64_t)bytes[6] << 48 | (uint64_t)bytes[7] << 56;
}

/* Parses up to eight decimal digits at AT, appends them to *NUMBER, and returns their count. SWAR:
 * one 64-bit word holds all digits. They are turned into their values, the bytes after them are
 * shifted out, and adjacent values are combined in three steps. */
static inline unsigned append_digits(const uint8_t *at, uint64_t *number)
{
	static const uint32_t powers[] = {1,	  10,	   100,	     1000,     10000,
					  100000, 1000000, 10000000, 100000000};
	uint64_t digits = load_little(at) ^ UINT64_C(0x3030303030303030);
	uint64_t others = (digits | (digits + UINT64_C(0x7676767676767676))) &
			  UINT64_C(0x8080808080808080);
	unsigned count = others != 0 ? (unsigned)__builtin_ctzll(others) / 8 : 8;

	if (count == 0)
		return 0;
	digits <<= 64 - 8 * count;
	digits = digits * 10 + (digits >> 8);
	digits = ((digits & UINT64_C(0x000000ff000000ff)) * (100 + (UINT64_C(1000000) << 32)) +
		  (digits >> 16 & UINT64_C(0x000000ff000000ff)) * (1 + (UINT64_C(10000) << 32))) >>
		 32;
	*number = *number * powers[count] + digits;
	return count;
}

/* Parses a number, reading up to 17 bytes ahead. That stays within the line, because the 19-byte
 * checksum trailer follows CURSOR's end, and does not begin with a digit. */
static inline bool take_number(struct cursor *cursor, uint64_t *out)
{
	const uint8_t *first = cursor->at;
	uint64_t number = 0;
	unsigned count = append_digits(first, &number);

	if (count == 8)
		count += append_digits(first + 8, &number);
	/* A 17th digit is out of range: ARY_SEQ_MAX has 16. */
	if (count == 16 && (unsigned)first[16] - '0' <= 9)
		return false;
	if (count == 0 || number > ARY_SEQ_MAX || (*first == '0' && count > 1))
		return false;
	cursor->at = first + count;
	*out = number;
	return true;
}

static struct ary_bytes rest_of(const struct cursor *cursor)
{
	return (struct ary_bytes){cursor->at, (size_t)(cursor->end - cursor->at)};
}

/* Consumes the next SIZE bytes as a string, and its closing quote. */
static bool close_string(struct cursor *cursor, size_t size, struct text *out)
{
	if (size >= rest_of(cursor).size || cursor->at[size] != '"')
		return false;
	out->raw = (struct ary_bytes){cursor->at, size};
	return skip(cursor, size + 1);
}

/* Parses a JSON string whose opening quote is already consumed, and consumes its closing quote. For
 * a string without escapes, one pass finds the end and validates the UTF-8.
 * IS_LAST says that the string is the last field before the checksum. Such a string with escapes is
 * assumed to reach up to the checksum, which saves the search for its end. If the assumption is
 * wrong, ary_json_string_unescape later fails on the unescaped quote. */
static bool take_text(struct cursor *cursor, bool is_last, struct text *out)
{
	struct ary_bytes rest = rest_of(cursor);
	size_t plain = ary_utf8_span(rest, ARY_STOPS_JSON);

	if (plain == rest.size || rest.data[plain] != '\\')
		return close_string(cursor, plain, out);
	rest = ary_bytes_skip(rest, plain);
	rest.size = is_last ? rest.size - 1 : ary_json_string_span(rest);
	/* The string has a backslash, which is invalid in a base64 or hex string. Such a string
	 * keeps its `kind`, so that its decoder later rejects the backslash. */
	if (out->kind == ARY_STRING_PLAIN)
		out->kind = ARY_STRING_ESCAPED;
	/* Escapes are ASCII, so validating the raw text also validates the decoded text. */
	return close_string(cursor, plain + rest.size, out) && ary_utf8_valid(rest);
}

static bool take_string(struct cursor *cursor, struct text *out)
{
	return take_text(cursor, false, out);
}

static bool take_key(struct cursor *cursor, struct parts *out)
{
	if (!TAKE(cursor, ",\"key"))
		return false;
	if (TAKE(cursor, "_b64"))
		out->key.kind = ARY_STRING_BASE64;
	return TAKE(cursor, "\":\"") && take_string(cursor, &out->key) && out->key.raw.size > 0;
}

static bool take_meta(struct cursor *cursor, struct parts *out)
{
	if (!TAKE(cursor, ",\"meta\":"))
		return true;
	out->record.attributes.meta =
		(struct ary_bytes){cursor->at, ary_meta_span(rest_of(cursor))};
	return out->record.attributes.meta.size > 0 &&
	       skip(cursor, out->record.attributes.meta.size);
}

#define TAKE_WORD(name, bytes_max) \
	if (TAKE(cursor, ",\"" #name "\":\"") && !take_string(cursor, &out->name)) \
		return false;

/* Parses the attributes of a Set. */
static bool take_attributes(struct cursor *cursor, struct parts *out)
{
	ARY_ATTRIBUTE_WORDS(TAKE_WORD)
	if (TAKE(cursor, ",\"expires\":") &&
	    (!take_number(cursor, &out->record.attributes.expires_ms) ||
	     out->record.attributes.expires_ms == 0))
		return false;
	if (!take_meta(cursor, out))
		return false;
	if (!TAKE(cursor, ",\"sha256\":\""))
		return true;
	out->sha256.kind = ARY_STRING_HEX;
	return take_string(cursor, &out->sha256);
}

static bool take_prev(struct cursor *cursor, struct parts *out)
{
	if (!TAKE(cursor, ",\"prev\":"))
		return true;
	return take_number(cursor, &out->record.prev) && out->record.prev > 0;
}

/* Parses `by`, the name of an access token. Such a name never needs an escape. */
static bool take_by(struct cursor *cursor, struct parts *out)
{
	struct text by = {.kind = ARY_STRING_PLAIN};

	if (!TAKE(cursor, ",\"by\":\""))
		return true;
	if (!take_string(cursor, &by) || by.kind != ARY_STRING_PLAIN)
		return false;
	out->record.by = by.raw;
	return true;
}

/* Whether all of REST is the remainder of one JSON string, so that its closing quote is the last
 * byte of REST. If the string ends earlier, more fields follow it, and they must be parsed. */
static bool is_one_string(struct ary_bytes rest)
{
	return memchr(rest.data, '"', rest.size) == rest.data + rest.size - 1 ||
	       ary_json_string_span(rest) == rest.size - 1;
}

/* Parses the value, which is the last field before the checksum. Unless WITH_VALUE, only skips
 * it. */
static bool take_value(struct cursor *cursor, bool with_value, struct parts *out)
{
	if (!TAKE(cursor, ",\"value"))
		return false;
	bool base64 = TAKE(cursor, "_b64");
	if (!TAKE(cursor, "\":\""))
		return false;
	if (with_value && !base64)
		return take_text(cursor, true, &out->value);
	const struct ary_bytes rest = rest_of(cursor);
	if (rest.size == 0 || cursor->end[-1] != '"')
		return false;
	cursor->at = cursor->end;
	if (!with_value)
		return is_one_string(rest);
	/* Assume, without checking, that the base64 string is the line's last field. If it is not,
	 * the text contains a quote, and ary_base64_decode rejects it later. */
	out->value = (struct text){{rest.data, rest.size - 1}, ARY_STRING_BASE64};
	return true;
}

static bool take_batch(struct cursor *cursor, struct parts *out)
{
	if (!TAKE(cursor, ",\"batch\":"))
		return true;
	return take_number(cursor, &out->record.batch) && out->record.batch >= out->record.seq;
}

static bool take_large(struct cursor *cursor, struct parts *out)
{
	struct ary_record_large *large = &out->record.large;

	return take_number(cursor, &large->upload) && TAKE(cursor, ",\"count\":") &&
	       take_number(cursor, &large->count) && TAKE(cursor, ",\"part_bytes\":") &&
	       take_number(cursor, &large->part_bytes) && TAKE(cursor, ",\"size\":") &&
	       take_number(cursor, &large->size) && TAKE(cursor, "}") &&
	       ary_record_large_valid(large, out->record.seq);
}

static bool take_set(struct cursor *cursor, bool with_value, struct parts *out)
{
	out->record.op = ARY_OP_SET;
	if (!take_key(cursor, out))
		return false;
	/* Fast path: in most records the value follows the key directly. One comparison then saves
	 * the checks for all optional fields. */
	if (FOLLOWS(cursor, ",\"value"))
		return take_value(cursor, with_value, out);
	if (!take_attributes(cursor, out) || !take_prev(cursor, out) || !take_by(cursor, out) ||
	    !take_batch(cursor, out))
		return false;
	if (TAKE(cursor, ",\"parts\":{\"upload\":"))
		return take_large(cursor, out);
	return take_value(cursor, with_value, out);
}

static bool take_rm(struct cursor *cursor, struct parts *out)
{
	out->record.op = ARY_OP_RM;
	return take_key(cursor, out) && take_prev(cursor, out) && take_by(cursor, out) &&
	       take_batch(cursor, out);
}

static bool take_expire(struct cursor *cursor, struct parts *out)
{
	out->record.op = ARY_OP_EXPIRE;
	return take_key(cursor, out) && take_prev(cursor, out) && out->record.prev > 0;
}

static bool take_log(struct cursor *cursor, struct parts *out)
{
	out->record.op = ARY_OP_LOG;
	return TAKE(cursor, ",\"version\":") && take_number(cursor, &out->record.version) &&
	       TAKE(cursor, ",\"log\":") && take_number(cursor, &out->record.log) &&
	       TAKE(cursor, ",\"durability\":\"") && take_string(cursor, &out->durability) &&
	       out->durability.raw.size > 0 &&
	       (!ary_record_version_is_replicated(out->record.version) ||
		(TAKE(cursor, ",\"term\":") && take_number(cursor, &out->record.term) &&
		 out->record.term > 0));
}

static bool take_cleaned(struct cursor *cursor, struct parts *out)
{
	if (!TAKE(cursor, ",\"cleaned\":"))
		return true;
	return take_number(cursor, &out->record.cleaned) && out->record.cleaned > 0;
}

static bool take_merges(struct cursor *cursor, struct parts *out)
{
	if (!TAKE(cursor, ",\"merges\":"))
		return true;
	return take_number(cursor, &out->record.merges) && out->record.merges > 0 &&
	       TAKE(cursor, ",\"others\":") && take_number(cursor, &out->record.others);
}

static bool take_merged(struct cursor *cursor, enum ary_op op, struct parts *out)
{
	out->record.op = op;
	return TAKE(cursor, ",\"version\":") && take_number(cursor, &out->record.version) &&
	       TAKE(cursor, ",\"log\":") && take_number(cursor, &out->record.log) &&
	       TAKE(cursor, ",\"base\":") && take_number(cursor, &out->record.base) &&
	       take_cleaned(cursor, out) && take_merges(cursor, out);
}

static bool take_seal(struct cursor *cursor, struct parts *out)
{
	out->record.op = ARY_OP_SEAL;
	if (!TAKE(cursor, ",\"lines\":") || !take_number(cursor, &out->record.lines))
		return false;
	out->record.has_purged_seq = TAKE(cursor, ",\"forgotten\":");
	if (out->record.has_purged_seq && !take_number(cursor, &out->record.purged_seq))
		return false;
	return !TAKE(cursor, ",\"needs\":") ||
	       (take_number(cursor, &out->record.needs) && out->record.needs > 0);
}

static bool take_mark(struct cursor *cursor, struct parts *out)
{
	out->record.op = ARY_OP_MARK;
	out->record.clean = TAKE(cursor, ",\"clean\":true");
	if (TAKE(cursor, ",\"durability\":\"") &&
	    (!take_string(cursor, &out->durability) || out->durability.raw.size == 0))
		return false;
	out->record.has_committed = TAKE(cursor, ",\"committed\":");
	return !out->record.has_committed || take_number(cursor, &out->record.committed);
}

static bool take_part(struct cursor *cursor, bool with_value, struct parts *out)
{
	out->record.op = ARY_OP_PART;
	return TAKE(cursor, ",\"upload\":") && take_number(cursor, &out->record.upload) &&
	       TAKE(cursor, ",\"part\":") && take_number(cursor, &out->record.part) &&
	       ary_record_part_valid(&out->record) && take_value(cursor, with_value, out);
}

static bool take_durable(struct cursor *cursor, struct ary_record *out)
{
	out->has_durable = TAKE(cursor, ",\"durable\":");
	return !out->has_durable || take_number(cursor, &out->durable_bytes);
}

/* Reads `cmd` and all fields after it. */
static bool take_command(struct cursor *cursor, bool with_value, struct parts *out)
{
	struct ary_record *record = &out->record;

	if (TAKE(cursor, "Set\""))
		return take_durable(cursor, record) && take_set(cursor, with_value, out);
	if (TAKE(cursor, "Rm\""))
		return take_durable(cursor, record) && take_rm(cursor, out);
	if (TAKE(cursor, "Expire\""))
		return take_durable(cursor, record) && take_expire(cursor, out);
	if (TAKE(cursor, "Part\""))
		return take_durable(cursor, record) && take_part(cursor, with_value, out);
	if (TAKE(cursor, "Mark\""))
		return take_durable(cursor, record) && take_mark(cursor, out);
	if (TAKE(cursor, "Log\""))
		return take_durable(cursor, record) && take_log(cursor, out);
	if (TAKE(cursor, "Base\""))
		return take_durable(cursor, record) && take_merged(cursor, ARY_OP_BASE, out);
	if (TAKE(cursor, "Merge\""))
		return take_durable(cursor, record) && take_merged(cursor, ARY_OP_MERGE, out);
	return TAKE(cursor, "Seal\"") && take_durable(cursor, record) && take_seal(cursor, out);
}

static bool take_line(struct ary_bytes line, bool with_value, struct parts *out)
{
	struct cursor cursor = {line.data, line.data + line.size - ARY_RECORD_TRAILER_BYTES};

	return TAKE(&cursor, "{\"seq\":") && take_number(&cursor, &out->record.seq) &&
	       out->record.seq > 0 && TAKE(&cursor, ",\"time\":") &&
	       take_number(&cursor, &out->record.time_ms) && TAKE(&cursor, ",\"cmd\":\"") &&
	       take_command(&cursor, with_value, out) && cursor.at == cursor.end;
}

bool ary_record_parse_sha256(struct ary_bytes digits, uint8_t *out)
{
	uint32_t number;

	if (digits.size != ARY_RECORD_SHA256_DIGITS)
		return false;
	for (size_t i = 0; i < ARY_RECORD_SHA256_DIGITS; i += ARY_HEX32_DIGITS) {
		if (!ary_parse_hex32(digits.data + i, &number))
			return false;
		for (unsigned shift = 32; shift > 0; shift -= 8)
			*out++ = (uint8_t)(number >> (shift - 8));
	}
	return true;
}

/* The scratch memory that decoding TEXT needs: at most its raw size. One byte is added, so that an
 * empty string has a buffer to point into. */
static size_t room_for(const struct text *text)
{
	if (text->kind == ARY_STRING_PLAIN)
		return 0;
	return (text->kind == ARY_STRING_BASE64 ? text->raw.size / 4 * 3 : text->raw.size) + 1;
}

/* Decodes TEXT. *OUT borrows from the line if TEXT is plain, and else from SCRATCH. INVALID if TEXT
 * is malformed. */
static enum ary_status resolve(const struct text *text, struct ary_buf *scratch,
			       struct ary_bytes *out)
{
	if (text->kind == ARY_STRING_PLAIN) {
		*out = text->raw;
		return ARY_OK;
	}
	size_t start = scratch->size;
	if (text->kind == ARY_STRING_BASE64) {
		enum ary_status status = ary_base64_decode(text->raw, scratch);
		if (status != ARY_OK)
			return status;
	} else if (text->kind == ARY_STRING_HEX) {
		if (!ary_record_parse_sha256(text->raw, scratch->data + start))
			return ARY_INVALID;
		scratch->size += ARY_RECORD_SHA256_BYTES;
	} else {
		size_t size;
		if (!ary_json_string_unescape(text->raw, scratch->data + start, &size))
			return ARY_INVALID;
		scratch->size += size;
	}
	*out = (struct ary_bytes){scratch->data + start, scratch->size - start};
	return ARY_OK;
}

bool ary_record_take_string(struct ary_bytes *rest, enum ary_string_kind kind,
			    struct ary_buf *scratch, struct ary_bytes *out)
{
	struct cursor cursor = {rest->data, rest->data + rest->size};
	struct text text = {.kind = kind};

	if (!TAKE(&cursor, "\"") || !take_string(&cursor, &text))
		return false;
	*rest = rest_of(&cursor);
	return resolve(&text, scratch, out) == ARY_OK;
}

#define IS_EMPTY(name, bytes_max) &&record->attributes.name.size == 0
#define IS_VALID(name, bytes_max) ary_record_word_valid(record->attributes.name, bytes_max) &&

static enum ary_status check_sizes(const struct ary_record *record)
{
	/* Fast path for most records: a Set without `type` and `encoding`. */
	if (record->op == ARY_OP_SET ARY_ATTRIBUTE_WORDS(IS_EMPTY))
		return ARY_OK;
	bool fits = ARY_ATTRIBUTE_WORDS(IS_VALID) ary_record_type_valid(record->durability) &&
		    (record->op != ARY_OP_PART || record->value.size <= ARY_RECORD_PART_BYTES_MAX);
	return fits ? ARY_OK : ARY_INVALID;
}

#define OR_KIND(name, bytes_max) | parts->name.kind

static bool are_plain(const struct parts *parts)
{
	return (parts->key.kind | parts->sha256.kind | parts->value.kind |
		parts->durability.kind ARY_ATTRIBUTE_WORDS(OR_KIND)) == ARY_STRING_PLAIN;
}

#define KEEP_RAW(name, bytes_max) parts->record.attributes.name = parts->name.raw;

/* Fast path of resolve_parts, for a line whose strings (in PARTS) have no escapes and no base64.
 * The record then borrows the strings from the line. */
static enum ary_status resolve_plain(struct parts *parts)
{
	parts->record.key = parts->key.raw;
	ARY_ATTRIBUTE_WORDS(KEEP_RAW)
	parts->record.durability = parts->durability.raw;
	parts->record.value = parts->value.raw;
	return check_sizes(&parts->record);
}

#define TEXT_OF(name, bytes_max) &parts->name,
#define VIEW_OF(name, bytes_max) &record->attributes.name,

/* Decodes (unescapes) the strings of a parsed line, PARTS, into `parts->record`. The decoded bytes
 * go to SCRATCH. All its memory is reserved first, because it must not move once the record points
 * into it. */
static enum ary_status resolve_parts(struct parts *parts, struct ary_buf *scratch)
{
	struct ary_record *record = &parts->record;
	const struct text *texts[] = {ARY_ATTRIBUTE_WORDS(TEXT_OF) & parts->key, &parts->sha256,
				      &parts->value, &parts->durability};
	struct ary_bytes *views[] = {ARY_ATTRIBUTE_WORDS(VIEW_OF) & record->key,
				     &record->attributes.sha256, &record->value,
				     &record->durability};
	enum { TEXT_COUNT = sizeof(texts) / sizeof(texts[0]) };
	size_t room = 0;

	if (are_plain(parts))
		return resolve_plain(parts);
	for (size_t i = 0; i < TEXT_COUNT; i++)
		room += room_for(texts[i]);
	if (!ary_buf_reserve(scratch, room))
		return ARY_NO_MEMORY;
	for (size_t i = 0; i < TEXT_COUNT; i++) {
		enum ary_status status = resolve(texts[i], scratch, views[i]);
		if (status != ARY_OK)
			return status;
	}
	return check_sizes(record);
}

bool ary_record_intact(struct ary_bytes line)
{
	uint8_t digits[ARY_HEX32_DIGITS];

	if (line.size <= ARY_RECORD_TRAILER_BYTES)
		return false;
	size_t body_bytes = line.size - ARY_RECORD_TRAILER_BYTES;
	const uint8_t *trailer = line.data + body_bytes;
	if (memcmp(trailer, ",\"crc\":\"", 8) != 0 || memcmp(trailer + 16, "\"}\n", 3) != 0)
		return false;
	/* Formatting the expected digits is faster than parsing the digits in the line. */
	ary_format_hex32(ary_crc32c(line.data, body_bytes), digits);
	return memcmp(trailer + 8, digits, sizeof(digits)) == 0;
}

static enum ary_status decode(struct ary_bytes line, bool with_value, struct ary_span target,
			      struct ary_buf *scratch, struct ary_record *out,
			      struct ary_error *err)
{
	struct parts parts;

	ary_block_clear(&parts, sizeof(parts));
	scratch->size = 0;
	if (!ary_record_intact(line))
		return ary_fail(err, ARY_CORRUPT, "the checksum does not match");
	if (take_line(line, with_value, &parts)) {
		if (target.size > 0 && parts.value.kind == ARY_STRING_BASE64 &&
		    ary_base64_decode_exactly(parts.value.raw, target))
			parts.value = (struct text){{target.data, target.size}, ARY_STRING_PLAIN};
		enum ary_status status = resolve_parts(&parts, scratch);
		if (status == ARY_OK) {
			ary_block_copy(out, &parts.record, sizeof(*out));
			return ARY_OK;
		}
		if (status == ARY_NO_MEMORY)
			return ary_fail(err, ARY_NO_MEMORY, "no memory to decode a line");
	}
	scratch->size = 0;
	return ary_record_decode_json(line, with_value, scratch, out, err);
}

enum ary_status ary_record_decode(struct ary_bytes line, struct ary_buf *scratch,
				  struct ary_record *out, struct ary_error *err)
{
	return decode(line, true, (struct ary_span){NULL, 0}, scratch, out, err);
}

enum ary_status ary_record_decode_into(struct ary_bytes line, struct ary_span target,
				       struct ary_buf *scratch, struct ary_record *out,
				       struct ary_error *err)
{
	return decode(line, true, target, scratch, out, err);
}

enum ary_status ary_record_decode_head(struct ary_bytes line, struct ary_buf *scratch,
				       struct ary_record *out, struct ary_error *err)
{
	return decode(line, false, (struct ary_span){NULL, 0}, scratch, out, err);
}
