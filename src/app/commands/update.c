/* SPDX-License-Identifier: MIT */
/* The commands incr, expire and patch, which change a value without replacing it. They check all
 * arguments before they open a store. */
#include <inttypes.h>
#include <string.h>

#include "app/client/local.h"
#include "app/client/update.h"
#include "app/command.h"
#include "app/options/key_arguments.h"
#include "app/options/console.h"
#include "change/merge_patch.h"

static struct ary_update update_of(enum ary_update_kind kind, bool sets_ttl)
{
	return (struct ary_update){
		.kind = kind,
		.min = INT64_MIN,
		.max = INT64_MAX,
		.sets_ttl = sets_ttl,
	};
}

/* Parses TEXT, the value of the argument or option NAME. */
static enum ary_status read_integer(const char *name, const char *text, int64_t *out,
				    struct ary_error *err)
{
	if (ary_update_parse_counter(ary_bytes_of(text), out))
		return ARY_OK;
	return ary_fail(err, ARY_INVALID, "%s takes a signed 64-bit integer, not '%.64s'", name,
			text);
}

static enum ary_status read_increment(const struct ary_config *config, struct ary_update *out,
				      struct ary_error *err)
{
	const char *amount = config->argument_count > 1 ? config->arguments[1] : "1";
	enum ary_status status = read_integer("N", amount, &out->delta, err);

	if (status == ARY_OK && *config->min != '\0')
		status = read_integer("--min", config->min, &out->min, err);
	if (status == ARY_OK && *config->max != '\0')
		status = read_integer("--max", config->max, &out->max, err);
	if (status == ARY_OK && out->min > out->max)
		status = ary_fail(err, ARY_INVALID, "--min is greater than --max");
	return status;
}

enum ary_exit ary_cmd_incr(const struct ary_config *config)
{
	struct ary_update update =
		update_of(ARY_UPDATE_INCREMENT, config->is_set[ARY_OPTION_incr_ttl_seconds]);
	struct ary_change change = {.op = ARY_CHANGE_SET, .ttl_s = config->incr_ttl_seconds};
	enum ary_exit code = ary_key_arguments_read(config, &change);
	struct ary_error err;

	if (code != ARY_EXIT_OK)
		return code;
	if (read_increment(config, &update, &err) != ARY_OK)
		return ary_local_refused(&err);
	return ary_update_apply(config, &change, &update);
}

/* Parses TEXT, the TIME of `expire`, into seconds; none is 0. */
static enum ary_status read_ttl(const char *text, uint64_t *out, struct ary_error *err)
{
	*out = 0;
	if (strcmp(text, "none") == 0)
		return ARY_OK;
	if (!ary_parse_duration(ary_bytes_of(text), 1000, out) || *out > ARY_TTL_SECONDS_MAX)
		return ary_fail(err, ARY_INVALID,
				"TIME takes seconds from 1 to %" PRIu64
				", a time such as 15m or 7d, or none, not '%.64s'",
				(uint64_t)ARY_TTL_SECONDS_MAX, text);
	/* EXPIRE 0 of Redis deletes the key, whereas our --ttl 0 keeps it for ever. */
	if (*out == 0)
		return ary_fail(
			err, ARY_INVALID,
			"a TIME of 0 is ambiguous; none removes the TTL, and 'aryavarth rm' "
			"deletes the key");
	return ARY_OK;
}

enum ary_exit ary_cmd_expire(const struct ary_config *config)
{
	struct ary_update update = update_of(ARY_UPDATE_TOUCH, true);
	struct ary_change change = {.op = ARY_CHANGE_SET};
	enum ary_exit code = ary_key_arguments_read(config, &change);
	struct ary_error err;

	if (code != ARY_EXIT_OK)
		return code;
	if (read_ttl(config->arguments[1], &change.ttl_s, &err) != ARY_OK)
		return ary_local_refused(&err);
	return ary_update_apply(config, &change, &update);
}

/* Sets *OUT to the patch: WORD, or for "-" standard input, which is read into BUF. */
static enum ary_status read_patch(const char *word, struct ary_buf *buf, struct ary_bytes *out,
				  struct ary_error *err)
{
	*out = ary_bytes_of(word);
	if (strcmp(word, "-") == 0) {
		enum ary_status status = ary_console_read_some(ARY_UPDATE_BYTES_MAX + 1, buf, err);

		if (status != ARY_OK)
			return status;
		*out = ary_buf_view(buf);
	}
	if (out->size > ARY_UPDATE_BYTES_MAX)
		return ary_fail(err, ARY_TOO_LARGE, "the patch has more than %d bytes",
				ARY_UPDATE_BYTES_MAX);
	return ary_merge_patch_check(*out, err);
}

enum ary_exit ary_cmd_patch(const struct ary_config *config)
{
	struct ary_update update =
		update_of(ARY_UPDATE_MERGE, config->is_set[ARY_OPTION_patch_ttl_seconds]);
	struct ary_change change = {.op = ARY_CHANGE_SET, .ttl_s = config->patch_ttl_seconds};
	enum ary_exit code = ary_key_arguments_read(config, &change);
	struct ary_buf buf = {.size = 0};
	struct ary_error err;

	if (code != ARY_EXIT_OK)
		return code;
	if (read_patch(config->arguments[1], &buf, &change.value, &err) == ARY_OK)
		code = ary_update_apply(config, &change, &update);
	else
		code = ary_local_refused(&err);
	ary_buf_release(&buf);
	return code;
}
