/* SPDX-License-Identifier: MIT */
/* Hot reload of the file of `serve --tokens` (app/serve/file_watcher.h), and of the JWK sets that
 * it names (app/serve/key_sets.h).
 *
 * If the file is invalid or missing, the server logs that and keeps its current tokens.
 * Threads: call all functions from one thread. */
#ifndef ARY_APP_SERVE_TOKEN_FILE_H
#define ARY_APP_SERVE_TOKEN_FILE_H

#include "api/api.h"
#include "app/command.h"
#include "app/serve/file_watcher.h"
#include "app/serve/key_sets.h"
#include "http/server.h"

/* The file of --tokens, which is reloaded when it changes. All fields are private. */
struct ary_token_file {
	struct ary_file_watcher watcher;
	struct ary_tokens *tokens;	  /* owned; NULL once the API has taken them */
	const struct ary_tokens *applied; /* borrowed from the API; guarded by `lock` */
	struct ary_api *api;
	struct ary_server *server;
	bool is_open;
	struct ary_error retried; /* why the last reload is tried again; it is logged only once */
	struct ary_mutex lock;	  /* lets one thread reload at a time; guards `keys` and `text` */
	struct ary_key_sets keys;
	struct ary_buf text; /* of the last valid token file */
};

/* Reads the file at PATH. DIR is the data directory. Both are borrowed until close. Close FILE only
 * after OK. Fails with INVALID if a line is malformed, and with NOT_FOUND if a file that it names
 * cannot be used. Other errors are those of ary_input_read. */
ARY_MUST_CHECK enum ary_status ary_token_file_open(struct ary_token_file *file, const char *path,
						   const char *dir, struct ary_error *err);

/* Gives the tokens of FILE to API (borrowed until close), which enforces them from now on. */
void ary_token_file_apply(struct ary_token_file *file, struct ary_api *api);

/* Starts watching the file, and passes each change to the API and SERVER (borrowed until close). A
 * file that can be read only once, such as a pipe, is not read again. Also logs the tokens that
 * expire, and ends their streams. Fails with BUSY if no thread can be started. */
ARY_MUST_CHECK enum ary_status ary_token_file_watch(struct ary_token_file *file,
						    struct ary_server *server,
						    struct ary_error *err);

/* Keeps copies of fetched JWK sets in the data directory from now on. The store must stay open
 * until FILE is closed. Does nothing if FILE is not open. */
void ary_token_file_keep_copies(struct ary_token_file *file);

/* Stops the watcher thread, and frees what FILE holds. Idempotent. */
void ary_token_file_close(struct ary_token_file *file);

/* Prints ERR, the reason why a command cannot start. If the token file at PATH lacks its final
 * newline, adds the command that mends it. Returns ARY_EXIT_USAGE. */
enum ary_exit ary_token_file_complain(const char *path, const struct ary_error *err);

#endif
