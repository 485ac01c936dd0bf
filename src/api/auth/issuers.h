/* SPDX-License-Identifier: MIT */
/* The identity providers of the token file. api/auth/user.h checks a JWT against them.
 *
 * An `issuer` line names the JWTs to accept, and their keys. The `jwt` lines of the same name, and
 * the lines for `anyone`, are the issuer's *rules*. A rule may take a segment of its prefix from a
 * claim.
 *
 * Each key of an issuer has an *origin* (api/auth/grant.h), to which the grants of its users refer.
 * An origin outlives a reload if the key, the issuer and the rules are the same. So a rotation that
 * adds a key ends no stream.
 *
 * Threads: any may use finished issuers, which are immutable and reference-counted. */
#ifndef ARY_API_AUTH_ISSUERS_H
#define ARY_API_AUTH_ISSUERS_H

#include "api/auth/token_lines.h"
#include "api/auth/tokens.h"

enum { ARY_ISSUERS_MAX = 32 };

/* Fails with INVALID if the `issuer` and `jwt` lines among LINES contradict each other. */
ARY_MUST_CHECK enum ary_status ary_issuers_check(const struct ary_token_lines *lines,
						 struct ary_error *err);

/* Makes the issuers of LINES, with the JWK sets of KEYS (NULL: issuers are refused). Returns a
 * reference, or NULL if LINES have no issuer. Fails with INVALID if lines contradict each other,
 * with NO_MEMORY, or as KEYS does. */
ARY_MUST_CHECK enum ary_status ary_issuers_create(const struct ary_token_lines *lines,
						  const struct ary_key_loader *keys,
						  struct ary_issuers **out, struct ary_error *err);

/* Takes a reference to ISSUERS, and returns ISSUERS. */
struct ary_issuers *ary_issuers_ref(struct ary_issuers *issuers);

/* Drops a reference to ISSUERS (NULL is fine). */
void ary_issuers_unref(struct ary_issuers *issuers);

/* Prepares NEXT (NULL: no issuer is left) to replace BEFORE. NEXT reuses the origins that have not
 * changed, and the others are revoked. No other thread may use NEXT yet. */
void ary_issuers_replace(const struct ary_issuers *before, struct ary_issuers *next);

/* Adds the issuers with their rules and keys, but not their names, to the set SUMMARY. A fetched
 * JWK set counts by its URL. */
void ary_issuers_summarize(const struct ary_issuers *issuers, struct ary_summary *summary);

#endif
