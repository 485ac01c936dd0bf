/* SPDX-License-Identifier: MIT */
/* Requests whose changes an intake carries out (store/import/importer.h), each one by itself.
 *
 * - POST /changes with lines: each change is carried out as it arrives, in a body of any length. A
 *   follower may send it for as long as it likes.
 * - DELETE /keys: removes the keys that begin with a prefix, in steps, so that it takes turns with
 *   other clients. What they write after the request has begun stays.
 *
 * These functions are the steps of struct ary_action.
 * Limits: those of an intake. The memory of a POST is taken from ary_api_flight_bytes. A DELETE
 * takes about 1 MiB. */
#ifndef ARY_API_CHANGES_IMPORT_H
#define ARY_API_CHANGES_IMPORT_H

#include "api/api.h"

enum ary_step ary_changes_check_post(struct ary_api *api, struct ary_call *call);
enum ary_step ary_changes_take(struct ary_api *api, struct ary_call *call, struct ary_bytes *data);
enum ary_step ary_changes_post(struct ary_api *api, struct ary_call *call);
void ary_changes_launch_post(struct ary_api *api, struct ary_call *call);
void ary_changes_finish_post(struct ary_api *api, struct ary_call *call);

enum ary_step ary_changes_check_remove(struct ary_api *api, struct ary_call *call);
enum ary_step ary_changes_remove(struct ary_api *api, struct ary_call *call);
void ary_changes_launch_remove(struct ary_api *api, struct ary_call *call);
void ary_changes_finish_remove(struct ary_api *api, struct ary_call *call);

#endif
