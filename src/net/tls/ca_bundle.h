/* SPDX-License-Identifier: MIT */
/* Checks a CA bundle, a file of certificates in PEM, before it replaces the trusted CAs.
 *
 * libcurl uses the bundle, with a TLS library of its own choice. So the check allows what OpenSSL
 * allows: comments, and blocks of other kinds, such as TRUSTED CERTIFICATE or X509 CRL.
 * Threads: any. Limits: a file that was cut off between two blocks looks whole. */
#ifndef ARY_NET_TLS_CA_BUNDLE_H
#define ARY_NET_TLS_CA_BUNDLE_H

#include "net/tls/credentials.h"

/* Sets *COUNT_OUT to the number of certificates in FILE. Fails with NO_MEMORY, or with INVALID if
 * FILE has no certificate, or a block that is damaged or cut off. ERR names the file. */
ARY_MUST_CHECK enum ary_status ary_ca_bundle_check(const struct ary_tls_file *file,
						   size_t *count_out, struct ary_error *err);

/* Replaces the contents of PEM, which is empty or from an earlier call, by the file PATH. A failure
 * leaves PEM unchanged. Fails like ary_ca_bundle_check and ary_input_read_all, and with INVALID if
 * PATH cannot be read twice, like a pipe. */
ARY_MUST_CHECK enum ary_status ary_ca_bundle_read(const char *path, struct ary_buf *pem,
						  struct ary_error *err);

#endif
