/* SPDX-License-Identifier: MIT */
/* The kind of a value, by its content type. The clients decode a value by the same rule (formatOf
 * in clients/javascript/values.js). Pure functions. */
#ifndef ARY_APP_FORMATS_VALUE_KIND_H
#define ARY_APP_FORMATS_VALUE_KIND_H

#include "base/bytes.h"
#include "base/status.h"

/* The largest value that is checked. The check needs the whole value in memory. */
enum { ARY_VALUE_KIND_BYTES_MAX = 16 * 1024 * 1024 };

enum ary_value_kind {
	ARY_VALUE_KIND_NONE, /* no type, or application/octet-stream */
	ARY_VALUE_KIND_JSON,
	ARY_VALUE_KIND_TEXT, /* in UTF-8 or ASCII */
	ARY_VALUE_KIND_OTHER,
};

enum ary_value_kind ary_value_kind_of(const char *type);

/* Succeeds if KIND is JSON or text, and VALUE is valid for it. Fails with INVALID, TOO_LARGE, or
 * UNSUPPORTED for another KIND. */
ARY_MUST_CHECK enum ary_status ary_value_kind_check(enum ary_value_kind kind,
						    struct ary_bytes value, struct ary_error *err);

#endif
