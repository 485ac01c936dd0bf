/* SPDX-License-Identifier: MIT */
/* Concurrent writes, for tests of group commit. They are independent writes, not an atomic batch.
 *
 * Threads: one; the writes may complete on any thread. */
#ifndef ARY_TESTS_LIB_STORE_WRITE_BATCH_H
#define ARY_TESTS_LIB_STORE_WRITE_BATCH_H

#include <stddef.h>

#include "env/thread.h"
#include "store/store.h"

enum { WRITE_BATCH_MAX = 3000, WRITE_BATCH_TEXT_BYTES = 24 };

struct write_batch {
	struct ary_write writes[WRITE_BATCH_MAX];
	char keys[WRITE_BATCH_MAX][WRITE_BATCH_TEXT_BYTES];
	char values[WRITE_BATCH_MAX][WRITE_BATCH_TEXT_BYTES];
	size_t count;
	struct ary_mutex lock;
	struct ary_cond cond;
	size_t done_count; /* under lock */
	/* called for each completed write; may be NULL */
	void (*on_done)(void *context, const struct ary_write *write);
	void *on_done_context;
};

/* Creates an empty batch. Returns owned. */
struct write_batch *write_batch_create(void);
/* Destroys BATCH. All its writes must be complete. */
void write_batch_destroy(struct write_batch *batch);

/* Adds a Set of KEY to VALUE, or a removal if VALUE is NULL, without submitting it. Copies KEY and
 * VALUE. Returns borrowed. */
struct ary_write *write_batch_add(struct write_batch *batch, const char *key, const char *value);
/* Adds a write of part NUMBER of UPLOAD, without submitting it. BYTES are borrowed. */
struct ary_write *write_batch_add_part(struct write_batch *batch, struct ary_upload *upload,
				       uint64_t number, struct ary_bytes bytes);
/* Submits the writes from number FROM on. */
void write_batch_submit(struct write_batch *batch, struct ary_store *store, size_t from);
/* Waits until all writes of BATCH are complete. */
void write_batch_wait(struct write_batch *batch);
/* As write_batch_wait, but returns false if no write completes for TIMEOUT_MS. */
bool write_batch_wait_ms(struct write_batch *batch, uint64_t timeout_ms);

#endif
