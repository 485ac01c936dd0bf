/* SPDX-License-Identifier: MIT */
/* Keeps the JWK set of one URL fresh, on a thread of its own. This folder fetches the keys of
 * identity providers, and keeps copies of them.
 *
 * The thread fetches at its start, when the set is no longer fresh, and when a request waits for a
 * key (api/auth/jwks_source.h). It pauses for ten seconds after each fetch.
 *
 * Invariants: only the token file and the provider choose a URL, never a token. Only public keys
 * count. A valid set replaces the old one, even if it has no usable key. After any failure the old
 * set stays, until it is ARY_JWKS_AGE_MS_MAX old.
 *
 * The file of `ca=` is read for each fetch. An `openid-configuration` is read again after an
 * hour, or after a failure. If it cannot be downloaded, or leaves too little time for the set,
 * the last `jwks_uri` serves.
 *
 * Threads: call all functions from one thread at a time. */
#ifndef ARY_APP_JWKS_FETCHER_H
#define ARY_APP_JWKS_FETCHER_H

#include "api/auth/tokens.h"
#include "app/jwks/copy.h"

/* All is borrowed until the fetcher is destroyed. The callbacks run on its thread. */
struct ary_fetcher_options {
	struct ary_bytes iss;
	const char *url;     /* of a JWK set, or of an openid-configuration */
	const char *ca_path; /* NULL: the system's authorities verify the provider */
	struct ary_jwks_copies *copies;
	/* Puts SET (taken; NULL: there is none any more) to use. False: out of memory. */
	bool (*apply)(void *context, struct ary_jwk_set *set);
	void (*tick)(void *context); /* called about once a second */
	void *context;
};

struct ary_fetcher;

/* Makes a fetcher, which contacts nobody until it is started. *KEYS_OUT gets references to its
 * source, and to the set of its copy if there is one. Returns owned. Fails as ary_download_check
 * does. */
ARY_MUST_CHECK enum ary_status ary_fetcher_create(const struct ary_fetcher_options *options,
						  struct ary_fetcher **out,
						  struct ary_issuer_keys *keys_out,
						  struct ary_error *err);

/* Starts the thread. Fails with BUSY if no thread can be started. */
ARY_MUST_CHECK enum ary_status ary_fetcher_start(struct ary_fetcher *fetcher,
						 struct ary_error *err);

/* Takes FETCHER (NULL is fine). Wakes its waiters, cancels its fetch, and waits for its thread. */
void ary_fetcher_destroy(struct ary_fetcher *fetcher);

#endif
