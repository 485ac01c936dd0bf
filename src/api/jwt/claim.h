/* SPDX-License-Identifier: MIT */
/* Finds a claim of a JWT, and turns its texts into segments of keys. Threads: any. */
#ifndef ARY_API_JWT_CLAIM_H
#define ARY_API_JWT_CLAIM_H

#include <jansson.h>

#include "base/prefix_set.h"

/* Entra puts up to 200 groups into a JWT. */
enum { ARY_CLAIM_TEXTS_MAX = 200 };

/* Why a claim gives no segment. */
enum ary_claim_fault {
	ARY_CLAIM_USABLE,
	ARY_CLAIM_MISSING,
	ARY_CLAIM_OVERAGE, /* the provider has left the claim out, and says so */
	ARY_CLAIM_EMPTY,
	ARY_CLAIM_NUMBER,
	ARY_CLAIM_OBJECT,
	ARY_CLAIM_WRONG_TYPE,
	ARY_CLAIM_TOO_MANY,
	ARY_CLAIM_FAULT_COUNT,
};

/* Finds the member NAME of CLAIMS. If there is none, and NAME begins with `/`, follows NAME as a
 * JSON pointer (RFC 6901). Returns borrowed, or NULL. */
const json_t *ary_claim_find(json_t *claims, struct ary_bytes name);

/* Checks that the claim NAME is a text, or an array of up to ARY_CLAIM_TEXTS_MAX texts, and that
 * some text is not empty. */
enum ary_claim_fault ary_claim_check(json_t *claims, struct ary_bytes name);

/* Appends TEXT as one segment of a key. Bytes other than letters, digits, `-` and `_` become ~XX.
 * So different texts give different segments, and a URL needs no further encoding. False: out of
 * memory. */
ARY_MUST_CHECK bool ary_claim_escape(struct ary_bytes text, struct ary_buf *out);

/* Adds the segment of each text of CLAIM, a text or an array, to OUT, with a `/` after it. Leaves
 * out empty texts. False: out of memory. */
ARY_MUST_CHECK bool ary_claim_segments(const json_t *claim, struct ary_prefixes *out);

#endif
