/* SPDX-License-Identifier: MIT */
#include "app/serve/token_file.h"

#include "api/auth/tokens.h"
#include "base/diag.h"

static void tell(const struct ary_token_file *file, const struct ary_tokens *tokens)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag(ARY_DIAG_INFO, "tokens_read", "file=%s tokens=%zu",
		 ary_diag_quote(file->files.paths[0], quoted), ary_tokens_count(tokens));
}

/* If memory runs out, the next look tries again: the file may withdraw a token. */
static bool take(void *context, const struct ary_file_texts *texts)
{
	struct ary_token_file *file = context;
	struct ary_tokens *tokens;
	struct ary_error err;
	enum ary_status status = ary_tokens_parse(ary_buf_view(&texts->bytes[0]), &tokens, &err);

	if (status != ARY_OK) {
		ary_diag_failure(ARY_DIAG_ERROR, "tokens_refused", &err);
		return status != ARY_NO_MEMORY;
	}
	tell(file, tokens);
	ary_api_set_tokens(file->api, tokens);
	ary_server_review(file->server);
	return true;
}

enum ary_status ary_token_file_open(struct ary_token_file *file, const char *path,
				    struct ary_error *err)
{
	const char *const paths[ARY_WATCHED_FILES_MAX] = {path};
	enum ary_status status;

	*file = (struct ary_token_file){.tokens = NULL};
	status = ary_watched_files_open(&file->files, paths, err);
	if (status != ARY_OK)
		return status;
	status = ary_tokens_parse(ary_buf_view(&file->files.known.bytes[0]), &file->tokens, err);
	if (status != ARY_OK)
		ary_token_file_close(file);
	return status;
}

void ary_token_file_apply(struct ary_token_file *file, struct ary_api *api)
{
	tell(file, file->tokens);
	file->api = api;
	ary_api_set_tokens(api, file->tokens);
	file->tokens = NULL;
}

enum ary_status ary_token_file_watch(struct ary_token_file *file, struct ary_server *server,
				     struct ary_error *err)
{
	const struct ary_files_user user = {"tokens", "tokens_not_read", take, file};

	file->server = server;
	return ary_watched_files_watch(&file->files, &user, err);
}

void ary_token_file_close(struct ary_token_file *file)
{
	ary_watched_files_close(&file->files);
	ary_tokens_destroy(file->tokens);
	file->tokens = NULL;
}
