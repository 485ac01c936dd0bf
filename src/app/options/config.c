/* SPDX-License-Identifier: MIT */
/* Reads the options. getopt is not used, because it cannot tell which command an option is for, and
 * it prints its errors itself. */
#include "app/options/config.h"

#include <ctype.h>
#include <inttypes.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/keys/value_headers.h"
#include "app/options/client_token.h"
#include "app/options/suggest.h"
#include "base/alloc.h"
#include "base/bytes.h"
#include "base/check.h"
#include "env/variable.h"
#include "store/datadir/except_list.h"

static const struct ary_option options[] = {
/* NOLINTBEGIN(bugprone-macro-parentheses): each argument is all of an initializer */
#define OPTION(field, text, kind_, argument_, fallback_, min_, max_, commands_, help_) \
	{ \
		.flag = text, \
		.kind = ARY_KIND_##kind_, \
		.argument = argument_, \
		.fallback = fallback_, \
		.min = min_, \
		.max = max_, \
		.commands = commands_, \
		.help = help_, \
		.offset = offsetof(struct ary_config, field), \
	},
/* NOLINTEND(bugprone-macro-parentheses) */
#include "app/options/config.def"
#undef OPTION
};

/* The state of parsing one command line. */
struct parser {
	uint64_t command;
	int count;
	char *const *words;
	int next;
	bool given[ARY_OPTION_COUNT];
	struct ary_config *config;
};

const struct ary_option *ary_options(size_t *count_out)
{
	*count_out = ARY_OPTION_COUNT;
	return options;
}

const char *ary_option_environment(const struct ary_option *option, char out[ARY_OPTION_TEXT_BYTES])
{
	size_t size;

	out[0] = '\0';
	if (option->commands & ARY_FOR_FLAG_ONLY)
		return out;
	size = (size_t)snprintf(out, ARY_OPTION_TEXT_BYTES, "ARYAVARTH_%s", option->flag);
	ARY_CHECK(size < ARY_OPTION_TEXT_BYTES);
	for (size_t i = 0; i < size; i++)
		out[i] = (char)(out[i] == '-' ? '_' : toupper((unsigned char)out[i]));
	return out;
}

/* Calls ary_option_parse, and describes a failure in ERR. NAME is the flag or environment variable
 * that TEXT came from. */
static enum ary_status assign(const struct ary_option *option, const char *name, const char *text,
			      struct ary_config *out, struct ary_error *err)
{
	char range[ARY_OPTION_TEXT_BYTES];

	if (ary_option_parse(option, text, out))
		return ARY_OK;
	if ((option->kind == ARY_KIND_SIZE || option->kind == ARY_KIND_LIMIT) &&
	    ary_number_is_ambiguous_size(ary_bytes_of(text)))
		return ary_fail(err, ARY_INVALID,
				"%s: '%.64s' is ambiguous; write %.*s for powers of 1024, or the "
				"number of bytes",
				name, text, (int)ary_min_u64(strlen(text) - 1, 64), text);
	/* Do not echo a URL: it may contain a password, which must not appear on terminals or in
	 * log messages. */
	if (option->kind == ARY_KIND_URL)
		return ary_fail(err, ARY_INVALID, "%s takes %s", name,
				ary_option_range(option, range));
	return ary_fail(err, ARY_INVALID, "%s takes %s, not '%.64s'", name,
			ary_option_range(option, range), text);
}

static bool flag_matches(const struct ary_option *option, const char *name, size_t size)
{
	return strlen(option->flag) == size && memcmp(option->flag, name, size) == 0;
}

/* Fails with "unknown option" for WORD, the argument as it was typed. The SIZE bytes at NAME are
 * the option's name, without dashes. Suggests a similar option that one of COMMANDS (ARY_FOR_ bits)
 * takes. */
static enum ary_status refuse_option(uint64_t commands, const char *word, const char *name,
				     size_t size, struct ary_error *err)
{
	const struct ary_bytes bytes = {(const uint8_t *)name, size};
	const char *meant = ary_suggest_option(commands, bytes);
	int shown = size > 64 ? 64 : (int)size;
	int dashes = (int)(name - word);

	if (meant != NULL)
		return ary_fail(err, ARY_INVALID, "unknown option '%.*s%.*s'; did you mean --%s?",
				dashes, word, shown, name, meant);
	return ary_fail(err, ARY_INVALID, "unknown option '%.*s%.*s'%s", dashes, word, shown, name,
			dashes == 1 && commands != ARY_FOR_ANY
				? "; to use it as an argument, type -- before it"
				: "");
}

/* Looks up the option NAME, which has SIZE bytes, and sets *OUT to its index. Matches only the
 * options of the commands in the mask COMMANDS (ARY_FOR_ bits): two commands may use one name for
 * different options. */
static enum ary_status find_option(uint64_t commands, const char *name, size_t size, size_t *out,
				   struct ary_error *err)
{
	const struct ary_option *of_others = NULL;

	for (size_t i = 0; i < ARY_OPTION_COUNT; i++) {
		if (!flag_matches(&options[i], name, size))
			continue;
		if (options[i].commands & commands) {
			*out = i;
			return ARY_OK;
		}
		of_others = &options[i];
	}
	if (of_others != NULL)
		return ary_fail(err, ARY_INVALID, "this command does not take the option --%s",
				of_others->flag);
	return refuse_option(commands, name - 2, name, size, err);
}

/* Reads the option at WORD (`--flag` or `--flag=value`). Its value may be the next word. */
static enum ary_status read_option(struct parser *parser, const char *word, struct ary_error *err)
{
	const char *name = word + 2;
	size_t size = strcspn(name, "=");
	const char *value = name[size] == '=' ? name + size + 1 : NULL;
	char flag[ARY_OPTION_TEXT_BYTES];
	size_t at = 0;
	enum ary_status status = find_option(parser->command, name, size, &at, err);

	if (status != ARY_OK)
		return status;
	snprintf(flag, sizeof(flag), "--%s", options[at].flag);
	if (value == NULL && options[at].kind == ARY_KIND_BOOLEAN)
		value = "true";
	else if (value == NULL && parser->next < parser->count)
		value = parser->words[parser->next++];
	/* Refuse an empty value: `--tokens "$FILE"` with FILE unset must not turn tokens off. */
	if (value == NULL ||
	    (options[at].kind == ARY_KIND_STRING && strlen(value) < options[at].min))
		return ary_fail(err, ARY_INVALID, "%s needs a value", flag);
	/* The last one would win, and the user would believe that both prefixes are deleted. */
	if (parser->given[at] && at == ARY_OPTION_prefix && parser->command == ARY_FOR_RM)
		return ary_fail(err, ARY_INVALID, "rm takes one --prefix; run it once for each");
	if (parser->given[at] && at == ARY_OPTION_history_except)
		return ary_fail(err, ARY_INVALID, "give %s once, with commas between the prefixes",
				flag);
	/* The order of run's prefixes matters, so this one joins the arguments. */
	if (at == ARY_OPTION_optional) {
		parser->config->is_optional[parser->config->argument_count] = true;
		parser->config->arguments[parser->config->argument_count++] = value;
	}
	parser->config->is_repeated[at] = parser->given[at];
	parser->given[at] = true;
	return assign(&options[at], flag, value, parser->config, err);
}

/* Whether WORD, which begins with a dash, is a negative number after the KEY of set or incr. */
static bool is_negative_value(const struct parser *parser, const char *word)
{
	return parser->command & (ARY_FOR_SET | ARY_FOR_INCR) &&
	       parser->config->argument_count == 1 &&
	       isdigit((unsigned char)word[word[1] == '.' ? 2 : 1]);
}

/* Reads all words. `-` alone is an argument, and so is every word after `--`. */
static enum ary_status read_words(struct parser *parser, struct ary_error *err)
{
	struct ary_config *config = parser->config;
	bool only_arguments = false;
	enum ary_status status;

	while (parser->next < parser->count) {
		const char *word = parser->words[parser->next++];

		if (only_arguments || word[0] != '-' || word[1] == '\0' ||
		    is_negative_value(parser, word)) {
			config->arguments[config->argument_count++] = word;
			continue;
		}
		/* The word could be meant for `lock`, or for the command that `lock` runs. */
		if (parser->command == ARY_FOR_LOCK && config->argument_count > 1)
			return ary_fail(err, ARY_INVALID, "type -- between KEY and COMMAND");
		if (strcmp(word, "--") == 0) {
			only_arguments = true;
			config->arguments_before_dashes = config->argument_count;
			continue;
		}
		if (strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0) {
			config->help = true;
			while (parser->next < parser->count && !config->help_all)
				config->help_all = strcmp(parser->words[parser->next++], "--all") ==
						   0;
			return ARY_OK;
		}
		if (word[1] != '-')
			return refuse_option(parser->command, word, word + 1,
					     strcspn(word + 1, "="), err);
		status = read_option(parser, word, err);
		if (status != ARY_OK)
			return status;
	}
	return ARY_OK;
}

/* Makes the argument of list, watch, log and diff their --prefix. That of undo must be a flag:
 * an unset variable in its place would leave no word, and so undo all keys. */
static enum ary_status read_prefix_argument(struct parser *parser, struct ary_error *err)
{
	const uint64_t commands = ARY_FOR_LIST | ARY_FOR_WATCH | ARY_FOR_LOG | ARY_FOR_DIFF;
	struct ary_config *config = parser->config;

	if (parser->command == ARY_FOR_WATCH && config->is_repeated[ARY_OPTION_prefix])
		return ary_fail(err, ARY_INVALID, "give one --prefix; run watch once for each");
	if (!(parser->command & commands) || config->argument_count == 0)
		return ARY_OK;
	if (parser->given[ARY_OPTION_prefix])
		return ary_fail(err, ARY_INVALID, "give PREFIX or --prefix, not both");
	parser->given[ARY_OPTION_prefix] = true;
	config->prefix = config->arguments[0];
	return ARY_OK;
}

/* Returns the index of the option --FLAG of the parser's command, or ARY_OPTION_COUNT if the
 * command has no such option. */
static size_t option_of(const struct parser *parser, const char *flag)
{
	for (size_t i = 0; i < ARY_OPTION_COUNT; i++)
		if (options[i].commands & parser->command && strcmp(options[i].flag, flag) == 0)
			return i;
	return ARY_OPTION_COUNT;
}

/* Returns the ARY_FOR_ bit that marks the options of the other mode: ARY_FOR_DIRECTORY if the
 * command runs with --server, ARY_FOR_SERVER if it runs with --dir. Returns 0 for a command that
 * has only one mode. */
static uint64_t inapplicable_bit(const struct parser *parser)
{
	if (!(parser->command & ARY_FOR_DATA))
		return 0;
	return parser->config->on_server ? ARY_FOR_DIRECTORY : ARY_FOR_SERVER;
}

static bool uses_server(const struct parser *parser)
{
	return parser->command & ARY_FOR_CLIENT && inapplicable_bit(parser) != ARY_FOR_SERVER;
}

/* Refuses flags that do not apply to the mode (--dir or --server), rather than ignore them. */
static enum ary_status check_flags(const struct parser *parser, struct ary_error *err)
{
	const char *what = parser->config->on_server ? "server" : "directory";

	for (size_t i = 0; i < ARY_OPTION_COUNT; i++) {
		if (parser->given[i] && options[i].commands & inapplicable_bit(parser))
			return ary_fail(err, ARY_INVALID, "--%s does not apply to a %s",
					options[i].flag, what);
	}
	return ARY_OK;
}

/* Decides whether the command works on a directory or on a server. If the environment names both,
 * the server wins: the user may have set ARYAVARTH_DIR just for `serve` and `verify`, and a running
 * server keeps its directory locked. */
static enum ary_status choose_store(struct parser *parser, struct ary_error *err)
{
	char name[ARY_OPTION_TEXT_BYTES];
	size_t server = option_of(parser, "server");
	size_t dir = option_of(parser, "dir");

	if (server == ARY_OPTION_COUNT || dir == ARY_OPTION_COUNT)
		return ARY_OK;
	if (parser->given[server] && parser->given[dir])
		return ary_fail(err, ARY_INVALID, "--dir and --server exclude each other");
	bool names_shards = parser->command == ARY_FOR_RESTORE &&
			    parser->config->argument_count > 1;
	if (names_shards && (parser->given[server] || parser->given[dir]))
		return ary_fail(err, ARY_INVALID,
				"too many arguments: give one FOLDER with --server or --dir, or "
				"FOLDER and the addresses of shards without those options");
	parser->config->on_server =
		names_shards || parser->given[server] ||
		(!parser->given[dir] &&
		 ary_variable_is_set(ary_option_environment(&options[server], name)));
	return check_flags(parser, err);
}

/* Sets each option that no flag has set: from its environment variable, or else to its default, if
 * it has one. */
static enum ary_status fill_defaults(struct parser *parser, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	for (size_t i = 0; i < ARY_OPTION_COUNT && status == ARY_OK; i++) {
		const struct ary_option *option = &options[i];
		char name[ARY_OPTION_TEXT_BYTES] = "";
		const char *text;

		parser->config->is_set[i] = parser->given[i];
		if (parser->given[i])
			continue;
		if (option->commands & parser->command &&
		    !(option->commands & inapplicable_bit(parser)))
			parser->config->variables[i] =
				ary_variable_read(ary_option_environment(option, name));
		text = parser->config->variables[i];
		parser->config->is_set[i] = text != NULL;
		if (text == NULL)
			text = option->fallback;
		if (*text || (option->kind != ARY_KIND_URL && option->kind != ARY_KIND_ADDRESS))
			status = assign(option, name, text, parser->config, err);
	}
	return status;
}

enum ary_status ary_option_skip(char *const *words, int count, int *at, struct ary_error *err)
{
	const char *word = words[*at];
	size_t size = strcspn(word, "=");
	size_t option = 0;
	enum ary_status status;

	if (strncmp(word, "--", 2) != 0 || word[2] == '\0')
		return refuse_option(ARY_FOR_ANY, word, word + 1, size - 1, err);
	status = find_option(ARY_FOR_ANY, word + 2, size - 2, &option, err);
	if (status != ARY_OK)
		return status;
	*at += word[size] == '=' || options[option].kind == ARY_KIND_BOOLEAN ? 1 : 2;
	if (*at > count)
		return ary_fail(err, ARY_INVALID, "%s needs a value", word);
	return ARY_OK;
}

enum ary_status ary_config_load(uint64_t command, int count, char *const *words,
				struct ary_config *out, struct ary_error *err)
{
	struct ary_config config = {.help = false};
	struct parser parser = {
		.command = command,
		.count = count,
		.words = words,
		.config = &config,
	};
	enum ary_status status;

	config.arguments = ary_alloc(((size_t)count + 1) * sizeof(*config.arguments));
	config.is_optional = ary_alloc(((size_t)count + 1) * sizeof(*config.is_optional));
	status = read_words(&parser, err);
	if (status == ARY_OK && !config.help)
		status = read_prefix_argument(&parser, err);
	if (status == ARY_OK && !config.help)
		status = choose_store(&parser, err);
	if (status == ARY_OK && !config.help)
		status = fill_defaults(&parser, err);
	if (status == ARY_OK && !config.help)
		status = ary_except_list_check(config.history_except, err);
	if (status == ARY_OK && !config.help && uses_server(&parser))
		status = ary_client_token_load(config.token_file, &config.token, err);
	if (status != ARY_OK) {
		ary_config_release(&config);
		return status;
	}
	*out = config;
	return ARY_OK;
}

enum ary_status ary_config_check_history_max(const struct ary_config *config, struct ary_error *err)
{
	const uint64_t day_seconds = 86400;
	uint64_t seconds_min = config->history_seconds + 2 * day_seconds;

	if (config->history_max_seconds == 0 || config->history_max_seconds >= seconds_min)
		return ARY_OK;
	return ary_fail(err, ARY_INVALID,
			"--history-max must exceed --history by two days; raise it to %" PRIu64
			"d, or lower --history",
			(seconds_min + day_seconds - 1) / day_seconds);
}

void ary_config_release(struct ary_config *config)
{
	for (size_t i = 0; i < ARY_OPTION_COUNT; i++) {
		free(config->variables[i]);
		config->variables[i] = NULL;
	}
	free(config->token);
	config->token = NULL;
	free(config->arguments);
	config->arguments = NULL;
	free(config->is_optional);
	config->is_optional = NULL;
	config->argument_count = 0;
}
