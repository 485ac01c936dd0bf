/* SPDX-License-Identifier: MIT */
/* Downloads a document of an identity provider, within limits of size and time.
 *
 * Invariants: a URL is HTTPS, or plain HTTP on loopback. Once a fetch has used HTTPS, neither a
 * redirect nor a later download of that fetch uses plain HTTP.
 * Threads: any, each with its own struct ary_download. */
#ifndef ARY_APP_JWKS_DOWNLOAD_H
#define ARY_APP_JWKS_DOWNLOAD_H

#include "base/bytes.h"
#include "base/status.h"

enum {
	ARY_DOWNLOAD_BYTES_MAX = 1024 * 1024, /* of one response, with its headers */
	ARY_DOWNLOAD_MS_MAX = 10 * 1000,      /* of all downloads of one fetch */
	ARY_DOWNLOAD_REDIRECTS_MAX = 3,
};

/* One fetch: a set, or a configuration and its set. The caller fills the first fields, zeroes the
 * others, and releases `body`. */
struct ary_download {
	const char *ca_path;  /* NULL: the system's authorities verify the provider */
	uint64_t deadline_ms; /* by the monotonic clock */
	/* Called at least once a second while a download runs. False cancels it. */
	bool (*goes_on)(void *context);
	void *context;

	struct ary_buf body;
	uint64_t fresh_ms; /* see app/jwks/freshness.h */
	bool has_used_tls; /* the caller may set this, to forbid plain HTTP */
	/* private */
	size_t received_bytes;
};

/* Checks that URL may be downloaded, and that CA_PATH (NULL is fine) can be read. Contacts nobody.
 * Fails with INVALID for the URL, with NOT_FOUND for the file, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_download_check(const char *url, const char *ca_path,
						  struct ary_error *err);

/* GETs URL, follows redirects, and replaces `body` and `fresh_ms` of DOWNLOAD. Any status but 200
 * is a failure, and so is an empty body. libcurl must be initialized. */
ARY_MUST_CHECK enum ary_status ary_download_get(struct ary_download *download, const char *url,
						struct ary_error *err);

#endif
