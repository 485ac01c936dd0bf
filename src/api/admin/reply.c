/* SPDX-License-Identifier: MIT */
#include "api/admin/reply.h"

#include "log/decode_json.h"

/* Returns the member NAME of OBJECT, owned, or NULL. */
static json_t *load_member(struct ary_bytes object, const char *name)
{
	json_t *root = ary_fields_load(object, JSON_REJECT_DUPLICATES, NULL);
	json_t *member = json_incref(json_object_get(root, name));

	json_decref(root);
	return member;
}

bool ary_reply_has(struct ary_bytes object, const char *name)
{
	json_t *member = load_member(object, name);
	bool has = member != NULL;

	json_decref(member);
	return has;
}

bool ary_reply_number(struct ary_bytes object, const char *name, uint64_t *out)
{
	json_t *member = load_member(object, name);
	bool is_number = json_is_integer(member) && json_integer_value(member) >= 0;

	if (is_number)
		*out = (uint64_t)json_integer_value(member);
	json_decref(member);
	return is_number;
}

bool ary_reply_text(struct ary_bytes object, const char *name, struct ary_buf *out)
{
	json_t *member = load_member(object, name);
	const char *text = json_string_value(member);
	bool is_read;

	out->size = 0;
	is_read = text != NULL && ary_buf_append(out, ary_bytes_of(text));
	json_decref(member);
	return is_read;
}

bool ary_reply_is_problem(struct ary_bytes object, enum ary_problem_kind kind)
{
	const struct ary_bytes path = ary_bytes_of("/problems/");
	struct ary_buf type = {.size = 0};
	bool is_kind = ary_reply_text(object, "type", &type) &&
		       ary_bytes_start_with(ary_buf_view(&type), path) &&
		       ary_bytes_equal(ary_bytes_skip(ary_buf_view(&type), path.size),
				       ary_bytes_of(ary_problem(kind)->slug));

	ary_buf_release(&type);
	return is_kind;
}
