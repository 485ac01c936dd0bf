/* SPDX-License-Identifier: MIT */
/* The commands incr, expire and patch, which change a value without replacing it. They check all
 * arguments before they open a store. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/message/response.h"
#include "api/reply/released.h"
#include "app/client/connection.h"
#include "app/command.h"
#include "app/options/console.h"
#include "app/options/key_arguments.h"
#include "change/change.h"
#include "change/merge_patch.h"
#include "store/update/update.h"

static const struct {
	enum ary_problem_kind problem;
	const char *text;
} refusals[ARY_UPDATE_REFUSALS] = {
	[ARY_UPDATE_NOT_A_NUMBER] = {ARY_PROBLEM_NOT_A_NUMBER, "Not a number"},
	[ARY_UPDATE_OUT_OF_RANGE] = {ARY_PROBLEM_OUT_OF_RANGE, "Out of range"},
	[ARY_UPDATE_NOT_JSON] = {ARY_PROBLEM_NOT_JSON, "Not JSON"},
};

static enum ary_exit report_refusal(enum ary_update_refusal refusal, const char *detail,
				    struct ary_bytes key)
{
	struct ary_error what;

	/* ary_fail makes a server's text safe to print on a terminal. */
	(void)ary_fail(&what, ARY_INVALID, "%s (%s)", refusals[refusal].text, detail);
	return ary_console_miss(what.text, key);
}

/* Prints RESULT, the value that an update of KIND has made. False: no such update makes it. */
static bool print_result(enum ary_update_kind kind, struct ary_bytes result)
{
	int64_t counter;

	if (kind == ARY_UPDATE_TOUCH)
		return true;
	if (kind == ARY_UPDATE_INCREMENT) {
		if (!ary_update_parse_counter(result, &counter))
			return false;
		printf("%" PRId64 "\n", counter);
		return true;
	}
	if (!ary_bytes_start_with(ary_bytes_skip_space(ary_bytes_skip_bom(result)),
				  ary_bytes_of("{")))
		return false;
	ary_console_write(result);
	ary_console_end_line();
	return true;
}

static void add_parameters(struct ary_connection *remote, const struct ary_change *change,
			   const struct ary_update *update)
{
	if (update->kind == ARY_UPDATE_INCREMENT)
		ary_connection_add_number(remote, "incr", update->delta);
	if (update->min != INT64_MIN)
		ary_connection_add_number(remote, "min", update->min);
	if (update->max != INT64_MAX)
		ary_connection_add_number(remote, "max", update->max);
	if (change->ttl_s > 0)
		ary_connection_add_number(remote, "ttl", (int64_t)change->ttl_s);
	else if (update->sets_ttl)
		ary_connection_add(remote, "ttl", ary_bytes_of("none"));
}

/* Returns the refusal that the last reply of REMOTE reports, if any. */
static enum ary_update_refusal refusal_of(const struct ary_connection *remote)
{
	for (int i = ARY_UPDATE_NOT_REFUSED + 1; i < ARY_UPDATE_REFUSALS; i++)
		if (ary_connection_got(remote, refusals[i].problem))
			return (enum ary_update_refusal)i;
	return ARY_UPDATE_NOT_REFUSED;
}

static enum ary_exit report_failure(const struct ary_connection *remote,
				    const struct ary_change *change, enum ary_update_kind kind,
				    struct ary_error *err)
{
	static const char *const commands[ARY_UPDATE_KINDS] = {
		[ARY_UPDATE_INCREMENT] = "incr",
		[ARY_UPDATE_TOUCH] = "expire",
		[ARY_UPDATE_MERGE] = "patch",
	};
	enum ary_update_refusal refusal = refusal_of(remote);

	if (ary_released_cut(err, ARY_RELEASED_PUT_HINT))
		(void)ary_fail(err, err->status, "%s; store it again with 'aryavarth set'",
			       err->text);
	if (refusal == ARY_UPDATE_NOT_REFUSED)
		return ary_connection_report_change(remote, change, commands[kind], err);
	return report_refusal(refusal, ary_reply_text(&remote->transfer.reply, "detail", err->text),
			      change->key);
}

/* Applies UPDATE, and prints the result. CHANGE has the key, the precondition, the TTL, and as its
 * `value` the patch. The `sets_ttl` of UPDATE says whether the user has named a TTL. */
static enum ary_exit apply(const struct ary_config *config, const struct ary_change *change,
			   const struct ary_update *update)
{
	char condition[ARY_CONDITION_FIELD_BYTES];
	struct ary_transfer_request request = {
		.method = update->kind == ARY_UPDATE_INCREMENT ? ARY_POST : ARY_PATCH,
		.body = change->value,
	};
	struct ary_error err = {.status = ARY_OK};
	struct ary_connection remote;
	bool may_create = update->kind == ARY_UPDATE_INCREMENT && change->if_seq == 0;
	enum ary_exit code = ary_connection_open(config,
						 may_create ? ARY_LOCAL_CREATE : ARY_LOCAL_WRITE,
						 &remote);

	if (code != ARY_EXIT_OK)
		return code;
	if (update->kind == ARY_UPDATE_MERGE)
		request.type = ary_bytes_of(ARY_TYPE_MERGE_PATCH);
	if (change->has_if_seq)
		request.fields[0] = ary_connection_condition(change->if_seq, condition);
	add_parameters(&remote, change, update);
	ary_connection_collect(&remote, &request);
	/* Only the last update of a round gets an ETag, so the body must show who has answered. */
	if (ary_connection_request_key(&remote, change->key, &request, &err) != ARY_OK)
		code = report_failure(&remote, change, update->kind, &err);
	else if (remote.transfer.status != (update->kind == ARY_UPDATE_TOUCH ? 204 : 200) ||
		 !print_result(update->kind, ary_buf_view(&remote.page)))
		code = ary_connection_report_foreign(&remote);
	ary_connection_close(&remote);
	return code;
}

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
	return apply(config, &change, &update);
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
	return apply(config, &change, &update);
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
		code = apply(config, &change, &update);
	else
		code = ary_local_refused(&err);
	ary_buf_release(&buf);
	return code;
}
