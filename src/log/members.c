/* SPDX-License-Identifier: MIT */
#include "log/members.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/charclass.h"
#include "log/decode_json.h"
#include "log/json_string.h"
#include "log/record.h"

static const char *const role_names[] = {
	[ARY_MEMBER_VOTER] = "voter",
	[ARY_MEMBER_STANDBY] = "standby",
	[ARY_MEMBER_SPARE] = "spare",
	[ARY_MEMBER_LEARNER] = "standby",
};

enum { ROLE_COUNT = sizeof(role_names) / sizeof(role_names[0]) };

bool ary_members_write(const struct ary_members *members, struct ary_buf *out)
{
	bool done = ary_buf_append(out, ary_bytes_of("["));

	for (size_t i = 0; done && i < members->count; i++) {
		const struct ary_member *member = &members->all[i];

		done = ary_buf_printf(out, "%s{\"id\":%" PRIu64 ",", i > 0 ? "," : "",
				      member->id) &&
		       ary_json_string_append_member(out, "address",
						     ary_bytes_of(member->address)) &&
		       ary_buf_printf(out, ",\"role\":\"%s\"%s", role_names[member->role],
				      member->role == ARY_MEMBER_LEARNER ? ",\"copy\":1" : "") &&
		       (member->replaces == 0 ||
			ary_buf_printf(out, ",\"replaces\":%" PRIu64, member->replaces)) &&
		       ary_buf_append(out, ary_bytes_of("}"));
	}
	return done && ary_buf_append(out, ary_bytes_of("]"));
}

static enum ary_status read_role(const struct ary_fields *fields, enum ary_member_role *out)
{
	struct ary_bytes name;

	enum ary_status status = ary_fields_string(fields, "role", &name);
	if (status != ARY_OK)
		return status;
	for (int i = 0; i < ROLE_COUNT; i++) {
		if (ary_bytes_equal(name, ary_bytes_of(role_names[i]))) {
			*out = i == ARY_MEMBER_STANDBY && ary_fields_has(fields, "copy")
				       ? ARY_MEMBER_LEARNER
				       : (enum ary_member_role)i;
			return ARY_OK;
		}
	}
	return ary_fields_refuse(fields, "role", "is unknown");
}

static enum ary_status read_member(const struct ary_fields *fields, struct ary_member *out)
{
	struct ary_bytes address;

	if (!json_is_object(fields->object))
		return ary_fail(fields->err, ARY_CORRUPT, "a member is not an object");
	enum ary_status status = ary_fields_number(fields, "id", 1, &out->id);
	if (status == ARY_OK)
		status = ary_fields_string(fields, "address", &address);
	if (status != ARY_OK)
		return status;
	if (address.size == 0 || address.size >= sizeof(out->address) ||
	    !ary_bytes_printable(address))
		return ary_fields_refuse(fields, "address", "is not HOST:PORT");
	memcpy(out->address, address.data, address.size);
	out->address[address.size] = '\0';
	status = read_role(fields, &out->role);
	if (status == ARY_OK && ary_fields_has(fields, "replaces"))
		status = ary_fields_number(fields, "replaces", 1, &out->replaces);
	return status;
}

static enum ary_status read_all(struct ary_fields *fields, const json_t *array,
				struct ary_members *out)
{
	size_t count = json_array_size(array);

	if (!json_is_array(array) || count == 0 || count > ARY_MEMBERS_MAX)
		return ary_fail(fields->err, ARY_CORRUPT, "there are no members, or too many");
	for (size_t i = 0; i < count; i++) {
		struct ary_member member = {0};

		fields->object = json_array_get(array, i);
		enum ary_status status = read_member(fields, &member);
		if (status != ARY_OK)
			return status;
		if (ary_members_find(out, member.id) != NULL)
			return ary_fail(fields->err, ARY_CORRUPT, "member %" PRIu64 " comes twice",
					member.id);
		out->all[out->count++] = member;
	}
	return ARY_OK;
}

enum ary_status ary_members_read(struct ary_bytes text, struct ary_members *out,
				 struct ary_error *err)
{
	struct ary_fields fields = {.err = err};
	struct ary_members members = {.count = 0};
	json_t *root = NULL;
	size_t size;

	enum ary_status status = ary_fields_parse_first(text, &fields, &root, &size);
	if (status != ARY_OK)
		return status;
	status = read_all(&fields, root, &members);
	json_decref(root);
	if (status == ARY_OK)
		*out = members;
	return status;
}

const struct ary_member *ary_members_find(const struct ary_members *members, uint64_t id)
{
	for (size_t i = 0; i < members->count; i++) {
		if (members->all[i].id == id)
			return &members->all[i];
	}
	return NULL;
}
