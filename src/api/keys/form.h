/* SPDX-License-Identifier: MIT */
/* File uploads (multipart/form-data): stores the file in the form, not the form itself. The value
 * gets the file's Content-Type, or a sniffed type if the file has none. Digests that the client
 * sends refer to the file, too.
 *
 * Threads: one at a time for each call. */
#ifndef ARY_API_KEYS_FORM_H
#define ARY_API_KEYS_FORM_H

#include "api/api.h"

/* Starts a multipart parser if the body of CALL, an admitted PUT or POST, is a form. Returns
 * RESPOND if the form cannot be parsed. */
enum ary_step ary_form_check(struct ary_api *api, struct ary_call *call);

/* If the body of CALL is a multipart form, removes all bytes but the uploaded file's from
 * call->body. Pass 0 as PART_BYTES if the body is complete. Otherwise call->body is cut to a
 * multiple of PART_BYTES, possibly 0, and the rest is held back for ary_form_next_chunk. Returns
 * RESPOND if the form is invalid, or does not have exactly one file. */
enum ary_step ary_form_take(struct ary_api *api, struct ary_call *call, uint64_t part_bytes);

/* Empties call->body after its chunk is stored, and refills it with the bytes that ary_form_take
 * held back, if any. */
void ary_form_next_chunk(struct ary_call *call);

/* Refuses CALL if its body is a multipart form. For the routes that do not accept forms. */
enum ary_step ary_form_refuse(struct ary_api *api, struct ary_call *call);

/* Frees FORM, the `form` of a call. NULL is fine. */
void ary_form_destroy(struct ary_form *form);

#endif
