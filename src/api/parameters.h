/* SPDX-License-Identifier: MIT */
/* Checks the names of a request's query parameters against the route table.
 *
 * An unknown parameter is refused, because ignoring a mistyped one would give the client a result
 * that it did not ask for. But links and tools add parameters of their own to the URL of a file. So
 * GET and HEAD of a key, and its PUT on a cache, ignore an unknown name, unless that name is:
 * - a typo of one of their own parameters,
 * - a parameter of another method of the key, or
 * - the word of another store's API for something that has another name here.
 *
 * Threads: any. */
#ifndef ARY_API_PARAMETERS_H
#define ARY_API_PARAMETERS_H

#include "api/api.h"

/* Refuses unknown and repeated parameters of CALL, whose action is known. Returns GO_ON or
 * RESPOND. */
enum ary_step ary_parameters_check(struct ary_api *api, struct ary_call *call);

#endif
