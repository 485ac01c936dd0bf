/* SPDX-License-Identifier: MIT */
/* Helpers for large values, which are stored in parts. The bytes of a value are generated from a
 * seed. Functions that return no status fail the test on an error.
 *
 * Threads: any; one at a time for each upload. */
#ifndef ARY_TESTS_LIB_STORE_LARGE_H
#define ARY_TESTS_LIB_STORE_LARGE_H

#include <stddef.h>
#include <stdint.h>

#include "store/core/upload.h"

/* The byte at OFFSET of the value of SEED. */
uint8_t large_byte(uint32_t seed, uint64_t offset);

/* Begins an upload; it must work. */
struct ary_upload *large_begin(struct ary_store *store);
/* Writes the bytes FROM to TO - 1 of SEED's value as the next part of UPLOAD. */
enum ary_status large_part(struct ary_store *store, struct ary_upload *upload, uint32_t seed,
			   uint64_t from, uint64_t to);
/* Splits BYTES into parts and writes them to UPLOAD. Stops at the first failure. */
enum ary_status large_cut(struct ary_store *store, struct ary_upload *upload,
			  struct ary_bytes bytes);
/* Writes all parts of SEED's value, of SIZE bytes, until one fails. */
enum ary_status large_parts(struct ary_store *store, struct ary_upload *upload, uint32_t seed,
			    uint64_t size);
/* Completes UPLOAD: writes the Set that makes its parts the value of KEY. */
enum ary_status large_name(struct ary_store *store, struct ary_upload *upload, const char *key);

/* Uploads SEED's value of SIZE bytes and sets KEY to it, or fails the test. Returns the seq. */
uint64_t large_set(struct ary_store *store, const char *key, uint32_t seed, uint64_t size);

/* Reads VALUE from offset FROM on. Returns NULL if it is SEED's value of SIZE bytes, otherwise a
 * text that says what is wrong. */
const char *large_check(struct ary_value *value, uint32_t seed, uint64_t size, uint64_t from);
/* KEY must have SEED's value, of SIZE bytes. */
void large_expect(struct ary_store *store, const char *key, uint32_t seed, uint64_t size);

#endif
