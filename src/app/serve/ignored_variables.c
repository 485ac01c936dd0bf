/* SPDX-License-Identifier: MIT */
#include "app/serve/ignored_variables.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "app/options/suggest.h"
#include "base/alloc.h"
#include "env/variable.h"

#define PREFIX "ARYAVARTH_"

/* The variables that `watch --exec` and `lock` set for their commands, and those of a client beside
 * the server, such as `health`. Tokens have their own rule. */
static const char *const client_names[] = {
	"CHANGE", "KEY",     "KEY_B64",	 "SEQ",	   "TYPE",	  "ENCODING",	"EXPIRES",
	"META",	  "LOCK_ID", "LOCK_SEQ", "SERVER", "CLIENT_CERT", "CLIENT_KEY", NULL,
};

static const char *const token_names[] = {"TOKEN", "TOKEN_FILE", NULL};

/* The variables that all of our tests share, which a developer's shell may have. */
static const char *const test_names[] = {"SEED", "ONE_IN", NULL};

static bool is_among(const char *name, const char *const *names)
{
	for (; *names != NULL; names++)
		if (strcmp(name + strlen(PREFIX), *names) == 0)
			return true;
	return false;
}

static bool ends_with(const char *name, const char *end)
{
	return strlen(name) >= strlen(end) && strcmp(name + strlen(name) - strlen(end), end) == 0;
}

/* Whether Kubernetes or a Docker link has made the variable NAME, for a service that is called
 * aryavarth or aryavarth-something. */
static bool is_service_link(const char *name, const char *value)
{
	for (const char *at = name; (at = strstr(at, "_PORT_")) != NULL; at++)
		if (isdigit((unsigned char)at[strlen("_PORT_")]))
			return true;
	if (ends_with(name, "_PORT") &&
	    (strncmp(value, "tcp://", 6) == 0 || strncmp(value, "udp://", 6) == 0 ||
	     strncmp(value, "sctp://", 7) == 0))
		return true;
	return ends_with(name, "_SERVICE_HOST") || strstr(name, "_SERVICE_PORT") != NULL ||
	       strstr(name, "_ENV_") != NULL || (ends_with(name, "_NAME") && value[0] == '/');
}

static bool is_for_client(const struct ary_config *config, const char *name)
{
	if (!is_among(name, token_names))
		return is_among(name, client_names);
	/* A client's token beside a server without tokens was probably meant to protect the server,
	 * unless `lock` or `watch --exec` has passed it on. */
	return *config->tokens != '\0' || ary_variable_is_set(PREFIX "LOCK_ID") ||
	       ary_variable_is_set(PREFIX "CHANGE");
}

/* Returns the option of `serve` that the variable NAME is or resembles; NULL: none. */
static const struct ary_option *find_nearest(const char *name)
{
	char *flag = ary_strdup(strchr(name, '_') + 1);
	size_t count;
	const struct ary_option *options = ary_options(&count);
	const char *meant;

	for (char *at = flag; *at != '\0'; at++)
		*at = (char)(*at == '_' ? '-' : tolower((unsigned char)*at));
	meant = ary_suggest_option(ARY_FOR_SERVE, ary_bytes_of(flag));
	if (meant == NULL && (ends_with(flag, "-file") || ends_with(flag, "-path"))) {
		*strrchr(flag, '-') = '\0';
		meant = ary_suggest_option(ARY_FOR_SERVE, ary_bytes_of(flag));
	}
	free(flag);
	for (size_t i = 0; i < count && meant != NULL; i++)
		if (options[i].commands & ARY_FOR_SERVE && strcmp(options[i].flag, meant) == 0)
			return &options[i];
	return NULL;
}

/* Warns of the variable NAME, unless `serve` reads it. */
static void warn(const char *name)
{
	const struct ary_option *option = find_nearest(name);
	char meant[ARY_OPTION_TEXT_BYTES];
	char quoted[ARY_DIAG_QUOTED_BYTES];

	ary_diag_quote(name, quoted);
	if (option == NULL) {
		/* Our tests set ARYAVARTH, and each of them has variables of its own. */
		if (!ary_variable_is_set("ARYAVARTH"))
			ary_diag(ARY_DIAG_WARN, "variable_ignored",
				 "name=%s hint=\"'aryavarth help serve --all' lists the options\"",
				 quoted);
	} else if (*ary_option_environment(option, meant) == '\0') {
		ary_diag(ARY_DIAG_WARN, "variable_ignored",
			 "name=%s hint=\"--%s has no variable; use the flag\"", quoted,
			 option->flag);
	} else if (strcmp(name, meant) != 0) {
		bool has_mark = ary_bytes_skip_bom(ary_bytes_of(name)).size < strlen(name);

		ary_diag(ARY_DIAG_WARN, "variable_ignored", "name=%s hint=\"%sdid you mean %s?\"",
			 quoted, has_mark ? "the name begins with a byte order mark; " : "", meant);
	}
}

/* Whether NAME begins nearly as ours do: in lower case, with a typo, or after the byte order mark
 * of a file. */
static bool resembles_ours(const char *name)
{
	struct ary_bytes rest;
	struct ary_bytes word = ary_bytes_cut(ary_bytes_skip_bom(ary_bytes_of(name)), '_', &rest);

	return rest.size > 0 && word.size <= ARY_EDIT_BYTES_MAX &&
	       (ary_bytes_are_caseless(word, "aryavarth") ||
		ary_bytes_edit_distance(word, ary_bytes_of("ARYAVARTH")) <= 2);
}

/* Whether the variable NAME is meant for another program than `serve`. */
static bool is_for_others(const struct ary_config *config, const char *name, const char *value)
{
	if (is_service_link(name, value))
		return true;
	return strncmp(name, PREFIX, strlen(PREFIX)) == 0 &&
	       (is_for_client(config, name) || is_among(name, test_names));
}

void ary_ignored_variables_warn(const struct ary_config *config)
{
	for (char *const *entry = ary_variable_list(); *entry != NULL; entry++) {
		char *name = ary_strdup(*entry);

		name[strcspn(name, "=")] = '\0';
		char *value = resembles_ours(name) ? ary_variable_read(name) : NULL;
		if (value != NULL && !is_for_others(config, name, value))
			warn(name);
		free(value);
		free(name);
	}
}
