/* SPDX-License-Identifier: MIT */
/* The store's clock, by which values expire, in milliseconds since 1970.
 *
 * The store's time is the host's wall clock, but never earlier than the last record in the log. So
 * if the wall clock is set back, values that had expired by the time of that record stay expired,
 * also after a restart and in a read-only process. The commit thread first writes the Expire
 * records of all those values. Only then do new records get the wall clock's earlier time. So a
 * later open needs only the time of the last record.
 *
 * The server generates keys that sort by time, so the store also tracks the latest time that it has
 * ever seen (`latest_ms`). A Mark record that has only a time persists `latest_ms`. The store's
 * time ignores such a Mark. */
#ifndef ARY_STORE_CORE_CLOCK_H
#define ARY_STORE_CORE_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "index/instant.h"

struct ary_store;

/* Returns the time of this node's own clock. That is the wall clock, unless ary_raft_log_set_clock
 * has set an offset from the monotonic clock. Threads: any. */
uint64_t ary_clock_local_ms(struct ary_store *store);

/* Returns the store's time, by which values expire, in milliseconds since 1970. Threads: any. */
uint64_t ary_clock_now_ms(struct ary_store *store);

/* Whether the store's time is only a guess: this node is a follower, and no leader has sent its
 * time since the open. The node then uses its own clock, which may be wrong. So values that have
 * expired by a guessed time are hidden from readers, but not marked as expired. Once false, this
 * stays false. Threads: any. */
bool ary_clock_is_guessed(struct ary_store *store);

/* Returns the clock readings against which expiry is checked now. On a follower only the leader's
 * time counts, so that all nodes give the same answer. Threads: any. */
struct ary_instant ary_clock_now(struct ary_store *store);

/* Returns when a value expires, by the store's time and by the monotonic clock. EXPIRES_MS is its
 * expiry time, and NOW_MS is the current time on the same clock. Their difference, the remaining
 * TTL, is added to the monotonic clock. Returns all zero if EXPIRES_MS is 0, which means no TTL.
 * Threads: any. */
struct ary_instant ary_clock_expiry(struct ary_store *store, uint64_t expires_ms, uint64_t now_ms);

/* Whether the store's time stands still at the time of the last record. It does so if the wall
 * clock was set back, as long as values that had expired by that time still lack their Expire
 * records.
 * Threads: only the commit thread, as for all functions below. */
bool ary_clock_is_held(struct ary_store *store);

/* Returns the timestamp for the next records, which is normally the local clock's time. On a
 * follower, and while ary_clock_is_held is true, it is the time of the last record. */
uint64_t ary_clock_next_record_ms(struct ary_store *store);

/* Notes that the log now ends with records of time TIME_MS. The store's time, by which values
 * expire, is never earlier than the time of its last record. */
void ary_clock_note_last(struct ary_store *store, uint64_t time_ms);

/* Notes that some record in the log has the time TIME_MS. This may raise `latest_ms`, the highest
 * time of any record. It does not change the store's current time, because later records may have
 * earlier times. */
void ary_clock_note_record(struct ary_store *store, uint64_t time_ms);

#endif
