/* SPDX-License-Identifier: MIT */
#include "app/options/secret_file.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "env/input.h"

/* The shortest peer key. Generated tokens and private keys are longer. */
enum { SECRET_BYTES_MIN = 32 };

/* A slash alone makes no path, because base64 has slashes too. */
static bool has_first_component(const char *path)
{
	char *first = ary_strdup(path);
	size_t slashes = strspn(first, "/");

	first[slashes + strcspn(first + slashes, "/")] = '\0';
	bool exists = ary_input_exists(first);
	free(first);
	return exists;
}

enum ary_status ary_secret_file_check(const char *flag, const char *path, struct ary_error *err)
{
	if (strlen(path) < SECRET_BYTES_MIN || has_first_component(path))
		return ARY_OK;
	return ary_fail(err, ARY_INVALID,
			"%s: there is no such file or folder; give the name of a file, not its "
			"content (the value may be a secret, so it is not shown)",
			flag);
}
