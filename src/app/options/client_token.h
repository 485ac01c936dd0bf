/* SPDX-License-Identifier: MIT */
/* The token that a command sends to a server: from --token-file, or else from ARYAVARTH_TOKEN. The
 * token has no flag of its own, because a process list shows flags to all users.
 *
 * Threads: any. Limits: a token's file has at most ARY_CLIENT_TOKEN_BYTES_MAX bytes. */
#ifndef ARY_APP_OPTIONS_CLIENT_TOKEN_H
#define ARY_APP_OPTIONS_CLIENT_TOKEN_H

#include "base/status.h"

enum { ARY_CLIENT_TOKEN_BYTES_MAX = 16384 };

/* Reads the token from the file PATH, or from the variable if PATH is empty. PATH may be a pipe.
 * The file may be UTF-16. Drops a byte order mark, and white space around the token. *OUT is
 * owned; NULL: there is neither a file nor the variable. Fails with INVALID; the text of ERR never
 * has the token. */
ARY_MUST_CHECK enum ary_status ary_client_token_load(const char *path, char **out,
						     struct ary_error *err);

/* Returns the name of a variable that gives a token; NULL: there is none. */
const char *ary_client_token_variable(void);

/* Reads the file PATH again, and replaces *TOKEN (owned, may be NULL) by its token. Keeps *TOKEN if
 * PATH is empty or a pipe, cannot be read, or has no token. */
void ary_client_token_reload(const char *path, char **token);

#endif
