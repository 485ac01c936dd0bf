/* SPDX-License-Identifier: MIT */
/* Runs a command of the user in the shell. Its standard input comes from this process; its output
 * and errors go where those of this process go.
 *
 * Threads: each process belongs to one thread. SIGPIPE must be ignored. */
#ifndef ARY_ENV_PROCESS_H
#define ARY_ENV_PROCESS_H

#include "base/attr.h"
#include "base/bytes.h"
#include "base/status.h"

struct ary_process;

/* Starts COMMAND. It gets the environment of this process and the COUNT texts in VARIABLES, each
 * `NAME=value`, which replace variables of the same name. Returns owned. NO_MEMORY, IO. */
ARY_MUST_CHECK enum ary_status ary_process_start(const char *command, const char *const *variables,
						 size_t count, struct ary_process **out,
						 struct ary_error *err);

/* Gives BYTES to the command, and waits until it has room for them. What a command does not want to
 * read is dropped. IO. */
ARY_MUST_CHECK enum ary_status ary_process_write(struct ary_process *process,
						 struct ary_bytes bytes, struct ary_error *err);

/* Takes PROCESS: ends its standard input and waits until it has ended. Returns its exit status; for
 * a command that a signal ended, 128 and the number of the signal, as the shell does. */
int ary_process_wait(struct ary_process *process);

#endif
