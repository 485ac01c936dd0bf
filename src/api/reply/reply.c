/* SPDX-License-Identifier: MIT */
#include "api/reply/reply.h"

#include <string.h>

#include "cluster/cluster.h"
#include "log/decode_json.h"

struct ary_reply ary_reply_parse(struct ary_bytes body)
{
	const struct ary_bytes folder = ary_bytes_of("/problems/");
	struct ary_reply reply = {.root = ary_fields_load(body, JSON_REJECT_DUPLICATES, NULL)};
	struct ary_bytes type = ary_bytes_of(ary_reply_text(&reply, "type", ""));

	reply.is_problem = ary_bytes_start_with(type, folder);
	reply.is_known = reply.is_problem &&
			 ary_problem_find(ary_bytes_skip(type, folder.size), &reply.problem);
	return reply;
}

void ary_reply_release(struct ary_reply *reply)
{
	json_decref(reply->root);
	*reply = (struct ary_reply){.root = NULL};
}

bool ary_reply_has(const struct ary_reply *reply, const char *name)
{
	return json_object_get(reply->root, name) != NULL;
}

bool ary_reply_number(const struct ary_reply *reply, const char *name, uint64_t *out)
{
	const json_t *member = json_object_get(reply->root, name);
	bool is_number = json_is_integer(member) && json_integer_value(member) >= 0;

	if (is_number)
		*out = (uint64_t)json_integer_value(member);
	return is_number;
}

const char *ary_reply_text(const struct ary_reply *reply, const char *name, const char *fallback)
{
	const char *text = json_string_value(json_object_get(reply->root, name));

	return text != NULL ? text : fallback;
}

bool ary_reply_is_refusal(const struct ary_reply *reply)
{
	return reply->is_problem && !ary_reply_has(reply, "line") &&
	       !ary_reply_has(reply, "deleted");
}

uint64_t ary_reply_failed_line(const struct ary_reply *reply)
{
	uint64_t line;

	return ary_reply_number(reply, "line", &line) ? line : 0;
}

bool ary_reply_is_import(const struct ary_reply *reply, uint64_t *conflicts_out)
{
	uint64_t number;

	if (!ary_reply_number(reply, "conflicts", conflicts_out))
		*conflicts_out = 0;
	return ary_reply_number(reply, "sets", &number) &&
	       ary_reply_number(reply, "removes", &number) &&
	       ary_reply_number(reply, "seq", &number);
}

/* Returns the status for an error of a gateway or another server, not of Aryavarth. */
static enum ary_status status_of_number(unsigned http_status, bool is_write)
{
	if (http_status == 503 || http_status == 429)
		return ARY_BUSY;
	return is_write && http_status >= 500 ? ARY_UNCERTAIN : ARY_IO;
}

enum ary_status ary_reply_failure(const struct ary_reply *reply, unsigned http_status,
				  bool is_write, struct ary_error *err)
{
	const char *title = ary_reply_text(reply, "title", "");
	const char *detail = ary_reply_text(reply, "detail", "");
	enum ary_status status = reply->is_known ? ary_problem_status(reply->problem)
						 : status_of_number(http_status, is_write);

	/* A problem type has one title. Here "No leader" would suggest a forced recovery. */
	if (status == ARY_NOT_LEADER && strstr(detail, ARY_FULL_FOLLOWER_TEXT) != NULL)
		title = "Node is full";
	if (*title == '\0')
		return ary_fail(err, status, "the response has status %u, and no reason",
				http_status);
	return ary_fail(err, status, "%s%s%s", title, *detail ? ": " : "", detail);
}
