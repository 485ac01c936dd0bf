/* SPDX-License-Identifier: MIT */
/* The file of tokens: who may do what, and below which prefixes of keys.
 *
 * A line has a name, a right, the SHA-256 of the token in hexadecimal, and a percent-encoded prefix
 * (none: all keys). Lines with the same token add up. The name `anyone`, with `-` in place of the
 * digest, is for all callers, also for those with a token. Tokens are random, so a plain digest is
 * enough, and a request does not pay for a slow one.
 *
 * Threads: a table never changes. Any thread may use it, and the permits in it. */
#ifndef ARY_API_AUTH_TOKENS_H
#define ARY_API_AUTH_TOKENS_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/message/permission.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/prefix_set.h"
#include "base/status.h"

/* The word for PERMISSION in the file, such as "write". Returns borrowed for ever. */
const char *ary_permission_name(enum ary_permission permission);

/* Finds the right called NAME. False: there is none. */
ARY_MUST_CHECK bool ary_permission_find(struct ary_bytes name, enum ary_permission *out);

/* What one caller may do. It never changes, except for `is_revoked`. */
struct ary_grant {
	_Atomic size_t refs;
	_Atomic uint64_t import_bytes;	  /* that the caller's intakes hold, if it has a prefix */
	atomic_bool is_revoked;		  /* the file now says something else about this caller */
	uint8_t digest[ARY_SHA256_BYTES]; /* of the token */
	struct ary_buf name;		  /* the name; empty: the caller has no token */
	/* for each right, the keys that it is for */
	struct ary_prefixes keys[ARY_PERMISSION_COUNT];
	struct ary_grant *parent; /* held, or NULL: the permit of which this one is a part */
};

/* Counts one more user of GRANT, and returns it. */
struct ary_grant *ary_grant_ref(struct ary_grant *grant);

/* Ends one use of GRANT (NULL is fine). The last one frees it. */
void ary_grant_unref(struct ary_grant *grant);

/* Whether GRANT (NULL is fine) does not say any more what its caller may do. */
static inline bool ary_grant_is_revoked(const struct ary_grant *grant)
{
	if (grant != NULL && grant->parent != NULL)
		grant = grant->parent;
	return grant != NULL && atomic_load(&grant->is_revoked);
}

/* The name of the caller with GRANT. Empty: it has no token, or GRANT is NULL. Returns
 * borrowed. */
static inline struct ary_bytes ary_grant_name(const struct ary_grant *grant)
{
	return grant != NULL ? ary_buf_view(&grant->name) : (struct ary_bytes){NULL, 0};
}

struct ary_tokens;

/* The name of lines that are for all callers. */
#define ARY_TOKENS_ANYONE "anyone"

/* Reads TEXT, the bytes of a file. Returns owned. NO_MEMORY. INVALID: a line is wrong. The error
 * has its number and repeats nothing of it, because people also put a token there by mistake. */
ARY_MUST_CHECK enum ary_status ary_tokens_parse(struct ary_bytes text, struct ary_tokens **out,
						struct ary_error *err);

/* Takes TOKENS (NULL is fine). Permits that are held stay. */
void ary_tokens_destroy(struct ary_tokens *tokens);

/* How many different tokens there are. */
size_t ary_tokens_count(const struct ary_tokens *tokens);

/* A digest of all tokens and their permissions, with ARY_SHA256_BYTES. Names, comments and the
 * order of lines do not count. Returns borrowed. */
const uint8_t *ary_tokens_fingerprint(const struct ary_tokens *tokens);

/* The permit of the token with DIGEST. NULL: there is no such token. If DIGEST is NULL: the permit
 * of callers without a token. Returns borrowed. */
struct ary_grant *ary_tokens_find(const struct ary_tokens *tokens, const uint8_t *digest);

/* NEXT replaces BEFORE. It takes over the permits that are the same in both. The others of BEFORE
 * are marked as over. No other thread may use NEXT yet. */
void ary_tokens_replace(const struct ary_tokens *before, struct ary_tokens *next);

/* Whether NAME can be the name in a line. */
bool ary_tokens_is_name(struct ary_bytes name);

/* Appends a line to OUT. DIGEST is NULL for ARY_TOKENS_ANYONE. False: out of memory. */
ARY_MUST_CHECK bool ary_tokens_append_line(struct ary_buf *out, struct ary_bytes name,
					   enum ary_permission permission, const uint8_t *digest,
					   struct ary_bytes prefix);

#endif
