/* SPDX-License-Identifier: MIT */
#include "lib/merge_patch_model.h"

#include <string.h>

#include "base/check.h"

json_t *merge_patch_model_load(struct ary_bytes text, size_t flags)
{
	/* No JSON text has a NUL byte, but jansson skips one after a number or a literal. */
	if (text.size == 0 || memchr(text.data, 0, text.size) != NULL)
		return NULL;
	text = ary_bytes_skip_bom(text);
	return json_loadb((const char *)text.data, text.size,
			  flags | JSON_DECODE_ANY | JSON_ALLOW_NUL, NULL);
}

/* NOLINTNEXTLINE(misc-no-recursion): no deeper than the patch */
json_t *merge_patch_model_apply(json_t *target, json_t *patch)
{
	if (!json_is_object(patch) || !json_is_object(target)) {
		json_decref(target);
		if (!json_is_object(patch))
			return json_incref(patch);
		target = json_object();
	}
	for (void *at = json_object_iter(patch); at != NULL;
	     at = json_object_iter_next(patch, at)) {
		const char *name = json_object_iter_key(at);
		json_t *change = json_object_iter_value(at);

		if (json_is_null(change)) {
			(void)json_object_del(target, name);
			continue;
		}
		json_t *old = json_incref(json_object_get(target, name));
		int failed =
			json_object_set_new(target, name, merge_patch_model_apply(old, change));
		ARY_CHECK(failed == 0);
	}
	return target;
}
