/* SPDX-License-Identifier: MIT */
/* The command token: makes a token, and its lines for the file of `serve --tokens`. */
#include <stdio.h>
#include <string.h>

#include "api/auth/issuers.h"
#include "api/auth/token_lines.h"
#include "api/auth/tokens.h"
#include "api/message/date.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/serve/token_file.h"
#include "base/base64.h"
#include "env/appender.h"
#include "env/env.h"

enum { TOKEN_BYTES = 32, FIRST_PREFIX = 2, ADD_TRIES = 5 };

/* Lets secret scanners recognize a token. */
#define TOKEN_PREFIX "ary_"

struct token {
	struct ary_bytes name;
	enum ary_permission permission;
	uint64_t expires_ms;   /* 0: never */
	struct ary_buf secret; /* empty for `anyone` */
	struct ary_buf lines;
};

static bool is_anyone(const struct token *token)
{
	return ary_bytes_equal(token->name, ary_bytes_of(ARY_TOKENS_ANYONE));
}

/* ---- The arguments ---- */

/* Returns why PREFIX may not be meant as a prefix, or NULL. A space that lacks its quotes must not
 * turn `my files/` into a grant on `my`. */
static const char *find_doubt(const char *prefix, bool is_alone)
{
	size_t size = strlen(prefix);

	if (size == 0)
		return "a PREFIX is empty; for all keys, give none";
	if (ary_token_line_is_limit(ary_bytes_of(prefix)))
		return "a limit such as keys=1 is no PREFIX; append it to the token's line in the "
		       "file";
	if (ary_bytes_start_with(ary_bytes_of(prefix), ary_bytes_of(ARY_TOKEN_LINES_EXPIRES)))
		return "expires= is no PREFIX; use --expires";
	if (is_alone || prefix[size - 1] == '/' || prefix[size - 1] == ':')
		return NULL;
	return "of several prefixes, each must end with / or a colon. One with spaces needs "
	       "quotes: 'two words/'. For any other prefix, copy the token's line in the file";
}

/* Reads TEXT, the value of --expires, into TOKEN. Returns a message if it is wrong. */
static const char *read_expiry(struct ary_bytes text, struct token *token)
{
	uint64_t now_ms = ary_wall_ms(ary_env_posix());
	uint64_t seconds;

	if (is_anyone(token))
		return "anyone has no token that could expire";
	const bool is_duration = ary_parse_duration(text, 1000, &seconds);
	/* Elsewhere a bare number means seconds. Here, people mean days. */
	if (is_duration && text.data[text.size - 1] >= '0' && text.data[text.size - 1] <= '9')
		return "--expires needs a unit, such as 90d or 12h";
	if (is_duration)
		token->expires_ms = now_ms + ary_min_u64(seconds, ARY_DATE_MS_MAX) * 1000;
	else if (!ary_date_parse_rfc3339(text, &token->expires_ms))
		return "--expires takes a time such as 90d, a date in UTC, or a time with Z or its "
		       "offset, such as 2027-04-05T14:30+02:00";
	return token->expires_ms > now_ms && token->expires_ms <= ARY_DATE_MS_MAX
		       ? NULL
		       : "--expires must be in the future, and before the year 10000";
}

/* Reads the arguments into TOKEN. Returns a message if they are wrong. */
static const char *read_arguments(const struct ary_config *config, struct token *token)
{
	bool is_alone = config->argument_count == FIRST_PREFIX + 1;
	bool expires = config->is_set[ARY_OPTION_token_expires];
	/* Scripts rely on this form, in which any word is a prefix. */
	bool takes_any = is_alone && !expires && !config->is_set[ARY_OPTION_add_to];

	token->name = ary_bytes_of(config->arguments[0]);
	if (!ary_tokens_is_name(token->name))
		return "a NAME may have letters, digits and !#$%&'*+-.^_`|~, and must not begin "
		       "with #";
	if (!ary_permission_find(ary_bytes_of(config->arguments[1]), &token->permission))
		return "PERMISSION must be stats, get, read, write or admin";
	for (size_t i = FIRST_PREFIX; i < config->argument_count; i++) {
		const char *doubt = takes_any ? NULL : find_doubt(config->arguments[i], is_alone);

		if (token->permission == ARY_PERMISSION_STATS && config->arguments[i][0] != '\0')
			return "statistics cover all keys, so the permission stats takes no PREFIX";
		if (doubt != NULL)
			return doubt;
	}
	return expires ? read_expiry(ary_bytes_of(config->token_expires), token) : NULL;
}

/* ---- Making the token ---- */

static enum ary_status make_secret(struct token *token, struct ary_error *err)
{
	uint8_t entropy[TOKEN_BYTES];
	enum ary_status status = ary_random(ary_env_posix(), entropy, sizeof(entropy), err);

	if (status == ARY_OK &&
	    !(ary_buf_append(&token->secret, ary_bytes_of(TOKEN_PREFIX)) &&
	      ary_base64url_encode((struct ary_bytes){entropy, sizeof(entropy)}, &token->secret)))
		status = ary_fail(err, ARY_NO_MEMORY, "out of memory");
	return status;
}

static enum ary_status make_lines(const struct ary_config *config, struct token *token,
				  struct ary_error *err)
{
	uint8_t digest[ARY_SHA256_BYTES];
	struct ary_new_line line = {.name = token->name,
				    .permission = token->permission,
				    .digest = is_anyone(token) ? NULL : digest,
				    .expires_ms = token->expires_ms};
	size_t i = FIRST_PREFIX;

	ary_sha256(ary_buf_view(&token->secret), digest);
	do {
		line.prefix = ary_bytes_of(i < config->argument_count ? config->arguments[i] : "");
		if (!ary_tokens_append_line(&token->lines, &line))
			return ary_fail(err, ARY_NO_MEMORY, "out of memory");
	} while (++i < config->argument_count);
	return ARY_OK;
}

/* Prints the lines to standard output, and then the token to standard error. The token is printed
 * only if the lines were written, because it is useless without them. */
static enum ary_exit print(const struct token *token)
{
	ary_console_write(ary_buf_view(&token->lines));
	/* If the output failed, ary_console_finish prints the reason. */
	if (ary_console_flush() && !is_anyone(token))
		fprintf(stderr, "%.*s\n", (int)token->secret.size,
			(const char *)token->secret.data);
	return ARY_EXIT_OK;
}

/* ---- --add ---- */

/* Fails with INVALID if a server would refuse TEXT, a token file, or if TEXT has TOKEN's name. A
 * token is revoked by its name, so two tokens must not share one. */
static enum ary_status check_file(struct ary_bytes text, const struct token *token,
				  struct ary_error *err)
{
	struct ary_token_lines lines = {.count = 0};
	enum ary_status status = ary_token_lines_parse(text, &lines, err);

	if (status == ARY_OK)
		status = ary_issuers_check(&lines, err);
	for (size_t i = 0; status == ARY_OK && !is_anyone(token) && i < lines.count; i++) {
		if (ary_bytes_equal(lines.items[i].name, token->name))
			status = ary_token_line_fail(
				&lines.items[i],
				"this NAME is taken. Choose another, or delete its lines to revoke "
				"it. To give it another prefix, copy its line",
				err);
	}
	ary_token_lines_release(&lines);
	return status;
}

static enum ary_status try_to_add(const char *path, const struct token *token,
				  struct ary_error *err)
{
	struct ary_appender *file;
	enum ary_status status = ary_appender_open(path, ARY_WATCHED_FILE_BYTES_MAX, &file, err);

	if (status != ARY_OK)
		return status;
	status = check_file(ary_appender_text(file), token, err);
	status = status == ARY_OK ? ary_appender_commit(file, ary_buf_view(&token->lines), err)
				  : ary_error_wrap(err, status, "%s", path);
	ary_appender_close(file);
	return status;
}

/* Adds the lines to the file at PATH, and then prints the token to standard output. */
static enum ary_exit add(const char *path, const struct token *token)
{
	enum ary_status status = ARY_EXISTS;
	struct ary_error err;

	for (unsigned i = 0; i < ADD_TRIES && status == ARY_EXISTS; i++)
		status = try_to_add(path, token, &err);
	if (status == ARY_INVALID)
		return ary_token_file_complain(path, &err);
	if (status != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	if (is_anyone(token))
		return ARY_EXIT_OK;
	ary_console_write(ary_buf_view(&token->secret));
	ary_console_write(ary_bytes_of("\n"));
	if (ary_console_flush())
		return ARY_EXIT_OK;
	return ary_complain(ARY_EXIT_STORE, "the token is lost; delete the lines of %.*s from %s",
			    (int)token->name.size, (const char *)token->name.data, path);
}

enum ary_exit ary_cmd_token(const struct ary_config *config)
{
	struct token token = {.secret = {0}};
	const char *fault = read_arguments(config, &token);
	struct ary_error err;
	enum ary_exit code;

	if (fault != NULL)
		return ary_complain(ARY_EXIT_USAGE, "%s", fault);
	if ((!is_anyone(&token) && make_secret(&token, &err) != ARY_OK) ||
	    make_lines(config, &token, &err) != ARY_OK)
		code = ary_complain(ARY_EXIT_STORE, "%s", err.text);
	else if (config->is_set[ARY_OPTION_add_to])
		code = add(config->add_to, &token);
	else
		code = print(&token);
	ary_buf_release(&token.secret);
	ary_buf_release(&token.lines);
	return code;
}
