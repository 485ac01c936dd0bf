/* SPDX-License-Identifier: MIT */
/* The last good JWK set of each URL, in the data directory (FORMAT.md, "Small files"), so that
 * the server can start while a provider is down.
 *
 * The server reads its token file before it has locked the directory. So a copy can be read at any
 * time, and changes wait in memory until ary_jwks_copies_enable. A failure is logged, and stops
 * nothing.
 *
 * A copy with outdated keys that cannot be replaced, as on a full disk, is removed. The write is
 * then retried every ten seconds.
 *
 * Threads: any, but one at a time for each copy. */
#ifndef ARY_APP_JWKS_COPY_H
#define ARY_APP_JWKS_COPY_H

#include <sys/queue.h>

#include "base/bytes.h"
#include "env/thread.h"

/* A set counts for this long after its last fetch, in memory and in a copy. */
#define ARY_JWKS_AGE_MS_MAX (UINT64_C(7) * 24 * 60 * 60 * 1000)

struct ary_jwks_copy;

/* The copies of one data directory. All fields are private. */
struct ary_jwks_copies {
	const char *dir;
	struct ary_mutex lock; /* guards the files, the fields below, and those of each copy */
	SLIST_HEAD(ary_jwks_copy_list, ary_jwks_copy) list;
	bool is_writable;
};

/* Borrows DIR until COPIES is released. Close all copies before that. */
void ary_jwks_copies_init(struct ary_jwks_copies *copies, const char *dir);
void ary_jwks_copies_release(struct ary_jwks_copies *copies);

/* Writes the changes so far, and each later one at once. Call it once the store is open. */
void ary_jwks_copies_enable(struct ary_jwks_copies *copies);

/* Removes the files of all copies that are not open, if writing is enabled. */
void ary_jwks_copies_sweep(struct ary_jwks_copies *copies);

/* Opens the copy for ISS and URL. Returns owned. If its file is intact and not too
 * old, the copy has that set, and this sets *AGE_MS_OUT. */
struct ary_jwks_copy *ary_jwks_copy_open(struct ary_jwks_copies *copies, struct ary_bytes iss,
					 const char *url, uint64_t *age_ms_out);

/* Takes COPY (NULL is fine). Its file stays. */
void ary_jwks_copy_close(struct ary_jwks_copy *copy);

/* Returns the set of COPY, borrowed until the next save. Empty: there is none. */
struct ary_bytes ary_jwks_copy_text(const struct ary_jwks_copy *copy);

/* Replaces COPY by TEXT, which was fetched just now. Takes the bytes, and leaves TEXT empty. An
 * empty TEXT removes the file. */
void ary_jwks_copy_save(struct ary_jwks_copy *copy, struct ary_buf *text);

/* Repeats a write of COPY that has failed, if ten seconds have passed. */
void ary_jwks_copy_retry(struct ary_jwks_copy *copy);

#endif
