/* SPDX-License-Identifier: MIT */
/* Internals of src/http/watch. Everything here belongs to the watchers thread, unless a comment
 * says otherwise.
 *
 * A watcher is a client of the change feed. A Mark line tells the client that it has exactly the
 * store's state at a seq (store/feed/feed.h). The states of a watcher:
 *   UNSYNCED -> SYNCED     it has caught up with the live feed, and follows it
 *   SYNCED -> UNSYNCED     its topic has collected too much text, or it was too slow
 *   any -> BLOCKED         its socket is full; it resumes when the socket is writable
 *   UNSYNCED -> PAUSED     there is no memory to buffer a chunk, or it is ahead of a live feed
 *                          that has read errors
 *   UNSYNCED -> FETCHING   its next line is not in the page cache; a reader thread has its feed
 *   any -> CLOSING         everything is sent; it waits for the client to close the connection */
#ifndef ARY_HTTP_WATCH_WATCHERS_PRIVATE_H
#define ARY_HTTP_WATCH_WATCHERS_PRIVATE_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "api/auth/tokens.h"
#include "env/thread.h"
#include "http/watch/timer_wheel.h"
#include "http/watch/topics.h"
#include "http/watch/watchers.h"
#include "net/poller.h"
#include "store/feed/feed.h"

enum ary_watcher_state {
	ARY_WATCHER_UNSYNCED, /* reads the log at its own pace; in the list `unsynced` */
	ARY_WATCHER_SYNCED,   /* up to date; in `members` of its topic */
	ARY_WATCHER_BLOCKED,  /* this and the following states are in the list `others` */
	ARY_WATCHER_PAUSED,
	ARY_WATCHER_FETCHING,
	ARY_WATCHER_CLOSING,
};

/* Reference-counted text that some watchers' sockets have not fully taken yet. */
struct ary_watch_chunk {
	size_t refs;
	struct ary_buf text;
	struct ary_budget *flight_bytes;
	uint64_t charged_bytes;
};

struct ary_fetch;

struct ary_watcher {
	/* Always false. Type tag: the context of a poller event is a watcher or an ary_key_wait,
	 * and both begin with this field. */
	bool is_key_wait;
	TAILQ_ENTRY(ary_watcher) link; /* in `unsynced`, `others` or the topic's `members` */
	/* Its meaning depends on `state`: the next heartbeat, the send or close timeout, or the end
	 * of a pause or long poll. */
	struct ary_timer timer;
	struct ary_topic *topic;
	struct ary_feed *feed; /* NULL: the client has all changes up to `seq` */
	/* The cold read in which a reader thread uses `feed`; or NULL. The watchers thread must not
	 * touch `feed` meanwhile. */
	struct ary_fetch *fetch;
	uint64_t seq;		       /* last seq sent; while synced, `live_seq` counts */
	struct ary_watch_chunk *chunk; /* NULL: the socket has taken everything */
	struct ary_bytes rest;	       /* unsent bytes of `chunk` */
	uint64_t sent_ms;
	uint64_t until_ms; /* deadline of a long poll; 0: not a long poll */
	void (*on_end)(void *context);
	void *end_context;
	int fd;
	enum ary_watcher_state state;
	bool follows;
	bool owes_mark; /* the client has had no Mark since its last change */
	/* The client is at `seq`, but lacks the exact state there, so it must get no Mark yet. Some
	 * changes up to `seq` were skipped, because later changes overwrite them, and those are not
	 * sent yet. */
	bool is_inexact;
	bool has_sent_change; /* the client was sent a change */
	bool forbids_reset;   /* the client named a store ID: abort rather than Reset */
	bool may_reset;	      /* overrides `forbids_reset` until a full sync's first Mark */
	bool is_warm;	      /* `feed` keeps its read buffers between chunks */
	bool is_last;	      /* the last chunk contains the end of the reply */
	bool is_half_closed;  /* the client sends no more */
};

struct ary_watchers {
	struct ary_watchers_options options;
	struct ary_thread thread;
	struct ary_poller poller;

	struct ary_mutex lock; /* guards the fields from here to `count` */
	struct ary_cond left;  /* signalled when the last watcher leaves during a drain */
	struct ary_subscription *subscriptions;
	struct ary_key_wait_list waits;
	struct ary_fetch *fetched; /* cold reads that reader threads have finished */
	bool wants_drain;
	bool wants_abort; /* disconnect all watchers without waiting */
	bool wants_stop;
	bool wants_grant_check; /* some grants were revoked */
	size_t count;		/* of watchers, including subscriptions */

	/* The fields from here on are used only by the watchers thread, except `is_notified`. */
	uint64_t now_ms;
	struct ary_timer_wheel timers;
	struct ary_timer_wheel key_timers;
	struct ary_topics topics;
	struct ary_watcher_list unsynced;
	struct ary_watcher_list others;
	size_t warm_count;
	size_t fetch_count;  /* cold reads in progress */
	struct ary_buf text; /* buffer for the next chunk */
	bool is_draining;
	bool is_aborting;

	/* The live feed, shared by all synced watchers; see synced.c. */
	struct ary_store *store;      /* NULL until the first subscription or key wait */
	struct ary_feed *live;	      /* NULL: not open */
	struct ary_fetch *live_fetch; /* cold read that borrows `live` between two Marks; or NULL */
	size_t live_refs;	      /* number of watchers and key waits that use `live` */
	uint64_t live_seq;	      /* synced watchers have all changes up to this seq */
	uint64_t poll_ms;	      /* when to poll for changes, unless `is_awaiting` */
	uint64_t stuck_ms;	      /* when reads of `live` began to fail; 0: they work */
	uint64_t found;		      /* changes found by the last poll */
	uint64_t text_bytes;	      /* text collected for all topics since the last Mark */
	bool is_awaiting;	      /* the store will notify us of the next change */
	atomic_bool is_notified;      /* set by the commit thread: there are new changes */
	/* The list of topics whose members get their text and a Mark when the live feed reaches its
	 * next Mark. While a topic is in this list, its members must get no other Mark. */
	struct ary_topic *changed;
};

/* Counts one watcher less, and frees its slot. */
void ary_watchers_free_slot(struct ary_watchers *watchers);

/* ---- send.c ---- */

/* A frame: the text of one send to one or many watchers, as Server-Sent Events or JSON lines. It is
 * one HTTP chunk if their replies are chunked. */
struct ary_watch_frame {
	struct ary_buf *text;	/* moved into `chunk` if a socket does not take all of it */
	struct ary_bytes bytes; /* the part of `text` to send */
	struct ary_watch_chunk *chunk;
	bool is_optional; /* may be dropped if a socket is already full */
};

enum ary_sent {
	ARY_SENT_ALL,
	ARY_SENT_LATER, /* the watcher is BLOCKED, and the rest is buffered */
	ARY_SENT_NONE,	/* the watcher is BLOCKED, and the optional frame is dropped */
	ARY_SENT_GONE,	/* the connection was broken: the watcher is destroyed */
};

/* Begins a frame: empties OUT, and reserves room for an HTTP chunk header. False: out of memory. */
ARY_MUST_CHECK bool ary_watch_frame_begin(struct ary_buf *out);

/* Ends the frame that was begun in TEXT, and describes it in OUT. Adds the HTTP chunk framing if
 * IS_CHUNKED. IS_LAST: the reply ends with this frame. False: out of memory. */
ARY_MUST_CHECK bool ary_watch_frame_end(struct ary_buf *text, bool is_chunked, bool is_last,
					struct ary_watch_frame *out);
void ary_watch_frame_release(struct ary_watch_frame *frame);

enum ary_sent ary_watcher_send(struct ary_watchers *watchers, struct ary_watcher *watcher,
			       struct ary_watch_frame *frame);

/* Sends more of WATCHER's buffered chunk, once the socket is writable. True: all of it is sent.
 * False: WATCHER is still blocked, or is destroyed. */
ARY_MUST_CHECK bool ary_watcher_send_rest(struct ary_watchers *watchers,
					  struct ary_watcher *watcher);

/* Lingering close, after the last byte was sent: half-closes, and waits a while for the client to
 * close first. Otherwise the client could lose bytes that it has not read yet. */
void ary_watcher_finish(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Appends WATCHER, which is in no list, to the list for its state: `unsynced`, `others`, or its
 * topic's `members`. */
void ary_watcher_add(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Sets the state of WATCHER to STATE, and moves WATCHER to the end of the list for that state. */
void ary_watcher_move(struct ary_watchers *watchers, struct ary_watcher *watcher,
		      enum ary_watcher_state state);

/* Takes WATCHER and closes its connection. IS_BROKEN: resets the connection, so the client learns
 * that the reply is incomplete. */
void ary_watcher_destroy(struct ary_watchers *watchers, struct ary_watcher *watcher,
			 bool is_broken);

/* ---- cold_read.c ---- */

/* Starts a cold read (a fetch): lends WATCHER's feed, which has returned WOULD_BLOCK, to a reader
 * thread. If WATCHER is NULL, lends the live feed. Returns borrowed until the fetch ends. NULL: no
 * memory. */
struct ary_fetch *ary_fetch_start(struct ary_watchers *watchers, struct ary_watcher *watcher,
				  struct ary_error *err);

/* Takes FEED (NULL is fine) and closes it. FETCH is the cold read that uses FEED, or NULL. If there
 * is one, it is abandoned, and FEED is closed when that read ends. */
void ary_fetch_close_feed(struct ary_fetch *fetch, struct ary_feed *feed);

/* Completes the list of finished fetches that begins at FIRST, and gives their feeds back. */
void ary_fetch_end_all(struct ary_watchers *watchers, struct ary_fetch *first);

/* ---- catch_up.c ---- */

/* Called when the cold read of WATCHER has ended with RESULT. */
void ary_watcher_on_fetched(struct ary_watchers *watchers, struct ary_watcher *watcher,
			    const struct ary_error *result);

/* Resumes WATCHER, which has no unsent text: as synced if it has caught up, otherwise as
 * unsynced. */
void ary_watcher_resume(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Sends the next chunk of the log to the first unsynced watcher. */
void ary_watchers_catch_up(struct ary_watchers *watchers);

/* Builds the Mark at SEQ for the clients of TOPIC. */
struct ary_feed_mark ary_watchers_mark(const struct ary_watchers *watchers,
				       const struct ary_topic *topic, uint64_t seq);

/* Ends the reply to WATCHER with a Mark at its `seq`, where the client must have the exact state.
 * OMITS_MARK: ends the reply without that Mark, because it was just sent, or the keys have
 * moved. */
void ary_watcher_end(struct ary_watchers *watchers, struct ary_watcher *watcher, bool omits_mark);

/* Handles the timer of WATCHER, by state: sends a heartbeat, ends a long poll or a pause, or closes
 * a connection that has timed out. */
void ary_watcher_on_timer(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Closes the feed of WATCHER. */
void ary_watcher_close_feed(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* The keys that the clients of TOPIC may read; NULL: all. */
static inline const struct ary_prefixes *ary_topic_keys(const struct ary_topic *topic)
{
	return topic->kind.grant != NULL ? &topic->kind.grant->keys[ARY_PERMISSION_READ] : NULL;
}

/* Whether the clients of TOPIC may learn who wrote KEY. */
static inline bool ary_topic_shows_author(const struct ary_topic *topic, struct ary_bytes key)
{
	return topic->kind.grant == NULL ||
	       ary_prefixes_contain(&topic->kind.grant->keys[ARY_PERMISSION_WRITE], key);
}

/* ---- synced.c ---- */

/* Whether the keys of TOPIC have moved to another shard. This shard then deletes its old copy, and
 * watchers must not see those deletions as changes. Call this after reading the log, not before:
 * the keys move before the old copy is deleted. */
bool ary_topic_has_moved(const struct ary_watchers *watchers, const struct ary_topic *topic);

/* Makes all members of TOPIC unsynced: each reads the log after seq FROM by itself. */
void ary_live_unsync(struct ary_watchers *watchers, struct ary_topic *topic, uint64_t from);

/* Adds TOPIC to the list `changed`, so that its members get a Mark when the live feed reaches its
 * next Mark. */
void ary_live_touch(struct ary_watchers *watchers, struct ary_topic *topic);

/* Call before a watcher becomes a synced member of TOPIC. If the live feed is between two Marks,
 * this makes the members read those changes from the log. */
void ary_live_admit(struct ary_watchers *watchers, struct ary_topic *topic);

/* Called when the cold read of the live feed has ended with RESULT. */
void ary_live_on_fetched(struct ary_watchers *watchers, const struct ary_error *result);

/* Whether WATCHER is to follow the live feed once it has caught up. */
bool ary_watcher_is_live(const struct ary_watcher *watcher);

/* Takes or drops a reference to the live feed, which runs only while it has references. */
void ary_live_ref(struct ary_watchers *watchers);
void ary_live_unref(struct ary_watchers *watchers);

/* Reads and delivers new changes if the poll interval has passed, or if IS_URGENT. */
void ary_live_poll(struct ary_watchers *watchers, bool is_urgent);

/* Milliseconds until ary_live_poll has something to do; -1: another thread will wake this one. */
int64_t ary_live_wait_ms(const struct ary_watchers *watchers);

/* Ends the replies to all synced watchers, and wakes all requests that wait for a key. */
void ary_live_drain(struct ary_watchers *watchers);

/* Adds WAIT to the requests that wait for a key, or wakes it at once. */
void ary_key_wait_begin(struct ary_watchers *watchers, struct ary_key_wait *wait);

/* Wakes the request of WAIT as timed out, so that it does not wait again. Used if the client has
 * disconnected, if there is no memory for WAIT, or at shutdown. */
void ary_key_wait_abandon(struct ary_watchers *watchers, struct ary_key_wait *wait);

/* Unregisters WAIT and wakes its request. WAIT must not be used afterwards. */
void ary_key_wait_end(struct ary_watchers *watchers, struct ary_key_wait *wait);

#endif
