/* SPDX-License-Identifier: MIT */
#include "app/help.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "app/command.h"
#include "app/completion.h"
#include "app/help_topics.h"
#include "app/options/console.h"
#include "base/alloc.h"

/* ---- Help ---- */

enum { HELP_COLUMNS = 78, FLAG_COLUMNS = 20, EXIT_COUNT = ARY_EXIT_STORE + 1 };

static const char *const group_titles[ARY_GROUP_COUNT] = {
	[ARY_GROUP_KEYS] = "Read and write keys",
	[ARY_GROUP_PROGRAMS] = "Work with other programs",
	[ARY_GROUP_DATA] = "Load, save and recover data",
	[ARY_GROUP_SERVER] = "Run a server",
	[ARY_GROUP_CLUSTER] = "Replicate and shard",
	[ARY_GROUP_ABOUT] = "About the program",
};

/* What each exit status means, unless a command has its own text. */
static const char *const usual_exits[EXIT_COUNT] = {
	[ARY_EXIT_OK] = "done",
	[ARY_EXIT_MISS] = "the answer is no, as for a missing key",
	[ARY_EXIT_USAGE] = "the command line or the environment is wrong; nothing was done",
	[ARY_EXIT_STORE] = "the store, the server, the network or the output has failed or refused",
};

/* Returns what the exit status CODE of COMMAND means. Empty: COMMAND never has that status. */
static const char *exit_text(const struct ary_command *command, int code)
{
	const char *const own[EXIT_COUNT] = {command->on_ok, command->on_miss, command->on_usage,
					     command->on_failure};

	if (own[code] != NULL)
		return own[code];
	return code == ARY_EXIT_MISS ? "" : usual_exits[code];
}

static const char *usage_of(const struct ary_command *command)
{
	return command->usage != NULL ? command->usage : command->arguments;
}

/* Writes TEXT up to its first newline with word wrap, and returns the rest. The current line
 * already has COLUMN characters. Further lines are indented by INDENT. */
static const char *wrap(FILE *out, int column, int indent, const char *text)
{
	while (*text && *text != '\n') {
		int size = (int)strcspn(text, " \n");

		if (column > 0 && column + 1 + size > HELP_COLUMNS) {
			fputc('\n', out);
			column = 0;
		}
		if (column == 0)
			column = fprintf(out, "%*s", indent, "");
		else
			column += fprintf(out, " ");
		column += fprintf(out, "%.*s", size, text);
		text += size;
		text += strspn(text, " ");
	}
	fputc('\n', out);
	return *text ? text + 1 : text;
}

static void print_topics(FILE *out, const struct ary_command *command)
{
	const struct ary_help_topic *topic = NULL;

	while ((topic = ary_help_topics_next(command->bit, topic)) != NULL) {
		fprintf(out, "\n%s:\n", topic->title);
		for (const char *rest = topic->rules; *rest;) {
			int column = fprintf(out, "  *");

			rest = wrap(out, column, column + 1, rest);
		}
	}
}

static void print_exits(FILE *out, const struct ary_command *command)
{
	fputs("\nExit status:\n", out);
	for (int code = 0; code < EXIT_COUNT; code++) {
		if (*exit_text(command, code) == '\0')
			continue;
		int column = fprintf(out, "  %d ", code);
		wrap(out, column, column + 1, exit_text(command, code));
	}
}

/* Prints the heading "Examples:", and then LINES. Each line in LINES ends with a newline. */
static void print_examples(FILE *out, const char *lines)
{
	fputs("\nExamples:\n", out);
	while (*lines) {
		int size = (int)strcspn(lines, "\n");

		fprintf(out, "  %.*s\n", size, lines);
		lines += size + 1;
	}
}

void ary_help_overview(FILE *out)
{
	size_t count;
	const struct ary_command *rows = ary_commands(&count);

	fputs("Usage: aryavarth COMMAND [ARGUMENT...] [OPTION...]\n\n"
	      "A key-value store with an HTTP API, Raft replication and sharding.\n",
	      out);
	for (enum ary_command_group group = 0; group < ARY_GROUP_COUNT; group++) {
		fprintf(out, "\n%s:\n", group_titles[group]);
		for (size_t i = 0; i < count; i++)
			if (rows[i].group == group)
				fprintf(out, "  %-11s  %s\n", rows[i].name, rows[i].help);
	}
	print_examples(out,
		       "aryavarth serve &            # web console: http://127.0.0.1:8080/browse\n"
		       "export ARYAVARTH_SERVER=http://127.0.0.1:8080\n"
		       "aryavarth set app/greeting hello\n"
		       "curl http://127.0.0.1:8080/keys/app/greeting\n"
		       "aryavarth log app/ --since 1d                # who changed what\n"
		       "aryavarth undo --at 5m --prefix app/         # as it was 5 minutes ago\n");
	fputs("\nName a server with --server URL or ARYAVARTH_SERVER, and its token with\n"
	      "--token-file FILE or ARYAVARTH_TOKEN. Without a server, the commands for keys\n"
	      "and data open the directory ./data, or the one in --dir DIR.\n"
	      "\n'aryavarth help COMMAND' explains a command. Options may appear anywhere, as\n"
	      "--option=value or --option value; words after -- are not options.\n",
	      out);
}

void ary_help_usage(const struct ary_command *command, FILE *out)
{
	struct ary_bytes rest = ary_bytes_of(usage_of(command));
	const char *title = "Usage:";

	do {
		struct ary_bytes line = ary_bytes_cut(rest, '\n', &rest);

		fprintf(out, "%6s aryavarth %s%s%.*s\n", title, command->name,
			line.size > 0 ? " " : "", (int)line.size, (const char *)line.data);
		title = "";
	} while (rest.size > 0);
}

/* Returns the text of OPTION in the short help of COMMAND. Empty: only --all shows OPTION. */
static struct ary_bytes short_text(const struct ary_command *command,
				   const struct ary_option *option)
{
	struct ary_bytes text = ary_bytes_of(option->help);

	if (!(option->commands & command->bit) || option->commands & ARY_FOR_TUNING)
		return ary_bytes_of("");
	if (strcmp(option->flag, "dir") == 0)
		return ary_bytes_of("the directory of the store");
	if (strcmp(option->flag, "server") == 0)
		return ary_bytes_of(command->bit & ARY_FOR_DATA
					    ? "use this server instead; or set ARYAVARTH_SERVER"
					    : "the server to ask; or set ARYAVARTH_SERVER");
	if (strcmp(option->flag, "token-file") == 0)
		return ary_bytes_of("send the token in this file; or set ARYAVARTH_TOKEN");
	/* serve has so many options that each gets only its first clause. */
	if (command->bit == ARY_FOR_SERVE)
		text.size = strcspn(option->help, ";");
	else if (option->commands & (ARY_FOR_DIRECTORY | ARY_FOR_SERVER))
		text.size = 0;
	return text;
}

static void print_short_option(FILE *out, const struct ary_option *option, struct ary_bytes help)
{
	const char *fallback = option->fallback;
	bool has_default = option->kind != ARY_KIND_BOOLEAN && *fallback &&
			   strcmp(fallback, "0") != 0;
	size_t size = help.size + strlen(fallback) + sizeof(" (default: )");
	char *text = ary_alloc(size);
	int column = fprintf(out, "  --%s%s%s ", option->flag, *option->argument ? " " : "",
			     option->argument);

	snprintf(text, size, "%.*s (default: %s)", (int)help.size, (const char *)help.data,
		 fallback);
	if (!has_default)
		text[help.size] = '\0';
	if (column < FLAG_COLUMNS)
		column += fprintf(out, "%*s", FLAG_COLUMNS - column, "");
	wrap(out, column, FLAG_COLUMNS + 1, text);
	free(text);
}

/* Returns whether COMMAND has further options, which only --all shows. */
static bool print_short_options(FILE *out, const struct ary_command *command)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);
	const char *title = "\nOptions:\n";
	bool has_more = false;

	for (size_t i = 0; i < count; i++) {
		struct ary_bytes text = short_text(command, &options[i]);

		if (text.size > 0) {
			fputs(title, out);
			title = "";
			print_short_option(out, &options[i], text);
		} else if (options[i].commands & command->bit) {
			has_more = true;
		}
	}
	return has_more;
}

static void print_option(FILE *out, const struct ary_option *option)
{
	char range[ARY_OPTION_TEXT_BYTES];
	char environment[ARY_OPTION_TEXT_BYTES];
	char facts[4 * ARY_OPTION_TEXT_BYTES];

	ary_option_range(option, range);
	ary_option_environment(option, environment);
	fprintf(out, "  --%s%s%s\n", option->flag, *option->argument ? " " : "", option->argument);
	wrap(out, 0, 8, option->help);
	snprintf(facts, sizeof(facts), "(%s; default: %s%s%s)", range,
		 *option->fallback ? option->fallback : "none", *environment ? "; " : "",
		 environment);
	wrap(out, 0, 8, facts);
}

/* Prints COMMAND's options under TITLE: with TUNING only the tuning options, otherwise the rest. */
static void print_options(FILE *out, const struct ary_command *command, bool tuning,
			  const char *title)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	for (size_t i = 0; i < count; i++) {
		if (!(options[i].commands & command->bit) ||
		    ((options[i].commands & ARY_FOR_TUNING) != 0) != tuning)
			continue;
		fputs(title, out);
		title = "";
		print_option(out, &options[i]);
	}
}

void ary_help_command(const struct ary_command *command, bool with_all, FILE *out)
{
	bool has_more = false;

	ary_help_usage(command, out);
	fprintf(out, "\n%c%s.\n", toupper((unsigned char)command->help[0]), command->help + 1);
	for (const char *rest = command->more; *rest;) {
		fputc('\n', out);
		rest = wrap(out, 0, 0, rest);
	}
	print_examples(out, command->examples);
	if (with_all) {
		print_topics(out, command);
		print_options(out, command, false, "\nOptions:\n");
		print_options(out, command, true, "\nTuning options, rarely needed:\n");
	} else {
		has_more = print_short_options(out, command);
	}
	print_exits(out, command);
	if (!with_all && ary_help_topics_next(command->bit, NULL) != NULL)
		fprintf(out, "\n'aryavarth help %s --all' has the rarer rules, and all options.\n",
			command->name);
	else if (has_more)
		fprintf(out, "\n'aryavarth help %s --all' has all options, ranges and variables.\n",
			command->name);
}

/* ---- The manual page and the table of options ---- */

/* Writes TEXT so that troff prints each byte as it is. */
static void roff(FILE *out, const char *text)
{
	if (*text == '.')
		fputs("\\&", out);
	for (; *text; text++) {
		if (*text == '-')
			fputs("\\-", out);
		else if (*text == '\\')
			fputs("\\e", out);
		else if (*text == '\'')
			fputs("\\(aq", out);
		else
			fputc(*text, out);
	}
}

static void roff_line(FILE *out, const char *text)
{
	roff(out, text);
	fputc('\n', out);
}

/* Writes each line of TEXT as a paragraph that begins with MACRO. */
static void roff_paragraphs(FILE *out, const char *macro, const char *text)
{
	struct ary_bytes rest = ary_bytes_of(text);

	while (rest.size > 0) {
		struct ary_bytes line = ary_bytes_cut(rest, '\n', &rest);
		char *copy = ary_alloc(line.size + 1);

		memcpy(copy, line.data, line.size);
		copy[line.size] = '\0';
		fprintf(out, "%s\n", macro);
		roff_line(out, copy);
		free(copy);
	}
}

static void man_topics(FILE *out, const struct ary_command *command)
{
	const struct ary_help_topic *topic = NULL;

	while ((topic = ary_help_topics_next(command->bit, topic)) != NULL) {
		fputs(".RS\n.PP\n.B ", out);
		roff_line(out, topic->title);
		roff_paragraphs(out, ".IP \\(bu 2", topic->rules);
		fputs(".RE\n", out);
	}
}

static void man_head(FILE *out)
{
	fputs(".TH ARYAVARTH 1 \"\" \"Aryavarth ", out);
	roff(out, PACKAGE_VERSION);
	fputs("\" \"User Commands\"\n"
	      ".SH NAME\n"
	      "aryavarth \\- a key\\-value store with an HTTP API, Raft replication and sharding\n"
	      ".SH SYNOPSIS\n"
	      ".B aryavarth\n"
	      ".I COMMAND\n"
	      ".RI [ ARGUMENT... ]\n"
	      ".RI [ OPTION... ]\n"
	      ".SH DESCRIPTION\n",
	      out);
	roff_line(
		out,
		"Aryavarth is a key-value store with an HTTP API. Keys and values may contain any "
		"bytes. It has compare-and-swap, transactions, TTLs, watches and point-in-time "
		"reads, replicates with Raft, and shards by prefix. All data is in an append-only "
		"log of JSON lines, each with a checksum, in DIR/logs. The commands work on a "
		"directory or on a server. One process at a time has a directory open.");
}

static void man_command(FILE *out, const struct ary_command *command)
{
	fprintf(out, ".TP\n\\fB%s\\fR ", command->name);
	for (const char *at = usage_of(command); *at; at++) {
		if (*at != '\n')
			roff(out, (char[]){*at, '\0'});
		else if (at[1] != '\0')
			fprintf(out, "\n.TQ\n\\fB%s\\fR ", command->name);
	}
	fprintf(out, "\n%c", toupper((unsigned char)command->help[0]));
	roff(out, command->help + 1);
	fputs(".\n", out);
	roff_paragraphs(out, ".IP", command->more);
	fputs(".IP\n.nf\n", out);
	roff(out, command->examples);
	fputs(".fi\n.IP\nExit status\n", out);
	for (int code = 0; code < EXIT_COUNT; code++) {
		if (*exit_text(command, code) == '\0')
			continue;
		fprintf(out, "\\fB%d\\fR: ", code);
		roff(out, exit_text(command, code));
		fputs(".\n", out);
	}
	man_topics(out, command);
}

static void man_commands(FILE *out)
{
	size_t count;
	const struct ary_command *rows = ary_commands(&count);

	fputs(".SH COMMANDS\n", out);
	for (enum ary_command_group group = 0; group < ARY_GROUP_COUNT; group++) {
		fprintf(out, ".SS %s\n", group_titles[group]);
		for (size_t i = 0; i < count; i++)
			if (rows[i].group == group)
				man_command(out, &rows[i]);
	}
}

static void print_commands(FILE *out, const struct ary_option *option)
{
	size_t count;
	const struct ary_command *rows = ary_commands(&count);
	const char *separator = "";

	for (size_t i = 0; i < count; i++) {
		if (!(option->commands & rows[i].bit))
			continue;
		fprintf(out, "%s%s", separator, rows[i].name);
		separator = ", ";
	}
}

static void man_option(FILE *out, const struct ary_option *option)
{
	char text[ARY_OPTION_TEXT_BYTES];

	fputs(".TP\n\\fB\\-\\-", out);
	roff(out, option->flag);
	fprintf(out, "\\fR%s%s%s\n", *option->argument ? " \\fI" : "", option->argument,
		*option->argument ? "\\fR" : "");
	fputc(option->help[0] >= 'a' && option->help[0] <= 'z' ? option->help[0] - 'a' + 'A'
							       : option->help[0],
	      out);
	roff(out, option->help + 1);
	fputs(".\nTakes ", out);
	roff(out, ary_option_range(option, text));
	fputs("; default: ", out);
	roff(out, *option->fallback ? option->fallback : "none");
	if (*ary_option_environment(option, text))
		fprintf(out, "; variable: %s", text);
	fputs(".\nFor: ", out);
	print_commands(out, option);
	fputs(".\n", out);
}

static void man_options(FILE *out)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	fputs(".SH OPTIONS\n", out);
	roff_line(out, "Options may appear anywhere, as --option=value or --option value; words "
		       "after -- are not options. A size is a number of bytes, or one with k, M, "
		       "G, T or P after it for powers of 1024 (KiB, MiB and so on mean the same). "
		       "Sizes and durations may have a fraction, as in 1.5G. "
		       "A duration may have the units ms, s, m, h, d and w, as in 90s, 1.5h or "
		       "1h30m. It is rounded up to whole seconds, or to milliseconds for an option "
		       "that ends in -ms.");
	for (size_t i = 0; i < count; i++)
		man_option(out, &options[i]);
}

static void man_tail(FILE *out)
{
	fputs(".SH EXIT STATUS\nCOMMANDS has the details for each command.\n", out);
	for (int code = 0; code < EXIT_COUNT; code++) {
		fprintf(out, ".TP\n.B %d\n", code);
		roff_line(out, usual_exits[code]);
	}
	fputs(".SH ENVIRONMENT\n", out);
	roff_line(out, "Options that have a variable take its value when they are not given on the "
		       "command line. An empty variable counts as none. A carriage return at the "
		       "end of a value is removed, unless a file or folder has exactly that name. "
		       "A command that works on a directory or on a server takes the one that a "
		       "flag names; else the server "
		       "of ARYAVARTH_SERVER; else the directory. http_proxy, https_proxy and "
		       "no_proxy mean what they mean to curl (not to health). serve warns of a "
		       "variable ARYAVARTH_* that it does not read.");
	fputs(".SH FILES\n.TP\n.I DIR/logs/N.log\n", out);
	roff_line(out, "the segments of the log, oldest first; every line is a JSON object");
	fputs(".TP\n.I DIR/LOCK\n", out);
	roff_line(out, "locked by the process that has the store open; holds its process id");
	fputs(".TP\n.I DIR/WATERMARK\n", out);
	roff_line(out, "how much of the log was known to be on disk, which helps to detect damage. "
		       "It may be missing. Remove it if you replace the segments by an older copy");
	fputs(".TP\n.I DIR/logs/SNAPSHOT\n", out);
	roff_line(out, "the hint file: a cache of the index, so that a start need not read all "
		       "segments. It may be removed");
	fputs(".TP\n.I DIR/NODE\n", out);
	roff_line(out, "the store ID, and in a cluster the node's identity");
	fputs(".TP\n.I DIR/history\n", out);
	roff_line(out, "the earlier values that compactions have dropped, for undo");
	fputs(".SH EXAMPLES\n.nf\n", out);
	roff_line(out, "aryavarth set --dir /srv/store greeting hello");
	roff_line(out, "aryavarth get --dir /srv/store greeting");
	roff_line(out, "aryavarth serve --dir /srv/store --listen 127.0.0.1:8080");
	roff_line(out, "aryavarth get --server http://127.0.0.1:8080 greeting");
	roff_line(out, "curl -T picture.png http://127.0.0.1:8080/keys/picture");
	fputs(".fi\n.SH SEE ALSO\n.BR curl (1),\n.BR jq (1)\n", out);
}

static void print_man(FILE *out)
{
	man_head(out);
	man_commands(out);
	man_options(out);
	man_tail(out);
}

static void cell(FILE *out, const char *text)
{
	for (; *text; text++) {
		if (strchr("|*_<>\\", *text) != NULL)
			fputc('\\', out);
		fputc(*text, out);
	}
}

static void markdown_row(FILE *out, const struct ary_option *option)
{
	char text[ARY_OPTION_TEXT_BYTES];

	fprintf(out, "| `--%s%s%s` | ", option->flag, *option->argument ? " " : "",
		option->argument);
	if (*option->fallback)
		fprintf(out, "`%s`", option->fallback);
	fputs(" | ", out);
	cell(out, ary_option_range(option, text));
	fputs(" | ", out);
	print_commands(out, option);
	fputs(" | ", out);
	cell(out, option->help);
	fputs(" |\n", out);
}

static void print_markdown(FILE *out)
{
	size_t count;
	const struct ary_option *options = ary_options(&count);

	fputs("| option | default | takes | commands | what it is |\n"
	      "|---|---|---|---|---|\n",
	      out);
	for (size_t i = 0; i < count; i++)
		markdown_row(out, &options[i]);
}

/* ---- The command `aryavarth help` ---- */

/* Handles --man, --markdown, --bash and --zsh. Returns false if CONFIG has none of them. */
static bool print_for_programs(const struct ary_config *config)
{
	if (config->man)
		print_man(stdout);
	else if (config->markdown)
		print_markdown(stdout);
	else if (config->bash)
		ary_completion_bash(stdout);
	else if (config->zsh)
		ary_completion_zsh(stdout);
	else
		return false;
	return true;
}

static enum ary_exit print_help(const struct ary_config *config)
{
	const struct ary_command *command;

	if (print_for_programs(config))
		return ARY_EXIT_OK;
	if (config->argument_count == 0) {
		size_t count;
		const struct ary_command *rows = ary_commands(&count);

		ary_help_overview(stdout);
		for (size_t i = 0; config->help_all && i < count; i++) {
			putchar('\n');
			ary_help_command(&rows[i], true, stdout);
		}
		return ARY_EXIT_OK;
	}
	command = ary_command_find(config->arguments[0]);
	if (command == NULL)
		return ary_command_unknown(config->arguments[0]);
	ary_help_command(command, config->help_all, stdout);
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_help(const struct ary_config *config)
{
	enum ary_exit code = print_help(config);

	/* This notes why a write has failed, while errno still says so. */
	(void)ary_console_flush();
	return code;
}
