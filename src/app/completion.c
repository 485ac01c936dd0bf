/* SPDX-License-Identifier: MIT */
#include "app/completion.h"

#include <string.h>

#include "app/command.h"

static bool has_choices(const struct ary_option *option)
{
	return option->kind == ARY_KIND_DURABILITY || option->kind == ARY_KIND_LEVEL;
}

/* Writes the values that OPTION accepts, separated by spaces. They are parsed from its help text,
 * "a, b or c". */
static void put_choices(FILE *out, const struct ary_option *option)
{
	char text[ARY_OPTION_TEXT_BYTES];
	const char *rest = ary_option_range(option, text);
	const char *separator = "";

	while (*rest) {
		int size = (int)strcspn(rest, ", ");

		if (size > 0 && strncmp(rest, "or ", 3) != 0) {
			fprintf(out, "%s%.*s", separator, size, rest);
			separator = " ";
		}
		rest += size;
		rest += strspn(rest, ", ");
	}
}

static void put_command_names(FILE *out)
{
	size_t count;
	const struct ary_command *commands = ary_commands(&count);

	for (size_t i = 0; i < count; i++)
		fprintf(out, "%s%s", i > 0 ? " " : "", commands[i].name);
}

/* ---- bash ---- */

static void put_flags(FILE *out, const struct ary_command *command)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < count; i++)
		if (options[i].commands & command->bit)
			fprintf(out, "--%s ", options[i].flag);
	fputs("--help", out);
}

/* Writes a `case` branch for each flag with a fixed set of values. After other flags, bash offers
 * file names. */
static void put_bash_values(FILE *out)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < count; i++) {
		if (!has_choices(&options[i]))
			continue;
		fprintf(out, "\t--%s) words='", options[i].flag);
		put_choices(out, &options[i]);
		fputs("' ;;\n", out);
	}
}

void ary_completion_bash(FILE *out)
{
	size_t count;
	const struct ary_command *commands = ary_commands(&count);

	fputs("# Completion for bash, written by 'aryavarth help --bash'.\n"
	      "_aryavarth()\n{\n"
	      "\tlocal word=${COMP_WORDS[COMP_CWORD]} command='' flags='' words='' i\n"
	      "\tfor ((i = 1; i < COMP_CWORD && ${#command} == 0; i++)); do\n"
	      "\t\tcase ${COMP_WORDS[i]} in\n",
	      out);
	for (size_t i = 0; i < count; i++) {
		fprintf(out, "\t\t%s) flags='", commands[i].name);
		put_flags(out, &commands[i]);
		fputc('\'', out);
		if (commands[i].choices != NULL)
			fprintf(out, "; ((i + 1 < COMP_CWORD)) || words='%s'", commands[i].choices);
		fputs(" ;;\n", out);
	}
	fputs("\t\t*) continue ;;\n\t\tesac\n"
	      "\t\tcommand=${COMP_WORDS[i]}\n\tdone\n"
	      "\t[[ -n $command && $command != help ]] || words='",
	      out);
	put_command_names(out);
	fputs("'\n\t[[ $word != -* ]] || words=$flags\n"
	      "\tcase ${COMP_WORDS[COMP_CWORD - 1]} in\n",
	      out);
	put_bash_values(out);
	fputs("\tesac\n"
	      "\tmapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$word\")\n}\n"
	      "complete -o default -F _aryavarth aryavarth\n",
	      out);
}

/* ---- zsh ---- */

/* Writes the first SIZE bytes of TEXT, escaped for a single-quoted zsh description. */
static void put_quoted(FILE *out, const char *text, size_t size)
{
	for (size_t i = 0; i < size; i++) {
		if (text[i] == '\'')
			fputs("'\\'", out);
		else if (strchr("[]:\\", text[i]) != NULL)
			fputc('\\', out);
		fputc(text[i], out);
	}
}

static void put_zsh_option(FILE *out, const struct ary_option *option)
{
	fprintf(out, "\t\t\t'--%s%s[", option->flag, *option->argument ? "=" : "");
	put_quoted(out, option->help, strcspn(option->help, ";"));
	fputc(']', out);
	if (*option->argument) {
		fputc(':', out);
		put_quoted(out, option->argument, strlen(option->argument));
		fputc(':', out);
	}
	if (has_choices(option)) {
		fputc('(', out);
		put_choices(out, option);
		fputc(')', out);
	} else if (strcmp(option->argument, "DIR") == 0) {
		fputs("_files -/", out);
	} else if (strcmp(option->argument, "FILE") == 0) {
		fputs("_files", out);
	}
	fputs("'\n", out);
}

static void put_zsh_options(FILE *out, const struct ary_command *command)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	fprintf(out, "\t%s)\n\t\toptions+=(\n", command->name);
	for (size_t i = 0; i < count; i++)
		if (options[i].commands & command->bit)
			put_zsh_option(out, &options[i]);
	/* The choices are argument 2 for zsh, because argument 1 is the command's name. */
	if (command->choices != NULL)
		fprintf(out, "\t\t\t'2:argument:(%s)'\n", command->choices);
	fputs("\t\t) ;;\n", out);
}

void ary_completion_zsh(FILE *out)
{
	size_t count;
	const struct ary_command *commands = ary_commands(&count);

	fputs("#compdef aryavarth\n"
	      "# Completion for zsh, written by 'aryavarth help --zsh'.\n"
	      "_aryavarth()\n{\n"
	      "\tlocal word command\n"
	      "\tlocal -a commands options\n"
	      "\tcommands=(\n",
	      out);
	for (size_t i = 0; i < count; i++) {
		fprintf(out, "\t\t'%s:", commands[i].name);
		put_quoted(out, commands[i].help, strlen(commands[i].help));
		fputs("'\n", out);
	}
	fputs("\t)\n"
	      "\tfor word in ${words[2,CURRENT-1]}; do\n"
	      "\t\t[[ -n $command ]] || ((! ${commands[(I)$word:*]})) || command=$word\n"
	      "\tdone\n"
	      "\toptions=('--help[explain the command and its options]')\n"
	      "\tcase $command in\n",
	      out);
	for (size_t i = 0; i < count; i++)
		put_zsh_options(out, &commands[i]);
	fputs("\tesac\n"
	      "\tif [[ $PREFIX != -* && ( -z $command || $command = help ) ]]; then\n"
	      "\t\t_describe command commands\n"
	      "\telse\n"
	      "\t\t_arguments $options '*:argument:_files'\n"
	      "\tfi\n}\n"
	      "_aryavarth \"$@\"\n",
	      out);
}
