/* SPDX-License-Identifier: MIT */
/* The variables folder hands the keys of a prefix to programs: as an environment (`run`), or as a
 * file (`export --format`). Both get a whole snapshot of the prefix, or fail. The values may be
 * secrets, so they go to no temporary file and into no message.
 *
 * The functions that return an exit code print errors to standard error.
 *
 * Threads: one. Limits: 4 MiB for a value, and 16 MiB in all. */
#ifndef ARY_APP_VARIABLES_VARIABLES_H
#define ARY_APP_VARIABLES_VARIABLES_H

#include "app/command.h"
#include "base/bytes.h"

struct ary_variable {
	char *text; /* ends in NAME=VALUE and a NUL; owned. The three views borrow from it. */
	struct ary_bytes key;
	struct ary_bytes name; /* `key` without its prefix, and flattened if --flatten says so */
	struct ary_bytes value;
	const char *defect; /* why `value` is left out; NULL: it is whole, and has no NUL */
	/* Private. */
	size_t order; /* of two variables with one name, the higher one counts */
	uint64_t expires_ms;
	bool is_removed;
};

/* The caller sets the first three fields, and zeroes the others. */
struct ary_variables {
	const struct ary_config *config;
	bool (*is_name)(struct ary_bytes name); /* other keys are skipped, with a warning */
	const bool *is_optional;    /* for each prefix: it may be empty; NULL: none may */
	struct ary_variable *items; /* sorted by name, without repeats */
	size_t count;
	/* Private. */
	size_t capacity;
	size_t changes;
	size_t held_bytes;
};

/* Reads the COUNT PREFIXES from the server or directory of `config`. A later prefix wins. Fails if
 * a feed is incomplete, or if two keys of a prefix are flattened to one name. Fails with
 * ARY_EXIT_MISS if a required prefix has no variable. Release VARIABLES whatever the result. */
enum ary_exit ary_variables_load(struct ary_variables *variables, const char *const *prefixes,
				 size_t count);

/* Prints REASON and the key of VARIABLE. Returns ARY_EXIT_STORE. */
enum ary_exit ary_variables_refuse(const struct ary_variable *variable, const char *reason);

void ary_variables_release(struct ary_variables *variables);

/* The command `export --format`. */
enum ary_exit ary_variables_export(const struct ary_config *config);

#endif
