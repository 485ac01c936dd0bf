/* SPDX-License-Identifier: MIT */
/* The options folder parses the command line, and has the console I/O that all commands share. One
 * X-macro table, config.def, defines every option: its field in struct ary_config, flag,
 * environment variable, default and help.
 *
 * A flag overrides the environment variable ARYAVARTH_*, which overrides the default. The config
 * does not change once the command runs.
 *
 * Threads: load on one, read on any. */
#ifndef ARY_APP_OPTIONS_CONFIG_H
#define ARY_APP_OPTIONS_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/diag.h"
#include "base/number.h"
#include "base/status.h"
#include "net/socket.h"
#include "store/store.h"

#define ARY_KIB UINT64_C(1024)
#define ARY_MIB (1024 * ARY_KIB)
#define ARY_GIB (1024 * ARY_MIB)
#define ARY_TIB (1024 * ARY_GIB)

/* The commands that an option is for, as bits. */
enum {
	ARY_FOR_SERVE = 1 << 0,
	ARY_FOR_SET = 1 << 1,
	ARY_FOR_GET = 1 << 2,
	ARY_FOR_RM = 1 << 3,
	ARY_FOR_LIST = 1 << 4,
	ARY_FOR_COMPACT = 1 << 5,
	ARY_FOR_STATS = 1 << 6,
	ARY_FOR_HEALTH = 1 << 7,
	ARY_FOR_VERSION = 1 << 8,
	ARY_FOR_HELP = 1 << 9,
	ARY_FOR_VERIFY = 1 << 10,
	ARY_FOR_EXPORT = 1 << 11,
	ARY_FOR_IMPORT = 1 << 12,
	ARY_FOR_WATCH = 1 << 13,
	ARY_FOR_TOKEN = 1 << 14,
	ARY_FOR_SALVAGE = 1 << 15,
	ARY_FOR_CLUSTER = 1 << 16,
	ARY_FOR_CLUSTER_KEY = 1 << 17,
	ARY_FOR_UNDO = 1 << 18,
	ARY_FOR_MOVE = 1 << 19,
	ARY_FOR_PLACEMENT = 1 << 20,
	ARY_FOR_INCR = 1 << 21,
	ARY_FOR_EXPIRE = 1 << 22,
	ARY_FOR_PATCH = 1 << 23,
	ARY_FOR_STAT = 1 << 24,
	ARY_FOR_LOCK = 1 << 25,
	ARY_FOR_BACKUP = 1 << 26,
	ARY_FOR_RESTORE = 1 << 27,
	ARY_FOR_RUN = 1 << 28,
	ARY_FOR_LOG = 1 << 29,
	ARY_FOR_DIFF = 1 << 30,
	/* These commands change a value without replacing it. */
	ARY_FOR_UPDATE = ARY_FOR_INCR | ARY_FOR_EXPIRE | ARY_FOR_PATCH,
	ARY_FOR_WRITE = ARY_FOR_SERVE | ARY_FOR_SET | ARY_FOR_RM | ARY_FOR_IMPORT | ARY_FOR_UNDO |
			ARY_FOR_UPDATE | ARY_FOR_RESTORE,
	ARY_FOR_STORE = ARY_FOR_WRITE | ARY_FOR_GET | ARY_FOR_LIST | ARY_FOR_COMPACT |
			ARY_FOR_STATS | ARY_FOR_EXPORT | ARY_FOR_STAT | ARY_FOR_BACKUP |
			ARY_FOR_RUN | ARY_FOR_LOG | ARY_FOR_DIFF,
	/* These commands work on a directory or on a server. */
	ARY_FOR_DATA = ARY_FOR_STORE & ~ARY_FOR_SERVE,
	/* These commands send requests to a server. */
	ARY_FOR_CLIENT = ARY_FOR_DATA | ARY_FOR_HEALTH | ARY_FOR_WATCH | ARY_FOR_CLUSTER |
			 ARY_FOR_MOVE | ARY_FOR_PLACEMENT | ARY_FOR_LOCK,
};

/* The option applies to a single invocation, so it has no environment variable. */
#define ARY_FOR_FLAG_ONLY (UINT64_C(1) << 32)
/* The option applies only with --dir. A server uses the setting that it was started with. */
#define ARY_FOR_DIRECTORY (UINT64_C(1) << 33)
/* The option applies only with --server. */
#define ARY_FOR_SERVER (UINT64_C(1) << 34)
/* Most people never need the option; only `help --all` shows it, after the others. */
#define ARY_FOR_TUNING (UINT64_C(1) << 35)
/* The option applies to every command. */
#define ARY_FOR_ANY (ARY_FOR_FLAG_ONLY - 1)

/* How the value of an option is parsed, and the type of its field. */
enum ary_option_kind {
	ARY_KIND_STRING,  /* any bytes */
	ARY_KIND_LINE,	  /* printable ASCII, for an HTTP header */
	ARY_KIND_ORIGINS, /* origins of web pages, separated by commas */
	ARY_KIND_HOSTS,	  /* host names, separated by commas */
	ARY_KIND_URL,	  /* the address of a server; NULL if it is not set and has no default */
	ARY_KIND_SIZE,	  /* bytes: 4096, 64k, 4MiB */
	ARY_KIND_LIMIT,	  /* as SIZE, or `none` for 0, or `auto` for UINT64_MAX */
	ARY_KIND_COUNT,
	ARY_KIND_DURATION, /* milliseconds: 500, 500ms, 5s */
	ARY_KIND_SECONDS,  /* seconds: 30, 30s, 15m, 7d */
	ARY_KIND_TTL,	   /* as SECONDS, or `none` for 0 */
	ARY_KIND_BOOLEAN,
	ARY_KIND_DURABILITY,
	ARY_KIND_LEVEL,
	ARY_KIND_ADDRESS,  /* `host` is empty if it is not set and has no default */
	ARY_KIND_REVISION, /* a revision, `now` for UINT64_MAX, or `reset` for ARY_SEQ_MAX */
};

typedef const char *ary_field_STRING;
typedef const char *ary_field_LINE;
typedef const char *ary_field_ORIGINS;
typedef const char *ary_field_HOSTS;
typedef const char *ary_field_URL;
typedef uint64_t ary_field_SIZE;
typedef uint64_t ary_field_LIMIT;
typedef uint64_t ary_field_COUNT;
typedef uint64_t ary_field_DURATION;
typedef uint64_t ary_field_SECONDS;
typedef uint64_t ary_field_TTL;
typedef bool ary_field_BOOLEAN;
typedef enum ary_durability ary_field_DURABILITY;
typedef enum ary_diag_level ary_field_LEVEL;
typedef struct ary_address ary_field_ADDRESS;
typedef uint64_t ary_field_REVISION;

/* The index of each row of config.def. */
enum ary_option_id {
#define OPTION(field, flag, kind, argument, fallback, min, max, commands, help) ARY_OPTION_##field,
#include "app/options/config.def"
#undef OPTION
	ARY_OPTION_COUNT
};

struct ary_config {
#define OPTION(field, flag, kind, argument, fallback, min, max, commands, help) \
	ary_field_##kind field;
#include "app/options/config.def"
#undef OPTION
	bool is_set[ARY_OPTION_COUNT]; /* the option was set by a flag or environment variable */
	bool is_repeated[ARY_OPTION_COUNT]; /* the flag was given again; its last value counts */
	char *variables[ARY_OPTION_COUNT];  /* each variable in use, or inherited text; owned */
	/* --help or -h was given. Of the words after it, only --all then counts, and neither
	 * environment variables nor defaults are applied. */
	bool help;
	/* the command can use a server or a directory, and this time uses `server`, not `dir` */
	bool on_server;
	bool follows_memory; /* --memory-bytes is auto; set by ary_resources_apply */
	/* from --token-file or ARYAVARTH_TOKEN; owned; NULL: none, or the command uses no server */
	char *token;
	const char **arguments; /* the words that are not options; the array is owned, the
				   * words are borrowed */
	bool *is_optional;	/* for each argument: it is the value of an --optional; owned */
	size_t argument_count;
	size_t arguments_before_dashes; /* how many arguments precede `--`; 0 without that word */
};

/* A row of config.def. */
struct ary_option {
	const char *flag; /* without the dashes */
	enum ary_option_kind kind;
	const char *argument; /* name of the value in the help; empty for a boolean */
	const char *fallback; /* the default, as it would be typed */
	uint64_t min;
	uint64_t max;
	uint64_t commands;
	const char *help;
	size_t offset; /* of the option's field in struct ary_config */
};

/* Returns the option table, borrowed until the process ends. *COUNT_OUT is its number of rows. */
const struct ary_option *ary_options(size_t *count_out);

/* Fills OUT for COMMAND (one ARY_FOR_ bit) from WORDS and from the environment. Borrows WORDS as
 * long as OUT is used. Release OUT only after OK.
 *
 * Some commands have two modes: they work on a directory or on a server. A flag, --dir or --server,
 * selects the mode. Without such a flag, the command uses the server that the environment names, or
 * else the directory. Environment variables that apply only to the other mode are ignored.
 *
 * Fails with INVALID if an option is unknown or belongs to another command, or if its value is
 * missing, malformed or out of range. The text of ERR names the option and its valid values. Also
 * fails with INVALID if a flag does not apply to the mode, or if both --dir and --server are
 * given, or if the token cannot be read. */
ARY_MUST_CHECK enum ary_status ary_config_load(uint64_t command, int count, char *const *words,
					       struct ary_config *out, struct ary_error *err);

void ary_config_release(struct ary_config *config);

/* Fails with INVALID if --history-max is too short for --history. */
ARY_MUST_CHECK enum ary_status ary_config_check_history_max(const struct ary_config *config,
							    struct ary_error *err);

/* Advances *AT past the option at WORDS[*AT] and its value. WORDS has COUNT entries. The option may
 * belong to any command. Fails with INVALID if no command has the option, or if its value is
 * missing. */
ARY_MUST_CHECK enum ary_status ary_option_skip(char *const *words, int count, int *at,
					       struct ary_error *err);

enum { ARY_OPTION_TEXT_BYTES = 96 };

/* Describes the valid values of OPTION in OUT ("a size from 512 to 1TiB", "true or false"). Returns
 * OUT. */
const char *ary_option_range(const struct ary_option *option, char out[ARY_OPTION_TEXT_BYTES]);

/* Writes the name of OPTION's environment variable to OUT, or an empty string if it has
 * none. Returns OUT. */
const char *ary_option_environment(const struct ary_option *option,
				   char out[ARY_OPTION_TEXT_BYTES]);

/* Parses TEXT as the value of OPTION, and stores it in that option's field of OUT. OUT may then
 * point into TEXT. Returns false if TEXT is not a valid value. */
ARY_MUST_CHECK bool ary_option_parse(const struct ary_option *option, const char *text,
				     struct ary_config *out);

#endif
