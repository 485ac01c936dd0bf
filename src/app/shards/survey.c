/* SPDX-License-Identifier: MIT */
#include "app/shards/survey.h"

#include <stdlib.h>

#include "app/options/console.h"
#include "base/alloc.h"

/* Whether SURVEY has visited SHARD under another URL. That can happen because a host may have
 * several names, and a cluster has several nodes. The placement maps must match too, because an old
 * copy of a directory has the same store ID. */
static bool is_known(const struct ary_survey *survey, const struct ary_shard_client *shard)
{
	for (size_t i = 0; shard->store_id != 0 && i < survey->count; i++)
		if (survey->shards[i]->store_id == shard->store_id &&
		    ary_bytes_equal(ary_buf_view(&survey->shards[i]->text),
				    ary_buf_view(&shard->text)))
			return true;
	return false;
}

/* Adds the shard that ROUTE names to SURVEY, unless it was visited before. If ROUTE is NULL, adds
 * the shard at URL. */
static void visit(struct ary_survey *survey, const struct ary_placement *route, const char *url)
{
	struct ary_shard_client *shard = ary_alloc(sizeof(*shard));
	struct ary_error err;
	enum ary_status status = ary_fail(&err, ARY_TOO_LARGE, "there are too many shards");

	if (route == NULL)
		status = ary_shard_open(survey->config, url, NULL, shard, &err);
	else if (survey->count < ARY_SURVEY_SHARDS_MAX)
		status =
			ary_shard_open_route(survey->config, route, survey->shards[0], shard, &err);
	if (status == ARY_OK && !is_known(survey, shard)) {
		survey->shards[survey->count++] = shard;
		return;
	}
	if (status == ARY_OK) {
		ary_shard_close(shard);
	} else {
		survey->is_incomplete = true;
		ary_complain(ARY_EXIT_MISS, "%s", err.text);
	}
	free(shard);
}

static bool has_visited(const struct ary_survey *survey, const struct ary_placement *route)
{
	const struct ary_placement by_url = {.at = ary_placement_url(route, 0),
					     .also = route->also};

	for (size_t i = 0; i < survey->count; i++)
		if (ary_shard_is_named(survey->shards[i], route) &&
		    ary_shard_is_named(survey->shards[i], &by_url))
			return true;
	return false;
}

void ary_survey_run(const struct ary_config *config, const char *url, struct ary_survey *out)
{
	*out = (struct ary_survey){.config = config};
	visit(out, NULL, url);
	for (size_t i = 0; i < out->count; i++) {
		const struct ary_placement_map *map = &out->shards[i]->map;

		for (const struct ary_placement *route = map->all; route < map->all + map->count;
		     route++)
			if (ary_placement_url(route, 0).size > 0 && !has_visited(out, route))
				visit(out, route, NULL);
	}
}

bool ary_survey_owns(const struct ary_survey *survey, const struct ary_shard_client *shard,
		     struct ary_bytes key)
{
	return (shard->map.count > 0 || survey->count == 1) && ary_shard_owns(shard, key);
}

struct ary_shard_client *ary_survey_owner(const struct ary_survey *survey, struct ary_bytes key)
{
	struct ary_shard_client *owner = NULL;

	for (size_t i = 0; i < survey->count; i++) {
		if (!ary_survey_owns(survey, survey->shards[i], key))
			continue;
		if (owner != NULL)
			return NULL;
		owner = survey->shards[i];
	}
	return owner;
}

void ary_survey_close(struct ary_survey *survey)
{
	while (survey->count > 0) {
		ary_shard_close(survey->shards[--survey->count]);
		free(survey->shards[survey->count]);
	}
}
