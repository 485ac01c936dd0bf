/* SPDX-License-Identifier: MIT */
#include "env/process.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "env/supervisor/supervisor.h"

struct ary_process {
	pid_t pid;
	int input;	      /* write end of the pipe to the command */
	bool is_input_closed; /* the command has closed its standard input */
};

/* Whether VARIABLE (`NAME=value`) has the same name as one of the COUNT texts in VARIABLES. */
static bool is_replaced(const char *variable, const char *const *variables, size_t count)
{
	size_t size = strcspn(variable, "=") + 1;

	for (size_t i = 0; i < count; i++)
		if (strncmp(variable, variables[i], size) == 0)
			return true;
	return false;
}

/* Returns the environment of this process with VARIABLES in it. The array is owned, and ends with
 * NULL; the texts are borrowed. */
static char **make_environment(const char *const *variables, size_t count)
{
	size_t own = 0;
	size_t used = 0;
	char **all;

	while (environ != NULL && environ[own] != NULL)
		own++;
	all = ary_alloc((own + count + 1) * sizeof(*all));
	for (size_t i = 0; i < own; i++)
		if (!is_replaced(environ[i], variables, count))
			all[used++] = environ[i];
	for (size_t i = 0; i < count; i++)
		all[used++] = (char *)variables[i]; /* posix_spawn does not change them */
	all[used] = NULL;
	return all;
}

/* Sets up posix_spawn so that the child inherits neither this process's ignored signals nor its
 * open files. An inherited connection would stay open as long as any descendant of the child
 * runs. */
static int prepare(posix_spawn_file_actions_t *actions, posix_spawnattr_t *attributes, int input)
{
	sigset_t defaults;
	int failed = posix_spawn_file_actions_adddup2(actions, input, STDIN_FILENO);

	sigemptyset(&defaults);
	sigaddset(&defaults, SIGPIPE);
	sigaddset(&defaults, SIGXFSZ);
	if (failed == 0)
		failed = posix_spawn_file_actions_addclosefrom_np(actions, STDERR_FILENO + 1);
	if (failed == 0)
		failed = posix_spawnattr_setsigdefault(attributes, &defaults);
	if (failed == 0)
		failed = posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSIGDEF);
	return failed;
}

/* Starts COMMAND with INPUT as its standard input. Returns 0 or an errno. */
static int spawn(const char *command, char *const *environment, int input, pid_t *pid_out)
{
	char *const words[] = {(char *)"sh", (char *)"-c", (char *)command, NULL};
	posix_spawn_file_actions_t actions;
	posix_spawnattr_t attributes;
	int failed = posix_spawn_file_actions_init(&actions);

	if (failed != 0)
		return failed;
	failed = posix_spawnattr_init(&attributes);
	if (failed == 0) {
		failed = prepare(&actions, &attributes, input);
		if (failed == 0)
			failed = posix_spawn(pid_out, "/bin/sh", &actions, &attributes, words,
					     environment);
		posix_spawnattr_destroy(&attributes);
	}
	posix_spawn_file_actions_destroy(&actions);
	return failed;
}

enum ary_status ary_process_start(const char *command, const char *const *variables, size_t count,
				  struct ary_process **out, struct ary_error *err)
{
	struct ary_process *process;
	char **environment;
	int ends[2];
	pid_t pid = 0;
	int failed;

	if (pipe2(ends, O_CLOEXEC) != 0)
		return ary_fail_errno(err, errno, "cannot make a pipe to a command");
	environment = make_environment(variables, count);
	failed = spawn(command, environment, ends[0], &pid);
	free(environment);
	close(ends[0]);
	if (failed != 0) {
		close(ends[1]);
		return ary_fail_errno(err, failed, "cannot start /bin/sh");
	}
	process = ary_alloc(sizeof(*process));
	*process = (struct ary_process){.pid = pid, .input = ends[1]};
	*out = process;
	return ARY_OK;
}

enum ary_status ary_process_write(struct ary_process *process, struct ary_bytes bytes,
				  struct ary_error *err)
{
	while (bytes.size > 0 && !process->is_input_closed) {
		ssize_t written = write(process->input, bytes.data, bytes.size);

		if (written >= 0) {
			bytes.data += written;
			bytes.size -= (size_t)written;
		} else if (errno == EPIPE) {
			process->is_input_closed = true;
		} else if (errno != EINTR) {
			return ary_fail_errno(err, errno, "cannot write to a command");
		}
	}
	return ARY_OK;
}

int ary_process_wait(struct ary_process *process)
{
	int status = 0;
	pid_t ended;

	close(process->input);
	do {
		ended = waitpid(process->pid, &status, 0);
	} while (ended < 0 && errno == EINTR);
	ARY_CHECK(ended == process->pid);
	free(process);
	return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

int ary_process_exec(const char *const *words, const char *const *variables, size_t count,
		     struct ary_error *err)
{
	const struct sigaction by_default = {.sa_handler = SIG_DFL};
	struct sigaction on_pipe, on_file_size;
	char **own = environ;

	environ = make_environment(variables, count);
	sigaction(SIGPIPE, &by_default, &on_pipe);
	sigaction(SIGXFSZ, &by_default, &on_file_size);
	execvp(words[0], (char *const *)words);
	int failed = errno;
	sigaction(SIGPIPE, &on_pipe, NULL);
	sigaction(SIGXFSZ, &on_file_size, NULL);
	free(environ);
	environ = own;
	(void)ary_fail_errno(err, failed, "cannot run %s", words[0]);
	return ary_supervisor_exec_status(failed);
}
