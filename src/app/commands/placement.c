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
#include "app/shards/survey.h"
#include "base/number.h"

/* Warns about SHARD's unfinished moves and restores. Returns false if SHARD cannot serve. */
static bool check_map(const struct ary_survey *survey, const struct ary_shard_client *shard)
{
	bool is_fine = shard->map.count > 0 || survey->count == 1;

	if (!is_fine)
		ary_complain(ARY_EXIT_MISS,
			     "%s has no placement map, though another shard names it; was its disk "
			     "lost?",
			     shard->server.url.base);
	for (size_t i = 0; i < shard->map.count; i++) {
		const struct ary_placement *placement = &shard->map.all[i];

		if (placement->state == ARY_PLACEMENT_AWAY && placement->copied > 0)
			ary_complain(ARY_EXIT_OK,
				     "%s still has its old copy of '%s'; if no move is running, "
				     "run it again with this --server",
				     shard->server.url.base, (const char *)placement->prefix.data);
		if (placement->state != ARY_PLACEMENT_UNKNOWN)
			continue;
		is_fine = false;
		ary_complain(ARY_EXIT_MISS,
			     "%s was restored, and does not know which keys it owns; tell it with "
			     "PUT /places",
			     shard->server.url.base);
	}
	return is_fine;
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

/* Prints the owners of PREFIX, and an error unless there is exactly one. False: there is not. */
static bool print_owners(const struct ary_survey *survey, struct ary_bytes prefix)
{
	size_t owners = 0;

	for (size_t i = 0; i < survey->count; i++) {
		if (!ary_survey_owns(survey, survey->shards[i], prefix))
			continue;
		print_owner(survey->shards[i], prefix);
		owners++;
	}
	if (owners == 1)
		return true;
	(void)ary_console_flush();
	ary_complain(ARY_EXIT_MISS,
		     owners == 0
			     ? "no shard owns '%.*s'; if its shard has lost its disk, restore it; "
			       "if a move was interrupted, run it again"
			     : "several shards own '%.*s'; was one of them restored from a backup?",
		     (int)prefix.size, (const char *)prefix.data);
	return false;
}

/* Whether PREFIX was already printed: PREFIX is empty (printed first), or is in the map of one of
 * the first COUNT shards. */
static bool was_printed(const struct ary_survey *survey, size_t count, struct ary_bytes prefix)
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
	struct ary_survey survey;

	ary_survey_run(config, config->running_server, &survey);
	bool is_fine = !survey.is_incomplete;
	for (size_t i = 0; i < survey.count; i++)
		is_fine = check_map(&survey, survey.shards[i]) && is_fine;
	if (survey.count > 0) {
		printf("%12s  %-32s  prefix\n", "keys", "live at");
		is_fine = print_owners(&survey, (struct ary_bytes){NULL, 0}) && is_fine;
	}
	for (size_t i = 0; i < survey.count; i++) {
		const struct ary_placement_map *map = &survey.shards[i]->map;

		for (size_t j = 0; j < map->count; j++)
			if (!was_printed(&survey, i, map->all[j].prefix))
				is_fine = print_owners(&survey, map->all[j].prefix) && is_fine;
	}
	ary_survey_close(&survey);
	return is_fine ? ARY_EXIT_OK : ARY_EXIT_MISS;
}
