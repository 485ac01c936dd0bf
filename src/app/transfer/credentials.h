/* SPDX-License-Identifier: MIT */
/* The credentials of a command's requests: the token, the trusted CAs and the client certificate.
 *
 * A command such as `watch` or `lock` may run for months, while its files are renewed. So each
 * request reads `--token-file` and `--tls-ca` again. If a file is missing or invalid, its last
 * valid contents count. libcurl reads the client certificate for each new connection.
 * Threads: one for each struct. */
#ifndef ARY_APP_TRANSFER_CREDENTIALS_H
#define ARY_APP_TRANSFER_CREDENTIALS_H

#include <curl/curl.h>

#include "app/transfer/endpoint.h"

/* The last valid contents of the files. The caller allocates this, zeroed. */
struct ary_credentials {
	char *token;	   /* NULL: the token that the command has started with */
	struct ary_buf ca; /* empty: none yet */
};

/* Gives CURL the credentials for the current address of SERVER. False: out of memory. */
ARY_MUST_CHECK bool ary_credentials_apply(struct ary_credentials *credentials,
					  const struct ary_endpoint *server, CURL *curl);

/* Leaves CREDENTIALS zeroed. */
void ary_credentials_release(struct ary_credentials *credentials);

#endif
