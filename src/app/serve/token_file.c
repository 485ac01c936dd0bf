/* SPDX-License-Identifier: MIT */
#include "app/serve/token_file.h"

#include <stdio.h>
#include <string.h>

#include "api/auth/token_lines.h"
#include "app/options/console.h"
#include "app/options/shell_words.h"
#include "base/diag.h"

static void log_loaded(const struct ary_token_file *file, size_t count)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_INFO, "tokens_read", "file=%s tokens=%zu",
		 ary_diag_quote(file->watcher.paths[0], quoted), count);
}

static void check_grants(void *context)
{
	const struct ary_token_file *file = context;

	ary_server_check_grants(file->server);
}

/* Gives TOKENS (taken) to the API. */
static void set_tokens_locked(struct ary_token_file *file, struct ary_tokens *tokens)
{
	file->applied = tokens;
	ary_api_set_tokens(file->api, tokens);
}

/* Nothing else wakes an idle stream when its token expires. */
static void check_expiries(void *context, const struct ary_error *failure)
{
	struct ary_token_file *file = context;

	(void)failure;
	ary_mutex_lock(&file->lock);
	if (ary_tokens_log_expiries(file->applied))
		check_grants(file);
	ary_mutex_unlock(&file->lock);
}

/* Builds the tokens again after a JWK set has changed. */
static bool apply_keys_locked(void *context)
{
	struct ary_token_file *file = context;
	struct ary_tokens *tokens;
	struct ary_error err;

	if (ary_key_sets_parse(&file->keys, ary_buf_view(&file->text), &tokens, &err) != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "jwks_refused", &err);
		return false;
	}
	set_tokens_locked(file, tokens);
	check_grants(file);
	return true;
}

/* Parses TEXT, and keeps a copy if it is valid. */
static enum ary_status parse_locked(struct ary_token_file *file, struct ary_bytes text,
				    struct ary_tokens **out, struct ary_error *err)
{
	struct ary_buf copy = {0};
	enum ary_status status;

	if (!ary_buf_append(&copy, text))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for the tokens");
	status = ary_key_sets_parse(&file->keys, text, out, err);
	if (status != ARY_OK) {
		ary_buf_release(&copy);
		return status;
	}
	ary_buf_release(&file->text);
	file->text = copy;
	return ARY_OK;
}

static bool lacks_newline(const struct ary_error *err)
{
	return strstr(err->text, ARY_TOKEN_LINES_CUT) != NULL;
}

static void log_refused(const char *path, const struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	if (!lacks_newline(err)) {
		ary_diag_failure(ARY_DIAG_ERROR, "tokens_refused", err);
		return;
	}
	/* A path that a log message escapes or cuts would name another file in a shell. */
	bool is_verbatim = strchr(path, '\'') == NULL &&
			   strlen(ary_diag_quote(path, quoted)) == strlen(path) + 2 &&
			   strchr(quoted, '\\') == NULL;
	const char *where = path[0] == '/' ? "" : " in the server's working directory";

	ary_diag(ARY_DIAG_ERROR, "tokens_refused",
		 "error=%s hint=\"if the line is complete, run%s: echo >> '%s'\"",
		 ary_diag_quote(err->text, quoted),
		 is_verbatim ? where : " with the FILE of --tokens", is_verbatim ? path : "FILE");
}

/* Applies a changed token file. If memory runs out, or a new issuer's JWK set cannot be used yet,
 * the next poll tries again, because the change may also revoke a token. */
static bool reload(void *context, const struct ary_file_contents *contents)
{
	struct ary_token_file *file = context;
	struct ary_tokens *tokens = NULL;
	struct ary_error err = {.status = ARY_OK};
	enum ary_status status;
	bool is_final;

	ary_mutex_lock(&file->lock);
	status = parse_locked(file, ary_buf_view(&contents->bytes[0]), &tokens, &err);
	if (status == ARY_OK) {
		size_t count = ary_tokens_count(tokens);

		set_tokens_locked(file, tokens);
		check_grants(file);
		log_loaded(file, count);
	}
	ary_mutex_unlock(&file->lock);
	ary_key_sets_close_unused(&file->keys);
	if (status != ARY_OK && strcmp(err.text, file->retried.text) != 0)
		log_refused(file->watcher.paths[0], &err);
	is_final = status != ARY_NO_MEMORY && status != ARY_NOT_FOUND;
	if (is_final)
		err = (struct ary_error){.status = ARY_OK};
	file->retried = err;
	return is_final;
}

enum ary_status ary_token_file_open(struct ary_token_file *file, const char *path, const char *dir,
				    struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {path};
	/* Nothing else wakes an idle stream when its JWT expires. */
	const struct ary_key_listener listener = {&file->lock, apply_keys_locked, check_grants,
						  file};
	enum ary_status status;

	*file = (struct ary_token_file){.tokens = NULL};
	status = ary_file_watcher_open(&file->watcher, paths, err);
	if (status != ARY_OK)
		return status;
	file->is_open = true;
	ary_mutex_init(&file->lock);
	ary_key_sets_init(&file->keys, path, dir, &listener);
	status =
		parse_locked(file, ary_buf_view(&file->watcher.known.bytes[0]), &file->tokens, err);
	if (status != ARY_OK)
		ary_token_file_close(file);
	return status;
}

enum ary_exit ary_token_file_complain(const char *path, const struct ary_error *err)
{
	ary_warn("%s", err->text);
	if (lacks_newline(err)) {
		fputs("If the line is complete, run:\n    echo >>", stderr);
		ary_shell_print_word(stderr, ary_bytes_of(path));
		fputc('\n', stderr);
	}
	return ARY_EXIT_USAGE;
}

void ary_token_file_apply(struct ary_token_file *file, struct ary_api *api)
{
	log_loaded(file, ary_tokens_count(file->tokens));
	file->api = api;
	set_tokens_locked(file, file->tokens);
	file->tokens = NULL;
}

enum ary_status ary_token_file_watch(struct ary_token_file *file, struct ary_server *server,
				     struct ary_error *err)
{
	const struct ary_file_listener listener = {"tokens", "tokens_not_read", reload, file,
						   check_expiries};
	enum ary_status status;

	file->server = server;
	ary_mutex_lock(&file->lock);
	status = ary_key_sets_watch(&file->keys, err);
	ary_mutex_unlock(&file->lock);
	return status == ARY_OK ? ary_file_watcher_start(&file->watcher, &listener, err) : status;
}

void ary_token_file_keep_copies(struct ary_token_file *file)
{
	if (file->is_open)
		ary_key_sets_keep_copies(&file->keys);
}

void ary_token_file_close(struct ary_token_file *file)
{
	if (!file->is_open)
		return;
	ary_file_watcher_close(&file->watcher);
	ary_key_sets_release(&file->keys);
	ary_mutex_release(&file->lock);
	ary_buf_release(&file->text);
	ary_tokens_destroy(file->tokens);
	file->tokens = NULL;
	file->is_open = false;
}
