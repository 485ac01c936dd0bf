/* SPDX-License-Identifier: MIT */
#include "api/keys/multipart.h"

#include <string.h>

#include "api/message/negotiate.h"

#define LINE_END "\r\n"

bool ary_multipart_is_form(struct ary_bytes type)
{
	return ary_bytes_are_caseless(ary_bytes_trim(ary_bytes_cut(type, ';', &type)),
				      "multipart/form-data");
}

enum ary_status ary_multipart_begin(struct ary_multipart *form, struct ary_bytes type,
				    struct ary_error *err)
{
	struct ary_bytes boundary = {NULL, 0};

	if (!ary_parameter_find(type, "boundary", &boundary) || boundary.size == 0)
		return ary_fail(err, ARY_INVALID,
				"the Content-Type has no boundary; leave it to the program that "
				"makes the form");
	if (!ary_buf_append(&form->delimiter, ary_bytes_of(LINE_END "--")) ||
	    !ary_buf_append(&form->delimiter, boundary))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a form");
	return ARY_OK;
}

void ary_multipart_release(struct ary_multipart *form)
{
	ary_buf_release(&form->delimiter);
	ary_buf_release(&form->type);
}

/* ---- The headers of a part ---- */

struct head {
	struct ary_bytes type;
	struct ary_bytes coding;
	bool is_file;
};

/* Takes the next line off *TEXT, without its line ending. */
static struct ary_bytes take_line(struct ary_bytes *text)
{
	struct ary_bytes line = ary_bytes_cut(*text, '\n', text);

	line.size -= line.size > 0 && line.data[line.size - 1] == '\r';
	return ary_bytes_trim(line);
}

static void read_field(struct ary_bytes line, struct head *head)
{
	struct ary_bytes value;
	struct ary_bytes name = ary_bytes_cut(line, ':', &value);
	struct ary_bytes file = {NULL, 0};

	value = ary_bytes_trim(value);
	if (ary_bytes_are_caseless(name, "Content-Type"))
		head->type = value;
	else if (ary_bytes_are_caseless(name, "Content-Transfer-Encoding"))
		head->coding = value;
	else if (ary_bytes_are_caseless(name, "Content-Disposition"))
		head->is_file = (ary_parameter_find(value, "filename", &file) && file.size > 0) ||
				(ary_parameter_find(value, "filename*", &file) && file.size > 0);
}

static struct head read_head(struct ary_bytes text)
{
	struct head head = {0};

	while (text.size > 0)
		read_field(take_line(&text), &head);
	return head;
}

/* Whether the Content-Transfer-Encoding CODING leaves the file's bytes unchanged. */
static bool is_plain(struct ary_bytes coding)
{
	return coding.size == 0 || ary_bytes_are_caseless(coding, "binary") ||
	       ary_bytes_are_caseless(coding, "8bit") || ary_bytes_are_caseless(coding, "7bit");
}

/* Starts the part whose headers are TEXT. */
static enum ary_status enter(struct ary_multipart *form, struct ary_bytes text,
			     struct ary_error *err)
{
	struct head head = read_head(text);
	struct ary_bytes rest;

	/* Refuse several files. `curl -F file=@a,b` sends them as one multipart/mixed part. */
	if (ary_bytes_are_caseless(ary_bytes_trim(ary_bytes_cut(head.type, ';', &rest)),
				   "multipart/mixed") ||
	    (head.is_file && form->has_file))
		return ary_fail(err, ARY_UNSUPPORTED, "the form has several files");
	if (head.is_file && !is_plain(head.coding))
		return ary_fail(err, ARY_UNSUPPORTED, "the file in the form is encoded");
	form->is_in_file = head.is_file;
	form->has_file = form->has_file || head.is_file;
	if (head.is_file && !ary_buf_append(&form->type, head.type))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a form");
	return ARY_OK;
}

/* ---- The form ---- */

/* The result of one parser step. */
struct taken {
	size_t bytes; /* bytes consumed from the front of the input */
	/* how many of the consumed bytes, from the first on, are content of a form part */
	size_t content;
	bool needs_more; /* the next step needs more input */
};

static bool find(struct ary_bytes bytes, struct ary_bytes wanted, size_t *at_out)
{
	const uint8_t *at =
		bytes.size > 0 ? memmem(bytes.data, bytes.size, wanted.data, wanted.size) : NULL;

	*at_out = at != NULL ? (size_t)(at - bytes.data) : bytes.size;
	return at != NULL;
}

/* Parses the start of the form, where a delimiter needs no CRLF before it. */
static struct taken take_start(struct ary_multipart *form, struct ary_bytes bytes)
{
	const size_t end = sizeof(LINE_END) - 1;
	struct ary_bytes first = {form->delimiter.data + end, form->delimiter.size - end};

	if (bytes.size < first.size)
		return (struct taken){.needs_more = true};
	if (!ary_bytes_start_with(bytes, first)) {
		form->state = ARY_MULTIPART_CONTENT;
		return (struct taken){0};
	}
	form->state = ARY_MULTIPART_HEAD;
	return (struct taken){.bytes = first.size};
}

/* Consumes content up to the next delimiter. If there is none, holds back the end of BYTES, which
 * may be the start of a delimiter. */
static struct taken take_content(struct ary_multipart *form, struct ary_bytes bytes)
{
	size_t at;

	if (find(bytes, ary_buf_view(&form->delimiter), &at)) {
		form->state = ARY_MULTIPART_HEAD;
		return (struct taken){.bytes = at + form->delimiter.size, .content = at};
	}
	at = bytes.size < form->delimiter.size ? 0 : bytes.size - (form->delimiter.size - 1);
	return (struct taken){.bytes = at, .content = at, .needs_more = true};
}

/* Parses what follows a delimiter. Two hyphens end the form. Otherwise the rest of the line must be
 * blank, and the headers of the next part follow. */
static enum ary_status take_head(struct ary_multipart *form, struct ary_bytes bytes,
				 struct taken *taken, struct ary_error *err)
{
	static const char blank_line[] = LINE_END LINE_END;
	struct ary_bytes head;
	size_t at;

	*taken = (struct taken){.needs_more = true};
	if (bytes.size < 2)
		return ARY_OK;
	if (ary_bytes_start_with(bytes, ary_bytes_of("--"))) {
		form->state = ARY_MULTIPART_END;
		*taken = (struct taken){0};
		return ARY_OK;
	}
	if (!find(bytes, ary_bytes_of(blank_line), &at))
		return ARY_OK;
	head = (struct ary_bytes){bytes.data, at};
	if (take_line(&head).size > 0)
		return ary_fail(err, ARY_INVALID,
				"a boundary in the form is not alone in its line");
	*taken = (struct taken){.bytes = at + sizeof(blank_line) - 1};
	form->state = ARY_MULTIPART_CONTENT;
	return enter(form, head, err);
}

static enum ary_status take_step(struct ary_multipart *form, struct ary_bytes bytes,
				 struct taken *taken, struct ary_error *err)
{
	switch (form->state) {
	case ARY_MULTIPART_START:
		*taken = take_start(form, bytes);
		break;
	case ARY_MULTIPART_CONTENT:
		*taken = take_content(form, bytes);
		break;
	case ARY_MULTIPART_HEAD:
		return take_head(form, bytes, taken, err);
	case ARY_MULTIPART_END:
		*taken = (struct taken){.bytes = bytes.size, .needs_more = true};
		break;
	}
	return ARY_OK;
}

enum ary_status ary_multipart_take(struct ary_multipart *form, struct ary_buf *body,
				   size_t *file_bytes, struct ary_error *err)
{
	size_t at = *file_bytes;
	struct taken taken = {.needs_more = body->size == at};

	while (!taken.needs_more) {
		bool is_file = form->is_in_file && form->state == ARY_MULTIPART_CONTENT;
		struct ary_bytes bytes = {body->data + at, body->size - at};
		enum ary_status status = take_step(form, bytes, &taken, err);

		if (status != ARY_OK)
			return status;
		if (is_file && taken.content > 0) {
			memmove(body->data + *file_bytes, bytes.data, taken.content);
			*file_bytes += taken.content;
		}
		at += taken.bytes;
	}
	if (at > *file_bytes && body->size > at)
		memmove(body->data + *file_bytes, body->data + at, body->size - at);
	body->size = *file_bytes + (body->size - at);
	return ARY_OK;
}

enum ary_status ary_multipart_end(const struct ary_multipart *form, struct ary_error *err)
{
	if (form->state != ARY_MULTIPART_END)
		return ary_fail(err, ARY_INVALID, "the form ends before its last boundary");
	if (!form->has_file)
		return ary_fail(err, ARY_UNSUPPORTED, "the form has no file");
	return ARY_OK;
}
