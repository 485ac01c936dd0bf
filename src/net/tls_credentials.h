/* SPDX-License-Identifier: MIT */
/* Who an HTTPS server is: its certificate and key, and whom it lets in.
 *
 * An identity never changes. A server that gets a new certificate gets a new identity, and
 * connections that have begun keep the old one.
 * Threads: any. */
#ifndef ARY_NET_TLS_CREDENTIALS_H
#define ARY_NET_TLS_CREDENTIALS_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"

/* A file in PEM format. */
struct ary_tls_file {
	const char *name; /* for errors */
	struct ary_bytes text;
};

struct ary_tls_files {
	struct ary_tls_file certificate; /* the server's own, and those between it and the root */
	struct ary_tls_file key;
	struct ary_tls_file client_ca; /* `name` NULL: clients need no certificate. Otherwise they
					  * need one that one of these has signed. */
};

struct ary_tls_credentials;

/* Borrows FILES until it returns. Returns owned. INVALID: the text names the file and the reason.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_tls_credentials_create(const struct ary_tls_files *files,
							  struct ary_tls_credentials **out,
							  struct ary_error *err);

/* Another owner for CREDENTIALS, which is returned. */
struct ary_tls_credentials *ary_tls_credentials_ref(struct ary_tls_credentials *credentials);

/* Takes CREDENTIALS (NULL is fine). */
void ary_tls_credentials_unref(struct ary_tls_credentials *credentials);

/* When the certificate expires, in milliseconds since 1970. */
uint64_t ary_tls_credentials_expires_ms(const struct ary_tls_credentials *credentials);

#endif
