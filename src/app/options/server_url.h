/* SPDX-License-Identifier: MIT */
/* The address of a server, as people type it: http://HOST[:PORT][/PATH] or https://..., with
 * USER:PASSWORD@ before the host if a proxy in front of the server requires them. HOST:PORT is
 * short for http://HOST:PORT, and PORT for http://127.0.0.1:PORT.
 *
 * Threads: any. */
#ifndef ARY_APP_OPTIONS_SERVER_URL_H
#define ARY_APP_OPTIONS_SERVER_URL_H

#include "base/bytes.h"
#include "base/status.h"

/* All owned. */
struct ary_server_url {
	char *base;	/* scheme to path, no slash at its end; without credentials */
	char *user;	/* decoded; NULL: none */
	char *password; /* decoded; NULL: none */
};

/* Parses TEXT. Release OUT after OK only. INVALID: TEXT is not such an address. The error says why,
 * but does not contain TEXT, which may have a password. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_server_url_parse(const char *text, struct ary_server_url *out,
						    struct ary_error *err);

void ary_server_url_release(struct ary_server_url *url);

/* Copies the credentials of FROM to TO, if that has none. */
void ary_server_url_copy_credentials(const struct ary_server_url *from, struct ary_server_url *to);

/* Sets OUT to the path of KEY relative to the base, encoded and with a terminator. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_server_url_key_path(struct ary_bytes key, struct ary_buf *out,
						       struct ary_error *err);

#endif
