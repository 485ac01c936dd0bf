/* SPDX-License-Identifier: MIT */
/* What the files watcher*.c share. Everything here belongs to the thread of the watchers, unless it
 * says otherwise.
 *
 * A watcher is a client that reads changes. Its states:
 *   READING -> JOINED     it has caught up with the live feed, and follows
 *   JOINED -> READING     there is too much text for it, or it was too slow
 *   any -> BLOCKED        its socket is full; it goes on when there is room
 *   READING -> PAUSED     there is no memory for what it would have to keep, or it is ahead of the
 *                         live feed, which cannot read the log
 *   READING -> FETCHING   its next line is not in the page cache; a reader thread has its feed
 *   any -> ENDING         everything is sent; its client closes the connection */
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
	ARY_WATCHER_UNSYNCED, /* gets the log at its own pace; in the list `unsynced` */
	ARY_WATCHER_SYNCED,   /* up to date; in the list of its topic */
	ARY_WATCHER_BLOCKED,  /* these four are in the list `others` */
	ARY_WATCHER_PAUSED,
	ARY_WATCHER_FETCHING,
	ARY_WATCHER_CLOSING,
};

/* Text that was sent to some clients, and that others must still take. */
struct ary_watch_chunk {
	size_t refs;
	struct ary_buf text;
	struct ary_budget *flight_bytes;
	uint64_t charged_bytes;
};

struct ary_fetch;

struct ary_watcher {
	bool is_key_wait; /* false. Events come for watchers and for requests that wait for a
				  * key, and both begin with this member */
	TAILQ_ENTRY(ary_watcher) link; /* in the list of its state */
	/* When the client gets a sign of life; when it is cut off; when its wait ends. */
	struct ary_timer timer;
	struct ary_topic *topic;
	struct ary_feed *feed;	       /* NULL: the client has all changes up to `seq` */
	struct ary_fetch *fetch;       /* has `feed`, which must not be used meanwhile; or NULL */
	uint64_t seq;		       /* of the last change or Mark that was sent */
	struct ary_watch_chunk *chunk; /* NULL: the socket has taken everything */
	struct ary_bytes rest;	       /* of `chunk` */
	uint64_t sent_ms;
	uint64_t until_ms; /* the reply is held back for news until then; 0: it is not */
	void (*on_end)(void *context);
	void *end_context;
	int fd;
	enum ary_watcher_state state;
	bool follows;
	bool owes_mark;	      /* the client has had no Mark since its last change */
	bool is_inexact;      /* `seq` is reached, but not all changes up to it were sent: some
				  * were replaced by later ones, which follow */
	bool has_sent_change; /* it was sent a change */
	bool keeps_store;     /* once it has had a Mark, its reply breaks off before a Reset */
	bool may_reset;	      /* it has had no Mark yet, and has asked for everything */
	bool is_warm;	      /* its feed keeps the memory for reading */
	bool is_last;	      /* the last piece has the end of the reply */
	bool is_half_closed;  /* the client sends no more */
};

struct ary_watchers {
	struct ary_watchers_options options;
	struct ary_thread thread;
	struct ary_poller poller;

	struct ary_mutex lock; /* protects what follows */
	struct ary_cond left;  /* signalled when the last watcher leaves, while it `is_draining` */
	struct ary_subscription *subscriptions;
	struct ary_key_wait_list waits;
	struct ary_fetch *fetched; /* reader threads are done with these */
	bool wants_drain;
	bool wants_abort; /* nobody is waited for any more */
	bool wants_stop;
	bool wants_grant_check; /* some permits are over */
	size_t count;		/* of watchers, including subscriptions */

	/* The thread's own. */
	uint64_t now_ms;
	struct ary_timer_wheel timers;
	struct ary_timer_wheel key_timers;
	struct ary_topics topics;
	struct ary_watcher_list unsynced;
	struct ary_watcher_list others;
	size_t warm_count;
	size_t fetch_count;  /* started and not ended */
	struct ary_buf text; /* for the next piece */
	bool is_draining;
	bool is_aborting;

	/* The feed for all that are up to date; see synced.c. */
	struct ary_store *store;      /* NULL: nobody has come yet */
	struct ary_feed *live;	      /* NULL: nobody follows */
	struct ary_fetch *live_fetch; /* has `live`, between two Marks; or NULL */
	size_t live_refs;	      /* watchers that follow or wait, and waiting requests */
	uint64_t live_seq;	      /* the joined watchers have all changes up to here */
	uint64_t poll_ms;	      /* when to look for news, unless the store tells of them */
	uint64_t stuck_ms;	 /* since when the log after `live_seq` cannot be read; 0: it can */
	uint64_t found;		 /* changes since the last look */
	uint64_t text_bytes;	 /* that were collected for all topics since the last Mark */
	bool is_awaiting;	 /* the store will tell of news */
	atomic_bool is_notified; /* it has; set by the commit thread */
	struct ary_topic *changed; /* the topics whose members get a Mark with the next one. So
				    * while a topic is in here, its members must get none */
};

/* Counts one watcher less, and gives back its place. */
void ary_watchers_free_slot(struct ary_watchers *watchers);

/* ---- send.c ---- */

/* Events or JSON lines for one or many watchers, framed as one HTTP chunk if they take chunks. */
struct ary_watch_frame {
	struct ary_buf *text;	/* moved into a piece if somebody must take it later */
	struct ary_bytes bytes; /* what is to be sent of `text` */
	struct ary_watch_chunk *chunk;
	bool is_optional; /* if a socket takes nothing of it, forget it */
};

enum ary_sent {
	ARY_SENT_ALL,
	ARY_SENT_LATER, /* BLOCKED: the rest is kept */
	ARY_SENT_NONE,	/* BLOCKED: nothing is kept, because the frame is optional */
	ARY_SENT_GONE,	/* the connection was broken: the watcher is destroyed */
};

/* Empties OUT, for the text of one chunk. False: out of memory. */
ARY_MUST_CHECK bool ary_watch_frame_begin(struct ary_buf *out);

/* Frames what was appended to TEXT. IS_LAST: the reply ends with it. False: out of memory. */
ARY_MUST_CHECK bool ary_watch_frame_end(struct ary_buf *text, bool is_chunked, bool is_last,
					struct ary_watch_frame *out);
void ary_watch_frame_release(struct ary_watch_frame *frame);

enum ary_sent ary_watcher_send(struct ary_watchers *watchers, struct ary_watcher *watcher,
			       struct ary_watch_frame *frame);

/* Sends more of what is kept, because the socket has room. True: all of it is sent. False: WATCHER
 * is still blocked, or is destroyed. */
ARY_MUST_CHECK bool ary_watcher_send_rest(struct ary_watchers *watchers,
					  struct ary_watcher *watcher);

/* Ends the connection after the last byte was sent. The client closes it first, if it does so soon:
 * otherwise it could lose bytes that it has not read yet. */
void ary_watcher_finish(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Adds WATCHER, a new one, to the list of its state. */
void ary_watcher_add(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Changes the state of WATCHER, and moves it to the end of the list of the new one. */
void ary_watcher_move(struct ary_watchers *watchers, struct ary_watcher *watcher,
		      enum ary_watcher_state state);

/* Takes WATCHER and closes its connection. IS_BROKEN: its client learns that the reply is not
 * complete. */
void ary_watcher_destroy(struct ary_watchers *watchers, struct ary_watcher *watcher,
			 bool is_broken);

/* ---- cold_read.c ---- */

/* Lends the feed of WATCHER, which has said WOULD_BLOCK, to a reader thread. WATCHER NULL: the live
 * feed. Returns borrowed until the fetch ends. NULL: no memory. */
struct ary_fetch *ary_fetch_start(struct ary_watchers *watchers, struct ary_watcher *watcher,
				  struct ary_error *err);

/* Takes FEED (NULL is fine). If FETCH is not NULL, abandons it, and FEED is closed at its end. */
void ary_fetch_close_feed(struct ary_fetch *fetch, struct ary_feed *feed);

/* Ends the fetches from FIRST on, which were in `fetched`, and gives their feeds back. */
void ary_fetch_end_all(struct ary_watchers *watchers, struct ary_fetch *first);

/* ---- catch_up.c ---- */

/* The fetch of WATCHER has ended with RESULT. */
void ary_watcher_on_fetched(struct ary_watchers *watchers, struct ary_watcher *watcher,
			    const struct ary_error *result);

/* Lets WATCHER, which has sent everything so far, go on from where it is. */
void ary_watcher_resume(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Sends the next part of the log to the first of the readers. */
void ary_watchers_catch_up(struct ary_watchers *watchers);

/* What a Mark says at SEQ to the clients of TOPIC. */
struct ary_feed_mark ary_watchers_mark(const struct ary_watchers *watchers,
				       const struct ary_topic *topic, uint64_t seq);

/* Ends the reply to WATCHER, which has exactly the state at `seq`. HAS_MARK: it has got the Mark
 * already. */
void ary_watcher_end(struct ary_watchers *watchers, struct ary_watcher *watcher, bool has_mark);

/* Does what is due for WATCHER, whose timer has fired. */
void ary_watcher_expire(struct ary_watchers *watchers, struct ary_watcher *watcher);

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

/* Whether the keys of TOPIC live in another store now. What this one does with its copy of them is
 * no change for the clients. Ask after reading the log: the keys move before their copy goes. */
bool ary_topic_has_moved(const struct ary_watchers *watchers, const struct ary_topic *topic);

/* Lets all members of TOPIC read the log from FROM on, each by itself. */
void ary_live_unsync(struct ary_watchers *watchers, struct ary_topic *topic, uint64_t from);

/* Makes sure that the members of TOPIC get a Mark when the live feed has the next one. */
void ary_live_touch(struct ary_watchers *watchers, struct ary_topic *topic);

/* A watcher is about to join TOPIC. */
void ary_live_admit(struct ary_watchers *watchers, struct ary_topic *topic);

/* The fetch of the live feed has ended with RESULT. */
void ary_live_on_fetched(struct ary_watchers *watchers, const struct ary_error *result);

/* Whether WATCHER is to follow the live feed once it has caught up. */
bool ary_watcher_is_live(const struct ary_watcher *watcher);

/* Counts one more or one less who needs the live feed. */
void ary_live_ref(struct ary_watchers *watchers);
void ary_live_unref(struct ary_watchers *watchers);

/* Brings the live feed up to date if it is time, or if IS_URGENT. */
void ary_live_poll(struct ary_watchers *watchers, bool is_urgent);

/* Milliseconds until ary_live_poll has something to do; -1: another thread will wake this one. */
int64_t ary_live_wait_ms(const struct ary_watchers *watchers);

/* Ends the replies to all who are up to date, and wakes all requests that wait for a key. */
void ary_live_drain(struct ary_watchers *watchers);

/* Adds WAIT to the requests that wait for a key, or wakes it at once. */
void ary_key_wait_begin(struct ary_watchers *watchers, struct ary_key_wait *wait);

/* The client of WAIT has left, or there is no memory for WAIT: wakes its request, which does not
 * wait again. */
void ary_key_wait_abandon(struct ary_watchers *watchers, struct ary_key_wait *wait);

/* Wakes the request of WAIT, which is not used any more. */
void ary_key_wait_end(struct ary_watchers *watchers, struct ary_key_wait *wait);

#endif
