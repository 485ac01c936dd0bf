/* SPDX-License-Identifier: MIT */
/* TTL: decides whether a value has expired. store/commit/expire.h writes the Expire records.
 *
 * A value with a TTL goes through these steps:
 * 1. Its Set is committed, and its index entry gets a timer (index/expiry_queue.h).
 * 2. It expires by either of two clocks: the store's time reaches the expiry time, or the TTL has
 *    elapsed on the monotonic clock. So setting the wall clock back while the server runs keeps no
 *    value alive. Lazy expiry: every reader that finds the value calls ary_expiry_check_entry and
 *    treats it as missing.
 * 3. Active expiry: the commit thread writes an Expire record, and removes the key from the index.
 *    From then on the value counts as stale. Expire records go in front of the writes of the next
 *    group. If no write comes within 100 ms, they get a group of their own.
 *
 * A compaction copies an expired value like any other until its Expire record is written. A
 * read-only store and a read-only command write no Expire records; their readers still treat
 * expired values as missing. */
#ifndef ARY_STORE_CORE_EXPIRY_H
#define ARY_STORE_CORE_EXPIRY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "index/index.h"
#include "store/core/clock.h"

struct ary_store;

/* Checks whether the value of KEY has expired. ENTRY is the index entry that the caller has read
 * for KEY. Returns ARY_TTL_SUPERSEDED if the expiry time has passed, but KEY has been overwritten
 * or removed meanwhile.
 *
 * An expired value stays expired, even if the clock is set back before any record is written. The
 * exception is a value that expired while the store's time was only a guess (ary_clock_is_guessed).
 * Threads: any. */
enum ary_ttl_state ary_expiry_check_entry(struct ary_store *store, struct ary_bytes key,
					  const struct ary_entry *entry);

/* Returns the earliest expiry time of any value; see ary_expiry_queue_next. Threads: any. */
struct ary_instant ary_expiry_next(struct ary_store *store);

/* Whether the index may still have a value that has expired by now. Threads: any. */
bool ary_expiry_has_expired(struct ary_store *store);

#endif
