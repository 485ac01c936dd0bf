/* SPDX-License-Identifier: MIT */
/* JSON merge patch (RFC 7396) that edits the text of the target. Pure functions.
 *
 * Text: members that the patch does not name keep their order and their text. So do the patch's
 * numbers, strings and arrays. A patched member keeps its place and the spelling of its name. New
 * members come last, in the order of the patch, and are spaced like the object's last member. A new
 * object is written without white space.
 *
 * Both texts:
 * - may have a UTF-8 byte order mark, and white space around the value. The target's are kept;
 * - are not JSON if they are empty, or are not valid UTF-8;
 * - may have \u0000 and escapes of lone surrogates, as the grammar of RFC 8259 allows.
 *
 * Names are compared by code point after unescaping: "\u0061" is "a". Duplicate names:
 * - In the patch they are ambiguous, and are refused. An array is only copied, so the names inside
 *   it are not compared.
 * - In the target they stay, unless the patch names them. Then the last one is patched and the
 *   others are removed, so first-wins and last-wins readers see the same value.
 *
 * A target that is JSON but not an object is replaced, as if it were {}. Unlike in the RFC, the
 * patch must be an object.
 *
 * Threads: any. Limits: each text is shorter than 4 GiB. For n bytes in all, the time is
 * O(n log n). */
#ifndef ARY_CHANGE_MERGE_PATCH_H
#define ARY_CHANGE_MERGE_PATCH_H

#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

/* How many objects and arrays may be inside each other. {} has depth 1. */
enum { ARY_MERGE_PATCH_DEPTH_MAX = 64 };

/* Returns the most memory that ary_merge_patch_apply needs until it returns, besides the result.
 * With an empty TARGET: what ary_merge_patch_check needs. */
uint64_t ary_merge_patch_work_bytes(struct ary_bytes target, struct ary_bytes patch);

/* INVALID: PATCH is not JSON, is not an object, is nested too deep or has a duplicate name; ERR
 * names the cause and its byte offset. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_merge_patch_check(struct ary_bytes patch, struct ary_error *err);

/* Replaces the bytes of OUT with the patched TARGET. TARGET and PATCH may borrow from OUT.
 * INVALID: PATCH fails the check (ERR begins with "the patch"), or TARGET is not JSON or is nested
 * too deep ("the value"). TOO_LARGE: the result would have more than BYTES_MAX bytes. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_merge_patch_apply(struct ary_bytes target,
						     struct ary_bytes patch, uint64_t bytes_max,
						     struct ary_buf *out, struct ary_error *err);

#endif
