/* SPDX-License-Identifier: MIT */
/* Internals of src/http/watch. Everything here belongs to the watchers thread, unless a comment
 * says otherwise.
 *
 * A watcher is a client of the change feed. A Mark line tells the client that it has exactly the
 * store's state at a seq (store/feed/feed.h). The states of a watcher:
 *   UNSYNCED -> SYNCED     it has caught up with the live feed, and follows it
 *   SYNCED -> UNSYNCED     its topic has collected too much text, or it was too slow
 *   any -> BLOCKED         its socket is full, or all sockets together hold too much
 *   UNSYNCED -> PAUSED     there is no memory to buffer a chunk, or it is ahead of a live feed
 *                          that has read errors
 *   UNSYNCED -> FETCHING   its next line is not in the page cache; a reader thread has its feed
 *   any -> CLOSING         everything is sent; it waits for the client to close the connection */
#ifndef ARY_HTTP_WATCH_WATCHERS_PRIVATE_H
#define ARY_HTTP_WATCH_WATCHERS_PRIVATE_H

#include <stdatomic.h>
#include <sys/queue.h>

#include "api/auth/tokens.h"
#include "base/gzip.h"
#include "env/thread.h"
#include "http/watch/schedule.h"
#include "http/watch/timer_wheel.h"
#include "http/watch/topics.h"
#include "http/watch/watchers.h"
#include "net/poller.h"
#include "net/sender.h"
#include "store/feed/feed.h"

enum ary_watcher_state {
	ARY_WATCHER_UNSYNCED, /* catches up by reading the log itself; in `unsynced` */
	ARY_WATCHER_SYNCED,   /* up to date; in `members` of its topic */
	/* its socket is full. Watchers in this state or a later one are in the list `others` */
	ARY_WATCHER_BLOCKED,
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
	/* In one list, by `state`: `unsynced` or `others` of ary_watchers, or `topic->members`. */
	TAILQ_ENTRY(ary_watcher) link;
	/* Depending on `state`, the timer is for the next heartbeat, the send or close timeout, or
	 * the end of a pause or long poll. */
	struct ary_timer timer;
	struct ary_sender sender;
	struct ary_meter meter; /* of `fd` */
	uint32_t charged_bytes; /* see base/memory/clients.h */
	struct ary_topic *topic;
	struct ary_cluster *cluster; /* see struct ary_changes */
	struct ary_feed *feed;	     /* for catching up; NULL: the client is up to date at `seq` */
	/* The cold read that is using `feed` on a reader thread, or NULL. The watchers thread must
	 * not touch `feed` meanwhile. */
	struct ary_fetch *fetch;
	/* the last seq sent to the client; while the watcher is synced, the shared `live_seq`
	 * applies instead */
	uint64_t seq;
	/* buffered text that the socket has not accepted yet; NULL: all is sent */
	struct ary_watch_chunk *chunk;
	struct ary_bytes rest; /* unsent bytes of `chunk` */
	uint64_t sent_ms;
	uint64_t starved_ms; /* when its next line began to wait for memory, or 0 */
	uint64_t until_ms;   /* deadline of a long poll; 0: not a long poll */
	void (*on_end)(void *context);
	void *end_context;
	struct ary_rate_usage usage; /* owned */
	struct ary_schedule_share share;
	struct ary_gzip_sum gzip_sum; /* of the frames that are sent or in `chunk` */
	int fd;
	enum ary_watcher_state state;
	bool follows;
	bool owes_mark; /* the client has had no Mark since its last change */
	/* The client must get no Mark yet, because it lacks the exact state at `seq`. Some changes
	 * up to `seq` were skipped since later changes overwrite them, and the later changes are
	 * not sent yet. */
	bool is_inexact;
	bool has_sent_change; /* the client was sent a change */
	/* The client named a store ID. If its feed needs a Reset, the reply is aborted instead. */
	bool forbids_reset;
	/* The client has asked for all keys or allows a resync, so it may get a Reset despite
	 * `forbids_reset`. Cleared at its first Mark. */
	bool may_reset;
	bool allows_resync;
	bool has_had_mark;   /* it is past its first sync, so gzip frames are only stored */
	bool is_warm;	     /* `feed` is not suspended between chunks */
	bool is_wide;	     /* its socket pair may hold ARY_BUFFERS_WIDE_BYTES */
	bool is_last;	     /* the chunk made last contains the end of the reply */
	bool awaits_room;    /* it is BLOCKED for lack of memory, and its socket may be writable */
	bool is_half_closed; /* the client has shut down its sending side */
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
	size_t count; /* the number of watchers, plus the subscriptions that are not watchers yet */

	/* The fields from here on are used only by the watchers thread, except `is_notified`. */
	uint64_t now_ms;
	struct ary_timer_wheel timers;
	struct ary_timer_wheel key_timers;
	struct ary_topics topics;
	struct ary_schedule unsynced;
	struct ary_watcher_list others;
	size_t warm_count;
	size_t wide_count;
	size_t fetch_count;  /* cold reads in progress */
	struct ary_buf text; /* buffer for the next chunk */
	bool is_draining;
	bool is_aborting;

	/* The live feed: one feed of new changes, shared by all watchers that have caught up
	 * ("synced"); see synced.c. */
	struct ary_store *store; /* NULL until the first watcher or long poll arrives */
	struct ary_feed *live;	 /* the live feed itself; NULL: it is not open */
	/* The cold read in which a reader thread uses `live`, between two Marks; or NULL. */
	struct ary_fetch *live_fetch;
	size_t live_refs;  /* number of watchers and key waits that use `live` */
	uint64_t live_seq; /* synced watchers have all changes up to this seq */
	/* when to poll the live feed for changes next; not used while `is_awaiting` */
	uint64_t poll_ms;
	uint64_t stuck_ms; /* when reads of the change feed `live` began to fail; 0: they succeed */
	uint64_t found;	   /* how many changes the last poll of the live feed found */
	/* size of the change lines collected for all watchers' topics since the last Mark */
	uint64_t text_bytes;
	uint64_t warns_from_ms;	   /* when a wait for memory may be logged again */
	uint64_t preempts_from_ms; /* when stalled watchers may be looked for again */
	bool is_awaiting;	   /* the store will notify us of the next change */
	atomic_bool is_notified;   /* set by the commit thread: there are new changes */
	/* The list of the topics (watched prefixes or keys) that have something to deliver. When
	 * the live feed reaches its next Mark, the watchers of these topics get the collected
	 * changes and that Mark. Until then, they must get no other Mark. */
	struct ary_topic *changed;
};

/* Call this when a watcher has ended. Decrements the number of watchers, and returns one slot to
 * the budget that limits their number. */
void ary_watchers_free_slot(struct ary_watchers *watchers);

/* ---- send.c ---- */

/* A frame: the text of one send to one or many watchers, as Server-Sent Events or JSON lines. It is
 * one HTTP chunk if their replies are chunked, and one frame of base/gzip.h with gzip. */
struct ary_watch_frame {
	/* The buffer with the text. If a socket does not take all of it, its memory is moved into
	 * `chunk`, to be sent later. */
	struct ary_buf *text;
	struct ary_bytes bytes; /* the part of `text` to send */
	struct ary_watch_chunk *chunk;
	struct ary_gzip_sum gzip_sum; /* all zero without gzip */
	bool is_optional; /* the frame may be left out for a watcher whose socket is already full */
	bool is_fanned_out; /* it goes to several watchers */
	bool has_priority;  /* the budget had room before the read, and cannot refuse now */
};

enum ary_sent {
	ARY_SENT_ALL,
	ARY_SENT_LATER, /* the socket is full; the rest of the frame is buffered */
	ARY_SENT_NONE,	/* the socket is full (BLOCKED), so an optional frame was dropped */
	ARY_SENT_GONE,	/* the connection was broken: the watcher is destroyed */
};

/* Prepares OUT for the text of one send to watchers (a frame): empties OUT, and reserves room for
 * an HTTP chunk header. Returns false if out of memory. */
ARY_MUST_CHECK bool ary_watch_frame_begin(struct ary_buf *out);

/* Makes room to end the frame in TEXT, which is not the last one, for watchers of KIND. False: out
 * of memory. */
ARY_MUST_CHECK bool ary_watch_frame_reserve(struct ary_buf *text, struct ary_topic_kind kind);

struct ary_watch_framing {
	struct ary_topic_kind kind;
	bool is_last; /* the reply ends with this frame */
	/* These two are for gzip. A last frame has the trailer, so it cannot be shared. */
	struct ary_gzip_limits limits;
	struct ary_gzip_sum sent_sum; /* of the reply so far, if `is_last` */
};

/* Ends the frame that was begun in TEXT, and describes it in OUT. False: out of memory. */
ARY_MUST_CHECK bool ary_watch_frame_end(struct ary_buf *text,
					const struct ary_watch_framing *framing,
					struct ary_watch_frame *out);

/* Appends the first bytes of a body of KIND to HEAD, the head of the reply: the gzip header, and
 * the reconnect delay of Server-Sent Events. Describes HEAD in OUT. False: out of memory. */
ARY_MUST_CHECK bool ary_watch_frame_head(struct ary_buf *head, struct ary_topic_kind kind,
					 struct ary_watch_frame *out);
void ary_watch_frame_release(struct ary_watch_frame *frame);

enum ary_sent ary_watcher_send(struct ary_watchers *watchers, struct ary_watcher *watcher,
			       struct ary_watch_frame *frame);

/* Lingering close, after the last byte was sent: half-closes, and waits a while for the client to
 * close first. Otherwise the client could lose bytes that it has not read yet. */
void ary_watcher_finish(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Adds WATCHER, which must be in no list, to the list for its state: `unsynced` or `others` of
 * WATCHERS, or the `members` of its topic. */
void ary_watcher_add(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Sets the state of WATCHER to STATE, and moves WATCHER to the list for that state. */
void ary_watcher_move(struct ary_watchers *watchers, struct ary_watcher *watcher,
		      enum ary_watcher_state state);

/* Takes WATCHER and closes its connection. IS_BROKEN: resets the connection, so the client learns
 * that the reply is incomplete. */
void ary_watcher_destroy(struct ary_watchers *watchers, struct ary_watcher *watcher,
			 bool is_broken);

/* Handles the timer of WATCHER, which is BLOCKED. */
void ary_watcher_on_blocked(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Goes on with WATCHER, which is BLOCKED, as far as its socket and the memory allow. */
void ary_watcher_unblock(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* ---- memory_wait.c ---- */

/* Whether the room allows the socket of WATCHER more bytes now. */
bool ary_watcher_may_send(const struct ary_watcher *watcher);

/* Whether the budget of bytes in flight has room to buffer a long line for a slow client. */
bool ary_watchers_have_room(const struct ary_watchers *watchers);

/* Whether WATCHER's reply ends, and its client may read all keys: a backup, export or move. */
bool ary_watcher_has_priority(const struct ary_watcher *watcher);

/* Disconnects slow watchers that starve WATCHER of room. The longest blocked go first, and they may
 * keep a quarter of the budget. Unless WATCHER has priority, only stalled watchers go, and only
 * while memory is short. */
void ary_watchers_preempt(struct ary_watchers *watchers, const struct ary_watcher *watcher);

/* Whether a read that failed with STATUS may succeed once other requests have ended. */
bool ary_watch_awaits_memory(enum ary_status status);

/* Notes that WATCHER's next line waits for memory, and logs a long wait. */
void ary_watcher_note_starved(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Whether WATCHER may repeat a read that failed with STATUS: the read awaits memory, and has not
 * done so for `reply_timeout_ms`. Notes the wait. */
bool ary_watcher_may_retry(struct ary_watchers *watchers, struct ary_watcher *watcher,
			   enum ary_status status);

/* ---- cold_read.c ---- */

/* Starts a cold read (a fetch): lends WATCHER's feed, which has returned WOULD_BLOCK, to a reader
 * thread. If WATCHER is NULL, lends the shared live feed. Returns the fetch, which is valid until
 * it ends, or NULL if memory runs out. */
struct ary_fetch *ary_fetch_start(struct ary_watchers *watchers, struct ary_watcher *watcher,
				  struct ary_error *err);

/* Takes FEED (NULL is fine) and closes it. FETCH is the cold read that uses FEED, or NULL. If there
 * is one, it is abandoned, and FEED is closed when that read ends. */
void ary_fetch_close_feed(struct ary_fetch *fetch, struct ary_feed *feed);

/* Handles the results of finished cold reads; FIRST is the head of their list. Each feed goes back
 * to its owner, or is closed if its read was abandoned. */
void ary_fetch_end_all(struct ary_watchers *watchers, struct ary_fetch *first);

/* ---- catch_up.c ---- */

/* Called when the cold read of WATCHER has ended with RESULT. */
void ary_watcher_on_fetched(struct ary_watchers *watchers, struct ary_watcher *watcher,
			    const struct ary_error *result);

/* Resumes WATCHER, whose output is all sent. It becomes SYNCED if it has caught up with the latest
 * changes, and otherwise UNSYNCED. */
void ary_watcher_resume(struct ary_watchers *watchers, struct ary_watcher *watcher);

/* Sends the next chunk of the log to the unsynced watcher whose turn it is. */
void ary_watchers_catch_up(struct ary_watchers *watchers);

/* Returns the Mark line that tells the watchers of TOPIC that they have all changes up to SEQ. */
struct ary_feed_mark ary_watchers_mark(const struct ary_watchers *watchers,
				       const struct ary_topic *topic, uint64_t seq);

/* Ends the reply to WATCHER with a Mark at `watcher->seq`. The client must already have exactly the
 * store's state at that seq. With OMITS_MARK, no Mark is sent. Use that if the Mark was just sent,
 * or if the keys have moved to another shard. */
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

/* Whether the keys of TOPIC have migrated to another shard. This shard then deletes its old copy,
 * and watchers must not see those deletions as changes. Call this after reading the log, not
 * before. The owner changes before the first deletion, so the result is then true if any such
 * deletion was read. */
bool ary_topic_has_moved(const struct ary_watchers *watchers, const struct ary_topic *topic);

/* Takes all watchers of TOPIC off the shared live feed. Each then catches up by reading the log
 * after seq FROM by itself. */
void ary_live_unsync(struct ary_watchers *watchers, struct ary_topic *topic, uint64_t from);

/* Adds TOPIC to the list `watchers->changed`, so that the topic's watchers get a Mark when the live
 * feed reaches its next Mark. */
void ary_live_touch(struct ary_watchers *watchers, struct ary_topic *topic);

/* Call before a watcher of TOPIC joins the shared live feed. If that feed is in the middle of a
 * cold read, it may already have passed changes that the new watcher needs. All watchers of TOPIC
 * then read the changes since the last Mark from the log. */
void ary_live_admit(struct ary_watchers *watchers, struct ary_topic *topic);

/* Called when a reader thread has finished a cold read for the change feed that the up-to-date
 * watchers share. RESULT is the outcome. */
void ary_live_on_fetched(struct ary_watchers *watchers, const struct ary_error *result);

/* Whether WATCHER will wait for new changes, on the shared live feed, once it has caught up. */
bool ary_watcher_is_live(const struct ary_watcher *watcher);

/* Take and drop a reference to the live feed: the one change feed that all up-to-date watchers
 * share. It runs only while it has references. */
void ary_live_ref(struct ary_watchers *watchers);
void ary_live_unref(struct ary_watchers *watchers);

/* Reads new changes from the log and delivers them to the caught-up watchers, if the poll interval
 * has passed or IS_URGENT is true. */
void ary_live_poll(struct ary_watchers *watchers, bool is_urgent);

/* Returns the milliseconds until ary_live_poll has something to do, or -1 if no timeout is needed
 * because another thread will wake the watchers thread. */
int64_t ary_live_wait_ms(const struct ary_watchers *watchers);

/* Ends the replies to all synced watchers, and wakes all requests that wait for a key. */
void ary_live_drain(struct ary_watchers *watchers);

/* Registers WAIT, a long poll for a key. Wakes its request at once if the key has changed or
 * migrated already, or if WAIT cannot be registered. */
void ary_key_wait_begin(struct ary_watchers *watchers, struct ary_key_wait *wait);

/* Wakes the request of WAIT as timed out, so that it does not wait again. Used if the client has
 * disconnected, if there is no memory for WAIT, or at shutdown. */
void ary_key_wait_abandon(struct ary_watchers *watchers, struct ary_key_wait *wait);

/* Unregisters WAIT and wakes its request. WAIT must not be used afterwards. */
void ary_key_wait_end(struct ary_watchers *watchers, struct ary_key_wait *wait);

#endif
