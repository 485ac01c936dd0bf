/* SPDX-License-Identifier: MIT */
#include "change/format_hint.h"

#include "base/charclass.h"

static const struct {
	const char *start;
	const char *hint;
} forms[] = {
	{"[", "an array, which is a transaction only as the whole body of a POST in plain UTF-8; "
	      "jq -c '.[]' makes lines of it, but their import is not atomic"},
	{"\x1f\x8b", "compressed with gzip from here on; unpack it first with gzip -d"},
	{"\xff\xfe", "UTF-16 from here on; " ARY_UTF16_HINT},
	{"\xfd"
	 "7zXZ",
	 "compressed; unpack it first with xz -d"},
	{"\x28\xb5\x2f\xfd", "compressed; unpack it first with zstd -d"},
	{"BZh", "compressed; unpack it first with bzip2 -d"},
	{"PK\x03\x04", "a zip archive; unpack it first"},
	{"<", "a web page or XML"},
	{"data:", "a stream of events; ask for changes without Accept: text/event-stream"},
	{"id:", "a stream of events; ask for changes without Accept: text/event-stream"},
};

/* Whether LINE has a comma, semicolon or tab, and is not a fragment of JSON. */
static bool resembles_csv(struct ary_bytes line)
{
	for (size_t i = 0; i < line.size; i++) {
		uint8_t byte = line.data[i];

		/* pandas leaves the name of the first column empty. */
		if (byte == ',' || byte == ';' || byte == '\t')
			return i > 0 || memchr(line.data, '{', line.size) == NULL;
		if (byte < ' ' || byte == '{' || byte == '}' || byte == ']' ||
		    ary_bytes_start_with(ary_bytes_skip(line, i), ary_bytes_of("\":")))
			return false;
	}
	return false;
}

const char *ary_format_hint(struct ary_bytes line)
{
	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		if (ary_bytes_start_with(line, ary_bytes_of(forms[i].start)))
			return forms[i].hint;
	}
	/* Windows PowerShell's Export-Csv begins with #TYPE. */
	if (resembles_csv(line) || ary_bytes_start_with(line, ary_bytes_of("#TYPE ")))
		return "probably CSV; load it with: aryavarth import --format csv";
	return ary_utf8_valid(line) ? NULL : "text that is not UTF-8; convert it first with iconv";
}
