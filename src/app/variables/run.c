/* SPDX-License-Identifier: MIT */
/* The command `run`. It closes the store and then becomes the user's program, so no process stands
 * between that program and its signals or its exit status. */
#include "app/command.h"

#include <errno.h>

#include "app/formats/env.h"
#include "app/options/console.h"
#include "app/variables/variables.h"
#include "base/alloc.h"
#include "env/process.h"

/* Linux's MAX_ARG_STRLEN with pages of 4 KiB. It counts NAME=VALUE and a NUL. */
enum { VARIABLE_BYTES_MAX = 128 * 1024 };

/* Whether flattening makes NAME the name of a shell variable. NAME may not begin with a separator:
 * the prefix `app`, without its slash, would give _PORT. */
static bool is_nested_name(struct ary_bytes name)
{
	return name.size > 0 && ary_env_is_shell_name((struct ary_bytes){name.data, 1}) &&
	       ary_env_word_span(name, "/.-") == name.size;
}

/* An unusable value is not skipped, because an older value of that name would take its place. */
static enum ary_exit check_values(const struct ary_variables *variables)
{
	enum ary_exit code = ARY_EXIT_OK;

	for (size_t i = 0; i < variables->count; i++) {
		const struct ary_variable *item = &variables->items[i];

		if (item->defect != NULL)
			code = ary_variables_refuse(item, item->defect);
		else if (item->name.size + item->value.size + 2 > VARIABLE_BYTES_MAX)
			code = ary_variables_refuse(item, "the variable has 128 KiB or more");
	}
	if (code != ARY_EXIT_OK)
		ary_warn("nothing was started; change these keys, or move them out of the prefix");
	return code;
}

/* Executes the COUNT words of COMMAND. Returns only after a failure. */
static enum ary_exit execute(const struct ary_variables *variables, const char *const *command,
			     size_t count)
{
	const char **words = ary_alloc((count + 1) * sizeof(*words));
	const char **texts = ary_alloc(variables->count * sizeof(*texts));
	struct ary_error err;

	memcpy(words, command, count * sizeof(*words));
	words[count] = NULL;
	for (size_t i = 0; i < variables->count; i++)
		texts[i] = (const char *)variables->items[i].name.data;
	int code = ary_process_exec(words, texts, variables->count, &err);
	free(words);
	free(texts);
	return ary_complain((enum ary_exit)code, "%s%s", err.text,
			    err.os_errno == E2BIG
				    ? "; the variables together exceed 'getconf ARG_MAX'"
				    : "");
}

enum ary_exit ary_cmd_run(const struct ary_config *config)
{
	struct ary_variables variables = {
		.config = config,
		.is_name = config->flatten ? is_nested_name : ary_env_is_shell_name,
		.is_optional = config->is_optional,
	};
	size_t prefixes = config->arguments_before_dashes;

	if (prefixes == 0 || prefixes == config->argument_count)
		return ary_complain(
			ARY_EXIT_USAGE,
			"type -- between PREFIX and COMMAND: aryavarth run PREFIX... -- COMMAND");
	enum ary_exit code = ary_variables_load(&variables, config->arguments, prefixes);
	if (code == ARY_EXIT_OK)
		code = check_values(&variables);
	if (code == ARY_EXIT_OK)
		code = execute(&variables, config->arguments + prefixes,
			       config->argument_count - prefixes);
	ary_variables_release(&variables);
	return code;
}
