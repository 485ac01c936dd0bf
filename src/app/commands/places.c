/* SPDX-License-Identifier: MIT */
/* The command places. It asks every store that another one names, and compares what they say. */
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

enum { SITES_MAX = 100 };

struct survey {
	const struct ary_config *config;
	struct ary_site *sites[SITES_MAX]; /* owned */
	uint64_t ids[SITES_MAX];	   /* of their stores; 0: not known */
	size_t count;
	bool is_bad; /* a store does not reply, or they contradict each other */
};

/* Returns the number of the store at SITE; 0: it does not say it. */
static uint64_t ask_id(struct ary_site *site)
{
	const struct ary_transfer_request request = {
		.method = ARY_GET,
		.path = "/changes?after=now",
	};
	struct ary_change line = {.store = 0};
	struct ary_buf scratch = {.size = 0};
	struct ary_error err;

	if (ary_transfer_run(&site->transfer, &site->server, &request, &err) != ARY_OK)
		return 0;
	/* Changes may come before the Mark. */
	struct ary_bytes rest = ary_buf_view(&site->transfer.body);
	while (rest.size > 0 && line.store == 0) {
		struct ary_bytes text = ary_bytes_cut(rest, '\n', &rest);

		if (ary_change_decode(text, &scratch, &line, NULL) != ARY_OK)
			line.store = 0;
	}
	ary_buf_release(&scratch);
	return line.store;
}

/* A machine may have several names, and a cluster has several machines. An older copy of a
 * directory has the number of its store, too, but other places. */
static bool is_known(const struct survey *survey, const struct ary_site *site, uint64_t id)
{
	for (size_t i = 0; id != 0 && i < survey->count; i++)
		if (survey->ids[i] == id && ary_bytes_equal(ary_buf_view(&survey->sites[i]->text),
							    ary_buf_view(&site->text)))
			return true;
	return false;
}

/* Asks the store URL, unless that was done before. */
static void visit(struct survey *survey, const char *url)
{
	struct ary_site *site;
	struct ary_error err;

	for (size_t i = 0; i < survey->count; i++)
		if (strcmp(survey->sites[i]->server.url.base, url) == 0)
			return;
	site = ary_alloc(sizeof(*site));
	if (survey->count < SITES_MAX &&
	    ary_site_open(survey->config, url, survey->count > 0 ? survey->sites[0] : NULL, site,
			  &err) == ARY_OK) {
		uint64_t id = ask_id(site);

		if (is_known(survey, site, id)) {
			ary_site_close(site);
			free(site);
			return;
		}
		survey->ids[survey->count] = id;
		survey->sites[survey->count++] = site;
		return;
	}
	free(site);
	survey->is_bad = true;
	ary_complain(ARY_EXIT_MISS, "%s",
		     survey->count < SITES_MAX ? err.text : "there are too many stores");
}

/* Asks the stores that SITE names. */
static void visit_named(struct survey *survey, const struct ary_site *site)
{
	for (size_t i = 0; i < site->places.count; i++) {
		const struct ary_place *place = &site->places.all[i];

		if (place->at.size > 0)
			visit(survey, (const char *)place->at.data);
		if (place->to.size > 0)
			visit(survey, (const char *)place->to.data);
		if (place->state == ARY_PLACE_AWAY && place->copied > 0)
			ary_complain(ARY_EXIT_OK,
				     "%s still has its old copy of '%s'; if no move is running, "
				     "run it again with this --server",
				     site->server.url.base, (const char *)place->prefix.data);
		if (place->state != ARY_PLACE_UNKNOWN)
			continue;
		survey->is_bad = true;
		ary_complain(ARY_EXIT_MISS,
			     "%s was restored, and does not know where its keys live; tell it with "
			     "PUT /places",
			     site->server.url.base);
	}
}

/* ---- Keys ---- */

static bool add_text(struct ary_buf *path, const char *name, struct ary_bytes text)
{
	return text.size == 0 ||
	       (ary_buf_printf(path, "&%s=", name) && ary_percent_encode(text, path));
}

/* Adds the number of keys of SITE with PREFIX, from START to before END, to *KEYS. An empty text is
 * no limit. */
static bool count_part(struct ary_site *site, struct ary_bytes prefix, struct ary_bytes start,
		       struct ary_bytes end, uint64_t *keys)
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
	done = done && ary_transfer_run(&site->transfer, &site->server, &request, &err) == ARY_OK &&
	       ary_parse_u64(ary_bytes_cut(ary_buf_view(&site->transfer.body), '\n', &rest), &part);
	ary_buf_release(&path);
	*keys += part;
	return done;
}

/* Counts the keys of SITE with PREFIX, without those that have a longer prefix with a place. */
static bool count_keys(struct ary_site *site, struct ary_bytes prefix, uint64_t *keys)
{
	struct ary_buf behind = {.size = 0};
	bool done = true;

	*keys = 0;
	for (size_t i = 0; done && i < site->places.count; i++) {
		struct ary_bytes inner = site->places.all[i].prefix;

		if (!ary_place_is_inside(&site->places.all[i], prefix) ||
		    ary_bytes_compare(inner, ary_buf_view(&behind)) < 0)
			continue;
		done = count_part(site, prefix, ary_buf_view(&behind), inner, keys);
		ary_buf_release(&behind);
		done = done && ary_bytes_behind_prefix(inner, &behind);
	}
	done = done &&
	       count_part(site, prefix, ary_buf_view(&behind), (struct ary_bytes){NULL, 0}, keys);
	ary_buf_release(&behind);
	return done;
}

/* ---- What they say ---- */

/* Prints a line of the table. */
static void print_owner(struct ary_site *site, struct ary_bytes prefix)
{
	const struct ary_place *place = ary_site_place(site, prefix);
	uint64_t keys;

	if (count_keys(site, prefix, &keys))
		printf("%12" PRIu64, keys);
	else
		printf("%12s", "-");
	printf("  %-32s  ", site->server.url.base);
	if (prefix.size == 0)
		printf("(others)");
	else
		ary_console_show(prefix);
	if (place != NULL && place->to.size > 0)
		printf("  moves to %s", (const char *)place->to.data);
	putchar('\n');
}

/* Whether a store that another one names has no places. Then it does not have what it had. */
static bool is_empty(const struct survey *survey, size_t i)
{
	return survey->count > 1 && survey->sites[i]->places.count == 0;
}

/* Prints who owns PREFIX. */
static void tell(struct survey *survey, struct ary_bytes prefix)
{
	size_t owners = 0;

	for (size_t i = 0; i < survey->count; i++) {
		if (!ary_site_owns(survey->sites[i], prefix) || is_empty(survey, i))
			continue;
		print_owner(survey->sites[i], prefix);
		owners++;
	}
	if (owners == 1)
		return;
	survey->is_bad = true;
	(void)ary_console_flush();
	ary_complain(ARY_EXIT_MISS,
		     owners == 0
			     ? "no store owns '%.*s'; if its shard has lost its disk, restore "
			       "that; if a move was interrupted, run it again"
			     : "several stores own '%.*s'; was one of them restored from a backup?",
		     (int)prefix.size, (const char *)prefix.data);
}

/* Whether PREFIX has a place in one of the first COUNT stores. */
static bool was_told(const struct survey *survey, size_t count, struct ary_bytes prefix)
{
	for (size_t i = 0; i < count; i++) {
		const struct ary_place *place = ary_site_place(survey->sites[i], prefix);

		if (place != NULL && ary_bytes_equal(place->prefix, prefix))
			return true;
	}
	return prefix.size == 0;
}

enum ary_exit ary_cmd_places(const struct ary_config *config)
{
	struct survey survey = {.config = config};

	visit(&survey, config->running_server);
	for (size_t i = 0; i < survey.count; i++)
		visit_named(&survey, survey.sites[i]);
	for (size_t i = 0; i < survey.count; i++) {
		if (!is_empty(&survey, i))
			continue;
		survey.is_bad = true;
		ary_complain(ARY_EXIT_MISS,
			     "%s has no places, though another store names it; was its disk lost?",
			     survey.sites[i]->server.url.base);
	}
	if (survey.count > 0) {
		printf("%12s  %-32s  prefix\n", "keys", "live at");
		tell(&survey, (struct ary_bytes){NULL, 0});
	}
	for (size_t i = 0; i < survey.count; i++) {
		const struct ary_place_list *places = &survey.sites[i]->places;

		for (size_t j = 0; j < places->count; j++)
			if (!was_told(&survey, i, places->all[j].prefix))
				tell(&survey, places->all[j].prefix);
	}
	while (survey.count > 0) {
		ary_site_close(survey.sites[--survey.count]);
		free(survey.sites[survey.count]);
	}
	return survey.is_bad ? ARY_EXIT_MISS : ARY_EXIT_OK;
}
