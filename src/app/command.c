/* SPDX-License-Identifier: MIT */
#include "app/command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/message/date.h"
#include "app/client/inner_server.h"
#include "app/help.h"
#include "app/options/console.h"
#include "app/options/resources.h"
#include "app/options/served_options.h"
#include "app/options/suggest.h"
#include "base/alloc.h"

enum ary_exit ary_cmd_version(const struct ary_config *config)
{
	(void)config;
	printf("aryavarth %s\n", PACKAGE_VERSION);
	return ARY_EXIT_OK;
}

/* The command that WORD names, or NULL. */
static const struct ary_command *resolve(const char *word)
{
	if (strcmp(word, "-V") == 0 || strcmp(word, "-v") == 0 || strcmp(word, "--version") == 0)
		return ary_command_find("version");
	if (strcmp(word, "-h") == 0 || strcmp(word, "--help") == 0)
		return ary_command_find("help");
	return ary_command_find(word);
}

static enum ary_exit usage_error(const struct ary_command *command, const char *text)
{
	ary_warn("%s: %s", command->name, text);
	ary_help_usage(command, stderr);
	fprintf(stderr, "'aryavarth help %s' explains it.\n", command->name);
	return ARY_EXIT_USAGE;
}

/* Prints a usage error about the number of arguments. WHAT is the message. HINT says what to type
 * instead; it may be NULL. */
static enum ary_exit refuse_count(const struct ary_command *command, const char *what,
				  const char *hint)
{
	struct ary_error err;

	(void)ary_fail(&err, ARY_INVALID, "%s%s%s", what, hint != NULL ? ". " : "",
		       hint != NULL ? hint : "");
	return usage_error(command, err.text);
}

enum ary_exit ary_command_unknown(const char *word)
{
	size_t count;
	const struct ary_command *commands = ary_commands(&count);
	const char *meant = ary_suggest_command(word, commands, count);
	struct ary_error err;

	/* ary_fail makes the word safe to print on a terminal. */
	(void)ary_fail(&err, ARY_INVALID, "unknown command '%.64s'", word);
	if (meant != NULL)
		ary_warn("%s; did you mean '%s'?", err.text, meant);
	else
		ary_warn("%s", err.text);
	fputs("'aryavarth help' lists the commands.\n", stderr);
	return ARY_EXIT_USAGE;
}

static void format_time(char out[ARY_DIAG_TIME_BYTES])
{
	_Static_assert((int)ARY_DIAG_TIME_BYTES == (int)ARY_DATE_RFC3339_BYTES, "the same form");
	ary_date_format_rfc3339(ary_min_u64(ary_wall_ms(ary_env_posix()), ARY_DATE_MS_MAX), out);
}

static enum ary_exit run(const struct ary_command *command, struct ary_config *config)
{
	if (config->help) {
		ary_help_command(command, config->help_all, stdout);
		return ARY_EXIT_OK;
	}
	if (config->argument_count < command->arguments_min)
		return refuse_count(command, "an argument is missing", command->if_missing);
	if (config->argument_count > command->arguments_max)
		return refuse_count(command, "too many arguments", command->if_too_many);
	/* Only `serve` logs below WARN: other commands stay silent about routine work of the
	 * store. */
	ary_diag_set_level(command->bit == ARY_FOR_SERVE ? config->log_level : ARY_DIAG_WARN);
	if (command->bit == ARY_FOR_SERVE)
		ary_diag_set_clock(format_time);
	ary_resources_apply(command->bit, config);
	enum ary_exit code = ary_served_options_inherit(command->bit, config);
	return code == ARY_EXIT_OK ? ary_inner_server_stop(command->run(config)) : code;
}

/* Sets *OUT to the index of the command in WORDS: the first word that is neither an option nor an
 * option's value. Returns false, with the reason in ERR, if there is none. */
static bool find_command(int count, char *const *words, int *out, struct ary_error *err)
{
	int at = 0;

	while (at < count && words[at][0] == '-' && resolve(words[at]) == NULL)
		if (ary_option_skip(words, count, &at, err) != ARY_OK)
			return false;
	if (at == count) {
		(void)ary_fail(err, ARY_INVALID, "a command is missing");
		return false;
	}
	*out = at;
	return true;
}

static enum ary_exit run_command(const struct ary_command *command, int count, char *const *words,
				 int at)
{
	char **others = ary_alloc((size_t)count * sizeof(*others));
	struct ary_config config;
	struct ary_error err;
	enum ary_exit code;

	for (int i = 0, next = 0; i < count; i++)
		if (i != at)
			others[next++] = words[i];
	if (ary_config_load(command->bit, count - 1, others, &config, &err) == ARY_OK) {
		code = run(command, &config);
		ary_config_release(&config);
	} else {
		code = usage_error(command, err.text);
	}
	free(others);
	return code;
}

enum ary_exit ary_command_run(int count, char *const *words)
{
	const struct ary_command *command;
	struct ary_error err;
	int at = 0;

	if (count < 1) {
		ary_help_overview(stderr);
		return ARY_EXIT_USAGE;
	}
	if (!find_command(count, words, &at, &err)) {
		ary_warn("%s", err.text);
		fputs("'aryavarth help' lists the commands.\n", stderr);
		return ARY_EXIT_USAGE;
	}
	command = resolve(words[at]);
	return command != NULL ? run_command(command, count, words, at)
			       : ary_command_unknown(words[at]);
}
