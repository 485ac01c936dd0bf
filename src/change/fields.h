/* SPDX-License-Identifier: MIT */
/* Reads the fields of one change. The parsers of JSON Lines and of batch arrays share this code.
 * Private to src/change.
 *
 * Threads: as log/decode_json.h. */
#ifndef ARY_CHANGE_FIELDS_H
#define ARY_CHANGE_FIELDS_H

#include "change/change.h"
#include "log/decode_json.h"

/* Reads FIELDS as the command OP (Set, Rm or Check) into OUT. On failure OUT is untouched. */
ARY_MUST_CHECK enum ary_status ary_change_read(const struct ary_fields *fields,
					       enum ary_change_op op, struct ary_change *out);

/* Sets *OUT to the command NAME of a line without a checksum. False: NAME is unknown. */
bool ary_change_find_command(struct ary_bytes name, enum ary_change_op *out);

/* As ary_change_find_command, for an element of a batch. */
bool ary_change_find_batch_command(struct ary_bytes name, enum ary_change_op *out);

/* Parses TAG, the string of an `if_seq`: an ETag with or without its quotes, as scripts copy it
 * from a response into JSON. False: TAG has another form. */
ARY_MUST_CHECK bool ary_change_parse_etag(struct ary_bytes tag, uint64_t *out);

#endif
