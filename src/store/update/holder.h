/* SPDX-License-Identifier: MIT */
/* Decides whether a value is a lock (api/lock/lock.h), and who holds it. The value of a lock is a
 * text that names its holder. If that text is a JSON object, as Terraform sends it, its "ID" member
 * identifies the holder.
 *
 * Threads: any. Limits: only texts of up to ARY_HOLDER_TEXT_BYTES_MAX are searched for an ID. */
#ifndef ARY_STORE_UPDATE_HOLDER_H
#define ARY_STORE_UPDATE_HOLDER_H

#include "store/store.h"

enum { ARY_HOLDER_TEXT_BYTES_MAX = 64 * 1024 };

/* Whether VALUE, stored under KEY, is a lock. A lock has a mark in its metadata, but older releases
 * set none. So a value also counts as a lock if it has a TTL, or is a JSON object with an "ID". */
bool ary_holder_exists(struct ary_bytes key, const struct ary_value *value);

/* Whether TEXT and VALUE are JSON objects with the same ID, as Terraform writes them. */
bool ary_holder_has_same_id(const struct ary_value *value, struct ary_bytes text);

/* Whether TEXT identifies the holder of the lock whose value is VALUE. It does if TEXT equals
 * VALUE, or if both are JSON objects with the same "ID" member. */
bool ary_holder_is(const struct ary_value *value, struct ary_bytes text);

/* Whether ID names the holder of the lock VALUE: ID equals the JSON member "ID" of VALUE, or the
 * whole of VALUE. */
bool ary_holder_is_named(const struct ary_value *value, struct ary_bytes id);

#endif
