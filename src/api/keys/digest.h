/* SPDX-License-Identifier: MIT */
/* Digests of values: Content-Digest and Repr-Digest (RFC 9530).
 *
 * If a PUT states a digest of its body, the server verifies it before the key gets the value. A
 * read gets the digest that it asks for. The server knows sha-256 and sha-512, and ignores other
 * algorithms, as the RFC says. It stores a value as it was sent, so the digest of the body is also
 * that of the representation.
 *
 * If a PUT states a sha-256, the server stores it with the value. Every response with the value
 * then has it, unless the client gets a sha-512 instead.
 *
 * The http thread computes each digest over the whole value, incrementally if the body comes in
 * chunks. It computes no digest when it sends a large value, which is read in parts.
 * Threads: any. */
#ifndef ARY_API_KEYS_DIGEST_H
#define ARY_API_KEYS_DIGEST_H

#include "api/api.h"
#include "base/hash.h"

/* The request fields that state a digest of the body. */
#define ARY_DIGEST_BITS                                                                            \
	(ARY_FIELD_BIT(ARY_FIELD_CONTENT_DIGEST) | ARY_FIELD_BIT(ARY_FIELD_REPR_DIGEST))

/* The request fields that ask for a digest of a value. */
#define ARY_DIGEST_WANT_BITS                                                                       \
	(ARY_FIELD_BIT(ARY_FIELD_WANT_CONTENT_DIGEST) | ARY_FIELD_BIT(ARY_FIELD_WANT_REPR_DIGEST))

/* Checks the syntax of the headers Content-Digest and Repr-Digest of CALL. Each must be a
 * dictionary (RFC 8941), and its sha-256 and sha-512, if any, must be well-formed. Otherwise
 * returns RESPOND with the problem bad-digest. May also respond with the problem out-of-memory. */
enum ary_step ary_digest_check(struct ary_call *call);

/* The running hashes of a body that comes in chunks. A field is NULL if the request has no digest
 * with that algorithm. */
struct ary_digests {
	struct ary_sha2 *sha256; /* owned */
	struct ary_sha2 *sha512; /* owned */
};

/* Starts a hash for each digest that CALL states. CALL must have passed ary_digest_check. Returns
 * GO_ON, or RESPOND if out of memory. Release DIGESTS in either case. */
enum ary_step ary_digests_begin(struct ary_call *call, struct ary_digests *digests);
void ary_digests_release(struct ary_digests *digests);

/* Hashes BYTES, the next chunk of the body. */
void ary_digests_add(struct ary_digests *digests, struct ary_bytes bytes);

/* Verifies the body of CALL against the digests that CALL states. CALL must have passed
 * ary_digest_check. Returns RESPOND with digest-mismatch if they differ. DIGESTS are the hashes of
 * all chunks, or NULL if the body did not come in chunks. */
enum ary_step ary_digest_compare(struct ary_call *call, const struct ary_digests *digests);

/* Adds Repr-Digest to the response: the digest stored with VALUE, or the one that CALL asks for. If
 * CALL asks for a Content-Digest, adds that of the response's body, which may be a range of VALUE.
 * Ignores a malformed request field. */
void ary_digest_add(struct ary_call *call, const struct ary_value *value);

#endif
