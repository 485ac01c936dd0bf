/* SPDX-License-Identifier: MIT */
#include "app/options/client_token.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "change/transcode.h"
#include "env/input.h"
#include "env/variable.h"

#define VARIABLE "ARYAVARTH_TOKEN"

/* Enough bytes of UTF-16 to tell that a token is too long. */
enum { FILE_BYTES_MAX = 2 * (ARY_CLIENT_TOKEN_BYTES_MAX + 2) };

/* Reads at most FILE_BYTES_MAX of the file PATH into TEXT, as UTF-8. */
static enum ary_status read_file(const char *path, struct ary_buf *text, struct ary_error *err)
{
	struct ary_input *input;
	size_t got = 1;
	enum ary_status status;

	if (!ary_buf_reserve(text, FILE_BYTES_MAX))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for --token-file");
	status = ary_input_open(path, &input, err);
	if (status != ARY_OK)
		return status;
	while (status == ARY_OK && got > 0 && text->size < FILE_BYTES_MAX) {
		got = 0;
		status = ary_input_read(input, text->data + text->size, FILE_BYTES_MAX - text->size,
					&got, err);
		text->size += got;
	}
	ary_input_close(input);
	if (status == ARY_OK && !ary_transcode_utf16(text))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for --token-file");
	return status;
}

/* Copies the token in TEXT to *OUT. SOURCE is the name of the file or the variable. */
static enum ary_status extract(struct ary_bytes text, const char *source, char **out,
			       struct ary_error *err)
{
	text = ary_bytes_skip_space(ary_bytes_skip_bom(text));
	while (text.size > 0 && isspace(text.data[text.size - 1]))
		text.size--;
	if (text.size == 0)
		return ary_fail(err, ARY_INVALID, "%.100s has no token", source);
	for (size_t i = 0; i < text.size; i++)
		if (iscntrl(text.data[i]))
			return ary_fail(err, ARY_INVALID,
					"%.100s has several lines or a control character; it must "
					"have only what 'aryavarth token' prints to standard error",
					source);
	*out = ary_alloc(text.size + 1);
	memcpy(*out, text.data, text.size);
	(*out)[text.size] = '\0';
	return ARY_OK;
}

/* Copies the token in the file PATH to *OUT. TEXT is an empty buffer, which the caller releases. */
static enum ary_status load_file(const char *path, struct ary_buf *text, char **out,
				 struct ary_error *err)
{
	struct ary_error why;

	/* Commands such as `set KEY -` need standard input for their data. */
	if (strcmp(path, "-") == 0)
		return ary_fail(err, ARY_INVALID, "--token-file takes a file, not standard input");
	/* The message leaves PATH out: it may be the token itself, given by mistake. */
	if (read_file(path, text, &why) != ARY_OK) {
		if (why.os_errno != 0)
			(void)ary_fail_errno(&why, why.os_errno, "cannot read --token-file");
		return ary_fail(err, ARY_INVALID, "%s", why.text);
	}
	if (text->size > ARY_CLIENT_TOKEN_BYTES_MAX)
		return ary_fail(err, ARY_INVALID, "%.100s has over %d bytes, too many for a token",
				path, ARY_CLIENT_TOKEN_BYTES_MAX);
	return extract(ary_buf_view(text), path, out, err);
}

enum ary_status ary_client_token_load(const char *path, char **out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	char *text;

	if (*path != '\0') {
		struct ary_buf file = {0};

		status = load_file(path, &file, out, err);
		ary_buf_release(&file);
		return status;
	}
	text = ary_variable_read(VARIABLE);
	if (text != NULL)
		status = extract(ary_bytes_of(text), VARIABLE, out, err);
	else
		*out = NULL;
	free(text);
	return status;
}

const char *ary_client_token_variable(void)
{
	if (ary_variable_is_set(VARIABLE "_FILE"))
		return VARIABLE "_FILE";
	return ary_variable_is_set(VARIABLE) ? VARIABLE : NULL;
}

void ary_client_token_reload(const char *path, char **token)
{
	char *renewed = NULL;
	uint64_t bytes;

	if (*path == '\0' || !ary_input_repeatable(path, &bytes) ||
	    ary_client_token_load(path, &renewed, NULL) != ARY_OK)
		return;
	free(*token);
	*token = renewed;
}
