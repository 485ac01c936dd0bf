/* SPDX-License-Identifier: MIT */
/* Why a JWT is refused: the label `reason` of metrics and log messages. Threads: any. */
#ifndef ARY_API_JWT_REASON_H
#define ARY_API_JWT_REASON_H

enum ary_jwt_reason {
	ARY_JWT_OPAQUE,	   /* the token is not in the token file, and is not a JWT */
	ARY_JWT_MALFORMED, /* its form, or that of a required claim */
	ARY_JWT_TYPE,	   /* it is a logout token or a security event */
	ARY_JWT_ISSUER,
	ARY_JWT_AUDIENCE,
	ARY_JWT_ALGORITHM,   /* `alg` is not supported, or is not that of the key with its `kid` */
	ARY_JWT_UNKNOWN_KEY, /* the JWK set lacks its key */
	ARY_JWT_SIGNATURE,
	ARY_JWT_EXPIRED,
	ARY_JWT_NOT_YET_VALID,
	ARY_JWT_KEYS_UNAVAILABLE, /* 503: the JWK set cannot be fetched */
	ARY_JWT_TOO_MANY_WAITING, /* 503: too many requests wait for the next fetch */
	ARY_JWT_REASON_COUNT,
};

/* Returns a static string. */
static inline const char *ary_reason_name(enum ary_jwt_reason reason)
{
	static const char *const names[ARY_JWT_REASON_COUNT] = {
		[ARY_JWT_OPAQUE] = "opaque",
		[ARY_JWT_MALFORMED] = "malformed",
		[ARY_JWT_TYPE] = "type",
		[ARY_JWT_ISSUER] = "issuer",
		[ARY_JWT_AUDIENCE] = "audience",
		[ARY_JWT_ALGORITHM] = "algorithm",
		[ARY_JWT_UNKNOWN_KEY] = "unknown_key",
		[ARY_JWT_SIGNATURE] = "signature",
		[ARY_JWT_EXPIRED] = "expired",
		[ARY_JWT_NOT_YET_VALID] = "not_yet_valid",
		[ARY_JWT_KEYS_UNAVAILABLE] = "keys_unavailable",
		[ARY_JWT_TOO_MANY_WAITING] = "too_many_waiting",
	};

	return names[reason];
}

#endif
