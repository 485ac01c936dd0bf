/* SPDX-License-Identifier: MIT */
/* Runs a command of the user in the shell. Its standard input comes from this process; it inherits
 * standard output and standard error. Or replaces this process with a program of the user.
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

/* Writes BYTES to the command's standard input, and blocks while the pipe is full. The bytes are
 * dropped if the command has closed its input. Fails with IO. */
ARY_MUST_CHECK enum ary_status ary_process_write(struct ary_process *process,
						 struct ary_bytes bytes, struct ary_error *err);

/* Takes PROCESS: closes its standard input and waits until it exits. Returns its exit status, or
 * 128 plus the signal number if a signal killed it, as the shell does. */
int ary_process_wait(struct ary_process *process);

/* Replaces this process, which has one thread, with the program WORDS (then NULL). VARIABLES are as
 * for ary_process_start, and a PATH among them finds the program. Returns only after a failure,
 * with a shell's exit status for it. */
int ary_process_exec(const char *const *words, const char *const *variables, size_t count,
		     struct ary_error *err);

#endif
