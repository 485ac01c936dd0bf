/* SPDX-License-Identifier: MIT */
#include "app/command.h"

enum ary_exit ary_cmd_restore(const struct ary_config *config)
{
	(void)config;
	return ARY_EXIT_USAGE;
}
