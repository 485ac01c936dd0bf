/* SPDX-License-Identifier: MIT */
/* Reads the environment variables that people set.
 *
 * Threads: any, because nothing changes the environment. */
#ifndef ARY_ENV_VARIABLE_H
#define ARY_ENV_VARIABLE_H

#include <stdbool.h>

/* Returns the value of the variable NAME, owned; NULL: it is unset or empty. Removes the CR that a
 * file with CRLF leaves at the end of the value, unless a file or folder has exactly that name. */
char *ary_variable_read(const char *name);

/* Whether ary_variable_read would return a value. */
bool ary_variable_is_set(const char *name);

/* Returns all variables as NAME=VALUE, then NULL. Returns borrowed until the process ends. */
char *const *ary_variable_list(void);

#endif
