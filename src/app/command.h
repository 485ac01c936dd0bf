/* SPDX-License-Identifier: MIT */
/* The command-line program. One table (command_table.c) lists the subcommands, and drives dispatch,
 * help, the manual page and shell completion.
 *
 * The subcommands are in app/commands, except `serve`, which is in app/serve. Each ary_cmd_*
 * function gets the parsed options, with the number of arguments already checked. It prints its
 * results to standard output and its errors to standard error, and returns the exit status. */
#ifndef ARY_APP_COMMAND_H
#define ARY_APP_COMMAND_H

#include <stddef.h>

#include "app/options/config.h"
#include "env/env.h"
#include "store/store.h"

/* The monotonic clock, for a command's timeouts. */
static inline uint64_t ary_command_now_ms(void)
{
	return ary_monotonic_ms(ary_env_posix());
}

/* The exit statuses of the program. Scripts rely on these numbers. */
enum ary_exit {
	ARY_EXIT_OK = 0,
	ARY_EXIT_MISS = 1,  /* a negative answer, such as a missing key; see `on_miss` */
	ARY_EXIT_USAGE = 2, /* the command line or the environment is wrong; nothing was done */
	ARY_EXIT_STORE = 3, /* store, server, disk, input or output failed; see standard error */
};

/* The headings of `aryavarth help`, in their order. */
enum ary_command_group {
	ARY_GROUP_KEYS,
	ARY_GROUP_PROGRAMS,
	ARY_GROUP_DATA,
	ARY_GROUP_SERVER,
	ARY_GROUP_CLUSTER,
	ARY_GROUP_ABOUT,
	ARY_GROUP_COUNT
};

struct ary_command {
	const char *name;
	uint64_t bit;	       /* this command's ARY_FOR_* bit, which selects its options */
	const char *arguments; /* as shown in the synopsis; empty when there are none */
	const char *choices;   /* valid first arguments, for completion; NULL: any */
	size_t arguments_min;
	size_t arguments_max;
	enum ary_command_group group;
	/* The words after the name in each usage line, each with a newline; NULL: `arguments`. */
	const char *usage;
	const char *help;     /* one-line summary */
	const char *more;     /* the longer description; a newline begins another paragraph */
	const char *examples; /* runnable lines, each with a newline */
	/* What the exit statuses 0 to 3 mean. Empty: the command never has the status. NULL: the
	 * usual meaning, which for `on_miss` is "never". */
	const char *on_ok;
	const char *on_miss;
	const char *on_usage;
	const char *on_failure;
	/* Hints shown for too few and for too many arguments; may be NULL. */
	const char *if_missing;
	const char *if_too_many;
	enum ary_exit (*run)(const struct ary_config *config);
};

/* Returns the table of all commands, which is static. *COUNT_OUT gets its number of rows. */
const struct ary_command *ary_commands(size_t *count_out);

/* The command called NAME, or NULL. */
const struct ary_command *ary_command_find(const char *name);

/* Prints to standard error that WORD is not a command, and suggests a similar command. Returns
 * ARY_EXIT_USAGE. */
enum ary_exit ary_command_unknown(const char *word);

/* Runs the command line in WORDS, which does not include the program's own name. Returns
 * the exit status. */
enum ary_exit ary_command_run(int count, char *const *words);

enum ary_exit ary_cmd_serve(const struct ary_config *config);
enum ary_exit ary_cmd_set(const struct ary_config *config);
enum ary_exit ary_cmd_get(const struct ary_config *config);
enum ary_exit ary_cmd_stat(const struct ary_config *config);
enum ary_exit ary_cmd_rm(const struct ary_config *config);
enum ary_exit ary_cmd_incr(const struct ary_config *config);
enum ary_exit ary_cmd_expire(const struct ary_config *config);
enum ary_exit ary_cmd_patch(const struct ary_config *config);
enum ary_exit ary_cmd_list(const struct ary_config *config);
enum ary_exit ary_cmd_compact(const struct ary_config *config);
enum ary_exit ary_cmd_verify(const struct ary_config *config);
enum ary_exit ary_cmd_salvage(const struct ary_config *config);
enum ary_exit ary_cmd_export(const struct ary_config *config);
enum ary_exit ary_cmd_import(const struct ary_config *config);
enum ary_exit ary_cmd_backup(const struct ary_config *config);
enum ary_exit ary_cmd_restore(const struct ary_config *config);
enum ary_exit ary_cmd_lock(const struct ary_config *config);
enum ary_exit ary_cmd_run(const struct ary_config *config);
enum ary_exit ary_cmd_log(const struct ary_config *config);
enum ary_exit ary_cmd_diff(const struct ary_config *config);
enum ary_exit ary_cmd_undo(const struct ary_config *config);
enum ary_exit ary_cmd_watch(const struct ary_config *config);
enum ary_exit ary_cmd_stats(const struct ary_config *config);
enum ary_exit ary_cmd_health(const struct ary_config *config);
enum ary_exit ary_cmd_cluster(const struct ary_config *config);
enum ary_exit ary_cmd_cluster_key(const struct ary_config *config);
enum ary_exit ary_cmd_move(const struct ary_config *config);
enum ary_exit ary_cmd_placement(const struct ary_config *config);
enum ary_exit ary_cmd_token(const struct ary_config *config);
enum ary_exit ary_cmd_version(const struct ary_config *config);
enum ary_exit ary_cmd_help(const struct ary_config *config);

#endif
