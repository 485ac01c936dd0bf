/* SPDX-License-Identifier: MIT */
#include "env/container.h"

#include <unistd.h>

#include "env/variable.h"

bool ary_is_in_container(void)
{
	return access("/.dockerenv", F_OK) == 0 || access("/run/.containerenv", F_OK) == 0 ||
	       ary_variable_is_set("container") || ary_variable_is_set("KUBERNETES_SERVICE_HOST");
}
