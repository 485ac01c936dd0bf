/* SPDX-License-Identifier: MIT */
#include "api/message/route.h"

#include <stdio.h>

#include "base/check.h"

static const char *const method_names[ARY_METHOD_COUNT] = {
	[ARY_GET] = "GET",	     [ARY_HEAD] = "HEAD",     [ARY_PUT] = "PUT",
	[ARY_POST] = "POST",	     [ARY_DELETE] = "DELETE", [ARY_OPTIONS] = "OPTIONS",
	[ARY_PATCH] = "PATCH",	     [ARY_TRACE] = "TRACE",   [ARY_CONNECT] = "CONNECT",
	[ARY_PROPFIND] = "PROPFIND", [ARY_MKCOL] = "MKCOL",
};

enum ary_method ary_method_parse(struct ary_bytes name)
{
	unsigned method = 0;

	while (method < ARY_METHOD_COUNT &&
	       !ary_bytes_equal(name, ary_bytes_of(method_names[method])))
		method++;
	return (enum ary_method)method;
}

const char *ary_method_name(enum ary_method method)
{
	return method < ARY_METHOD_COUNT ? method_names[method] : "other";
}

size_t ary_route_count(const struct ary_route_table *table)
{
	return table->count + 1;
}

size_t ary_route_number(const struct ary_route_table *table, const struct ary_route *route)
{
	return route != NULL ? (size_t)(route - table->routes) + 1 : 0;
}

const struct ary_route *ary_route_at(const struct ary_route_table *table, size_t number)
{
	return number > 0 ? &table->routes[number - 1] : NULL;
}

const struct ary_route *ary_route_find(const struct ary_route_table *table, struct ary_bytes path,
				       struct ary_bytes *suffix_out)
{
	for (size_t i = 0; i < table->count; i++) {
		const struct ary_route *route = &table->routes[i];
		struct ary_bytes prefix = ary_bytes_of(route->path);

		if (!ary_bytes_start_with(path, prefix) ||
		    (path.size > prefix.size) != route->has_suffix)
			continue;
		*suffix_out = (struct ary_bytes){path.data + prefix.size, path.size - prefix.size};
		return route;
	}
	return NULL;
}

const struct ary_action *ary_route_action(const struct ary_route *route, enum ary_method method)
{
	const struct ary_action *action;

	if (route == NULL || method == ARY_METHOD_COUNT)
		return NULL;
	action = &route->actions[method == ARY_HEAD ? ARY_GET : method];
	return action->begin != NULL ? action : NULL;
}

const char *ary_action_parameter(const struct ary_action *action, struct ary_bytes name)
{
	const char *const *known = action->parameters;

	for (; known != NULL && *known != NULL; known++)
		if (ary_bytes_equal(name, ary_bytes_of(*known)))
			return *known;
	return NULL;
}

const char *ary_route_parameter(const struct ary_route *route, enum ary_method method,
				struct ary_bytes name)
{
	const struct ary_action *action = ary_route_action(route, method);
	const char *parameter = action != NULL ? ary_action_parameter(action, name) : NULL;

	if (route == NULL || method != ARY_OPTIONS)
		return parameter;
	for (unsigned other = 0; other < ARY_METHOD_COUNT && parameter == NULL; other++)
		parameter = ary_action_parameter(&route->actions[other], name);
	return parameter;
}

void ary_route_parameters(const struct ary_action *action, char out[ARY_PARAMETERS_BYTES])
{
	const char *const *known = action->parameters;
	size_t size = 0;
	int written;

	out[0] = '\0';
	for (; known != NULL && *known != NULL; known++) {
		written = snprintf(out + size, ARY_PARAMETERS_BYTES - size, "%s%s",
				   size > 0 ? ", " : "", *known);
		size += (size_t)written;
		ARY_CHECK(size < ARY_PARAMETERS_BYTES);
	}
}

static bool is_allowed(const struct ary_route_table *table, const struct ary_route *route,
		       enum ary_method method)
{
	if (method == ARY_OPTIONS)
		return true;
	if (route != NULL)
		return ary_route_action(route, method) != NULL;
	for (size_t i = 0; i < table->count; i++)
		if (ary_route_action(&table->routes[i], method) != NULL)
			return true;
	return false;
}

void ary_route_allow(const struct ary_route_table *table, const struct ary_route *route,
		     char out[ARY_ALLOW_BYTES])
{
	size_t size = 0;
	int written;

	for (unsigned method = 0; method < ARY_METHOD_COUNT; method++) {
		if (!is_allowed(table, route, (enum ary_method)method))
			continue;
		written = snprintf(out + size, ARY_ALLOW_BYTES - size, "%s%s", size > 0 ? ", " : "",
				   method_names[method]);
		size += (size_t)written;
		ARY_CHECK(size < ARY_ALLOW_BYTES);
	}
}

bool ary_route_is_changes(const struct ary_call *call)
{
	return call->route != NULL &&
	       ary_bytes_equal(ary_bytes_of(call->route->path), ary_bytes_of(ARY_CHANGES_PATH));
}
