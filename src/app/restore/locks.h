/* SPDX-License-Identifier: MIT */
/* Restores the keys that end with `.lock`, and so may name a lock (store/update/holder.h).
 *
 * Of each such key only the last change is applied. So a restore never shows a holder who has
 * released the lock, and an interrupted one leaves none behind. In a merge, that change is a
 * compare-and-swap, and is left out if the target holds the lock. So it cannot touch a lock that a
 * client has acquired, before or during the restore.
 *
 * A line that is left out is sent with an `if_seq` that no key has. So it still uses up the Parts
 * of its value, and the other lines keep their numbers.
 *
 * Threads: one. Limits: memory for each of those keys. */
#ifndef ARY_APP_RESTORE_LOCKS_H
#define ARY_APP_RESTORE_LOCKS_H

#include "app/command.h"
#include "change/change.h"
#include "store/store.h"

/* Zero it, and pass it all lines of a backup with ary_restore_locks_note. */
struct ary_restore_locks {
	size_t count; /* of the keys */
	/* Private. */
	struct ary_restore_lock *all;
	size_t capacity;
	struct ary_index *index; /* the `seq` of an entry is its position in `all` */
	struct ary_buf scratch;
};

/* Notes LINE, a Set, Rm or Part. Fails with NO_MEMORY, or IO without random numbers. */
ARY_MUST_CHECK enum ary_status ary_restore_locks_note(struct ary_restore_locks *locks,
						      const struct ary_change *line,
						      struct ary_error *err);

/* For a merge: reads the keys of LOCKS in STORE, or in CONFIG's server if STORE is NULL. Warns of
 * the locks that are held there. Prints errors. */
enum ary_exit ary_restore_locks_pin(struct ary_restore_locks *locks,
				    const struct ary_config *config, struct ary_store *store);

/* The `edit` of a struct ary_import_slice. CONTEXT is a struct ary_restore_locks. */
ARY_MUST_CHECK bool ary_restore_locks_edit(void *context, struct ary_bytes line,
					   struct ary_buf *out);

void ary_restore_locks_release(struct ary_restore_locks *locks);

#endif
