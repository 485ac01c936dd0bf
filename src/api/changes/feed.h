/* SPDX-License-Identifier: MIT */
/* The change feed (watch): GET /changes sends the store's changes as JSON lines or Server-Sent
 * Events. The response either streams on, or ends when the client has caught up. The other files of
 * this folder handle imports, atomic batches and prefix deletes.
 *
 * This layer only parses the request and composes the response headers. http then hijacks the
 * socket and gives it to the watchers thread, which sends the changes (http/watch/watchers.h).
 * Only a request for the current revision is answered here.
 *
 * EventSource, the browser's client, never reconnects after a status other than 200. So instead of
 * a 503 or 429, it gets an empty stream that says when to retry.
 *
 * Invariant: a client reads and changes only the keys that its grant covers.
 * Threads: any. */
#ifndef ARY_API_CHANGES_FEED_H
#define ARY_API_CHANGES_FEED_H

#include "api/api.h"
#include "api/changes/feed_format.h"

/* The first line of an event stream: the browser's reconnection delay in milliseconds. No empty
 * line follows it, because some clients treat every empty line as the end of an event, and fail if
 * that event has no data. */
#define ARY_CHANGES_RETRY "retry: 2000\n"

/* The memory of a watcher of CHANGES, without its socket's buffers and its TLS session. */
uint64_t ary_changes_watcher_bytes(const struct ary_changes *changes);

/* The limit of watchers, or how many fit into memory now. */
uint64_t ary_changes_watchers_max(const struct ary_api *api);

/* Replaces the 503 or 429 of CALL by an empty event stream, if CALL asks for Server-Sent Events.
 * A browser's EventSource reconnects after an empty stream, but not after an error. */
void ary_changes_replace_refusal(struct ary_call *call);

/* Returns the Mark that tells a client with GRANT (NULL: all keys) that it has all changes of
 * PREFIX up to SEQ. */
struct ary_feed_mark ary_changes_mark(struct ary_store *store, struct ary_bytes prefix,
				      const struct ary_grant *grant, uint64_t seq);

/* The handlers of GET /changes; see struct ary_action. */
enum ary_step ary_changes_check(struct ary_api *api, struct ary_call *call);
enum ary_step ary_changes_get(struct ary_api *api, struct ary_call *call);

#endif
