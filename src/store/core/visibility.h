/* SPDX-License-Identifier: MIT */
/* The visible seq: the last record whose change readers can see. The write path advances it, and
 * change feeds wait for it. */
#ifndef ARY_STORE_CORE_VISIBILITY_H
#define ARY_STORE_CORE_VISIBILITY_H

#include <stdbool.h>
#include <stdint.h>

struct ary_store;

/* Returns the visible seq: that of the last record whose change readers can see. Threads: any. */
uint64_t ary_visibility_seq(struct ary_store *store);

/* A callback for when the visible seq advances. It runs on the commit thread, and must not
 * block. */
struct ary_visibility_listener {
	void (*notify)(void *context);
	void *context;
};

/* Replaces the listener that is told when the visible seq advances. The previous listener is not
 * called after this returns. A LISTENER that is all zero removes the listener. */
void ary_visibility_set_listener(struct ary_store *store, struct ary_visibility_listener listener);

/* Asks for one call of the visibility listener as soon as the visible seq exceeds SEQ. Returns
 * false if the visible seq exceeds SEQ already; the call might then never come. Threads: any. */
bool ary_visibility_await(struct ary_store *store, uint64_t seq);

/* Announces that new records are about to enter the index: raises `announced_seq`, an upper bound
 * of the seqs in the index, to the seq of the last stored record. Call this when the records are as
 * durable as promised, before applying them to the index. Call ary_visibility_publish after
 * applying them. Threads: only the commit thread. */
void ary_visibility_announce(struct ary_store *store);

/* After a crash, moves the visible seq and the purged seq to SEQ, beyond the last record, so that
 * every change feed gets a Reset. Even a feed that has seen no lost record needs the Reset. It may
 * have skipped a change because a later one overwrote it, and the crash may have lost that later
 * change. Threads: the thread that opens the store, before the commit thread runs. */
void ary_visibility_jump(struct ary_store *store, uint64_t seq);

/* Advances the visible seq to the last appended record. Calls the listener if ary_visibility_await
 * has asked for that. Threads: the commit thread, or the thread that opens the store before the
 * commit thread runs. */
void ary_visibility_publish(struct ary_store *store);

/* Lowers the announced seq, an upper bound of the seqs in the index, to the visible seq. Call this
 * after a failed fsync, whose records will never become visible. */
void ary_visibility_retract(struct ary_store *store);

/* Raises `purged_seq` to SEQ, if it is lower: a change feed behind SEQ can no longer rely on
 * getting all tombstones. Threads: the commit thread's; also open, before that thread runs. */
void ary_visibility_raise_purged(struct ary_store *store, uint64_t seq);

#endif
