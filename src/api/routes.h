/* SPDX-License-Identifier: MIT */
/* The route table: maps each path and method to an action (api/message/route.h), which names its
 * handlers, its query parameters and the permission that it needs.
 *
 * The first route that matches a path wins. A query parameter such as `history` or `lock` can
 * select a variant of the action. An action that names no permission needs admin on all keys. */
#ifndef ARY_API_ROUTES_H
#define ARY_API_ROUTES_H

#include "api/message/route.h"

extern const struct ary_route_table ary_routes;

#endif
