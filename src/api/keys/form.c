/* SPDX-License-Identifier: MIT */
#include "api/keys/form.h"

#include <stdlib.h>
#include <string.h>

#include "api/keys/multipart.h"
#include "api/message/problem.h"
#include "api/message/problem_hint.h"
#include "base/alloc.h"
#include "log/record.h"

struct ary_form {
	struct ary_multipart multipart;
	size_t file_bytes; /* call->body begins with this many bytes of the form's file */
	/* Bytes that cannot be stored until more of the body arrives. They stay in the buffer of
	 * call->body, beyond its `size`. */
	size_t waiting_bytes;
};

void ary_form_destroy(struct ary_form *form)
{
	if (form == NULL)
		return;
	ary_multipart_release(&form->multipart);
	free(form);
}

static enum ary_step refuse(struct ary_api *api, struct ary_call *call, enum ary_status status,
			    const struct ary_error *err)
{
	if (status == ARY_NO_MEMORY)
		return ary_problem_respond_status(call, status, NULL);
	return ary_problem_hint(api, call,
				status == ARY_INVALID ? ARY_PROBLEM_BAD_FORM
						      : ARY_PROBLEM_UNUSABLE_FORM,
				err->text, "curl -T FILE");
}

enum ary_step ary_form_check(struct ary_api *api, struct ary_call *call)
{
	struct ary_error err;
	enum ary_status status;

	if (!ary_multipart_is_form(call->put.type) || call->is_inner)
		return ARY_STEP_GO_ON;
	if (call->put.encoding.size > 0) {
		status = ary_fail(&err, ARY_UNSUPPORTED, "the form has a Content-Encoding");
		return refuse(api, call, status, &err);
	}
	call->put.form = ary_try_alloc_zeroed(sizeof(*call->put.form));
	if (call->put.form == NULL)
		return ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	status = ary_multipart_begin(&call->put.form->multipart, call->put.type, &err);
	return status == ARY_OK ? ARY_STEP_GO_ON : refuse(api, call, status, &err);
}

static enum ary_status take_type(struct ary_call *call, struct ary_error *err)
{
	call->put.type = ary_buf_view(&call->put.form->multipart.type);
	call->put.sniffs_type = call->put.type.size == 0;
	if (!ary_record_type_valid(call->put.type))
		return ary_fail(err, ARY_INVALID, "the Content-Type of the file is not valid");
	return ARY_OK;
}

enum ary_step ary_form_take(struct ary_api *api, struct ary_call *call, uint64_t part_bytes)
{
	struct ary_form *form = call->put.form;
	struct ary_buf *body = &call->body;
	struct ary_error err;
	enum ary_status status;
	size_t ready;

	if (form == NULL)
		return ARY_STEP_GO_ON;
	status = ary_multipart_take(&form->multipart, body, &form->file_bytes, &err);
	if (status == ARY_OK && part_bytes == 0)
		status = ary_multipart_end(&form->multipart, &err);
	if (status == ARY_OK)
		status = take_type(call, &err);
	ready = form->file_bytes;
	if (part_bytes > 0)
		ready -= ready % part_bytes;
	/* The bytes after `ready` stay in the buffer until more of the body arrives. If they fill a
	 * whole chunk, there is no room for more. */
	if (status == ARY_OK && part_bytes > 0 && body->size - ready >= call->chunk_bytes)
		status = ary_fail(&err, ARY_INVALID,
				  "the headers of a part of the form are too long");
	if (status != ARY_OK)
		return refuse(api, call, status, &err);
	form->waiting_bytes = body->size - ready;
	body->size = ready;
	return ARY_STEP_GO_ON;
}

void ary_form_next_chunk(struct ary_call *call)
{
	struct ary_form *form = call->put.form;
	struct ary_buf *body = &call->body;
	size_t stored = body->size;

	body->size = 0;
	if (form == NULL || form->waiting_bytes == 0)
		return;
	memmove(body->data, body->data + stored, form->waiting_bytes);
	body->size = form->waiting_bytes;
	form->file_bytes -= stored;
	form->waiting_bytes = 0;
}

enum ary_step ary_form_refuse(struct ary_api *api, struct ary_call *call)
{
	const struct ary_bytes *type = ary_call_field(call, ARY_FIELD_CONTENT_TYPE);

	if (type == NULL || !ary_multipart_is_form(*type))
		return ARY_STEP_GO_ON;
	return ary_problem_hint(api, call, ARY_PROBLEM_UNUSABLE_FORM,
				"changes cannot be sent as a multipart form",
				"curl -X POST -T FILE");
}
