/* SPDX-License-Identifier: MIT */
#include "api/keys/content_policy.h"

#include <string.h>

/* Whether browsers play the content type TYPE as audio or video, and never render it as a page.
 * Returns false for a `+xml` type, which browsers render as a page. Returns false for a
 * comma-separated list, of which browsers use the last type. */
static bool is_playable(struct ary_bytes type)
{
	struct ary_bytes parameters, subtype;
	struct ary_bytes essence = ary_bytes_trim(ary_bytes_cut(type, ';', &parameters));
	struct ary_bytes main_type = ary_bytes_cut(essence, '/', &subtype);

	return subtype.size > 0 &&
	       (ary_bytes_are_caseless(main_type, "video") ||
		ary_bytes_are_caseless(main_type, "audio") ||
		ary_bytes_are_caseless(essence, "application/ogg")) &&
	       memchr(type.data, ',', type.size) == NULL &&
	       memchr(essence.data, '+', essence.size) == NULL;
}

const char *ary_content_policy_of(struct ary_bytes type)
{
	return is_playable(type) ? "sandbox allow-same-origin" : "sandbox";
}
