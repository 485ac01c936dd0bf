/* SPDX-License-Identifier: MIT */
#include "api/reply/released.h"

#include <string.h>

static const char *const phrases[] = {
	[ARY_RELEASED_STALE_HINT] = "; ?consistency=stale",
	[ARY_RELEASED_PUT_HINT] = "; PUT it again",
	[ARY_RELEASED_NO_JUMP] = "a cluster cannot jump",
	[ARY_RELEASED_NO_QUOTAS] = "PERMISSION=PREFIX",
	[ARY_RELEASED_NO_BYTES] = "include must be meta",
};

bool ary_released_says(const struct ary_reply *reply, enum ary_released_phrase phrase)
{
	return strstr(ary_reply_text(reply, "detail", ""), phrases[phrase]) != NULL;
}

bool ary_released_cut(struct ary_error *err, enum ary_released_phrase hint)
{
	char *start = strstr(err->text, phrases[hint]);

	if (start != NULL)
		*start = '\0';
	return start != NULL;
}
