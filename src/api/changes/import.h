/* SPDX-License-Identifier: MIT */
/* The handlers (see struct ary_action) of bulk writes, which use an importer
 * (store/import/importer.h). They are not atomic: each change is applied by itself.
 *
 * - POST /changes with JSON lines: each change is applied as it arrives, in a body of any length. A
 *   client that relays a change feed may keep the body open indefinitely. If another shard owns
 *   the key of the first change, that shard gets the body (api/changes/proxied_body.h).
 * - DELETE /keys: removes the keys that begin with a prefix. It works in steps, so that other
 *   clients are not starved. Keys written after the request began are not removed.
 *
 * Limits: those of an importer. The memory of a POST is taken from ary_api_flight_bytes. A DELETE
 * takes about 1 MiB. */
#ifndef ARY_API_CHANGES_IMPORT_H
#define ARY_API_CHANGES_IMPORT_H

#include "api/api.h"
#include "store/import/importer.h"

/* Returns the options of an importer that writes for CALL, an import or a prefix delete, without
 * access checks. Its writes count for the caller's rate. */
struct ary_importer_options ary_changes_importer_options(struct ary_api *api,
							 struct ary_call *call);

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
