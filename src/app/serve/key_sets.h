/* SPDX-License-Identifier: MIT */
/* The JWK sets that the `issuer` lines of the token file name, kept up to date.
 *
 * Each file has a watcher of its own (app/serve/file_watcher.h), and each URL a fetcher
 * (app/jwks/fetcher.h). So a set that is missing, wrong or slow keeps its old keys, and delays no
 * change of another set.
 * Threads: the caller holds the listener's `lock`, except where noted. */
#ifndef ARY_APP_SERVE_KEY_SETS_H
#define ARY_APP_SERVE_KEY_SETS_H

#include <sys/queue.h>

#include "api/auth/tokens.h"
#include "app/jwks/copy.h"
#include "env/thread.h"

struct ary_key_set;

/* The callbacks run on the thread of a set's watcher or fetcher. */
struct ary_key_listener {
	struct ary_mutex *lock;
	/* A set has new keys. Called with `lock` held. False: out of memory; it is called again. */
	bool (*on_change)(void *context);
	void (*tick)(void *context); /* called once a second for each set, without `lock` */
	void *context;
};

SLIST_HEAD(ary_key_set_list, ary_key_set);

/* All fields are private. */
struct ary_key_sets {
	const char *tokens_path;
	struct ary_key_listener listener;
	struct ary_key_set_list list;
	struct ary_jwks_copies copies;
	bool is_watching;
};

/* Borrows the paths of the token file and of the data directory until SETS is released. */
void ary_key_sets_init(struct ary_key_sets *sets, const char *tokens_path, const char *dir,
		       const struct ary_key_listener *listener);

/* As ary_tokens_parse_with_keys. Reads the files and copies of the sets that TEXT is the first to
 * name, and waits for no provider. Fails with NOT_FOUND if a later try may succeed: a file cannot
 * be used, for whatever reason, or no thread can start. */
ARY_MUST_CHECK enum ary_status ary_key_sets_parse(struct ary_key_sets *sets, struct ary_bytes text,
						  struct ary_tokens **out, struct ary_error *err);

/* Watches or fetches the sets, also those that are named later. BUSY: no thread can start. */
ARY_MUST_CHECK enum ary_status ary_key_sets_watch(struct ary_key_sets *sets, struct ary_error *err);

/* Keeps copies of the fetched sets from now on. The store must be open. Needs no `lock`. */
void ary_key_sets_keep_copies(struct ary_key_sets *sets);

/* Closes the sets that the last text that parsed does not name, and removes their copies. Call it
 * without `lock`, because it waits for threads. */
void ary_key_sets_close_unused(struct ary_key_sets *sets);

/* Closes all sets. Call it without `lock`. */
void ary_key_sets_release(struct ary_key_sets *sets);

#endif
