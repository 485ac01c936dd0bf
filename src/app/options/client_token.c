/* SPDX-License-Identifier: MIT */
#include "app/options/client_token.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/bytes.h"
#include "env/input.h"
#include "env/variable.h"

#define VARIABLE "ARYAVARTH_TOKEN"

/* Reads the file PATH into DATA, and sets its size to the number of bytes that were read. */
static enum ary_status read_file(const char *path, struct ary_span *data, struct ary_error *err)
{
	struct ary_input *input;
	size_t size = 0;
	size_t got = 1;
	enum ary_status status = ary_input_open(path, &input, err);

	if (status != ARY_OK)
		return status;
	while (status == ARY_OK && got > 0 && size < data->size) {
		got = 0;
		status = ary_input_read(input, data->data + size, data->size - size, &got, err);
		size += got;
	}
	ary_input_close(input);
	data->size = size;
	return status;
}

/* Converts TEXT to ASCII if it is UTF-16 with a byte order mark, as PowerShell writes files. */
static struct ary_bytes narrow(struct ary_span text)
{
	size_t size = 0;

	if (text.size < 2 ||
	    (memcmp(text.data, "\xff\xfe", 2) != 0 && memcmp(text.data, "\xfe\xff", 2) != 0))
		return (struct ary_bytes){text.data, text.size};
	for (size_t i = 2; i < text.size; i++)
		if (text.data[i] != 0)
			text.data[size++] = text.data[i];
	return (struct ary_bytes){text.data, size};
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

static enum ary_status load_file(const char *path, char **out, struct ary_error *err)
{
	uint8_t data[ARY_CLIENT_TOKEN_BYTES_MAX + 1];
	struct ary_span text = {data, sizeof(data)};
	struct ary_error why;

	/* Commands such as `set KEY -` need standard input for their data. */
	if (strcmp(path, "-") == 0)
		return ary_fail(err, ARY_INVALID, "--token-file takes a file, not standard input");
	/* The message leaves PATH out: it may be the token itself, given by mistake. */
	if (read_file(path, &text, &why) != ARY_OK) {
		if (why.os_errno != 0)
			(void)ary_fail_errno(&why, why.os_errno, "cannot read --token-file");
		return ary_fail(err, ARY_INVALID, "%s", why.text);
	}
	if (text.size > ARY_CLIENT_TOKEN_BYTES_MAX)
		return ary_fail(err, ARY_INVALID, "%.100s has over %d bytes, too many for a token",
				path, ARY_CLIENT_TOKEN_BYTES_MAX);
	return extract(narrow(text), path, out, err);
}

enum ary_status ary_client_token_load(const char *path, char **out, struct ary_error *err)
{
	enum ary_status status = ARY_OK;
	char *text;

	if (*path != '\0')
		return load_file(path, out, err);
	text = ary_variable_read(VARIABLE);
	if (text != NULL)
		status = extract(ary_bytes_of(text), VARIABLE, out, err);
	else
		*out = NULL;
	free(text);
	return status;
}
