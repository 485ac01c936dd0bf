/* SPDX-License-Identifier: MIT */
/* The entry point. command.c finds the command to run. */
#include <signal.h>
#include <stdlib.h>

#include "app/command.h"
#include "app/options/console.h"
#include "env/input.h"

int main(int argc, char **argv)
{
	enum ary_exit code;

	ary_standard_streams_secure();
	/* Writing to a closed pipe, or beyond the limit for file sizes, must return an error
	 * instead of ending the process. */
	signal(SIGPIPE, SIG_IGN);
	signal(SIGXFSZ, SIG_IGN);
	code = ary_command_run(argc > 0 ? argc - 1 : 0, argv + 1);
	return (int)ary_console_finish(code);
}
