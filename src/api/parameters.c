/* SPDX-License-Identifier: MIT */
#include "api/parameters.h"

#include <ctype.h>

#include "api/message/key_query.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "api/proxy/placement.h"

#define AT_HINT "for the value at a revision, GET the key with ?at=SEQ"
#define CAS_HINT "for compare-and-swap, send the ETag in the header If-Match"
#define CREATE_HINT "to write only a missing key, send the header If-None-Match: *"

/* The parameters that people guess, or know from Consul, etcd and Redis, and what they want
 * instead. */
static const struct {
	const char *name;
	const char *instead;
} foreign[] = {
	{"cas", CAS_HINT},
	{"if_seq", CAS_HINT},
	{"nx", CREATE_HINT},
	{"prevExist", CREATE_HINT},
	{"ex", "for an expiry, write the key with ?ttl=TIME"},
	{"recurse", "for all keys below a prefix, use /keys?prefix="},
	{"wait", "to wait for a change, GET the key with the headers Prefer: wait=SECONDS and "
		 "If-None-Match, or watch /changes?follow"},
	{"rev", AT_HINT},
	{"revision", AT_HINT},
	{"seq", AT_HINT},
	{"version", "?history lists the versions of a key, and ?at=SEQ reads one"},
};

/* ---- Typos ---- */

static struct ary_bytes to_lower(struct ary_bytes word, uint8_t out[ARY_EDIT_BYTES_MAX])
{
	for (size_t i = 0; i < word.size; i++)
		out[i] = (uint8_t)tolower(word.data[i]);
	return (struct ary_bytes){out, word.size};
}

/* Whether NAME is at most one edit away from KNOWN, apart from case. A single letter is not a typo:
 * `t` is a common cache buster, although `at` is near. */
static bool is_typo(struct ary_bytes name, struct ary_bytes known)
{
	uint8_t a[ARY_EDIT_BYTES_MAX], b[ARY_EDIT_BYTES_MAX];

	return name.size > 1 && name.size <= known.size + 1 && known.size <= name.size + 1 &&
	       known.size < ARY_EDIT_BYTES_MAX &&
	       ary_bytes_edit_distance(to_lower(name, a), to_lower(known, b)) <= 1;
}

/* Returns the parameter of the method of CALL of which NAME is a typo, or NULL. The action of a
 * method lists the parameters of its variants too. */
static const char *find_intended(const struct ary_call *call, struct ary_bytes name)
{
	const struct ary_action *action = ary_route_action(call->route, call->method);
	const char *const *known = action != NULL ? action->parameters : NULL;

	for (; known != NULL && *known != NULL; known++)
		if (is_typo(name, ary_bytes_of(*known)))
			return *known;
	return NULL;
}

/* ---- Refusals ---- */

/* Refuses CALL, and names the parameters that its action accepts. */
static enum ary_step refuse(struct ary_call *call, const char *intended)
{
	char known[ARY_PARAMETERS_BYTES];

	if (call->method == ARY_OPTIONS)
		return ary_problem_respond(call, ARY_PROBLEM_UNKNOWN_PARAMETER,
					   "no method of this resource accepts this parameter");
	ary_route_parameters(call->action, known);
	if (intended != NULL)
		return ary_problem_respond(call, ARY_PROBLEM_UNKNOWN_PARAMETER,
					   "did you mean %s? This resource accepts %s", intended,
					   known);
	return ary_problem_respond(call, ARY_PROBLEM_UNKNOWN_PARAMETER, "%s%s",
				   known[0] != '\0' ? "this resource accepts "
						    : "this resource accepts no parameters",
				   known);
}

/* Refuses CALL if NAME is a parameter of other methods of its key, and names them. */
static enum ary_step check_other_methods(struct ary_call *call, struct ary_bytes name)
{
	struct ary_buf text = {0};
	bool fits = true;

	for (unsigned method = 0; method < ARY_METHOD_COUNT && fits; method++)
		if (ary_action_parameter(&call->route->actions[method], name) != NULL)
			fits = ary_buf_printf(&text, "%s%s", text.size > 0 ? " and " : "",
					      ary_method_name((enum ary_method)method));
	if (!fits)
		(void)ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	else if (text.size == 0)
		return ARY_STEP_GO_ON;
	else
		(void)ary_problem_respond(call, ARY_PROBLEM_UNKNOWN_PARAMETER,
					  "%.*s is a parameter of %.*s, not of %s", (int)name.size,
					  (const char *)name.data, (int)text.size,
					  (const char *)text.data, ary_method_name(call->method));
	ary_buf_release(&text);
	return ARY_STEP_RESPOND;
}

static enum ary_step check_foreign(struct ary_call *call, struct ary_bytes name)
{
	for (size_t i = 0; i < sizeof(foreign) / sizeof(foreign[0]); i++)
		if (ary_bytes_are_caseless(name, foreign[i].name))
			return ary_problem_respond(call, ARY_PROBLEM_UNKNOWN_PARAMETER,
						   "there is no parameter %s; %s", foreign[i].name,
						   foreign[i].instead);
	return ARY_STEP_GO_ON;
}

/* ---- The check ---- */

/* Whether CALL, which is for a key, ignores parameters that are harmless. */
static bool is_lenient(struct ary_api *api, const struct ary_call *call)
{
	return call->method == ARY_GET || call->method == ARY_HEAD ||
	       (call->method == ARY_PUT && ary_placement_may_be_cache(api, call));
}

/* Decides about NAME, a decoded parameter name that the action of CALL does not accept as it was
 * sent. Returns GO_ON if the parameter is to be ignored. */
static enum ary_step check_decoded(struct ary_api *api, struct ary_call *call,
				   struct ary_bytes name)
{
	const char *intended;

	if (check_foreign(call, name) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	if (call->route == NULL || !call->route->has_key)
		return refuse(call, NULL);
	if (ary_route_parameter(call->route, call->method, name) != NULL)
		return refuse(call, NULL);
	if (check_other_methods(call, name) != ARY_STEP_GO_ON)
		return ARY_STEP_RESPOND;
	intended = find_intended(call, name);
	if (intended != NULL || !is_lenient(api, call))
		return refuse(call, intended);
	call->has_unknown_parameter = true;
	return ARY_STEP_GO_ON;
}

/* As check_decoded, for NAME as it was sent. Handlers do not decode names, so `%61t=2h` and
 * `at%3D2h` are unknown to them. The client means `at=2h`, which must not be ignored. */
static enum ary_step check_unknown(struct ary_api *api, struct ary_call *call,
				   struct ary_bytes name)
{
	struct ary_buf storage = {0};
	struct ary_bytes decoded = name, value;
	enum ary_step step;

	if (ary_form_decode(name, &storage, &decoded) == ARY_NO_MEMORY)
		step = ary_problem_respond_status(call, ARY_NO_MEMORY, NULL);
	else
		step = check_decoded(api, call, ary_bytes_cut(decoded, '=', &value));
	ary_buf_release(&storage);
	return step;
}

/* Whether the parameters of CALL need no check. A CORS preflight for a key passes with any query:
 * if it failed, the page could not read why the real request is wrong. */
static bool is_unchecked(const struct ary_call *call)
{
	if (call->method != ARY_OPTIONS)
		return call->action->ignores_query;
	return call->route != NULL &&
	       (call->route->has_key || call->route->actions[ARY_GET].ignores_query);
}

enum ary_step ary_parameters_check(struct ary_api *api, struct ary_call *call)
{
	struct ary_bytes query = call->query;
	struct ary_bytes name, value;
	struct ary_bytes repeatable = {NULL, 0}; /* a name that has passed, and may come again */
	enum ary_step step = ARY_STEP_GO_ON;

	if (query.size == 0 || is_unchecked(call))
		return ARY_STEP_GO_ON;
	while (step == ARY_STEP_GO_ON && ary_query_next(&query, &name, &value)) {
		if (name.size > 0 && ary_bytes_equal(name, repeatable))
			continue;
		const char *known = ary_route_parameter(call->route, call->method, name);

		if (known == NULL || (call->method != ARY_OPTIONS &&
				      ary_action_parameter(call->action, name) == NULL))
			step = check_unknown(api, call, name);
		else if (ary_key_query_is_key(name))
			repeatable = name;
		else if (ary_query_find(query, name, &value))
			step = ary_problem_respond(call, ARY_PROBLEM_REPEATED_PARAMETER,
						   "%s was given more than once", known);
	}
	return step;
}
