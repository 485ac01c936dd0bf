/* SPDX-License-Identifier: MIT */
/* Checksums and hashes: CRC-32C for the lines of the log, a keyed hash for the index, and SHA-2 for
 * digests that clients ask for. In src/, only base may include <xxhash.h> and <nettle/sha2.h>.
 * Threads: any. */
#ifndef ARY_BASE_HASH_H
#define ARY_BASE_HASH_H

#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"

/* The CRC-32C (Castagnoli; RFC 3720 appendix B.4) of SIZE bytes at DATA. */
uint32_t ary_crc32c(const void *data, size_t size);

/* Continues from CRC, the checksum of the bytes before DATA. ary_crc32c(d, n) is
 * ary_crc32c_more(0, d, n). */
uint32_t ary_crc32c_more(uint32_t crc, const void *data, size_t size);

enum { ARY_HASH_SECRET_BYTES = 192 };

/* The hash key of one index, filled with random bytes by its owner. It prevents hash flooding:
 * without a secret, clients could choose keys that all collide. */
struct ary_hash_secret {
	uint8_t bytes[ARY_HASH_SECRET_BYTES];
};

/* The hash of BYTES under SECRET (XXH3, 64 bits). */
uint64_t ary_hash(const struct ary_hash_secret *secret, struct ary_bytes bytes);

/* As ary_hash, for inputs of a KiB or more. Uses the widest vector instructions that the processor
 * has, if xxhash has run-time dispatch. */
uint64_t ary_hash_long(const struct ary_hash_secret *secret, struct ary_bytes bytes);

enum { ARY_SHA256_BYTES = 32, ARY_SHA512_BYTES = 64 };

/* Write the SHA-256 or SHA-512 (FIPS 180-4) of BYTES to OUT. */
void ary_sha256(struct ary_bytes bytes, uint8_t out[ARY_SHA256_BYTES]);
void ary_sha512(struct ary_bytes bytes, uint8_t out[ARY_SHA512_BYTES]);

/* An incremental SHA-2 digest. */
struct ary_sha2;

/* Begins a SHA-256 or SHA-512 digest, chosen by DIGEST_BYTES (ARY_SHA256_BYTES or
 * ARY_SHA512_BYTES). Returns owned; NULL: out of memory. */
ARY_MUST_CHECK struct ary_sha2 *ary_sha2_create(size_t digest_bytes);

/* Frees SHA2 (NULL is fine). */
void ary_sha2_destroy(struct ary_sha2 *sha2);

/* Feeds BYTES into the hash SHA2. */
void ary_sha2_add(struct ary_sha2 *sha2, struct ary_bytes bytes);

/* Writes the digest of all bytes added so far to OUT. More may be added afterwards. */
void ary_sha2_digest(const struct ary_sha2 *sha2, uint8_t *out);

#endif
