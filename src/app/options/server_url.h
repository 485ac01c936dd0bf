/* SPDX-License-Identifier: MIT */
/* The address of a server, as people type it: http://HOST[:PORT][/PATH] or the same with https.
 * USER:PASSWORD@ before the host gives credentials for HTTP Basic authentication: a token as the
 * password, or a login for a proxy. HOST:PORT is short for http://HOST:PORT, and PORT for
 * http://127.0.0.1:PORT.
 *
 * Threads: any. */
#ifndef ARY_APP_OPTIONS_SERVER_URL_H
#define ARY_APP_OPTIONS_SERVER_URL_H

#include "base/bytes.h"
#include "base/status.h"

/* A parsed server URL. All strings are owned. */
struct ary_server_url {
	char *base;	/* the URL without credentials and without a trailing slash */
	char *user;	/* decoded; NULL: none */
	char *password; /* decoded; NULL: none */
	/* `password` is the default token, which gives way to the password of another URL */
	bool has_default_token;
};

/* Parses TEXT. Release OUT only after OK. Fails with NO_MEMORY, or with INVALID if TEXT is not a
 * server address. ERR says why, but does not quote TEXT, which may contain a password. */
ARY_MUST_CHECK enum ary_status ary_server_url_parse(const char *text, struct ary_server_url *out,
						    struct ary_error *err);

void ary_server_url_release(struct ary_server_url *url);

/* Copies the user and password of FROM to TO, unless TO has credentials of its own. */
void ary_server_url_copy_credentials(const struct ary_server_url *from, struct ary_server_url *to);

/* Makes a copy of TOKEN (may be NULL) the password of URL, unless URL has a password. */
void ary_server_url_default_token(struct ary_server_url *url, const char *token);

/* Sets OUT to the request path of KEY, relative to the base URL, percent-encoded and
 * NUL-terminated. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_server_url_key_path(struct ary_bytes key, struct ary_buf *out,
						       struct ary_error *err);

#endif
