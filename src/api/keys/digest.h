/* SPDX-License-Identifier: MIT */
/* Digests of values (RFC 9530).
 *
 * If a PUT states a digest of its body, the server verifies it before the key gets the value. A
 * read gets the digest that it asks for. The server knows sha-256 and sha-512, and ignores other
 * algorithms, as that RFC says. It stores a value as it was sent, so the digest of the body is also
 * that of the representation.
 *
 * If a PUT states a sha-256, the server stores it with the value. Every response with the value
 * then has it, unless the client gets a sha-512 instead.
 *
 * The http thread computes each digest, over the whole value. If a body comes in pieces, it adds
 * one piece at a time. For a large value, which is read in parts, it computes none. Threads:
 * any. */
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

/* Checks Content-Digest and Repr-Digest of CALL, an admitted PUT. RESPOND: with bad-digest if a
 * field is not a dictionary (RFC 8941), or if its sha-256 or sha-512 is malformed; or with
 * out-of-memory. */
enum ary_step ary_digest_check(struct ary_call *call);

/* The digests of a body that comes in pieces, up to the last piece that arrived. NULL: the request
 * does not state this digest. */
struct ary_digests {
	struct ary_sha2 *sha256; /* owned */
	struct ary_sha2 *sha512; /* owned */
};

/* Starts the digests that CALL states. CALL must have been checked. GO_ON. RESPOND: out of memory.
 * Release DIGESTS in either case. */
enum ary_step ary_digests_begin(struct ary_call *call, struct ary_digests *digests);
void ary_digests_release(struct ary_digests *digests);

/* Adds BYTES, the next ones of the body. */
void ary_digests_add(struct ary_digests *digests, struct ary_bytes bytes);

/* Compares the body of CALL with the digests that CALL states, which must have been checked.
 * RESPOND with digest-mismatch: they differ. If the body came in pieces, DIGESTS are those of all
 * of it; otherwise NULL. */
enum ary_step ary_digest_compare(struct ary_call *call, const struct ary_digests *digests);

/* Adds the digest that is stored with VALUE, or the one that CALL asks for. If CALL asks for a
 * digest of the content, adds that of the response's body, which may be a part of VALUE. Ignores a
 * field that it does not understand. */
void ary_digest_add(struct ary_call *call, const struct ary_value *value);

#endif
