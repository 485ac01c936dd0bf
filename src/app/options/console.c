/* SPDX-License-Identifier: MIT */
#include "app/options/console.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/charclass.h"
#include "base/number.h"
#include "env/input.h"

enum {
	/* Work of this size shows its progress at once. */
	PROGRESS_BYTES_MIN = 64 * 1024 * 1024,
	/* Smaller work does so after this time, once it has done a MiB. */
	PROGRESS_DELAY_MS = 500,
};

/* The progress meter. All zero: no work has reported progress since the meter was erased. */
static struct meter {
	bool has_begun;
	bool is_on_terminal;
	uint64_t begun_ms;
	int columns;	 /* the width on the screen; 0: nothing is shown */
	uint64_t number; /* the percentage or the MiB on the screen */
} meter;

/* The errno of the first failed write to standard output; 0: none failed, or the reason is unknown.
 * stdio only remembers that a write failed. */
static int write_errno;

/* The last write to a terminal has ended in C2, which may begin a C1 control character. */
static bool holds_c2;

/* Asks only once, because a list writes for each key. */
static bool is_output_terminal(void)
{
	static int answer = -1;

	if (answer < 0)
		answer = ary_is_terminal(1);
	return answer != 0;
}

/* Writes KEY to OUT. Bytes that could control a terminal become \xNN. */
static void show(struct ary_bytes key, FILE *out)
{
	bool is_text = ary_utf8_valid(key);
	bool is_c1 = false;

	for (size_t i = 0; i < key.size; i++) {
		uint8_t c = key.data[i];

		/* In UTF-8, C2 followed by a byte below A0 is a C1 control character. */
		if (c >= 0xc0 || c < 0x80)
			is_c1 = is_text && c == 0xc2 && key.data[i + 1] < 0xa0;
		if (c < 0x20 || c == 0x7f || (c >= 0x80 && !is_text) || is_c1)
			fprintf(out, "\\x%02x", c);
		else
			fputc(c, out);
	}
}

/* Writes a part of a message to standard error. Any message may quote a key. */
static ARY_PRINTF(1, 0) void vprint_error(const char *format, va_list values)
{
	va_list again;

	if (!ary_is_terminal(2)) {
		vfprintf(stderr, format, values);
		return;
	}
	va_copy(again, values);
	int size = vsnprintf(NULL, 0, format, again);
	va_end(again);
	char *text = size >= 0 ? ary_try_alloc((size_t)size + 1) : NULL;
	if (text != NULL)
		(void)vsnprintf(text, (size_t)size + 1, format, values);
	show(ary_bytes_of(text != NULL ? text : "out of memory"), stderr);
	free(text);
}

static ARY_PRINTF(1, 2) void print_error(const char *format, ...)
{
	va_list values;

	va_start(values, format);
	vprint_error(format, values);
	va_end(values);
}

static ARY_PRINTF(1, 0) void print_message(const char *format, va_list values)
{
	ary_console_clear_progress();
	/* Keep the order of output if stdout and stderr go to the same file. */
	fflush(stdout);
	fputs("aryavarth: ", stderr);
	vprint_error(format, values);
	fputc('\n', stderr);
}

void ary_warn(const char *format, ...)
{
	va_list values;

	va_start(values, format);
	print_message(format, values);
	va_end(values);
}

enum ary_exit ary_complain(enum ary_exit code, const char *format, ...)
{
	va_list values;

	va_start(values, format);
	print_message(format, values);
	va_end(values);
	return code;
}

void ary_console_name(const char *what, struct ary_bytes key)
{
	ary_console_clear_progress();
	print_error("%s: ", what);
	show(key, stderr);
	fputc('\n', stderr);
}

enum ary_exit ary_console_miss(const char *what, struct ary_bytes key)
{
	ary_console_name(what, key);
	return ARY_EXIT_MISS;
}

void ary_console_show(struct ary_bytes key)
{
	show(key, stdout);
}

void ary_console_write_value(struct ary_bytes bytes)
{
	if (bytes.size > 0 && fwrite(bytes.data, 1, bytes.size, stdout) < bytes.size &&
	    write_errno == 0)
		write_errno = errno;
}

void ary_console_write_key(struct ary_bytes key)
{
	if (is_output_terminal())
		show(key, stdout);
	else
		ary_console_write_value(key);
}

static void release_c2(void)
{
	if (holds_c2)
		putchar(0xc2);
	holds_c2 = false;
}

void ary_console_write(struct ary_bytes text)
{
	if (!is_output_terminal()) {
		ary_console_write_value(text);
		return;
	}
	for (size_t i = 0; i < text.size; i++) {
		uint8_t c = text.data[i];
		bool is_c1 = holds_c2 && c >= 0x80 && c < 0xa0;

		if (!is_c1)
			release_c2();
		holds_c2 = c == 0xc2;
		if (is_c1 || c == 0x7f || (c < 0x20 && c != '\n' && c != '\t' && c != '\r'))
			printf("\\u%04x", c);
		else if (!holds_c2)
			putchar(c);
	}
}

bool ary_console_good(void)
{
	return !ferror(stdout);
}

bool ary_console_flush(void)
{
	/* If the last printf has failed, stdio has dropped its bytes, and nothing is left to
	 * flush. */
	if ((fflush(stdout) != 0 || ferror(stdout)) && write_errno == 0)
		write_errno = errno;
	return ary_console_good();
}

void ary_console_end_line(void)
{
	if (is_output_terminal())
		ary_console_write(ary_bytes_of("\n"));
}

enum ary_status ary_console_read_some(size_t size, struct ary_buf *out, struct ary_error *err)
{
	out->size = 0;
	if (!ary_buf_reserve(out, size))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for standard input");
	out->size = fread(out->data, 1, size, stdin);
	if (out->size < size && ferror(stdin))
		return ary_fail_errno(err, errno, "cannot read standard input");
	return ARY_OK;
}

/* Whether work of BYTES, of which DONE_BYTES are done, is long enough for a progress meter. */
static bool is_long(uint64_t done_bytes, uint64_t bytes)
{
	return bytes >= PROGRESS_BYTES_MIN ||
	       (done_bytes >= ARY_MIB &&
		ary_command_now_ms() - meter.begun_ms >= PROGRESS_DELAY_MS);
}

void ary_console_progress(const char *what, uint64_t done_bytes, uint64_t total_bytes)
{
	bool has_total = total_bytes > 0;

	if (has_total ? done_bytes >= total_bytes : done_bytes == 0) {
		ary_console_clear_progress();
		return;
	}
	if (!meter.has_begun)
		meter = (struct meter){.has_begun = true,
				       .is_on_terminal = ary_is_terminal(2),
				       .begun_ms = ary_command_now_ms()};
	if (!meter.is_on_terminal || !is_long(done_bytes, ary_max_u64(done_bytes, total_bytes)))
		return;
	uint64_t number = has_total ? (uint64_t)((double)done_bytes * 100 / (double)total_bytes)
				    : done_bytes / ARY_MIB;
	if (meter.columns > 0 && number == meter.number)
		return;
	meter.number = number;
	meter.columns =
		fprintf(stderr, "\r%s %3" PRIu64 "%s", what, number, has_total ? "%" : " MiB");
}

void ary_console_clear_progress(void)
{
	if (meter.columns > 0)
		fprintf(stderr, "\r%*s\r", meter.columns, "");
	meter = (struct meter){.has_begun = false};
}

enum ary_exit ary_console_finish(enum ary_exit code)
{
	release_c2();
	bool failed = ferror(stdout);
	int os_errno = fflush(stdout) == 0 ? ary_output_error(1) : errno;
	struct ary_error err;

	ary_console_clear_progress();
	if (!failed && os_errno == 0)
		return code;
	if (write_errno != 0)
		os_errno = write_errno;
	if (os_errno == EPIPE)
		return ARY_EXIT_STORE;
	(void)ary_fail_errno(&err, os_errno ? os_errno : EIO, "cannot write to standard output");
	return ary_complain(ARY_EXIT_STORE, "%s", err.text);
}
