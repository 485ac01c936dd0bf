/* SPDX-License-Identifier: MIT */
/* Values that expire: the time that decides it, one entry for each such value, and the Expire
 * records that end them in the log.
 *
 * Life of a value that expires:
 * 1. Its Set is committed, and the value gets an entry here.
 * 2. Its time comes, by one of two clocks: the store's time reaches the end, or the lifetime has
 *    passed by the monotonic clock. So a clock that is set back while the server runs keeps no
 *    value alive. Every reader that finds it asks ary_expiry_judge_entry and treats it as missing.
 * 3. The commit thread writes an Expire record for it, and removes the key from the index. From
 *    then on the value counts as stale. Expire records go in front of the writes of the next group.
 *    If no write comes within 100 ms, they get a group of their own.
 *
 * Values that never expire cost nothing here: a bit of their index entry (`ends`) says so. A
 * compaction copies an expired value like any other until its Expire record is written. A read-only
 * store, and a command that only reads, write no Expire records; their readers treat expired values
 * as missing all the same.
 *
 * Limits: an entry takes its key and about 90 bytes. The heaps and the table of the entries do not
 * shrink: they keep room for the most entries that there ever were. */
#ifndef ARY_STORE_EXPIRY_H
#define ARY_STORE_EXPIRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "env/thread.h"
#include "store/clock.h"

struct ary_append;
struct ary_entry;
struct ary_store;

/* ---- The entries ----
 * A heap for each clock orders them by time, and a table finds them by the seq of the value's
 * record. One thread at a time changes them, the same that changes the index. */

struct ary_ending {
	struct ary_moment end; /* whichever comes first */
	uint64_t seq;	       /* of the value's record; set by ary_expiry_add */
	/* Private. */
	struct ary_ending *next;     /* in the same chain of the table */
	uint32_t places[ARY_CLOCKS]; /* in the heaps */
	uint32_t key_size;
	uint8_t key[];
};

/* All zero, except the lock, is empty. */
struct ary_expiry {
	struct ary_mutex lock;
	struct ary_buf heaps[ARY_CLOCKS]; /* of pointers; the value of the first one expires
					   * first */
	struct ary_buf table;		  /* of pointers, each to the first entry of a chain */
	size_t round;			  /* the number of chains, rounded up to a power of two */
	size_t count;			  /* of entries */
	size_t made;			  /* entries made, and neither added nor forgotten yet */
	size_t key_bytes;
};

void ary_expiry_init(struct ary_expiry *expiry);

/* Frees all entries that were added. */
void ary_expiry_release(struct ary_expiry *expiry);

/* Makes an entry for a value of KEY (copied) that expires at END, and reserves room for it. Returns
 * owned; pass it to ary_expiry_add or ary_expiry_forget. NULL: out of memory. */
struct ary_ending *ary_expiry_make(struct ary_expiry *expiry, struct ary_bytes key,
				   struct ary_moment end);

/* Takes and frees ENDING, which was made and not added (NULL is fine). */
void ary_expiry_forget(struct ary_expiry *expiry, struct ary_ending *ending);

/* Takes and adds ENDING, which was made, for the value with SEQ. Never fails. */
void ary_expiry_add(struct ary_expiry *expiry, struct ary_ending *ending, uint64_t seq);

/* Removes the entry of the value with SEQ, which must exist: its key has another value, or none. */
void ary_expiry_remove(struct ary_expiry *expiry, uint64_t seq);

/* Derives the ends by the monotonic clock anew, of all values up to SEQ, from the two clocks of
 * NOW. It looks at each entry. */
void ary_expiry_rebase(struct ary_expiry *expiry, uint64_t seq, struct ary_moment now);

/* The state of a value that has an expiry time. */
enum ary_end {
	ARY_END_AHEAD, /* it has not expired yet */
	ARY_END_EXPIRED,
	ARY_END_GONE, /* its key has another value by now, or none */
};

/* Whether the value with SEQ, which has an expiry time, has expired at NOW. If so, it stays expired
 * at any other time too, and ary_expiry_take returns it before those not found expired.
 * Threads: any. */
enum ary_end ary_expiry_judge(struct ary_expiry *expiry, uint64_t seq, struct ary_moment now);

/* Returns when the next value expires by each clock, of those that are not taken. By the store's
 * time, 0: ary_expiry_judge has found one expired. UINT64_MAX: none expires. Threads: any. */
struct ary_moment ary_expiry_next(struct ary_expiry *expiry);

/* Takes the next entry that expires at NOW or before out of the heaps. It stays in the table, and
 * must be removed or put back. Returns borrowed until then. NULL: there is none. */
struct ary_ending *ary_expiry_take(struct ary_expiry *expiry, struct ary_moment now);
void ary_expiry_put_back(struct ary_expiry *expiry, struct ary_ending *ending);

/* Returns when the value with SEQ expires, or 1 if it has expired for good. 0: it is not its key's
 * value any more. Threads: any. */
uint64_t ary_expiry_when_ms(struct ary_expiry *expiry, uint64_t seq);

struct ary_bytes ary_ending_key(const struct ary_ending *ending);

/* Threads: any. */
uint64_t ary_expiry_count(struct ary_expiry *expiry);

/* Whether the index may still have a value that has expired at NOW. Threads: any. */
bool ary_expiry_has_expired(struct ary_expiry *expiry, struct ary_moment now);

/* Returns how many of the entries are for values that have expired at NOW. It looks at each one of
 * these. Threads: any. */
uint64_t ary_expiry_count_expired(struct ary_expiry *expiry, struct ary_moment now);

/* Bytes of memory held, including the keys. Threads: any. */
uint64_t ary_expiry_memory_bytes(struct ary_expiry *expiry);

/* ---- The index and the log ---- */

/* Whether the value of index entry ENTRY has expired. If so, it stays expired, even if the clock is
 * set back before any record is written; but see ary_clock_is_guessed. GONE: the key has another
 * value by now, or none. Threads: any. */
enum ary_end ary_expiry_judge_entry(struct ary_store *store, const struct ary_entry *entry);

/* Adds Expire records to APPEND for the values that have expired at its time, as many as one group
 * may have. After the group, call ary_expiry_stored or ary_expiry_failed. */
void ary_expiry_append(struct ary_store *store, struct ary_append *append);

/* The group is stored: removes the keys of its Expire records from the index. */
void ary_expiry_stored(struct ary_store *store);

/* The group is not stored: its Expire records are tried again after a second. Returns whether there
 * were any. */
bool ary_expiry_failed(struct ary_store *store);

/* No Expire record could be written, for whatever reason: those that are due are tried again after
 * a second. */
void ary_expiry_rest(struct ary_store *store);

/* Returns for how long no Expire record needs a group of its own. 0: one needs it now. UINT64_MAX:
 * for ever. */
uint64_t ary_expiry_wait_ms(struct ary_store *store);

#endif
