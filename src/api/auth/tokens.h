/* SPDX-License-Identifier: MIT */
/* The token file: an access control list of tokens, permissions and key prefixes.
 *
 * A line has a name, a permission, the SHA-256 of the token in hexadecimal, and a percent-encoded
 * prefix (none: all keys). Limits and an expiry may follow. Lines with the same token add up, and
 * have the same expiry. The name `anyone`, with `-` in place of the digest, applies to all callers,
 * with or without a token. Tokens are random, so a plain digest is enough, and requests do not pay
 * for a slow password hash.
 *
 * Lines with `issuer` and `jwt` admit users who bring a JWT (api/auth/issuers.h).
 *
 * Threads: a parsed table is immutable, except for its cache of users. Any thread may use the table
 * and its grants. */
#ifndef ARY_API_AUTH_TOKENS_H
#define ARY_API_AUTH_TOKENS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/auth/grant.h"
#include "api/message/permission.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/status.h"

/* The name of PERMISSION in the token file, such as "write". Returns a static string. */
const char *ary_permission_name(enum ary_permission permission);

/* Finds the permission called NAME. False: there is none. */
ARY_MUST_CHECK bool ary_permission_find(struct ary_bytes name, enum ary_permission *out);

struct ary_issuers;
struct ary_jwk_set;
struct ary_jwks_source;
struct ary_tokens;
struct ary_user_cache;

/* The name on lines of the token file that apply to all callers. */
#define ARY_TOKENS_ANYONE "anyone"

/* Parses TEXT, the contents of a token file. Returns owned. Fails with NO_MEMORY, or with INVALID
 * if a line is malformed. The error gives the line number but never quotes the line, which might
 * hold a plaintext token by mistake. */
ARY_MUST_CHECK enum ary_status ary_tokens_parse(struct ary_bytes text, struct ary_tokens **out,
						struct ary_error *err);

/* Where an `issuer` line says that its JWK set is. Borrows from the text of the token file. */
struct ary_key_location {
	struct ary_bytes iss;
	struct ary_bytes name;	  /* a file, or a URL */
	struct ary_bytes ca_file; /* empty: the system's authorities verify the URL */
	bool is_url;
};

/* The keys of an issuer. Both fields are references. */
struct ary_issuer_keys {
	struct ary_jwk_set *set;	/* NULL: it could not be fetched */
	struct ary_jwks_source *source; /* see api/auth/jwks_source.h */
};

/* Supplies the keys of issuers. */
struct ary_key_loader {
	enum ary_status (*load)(void *context, const struct ary_key_location *location,
				struct ary_issuer_keys *out, struct ary_error *err);
	void *context;
};

/* As ary_tokens_parse, which refuses `issuer` lines, but gets their JWK sets from KEYS. Also fails
 * as KEYS does. */
ARY_MUST_CHECK enum ary_status ary_tokens_parse_with_keys(struct ary_bytes text,
							  const struct ary_key_loader *keys,
							  struct ary_tokens **out,
							  struct ary_error *err);

/* Takes TOKENS (NULL is fine). Grants that are still referenced stay valid. */
void ary_tokens_destroy(struct ary_tokens *tokens);

/* The number of distinct tokens. */
size_t ary_tokens_count(const struct ary_tokens *tokens);

/* A SHA-256 (ARY_SHA256_BYTES) over all tokens, issuers and their keys, permissions, limits and
 * expiries. A fetched JWK set counts by its URL. Names, comments and the order of lines do not
 * affect it. Returns borrowed. */
const uint8_t *ary_tokens_fingerprint(const struct ary_tokens *tokens);

/* The grant of the token with DIGEST, or NULL if the token is unknown. A NULL DIGEST finds the
 * grant of callers without a token. The grant may have expired. Returns borrowed. */
struct ary_grant *ary_tokens_find(const struct ary_tokens *tokens, const uint8_t *digest);

/* The issuers of TOKENS, and the cache of their users. Both are NULL if there is no issuer. Return
 * borrowed. */
struct ary_issuers *ary_tokens_issuers(const struct ary_tokens *tokens);
struct ary_user_cache *ary_tokens_users(const struct ary_tokens *tokens);

/* Prepares NEXT to replace BEFORE. NEXT reuses the grants that have not changed. All other grants
 * of BEFORE are revoked. An expired token stays expired, unless its expiry has changed. NEXT takes
 * over the cache of users. No other thread may use NEXT or that cache meanwhile. */
void ary_tokens_replace(struct ary_tokens *before, struct ary_tokens *next);

/* Makes TOKENS expire by the wall clock of ENV (borrowed). No other thread may use TOKENS yet. */
void ary_tokens_set_clock(struct ary_tokens *tokens, struct ary_env *env);

enum ary_token_expiry {
	ARY_TOKEN_LASTS,
	ARY_TOKEN_EXPIRING, /* within a week */
	ARY_TOKEN_EXPIRED,
};

/* The number of tokens that are in the state EXPIRY now. */
size_t ary_tokens_count_expiry(const struct ary_tokens *tokens, enum ary_token_expiry expiry);

/* Logs each token once when it is EXPIRING, and once when it has EXPIRED. Returns whether a token
 * has expired since the last call. */
bool ary_tokens_log_expiries(const struct ary_tokens *tokens);

/* Whether NAME is valid as the name of a token. */
bool ary_tokens_is_name(struct ary_bytes name);

/* A line that gives the token `name` the `permission` on `prefix`. Borrows all. */
struct ary_new_line {
	struct ary_bytes name;
	enum ary_permission permission;
	const uint8_t *digest; /* the SHA-256 of the token; NULL for ARY_TOKENS_ANYONE */
	struct ary_bytes prefix;
	uint64_t expires_ms; /* at most ARY_DATE_MS_MAX; 0: never */
};

/* Appends LINE to OUT, the text of a token file. Returns false if memory runs out. */
ARY_MUST_CHECK bool ary_tokens_append_line(struct ary_buf *out, const struct ary_new_line *line);

#endif
