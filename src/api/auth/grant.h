/* SPDX-License-Identifier: MIT */
/* A grant: the permissions and limits of one caller.
 *
 * Threads: any may use a finished grant, in which only the atomic fields change. */
#ifndef ARY_API_AUTH_GRANT_H
#define ARY_API_AUTH_GRANT_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "api/jwt/claim.h"
#include "api/message/permission.h"
#include "base/bytes.h"
#include "base/hash.h"
#include "base/prefix_set.h"
#include "env/env.h"

#define ARY_UNLIMITED UINT64_MAX

/* What a line of the token file allows below its prefix. Each is a number, or ARY_UNLIMITED. */
struct ary_limits {
	uint64_t keys_max;	  /* `keys=`: the keys below the prefix */
	uint64_t value_bytes_max; /* `value=`: a value with its metadata */
};

#define ARY_NO_LIMITS ((struct ary_limits){ARY_UNLIMITED, ARY_UNLIMITED})

static inline bool ary_limits_equal(struct ary_limits a, struct ary_limits b)
{
	return a.keys_max == b.keys_max && a.value_bytes_max == b.value_bytes_max;
}

struct ary_quota {
	struct ary_buf prefix;
	struct ary_limits limits;
};

/* A claim that a line names, and that gave the user no prefix. */
struct ary_unused_claim {
	struct ary_unused_claim *next; /* owned */
	enum ary_claim_fault fault;
	size_t name_size;
	uint8_t name[];
};

/* Reference-counted. */
struct ary_grant {
	_Atomic size_t refs;
	_Atomic uint64_t import_bytes; /* memory that the caller's imports use now, for its quota */
	atomic_bool is_revoked;	       /* a reload has changed or removed this grant */
	atomic_bool has_expired;       /* `clock` has been seen at `expires_ms` */
	_Atomic int logged_expiry;     /* the last enum ary_token_expiry that was logged */
	uint8_t digest[ARY_SHA256_BYTES];		/* SHA-256 of the token */
	struct ary_buf name;				/* the token's name; empty: no token */
	struct ary_prefixes keys[ARY_PERMISSION_COUNT]; /* the key prefixes of each permission */
	/* One for each line that allows writes. One of those for its key must allow a write. */
	struct ary_quota *quotas;
	size_t quota_count;
	bool has_limits;	    /* some of `quotas` is not unlimited */
	uint64_t writes_per_second; /* the highest `writes=` of the caller's own lines; 0: none */
	bool is_user;		    /* the token is a JWT, and `name` is ISSUER.SUBJECT */
	uint64_t expires_ms;	    /* a JWT's `exp`, or `expires=`; 0: never */
	struct ary_env *clock;	    /* for `expires_ms`; borrowed; NULL: never */
	uint8_t cache_key[ARY_SHA256_BYTES]; /* of a JWT; see api/auth/user_cache.h */
	/* A reference that all users share whose JWTs one key has signed. It has no permissions. A
	 * reload revokes it, and so reaches these users without a list of them. */
	struct ary_grant *origin;
	struct ary_grant *parent; /* a reference to the grant that this one narrows, or NULL */
	struct ary_unused_claim *unused_claims; /* owned: a list, only for /whoami */
};

/* Makes a grant without name and permissions. Returns a reference, or NULL if out of memory. */
struct ary_grant *ary_grant_create(void);

/* Takes a reference to GRANT, and returns GRANT. */
struct ary_grant *ary_grant_ref(struct ary_grant *grant);

/* Drops a reference to GRANT (NULL is fine). Dropping the last one frees GRANT. */
void ary_grant_unref(struct ary_grant *grant);

/* Gives the unfinished GRANT the PERMISSION and all weaker ones on PREFIX. LIMITS apply if
 * PERMISSION allows writes. False: out of memory. */
ARY_MUST_CHECK bool ary_grant_add(struct ary_grant *grant, enum ary_permission permission,
				  struct ary_bytes prefix, struct ary_limits limits);

/* Notes in the unfinished GRANT that the claim NAME (copied) has FAULT, unless that is noted
 * already. False: out of memory. */
ARY_MUST_CHECK bool ary_grant_add_unused(struct ary_grant *grant, struct ary_bytes name,
					 enum ary_claim_fault fault);

/* Compares two digests in constant time. */
bool ary_digests_equal(const uint8_t a[ARY_SHA256_BYTES], const uint8_t b[ARY_SHA256_BYTES]);

/* An estimate of the memory of GRANT. */
size_t ary_grant_bytes(const struct ary_grant *grant);

/* Whether A and B have the same name, permissions, limits and expiry. */
bool ary_grant_equals(const struct ary_grant *a, const struct ary_grant *b);

/* The grant of the caller's token: the one that GRANT narrows, or else GRANT (NULL is fine).
 * Returns borrowed. */
static inline const struct ary_grant *ary_grant_root(const struct ary_grant *grant)
{
	return grant != NULL && grant->parent != NULL ? grant->parent : grant;
}

/* Whether GRANT has expired. Once true, it stays true, even if the clock is set back. */
bool ary_grant_has_expired(struct ary_grant *grant);

/* Whether GRANT (NULL is fine) or its parent has been revoked by a reload, or has expired. Once
 * true, it stays true. */
bool ary_grant_is_revoked(struct ary_grant *grant);

/* The name of GRANT's token. Empty if the caller has no token, or if GRANT is NULL. Returns
 * borrowed. */
static inline struct ary_bytes ary_grant_name(const struct ary_grant *grant)
{
	return grant != NULL ? ary_buf_view(&grant->name) : (struct ary_bytes){NULL, 0};
}

#endif
