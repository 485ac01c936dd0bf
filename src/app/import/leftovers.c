/* SPDX-License-Identifier: MIT */
#include "app/import/leftovers.h"

#include "app/import/stored_keys.h"
#include "app/options/console.h"
#include "log/lock_mark.h"

enum { NAMES_MAX = 10, PAGES_MAX = 10 };

struct leftovers {
	const struct ary_import_files *files;
	unsigned count;
};

static enum ary_status name_key(void *context, const struct ary_stored_key *stored,
				struct ary_error *err)
{
	struct leftovers *leftovers = context;

	if (!ary_import_files_lack(leftovers->files, stored->key) ||
	    ary_lock_mark_has_suffix(stored->key))
		return ARY_OK;
	if (++leftovers->count > NAMES_MAX)
		return ary_fail(err, ARY_CANCELLED, "enough variables are named");
	ary_console_name("aryavarth: not in the file, but still in the store", stored->key);
	return ARY_OK;
}

void ary_leftovers_warn(const struct ary_import_files *files)
{
	const struct ary_config *config = files->config;
	struct leftovers leftovers = {.files = files};
	struct ary_connection remote;
	struct ary_error err;

	if (*config->import_prefix == '\0' || !ary_import_files_are_env(files) ||
	    ary_connection_open(config, ARY_LOCAL_READ, &remote) != ARY_EXIT_OK)
		return;
	enum ary_status status =
		ary_stored_keys_list_names(&remote, files, PAGES_MAX, name_key, &leftovers, &err);
	ary_connection_close(&remote);
	if (leftovers.count > 0)
		ary_warn("%simport --sync deletes such variables",
			 status == ARY_CANCELLED ? "and more; " : "");
}
