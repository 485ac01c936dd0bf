/* SPDX-License-Identifier: MIT */
/* Parses and formats numbers. Parsing is stricter than strtoull: no sign, no white space, no
 * wraparound. */
#ifndef ARY_BASE_NUMBER_H
#define ARY_BASE_NUMBER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* Reads TEXT, which must be decimal digits only, without a leading zero except in "0" itself.
 * False: TEXT is not such a number, or exceeds 64 bits; OUT is untouched. */
ARY_MUST_CHECK bool ary_parse_u64(struct ary_bytes text, uint64_t *out);

/* Returns the digits at the front of TEXT. *REST_OUT is what follows. Both borrow from TEXT. */
struct ary_bytes ary_cut_digits(struct ary_bytes text, struct ary_bytes *rest_out);

/* Parses a size: whole bytes, such as 512, 512B or 512.0, or a number with the unit k, M, G, T or
 * P, such as 64k or 1.5G. The units are powers of 1024, and may have "i" or "iB" after them. Case
 * is ignored. *OUT is in bytes, rounded up. False: TEXT is not a size, or exceeds 64 bits; OUT is
 * untouched. */
ARY_MUST_CHECK bool ary_parse_size(struct ary_bytes text, uint64_t *out);

/* Whether TEXT is a size such as 10MB, which ary_parse_size refuses because programs disagree on
 * its unit. Without its last letter, TEXT is a valid size. */
bool ary_number_is_ambiguous_size(struct ary_bytes text);

#define ARY_DAY_MS UINT64_C(86400000)

/* Parses a duration: a sum of numbers with the units ms, s, m, h, d or w, such as 30s, 1.5h or
 * 1h30m. *OUT is the duration in units of UNIT_MS milliseconds, rounded up. A bare number, such as
 * 90 or 1800.0, is in these units, too. False: TEXT is not a duration, or its milliseconds exceed
 * 64 bits; OUT is untouched. */
ARY_MUST_CHECK bool ary_parse_duration(struct ary_bytes text, uint64_t unit_ms, uint64_t *out);

/* Parses 1, 0, true or false; case is ignored. False: TEXT is none of them; OUT is untouched. */
ARY_MUST_CHECK bool ary_parse_bool(struct ary_bytes text, bool *out);

static inline uint64_t ary_min_u64(uint64_t a, uint64_t b)
{
	return a < b ? a : b;
}

static inline uint64_t ary_max_u64(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

/* Saturating subtraction: returns A - B, or 0 if B is larger. */
static inline uint64_t ary_less_u64(uint64_t a, uint64_t b)
{
	return a > b ? a - b : 0;
}

enum { ARY_U64_DIGITS_MAX = 20, ARY_HEX32_DIGITS = 8 };

/* Writes VALUE in decimal, without a terminator. Returns the number of digits. */
size_t ary_format_u64(uint64_t value, uint8_t out[ARY_U64_DIGITS_MAX]);

/* Parses exactly eight lower-case hexadecimal digits. False: DIGITS has another character; OUT is
 * untouched. */
ARY_MUST_CHECK bool ary_parse_hex32(const uint8_t digits[ARY_HEX32_DIGITS], uint32_t *out);

/* Writes eight lower-case hexadecimal digits, without a terminator. */
void ary_format_hex32(uint32_t value, uint8_t out[ARY_HEX32_DIGITS]);

/* Writes two lower-case hexadecimal digits for each of BYTES to OUT, without a terminator. */
void ary_format_hex(struct ary_bytes bytes, uint8_t *out);

#endif
