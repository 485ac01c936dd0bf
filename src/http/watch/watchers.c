/* SPDX-License-Identifier: MIT */
/* The event loop of the watchers thread, and the calls that other threads make to it. */
#include "http/watch/watchers.h"

#include <limits.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include "api/changes/feed.h"
#include "api/rate/rate.h"
#include "base/alloc.h"
#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/pressure.h"
#include "env/env.h"
#include "http/watch/watchers_private.h"
#include "net/socket.h"
#include "net/tls/terminator.h"

enum {
	EVENTS_MAX = 64,
	/* The most chunks of the log that one iteration of the loop reads for watchers that are
	 * catching up. */
	READS_MAX = 8,
	/* Most watcher timers fired in one iteration of the loop. */
	TIMERS_MAX = 256,
};

/* ---- Functions for threads other than the watchers thread ---- */

struct ary_subscription *ary_subscription_create(const struct ary_changes *changes)
{
	struct ary_subscription *subscription =
		ary_try_alloc_zeroed(sizeof(*subscription) + changes->prefix.size);

	if (subscription == NULL)
		return NULL;
	subscription->fd = -1;
	subscription->changes = *changes;
	ary_clients_charge(&subscription->charged_bytes, ary_changes_watcher_bytes(changes));
	if (changes->grant != NULL)
		(void)ary_grant_ref(changes->grant);
	subscription->changes.prefix.data = subscription->prefix;
	if (changes->prefix.size > 0)
		memcpy(subscription->prefix, changes->prefix.data, changes->prefix.size);
	return subscription;
}

void ary_subscription_destroy(struct ary_subscription *subscription)
{
	if (subscription == NULL)
		return;
	ary_buf_release(&subscription->head);
	ary_clients_charge(&subscription->charged_bytes, 0);
	ary_rate_release(&subscription->usage);
	ary_grant_unref(subscription->changes.grant);
	free(subscription);
}

void ary_watchers_subscribe(struct ary_watchers *watchers, struct ary_subscription *subscription)
{
	ary_mutex_lock(&watchers->lock);
	subscription->next = watchers->subscriptions;
	watchers->subscriptions = subscription;
	watchers->count++;
	ary_mutex_unlock(&watchers->lock);
	ary_wake_signal(&watchers->poller.wake);
}

void ary_watchers_await_key(struct ary_watchers *watchers, struct ary_key_wait *wait,
			    struct ary_call *call, int fd, struct ary_meter *meter)
{
	*wait = (struct ary_key_wait){.is_key_wait = true, .fd = fd, .meter = meter, .call = call};
	ary_mutex_lock(&watchers->lock);
	LIST_INSERT_HEAD(&watchers->waits, wait, link);
	ary_mutex_unlock(&watchers->lock);
	ary_wake_signal(&watchers->poller.wake);
}

/* Waits until no watcher is left. False: TIMEOUT_MS have passed first. */
static bool wait_for_last_locked(struct ary_watchers *watchers, uint64_t timeout_ms)
	ARY_REQUIRES(&watchers->lock)
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + timeout_ms;
	uint64_t now_ms = end_ms - timeout_ms;

	while (watchers->count > 0 && now_ms < end_ms) {
		(void)ary_cond_wait_ms(&watchers->left, &watchers->lock, end_ms - now_ms);
		now_ms = ary_monotonic_ms(ary_env_posix());
	}
	return watchers->count == 0;
}

void ary_watchers_check_grants(struct ary_watchers *watchers)
{
	ary_mutex_lock(&watchers->lock);
	watchers->wants_grant_check = true;
	ary_mutex_unlock(&watchers->lock);
	ary_wake_signal(&watchers->poller.wake);
}

bool ary_watchers_drain(struct ary_watchers *watchers, uint64_t timeout_ms)
{
	bool is_orderly;

	ary_mutex_lock(&watchers->lock);
	watchers->wants_drain = true;
	ary_wake_signal(&watchers->poller.wake);
	is_orderly = wait_for_last_locked(watchers, timeout_ms);
	watchers->wants_abort = true;
	ary_wake_signal(&watchers->poller.wake);
	ary_mutex_unlock(&watchers->lock);
	return is_orderly;
}

void ary_watchers_free_slot(struct ary_watchers *watchers)
{
	ary_budget_give(watchers->options.slots, 1);
	ary_mutex_lock(&watchers->lock);
	watchers->count--;
	if (watchers->count == 0 && watchers->wants_drain)
		ary_cond_broadcast(&watchers->left);
	ary_mutex_unlock(&watchers->lock);
}

/* ---- Subscriptions ---- */

/* Called on the commit thread when the store has new changes. */
static void notify(void *context)
{
	struct ary_watchers *watchers = context;

	atomic_store(&watchers->is_notified, true);
	ary_wake_signal(&watchers->poller.wake);
}

static void attach_store(struct ary_watchers *watchers, struct ary_store *store)
{
	if (watchers->store != NULL)
		return;
	watchers->store = store;
	ary_visibility_set_listener(store, (struct ary_visibility_listener){notify, watchers});
}

static struct ary_topic_kind kind_of(const struct ary_subscription *subscription)
{
	return (struct ary_topic_kind){.are_events = subscription->changes.is_sse,
				       .is_chunked = subscription->is_chunked,
				       .is_gzip = subscription->changes.is_gzip,
				       .grant = subscription->changes.grant};
}

/* Makes a watcher of SUBSCRIPTION, and takes its `usage`. NULL: there is no memory for it. */
static struct ary_watcher *create_watcher(struct ary_watchers *watchers,
					  struct ary_subscription *subscription)
{
	const struct ary_changes *changes = &subscription->changes;
	struct ary_watcher *watcher = ary_try_alloc_zeroed(sizeof(*watcher));

	if (watcher == NULL)
		return NULL;
	watcher->topic =
		ary_topics_acquire(&watchers->topics, kind_of(subscription), changes->prefix);
	if (watcher->topic == NULL ||
	    !ary_poller_add(&watchers->poller, subscription->fd, watcher)) {
		if (watcher->topic != NULL)
			ary_topics_unref(&watchers->topics, watcher->topic);
		free(watcher);
		return NULL;
	}
	watcher->fd = subscription->fd;
	watcher->seq = changes->after;
	watcher->cluster = changes->cluster;
	watcher->follows = changes->follows;
	watcher->until_ms = changes->wait_ms > 0 ? watchers->now_ms + changes->wait_ms : 0;
	watcher->owes_mark = true;
	/* Between two Marks, a feed may skip changes that later ones overwrite, and the client may
	 * have disconnected there. So while the shared live feed lags behind the store, a client
	 * that resumes at that feed's seq may still lack changes. */
	watcher->is_inexact = watchers->live_fetch != NULL || watchers->stuck_ms != 0;
	watcher->forbids_reset = changes->store_id > 0;
	watcher->may_reset = changes->wants_all || changes->allows_resync;
	watcher->allows_resync = changes->allows_resync;
	watcher->on_end = subscription->on_end;
	watcher->end_context = subscription->end_context;
	watcher->usage = subscription->usage;
	subscription->usage = (struct ary_rate_usage){.subject = NULL};
	watcher->charged_bytes = subscription->charged_bytes;
	subscription->charged_bytes = 0;
	if (watcher->follows || watcher->until_ms > 0)
		ary_live_ref(watchers);
	return watcher;
}

static void refuse(struct ary_watchers *watchers, struct ary_subscription *subscription)
{
	ary_net_reset(subscription->fd);
	if (subscription->on_end != NULL)
		subscription->on_end(subscription->end_context);
	ary_subscription_destroy(subscription);
	ary_watchers_free_slot(watchers);
}

/* A reply that ends by itself, such as a backup, never yields its memory to the keys. */
static void open_meter(const struct ary_watchers *watchers, struct ary_watcher *watcher)
{
	uint64_t tls_bytes = watchers->options.is_behind_tls ? ARY_TLS_SESSION_BYTES : 0;

	ary_meter_open(&watcher->meter, watcher->fd, true);
	if (ary_watcher_is_live(watcher) && !ary_memory_has_option(ARY_MEMORY_OPTION_WATCHERS))
		ary_meter_set_waiting(&watcher->meter, watcher->charged_bytes + tls_bytes);
}

/* Takes SUBSCRIPTION: creates its watcher and sends the head of the reply, or refuses it. */
static void subscribe(struct ary_watchers *watchers, struct ary_subscription *subscription)
{
	struct ary_watch_frame frame = {0};
	struct ary_watcher *watcher = NULL;

	attach_store(watchers, subscription->changes.store);
	if (!watchers->is_aborting && !ary_grant_is_revoked(subscription->changes.grant) &&
	    ary_watch_frame_head(&subscription->head, kind_of(subscription), &frame))
		watcher = create_watcher(watchers, subscription);
	if (watcher == NULL) {
		refuse(watchers, subscription);
		return;
	}
	open_meter(watchers, watcher);
	ary_sender_init(&watcher->sender, watcher->fd, watchers->options.reply_timeout_ms);
	watcher->state = ARY_WATCHER_UNSYNCED;
	ary_watcher_add(watchers, watcher);
	if (ary_watcher_send(watchers, watcher, &frame) == ARY_SENT_ALL)
		ary_watcher_resume(watchers, watcher);
	ary_watch_frame_release(&frame);
	ary_subscription_destroy(subscription);
}

/* Work and commands from other threads, taken under the lock once per iteration. */
struct inbox {
	struct ary_subscription *subscriptions;
	struct ary_key_wait *waits;
	struct ary_fetch *fetched;
	bool wants_drain;
	bool wants_abort;
	bool wants_stop;
	bool wants_grant_check;
};

static struct inbox take_inbox(struct ary_watchers *watchers)
{
	struct inbox inbox;

	ary_mutex_lock(&watchers->lock);
	inbox = (struct inbox){.subscriptions = watchers->subscriptions,
			       .waits = LIST_FIRST(&watchers->waits),
			       .fetched = watchers->fetched,
			       .wants_drain = watchers->wants_drain,
			       .wants_abort = watchers->wants_abort,
			       .wants_stop = watchers->wants_stop,
			       .wants_grant_check = watchers->wants_grant_check};
	watchers->wants_grant_check = false;
	watchers->subscriptions = NULL;
	LIST_INIT(&watchers->waits);
	watchers->fetched = NULL;
	ary_mutex_unlock(&watchers->lock);
	return inbox;
}

/* Starts the subscriptions and the long polls of single keys in INBOX. The caller has just polled
 * the live feed, the one reader of the log that all caught-up watchers share. So a client that
 * begins at "now" (the store's last seq) is not ahead of that feed, unless the feed waits for the
 * disk. */
static void receive(struct ary_watchers *watchers, const struct inbox *inbox)
{
	struct ary_subscription *subscription = inbox->subscriptions;
	struct ary_key_wait *wait = inbox->waits;

	while (subscription != NULL) {
		struct ary_subscription *next = subscription->next;

		subscribe(watchers, subscription);
		subscription = next;
	}
	while (wait != NULL) {
		struct ary_key_wait *next = LIST_NEXT(wait, link);

		attach_store(watchers, wait->call->long_poll.store);
		ary_key_wait_begin(watchers, wait);
		wait = next;
	}
}

/* ---- Revoked grants ---- */

static void unsync_revoked(void *context, struct ary_topic *topic)
{
	struct ary_watchers *watchers = context;

	if (ary_grant_is_revoked(topic->kind.grant))
		ary_live_unsync(watchers, topic, watchers->live_seq);
	/* Ending a long poll may free its topic, so its timer ends it after this walk. */
	for (struct ary_key_wait *wait = LIST_FIRST(&topic->waits); wait != NULL;
	     wait = LIST_NEXT(wait, link)) {
		if (ary_grant_is_revoked(wait->call->grant))
			ary_timer_set(&watchers->key_timers, &wait->timer, watchers->now_ms);
	}
}

/* Disconnects the watchers whose grants were revoked. SYNCED and UNSYNCED watchers are disconnected
 * when they next read the log, and all others now. A later subscription with a revoked grant is
 * refused. */
static void check_grants(struct ary_watchers *watchers)
{
	struct ary_watcher *next;

	ary_topics_each(&watchers->topics, unsync_revoked, watchers);
	for (struct ary_watcher *watcher = TAILQ_FIRST(&watchers->others); watcher != NULL;
	     watcher = next) {
		next = TAILQ_NEXT(watcher, link);
		if (ary_grant_is_revoked(watcher->topic->kind.grant))
			ary_watcher_destroy(watchers, watcher, true);
	}
}

/* ---- Shutdown ---- */

/* Closes the connections in LIST. */
static void close_all(struct ary_watchers *watchers, struct ary_watcher_list *list)
{
	struct ary_watcher *watcher;

	while ((watcher = TAILQ_FIRST(list)) != NULL)
		ary_watcher_destroy(watchers, watcher, watcher->state != ARY_WATCHER_CLOSING);
}

static void drop_closing(struct ary_watchers *watchers)
{
	struct ary_watcher *next;

	for (struct ary_watcher *watcher = TAILQ_FIRST(&watchers->others); watcher != NULL;
	     watcher = next) {
		next = TAILQ_NEXT(watcher, link);
		if (watcher->state == ARY_WATCHER_CLOSING)
			ary_watcher_destroy(watchers, watcher, false);
	}
}

static void handle_shutdown(struct ary_watchers *watchers, const struct inbox *inbox)
{
	if (inbox->wants_drain && !watchers->is_draining) {
		ary_live_poll(watchers, true);
		watchers->is_draining = true;
		ary_live_drain(watchers);
		drop_closing(watchers);
	}
	if (inbox->wants_abort) {
		watchers->is_aborting = true;
		for (size_t i = 0; i < ARY_SCHEDULE_LEVELS; i++)
			close_all(watchers, &watchers->unsynced.levels[i]);
		close_all(watchers, &watchers->others);
	}
}

/* ---- The watchers thread's event loop ---- */

/* Nobody reads what a waiter or watcher sends, so it stays in the socket. */
static void count_input(struct ary_meter *meter)
{
	ary_meter_read(meter);
	if (ary_clients_excess() > 0)
		ary_meter_check_soon();
}

static void handle_event(struct ary_watchers *watchers, const struct ary_poller_event *event)
{
	struct ary_watcher *watcher = event->context;

	if (*(const bool *)event->context) {
		if (event->is_gone || event->is_half_closed)
			ary_key_wait_abandon(watchers, event->context);
		else if (event->is_readable)
			count_input(((struct ary_key_wait *)event->context)->meter);
		return;
	}
	/* If the watcher waits for changes, a half-close counts as a disconnect. A client that only
	 * catches up may half-close after its request, and still reads the reply. */
	if (event->is_gone || (event->is_half_closed && (watcher->state == ARY_WATCHER_CLOSING ||
							 ary_watcher_is_live(watcher)))) {
		ary_watcher_destroy(watchers, watcher, false);
		return;
	}
	watcher->is_half_closed = watcher->is_half_closed || event->is_half_closed;
	if (event->is_readable)
		count_input(&watcher->meter);
	if (event->is_writable && watcher->state == ARY_WATCHER_BLOCKED)
		ary_watcher_unblock(watchers, watcher);
}

static void fire_timers(struct ary_watchers *watchers)
{
	struct ary_timer *timer;

	for (int i = 0; i < TIMERS_MAX; i++) {
		timer = ary_timer_wheel_pop_due(&watchers->timers, watchers->now_ms);
		if (timer == NULL)
			break;
		ary_watcher_on_timer(watchers,
				     (struct ary_watcher *)(void *)((char *)timer -
								    offsetof(struct ary_watcher,
									     timer)));
	}
	while ((timer = ary_timer_wheel_pop_due(&watchers->key_timers, watchers->now_ms)) != NULL)
		ary_key_wait_end(watchers,
				 (struct ary_key_wait *)(void *)((char *)timer -
								 offsetof(struct ary_key_wait,
									  timer)));
}

static int64_t sooner(int64_t a_ms, int64_t b_ms)
{
	return a_ms < 0 || (b_ms >= 0 && b_ms < a_ms) ? b_ms : a_ms;
}

static int wait_ms(const struct ary_watchers *watchers)
{
	int64_t least_ms = ary_live_wait_ms(watchers);

	if (!ary_schedule_is_empty(&watchers->unsynced))
		return 0;
	least_ms = sooner(least_ms, ary_timer_wheel_wait_ms(&watchers->timers, watchers->now_ms));
	least_ms =
		sooner(least_ms, ary_timer_wheel_wait_ms(&watchers->key_timers, watchers->now_ms));
	return least_ms < INT_MAX ? (int)least_ms : INT_MAX;
}

/* One iteration of the event loop. False: the thread must end. */
static bool turn(struct ary_watchers *watchers)
{
	struct ary_poller_event events[EVENTS_MAX];
	size_t count = ary_poller_wait(&watchers->poller, wait_ms(watchers), events, EVENTS_MAX);
	struct inbox inbox;

	watchers->now_ms = ary_monotonic_ms(ary_env_posix());
	for (size_t i = 0; i < count; i++)
		handle_event(watchers, &events[i]);
	inbox = take_inbox(watchers);
	if (inbox.wants_grant_check)
		check_grants(watchers);
	ary_fetch_end_all(watchers, inbox.fetched);
	ary_live_poll(watchers, inbox.subscriptions != NULL);
	receive(watchers, &inbox);
	handle_shutdown(watchers, &inbox);
	for (int i = 0; i < READS_MAX && !ary_schedule_is_empty(&watchers->unsynced); i++)
		ary_watchers_catch_up(watchers);
	fire_timers(watchers);
	return !inbox.wants_stop || watchers->fetch_count > 0;
}

static void run(void *context)
{
	ary_pressure_guard_thread(ARY_CLAIM_AT_ONCE);
	while (turn(context))
		continue;
}

/* ---- Start and stop ---- */

static void release(struct ary_watchers *watchers)
{
	ary_topics_release(&watchers->topics);
	ary_buf_release(&watchers->text);
	ary_poller_release(&watchers->poller);
	ary_cond_release(&watchers->left);
	ary_mutex_release(&watchers->lock);
	free(watchers);
}

enum ary_status ary_watchers_start(const struct ary_watchers_options *options,
				   struct ary_watchers **out, struct ary_error *err)
{
	struct ary_watchers *watchers = ARY_NEW(struct ary_watchers);
	enum ary_status status = ary_poller_init(&watchers->poller, err);

	if (status != ARY_OK) {
		free(watchers);
		return status;
	}
	watchers->options = *options;
	ary_schedule_init(&watchers->unsynced);
	TAILQ_INIT(&watchers->others);
	ary_mutex_init(&watchers->lock);
	ary_cond_init(&watchers->left);
	watchers->now_ms = ary_monotonic_ms(ary_env_posix());
	ary_timer_wheel_init(&watchers->timers, watchers->now_ms);
	ary_timer_wheel_init(&watchers->key_timers, watchers->now_ms);
	status = ary_topics_init(&watchers->topics, err);
	if (status == ARY_OK)
		status = ary_thread_start(&watchers->thread, "watchers", run, watchers, err);
	if (status != ARY_OK) {
		release(watchers);
		return status;
	}
	*out = watchers;
	return ARY_OK;
}

void ary_watchers_stop(struct ary_watchers *watchers)
{
	if (watchers == NULL)
		return;
	ary_mutex_lock(&watchers->lock);
	watchers->wants_stop = true;
	ary_mutex_unlock(&watchers->lock);
	ary_wake_signal(&watchers->poller.wake);
	ary_thread_join(&watchers->thread);
	if (watchers->store != NULL)
		ary_visibility_set_listener(watchers->store, (struct ary_visibility_listener){0});
	release(watchers);
}
