/* SPDX-License-Identifier: MIT */
/* Values that expire: the time that decides it. store/commit/expire.h writes their Expire records.
 *
 * Life of a value that expires:
 * 1. Its Set is committed, and its index entry gets a timer (index/expiry_queue.h).
 * 2. Its time comes, by one of two clocks: the store's time reaches the end, or the lifetime has
 *    passed by the monotonic clock. So a clock that is set back while the server runs keeps no
 *    value alive. Every reader that finds it asks ary_expiry_check_entry and treats it as missing.
 * 3. The commit thread writes an Expire record for it, and removes the key from the index. From
 *    then on the value counts as stale. Expire records go in front of the writes of the next group.
 *    If no write comes within 100 ms, they get a group of their own.
 *
 * A compaction copies an expired value like any other until its Expire record is written. A
 * read-only store, and a command that only reads, write no Expire records; their readers treat
 * expired values as missing all the same. */
#ifndef ARY_STORE_CORE_EXPIRY_H
#define ARY_STORE_CORE_EXPIRY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/index.h"
#include "store/core/clock.h"

struct ary_store;

/* Whether the value of KEY, whose index entry was ENTRY, has expired. If so, it stays expired, even
 * if the clock is set back before any record is written; but see ary_clock_is_guessed. GONE: its
 * time has come, and the key has another value by now, or none. Threads: any. */
enum ary_ttl_state ary_expiry_check_entry(struct ary_store *store, struct ary_bytes key,
					  const struct ary_entry *entry);

/* Returns when the next value expires, as ary_expiry_queue_next. Threads: any. */
struct ary_instant ary_expiry_next(struct ary_store *store);

/* Whether the index may still have a value that has expired by now. Threads: any. */
bool ary_expiry_has_expired(struct ary_store *store);

#endif
