/* SPDX-License-Identifier: MIT */
#include "api/message/problem_hint.h"

#include "api/message/context.h"
#include "api/message/host.h"
#include "api/message/response.h"
#include "api/message/route.h"
#include "api/message/uri.h"

static bool append_path(const struct ary_call *call, struct ary_buf *out)
{
	if (call->route == NULL || call->route->has_key)
		return ary_path_put_key(call->key, call->route != NULL && call->route->is_base64,
					out);
	if (ary_route_is_changes(call))
		return ary_buf_append(out, ary_bytes_of(ARY_CHANGES_PATH));
	return ary_buf_append(out, ary_bytes_of(ARY_KEYS_PATH "NAME"));
}

enum ary_step ary_problem_hint(struct ary_api *api, struct ary_call *call,
			       enum ary_problem_kind kind, const char *cause, const char *command)
{
	struct ary_buf text = {0};
	size_t before;
	bool fits = ary_buf_printf(&text, "%s; use: %s ", cause, command);

	before = text.size;
	fits = fits && ary_forwarded_append_url(call, api->options.is_encrypted, &text);
	if (fits && text.size == before)
		fits = ary_buf_append(&text, ary_bytes_of("URL"));
	fits = fits && append_path(call, &text) && ary_buf_append_nul(&text);
	(void)ary_problem_respond_text(call, kind, fits ? (const char *)text.data : cause);
	ary_buf_release(&text);
	return ARY_STEP_RESPOND;
}

/* A common mistake in a request, and the command that corrects it. */
struct mistake {
	const char *cause;
	const char *command; /* NULL: none */
};

/* Guesses what the client meant by CALL, whose method is not supported. */
static struct mistake find_mistake(const struct ary_call *call)
{
	bool is_write = call->method == ARY_PUT || call->method == ARY_POST ||
			call->method == ARY_PATCH;

	if (call->route == NULL || !call->route->needs_store || !is_write)
		return (struct mistake){0};
	if (call->route->has_key)
		return (struct mistake){"POST needs ?incr, and a value is stored with PUT",
					"curl -X PUT --data-binary VALUE"};
	if (ary_route_is_changes(call))
		return (struct mistake){"changes are sent with POST", "curl -X POST -T FILE"};
	if (call->route->actions[ARY_POST].scope == ARY_SCOPE_PREFIX)
		return (struct mistake){"the name of the key is missing", "curl -T FILE"};
	return (struct mistake){0};
}

enum ary_step ary_problem_hint_method(struct ary_api *api, struct ary_call *call)
{
	struct mistake mistake = find_mistake(call);
	char allow[ARY_ALLOW_BYTES];

	ary_route_allow(api->routes, call->route, allow);
	if (mistake.cause != NULL)
		(void)ary_problem_hint(api, call, ARY_PROBLEM_METHOD_NOT_ALLOWED, mistake.cause,
				       mistake.command);
	else
		(void)ary_problem_respond(call, ARY_PROBLEM_METHOD_NOT_ALLOWED, "allowed: %s",
					  allow);
	ary_response_plain(&call->response, "Allow", ary_bytes_of(allow));
	return ARY_STEP_RESPOND;
}

/* Returns the request that does here what PATH does in other stores, or NULL. */
static const char *find_equivalent(struct ary_bytes path)
{
	static const struct {
		const char *segment; /* the first one of the path */
		const char *request;
	} guesses[] = {
		{"health", "the health probes are GET /livez and GET /readyz"},
		{"txn", "a transaction is a POST /changes with a JSON array of changes"},
		{"backup", "a backup is GET /changes, or the command: aryavarth backup FOLDER"},
		{"watch", "a watch is GET /changes?follow&after=now&prefix=PREFIX"},
	};
	struct ary_bytes rest, first = ary_bytes_cut(ary_bytes_skip(path, 1), '/', &rest);

	for (size_t i = 0; i < sizeof(guesses) / sizeof(guesses[0]); i++)
		if (ary_bytes_equal(first, ary_bytes_of(guesses[i].segment)))
			return guesses[i].request;
	return NULL;
}

/* Suggests PATH with /keys/ in front, because many people leave /keys/ out. Such a request may be a
 * PUT of /FILE from `curl -T FILE URL/`, or a POST from `curl -d`. */
enum ary_step ary_problem_hint_path(struct ary_api *api, struct ary_call *call,
				    struct ary_bytes path)
{
	static const char *const commands[ARY_METHOD_COUNT] = {
		[ARY_GET] = "curl",
		[ARY_PUT] = "curl -T FILE",
		[ARY_POST] = "curl -X PUT -d VALUE",
		[ARY_DELETE] = "curl -X DELETE",
	};
	const char *equivalent = find_equivalent(path);

	if (equivalent != NULL)
		return ary_problem_respond(call, ARY_PROBLEM_NO_SUCH_RESOURCE,
					   "%s; keys are below /keys/", equivalent);
	/* A typical mistake: the client appended a path with a leading slash to a base URL with a
	 * trailing slash. */
	if (ary_bytes_start_with(path, ary_bytes_of("//")))
		return ary_problem_respond(call, ARY_PROBLEM_NO_SUCH_RESOURCE,
					   "the path begins with two slashes; leave out one");
	call->key = (struct ary_bytes){path.data + 1, path.size - 1};
	if (call->method < ARY_METHOD_COUNT && commands[call->method] != NULL)
		return ary_problem_hint(api, call, ARY_PROBLEM_NO_SUCH_RESOURCE,
					"GET / lists the resources, and keys are below /keys/",
					commands[call->method]);
	return ary_problem_respond(call, ARY_PROBLEM_NO_SUCH_RESOURCE, "GET / lists the resources");
}
