/* SPDX-License-Identifier: MIT */
/* The command `places`. Visits every shard that another shard's placement map names, and checks
 * that each prefix has exactly one owner. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/message/uri.h"
#include "app/client/shard.h"
#include "app/command.h"
#include "app/options/console.h"
#include "base/alloc.h"
#include "base/number.h"
#include "change/change.h"

enum { SHARDS_MAX = 100 };

struct survey {
	const struct ary_config *config;
	struct ary_shard_client *shards[SHARDS_MAX]; /* owned */
	uint64_t ids[SHARDS_MAX];		     /* store ID of each shard; 0: unknown */
	size_t count;
	bool is_bad; /* a shard does not reply, or the shards contradict each other */
};

/* Returns the store ID of SHARD, or 0 if SHARD does not report it. */
static uint64_t fetch_id(struct ary_shard_client *shard)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/changes?after=now",
	};
	struct ary_change line = {.store = 0};
	struct ary_buf scratch = {.size = 0};
	struct ary_error err;

	if (ary_transfer_run(&shard->transfer, &shard->server, &request, &err) != ARY_OK)
		return 0;
	/* Only the Mark line at the end of the reply has the store ID. Changes may come before
	 * it. */
	struct ary_bytes rest = ary_buf_view(&shard->transfer.body);
	while (rest.size > 0 && line.store == 0) {
		struct ary_bytes text = ary_bytes_cut(rest, '\n', &rest);

		if (ary_change_decode(text, &scratch, &line, NULL) != ARY_OK)
			line.store = 0;
	}
	ary_buf_release(&scratch);
	return line.store;
}

/* Whether the survey has visited SHARD, whose store ID is ID, under another URL. That can happen
 * because a host may have several names, and a cluster has several nodes. The placement maps must
 * match too, because an old copy of a directory has the same store ID. */
static bool is_known(const struct survey *survey, const struct ary_shard_client *shard, uint64_t id)
{
	for (size_t i = 0; id != 0 && i < survey->count; i++)
		if (survey->ids[i] == id && ary_bytes_equal(ary_buf_view(&survey->shards[i]->text),
							    ary_buf_view(&shard->text)))
			return true;
	return false;
}

/* Adds the shard at URL to SURVEY, unless it was visited before. */
static void visit(struct survey *survey, const char *url)
{
	struct ary_shard_client *shard;
	struct ary_error err;

	for (size_t i = 0; i < survey->count; i++)
		if (strcmp(survey->shards[i]->server.url.base, url) == 0)
			return;
	shard = ary_alloc(sizeof(*shard));
	if (survey->count < SHARDS_MAX &&
	    ary_shard_open(survey->config, url, survey->count > 0 ? survey->shards[0] : NULL, shard,
			   &err) == ARY_OK) {
		uint64_t id = fetch_id(shard);

		if (is_known(survey, shard, id)) {
			ary_shard_close(shard);
			free(shard);
			return;
		}
		survey->ids[survey->count] = id;
		survey->shards[survey->count++] = shard;
		return;
	}
	free(shard);
	survey->is_bad = true;
	ary_complain(ARY_EXIT_MISS, "%s",
		     survey->count < SHARDS_MAX ? err.text : "there are too many shards");
}

/* Visits the shards that SHARD's placement map names, and warns about unfinished moves and
 * restores. */
static void visit_named(struct survey *survey, const struct ary_shard_client *shard)
{
	for (size_t i = 0; i < shard->map.count; i++) {
		const struct ary_placement *placement = &shard->map.all[i];

		if (placement->at.size > 0)
			visit(survey, (const char *)placement->at.data);
		if (placement->to.size > 0)
			visit(survey, (const char *)placement->to.data);
		if (placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0)
			ary_complain(ARY_EXIT_OK,
				     "%s still has its old copy of '%s'; if no move is running, "
				     "run it again with this --server",
				     shard->server.url.base, (const char *)placement->prefix.data);
		if (placement->state != ARY_PLACEMENT_UNKNOWN)
			continue;
		survey->is_bad = true;
		ary_complain(ARY_EXIT_MISS,
			     "%s was restored, and does not know which keys it owns; tell it with "
			     "PUT /places",
			     shard->server.url.base);
	}
}

/* ---- Counting keys ---- */

static bool add_text(struct ary_buf *path, const char *name, struct ary_bytes text)
{
	return text.size == 0 ||
	       (ary_buf_printf(path, "&%s=", name) && ary_percent_encode(text, path));
}

/* Counts SHARD's keys with PREFIX in the range [START, END), and adds the count to *KEYS. An empty
 * START or END is no bound. */
static bool count_range(struct ary_shard_client *shard, struct ary_bytes prefix,
			struct ary_bytes start, struct ary_bytes end, uint64_t *keys)
{
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: text/plain"},
	};
	struct ary_buf path = {.size = 0};
	struct ary_bytes rest;
	struct ary_error err;
	uint64_t part = 0;
	bool done = ary_buf_printf(&path, "/keys?count") && add_text(&path, "prefix", prefix) &&
		    add_text(&path, "start", start) && add_text(&path, "end", end) &&
		    ary_buf_append_nul(&path);

	request.path = (const char *)path.data;
	done = done &&
	       ary_transfer_run(&shard->transfer, &shard->server, &request, &err) == ARY_OK &&
	       ary_parse_u64(ary_bytes_cut(ary_buf_view(&shard->transfer.body), '\n', &rest),
			     &part);
	ary_buf_release(&path);
	*keys += part;
	return done;
}

/* Counts SHARD's keys with PREFIX, except those under a longer prefix that has its own
 * placement. */
static bool count_keys(struct ary_shard_client *shard, struct ary_bytes prefix, uint64_t *keys)
{
	struct ary_buf cursor = {.size = 0};
	bool done = true;

	*keys = 0;
	for (size_t i = 0; done && i < shard->map.count; i++) {
		struct ary_bytes inner = shard->map.all[i].prefix;

		if (!ary_placement_is_inside(&shard->map.all[i], prefix) ||
		    ary_bytes_compare(inner, ary_buf_view(&cursor)) < 0)
			continue;
		done = count_range(shard, prefix, ary_buf_view(&cursor), inner, keys);
		ary_buf_release(&cursor);
		done = done && ary_bytes_prefix_end(inner, &cursor);
	}
	done = done &&
	       count_range(shard, prefix, ary_buf_view(&cursor), (struct ary_bytes){NULL, 0}, keys);
	ary_buf_release(&cursor);
	return done;
}

/* ---- The report ---- */

/* Prints the table row for PREFIX and its owner SHARD. */
static void print_owner(struct ary_shard_client *shard, struct ary_bytes prefix)
{
	const struct ary_placement *placement = ary_shard_lookup(shard, prefix);
	uint64_t keys;

	if (count_keys(shard, prefix, &keys))
		printf("%12" PRIu64, keys);
	else
		printf("%12s", "-");
	printf("  %-32s  ", shard->server.url.base);
	if (prefix.size == 0)
		printf("(others)");
	else
		ary_console_show(prefix);
	if (placement != NULL && placement->to.size > 0)
		printf("  moves to %s", (const char *)placement->to.data);
	putchar('\n');
}

/* Whether shard I has no placement map, although the survey has found other shards. Such a shard
 * has lost its data. */
static bool is_empty(const struct survey *survey, size_t i)
{
	return survey->count > 1 && survey->shards[i]->map.count == 0;
}

/* Prints the owners of PREFIX, and an error unless there is exactly one. */
static void print_owners(struct survey *survey, struct ary_bytes prefix)
{
	size_t owners = 0;

	for (size_t i = 0; i < survey->count; i++) {
		if (!ary_shard_owns(survey->shards[i], prefix) || is_empty(survey, i))
			continue;
		print_owner(survey->shards[i], prefix);
		owners++;
	}
	if (owners == 1)
		return;
	survey->is_bad = true;
	(void)ary_console_flush();
	ary_complain(ARY_EXIT_MISS,
		     owners == 0
			     ? "no shard owns '%.*s'; if its shard has lost its disk, restore it; "
			       "if a move was interrupted, run it again"
			     : "several shards own '%.*s'; was one of them restored from a backup?",
		     (int)prefix.size, (const char *)prefix.data);
}

/* Whether PREFIX was already printed: PREFIX is empty (printed first), or is in the map of one of
 * the first COUNT shards. */
static bool was_printed(const struct survey *survey, size_t count, struct ary_bytes prefix)
{
	for (size_t i = 0; i < count; i++) {
		const struct ary_placement *placement = ary_shard_lookup(survey->shards[i], prefix);

		if (placement != NULL && ary_bytes_equal(placement->prefix, prefix))
			return true;
	}
	return prefix.size == 0;
}

enum ary_exit ary_cmd_placement(const struct ary_config *config)
{
	struct survey survey = {.config = config};

	visit(&survey, config->running_server);
	for (size_t i = 0; i < survey.count; i++)
		visit_named(&survey, survey.shards[i]);
	for (size_t i = 0; i < survey.count; i++) {
		if (!is_empty(&survey, i))
			continue;
		survey.is_bad = true;
		ary_complain(ARY_EXIT_MISS,
			     "%s has no placement map, though another shard names it; was its disk "
			     "lost?",
			     survey.shards[i]->server.url.base);
	}
	if (survey.count > 0) {
		printf("%12s  %-32s  prefix\n", "keys", "live at");
		print_owners(&survey, (struct ary_bytes){NULL, 0});
	}
	for (size_t i = 0; i < survey.count; i++) {
		const struct ary_placement_map *map = &survey.shards[i]->map;

		for (size_t j = 0; j < map->count; j++)
			if (!was_printed(&survey, i, map->all[j].prefix))
				print_owners(&survey, map->all[j].prefix);
	}
	while (survey.count > 0) {
		ary_shard_close(survey.shards[--survey.count]);
		free(survey.shards[survey.count]);
	}
	return survey.is_bad ? ARY_EXIT_MISS : ARY_EXIT_OK;
}
