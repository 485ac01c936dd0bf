/* SPDX-License-Identifier: MIT */
/* A survey: the shards of one store, found by following the routes in their placement maps.
 *
 * Threads: one. Limits: ARY_SURVEY_SHARDS_MAX shards. */
#ifndef ARY_APP_SHARDS_SURVEY_H
#define ARY_APP_SHARDS_SURVEY_H

#include "app/client/shard.h"

enum { ARY_SURVEY_SHARDS_MAX = 100 };

struct ary_survey {
	const struct ary_config *config;
	/* owned; the first is the one at which the survey began */
	struct ary_shard_client *shards[ARY_SURVEY_SHARDS_MAX];
	size_t count;
	bool is_incomplete; /* a shard has not replied */
};

/* Fills OUT with the shard at URL, and all that it names, directly or through others. Says on
 * standard error which shards do not reply. Always close OUT. */
void ary_survey_run(const struct ary_config *config, const char *url, struct ary_survey *out);

/* Whether SHARD, one of SURVEY, owns KEY. A shard without a placement map among others has lost its
 * data, and owns nothing. */
bool ary_survey_owns(const struct ary_survey *survey, const struct ary_shard_client *shard,
		     struct ary_bytes key);

/* Returns the shard that owns KEY. NULL: none of SURVEY does, or several do. */
struct ary_shard_client *ary_survey_owner(const struct ary_survey *survey, struct ary_bytes key);

void ary_survey_close(struct ary_survey *survey);

#endif
