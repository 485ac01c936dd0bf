/* SPDX-License-Identifier: MIT */
#include "base/diag.h"

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

enum { LINE_BYTES = 1024 };

static enum ary_diag_level level_max = ARY_DIAG_INFO;
static void (*format_time)(char out[ARY_DIAG_TIME_BYTES]);
static void (*take_cut_off)(const struct ary_error *err);

bool ary_diag_is_enabled(enum ary_diag_level level)
{
	return level <= level_max;
}

void ary_diag_set_level(enum ary_diag_level level)
{
	level_max = level;
}

void ary_diag_set_clock(void (*clock)(char out[ARY_DIAG_TIME_BYTES]))
{
	format_time = clock;
}

/* Returns how many characters snprintf has written to a buffer of SIZE bytes. MADE is the value
 * that snprintf returned. */
static size_t written_size(int made, size_t size)
{
	if (made < 0)
		return 0;
	return (size_t)made < size ? (size_t)made : size - 1;
}

size_t ary_diag_start(char out[ARY_DIAG_START_BYTES])
{
	size_t size = 5;

	out[0] = '\0';
	if (format_time == NULL)
		return 0;
	memcpy(out, "time=", size);
	format_time(out + size);
	size += ARY_DIAG_TIME_BYTES - 1;
	memcpy(out + size, " ", 2);
	return size + 1;
}

void ary_diag_write(const char *lines, size_t size)
{
	(void)fwrite(lines, 1, size, stderr);
}

void ary_diag(enum ary_diag_level level, const char *event, const char *format, ...)
{
	static const char *const names[] = {"error", "warn", "info", "debug"};
	char line[LINE_BYTES];
	va_list values;
	size_t size;

	if (level > level_max)
		return;
	size = ary_diag_start(line);
	size += written_size(snprintf(line + size, sizeof(line) - size, "level=%s event=%s ",
				      names[level], event),
			     sizeof(line) - size);
	va_start(values, format);
	size += written_size(vsnprintf(line + size, sizeof(line) - size, format, values),
			     sizeof(line) - size);
	va_end(values);
	if (line[size - 1] == ' ')
		size--;
	for (size_t i = 0; i < size; i++)
		if (line[i] == '\n' || line[i] == '\r')
			line[i] = ' ';
	/* The newline replaces the terminator. Standard error is unbuffered, so one fwrite is one
	 * write. If that write fails, there is nowhere else to report it. */
	line[size++] = '\n';
	ary_diag_write(line, size);
}

size_t ary_diag_escape(struct ary_bytes text, char *out, size_t size)
{
	static const char digits[] = "0123456789abcdef";
	size_t at = 0;

	/* Leaves room for the longest escape, `\xNN`. */
	for (size_t i = 0; i < text.size && at + 4 <= size; i++) {
		uint8_t c = text.data[i];

		if (c >= 0x20 && c < 0x7f && c != '"' && c != '\\') {
			out[at++] = (char)c;
			continue;
		}
		out[at++] = '\\';
		out[at++] = 'x';
		out[at++] = digits[c >> 4];
		out[at++] = digits[c & 0xf];
	}
	return at;
}

const char *ary_diag_quote(const char *text, char out[ARY_DIAG_QUOTED_BYTES])
{
	size_t size = ary_diag_escape(ary_bytes_of(text), out + 1, ARY_DIAG_QUOTED_BYTES - 3);

	out[0] = '"';
	out[size + 1] = '"';
	out[size + 2] = '\0';
	return out;
}

void ary_diag_failure(enum ary_diag_level level, const char *event, const struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(level, event, "error=%s", ary_diag_quote(err->text, quoted));
}

void ary_diag_cut_off(enum ary_diag_level level, const char *event, const struct ary_error *err)
{
	if (take_cut_off != NULL)
		take_cut_off(err);
	else
		ary_diag_failure(level, event, err);
}

void ary_diag_divert_cut_offs(void (*take)(const struct ary_error *err))
{
	take_cut_off = take;
}
