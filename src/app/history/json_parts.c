/* SPDX-License-Identifier: MIT */
#include "app/history/json_parts.h"

static struct ary_bytes trim(struct ary_bytes text)
{
	if (text.size > 0)
		text = ary_bytes_skip_space(text);
	while (text.size > 0 && text.data[text.size - 1] <= ' ')
		text.size--;
	return text;
}

struct ary_bytes ary_json_parts_of(struct ary_bytes value)
{
	value = trim(value);
	if (value.size < 2 || (value.data[0] != '[' && value.data[0] != '{'))
		return ary_bytes_of("");
	return trim((struct ary_bytes){value.data + 1, value.size - 2});
}

struct ary_bytes ary_json_parts_next(struct ary_bytes *parts)
{
	struct ary_bytes first = *parts;
	bool is_in_string = false;
	int64_t depth = 0;

	for (size_t i = 0; i < first.size; i++) {
		const uint8_t c = first.data[i];

		if (is_in_string && c == '\\') {
			i++;
		} else if (is_in_string || c == '"') {
			is_in_string = is_in_string != (c == '"');
		} else if (c == ',' && depth == 0) {
			*parts = ary_bytes_skip(first, i + 1);
			first.size = i;
			return trim(first);
		} else {
			depth += (c == '[' || c == '{') - (c == ']' || c == '}');
		}
	}
	parts->size = 0;
	return trim(first);
}

struct ary_bytes ary_json_parts_member(struct ary_bytes object, const char *name)
{
	for (struct ary_bytes members = ary_json_parts_of(object); members.size > 0;) {
		struct ary_bytes value;
		const struct ary_bytes quoted =
			trim(ary_bytes_cut(ary_json_parts_next(&members), ':', &value));

		if (quoted.size == strlen(name) + 2 &&
		    ary_bytes_start_with(ary_bytes_skip(quoted, 1), ary_bytes_of(name)))
			return trim(value);
	}
	return ary_bytes_of("");
}
