/* SPDX-License-Identifier: MIT */
/* Internals that the record decoder and encoder share. Only for src/log and src/change.
 *
 * Threads: any. Limits: as record.h. */
#ifndef ARY_LOG_RECORD_PRIVATE_H
#define ARY_LOG_RECORD_PRIVATE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/record.h"

enum { ARY_RECORD_SHA256_DIGITS = 2 * ARY_RECORD_SHA256_BYTES };

/* How a string is encoded in the line. */
enum ary_string_kind {
	ARY_STRING_PLAIN, /* a JSON string without escapes, which needs no decoding */
	ARY_STRING_ESCAPED,
	ARY_STRING_BASE64,
	ARY_STRING_HEX, /* hexadecimal digits; used for a SHA-256 digest */
};

/* Consumes the quoted string at the front of *REST, and decodes it as KIND. PLAIN allows escapes
 * too. *OUT borrows from *REST or from SCRATCH, which must have room for *REST. False: the string
 * is malformed, or has U+0000. */
ARY_MUST_CHECK bool ary_record_take_string(struct ary_bytes *rest, enum ary_string_kind kind,
					   struct ary_buf *scratch, struct ary_bytes *out);

/* The op for CMD, the text of the field `cmd`. ARY_OP_UNKNOWN: only a later version knows it. */
enum ary_op ary_record_op_of(struct ary_bytes cmd);

/* Decodes DIGITS, 64 lower-case hexadecimal digits, to the 32 bytes at OUT. False: DIGITS has
 * another form. */
bool ary_record_parse_sha256(struct ary_bytes digits, uint8_t *out);

/* Whether the fields `upload` and `part` of RECORD, a Part, are valid. `upload` must be the seq of
 * RECORD for part 0, and a lower seq for later parts. Does not check the value. */
bool ary_record_part_valid(const struct ary_record *record);

/* The slow path: decodes LINE with jansson, without verifying its checksum. Decodes the value only
 * if WITH_VALUE. All views of *OUT borrow from SCRATCH. On CORRUPT or NO_MEMORY, *OUT is
 * untouched. */
ARY_MUST_CHECK enum ary_status ary_record_decode_json(struct ary_bytes line, bool with_value,
						      struct ary_buf *scratch,
						      struct ary_record *out,
						      struct ary_error *err);

/* Writes the JSON fields for ATTRIBUTES to OUT, each after a comma, and returns their end. They
 * take at most ary_attributes_bytes_max. */
uint8_t *ary_attributes_put(uint8_t *out, const struct ary_attributes *attributes);
uint64_t ary_attributes_bytes_max(const struct ary_attributes *attributes);

#endif
