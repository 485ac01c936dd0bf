/* SPDX-License-Identifier: MIT */
/* Reads the fields of a change, which are the same in a line and in an array. Private to src/log.
 *
 * Threads: as fields.h. */
#ifndef ARY_LOG_CHANGE_FIELDS_H
#define ARY_LOG_CHANGE_FIELDS_H

#include "log/change.h"
#include "log/fields.h"

/* Reads a Set, Rm or Check, says OP, to OUT, which a failure leaves as it is. */
ARY_MUST_CHECK enum ary_status ary_change_read(const struct ary_fields *fields,
					       enum ary_change_op op, struct ary_change *out);

#endif
