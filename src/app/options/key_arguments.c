/* SPDX-License-Identifier: MIT */
#include "app/options/key_arguments.h"

#include <inttypes.h>

#include "app/options/console.h"
#include "base/etag.h"
#include "base/number.h"

enum ary_exit ary_key_arguments_check(const struct ary_config *config, struct ary_bytes key)
{
	if (key.size == 0)
		return ary_complain(ARY_EXIT_USAGE, "a key has at least one byte");
	if (!config->on_server && key.size > config->max_key_bytes)
		return ary_complain(ARY_EXIT_USAGE,
				    "the key has %zu bytes, and --max-key-bytes is %" PRIu64,
				    key.size, config->max_key_bytes);
	return ARY_EXIT_OK;
}

static enum ary_exit read_precondition(const struct ary_config *config, struct ary_change *out)
{
	struct ary_bytes text = ary_bytes_of(config->if_match);
	struct ary_error err;

	out->has_if_seq = config->if_absent || text.size > 0;
	out->if_seq = 0;
	if (text.size == 0)
		return ARY_EXIT_OK;
	if (config->if_absent)
		return ary_complain(ARY_EXIT_USAGE,
				    "--if-absent and --if-match exclude each other");
	/* A revision may also come as the ETag of a response, in quotes. */
	(void)ary_etag_unquote(&text);
	if (ary_parse_u64(text, &out->if_seq) && out->if_seq <= ARY_SEQ_MAX)
		return ARY_EXIT_OK;
	(void)ary_fail(&err, ARY_INVALID,
		       "--if-match takes a revision, the seq of 'aryavarth stat', not '%.64s'",
		       config->if_match);
	return ary_complain(ARY_EXIT_USAGE, "%s", err.text);
}

enum ary_exit ary_key_arguments_read(const struct ary_config *config, struct ary_change *out)
{
	enum ary_exit code;

	out->key = ary_bytes_of(config->arguments[0]);
	code = ary_key_arguments_check(config, out->key);
	return code == ARY_EXIT_OK ? read_precondition(config, out) : code;
}
