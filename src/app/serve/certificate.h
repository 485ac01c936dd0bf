/* SPDX-License-Identifier: MIT */
/* The files of `serve --tls-cert`, `--tls-key` and `--tls-client-ca`, which are read again whenever
 * one of them changes (app/serve/file_watcher.h).
 *
 * Files that are wrong, gone or do not fit together are reported, and the server goes on with what
 * it has. Threads: those who call the functions below are one. */
#ifndef ARY_APP_SERVE_CERTIFICATE_H
#define ARY_APP_SERVE_CERTIFICATE_H

#include "app/options/config.h"
#include "app/serve/file_watcher.h"
#include "http/server.h"

/* All fields are private, except `identity`. */
struct ary_certificate {
	struct ary_file_watcher watcher;
	struct ary_tls_credentials *identity; /* owned; of the first reading */
	struct ary_server *server;
};

/* Reads the files that CONFIG names. CERTIFICATE stays zeroed if it names none. Close it after OK
 * only. INVALID: the text names the file or the option, and the reason. Other errors as
 * ary_input_read. */
ARY_MUST_CHECK enum ary_status ary_certificate_open(struct ary_certificate *certificate,
						    const struct ary_config *config,
						    struct ary_error *err);

/* Begins to look for changes, and to tell SERVER (borrowed until close) of them. Does nothing if
 * there is no certificate. BUSY: there is no thread. */
ARY_MUST_CHECK enum ary_status ary_certificate_watch(struct ary_certificate *certificate,
						     struct ary_server *server,
						     struct ary_error *err);

/* Ends the thread, and frees what CERTIFICATE holds. It can be called again. */
void ary_certificate_close(struct ary_certificate *certificate);

#endif
