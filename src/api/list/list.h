/* SPDX-License-Identifier: MIT */
/* GET /keys: range scans with prefix, delimiter and continuation token, as in S3's ListObjects. The
 * response is one page, or all keys as plain text.
 *
 * A *search* is a listing with the filter `contains`. list_page.h builds the pages. If a record is
 * not in the page cache, a reader thread rebuilds the page from its beginning.
 *
 * Programs that read plain text hardly ever paginate. So they get all keys, unless they set a
 * limit. If one page holds all keys, it is sent with its size. Otherwise the body is streamed, and
 * http asks for one page after the other.
 *
 * A page ends at a shard boundary, and its `next` continues in the next shard. A plain text stream
 * fetches the pages of other shards itself. */
#ifndef ARY_API_LIST_LIST_H
#define ARY_API_LIST_LIST_H

#include "api/api.h"

/* The handler of a request that lists keys; see struct ary_action. */
enum ary_step ary_list_get(struct ary_api *api, struct ary_call *call);

#endif
