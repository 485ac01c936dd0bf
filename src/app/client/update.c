/* SPDX-License-Identifier: MIT */
#include "app/client/update.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/message/response.h"
#include "api/reply/released.h"
#include "app/client/connection.h"
#include "app/options/console.h"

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

enum ary_exit ary_update_apply(const struct ary_config *config, const struct ary_change *change,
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
