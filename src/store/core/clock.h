/* SPDX-License-Identifier: MIT */
/* The store's time, in milliseconds since 1970.
 *
 * It is the machine's clock, but never before the time of the last record in the log. So if the
 * clock is set back, values that had expired by the time of that record stay expired, also after a
 * restart, and for a process that only reads. The commit thread first writes the Expire records of
 * all those values. Its next record then has the clock's time again. A process that finds that
 * record as the last one needs no other time.
 *
 * The server makes keys that are in the order of their times, so the store also keeps the latest
 * time that there ever was. A Mark that states only a time records it. That Mark does not count as
 * the last record. */
#ifndef ARY_STORE_CORE_CLOCK_H
#define ARY_STORE_CORE_CLOCK_H

#include <stdbool.h>
#include <stdint.h>

#include "index/instant.h"

struct ary_store;

/* Returns the time of this machine's clock. If several machines share the store, see
 * ary_raft_log_set_clock. Threads: any. */
uint64_t ary_clock_local_ms(struct ary_store *store);

/* Returns the store's time. Threads: any. */
uint64_t ary_clock_now_ms(struct ary_store *store);

/* Whether the store's time is only a guess: this node follows, and no leader has told it the time
 * since the open. It goes by its own clock then, which may be wrong. So a guess hides values from
 * readers, but expires none for good. Once false, this stays false. Threads: any. */
bool ary_clock_is_guessed(struct ary_store *store);

/* Returns by what values expire now. If another machine leads, only its time counts, so that all
 * machines give the same answer. Threads: any. */
struct ary_instant ary_clock_now(struct ary_store *store);

/* Returns the end of a value that expires at EXPIRES_MS. Its lifetime counts from now on, which is
 * NOW_MS by the clock that EXPIRES_MS is meant by. All zero if EXPIRES_MS is 0, which stands for
 * no TTL. Threads: any. */
struct ary_instant ary_clock_expiry(struct ary_store *store, uint64_t expires_ms, uint64_t now_ms);

/* Whether the clock was set back, and values that had expired before have no Expire records yet.
 * Threads: the commit thread's, like all functions below. */
bool ary_clock_is_held(struct ary_store *store);

/* Returns the time for the next records: the clock's, or the last record's while
 * ary_clock_is_held. */
uint64_t ary_clock_next_record_ms(struct ary_store *store);

/* Notes that the last records in the log have TIME_MS. */
void ary_clock_note_last(struct ary_store *store, uint64_t time_ms);

/* Notes that a record in the log has TIME_MS. Records after it may have earlier times. */
void ary_clock_note_record(struct ary_store *store, uint64_t time_ms);

#endif
