/* SPDX-License-Identifier: MIT */
/* Hot reload of the files of `serve --tls-cert`, `--tls-key` and `--tls-client-ca`
 * (app/serve/file_watcher.h).
 *
 * If the files are invalid, missing or do not match, the server logs that and keeps its current
 * certificate.
 * Threads: call all functions from one thread. */
#ifndef ARY_APP_SERVE_CERTIFICATE_H
#define ARY_APP_SERVE_CERTIFICATE_H

#include "app/options/config.h"
#include "app/serve/file_watcher.h"
#include "http/server.h"

/* The server's TLS certificate, which is reloaded when its files change. All fields are private,
 * except `identity`. */
struct ary_certificate {
	struct ary_file_watcher watcher;
	struct ary_tls_credentials *identity; /* owned; loaded from the files at the start */
	struct ary_server *server;
};

/* Loads the TLS files that CONFIG names. CERTIFICATE stays zeroed if CONFIG names none. Close
 * CERTIFICATE only after OK. Fails with INVALID for a bad file or option; ERR says which one, and
 * why. Other errors are those of ary_input_read. */
ARY_MUST_CHECK enum ary_status ary_certificate_open(struct ary_certificate *certificate,
						    const struct ary_config *config,
						    struct ary_error *err);

/* Starts watching the files, and passes each new certificate to SERVER (borrowed until close). Does
 * nothing without a certificate. Fails with BUSY if no thread can be started. */
ARY_MUST_CHECK enum ary_status ary_certificate_watch(struct ary_certificate *certificate,
						     struct ary_server *server,
						     struct ary_error *err);

/* Stops the watcher thread, and frees what CERTIFICATE holds. Idempotent. */
void ary_certificate_close(struct ary_certificate *certificate);

#endif
