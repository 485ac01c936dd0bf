/* SPDX-License-Identifier: MIT */
/* Multi-get: GET /keys?key=a&key=b, a snapshot read of the named keys (store/multiget/multiget.h).
 * POST /multiget has the keys in its body, for more than a URL holds. The response has the form of
 * one page of a list.
 *
 * A snapshot cannot be continued, so a response that one page would not hold is refused. For the
 * same reason, one shard must own all keys. If a record is not in the page cache, a reader thread
 * takes a new snapshot. */
#ifndef ARY_API_MULTIGET_MULTIGET_H
#define ARY_API_MULTIGET_MULTIGET_H

#include "api/api.h"

/* Twice the text of a page, which has each key that exists. */
enum { ARY_MULTIGET_BODY_BYTES_MAX = 2 * 1024 * 1024 };

/* The `check_selectors` of GET /keys: refuses a query that names keys and also selects a range. */
enum ary_step ary_multiget_check_selectors(struct ary_call *call);

/* The handlers; see struct ary_action. */
enum ary_step ary_multiget_post(struct ary_api *api, struct ary_call *call);
enum ary_step ary_multiget_get(struct ary_api *api, struct ary_call *call);

#endif
