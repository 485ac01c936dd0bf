/* SPDX-License-Identifier: MIT */
/* What a browser may do with a stored value when somebody opens its address. */
#ifndef ARY_API_KEYS_CONTENT_POLICY_H
#define ARY_API_KEYS_CONTENT_POLICY_H

#include "base/bytes.h"

/* The Content-Security-Policy for a value of TYPE. The value may be a page with scripts, which must
 * not run, and must not act on this origin. But browsers load a film or a sound a second time, for
 * their player, and only let it have what is of its own origin. Returns a literal. */
const char *ary_content_policy_of(struct ary_bytes type);

#endif
