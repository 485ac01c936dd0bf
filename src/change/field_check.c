/* SPDX-License-Identifier: MIT */
#include "change/field_check.h"

#include <string.h>
#include <strings.h>

/* An expiry must be in milliseconds since 1970. These limits detect a wrong unit:
 * - A number below EXPIRES_MS_MIN is most likely in seconds. That limit is the year 1973 in
 *   milliseconds, but the year 5138 in seconds.
 * - A number from EXPIRES_US_MIN to EXPIRES_US_MAX is most likely in microseconds (the years 2001
 *   to 2100). */
#define EXPIRES_MS_MIN UINT64_C(100000000000)
#define EXPIRES_US_MIN UINT64_C(1000000000000000)
#define EXPIRES_US_MAX UINT64_C(4102444800000000) /* the year 2100 */

#define ITSELF(name, bytes_max) {#name, #name},

/* clang-format off */
/* Likely misspellings of each field. They are compared ignoring case, `_` and `-`. */
static const struct {
	const char *spelling;
	const char *field;
} spellings[] = {
	{"ttl", "ttl"}, {"ttls", "ttl"}, {"ttlseconds", "ttl"}, {"ttlms", "ttl"},
	{"lifetime", "ttl"}, {"ifseq", "if_seq"}, {"ifmatch", "if_seq"},
	{"ifnonematch", "if_seq"}, {"expires", "expires"}, {"expire", "expires"},
	{"expiry", "expires"}, {"expiration", "expires"}, {"expiresat", "expires"},
	{"expireat", "expires"}, {"expiresms", "expires"}, {"keyb64", "key_b64"},
	{"keybase64", "key_b64"}, {"valueb64", "value_b64"}, {"valuebase64", "value_b64"},
	{"contenttype", "type"}, {"contentencoding", "encoding"}, {"meta", "meta"},
	{"metadata", "meta"}, {"sha256", "sha256"}, ARY_ATTRIBUTE_WORDS(ITSELF)
};
/* clang-format on */

enum { SPELLING_COUNT = sizeof(spellings) / sizeof(spellings[0]), NAME_BYTES_MAX = 32 };

static bool looks_like_us(uint64_t expires_ms)
{
	return expires_ms >= EXPIRES_US_MIN && expires_ms < EXPIRES_US_MAX;
}

uint64_t ary_field_check_limit_expires(uint64_t expires_ms)
{
	return looks_like_us(expires_ms) ? EXPIRES_US_MIN - 1 : expires_ms;
}

enum ary_status ary_field_check_expires(const struct ary_fields *fields, uint64_t expires_ms)
{
	if (expires_ms > 0 && expires_ms < EXPIRES_MS_MIN)
		return ary_fields_refuse(
			fields, "expires",
			"must be in milliseconds since 1970; this looks like seconds");
	if (looks_like_us(expires_ms))
		return ary_fields_refuse(
			fields, "expires",
			"must be in milliseconds since 1970; this looks like microseconds");
	return ARY_OK;
}

/* Returns the known field of which NAME is a spelling or misspelling, or NULL. */
static const char *find_field(const char *name)
{
	char letters[NAME_BYTES_MAX];
	size_t size = 0;

	for (; *name != '\0' && size < sizeof(letters) - 1; name++) {
		if (*name != '_' && *name != '-')
			letters[size++] = *name;
	}
	letters[size] = '\0';
	for (size_t i = 0; i < SPELLING_COUNT && *name == '\0'; i++) {
		if (strcasecmp(letters, spellings[i].spelling) == 0)
			return spellings[i].field;
	}
	return NULL;
}

static enum ary_status check_name(const struct ary_fields *fields, const char *name, bool is_set)
{
	const char *field = find_field(name);

	if (field == NULL)
		return ARY_OK;
	if (strcmp(field, name) != 0) {
		(void)ary_fail(fields->err, ARY_CORRUPT,
			       "field \"%s\" is unknown; \"%s\" may be meant", name, field);
		return ARY_CORRUPT;
	}
	if (!is_set && (strcmp(field, "expires") == 0 || strcmp(field, "ttl") == 0))
		return ary_fields_refuse(fields, name, "belongs to a Set only");
	return ARY_OK;
}

enum ary_status ary_field_check_line(const struct ary_fields *fields, bool is_set)
{
	/* Fast path: most lines have only the required fields, a key and (in a Set) a value. */
	const size_t needed = 1U + is_set + ary_fields_has(fields, "cmd");
	enum ary_status status = ARY_OK;
	const char *name;
	const json_t *value;

	if (json_object_size(fields->object) == needed)
		return ARY_OK;
	json_object_foreach((json_t *)fields->object, name, value) {
		status = check_name(fields, name, is_set);
		if (status != ARY_OK)
			break;
	}
	return status;
}

static bool is_known(const char *name, bool is_record)
{
	/* From "seq" on, they are in the records of a log, which people import too. */
	static const char *const others[] = {"cmd",	"key",	"value", "parts", "seq", "time",
					     "durable", "prev", "by",	 "batch", "crc"};

	for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		if (strcmp(name, others[i]) == 0)
			return true;
	}
	if (strcmp(name, "ttl") == 0 || strcmp(name, "if_seq") == 0)
		return !is_record;
	const char *field = find_field(name);
	return field != NULL && strcmp(field, name) == 0;
}

struct ary_bytes ary_field_check_ignored(const struct ary_fields *fields, bool is_record)
{
	struct ary_buf *scratch = fields->scratch;
	const size_t start = scratch->size;
	const char *name;
	const json_t *value;

	json_object_foreach((json_t *)fields->object, name, value) {
		const size_t size = strlen(name) + 1;

		/* The buffer must not move. It has the size of the line, which has the names. */
		if (is_known(name, is_record) || size > scratch->capacity - scratch->size)
			continue;
		memcpy(scratch->data + scratch->size, name, size);
		scratch->size += size;
	}
	return ary_bytes_skip(ary_buf_view(scratch), start);
}
