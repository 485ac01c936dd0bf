/* SPDX-License-Identifier: MIT */
/* Decides from a survey which shard owns which keys, and which keys a restored shard gets back.
 *
 * Threads: one. */
#ifndef ARY_APP_SHARDS_OWNERSHIP_H
#define ARY_APP_SHARDS_OWNERSHIP_H

#include "app/shards/survey.h"

/* The keys that begin with a prefix of some placement map, and with no longer one. Shards are
 * indexes into the survey; its `count` stands for none. */
struct ary_ownership_range {
	struct ary_bytes prefix;
	size_t owner;
	size_t holder; /* if there is no owner: the shard that has the old copy of a handover */
};

/* Borrows from the maps of a survey, until they are read again. */
struct ary_ownership {
	const struct ary_survey *survey;
	struct ary_ownership_range *ranges; /* owned; sorted, so the first has the prefix "" */
	size_t count;
	bool has_heirs; /* restored shards are among the owners, with the keys that they get */
};

/* Fills OUT. Gives keys to restored shards only if MAY_RESTORE, and if no shard that might own them
 * is silent. Release OUT in any case. Fails with NO_MEMORY, or with CONFLICT if two stores have one
 * shard ID, or if keys have two owners, or certainly none. */
ARY_MUST_CHECK enum ary_status ary_ownership_decide(const struct ary_survey *survey,
						    bool may_restore, struct ary_ownership *out,
						    struct ary_error *err);

void ary_ownership_release(struct ary_ownership *owners);

/* Returns the range of PREFIX, which a map of the survey must have. */
const struct ary_ownership_range *ary_ownership_find(const struct ary_ownership *owners,
						     struct ary_bytes prefix);

/* Fails with CONFLICT if two stores of SURVEY answer to one shard ID. */
ARY_MUST_CHECK enum ary_status ary_ownership_check_ids(const struct ary_survey *survey,
						       struct ary_error *err);

/* Whether the migration of COPY, a placement in state COPYING, can never hand its prefix over, or
 * must not because its source is restored. */
bool ary_ownership_is_abandoned(const struct ary_ownership *owners,
				const struct ary_placement *copy);

/* Whether SHARD was restored, and does not know which keys it owns. */
bool ary_ownership_is_restored(const struct ary_shard_client *shard);

/* Whether SHARD has a placement map by which it owns no key. */
bool ary_ownership_is_empty(const struct ary_shard_client *shard);

/* Says on standard output which shards of SURVEY can be switched off. Call this only if all shards
 * have replied, and each key has one owner. */
void ary_ownership_print_spare(const struct ary_survey *survey);

#endif
