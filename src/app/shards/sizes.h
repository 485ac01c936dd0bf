/* SPDX-License-Identifier: MIT */
/* Asks a shard how much it stores. "The keys of PREFIX" begin with PREFIX, and with no longer
 * prefix of the shard's placement map. So no request is proxied, and no key counts twice.
 *
 * Each function can fail like ary_transfer_run, and with CORRUPT if the reply is malformed.
 *
 * Threads: one for each shard client. Limits: a count of bytes visits each key. */
#ifndef ARY_APP_SHARDS_SIZES_H
#define ARY_APP_SHARDS_SIZES_H

#include "app/client/shard.h"
#include "store/store.h"

struct ary_sizes {
	uint64_t keys;
	uint64_t bytes; /* of the current values in the log, as `include=bytes` gives them */
};

/* Counts the keys of PREFIX, and if WITH_BYTES their bytes. Fails with UNSUPPORTED if SHARD is too
 * old to count bytes. */
ARY_MUST_CHECK enum ary_status ary_sizes_count(struct ary_shard_client *shard,
					       struct ary_bytes prefix, bool with_bytes,
					       struct ary_sizes *out, struct ary_error *err);

/* Sets KEY to the first key of PREFIX in REST, a range without an end. Empty: there is none. */
ARY_MUST_CHECK enum ary_status ary_sizes_next_key(struct ary_shard_client *shard,
						  struct ary_bytes prefix,
						  const struct ary_key_range *rest,
						  struct ary_buf *key, struct ary_error *err);

/* Sets COMMON to the longest common prefix of the keys of PREFIX, cut to whole UTF-8 characters
 * other than NUL. */
ARY_MUST_CHECK enum ary_status ary_sizes_common_prefix(struct ary_shard_client *shard,
						       struct ary_bytes prefix,
						       struct ary_buf *common,
						       struct ary_error *err);

/* Reads /stats of the node that SHARD is connected to. */
ARY_MUST_CHECK enum ary_status ary_sizes_stats(struct ary_shard_client *shard,
					       struct ary_stats *out, struct ary_error *err);

struct ary_disk_space {
	uint64_t free_bytes;
	uint64_t usable_bytes; /* without the disk reserve, if the server reports it */
};

/* Finds the free disk space of SHARD. For a cluster, that is the least of the nodes at ADDRESSES
 * that reply, because each node stores all keys. False: no node has replied. */
ARY_MUST_CHECK bool ary_sizes_free_disk(struct ary_shard_client *shard,
					const struct ary_address_set *addresses,
					struct ary_disk_space *out);

#endif
