/* SPDX-License-Identifier: MIT */
/* The Content-Security-Policy that sandboxes a stored value when a browser opens its URL. */
#ifndef ARY_API_KEYS_CONTENT_POLICY_H
#define ARY_API_KEYS_CONTENT_POLICY_H

#include "base/bytes.h"

/* Returns the Content-Security-Policy, a string literal, for a value with Content-Type TYPE. A
 * stored value may be an HTML page, and the policy keeps its scripts from running or acting on this
 * origin. For audio and video the policy adds allow-same-origin, because a browser's player fetches
 * the URL again, and may only load from its own origin. */
const char *ary_content_policy_of(struct ary_bytes type);

#endif
