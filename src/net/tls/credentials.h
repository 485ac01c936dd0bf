/* SPDX-License-Identifier: MIT */
/* The credentials of an HTTPS server: its certificate and key, and the CA for client certificates.
 *
 * Credentials are immutable and reference-counted. A new certificate means new credentials, and
 * open connections keep the old ones.
 * Threads: any. */
#ifndef ARY_NET_TLS_CREDENTIALS_H
#define ARY_NET_TLS_CREDENTIALS_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

/* A file in PEM format. */
struct ary_tls_file {
	const char *name; /* the file's name, for error messages */
	struct ary_bytes text;
};

struct ary_tls_files {
	struct ary_tls_file certificate; /* the server's certificate and the intermediates */
	struct ary_tls_file key;
	/* CAs that must have signed a client's certificate (mutual TLS). If `name` is NULL, clients
	 * need no certificate. */
	struct ary_tls_file client_ca;
};

struct ary_tls_credentials;

/* Loads TLS credentials from FILES, which is borrowed only during the call. The caller owns *OUT.
 * Fails with NO_MEMORY, or with INVALID and an error text that names the file and the reason. */
ARY_MUST_CHECK enum ary_status ary_tls_credentials_create(const struct ary_tls_files *files,
							  struct ary_tls_credentials **out,
							  struct ary_error *err);

/* Takes another reference to CREDENTIALS, and returns CREDENTIALS. */
struct ary_tls_credentials *ary_tls_credentials_ref(struct ary_tls_credentials *credentials);

/* Drops a reference to CREDENTIALS (NULL is fine). */
void ary_tls_credentials_unref(struct ary_tls_credentials *credentials);

/* When the certificate expires, in milliseconds since 1970. */
uint64_t ary_tls_credentials_expires_ms(const struct ary_tls_credentials *credentials);

#endif
