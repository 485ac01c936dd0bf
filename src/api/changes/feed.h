/* SPDX-License-Identifier: MIT */
/* GET /changes: the changes of the store as a stream, or as a reply that ends when it is up to
 * date.
 *
 * This layer reads the request and composes the head of the response. http hands the connection
 * over to a thread of its own, which sends the changes (http/watch/watchers.h).
 *
 * EventSource, the browser's client, gives up for good if it gets any status but 200. So where
 * others get 503, it gets an empty stream that says when to come back.
 * Threads: any. */
#ifndef ARY_API_CHANGES_FEED_H
#define ARY_API_CHANGES_FEED_H

#include "api/api.h"

/* What an event stream begins with: how many milliseconds a browser waits until it connects again.
 * This line belongs to the first event, because some clients take every empty line for the end of
 * an event, and fail if that has no data. */
#define ARY_CHANGES_RETRY "retry: 2000\n"

/* CALL has got a 503. If it asks for an event stream, replaces that by an empty stream. */
void ary_changes_replace_503(struct ary_call *call);

/* Handlers; see struct ary_action. */
enum ary_step ary_changes_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_changes_get(struct ary_api *api, struct ary_call *call);

#endif
