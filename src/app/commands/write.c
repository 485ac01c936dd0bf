/* SPDX-License-Identifier: MIT */
/* The commands set and rm. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "app/client/inner_server.h"
#include "app/client/remote.h"
#include "app/command.h"
#include "app/commands/rm_keys.h"
#include "app/options/console.h"
#include "app/options/key_arguments.h"
#include "base/number.h"
#include "change/change.h"
#include "log/placement_map.h"

/* Values that are longer than this are read and stored in parts. */
enum { LARGE_BYTES_MIN = 1024 * 1024 };

/* Sets *OUT to the value for the command `set`. That is its second argument, or, if the argument is
 * "-", standard input, which is read into BUF. If BUF is large, more may follow. */
static enum ary_exit get_value(const struct ary_config *config, struct ary_buf *buf,
			       struct ary_bytes *out)
{
	const char *word = config->arguments[1];
	uint64_t bytes_max = config->on_server ? UINT64_MAX : config->max_value_bytes;
	struct ary_error err;

	/* One more byte shows that the input is longer. */
	if (strcmp(word, "-") == 0 &&
	    (ary_console_read_some(ary_min_u64(LARGE_BYTES_MIN, bytes_max) + 1, buf, &err) !=
		     ARY_OK ||
	     ary_remote_check_input(buf->size, bytes_max, &err) != ARY_OK))
		return ary_local_refused(&err);
	*out = strcmp(word, "-") == 0 ? ary_buf_view(buf) : ary_bytes_of(word);
	if (out->size > bytes_max)
		return ary_complain(ARY_EXIT_USAGE,
				    "the value has %zu bytes, and --max-value-bytes is %" PRIu64,
				    out->size, config->max_value_bytes);
	return ARY_EXIT_OK;
}

enum ary_exit ary_cmd_set(const struct ary_config *config)
{
	struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.attributes.type = ary_bytes_trim(ary_bytes_of(config->type)),
		.ttl_s = config->ttl_seconds,
	};
	struct ary_buf buf = {.size = 0};
	enum ary_exit code = ary_key_arguments_read(config, &set);

	if (code == ARY_EXIT_OK && set.attributes.type.size > ARY_RECORD_TYPE_BYTES_MAX)
		code = ary_complain(ARY_EXIT_USAGE, "--type takes at most %d bytes",
				    ARY_RECORD_TYPE_BYTES_MAX);
	if (code == ARY_EXIT_OK)
		code = get_value(config, &buf, &set.value);
	if (code == ARY_EXIT_OK)
		code = ary_remote_write(config, &set, buf.size > LARGE_BYTES_MIN);
	ary_buf_release(&buf);
	return code;
}

static bool preview_key(void *context, struct ary_bytes key, uint64_t seq)
{
	(void)context;
	(void)seq;
	/* A delete by prefix spares the placement map. */
	if (!ary_bytes_equal(key, ary_bytes_of(ARY_PLACEMENT_KEY)))
		ary_rm_keys_preview(key);
	return ary_console_good();
}

static enum ary_exit remove_prefix(const struct ary_config *config)
{
	uint64_t deleted = 0;
	enum ary_exit code;

	if (config->argument_count > 0 || *config->if_match != '\0')
		return ary_complain(ARY_EXIT_USAGE,
				    "--prefix and --all take neither a KEY nor --if-match");
	if (*config->prefix == '\0' && !config->all)
		return ary_complain(ARY_EXIT_USAGE,
				    "an empty prefix deletes all keys; to do that, add --all");
	code = ary_inner_server_start(config,
				      config->rm_dry_run ? ARY_LOCAL_READ : ARY_LOCAL_WRITE);
	if (code != ARY_EXIT_OK)
		return code;
	if (!config->on_server &&
	    !ary_local_owns(ary_inner_server_store(), ary_bytes_of(config->prefix)))
		return ary_complain(ARY_EXIT_STORE, "nothing was deleted, because other shards own "
						    "some of these keys; use --server");
	if (config->rm_dry_run)
		return ary_remote_list(config, preview_key, NULL, NULL);
	code = ary_inner_server_stop(ary_remote_remove_prefix(config, &deleted));
	if (code == ARY_EXIT_OK)
		printf("deleted %" PRIu64 "\n", deleted);
	return code;
}

enum ary_exit ary_cmd_rm(const struct ary_config *config)
{
	if (config->is_set[ARY_OPTION_prefix] || config->all)
		return remove_prefix(config);
	if (config->argument_count == 0)
		return ary_complain(ARY_EXIT_USAGE,
				    "rm: an argument is missing. Give a KEY, or --prefix PREFIX");
	return ary_rm_keys(config);
}
