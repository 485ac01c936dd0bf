/* SPDX-License-Identifier: MIT */
#include "store/core/visibility.h"

#include "store/core/state.h"

uint64_t ary_feed_last_seq(struct ary_store *store)
{
	return atomic_load(&store->news.seq);
}

void ary_feed_set_listener(struct ary_store *store, struct ary_feed_listener listener)
{
	ary_mutex_lock(&store->news.lock);
	store->news.listener = listener;
	ary_mutex_unlock(&store->news.lock);
}

/* The flag is set before the seq is read, and ary_feed_publish does both the other way round. So
 * one of the two sees what the other one did. */
bool ary_feed_await(struct ary_store *store, uint64_t seq)
{
	atomic_store(&store->news.is_awaited, true);
	return atomic_load(&store->news.seq) <= seq;
}

void ary_feed_announce(struct ary_store *store)
{
	atomic_store(&store->news.coming, store->committer.seq_stored);
}

void ary_feed_retract(struct ary_store *store)
{
	atomic_store(&store->news.coming, atomic_load(&store->news.seq));
}

void ary_feed_forget(struct ary_store *store, uint64_t seq)
{
	if (atomic_load(&store->forgotten) < seq)
		atomic_store(&store->forgotten, seq);
}

void ary_feed_jump(struct ary_store *store, uint64_t seq)
{
	atomic_store(&store->news.coming, seq);
	atomic_store(&store->news.seq, seq);
	ary_feed_forget(store, seq);
}

void ary_feed_publish(struct ary_store *store)
{
	struct ary_news *news = &store->news;
	ary_feed_announce(store);
	/* A follower below a jump may know records that this store never had, or has lost. */
	ary_feed_forget(store, store->committer.seq_jumped);
	atomic_store(&news->seq, store->committer.seq_stored);
	if (!atomic_load(&news->is_awaited) || !atomic_exchange(&news->is_awaited, false))
		return;
	ary_mutex_lock(&news->lock);
	if (news->listener.notify != NULL)
		news->listener.notify(news->listener.context);
	ary_mutex_unlock(&news->lock);
}
