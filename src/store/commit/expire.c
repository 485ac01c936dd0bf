/* SPDX-License-Identifier: MIT */
#include "store/commit/expire.h"

#include "base/check.h"
#include "base/number.h"
#include "index/expiry_queue.h"
#include "store/core/apply.h"
#include "store/core/expiry.h"

/* After a failure, Expire records are tried again this much later. */
static const uint64_t RETRY_NS = 1000000000;

/* If there are no client writes to share a group with, Expire records wait this long. So several of
 * them share one group, and its fsync. */
static const uint64_t GATHER_NS = 100000000;

/* The commit thread polls the wall clock at least this often, because the clock may be set. */
static const uint64_t POLL_MS = 1000;

/* A group takes no further Expire record once its tombstones have this size. */
static const uint64_t GROUP_BYTES = 256 << 10;

/* Adds the Expire record of EXPIRED. Returns false if it cannot be encoded. */
static bool append_record(struct ary_store *store, struct ary_append *append,
			  const struct ary_expired *expired)
{
	struct ary_record record = {
		.op = ARY_OP_EXPIRE,
		.key = expired->key,
		.prev = expired->seq,
	};
	return ary_append_line(store, append, &record, NULL) == ARY_OK;
}

void ary_expire_append(struct ary_store *store, struct ary_append *append)
{
	struct ary_committer *committer = &store->committer;
	struct ary_expiry_queue *queue = ary_index_expiry_queue(store->index);
	committer->expired_count = 0;
	if (store->options.no_expiry_writes)
		return;
	/* Fast path: if no value has a TTL, the clock need not be read. */
	if (ary_expiry_queue_count(queue) == 0) {
		committer->expire_due_ns = 0;
		return;
	}
	uint64_t steady_ns = ary_monotonic_ns(store->options.env);
	const struct ary_instant now = {{append->time_ms, steady_ns / 1000000}};
	if (steady_ns < committer->expire_retry_ns && ary_expiry_queue_has_expired(queue, now))
		return;
	while (committer->expired_count < ARY_GROUP_EXPIRED_MAX &&
	       append->tombstone_bytes < GROUP_BYTES) {
		struct ary_expired expired;
		if (!ary_index_take_expired(store->index, now, &expired)) {
			/* No expired value is left. The next value that expires starts a new delay
			 * of GATHER_NS, in which more Expire records can join its group. */
			committer->expire_due_ns = 0;
			return;
		}
		if (!append_record(store, append, &expired)) {
			ary_expiry_queue_put_back(queue, expired.timer);
			return;
		}
		committer->expired[committer->expired_count++] = expired;
	}
}

/* Whether the key of EXPIRED still has the value that has expired, and no later one. */
static bool is_current(struct ary_store *store, const struct ary_expired *expired)
{
	struct ary_entry entry;
	return ary_index_get(store->index, expired->key, &entry) && entry.seq == expired->seq;
}

void ary_expire_apply(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	for (size_t i = 0; i < committer->expired_count; i++) {
		ARY_DCHECK(is_current(store, &committer->expired[i]));
		ary_apply_remove_key(store, committer->expired[i].key);
	}
	atomic_fetch_add(&store->counters.expired, committer->expired_count);
	committer->expired_count = 0;
}

static void set_retry(struct ary_store *store)
{
	store->committer.expire_retry_ns = ary_monotonic_ns(store->options.env) + RETRY_NS;
}

bool ary_expire_roll_back(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	size_t count = committer->expired_count;
	for (size_t i = 0; i < count; i++)
		ary_expiry_queue_put_back(ary_index_expiry_queue(store->index),
					  committer->expired[i].timer);
	committer->expired_count = 0;
	if (count > 0)
		set_retry(store);
	return count > 0;
}

void ary_expire_back_off(struct ary_store *store)
{
	if (ary_expiry_has_expired(store))
		set_retry(store);
}

/* Expire records are delayed, so that several share one group commit. Returns how many milliseconds
 * of that delay are left. Call this only while a value is expired. Uses the monotonic clock,
 * because the store's time may stand still. */
static uint64_t gather_ms(struct ary_store *store)
{
	struct ary_committer *committer = &store->committer;
	uint64_t now_ns = ary_monotonic_ns(store->options.env);
	if (committer->expire_due_ns == 0)
		committer->expire_due_ns = now_ns + GATHER_NS;
	uint64_t due_ns = ary_max_u64(committer->expire_due_ns, committer->expire_retry_ns);
	return now_ns < due_ns ? 1 + (due_ns - now_ns) / 1000000 : 0;
}

uint64_t ary_expire_wait_ms(struct ary_store *store)
{
	struct ary_instant next = ary_expiry_next(store);
	if (store->options.no_expiry_writes || atomic_load(&store->read_only) ||
	    !ary_replicator_may_write(store))
		return UINT64_MAX;
	if (next.ms[ARY_CLOCK_STORE] == UINT64_MAX) {
		store->committer.expire_due_ns = 0;
		return UINT64_MAX;
	}
	struct ary_instant now = ary_clock_now(store);
	if (ary_instant_is_reached(next, now))
		return gather_ms(store);
	store->committer.expire_due_ns = 0;
	/* Measure the wait by the host's wall clock, which may be far behind the store's time. That
	 * clock may also have passed the next expiry since `now` was read; then do not wait. */
	uint64_t own_ms = ary_clock_local_ms(store);
	uint64_t wait_ms = next.ms[ARY_CLOCK_STEADY] - now.ms[ARY_CLOCK_STEADY];
	if (next.ms[ARY_CLOCK_STORE] <= own_ms)
		return 0;
	return ary_min_u64(ary_min_u64(next.ms[ARY_CLOCK_STORE] - own_ms, wait_ms), POLL_MS);
}
