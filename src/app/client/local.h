/* SPDX-License-Identifier: MIT */
/* Opens the store in a directory (--dir) for the duration of one command.
 *
 * The functions that return an exit code print errors to standard error; callers only pass the code
 * on. */
#ifndef ARY_APP_CLIENT_LOCAL_H
#define ARY_APP_CLIENT_LOCAL_H

#include <stdint.h>

#include "app/command.h"
#include "app/options/config.h"
#include "base/status.h"
#include "store/store.h"

/* The hint that follows an error message about a damaged store. */
#define ARY_SALVAGE_HINT "'aryavarth help salvage' says how to get what is intact"

/* The warning for output that has only the keys of one shard. */
#define ARY_SHARD_WARNING \
	"the output is incomplete: other shards may own some of these keys; 'aryavarth places' " \
	"lists the shards"

/* Fills OUT from CONFIG, whose strings it borrows. `create` is false and `progress` is NULL. */
void ary_local_options(const struct ary_config *config, struct ary_store_options *out);

enum ary_local_use {
	ARY_LOCAL_READ,	   /* appends nothing to the log, not even Expire records */
	ARY_LOCAL_COMPACT, /* for the command `compact`: no compaction starts automatically */
	ARY_LOCAL_WRITE,
	ARY_LOCAL_CREATE,  /* like ARY_LOCAL_WRITE, but creates a missing store */
	ARY_LOCAL_RESTORE, /* like ARY_LOCAL_CREATE, but does not warn of the restore flag */
};

/* Opens the store in CONFIG's directory. *OUT is set, and owned, only if the result is ARY_EXIT_OK.
 * *OUT is NULL if CONFIG names a server instead. */
enum ary_exit ary_local_open(const struct ary_config *config, enum ary_local_use use,
			     struct ary_store **out);

/* Takes STORE (NULL is fine) and closes it. Returns CODE, or ARY_EXIT_STORE if the data that was
 * written may not be on disk. */
enum ary_exit ary_local_close(struct ary_store *store, enum ary_exit code);

/* Whether STORE owns all keys that begin with PREFIX. */
bool ary_local_owns(struct ary_store *store, struct ary_bytes prefix);

/* As ary_local_owns, and warns if the result is false. */
bool ary_local_check_owner(struct ary_store *store, struct ary_bytes prefix);

/* Prints an error and fails if another shard owns KEY, because STORE's copy of KEY may be stale.
 * A server, whose STORE is NULL, asks that shard instead. */
enum ary_exit ary_local_refuse_moved(struct ary_store *store, struct ary_bytes key);

/* Says that a compare-and-swap of KEY on the revision IF_SEQ has failed; 0: KEY had to be missing.
 * Returns ARY_EXIT_MISS. */
enum ary_exit ary_local_conflict(struct ary_bytes key, uint64_t if_seq);

/* Prints ERR, the reason why a request failed, and returns the matching exit code. */
enum ary_exit ary_local_refused(const struct ary_error *err);

/* Compacts STORE if its stale bytes have reached CONFIG's threshold, or joins the running
 * compaction, and waits until it ends. Commands that write call this before they exit. Otherwise
 * each exit would cancel the background compaction, and none would ever finish. */
void ary_local_compact_if_due(struct ary_store *store, const struct ary_config *config);

#endif
