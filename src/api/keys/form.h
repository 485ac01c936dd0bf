/* SPDX-License-Identifier: MIT */
/* Stores the file of a form instead of the form. Its type is that of the file, or depends on the
 * bytes if the form names none. The digests that the client sends are those of the file, too.
 *
 * Threads: those of the call. */
#ifndef ARY_API_KEYS_FORM_H
#define ARY_API_KEYS_FORM_H

#include "api/api.h"

/* Finds out whether the body of CALL, an admitted PUT or POST, is a form. RESPOND: it is one that
 * cannot be read. */
enum ary_step ary_form_check(struct ary_api *api, struct ary_call *call);

/* If the body of CALL is a form, leaves only bytes of the file in it. PART_BYTES: more of the body
 * follows, so only whole parts of this size are left, and maybe none. The bytes after them wait for
 * ary_form_next_chunk. 0: the body is complete. RESPOND: it is not a form with one file. */
enum ary_step ary_form_take(struct ary_api *api, struct ary_call *call, uint64_t part_bytes);

/* The bytes in the body of CALL are stored. Replaces them by those that wait; without a form there
 * are none. */
void ary_form_next_chunk(struct ary_call *call);

/* Refuses CALL if its body is a form, although its path takes none. */
enum ary_step ary_form_refuse(struct ary_api *api, struct ary_call *call);

/* Takes FORM (NULL is fine), which belongs to a call. */
void ary_form_destroy(struct ary_form *form);

#endif
