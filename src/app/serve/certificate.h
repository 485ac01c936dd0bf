/* SPDX-License-Identifier: MIT */
/* Hot reload of the files of `serve --tls-cert`, `--tls-key`, `--tls-client-ca` and `--tls-ca`
 * (app/serve/file_watcher.h).
 *
 * If the files are invalid, missing or do not match, the server logs that and keeps its current
 * certificate or CAs. Only the proxy needs `--tls-ca`, so a server also starts if that file is bad.
 * Threads: call all functions from one thread. */
#ifndef ARY_APP_SERVE_CERTIFICATE_H
#define ARY_APP_SERVE_CERTIFICATE_H

#include "app/options/config.h"
#include "app/serve/file_watcher.h"
#include "http/server.h"

/* The server's TLS certificate, and the CAs with which it verifies other shards. All fields are
 * private, except `identity`. */
struct ary_certificate {
	struct ary_file_watcher watcher;
	struct ary_tls_credentials *identity; /* owned; loaded from the files at the start */
	const char *ca_path;		      /* of `--tls-ca`; empty: the system's CAs */
	struct ary_file_watcher ca_watcher;
	struct ary_server *server;
};

/* Loads the server's certificate, if CONFIG (borrowed until close) names one. CERTIFICATE must be
 * zeroed. Close it only after OK. Fails with INVALID for a bad file or option; ERR says which one,
 * and why. Other errors are those of ary_input_read. */
ARY_MUST_CHECK enum ary_status ary_certificate_open(struct ary_certificate *certificate,
						    const struct ary_config *config,
						    struct ary_error *err);

/* Gives SERVER (borrowed until close) the CAs of `--tls-ca`. Starts watching all files, and passes
 * each change to SERVER. Fails with NO_MEMORY, or with BUSY if no thread can be started. */
ARY_MUST_CHECK enum ary_status ary_certificate_watch(struct ary_certificate *certificate,
						     struct ary_server *server,
						     struct ary_error *err);

/* Stops the watcher threads, and frees what CERTIFICATE holds. Idempotent. */
void ary_certificate_close(struct ary_certificate *certificate);

#endif
