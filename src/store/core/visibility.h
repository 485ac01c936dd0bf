/* SPDX-License-Identifier: MIT */
/* The visible seq: the last record whose change readers can see. The write path advances it, and
 * change feeds wait for it. */
#ifndef ARY_STORE_CORE_VISIBILITY_H
#define ARY_STORE_CORE_VISIBILITY_H

#include <stdbool.h>
#include <stdint.h>

struct ary_store;

/* Returns the seq of the last record whose change readers can see. Threads: any. */
uint64_t ary_visibility_seq(struct ary_store *store);

/* Called on the commit thread. It must not block. */
struct ary_visibility_listener {
	void (*notify)(void *context);
	void *context;
};

/* Sets who is told of news, in place of the one before. After this returns, that one is not called
 * any more. All zero: nobody. */
void ary_visibility_set_listener(struct ary_store *store, struct ary_visibility_listener listener);

/* Asks for one call of the listener as soon as readers can see something after SEQ. Returns false
 * if they already can; there may be no call then. Threads: any. */
bool ary_visibility_await(struct ary_store *store, uint64_t seq);

/* Reports that the records that were appended last are as durable as promised, and that their
 * changes are about to go into the index. Call ary_visibility_publish after that. Threads: the
 * commit thread's. */
void ary_visibility_announce(struct ary_store *store);

/* Gives the present state a SEQ of its own, beyond the last record. The last run may have lost
 * changes because of which readers did not get earlier ones. So all of them begin anew, even those
 * who have no lost seq. Threads: open, before the commit thread runs. */
void ary_visibility_jump(struct ary_store *store, uint64_t seq);

/* Reports that readers can see all records that were appended so far. Threads: the commit
 * thread's; also open, before that thread runs. */
void ary_visibility_publish(struct ary_store *store);

/* What was announced and not published will never be: its sync has failed. */
void ary_visibility_retract(struct ary_store *store);

/* A follower below SEQ can no longer rely on getting all removals: raises `forgotten` to SEQ, if it
 * is lower. Threads: the commit thread's; also open, before that thread runs. */
void ary_visibility_raise_purged(struct ary_store *store, uint64_t seq);

#endif
