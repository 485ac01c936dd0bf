/* SPDX-License-Identifier: MIT */
/* A streaming parser that extracts the file from a form (multipart/form-data, RFC 7578), as `curl
 * -F` and browsers send it. The form may arrive in chunks that are cut anywhere.
 *
 * A part is a file if it has a file name that is not empty. Browsers send an empty name for a field
 * in which no file was chosen. The other parts are ignored.
 * Threads: one at a time for each form. */
#ifndef ARY_API_KEYS_MULTIPART_H
#define ARY_API_KEYS_MULTIPART_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/status.h"

enum ary_multipart_state {
	ARY_MULTIPART_START,
	ARY_MULTIPART_CONTENT, /* in the content of a part, or in the preamble */
	ARY_MULTIPART_HEAD,    /* after a delimiter: part headers or the final "--" */
	ARY_MULTIPART_END,
};

/* The parser's state. All zero before ary_multipart_begin. */
struct ary_multipart {
	struct ary_buf delimiter; /* private: CRLF, two hyphens and the boundary */
	struct ary_buf type;	  /* Content-Type of the file; empty: it has none */
	enum ary_multipart_state state;
	bool has_file;	 /* the form has a file field, whose headers have been parsed */
	bool is_in_file; /* private: the current part is the file */
};

/* Whether TYPE, a Content-Type, is that of a form. */
bool ary_multipart_is_form(struct ary_bytes type);

/* Starts parsing a form with the Content-Type TYPE. INVALID if TYPE has no boundary. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_multipart_begin(struct ary_multipart *form,
						   struct ary_bytes type, struct ary_error *err);
void ary_multipart_release(struct ary_multipart *form);

/* Parses BODY in place, and removes all bytes that are not file content. BODY begins with
 * *FILE_BYTES bytes of file content; unparsed input follows. On return, *FILE_BYTES is updated, and
 * only input that cannot be parsed yet follows. Append more input to it, and call again.
 * INVALID if the input is not a form. UNSUPPORTED if the form has several files, or the file is
 * encoded. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_multipart_take(struct ary_multipart *form, struct ary_buf *body,
						  size_t *file_bytes, struct ary_error *err);

/* Call this at the end of the input. INVALID if the closing boundary is missing. UNSUPPORTED if the
 * form has no file. */
ARY_MUST_CHECK enum ary_status ary_multipart_end(const struct ary_multipart *form,
						 struct ary_error *err);

#endif
