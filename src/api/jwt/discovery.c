/* SPDX-License-Identifier: MIT */
#include "api/jwt/discovery.h"

#include "api/jwt/member.h"

static enum ary_status read_members(const json_t *root, struct ary_bytes iss, struct ary_buf *out,
				    struct ary_error *err)
{
	const json_t *named = json_object_get(root, "issuer");
	struct ary_bytes url = ary_member_text(json_object_get(root, "jwks_uri"));

	if (json_object_get(root, "jwks_uri") == NULL ||
	    json_is_array(json_object_get(root, "keys")))
		return ary_fail(err, ARY_NOT_FOUND, "this is not an openid-configuration");
	if (!ary_member_is(named, iss))
		return ary_fail(err, ARY_INVALID,
				"ISS of the issuer line must be the issuer of the "
				"openid-configuration, which is %s",
				json_string_length(named) > 0 &&
						ary_bytes_printable(ary_member_text(named))
					? json_string_value(named)
					: "no URL");
	if (url.size == 0 || !ary_bytes_printable(url))
		return ary_fail(err, ARY_INVALID,
				"the jwks_uri of the openid-configuration is not a URL");
	return ary_buf_append(out, url) && ary_buf_append_nul(out)
		       ? ARY_OK
		       : ary_fail(err, ARY_NO_MEMORY, "no memory for the openid-configuration");
}

enum ary_status ary_discovery_read(struct ary_bytes text, struct ary_bytes iss, struct ary_buf *out,
				   struct ary_error *err)
{
	bool has_memory = true;
	json_error_t error;
	json_t *root;
	enum ary_status status;

	text = ary_bytes_skip_bom(text);
	root = text.size > 0 ? ary_member_load(text, &error, &has_memory) : NULL;
	if (!has_memory)
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the openid-configuration");
	status = read_members(root, iss, out, err);
	json_decref(root);
	return status;
}
