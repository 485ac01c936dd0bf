/* SPDX-License-Identifier: MIT */
/* GET of a key with `?history` lists its earlier versions. With `?at=` it is a point-in-time read
 * of the key's value. */
#ifndef ARY_API_HISTORY_VERSIONS_H
#define ARY_API_HISTORY_VERSIONS_H

#include "api/api.h"

/* Checks the parameters history, limit, next and fence of CALL, a GET of a key. Returns RESPOND if
 * one is invalid. */
enum ary_step ary_versions_check_selectors(struct ary_call *call);

/* The handlers of `?history`, which lists the versions of a key, and of `?at=`, which gets one
 * version; see struct ary_action. */
enum ary_step ary_versions_list(struct ary_api *api, struct ary_call *call);
void ary_versions_finish_list(struct ary_api *api, struct ary_call *call);
enum ary_step ary_versions_get(struct ary_api *api, struct ary_call *call);
void ary_versions_finish_get(struct ary_api *api, struct ary_call *call);

#endif
