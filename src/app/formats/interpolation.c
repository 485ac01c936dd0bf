/* SPDX-License-Identifier: MIT */
#include "app/formats/interpolation.h"

#include "app/formats/env.h"
#include "base/charclass.h"
#include "base/number.h"
#include "index/index.h"

enum { SHOWN_NAME_BYTES = 60 };

struct reference {
	struct ary_bytes name;
	bool has_braces;
	bool has_colon;		  /* an empty value counts as none */
	uint8_t sign;		  /* '-', '+' or '?'; 0: none */
	struct ary_bytes operand; /* follows the sign */
};

static enum ary_status reserve(struct ary_scope *scope, size_t size, struct ary_error *err)
{
	if (size > ARY_READER_ENTRY_BYTES_MAX - scope->values.size)
		return ary_fail(err, ARY_TOO_LARGE,
				"the file's values have more than %d MiB in all, with their "
				"references replaced",
				ARY_READER_ENTRY_BYTES_MAX >> 20);
	/* One more byte, so that an empty value has an address too. */
	if (!ary_buf_reserve(&scope->values, size + 1))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a value");
	return ARY_OK;
}

enum ary_status ary_scope_append(struct ary_scope *scope, struct ary_bytes text,
				 struct ary_error *err)
{
	enum ary_status status = reserve(scope, text.size, err);

	if (status == ARY_OK && text.size > 0) {
		memcpy(scope->values.data + scope->values.size, text.data, text.size);
		scope->values.size += text.size;
	}
	return status;
}

static enum ary_status append_value(struct ary_scope *scope, struct ary_location value,
				    struct ary_error *err)
{
	/* Reserve first, because growing moves the value. */
	enum ary_status status = reserve(scope, value.size, err);

	if (status != ARY_OK)
		return status;
	return ary_scope_append(scope,
				(struct ary_bytes){scope->values.data + value.offset, value.size},
				err);
}

static bool look_up(const struct ary_scope *scope, struct ary_bytes name, struct ary_entry *out)
{
	return scope->names != NULL && name.size <= ARY_INDEX_KEY_BYTES_MAX &&
	       ary_index_get(scope->names, name, out);
}

static struct ary_bytes leading_name(struct ary_bytes text)
{
	const bool is_number = text.size > 0 && ary_byte_is_digit(text.data[0]);

	return (struct ary_bytes){text.data, is_number ? 0 : ary_env_word_span(text, "")};
}

/* Returns the offset of the brace that closes the first byte of TEXT, or 0. Compose counts no brace
 * that directly follows an opening one. If the line's braces do not balance, its last one
 * closes. */
static size_t find_closing(struct ary_bytes text)
{
	size_t closing = 0, depth = 0;
	bool is_counted = true;

	for (size_t at = 0; at < text.size && text.data[at] != '\n'; at++) {
		const bool opens = is_counted && text.data[at] == '{';

		if (text.data[at] == '}') {
			closing = at;
			if (is_counted && --depth == 0)
				break;
		}
		depth += opens;
		is_counted = !opens;
	}
	return closing;
}

/* Consumes {NAME...} from TEXT. False: it is malformed. */
static bool cut_braces(struct ary_bytes *text, struct reference *out)
{
	const size_t closing = find_closing(*text);

	if (closing == 0)
		return false;
	struct ary_bytes rest = {text->data + 1, closing - 1};
	*text = ary_bytes_skip(*text, closing + 1);
	*out = (struct reference){.name = leading_name(rest), .has_braces = true};
	rest = ary_bytes_skip(rest, out->name.size);
	if (out->name.size == 0 || rest.size == 0)
		return out->name.size > 0;
	out->has_colon = rest.size > 1 && rest.data[0] == ':';
	out->sign = rest.data[out->has_colon];
	out->operand = ary_bytes_skip(rest, out->has_colon ? 2 : 1);
	return memchr("-+?", out->sign, 3) != NULL;
}

static enum ary_status refuse_unset(const struct reference *reference, struct ary_error *err)
{
	const int size = (int)ary_min_u64(reference->name.size, SHOWN_NAME_BYTES);
	const char *name = (const char *)reference->name.data;

	if (!reference->has_braces)
		return ary_fail(err, ARY_CORRUPT,
				"the name after a $ is not set in an earlier line; set it there, "
				"or write $$ for a dollar sign");
	if (reference->sign == '?')
		return ary_fail(err, ARY_CORRUPT,
				"${%.*s} is required; give it a value in an earlier line", size,
				name);
	return ary_fail(err, ARY_CORRUPT,
			"${%.*s} is not set in an earlier line, and the environment is not read; "
			"set it there, or add a default: ${NAME:-TEXT}",
			size, name);
}

/* NOLINTBEGIN(misc-no-recursion): expand limits the depth */
static enum ary_status expand(struct ary_scope *scope, struct ary_bytes text, unsigned depth,
			      struct ary_error *err);

/* An operand that is not used is not checked, as in Compose. */
static enum ary_status resolve(struct ary_scope *scope, const struct reference *reference,
			       unsigned depth, struct ary_error *err)
{
	struct ary_entry found;
	const bool is_set = look_up(scope, reference->name, &found) &&
			    (found.location.size > 0 || !reference->has_colon);

	if (reference->sign == (is_set ? '+' : '-'))
		return expand(scope, reference->operand, depth + 1, err);
	if (is_set)
		return append_value(scope, found.location, err);
	return reference->sign == '+' ? ARY_OK : refuse_unset(reference, err);
}

/* Consumes the rest of a reference from TEXT, which follows a dollar sign. */
static enum ary_status expand_dollar(struct ary_scope *scope, struct ary_bytes *text,
				     unsigned depth, struct ary_error *err)
{
	struct reference reference = {.name = leading_name(*text)};

	if (reference.name.size > 0) {
		*text = ary_bytes_skip(*text, reference.name.size);
	} else if (!ary_bytes_start_with(*text, ary_bytes_of("{"))) {
		*text = ary_bytes_skip(*text, ary_bytes_start_with(*text, ary_bytes_of("$")));
		return ary_scope_append(scope, ary_bytes_of("$"), err);
	} else if (!cut_braces(text, &reference)) {
		return ary_fail(err, ARY_CORRUPT,
				"a ${ begins no valid reference; write ${NAME} or ${NAME:-TEXT} on "
				"one line, or $$ for a dollar sign");
	}
	return resolve(scope, &reference, depth, err);
}

static enum ary_status expand(struct ary_scope *scope, struct ary_bytes text, unsigned depth,
			      struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (depth > ARY_INTERPOLATION_DEPTH_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "more than %d references are nested",
				ARY_INTERPOLATION_DEPTH_MAX);
	while (status == ARY_OK && text.size > 0) {
		const size_t size = text.size;
		const struct ary_bytes plain = ary_bytes_cut(text, '$', &text);

		status = ary_scope_append(scope, plain, err);
		if (status == ARY_OK && plain.size < size)
			status = expand_dollar(scope, &text, depth, err);
	}
	return status;
}
/* NOLINTEND(misc-no-recursion) */

enum ary_status ary_scope_expand(struct ary_scope *scope, struct ary_bytes text,
				 struct ary_error *err)
{
	enum ary_status status = reserve(scope, 0, err);

	return status == ARY_OK ? expand(scope, text, 0, err) : status;
}

enum ary_status ary_scope_define(struct ary_scope *scope, struct ary_bytes name, size_t value_bytes,
				 struct ary_error *err)
{
	const struct ary_hash_secret secret = {.bytes = {0}};
	const struct ary_entry entry = {.location = {.offset = scope->values.size - value_bytes,
						     .size = (uint32_t)value_bytes}};
	struct ary_entry old;
	bool had;

	if (name.size > ARY_INDEX_KEY_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the name is too long for a key");
	if (scope->names == NULL)
		scope->names = ary_index_create(&secret);
	if (ary_index_put(scope->names, name, &entry, &had, &old) != ARY_OK)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for so many variables");
	return ARY_OK;
}

bool ary_scope_has(const struct ary_scope *scope, struct ary_bytes name)
{
	struct ary_entry found;

	return look_up(scope, name, &found);
}

void ary_scope_release(struct ary_scope *scope)
{
	ary_buf_release(&scope->values);
	ary_index_destroy(scope->names);
	scope->names = NULL;
}
