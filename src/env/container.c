/* SPDX-License-Identifier: MIT */
#include "env/container.h"

#include <stdlib.h>
#include <unistd.h>

static bool has_variable(const char *name)
{
	const char *value = getenv(name); /* NOLINT(concurrency-mt-unsafe): nobody changes it */

	return value != NULL && *value != '\0';
}

bool ary_is_in_container(void)
{
	return access("/.dockerenv", F_OK) == 0 || access("/run/.containerenv", F_OK) == 0 ||
	       has_variable("container") || has_variable("KUBERNETES_SERVICE_HOST");
}
