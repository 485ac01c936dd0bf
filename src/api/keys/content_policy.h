/* SPDX-License-Identifier: MIT */
/* The Content-Security-Policy that sandboxes a stored value when a browser opens its URL. */
#ifndef ARY_API_KEYS_CONTENT_POLICY_H
#define ARY_API_KEYS_CONTENT_POLICY_H

#include "base/bytes.h"

/* Returns the Content-Security-Policy, a string literal, for a value with Content-Type TYPE. The
 * value may be a page with scripts, which must not run or act on this origin. Audio and video get
 * allow-same-origin, because a browser's player fetches the URL again, and may only load from its
 * own origin. */
const char *ary_content_policy_of(struct ary_bytes type);

#endif
