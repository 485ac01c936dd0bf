/* SPDX-License-Identifier: MIT */
/* Certificates that are valid for an hour, for tests of TLS.
 *
 * Threads: any. A failure ends the test program. */
#ifndef TESTS_LIB_HTTP_CERTIFICATES_H
#define TESTS_LIB_HTTP_CERTIFICATES_H

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

/* What a certificate is for. */
enum certificate_use {
	CERTIFICATE_OF_CA,
	CERTIFICATE_OF_SERVER,
	CERTIFICATE_OF_CLIENT,
};

struct certificate {
	gnutls_x509_crt_t crt;
	gnutls_x509_privkey_t key;
	gnutls_datum_t crt_text; /* in PEM */
	gnutls_datum_t key_text;
};

/* Makes a certificate for NAME that is signed by ISSUER, or self-signed if ISSUER is NULL. Release
 * OUT. */
void certificate_make(const char *name, enum certificate_use use, const struct certificate *issuer,
		      struct certificate *out);
void certificate_release(struct certificate *certificate);

#endif
