/* SPDX-License-Identifier: MIT */
#include "api/auth/token_lines.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/jwt/signature.h"
#include "api/message/call.h"
#include "api/message/date.h"
#include "api/message/uri.h"
#include "base/alloc.h"
#include "base/number.h"

/* ---- Permissions ---- */

static const char *const permission_names[ARY_PERMISSION_COUNT] = {
	[ARY_PERMISSION_ADMIN] = "admin", [ARY_PERMISSION_WRITE] = "write",
	[ARY_PERMISSION_READ] = "read",	  [ARY_PERMISSION_GET] = "get",
	[ARY_PERMISSION_STATS] = "stats",
};

const char *ary_permission_name(enum ary_permission permission)
{
	return permission < ARY_PERMISSION_COUNT ? permission_names[permission] : "none";
}

bool ary_permission_find(struct ary_bytes name, enum ary_permission *out)
{
	for (unsigned i = 0; i < ARY_PERMISSION_COUNT; i++) {
		if (ary_bytes_equal(name, ary_bytes_of(permission_names[i]))) {
			*out = (enum ary_permission)i;
			return true;
		}
	}
	return false;
}

/* ---- Parsing ---- */

enum {
	KEYS_MAX = 100000,
	WRITES_MAX = 1000000,
	USER_KEYS = 10000,
	USER_VALUE_BYTES = 1024 * 1024,
	DIGEST_DIGITS = 2 * ARY_SHA256_BYTES
};

/* Takes the next word off *REST; empty: there is none. */
static struct ary_bytes take_word(struct ary_bytes *rest)
{
	struct ary_bytes word = {NULL, 0};

	while (rest->size > 0 && ary_byte_is_blank(rest->data[0])) {
		rest->data++;
		rest->size--;
	}
	word.data = rest->data;
	while (word.size < rest->size && !ary_byte_is_blank(rest->data[word.size]))
		word.size++;
	rest->data += word.size;
	rest->size -= word.size;
	return word;
}

static bool is_word(struct ary_bytes word, const char *text)
{
	return ary_bytes_equal(word, ary_bytes_of(text));
}

static bool read_digest(struct ary_bytes text, uint8_t out[ARY_SHA256_BYTES])
{
	if (text.size != DIGEST_DIGITS)
		return false;
	for (size_t i = 0; i < ARY_SHA256_BYTES; i++) {
		int high = ary_byte_hex_value(text.data[2 * i]);
		int low = ary_byte_hex_value(text.data[2 * i + 1]);

		if (high < 0 || low < 0)
			return false;
		out[i] = (uint8_t)(high << 4 | low);
	}
	return true;
}

/* Whether DIGEST is the SHA-256 of the empty string. Such a digest is a mistake: it typically comes
 * from a script that has hashed an unset variable instead of a token. */
static bool is_empty_digest(const uint8_t digest[ARY_SHA256_BYTES])
{
	uint8_t nothing[ARY_SHA256_BYTES];

	ary_sha256((struct ary_bytes){NULL, 0}, nothing);
	return memcmp(digest, nothing, sizeof(nothing)) == 0;
}

bool ary_tokens_is_name(struct ary_bytes name)
{
	return ary_field_is_token(name) && name.data[0] != '#';
}

/* Parses TEXT, the token's SHA-256 in a line of the token file, into LINE. Returns an error
 * message, or NULL on success. */
static const char *read_token_digest(struct ary_token_line *line, struct ary_bytes text)
{
	if (is_word(line->name, ARY_TOKENS_ANYONE)) {
		line->kind = ARY_LINE_ANYONE;
		return is_word(text, "-") ? NULL : "the third word must be - for anyone";
	}
	if (is_word(text, "jwt")) {
		line->kind = ARY_LINE_JWT;
		return line->permission == ARY_PERMISSION_ADMIN ? "a jwt line cannot have admin"
								: NULL;
	}
	line->kind = ARY_LINE_TOKEN;
	if (!read_digest(text, line->digest))
		return "the third word must be the SHA-256 of the token, in 64 hexadecimal digits, "
		       "or jwt";
	return is_empty_digest(line->digest) ? "the third word is the SHA-256 of an empty token"
					     : NULL;
}

/* The message of a line that could not be read for lack of memory. */
static const char no_memory[] = "no memory for the tokens";

/* Percent-decodes TEXT, a part of a prefix, to OUT. Returns a message, or NULL on success. */
static const char *decode(struct ary_bytes text, struct ary_buf *out)
{
	struct ary_buf storage = {0};
	enum ary_status status = ary_percent_decode(text, &storage, &text);

	if (status == ARY_OK && !ary_buf_append(out, text))
		status = ARY_NO_MEMORY;
	ary_buf_release(&storage);
	if (status == ARY_NO_MEMORY)
		return no_memory;
	return status == ARY_OK ? NULL : "a % in the prefix lacks its two hexadecimal digits";
}

static bool has_byte(struct ary_bytes text, char byte)
{
	return text.size > 0 && memchr(text.data, byte, text.size) != NULL;
}

/* Parses TEXT, the prefix of a jwt line, into LINE. Returns a message, or NULL on success. */
static const char *read_jwt_prefix(struct ary_token_line *line, struct ary_bytes text)
{
	struct ary_bytes rest, before = ary_bytes_cut(text, '{', &rest);
	struct ary_bytes after, claim = ary_bytes_cut(rest, '}', &after);
	const char *fault;

	if (!has_byte(text, '{') && !has_byte(text, '}'))
		return decode(text, &line->prefix);
	if (has_byte(before, '}') || claim.size == 0 || claim.size == rest.size ||
	    has_byte(claim, '{') || has_byte(after, '{') || has_byte(after, '}'))
		return "a prefix may have one {CLAIM}; other braces are written as %7B and %7D";
	if ((before.size > 0 && before.data[before.size - 1] != '/') || after.size == 0 ||
	    after.data[0] != '/')
		return "a {CLAIM} must be a whole segment that / follows, as in users/{sub}/";
	fault = decode(before, &line->prefix);
	if (fault == NULL)
		fault = decode(claim, &line->claim);
	return fault != NULL ? fault : decode(after, &line->suffix);
}

bool ary_token_line_is_limit(struct ary_bytes word)
{
	return ary_bytes_start_with(word, ary_bytes_of("keys=")) ||
	       ary_bytes_start_with(word, ary_bytes_of("value=")) ||
	       ary_bytes_start_with(word, ary_bytes_of("writes="));
}

/* Parses TEXT, the fourth word, into LINE. Returns a message, or NULL on success. */
static const char *read_prefix(struct ary_token_line *line, struct ary_bytes text, bool has_limits)
{
	if (text.size > 0 && text.data[0] == '#')
		return "a comment needs a line of its own, and a # in a prefix is written as %23";
	if (line->kind == ARY_LINE_JWT)
		return text.size == 0 || is_word(text, "-") || ary_token_line_is_limit(text)
			       ? "a jwt line needs a prefix, before its limits"
			       : read_jwt_prefix(line, text);
	/* As the last word, keys=5 is a prefix, as it was before there were limits. In this
	 * position, expires= always is a prefix, as it was before tokens could expire. */
	if (has_limits && ary_token_line_is_limit(text))
		return "a prefix must come before the limits; - stands for all keys";
	if (!is_word(text, "-"))
		return decode(text, &line->prefix);
	/* Before limits, a - stands for all keys. */
	return has_limits
		       ? NULL
		       : "sha256sum has added a -, which must go; the prefix - is written as %2D";
}

/* Parses TEXT, the size after value=. Returns a message if it is invalid. */
static const char *read_value_limit(struct ary_bytes text, uint64_t *out)
{
	if (ary_parse_size(text, out) && *out != ARY_UNLIMITED)
		return NULL;
	if (ary_number_is_ambiguous_size(text))
		return "value= in kB, MB or GB is ambiguous; write 10M instead of 10MB for powers "
		       "of 1024, or the number of bytes";
	return "value= takes a size, such as 500, 64k or 1M";
}

/* Parses WORD, a limit such as keys=10, into LINE. Returns a message if it is invalid. */
static const char *read_limit(struct ary_token_line *line, struct ary_bytes word)
{
	struct ary_bytes text, name = ary_bytes_cut(word, '=', &text);
	struct ary_limits *limits = &line->limits;

	if (ary_bytes_equal(name, ary_bytes_of("keys")) && limits->keys_max == ARY_UNLIMITED)
		return ary_parse_u64(text, &limits->keys_max) && limits->keys_max <= KEYS_MAX
			       ? NULL
			       : "keys= takes a number up to 100000";
	if (ary_bytes_equal(name, ary_bytes_of("value")) &&
	    limits->value_bytes_max == ARY_UNLIMITED)
		return read_value_limit(text, &limits->value_bytes_max);
	if (ary_bytes_equal(name, ary_bytes_of("writes")) && line->writes_per_second == 0)
		return ary_parse_u64(text, &line->writes_per_second) &&
				       line->writes_per_second - 1 < WRITES_MAX
			       ? NULL
			       : "writes= takes a number from 1 to 1000000";
	if (word.data[0] == '#')
		return "a comment needs a line of its own";
	return "after four words, only keys=N, value=SIZE and writes=N may follow, and "
	       "expires=TIME, each once; a space in a prefix is written as %20";
}

/* Parses TEXT, the time after expires=, into LINE. Returns a message if it is invalid. */
static const char *read_expiry(struct ary_token_line *line, struct ary_bytes text)
{
	uint64_t time_ms;

	if (line->kind != ARY_LINE_TOKEN)
		return "only a token can have expires=, not anyone or a jwt line";
	if (!ary_date_parse_rfc3339(text, &time_ms) || time_ms > ARY_DATE_MS_MAX)
		return "expires= takes a date in UTC, or a time such as 2027-04-05T12:00Z";
	line->expires_ms = ary_max_u64(time_ms, 1);
	return NULL;
}

/* Parses TEXT, the words after the prefix, into LINE. Returns a message if one is invalid. */
static const char *read_limits(struct ary_token_line *line, struct ary_bytes text)
{
	const struct ary_bytes expires = ary_bytes_of(ARY_TOKEN_LINES_EXPIRES);
	const char *fault = NULL;

	line->limits = ARY_NO_LIMITS;
	for (struct ary_bytes word = take_word(&text); word.size > 0 && fault == NULL;
	     word = take_word(&text)) {
		if (ary_bytes_start_with(word, expires) && line->expires_ms == 0) {
			fault = read_expiry(line, ary_bytes_skip(word, expires.size));
			continue;
		}
		fault = read_limit(line, word);
		if (fault == NULL && line->permission > ARY_PERMISSION_WRITE)
			fault = "limits need the permission write or admin";
	}
	if (line->kind == ARY_LINE_JWT && line->limits.keys_max == ARY_UNLIMITED)
		line->limits.keys_max = USER_KEYS;
	if (line->kind == ARY_LINE_JWT && line->limits.value_bytes_max == ARY_UNLIMITED)
		line->limits.value_bytes_max = USER_VALUE_BYTES;
	return fault;
}

static bool is_url(struct ary_bytes word)
{
	struct ary_bytes rest, scheme = ary_bytes_cut(word, ':', &rest);

	return (ary_bytes_are_caseless(scheme, "https") ||
		ary_bytes_are_caseless(scheme, "http")) &&
	       ary_bytes_start_with(rest, ary_bytes_of("//"));
}

/* Parses TEXT, the words after the JWK set, into LINE. Returns a message if one is invalid. */
static const char *read_issuer_options(struct ary_token_line *line, struct ary_bytes text)
{
	struct ary_bytes numbers = {NULL, 0};

	for (struct ary_bytes word = take_word(&text); word.size > 0; word = take_word(&text)) {
		struct ary_bytes value, name = ary_bytes_cut(word, '=', &value);
		struct ary_bytes *option = NULL;

		if (is_word(name, "ca"))
			option = &line->keys.ca_file;
		else if (is_word(name, "audience-claim"))
			option = &line->audience_claim;
		else if (is_word(name, "numbers"))
			option = &numbers;
		if (word.data[0] == '#')
			return "a comment needs a line of its own";
		if (option == NULL || option->size > 0 || value.size == 0 || has_byte(value, 0))
			return "after the five words of an issuer line, only ca=FILE, "
			       "audience-claim=NAME and numbers=true may follow, each once";
		*option = value;
	}
	line->takes_numbers = is_word(numbers, "true");
	if (numbers.size > 0 && !line->takes_numbers && !is_word(numbers, "false"))
		return "numbers= takes true or false";
	return line->keys.ca_file.size > 0 && !line->keys.is_url
		       ? "ca= needs a JWK set at a URL, but this one is a file"
		       : NULL;
}

/* Parses TEXT, the words after `issuer`, into LINE. Returns a message, or NULL on success. */
static const char *read_issuer(struct ary_token_line *line, struct ary_bytes text)
{
	const char *fault;

	line->kind = ARY_LINE_ISSUER;
	line->name = take_word(&text);
	line->keys.iss = take_word(&text);
	line->audience = take_word(&text);
	line->keys.name = take_word(&text);
	line->keys.is_url = is_url(line->keys.name);
	if (line->keys.name.size == 0 || has_byte(line->keys.name, 0))
		return "an issuer line has five words: issuer NAME ISS AUDIENCE JWKS";
	fault = read_issuer_options(line, text);
	if (fault != NULL)
		return fault;
	if (!ary_tokens_is_name(line->name) || line->name.size > ARY_ISSUER_NAME_BYTES_MAX ||
	    is_word(line->name, ARY_TOKENS_ANYONE))
		return "an issuer's name is like a token's, has at most 64 bytes, and is not "
		       "anyone";
	return ary_signature_is_supported()
		       ? NULL
		       : "this program was built without libjose, so it cannot verify JWTs";
}

/* Reads TEXT, a line that is not empty, into LINE. Returns a message, or NULL on success. */
static const char *read_line(struct ary_token_line *line, struct ary_bytes text)
{
	struct ary_bytes after_name, prefix;
	const char *fault;

	line->name = take_word(&text);
	after_name = text;
	if (!ary_tokens_is_name(line->name))
		return "the name has a character that is not allowed";
	if (!ary_permission_find(take_word(&text), &line->permission))
		return is_word(line->name, "issuer")
			       ? read_issuer(line, after_name)
			       : "the second word must be stats, get, read, write or admin";
	fault = read_token_digest(line, take_word(&text));
	prefix = take_word(&text);
	if (fault == NULL)
		fault = read_prefix(line, prefix, text.size > 0);
	return fault != NULL ? fault : read_limits(line, text);
}

static struct ary_token_line *add_line(struct ary_token_lines *lines)
{
	if (lines->count == lines->capacity) {
		size_t capacity = lines->capacity > 0 ? 2 * lines->capacity : 16;
		struct ary_token_line *items =
			ary_try_realloc(lines->items, capacity * sizeof(*items));

		if (items == NULL)
			return NULL;
		lines->items = items;
		lines->capacity = capacity;
	}
	memset(&lines->items[lines->count], 0, sizeof(lines->items[0]));
	return &lines->items[lines->count++];
}

/* Takes the next line off *REST, and returns it without its end: LF, CR LF or CR. */
static struct ary_bytes take_line(struct ary_bytes *rest)
{
	struct ary_bytes line = {rest->data, 0};

	while (line.size < rest->size && line.data[line.size] != '\n' &&
	       line.data[line.size] != '\r')
		line.size++;
	*rest = ary_bytes_skip(*rest, line.size);
	if (rest->size > 0)
		*rest = ary_bytes_skip(*rest,
				       ary_bytes_start_with(*rest, ary_bytes_of("\r\n")) ? 2 : 1);
	return line;
}

static enum ary_status read_lines(struct ary_bytes text, struct ary_token_lines *lines,
				  struct ary_error *err)
{
	text = ary_bytes_skip_bom(text);
	for (uint64_t number = 1; text.size > 0; number++) {
		size_t size = text.size;
		struct ary_bytes rest = take_line(&text);
		bool is_cut = rest.size == size;
		struct ary_token_line *line;
		const char *fault;

		rest = ary_bytes_trim(rest);
		if (rest.size == 0 || rest.data[0] == '#')
			continue;
		/* The last line may be truncated, and a truncated prefix would grant more keys. */
		if (is_cut && !ary_bytes_are_utf16(rest))
			return ary_fail(err, ARY_INVALID, "line %" PRIu64 ": " ARY_TOKEN_LINES_CUT,
					number);
		line = add_line(lines);
		if (line == NULL)
			return ary_fail(err, ARY_NO_MEMORY, "%s", no_memory);
		line->number = number;
		/* PowerShell's >> appends UTF-16, also to a file in UTF-8. */
		fault = ary_bytes_are_utf16(rest)
				? "UTF-16 from here on; save the whole file as UTF-8"
				: read_line(line, rest);
		if (fault == no_memory)
			return ary_fail(err, ARY_NO_MEMORY, "%s", no_memory);
		if (fault != NULL)
			return ary_token_line_fail(line, fault, err);
	}
	return ARY_OK;
}

/* Orders lines by kind, then by the token's digest, then by line number. */
static int compare_lines(const void *left, const void *right)
{
	const struct ary_token_line *a = left, *b = right;
	int order = (int)a->kind - (int)b->kind;

	if (order == 0)
		order = memcmp(a->digest, b->digest, sizeof(a->digest));
	return order != 0 ? order : (a->number > b->number) - (a->number < b->number);
}

/* A token expires as a whole. If its sorted LINES disagree, nobody knows which time was meant. */
static enum ary_status check_expiries(const struct ary_token_lines *lines, struct ary_error *err)
{
	for (size_t i = 1; i < lines->count; i++) {
		const struct ary_token_line *line = &lines->items[i], *before = line - 1;

		if (line->expires_ms != before->expires_ms && line->kind == before->kind &&
		    ary_digests_equal(line->digest, before->digest))
			return ary_fail(err, ARY_INVALID,
					"line %" PRIu64 ": line %" PRIu64 " has the same token, so "
					"both need the same expires=, after the prefix or a -",
					line->number, before->number);
	}
	return ARY_OK;
}

enum ary_status ary_token_lines_parse(struct ary_bytes text, struct ary_token_lines *lines,
				      struct ary_error *err)
{
	enum ary_status status = read_lines(text, lines, err);

	if (status == ARY_OK && lines->count > 0)
		qsort(lines->items, lines->count, sizeof(lines->items[0]), compare_lines);
	return status == ARY_OK ? check_expiries(lines, err) : status;
}

void ary_token_lines_release(struct ary_token_lines *lines)
{
	for (size_t i = 0; i < lines->count; i++) {
		ary_buf_release(&lines->items[i].prefix);
		ary_buf_release(&lines->items[i].claim);
		ary_buf_release(&lines->items[i].suffix);
	}
	free(lines->items);
}

enum ary_status ary_token_line_fail(const struct ary_token_line *line, const char *fault,
				    struct ary_error *err)
{
	return ary_fail(err, ARY_INVALID, "line %" PRIu64 ": %s", line->number, fault);
}

void ary_token_line_summarize(const struct ary_token_line *line, struct ary_summary *summary)
{
	struct ary_summary item = {{0}};

	ary_summary_append_number(&item, line->kind);
	ary_summary_append_text(&item, (struct ary_bytes){line->digest, sizeof(line->digest)});
	ary_summary_append_number(&item, line->permission);
	ary_summary_append_text(&item, ary_buf_view(&line->prefix));
	ary_summary_append_text(&item, ary_buf_view(&line->claim));
	ary_summary_append_text(&item, ary_buf_view(&line->suffix));
	ary_summary_append_number(&item, line->limits.keys_max);
	ary_summary_append_number(&item, line->limits.value_bytes_max);
	ary_summary_append_number(&item, line->writes_per_second);
	/* A line that does not expire has the same summary in every release. */
	if (line->expires_ms > 0)
		ary_summary_append_number(&item, line->expires_ms);
	ary_summary_add(summary, &item);
}

/* ---- Writing ---- */

bool ary_tokens_append_line(struct ary_buf *out, const struct ary_new_line *line)
{
	bool fits = ary_buf_printf(out, "%-8.*s %-5s ", (int)line->name.size,
				   (const char *)line->name.data,
				   ary_permission_name(line->permission));
	uint8_t digits[2 * ARY_SHA256_BYTES];
	char date[ARY_DATE_RFC3339_BYTES];
	struct ary_bytes word = ary_bytes_of("-");

	if (line->digest != NULL) {
		ary_format_hex((struct ary_bytes){line->digest, ARY_SHA256_BYTES}, digits);
		word = (struct ary_bytes){digits, sizeof(digits)};
	}
	fits = fits && ary_buf_append(out, word);
	/* Escape the prefix `-`. The token file's parser refuses a lone `-` here, because sha256sum
	 * prints one after a digest. */
	if (is_word(line->prefix, "-"))
		fits = fits && ary_buf_append(out, ary_bytes_of(" %2D"));
	else if (line->prefix.size > 0)
		fits = fits && ary_buf_append(out, ary_bytes_of(" ")) &&
		       ary_percent_encode(line->prefix, out);
	if (line->expires_ms > 0) {
		ary_date_format_rfc3339(line->expires_ms, date);
		fits = fits && ary_buf_printf(out, "%s " ARY_TOKEN_LINES_EXPIRES "%s",
					      line->prefix.size > 0 ? "" : " -", date);
	}
	return fits && ary_buf_append(out, ary_bytes_of("\n"));
}
