/* SPDX-License-Identifier: MIT */
/* The file of `serve --tokens`, which is read again whenever it changes (app/serve/file_watcher.h).
 *
 * A file that is wrong or gone is reported, and the server goes on with what it knows.
 * Threads: those who call the functions below are one. */
#ifndef ARY_APP_SERVE_TOKEN_FILE_H
#define ARY_APP_SERVE_TOKEN_FILE_H

#include "api/api.h"
#include "app/serve/file_watcher.h"
#include "http/server.h"

struct ary_tokens;

/* All fields are private. */
struct ary_token_file {
	struct ary_file_watcher watcher;
	struct ary_tokens *tokens; /* owned; NULL: the API has them */
	struct ary_api *api;
	struct ary_server *server;
};

/* Reads the file at PATH (borrowed until close). Close FILE after OK only. INVALID: a line is
 * wrong. Other errors as ary_input_read. */
ARY_MUST_CHECK enum ary_status ary_token_file_open(struct ary_token_file *file, const char *path,
						   struct ary_error *err);

/* Makes API (borrowed until close) obey the file. */
void ary_token_file_apply(struct ary_token_file *file, struct ary_api *api);

/* Begins to look for changes, and to tell the API and SERVER (borrowed until close) of them. A file
 * that can be read only once, such as a pipe, is not looked at again. BUSY: there is no thread. */
ARY_MUST_CHECK enum ary_status ary_token_file_watch(struct ary_token_file *file,
						    struct ary_server *server,
						    struct ary_error *err);

/* Ends the thread, and frees what FILE holds. It can be called again. */
void ary_token_file_close(struct ary_token_file *file);

#endif
