/* SPDX-License-Identifier: MIT */
#include "app/help.h"

#include <stdio.h>
#include <string.h>

#include "app/command.h"
#include "app/completion.h"

/* ---- Help ---- */

enum { HELP_COLUMNS = 78 };

/* What each exit status means. */
static const struct {
	enum ary_exit code;
	const char *text;
} exit_rows[] = {
	{ARY_EXIT_OK, "done"},
	{ARY_EXIT_MISS,
	 "a key does not exist; --if-absent, --if-match: the precondition fails; "
	 "incr, patch: the value does not allow the change; lock: --wait has passed; health: "
	 "not ready; cluster --check: the cluster is unhealthy, or the server does "
	 "not respond; places: a prefix has no owner or several, or a shard does "
	 "not respond or has no placement map; serve: stopped by a second signal; "
	 "salvage: something is lost, and the rest is in NEW-DIR"},
	{ARY_EXIT_USAGE, "the command line or the environment is wrong; nothing was done"},
	{ARY_EXIT_STORE,
	 "the store is missing, locked, damaged or unreadable, the server refuses or does not "
	 "answer, a line to be imported is bad, get has left out a value, or the disk, the network "
	 "or the output failed"},
};

enum { EXIT_COUNT = sizeof(exit_rows) / sizeof(exit_rows[0]) };

/* Writes TEXT with word wrap. The current line already has COLUMN characters. Further lines are
 * indented by INDENT. */
static void wrap(FILE *out, int column, int indent, const char *text)
{
	while (*text) {
		int size = (int)strcspn(text, " ");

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
}

static void print_exit_rows(FILE *out)
{
	fputs("\nExit status:\n", out);
	for (size_t i = 0; i < EXIT_COUNT; i++) {
		int column = fprintf(out, "  %d ", (int)exit_rows[i].code);

		wrap(out, column, column + 1, exit_rows[i].text);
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
	      "A key-value store with an HTTP API, Raft replication and sharding.\n\nCommands:\n",
	      out);
	for (size_t i = 0; i < count; i++) {
		int width = fprintf(out, "  %s %s", rows[i].name, rows[i].arguments);

		fprintf(out, "%*s%s\n", width < 20 ? 20 - width : 1, "", rows[i].help);
	}
	fputs("\nset, get, stat, rm, incr, expire, patch, list, compact, export, import,\n"
	      "backup, restore, undo and stats work on a directory (--dir DIR) or on a server\n"
	      "(--server URL). Without either option they use the server that\n"
	      "ARYAVARTH_SERVER names, or else the directory ./data.\n",
	      out);
	fputs("\n'aryavarth help COMMAND' explains a command and its options. Options may appear\n"
	      "anywhere, as --option=value or --option value; words after -- are not options.\n"
	      "Most options can also be set by a variable: --dir by ARYAVARTH_DIR.\n",
	      out);
	print_examples(out, "aryavarth set greeting hello\n"
			    "aryavarth get greeting\n"
			    "aryavarth serve\n"
			    "curl http://127.0.0.1:8080/keys/greeting\n");
	print_exit_rows(out);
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

void ary_help_command(const struct ary_command *command, FILE *out)
{
	fprintf(out, "Usage: aryavarth %s%s%s [OPTION...]\n\n", command->name,
		*command->arguments ? " " : "", command->arguments);
	fprintf(out, "%s\n\n", command->help);
	wrap(out, 0, 0, command->more);
	print_options(out, command, false, "\nOptions:\n");
	print_options(out, command, true, "\nTuning options, rarely needed:\n");
	if (command->examples != NULL)
		print_examples(out, command->examples);
	print_exit_rows(out);
}

/* ---- The manual page and the table of options ---- */

/* Writes TEXT so that troff prints each byte as it is. */
static void roff(FILE *out, const char *text)
{
	if (*text == '.' || *text == '\'')
		fputs("\\&", out);
	for (; *text; text++) {
		if (*text == '-')
			fputs("\\-", out);
		else if (*text == '\\')
			fputs("\\e", out);
		else
			fputc(*text, out);
	}
}

static void roff_line(FILE *out, const char *text)
{
	roff(out, text);
	fputc('\n', out);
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

static void man_commands(FILE *out)
{
	size_t count;
	const struct ary_command *rows = ary_commands(&count);

	fputs(".SH COMMANDS\n", out);
	for (size_t i = 0; i < count; i++) {
		fprintf(out, ".TP\n\\fB%s\\fR %s%s", rows[i].name, *rows[i].arguments ? "\\fI" : "",
			rows[i].arguments);
		fputs(*rows[i].arguments ? "\\fR\n" : "\n", out);
		fputc(rows[i].help[0] - 'a' + 'A', out);
		roff(out, rows[i].help + 1);
		fputs(".\n", out);
		roff_line(out, rows[i].more);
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
	fputs(".SH EXIT STATUS\n", out);
	for (size_t i = 0; i < EXIT_COUNT; i++) {
		fprintf(out, ".TP\n.B %d\n", (int)exit_rows[i].code);
		roff_line(out, exit_rows[i].text);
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

enum ary_exit ary_cmd_help(const struct ary_config *config)
{
	const struct ary_command *command;

	if (print_for_programs(config))
		return ARY_EXIT_OK;
	if (config->argument_count == 0) {
		ary_help_overview(stdout);
		return ARY_EXIT_OK;
	}
	command = ary_command_find(config->arguments[0]);
	if (command == NULL)
		return ary_command_unknown(config->arguments[0]);
	ary_help_command(command, stdout);
	return ARY_EXIT_OK;
}
