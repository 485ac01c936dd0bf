/* SPDX-License-Identifier: MIT */
/* Promise: the file of a form comes out as it went in, whatever bytes it has, whatever fields are
 * around it, and wherever the form is cut; a form without exactly one file is refused, and so is
 * one that is not complete.
 *
 * ARYAVARTH_SEED sets the random choices. */
/* Tier: asan */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/keys/multipart.h"
#include "lib/test.h"

enum { FORMS = 4000, PARTS_MAX = 5, CONTENT_MAX = 300, CUT_MAX = 90 };

static uint64_t random_state;

static size_t draw(size_t below)
{
	random_state ^= random_state << 13;
	random_state ^= random_state >> 7;
	random_state ^= random_state << 17;
	return (size_t)((random_state * UINT64_C(0x2545f4914f6cdd1d) >> 20) % below);
}

static int read_seed(void **state)
{
	const char *seed = getenv("ARYAVARTH_SEED");

	(void)state;
	random_state = seed != NULL ? strtoull(seed, NULL, 10) * 2 + 1 : 20261127;
	print_message("seed %" PRIu64 "\n", random_state / 2);
	return 0;
}

GROUP(read_seed, NULL);

static void put(struct ary_buf *out, const char *text)
{
	assert_true(ary_buf_append(out, ary_bytes_of(text)));
}

/* Parses FORM in chunks of up to CUT bytes. *FILE gets the contents of the file field. */
static enum ary_status take(const char *type, struct ary_bytes form, size_t cut,
			    struct ary_buf *file, struct ary_error *err)
{
	struct ary_multipart multipart = {0};
	enum ary_status status = ary_multipart_begin(&multipart, ary_bytes_of(type), err);
	size_t file_bytes = 0;

	while (status == ARY_OK && form.size > 0) {
		size_t size = 1 + draw(cut);

		size = size < form.size ? size : form.size;
		assert_true(ary_buf_append(file, (struct ary_bytes){form.data, size}));
		form = (struct ary_bytes){form.data + size, form.size - size};
		status = ary_multipart_take(&multipart, file, &file_bytes, err);
	}
	if (status == ARY_OK)
		status = ary_multipart_end(&multipart, err);
	if (status == ARY_OK)
		assert_int_equal(file->size, file_bytes);
	ary_multipart_release(&multipart);
	return status;
}

/* ---- Random forms ---- */

/* Bytes that look like the ends of lines and boundaries, but never like BOUNDARY itself. */
static void put_content(struct ary_buf *out, const char *boundary)
{
	static const char *const bits[] = {"\r",     "\n", "\r\n",   "--",
					   "\r\n--", "x",  "--\r\n", "\r\n\r\n"};
	size_t begin = out->size;
	size_t count = draw(CONTENT_MAX);

	for (size_t i = 0; i < count; i++) {
		uint8_t byte = (uint8_t)draw(256);

		if (draw(3) == 0)
			put(out, bits[draw(sizeof(bits) / sizeof(bits[0]))]);
		else if (draw(4) == 0)
			assert_true(
				ary_buf_append(out, (struct ary_bytes){(const uint8_t *)boundary,
								       draw(strlen(boundary))}));
		else
			assert_true(ary_buf_append(out, (struct ary_bytes){&byte, 1}));
	}
	if (memmem(out->data + begin, out->size - begin, boundary, strlen(boundary)) != NULL)
		out->size = begin;
}

struct form {
	char boundary[71];
	char type[160];
	struct ary_buf text;
	struct ary_buf file; /* the content of the last file */
	unsigned files;
};

static void put_part(struct form *form)
{
	static const char *const names[] = {"a.txt", "a;b\\\".txt", "x\"; filename=\"", "\xc3\xa4"};
	bool is_file = draw(3) == 0;
	size_t begin;

	put(&form->text, draw(2) == 0 ? "Content-Disposition: form-data; name=\"n\""
				      : "content-disposition:form-data;name=n");
	if (is_file && draw(4) == 0)
		put(&form->text, "; filename*=UTF-8''%c3%a4");
	else if (is_file)
		assert_true(ary_buf_printf(&form->text, "; filename=\"%s\"", names[draw(4)]));
	else if (draw(3) == 0)
		put(&form->text, "; filename=\"\"\r\nContent-Type: application/octet-stream");
	put(&form->text, draw(2) == 0 ? "\r\nContent-Type: image/png\r\n\r\n" : "\r\n\r\n");
	begin = form->text.size;
	put_content(&form->text, form->boundary);
	if (!is_file)
		return;
	form->files++;
	form->file.size = 0;
	assert_true(ary_buf_append(&form->file, (struct ary_bytes){form->text.data + begin,
								   form->text.size - begin}));
}

static void make_form(struct form *form)
{
	static const char characters[] = "abcXYZ019'()+_,-./:=?";
	size_t size = 1 + draw(sizeof(form->boundary) - 1);
	size_t parts = draw(PARTS_MAX);

	memset(form, 0, sizeof(*form));
	for (size_t i = 0; i < size; i++)
		form->boundary[i] = characters[draw(sizeof(characters) - 1)];
	(void)snprintf(form->type, sizeof(form->type), "Multipart/Form-Data; %sboundary=\"%s\"",
		       draw(2) == 0 ? "charset=utf-8; " : "", form->boundary);
	if (draw(4) == 0)
		put(&form->text, "a preamble\r\n");
	for (size_t i = 0; i < parts; i++) {
		assert_true(ary_buf_printf(&form->text, "--%s%s\r\n", form->boundary,
					   draw(8) == 0 ? " \t" : ""));
		put_part(form);
		put(&form->text, "\r\n");
	}
	assert_true(ary_buf_printf(&form->text, "--%s--%s", form->boundary,
				   draw(2) == 0 ? "\r\n" : ""));
	if (draw(4) == 0)
		put(&form->text, "\r\nmore\r\n");
}

TEST(file_is_extracted_at_any_chunk_boundaries)
{
	for (unsigned i = 0; i < FORMS; i++) {
		struct ary_buf file = {0};
		struct ary_error err;
		struct form form;
		enum ary_status status;

		make_form(&form);
		status = take(form.type, ary_buf_view(&form.text), 1 + draw(CUT_MAX), &file, &err);
		assert_int_equal(status, form.files == 1 ? ARY_OK : ARY_UNSUPPORTED);
		if (form.files == 1)
			assert_true(ary_bytes_equal(ary_buf_view(&file), ary_buf_view(&form.file)));
		ary_buf_release(&file);
		ary_buf_release(&form.file);
		ary_buf_release(&form.text);
	}
}

/* ---- Single cases ---- */

#define HEAD "--b\r\nContent-Disposition: form-data; name=f; filename=a\r\n"

TEST(form_without_exactly_one_complete_file_is_refused)
{
	static const struct {
		const char *type, *form;
		enum ary_status status;
		const char *reason;
	} rows[] = {
		{"multipart/form-data", HEAD "\r\nx\r\n--b--", ARY_INVALID, "no boundary"},
		{"multipart/form-data; boundary=\"\"", "", ARY_INVALID, "no boundary"},
		{"multipart/form-data; boundary=b", "", ARY_INVALID, "before its last boundary"},
		{"multipart/form-data; boundary=b", "hello", ARY_INVALID,
		 "before its last boundary"},
		{"multipart/form-data; boundary=b", HEAD "\r\nx", ARY_INVALID,
		 "before its last boundary"},
		{"multipart/form-data; boundary=b", HEAD "\r\nx\r\n--b", ARY_INVALID,
		 "before its last boundary"},
		{"multipart/form-data; boundary=b", HEAD "\r\nx\r\n--bc\r\n\r\n", ARY_INVALID,
		 "alone in its line"},
		{"multipart/form-data; boundary=b", "--b--", ARY_UNSUPPORTED, "no file"},
		{"multipart/form-data; boundary=b",
		 HEAD "Content-Transfer-Encoding: base64\r\n\r\neA==\r\n--b--", ARY_UNSUPPORTED,
		 "encoded"},
		{"multipart/form-data; boundary=b",
		 "--b\r\nContent-Disposition: form-data; name=f\r\n"
		 "Content-Type: multipart/mixed; boundary=c\r\n\r\n--c--\r\n--b--",
		 ARY_UNSUPPORTED, "several files"},
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_buf file = {0};
		struct ary_error err = {0};

		assert_int_equal(take(rows[i].type, ary_bytes_of(rows[i].form), 1000, &file, &err),
				 rows[i].status);
		if (strstr(err.text, rows[i].reason) == NULL)
			fail_msg("%s: %s", rows[i].form, err.text);
		ary_buf_release(&file);
	}
}

TEST(only_multipart_form_data_is_detected_as_a_form)
{
	assert_true(ary_multipart_is_form(ary_bytes_of("multipart/form-data; boundary=b")));
	assert_true(ary_multipart_is_form(ary_bytes_of(" Multipart/FORM-data ")));
	assert_false(ary_multipart_is_form(ary_bytes_of("multipart/mixed; boundary=b")));
	assert_false(ary_multipart_is_form(ary_bytes_of("application/x-www-form-urlencoded")));
	assert_false(ary_multipart_is_form(ary_bytes_of("")));
}
