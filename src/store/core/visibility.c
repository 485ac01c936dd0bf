/* SPDX-License-Identifier: MIT */
#include "store/core/visibility.h"

#include "base/check.h"
#include "store/core/state.h"

uint64_t ary_visibility_seq(struct ary_store *store)
{
	return atomic_load(&store->visibility.seq);
}

void ary_visibility_set_listener(struct ary_store *store, struct ary_visibility_listener listener)
{
	ary_mutex_lock(&store->visibility.lock);
	store->visibility.listener = listener;
	ary_mutex_unlock(&store->visibility.lock);
}

/* No lost wake-up: this sets the flag and then reads the seq, while ary_visibility_publish sets the
 * seq and then reads the flag. So at least one of the two sees the other's write. */
bool ary_visibility_await(struct ary_store *store, uint64_t seq)
{
	atomic_store(&store->visibility.is_awaited, true);
	return atomic_load(&store->visibility.seq) <= seq;
}

void ary_visibility_announce(struct ary_store *store)
{
	atomic_store(&store->visibility.announced_seq, store->committer.seq_stored);
}

void ary_visibility_retract(struct ary_store *store)
{
	atomic_store(&store->visibility.announced_seq, atomic_load(&store->visibility.seq));
}

void ary_visibility_raise_purged(struct ary_store *store, uint64_t seq)
{
	if (atomic_load(&store->purged_seq) < seq)
		atomic_store(&store->purged_seq, seq);
}

void ary_visibility_jump(struct ary_store *store, uint64_t seq)
{
	atomic_store(&store->visibility.announced_seq, seq);
	atomic_store(&store->visibility.seq, seq);
	ary_visibility_raise_purged(store, seq);
}

void ary_visibility_publish(struct ary_store *store)
{
	struct ary_visibility *visibility = &store->visibility;
	/* With durability `always` a crash causes no seq jump, so no client may see an unsynced
	 * seq. In a cluster, the unsynced records are uncommitted ones. */
	ARY_CHECK(!store->committer.dirty || store->is_replicated ||
		  store->options.durability != ARY_DURABILITY_ALWAYS);
	ary_visibility_announce(store);
	/* A feed that is behind a seq jump must get RESET: its consumer may have records that this
	 * store never had, or has lost. */
	ary_visibility_raise_purged(store, store->committer.seq_jumped);
	atomic_store(&visibility->seq, store->committer.seq_stored);
	if (!atomic_load(&visibility->is_awaited) ||
	    !atomic_exchange(&visibility->is_awaited, false))
		return;
	ary_mutex_lock(&visibility->lock);
	if (visibility->listener.notify != NULL)
		visibility->listener.notify(visibility->listener.context);
	ary_mutex_unlock(&visibility->lock);
}
