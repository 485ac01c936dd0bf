/* SPDX-License-Identifier: MIT */
#include "app/serve/token_file.h"

#include "api/auth/tokens.h"
#include "base/diag.h"

static void log_loaded(const struct ary_token_file *file, const struct ary_tokens *tokens)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_INFO, "tokens_read", "file=%s tokens=%zu",
		 ary_diag_quote(file->watcher.paths[0], quoted), ary_tokens_count(tokens));
}

/* Applies a changed token file. If memory runs out, the next check of the file tries again, because
 * the change may revoke a token. */
static bool reload(void *context, const struct ary_file_contents *contents)
{
	struct ary_token_file *file = context;
	struct ary_tokens *tokens;
	struct ary_error err;
	enum ary_status status = ary_tokens_parse(ary_buf_view(&contents->bytes[0]), &tokens, &err);

	if (status != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "tokens_refused", &err);
		return status != ARY_NO_MEMORY;
	}
	log_loaded(file, tokens);
	ary_api_set_tokens(file->api, tokens);
	ary_server_check_grants(file->server);
	return true;
}

enum ary_status ary_token_file_open(struct ary_token_file *file, const char *path,
				    struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {path};
	enum ary_status status;

	*file = (struct ary_token_file){.tokens = NULL};
	status = ary_file_watcher_open(&file->watcher, paths, err);
	if (status != ARY_OK)
		return status;
	status = ary_tokens_parse(ary_buf_view(&file->watcher.known.bytes[0]), &file->tokens, err);
	if (status != ARY_OK)
		ary_token_file_close(file);
	return status;
}

void ary_token_file_apply(struct ary_token_file *file, struct ary_api *api)
{
	log_loaded(file, file->tokens);
	file->api = api;
	ary_api_set_tokens(api, file->tokens);
	file->tokens = NULL;
}

enum ary_status ary_token_file_watch(struct ary_token_file *file, struct ary_server *server,
				     struct ary_error *err)
{
	const struct ary_file_listener listener = {"tokens", "tokens_not_read", reload, file};

	file->server = server;
	return ary_file_watcher_start(&file->watcher, &listener, err);
}

void ary_token_file_close(struct ary_token_file *file)
{
	ary_file_watcher_close(&file->watcher);
	ary_tokens_destroy(file->tokens);
	file->tokens = NULL;
}
