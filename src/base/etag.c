/* SPDX-License-Identifier: MIT */
#include "base/etag.h"

#include "base/number.h"

static bool is_coding(struct ary_bytes text)
{
	static const char *const codings[] = {"gzip", "br", "zstd", "deflate", "bzip2", "compress"};

	for (size_t i = 0; i < sizeof(codings) / sizeof(codings[0]); i++) {
		if (ary_bytes_equal(text, ary_bytes_of(codings[i])))
			return true;
	}
	return false;
}

static bool is_suffix(struct ary_bytes text)
{
	static const char *const separators[] = {"--", "-", ";", "/"};

	for (size_t i = 0; i < sizeof(separators) / sizeof(separators[0]); i++) {
		struct ary_bytes separator = ary_bytes_of(separators[i]);

		if (ary_bytes_start_with(text, separator))
			return is_coding(ary_bytes_skip(text, separator.size));
	}
	return false;
}

bool ary_etag_unquote(struct ary_bytes *tag)
{
	size_t start = ary_bytes_start_with(*tag, ary_bytes_of("W/")) ? 3 : 1;

	if (tag->size <= start || tag->data[start - 1] != '"' || tag->data[tag->size - 1] != '"')
		return false;
	*tag = (struct ary_bytes){tag->data + start, tag->size - start - 1};
	return true;
}

bool ary_etag_read(struct ary_bytes text, uint64_t *out)
{
	struct ary_bytes rest;
	struct ary_bytes digits = ary_cut_digits(text, &rest);

	return (rest.size == 0 || is_suffix(rest)) && ary_parse_u64(digits, out);
}
