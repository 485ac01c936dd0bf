/* SPDX-License-Identifier: MIT */
#include "env/variable.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"

char *ary_variable_read(const char *name)
{
	const char *text = getenv(name); /* NOLINT(concurrency-mt-unsafe): nobody changes it */
	struct stat status;
	size_t size;
	char *value;

	if (text == NULL)
		return NULL;
	size = strlen(text);
	if (size > 0 && text[size - 1] == '\r' && lstat(text, &status) != 0)
		while (size > 0 && text[size - 1] == '\r')
			size--;
	if (size == 0)
		return NULL;
	value = ary_strdup(text);
	value[size] = '\0';
	return value;
}

bool ary_variable_is_set(const char *name)
{
	char *value = ary_variable_read(name);
	bool is_set = value != NULL;

	free(value);
	return is_set;
}

char *const *ary_variable_list(void)
{
	static char *const none[] = {NULL};

	return environ != NULL ? environ : none;
}
