/* SPDX-License-Identifier: MIT */
/* The route table: which handlers serve which request, and which permission each request needs. */
#ifndef ARY_API_ROUTES_H
#define ARY_API_ROUTES_H

#include "api/message/route.h"

extern const struct ary_route_table ary_routes;

#endif
