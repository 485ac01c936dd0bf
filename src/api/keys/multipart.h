/* SPDX-License-Identifier: MIT */
/* Takes the file out of a form (multipart/form-data, RFC 7578), as `curl -F` and browsers send it.
 * The form may arrive in pieces that are cut anywhere.
 *
 * A part is a file if it has a file name that is not empty. Browsers send an empty one for a field
 * in which nothing was chosen. The other parts are ignored.
 * Threads: one at a time for each form. */
#ifndef ARY_API_KEYS_MULTIPART_H
#define ARY_API_KEYS_MULTIPART_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/status.h"

enum ary_multipart_state {
	ARY_MULTIPART_START,
	ARY_MULTIPART_CONTENT, /* of a part, or what comes before the first one */
	ARY_MULTIPART_HEAD,    /* of a part, or what follows the last one */
	ARY_MULTIPART_END,
};

/* All zero before ary_multipart_begin. */
struct ary_multipart {
	struct ary_buf delimiter; /* private: a line end, two hyphens and the boundary */
	struct ary_buf type;	  /* Content-Type of the file; empty: it has none */
	enum ary_multipart_state state;
	bool has_file;	 /* its head has been read */
	bool is_in_file; /* private */
};

/* Whether TYPE, a Content-Type, is that of a form. */
bool ary_multipart_is_form(struct ary_bytes type);

/* Begins a form with the Content-Type TYPE. INVALID: TYPE has no boundary. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_multipart_begin(struct ary_multipart *form,
						   struct ary_bytes type, struct ary_error *err);
void ary_multipart_release(struct ary_multipart *form);

/* Removes what does not belong to the file. BODY begins with *FILE_BYTES bytes of the file, after
 * which more of the form has arrived. Afterwards it has the new *FILE_BYTES, and then the bytes
 * that cannot be understood until more arrive. Pass these again, with more after them.
 * INVALID: this is not a form. UNSUPPORTED: the form has several files, or the file is encoded.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_multipart_take(struct ary_multipart *form, struct ary_buf *body,
						  size_t *file_bytes, struct ary_error *err);

/* Call this when all of the form was taken. INVALID: its end is missing. UNSUPPORTED: it has no
 * file. */
ARY_MUST_CHECK enum ary_status ary_multipart_end(const struct ary_multipart *form,
						 struct ary_error *err);

#endif
