/* SPDX-License-Identifier: MIT */
/* Large values, as in a multipart upload: they are written and read in parts, so that no more than
 * one part of a value is in memory.
 *
 * Use:
 * 1. ary_upload_begin.
 * 2. Any number of ARY_WRITE_PART with `upload`, in the order of their numbers, as ary_upload_next
 *    makes them.
 * 3. When they are done, ARY_WRITE_SET with `upload`: all parts together become the key's value.
 * 4. ary_upload_close.
 *
 * Each of these writes is queued and answered like any other write of the store, and can fail like
 * one. A write that failed has changed nothing and may be retried. The parts that were queued after
 * it are not stored either. Until the Set is OK, no reader can see anything of the upload. An
 * upload that is closed without a Set becomes stale, and so does one that a crash interrupts.
 *
 * The first part may have the `key`, the preconditions and the `quota` of the Set. That part then
 * fails as the Set would now. A leader of an earlier version ignores these fields.
 *
 * Parts wait in a list of their own. `queue_bytes_max` does not limit it, because the caller
 * accounts for their memory. Other writes do not wait for the parts in that list. The writes of an
 * upload never get BUSY because the queue is full.
 *
 * Every part except the last has exactly ary_upload_part_bytes bytes.
 *
 * Threads: any, but only one at a time for the same upload or the same value. */
#ifndef ARY_STORE_CORE_UPLOAD_H
#define ARY_STORE_CORE_UPLOAD_H

#include "store/store.h"

/* Returns the size of the parts into which STORE splits a large value. The last part may be
 * shorter, but has at least 1 byte. */
uint64_t ary_upload_part_bytes(const struct ary_store *store);

/* Begins the upload of a large value. Nothing is written until its first part. The caller owns
 * *OUT, and must close it before closing the store. Fails with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_upload_begin(struct ary_store *store, struct ary_upload **out,
						struct ary_error *err);

/* Sets and gets the tag of UPLOAD: an opaque number for the caller's own use, initially 0. */
void ary_upload_set_tag(struct ary_upload *upload, uint64_t tag);
uint64_t ary_upload_tag(const struct ary_upload *upload);

/* Cuts the next part of UPLOAD off the front of BYTES, which must not be empty. If BYTES are
 * shorter than a full part, the part takes all of them. Returns the write that stores the part,
 * which the caller must submit. The write borrows from BYTES. */
struct ary_write ary_upload_next(struct ary_upload *upload, struct ary_bytes *bytes);

/* Returns the least disk space that the `following_bytes` of PART will take. */
uint64_t ary_upload_following_space(const struct ary_store *store, const struct ary_write *part);

/* Closes UPLOAD (taken; NULL is fine). All of its writes must be finished. */
void ary_upload_close(struct ary_upload *upload);

/* A source for the parts of a historical large value: one that the index no longer has. */
struct ary_part_source {
	struct ary_store *store;
	/* Reads part NUMBER into the part buffers of VALUE, whose `part_source` is this source. May
	 * block. FORGOTTEN, CORRUPT, IO, NO_MEMORY. */
	enum ary_status (*read_part)(struct ary_value *value, uint64_t number,
				     struct ary_record *out, struct ary_error *err);
	/* Frees SOURCE. */
	void (*release)(struct ary_part_source *source);
};

/* Whether VALUE is large: `value` is empty then, and ary_value_read reads its bytes. */
bool ary_value_is_large(const struct ary_value *value);

/* Bytes of memory that VALUE holds, or may hold while it is read. */
uint64_t ary_value_memory_bytes(const struct ary_value *value);

/* Reads bytes of VALUE, large or not, from OFFSET on, which must be below its size. *OUT gets at
 * least one byte: the rest of the part at OFFSET, or the rest of a small value. It borrows until
 * the next call or the release. The bytes are verified by checksum. They belong to VALUE, even if
 * its key has been overwritten or removed since.
 * CORRUPT, IO, NO_MEMORY: VALUE must still be released. */
ARY_MUST_CHECK enum ary_status ary_value_read(struct ary_value *value, uint64_t offset,
					      struct ary_bytes *out, struct ary_error *err);

/* As ary_value_read, for event loops. WOULD_BLOCK: the read may have to wait for the disk.
 * TARGET is an optional buffer that saves a copy. If a part begins at OFFSET and has the size of
 * TARGET, it may be decoded into TARGET; *OUT is then TARGET. */
ARY_MUST_CHECK enum ary_status ary_value_read_cached(struct ary_value *value, uint64_t offset,
						     struct ary_span target, struct ary_bytes *out,
						     struct ary_error *err);

/* Frees the bytes that the last read of VALUE returned. */
void ary_value_release_part(struct ary_value *value);

/* Returns the store from which the large VALUE was read. Borrowed until that store is closed. */
struct ary_store *ary_value_store(const struct ary_value *value);

#endif
