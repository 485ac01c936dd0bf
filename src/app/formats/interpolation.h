/* SPDX-License-Identifier: MIT */
/* Variable interpolation with the syntax of Docker Compose: $NAME, ${NAME}, $$, and ${NAME-TEXT},
 * ${NAME+TEXT} and ${NAME?TEXT}, each also with a colon. Names resolve in a scope, never in the
 * environment. A value is expanded once, so references cannot form a cycle.
 *
 * Limits: all values of a scope, also replaced ones, share ARY_READER_ENTRY_BYTES_MAX. That bounds
 * the time and memory of a "billion laughs" file. ARY_INTERPOLATION_DEPTH_MAX. */
#ifndef ARY_APP_FORMATS_INTERPOLATION_H
#define ARY_APP_FORMATS_INTERPOLATION_H

#include "app/formats/reader.h"

/* How many defaults may be nested. */
enum { ARY_INTERPOLATION_DEPTH_MAX = 32 };

/* The variables that references can name. Starts zeroed. */
struct ary_scope {
	struct ary_buf values;	 /* one after the other */
	struct ary_index *names; /* private; a `location` is a range of `values` */
};

/* Appends TEXT to `values` as it is. TOO_LARGE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_scope_append(struct ary_scope *scope, struct ary_bytes text,
						struct ary_error *err);

/* Appends TEXT to `values`, with its references replaced. TEXT is not a part of `values`. CORRUPT:
 * a reference is malformed or has no value. TOO_LARGE, NO_MEMORY. ERR quotes only names in braces,
 * because a bare $NAME may be a part of a password. */
ARY_MUST_CHECK enum ary_status ary_scope_expand(struct ary_scope *scope, struct ary_bytes text,
						struct ary_error *err);

/* Gives NAME the last VALUE_BYTES of `values`. Copies NAME. TOO_LARGE, NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_scope_define(struct ary_scope *scope, struct ary_bytes name,
						size_t value_bytes, struct ary_error *err);

bool ary_scope_has(const struct ary_scope *scope, struct ary_bytes name);

void ary_scope_release(struct ary_scope *scope);

#endif
