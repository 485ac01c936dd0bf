/* SPDX-License-Identifier: MIT */
/* sh and dotenv have no escape in common, so a value is written as it is: bare, or in quotes that
 * leave all of its characters alone. */
#include "app/formats/env.h"

#include "base/charclass.h"

enum { DOCKER_LINE_BYTES_MAX = 65535 }; /* without the newline */

bool ary_env_is_shell_name(struct ary_bytes name)
{
	return name.size > 0 && !ary_byte_is_digit(name.data[0]) &&
	       ary_env_word_span(name, "") == name.size;
}

/* Whether a shell evaluates the value of NAME in spite of quotes, as arithmetic or as a prompt.
 * Either can run a command. */
static bool is_evaluated(struct ary_bytes name)
{
	static const char *const names[] = {
		"BASHPID", "HISTCMD", "MAILCHECK", "MAILPATH", "OPTIND",  "PROMPT_COMMAND", "PS0",
		"PS1",	   "PS2",     "PS4",	   "RANDOM",   "SECONDS", "SRANDOM"};

	for (size_t i = 0; i < sizeof(names) / sizeof(*names); i++)
		if (ary_bytes_equal(name, ary_bytes_of(names[i])))
			return true;
	return false;
}

static bool fits_double_quotes(struct ary_bytes value)
{
	for (size_t i = 0; i < value.size; i++) {
		if (strchr("\"$`", value.data[i]) != NULL)
			return false;
		if (value.data[i] == '\\' &&
		    (i + 1 == value.size || strchr("nr\\\n", value.data[i + 1]) != NULL))
			return false;
	}
	return true;
}

enum ary_status ary_env_write(struct ary_bytes name, struct ary_bytes value, struct ary_buf *out,
			      struct ary_error *err)
{
	const char *quote = "";
	const char *comment = "";

	if (is_evaluated(name))
		return ary_fail(err, ARY_INVALID, "a shell would evaluate this variable");
	if (ary_env_word_span(value, "%+,-./:=@") < value.size) {
		quote = memchr(value.data, '\'', value.size) == NULL ? "'" : "\"";
		if (memchr(value.data, '\r', value.size) != NULL)
			return ary_fail(err, ARY_INVALID,
					"sh and dotenv read a carriage return differently");
		if (*quote == '"' && !fits_double_quotes(value))
			return ary_fail(
				err, ARY_INVALID,
				"sh and dotenv share no quotes for ' together with \", $, ` or \\");
		/* After \' dotenv looks for a later closing quote. This apostrophe stops it. */
		if (value.data[value.size - 1] == '\\')
			comment = " # the value's last character is a backslash";
	}
	if (!ary_buf_append(out, name) || !ary_buf_printf(out, "=%s", quote) ||
	    !ary_buf_append(out, value) || !ary_buf_printf(out, "%s%s\n", quote, comment))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	return ARY_OK;
}

enum ary_status ary_env_write_docker(struct ary_bytes name, struct ary_bytes value,
				     struct ary_buf *out, struct ary_error *err)
{
	if (value.size > 0 && memchr(value.data, '\n', value.size) != NULL)
		return ary_fail(err, ARY_INVALID, "Docker's file cannot hold a newline");
	if (value.size > 0 && value.data[value.size - 1] == '\r')
		return ary_fail(err, ARY_INVALID, "Docker would drop the last carriage return");
	if (name.size + 1 + value.size > DOCKER_LINE_BYTES_MAX)
		return ary_fail(err, ARY_INVALID, "Docker reads no line of more than %d bytes",
				DOCKER_LINE_BYTES_MAX);
	if (!ary_buf_append(out, name) || !ary_buf_printf(out, "=") ||
	    !ary_buf_append(out, value) || !ary_buf_printf(out, "\n"))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a line");
	return ARY_OK;
}
