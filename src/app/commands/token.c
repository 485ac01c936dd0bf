/* SPDX-License-Identifier: MIT */
/* The command token: makes a token, and the line for the file of `serve --tokens`. */
#include <stdio.h>

#include "api/auth/tokens.h"
#include "app/command.h"
#include "app/options/console.h"
#include "base/base64.h"
#include "env/env.h"

enum { TOKEN_BYTES = 32 };

/* Lets secret scanners recognize a token. */
#define TOKEN_PREFIX "ary_"

/* Fills OUT, which is empty, with a new token. */
static enum ary_status make_token(struct ary_buf *out, struct ary_error *err)
{
	uint8_t entropy[TOKEN_BYTES];
	enum ary_status status = ary_random(ary_env_posix(), entropy, sizeof(entropy), err);

	if (status == ARY_OK &&
	    !(ary_buf_append(out, ary_bytes_of(TOKEN_PREFIX)) &&
	      ary_base64url_encode((struct ary_bytes){entropy, sizeof(entropy)}, out)))
		status = ary_fail(err, ARY_NO_MEMORY, "out of memory");
	return status;
}

/* Prints the line for the token file to standard output, and then TOKEN (empty: there is none) to
 * standard error. TOKEN is printed only if the line was written, because it is useless without the
 * line. */
static enum ary_exit print(struct ary_bytes name, enum ary_permission permission,
			   struct ary_bytes prefix, struct ary_bytes token)
{
	uint8_t digest[ARY_SHA256_BYTES];
	struct ary_buf line = {.size = 0};
	bool fits;

	ary_sha256(token, digest);
	fits = ary_tokens_append_line(&line, name, permission, token.size > 0 ? digest : NULL,
				      prefix);
	if (fits)
		ary_console_write(ary_buf_view(&line));
	ary_buf_release(&line);
	if (!fits)
		return ary_complain(ARY_EXIT_STORE, "out of memory");
	/* If the output failed, ary_console_finish prints the reason. */
	if (ary_console_flush() && token.size > 0)
		fprintf(stderr, "%.*s\n", (int)token.size, (const char *)token.data);
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_token(const struct ary_config *config)
{
	struct ary_bytes name = ary_bytes_of(config->arguments[0]);
	struct ary_bytes prefix =
		ary_bytes_of(config->argument_count > 2 ? config->arguments[2] : "");
	struct ary_buf token = {.size = 0};
	struct ary_error err;
	enum ary_permission permission;
	enum ary_exit code;

	if (!ary_tokens_is_name(name))
		return ary_complain(ARY_EXIT_USAGE, "a NAME may have letters, digits and "
						    "!#$%%&'*+-.^_`|~, and must not begin with #");
	if (!ary_permission_find(ary_bytes_of(config->arguments[1]), &permission))
		return ary_complain(ARY_EXIT_USAGE,
				    "PERMISSION must be stats, get, read, write or admin");
	if (permission == ARY_PERMISSION_STATS && prefix.size > 0)
		return ary_complain(
			ARY_EXIT_USAGE,
			"statistics cover all keys, so the permission stats takes no PREFIX");
	if (!ary_bytes_equal(name, ary_bytes_of(ARY_TOKENS_ANYONE)) &&
	    make_token(&token, &err) != ARY_OK)
		return ary_complain(ARY_EXIT_STORE, "%s", err.text);
	code = print(name, permission, prefix, ary_buf_view(&token));
	ary_buf_release(&token);
	return code;
}
