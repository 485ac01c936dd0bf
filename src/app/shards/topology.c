/* SPDX-License-Identifier: MIT */
#include "app/shards/topology.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "api/admin/report.h"
#include "app/options/console.h"
#include "app/transfer/health.h"
#include "base/alloc.h"
#include "base/number.h"

/* ---- Telling stores apart ---- */

static bool fetch_seq(struct ary_shard_client *shard, uint64_t *seq_out)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/stats"};
	struct ary_stats stats;
	struct ary_error err;

	if (ary_transfer_run(&shard->transfer, &shard->server, &request, &err) != ARY_OK ||
	    ary_report_read_stats(&shard->transfer.reply, &stats, &err) != ARY_OK)
		return false;
	*seq_out = stats.seq;
	return true;
}

/* Whether the revisions of two single nodes show that they are two stores. One store would give
 * three revisions in a row that never decrease. */
static bool have_diverged(struct ary_shard_client *a, struct ary_shard_client *b)
{
	uint64_t first, second, third;

	return !a->is_cluster && !b->is_cluster && fetch_seq(a, &first) && fetch_seq(b, &second) &&
	       fetch_seq(a, &third) && (second < first || third < second);
}

static bool have_same_map(const struct ary_shard_client *a, const struct ary_shard_client *b)
{
	return ary_bytes_equal(ary_buf_view(&a->text), ary_buf_view(&b->text));
}

/* Whether FOUND is the store KNOWN under another URL. A host may have several names, and a cluster
 * has several nodes. But an old copy of a directory has the same store ID, too. */
static bool is_same_store(const struct ary_topology *topology, struct ary_shard_client *known,
			  struct ary_shard_client *found)
{
	const char *base = known->server.url.base;
	struct ary_shard_client again;
	struct ary_error err;

	if (ary_bytes_equal(ary_bytes_of(base), ary_bytes_of(found->server.url.base)))
		return true;
	if (found->store_id == 0 || found->store_id != known->store_id)
		return false;
	if (topology->identify != NULL)
		return true;
	if (have_same_map(known, found))
		return !have_diverged(known, found);
	/* A move may have changed the map between the two reads. */
	if (ary_shard_open(known->server.config, base, known, &again, &err) != ARY_OK)
		return false;
	bool has_changed = !have_same_map(known, &again) && known->revision <= found->revision &&
			   found->revision <= again.revision;
	ary_shard_close(&again);
	return has_changed;
}

/* Returns the index of the shard of TOPOLOGY that is the same store as FOUND, or `count`. */
static size_t find_store(struct ary_topology *topology, struct ary_shard_client *found)
{
	size_t i = 0;

	while (i < topology->count && !is_same_store(topology, topology->shards[i], found))
		i++;
	/* During a rolling upgrade, any node may be the leader. */
	if (i < topology->count && !found->knows_ids)
		topology->shards[i]->knows_ids = false;
	return i;
}

/* ---- Addresses ---- */

static struct ary_topology_address *find_address(const struct ary_topology *topology,
						 struct ary_bytes url)
{
	struct ary_topology_address *address = topology->addresses;

	while (address != NULL && !ary_bytes_equal(ary_bytes_of(address->url), url))
		address = address->next;
	return address;
}

static struct ary_topology_address *note_address(struct ary_topology *topology, const char *url)
{
	struct ary_topology_address *address = find_address(topology, ary_bytes_of(url));

	if (address == NULL) {
		address = ARY_NEW(struct ary_topology_address);
		address->url = ary_strdup(url);
		address->next = topology->addresses;
		topology->addresses = address;
	}
	address->foreign_id = 0;
	return address;
}

static bool has_id(const struct ary_shard_client *shard, uint64_t id)
{
	return id == shard->id || id == shard->store_id;
}

/* Whether SHARD, which answers at an address of ROUTE, is the shard that ROUTE names. */
static bool is_meant(const struct ary_topology *topology, const struct ary_shard_client *shard,
		     const struct ary_placement *route)
{
	for (size_t i = 0; i < topology->count; i++)
		if (topology->notes[i].old_id == route->store && topology->shards[i] == shard)
			return true;
	return route->store == 0 || shard->id == 0 || has_id(shard, route->store);
}

enum ary_topology_reply ary_topology_reply_at(const struct ary_topology *topology,
					      const struct ary_placement *route,
					      struct ary_bytes url)
{
	const struct ary_topology_address *address = find_address(topology, url);

	if (address == NULL || (address->shard == NULL && address->foreign_id == 0))
		return ARY_TOPOLOGY_SILENT;
	return address->shard != NULL && is_meant(topology, address->shard, route)
		       ? ARY_TOPOLOGY_NAMED
		       : ARY_TOPOLOGY_FOREIGN;
}

/* Returns the shard that ROUTE names, if it has answered at an address of ROUTE. Otherwise NULL. */
static const struct ary_shard_client *find_by_address(const struct ary_topology *topology,
						      const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++)
		if (ary_topology_reply_at(topology, route, url) == ARY_TOPOLOGY_NAMED)
			return find_address(topology, url)->shard;
	return NULL;
}

size_t ary_topology_find(const struct ary_topology *topology, const struct ary_placement *route)
{
	const struct ary_shard_client *shard = find_by_address(topology, route);
	size_t i = 0;

	while (i < topology->count && topology->shards[i] != shard &&
	       (shard != NULL || route->store == 0 ||
		(!has_id(topology->shards[i], route->store) &&
		 topology->notes[i].old_id != route->store)))
		i++;
	return i;
}

bool ary_topology_names(const struct ary_topology *topology, const struct ary_placement *route,
			size_t i)
{
	const struct ary_shard_client *shard = topology->shards[i];

	return (route->store == 0 || shard->id == 0 || has_id(shard, route->store) ||
		topology->notes[i].old_id == route->store) &&
	       ary_topology_find(topology, route) == i;
}

/* ---- Finding shards ---- */

/* A backup's map that cannot be read counts as not known. */
static void read_backup(struct ary_topology *topology, size_t i)
{
	struct ary_placement_map *backup = &topology->notes[i].backup;
	struct ary_bytes text = topology->shards[i]->map.backup;

	ary_placement_map_free(backup);
	if (text.size > 0 && ary_placement_map_read(text, backup, NULL) != ARY_OK)
		ary_placement_map_free(backup);
}

static void discard(struct ary_shard_client *shard)
{
	ary_shard_close(shard);
	free(shard);
}

/* Opens the shard at URLS. Close OUT only after OK. */
static enum ary_status open_shard(const struct ary_topology *topology, const char *urls,
				  bool is_optional, struct ary_shard_client *out,
				  struct ary_error *err)
{
	struct ary_shard_options options = {
		.urls = urls,
		.credentials = topology->credentials,
		.is_optional = is_optional,
		.identify = topology->identify,
		.context = topology->context,
	};

	if (options.credentials == NULL && topology->count > 0)
		options.credentials = &topology->shards[0]->server.url;
	return ary_shard_open_with(topology->config, &options, out, err);
}

/* Takes SHARD, and makes it shard number I of TOPOLOGY, unless TOPOLOGY has that one already. */
static enum ary_status admit(struct ary_topology *topology, struct ary_shard_client *shard,
			     size_t i, struct ary_error *err)
{
	if (i == ARY_TOPOLOGY_SHARDS_MAX) {
		discard(shard);
		return ary_fail(err, ARY_TOO_LARGE, "there are more than %d shards",
				ARY_TOPOLOGY_SHARDS_MAX);
	}
	struct ary_topology_address *address = note_address(topology, shard->server.url.base);
	if (i < topology->count) {
		discard(shard);
	} else {
		topology->shards[topology->count++] = shard;
		read_backup(topology, i);
	}
	address->shard = topology->shards[i];
	return ARY_OK;
}

/* Stores the addresses of SHARD in NOTE, if they fit into a route. */
static enum ary_status note_given(struct ary_topology_note *note,
				  const struct ary_shard_client *shard, uint64_t old_id,
				  struct ary_error *err)
{
	const struct ary_address_set *addresses = &shard->server.addresses;

	if (note->given.count > 0)
		return ary_fail(err, ARY_CONFLICT, "%s is given for two shards",
				shard->server.url.base);
	enum ary_status status = ary_address_set_check_route(addresses, err);
	if (status != ARY_OK)
		return status;
	note->old_id = old_id;
	note->given = ary_address_set_copy(addresses);
	ary_shard_demote_failed(&note->given);
	return ARY_OK;
}

enum ary_status ary_topology_add(struct ary_topology *topology, const char *urls, bool is_given,
				 uint64_t old_id, struct ary_error *err)
{
	struct ary_shard_client *shard = ARY_NEW(struct ary_shard_client);
	enum ary_status status = open_shard(topology, urls, false, shard, err);

	if (status != ARY_OK) {
		free(shard);
		return status;
	}
	size_t i = find_store(topology, shard);
	if (is_given && i < ARY_TOPOLOGY_SHARDS_MAX)
		status = note_given(&topology->notes[i], shard, old_id, err);
	if (status == ARY_OK)
		return admit(topology, shard, i, err);
	discard(shard);
	return status;
}

/* Gives SHARD, which has answered at one address of ROUTE, the others to fail over to. */
static void widen(const struct ary_topology *topology, struct ary_shard_client *shard,
		  const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++)
		if (ary_topology_reply_at(topology, route, url) != ARY_TOPOLOGY_FOREIGN)
			ary_endpoint_add(&shard->server, (const char *)url.data);
}

/* Asks who answers at URL, an address of ROUTE. Adds that store to TOPOLOGY if ROUTE names it. */
static void visit(struct ary_topology *topology, const struct ary_placement *route, const char *url)
{
	struct ary_topology_address *address = note_address(topology, url);
	struct ary_shard_client *shard = ARY_NEW(struct ary_shard_client);
	bool is_optional = route->also.size > 0 ||
			   ary_topology_find(topology, route) < topology->count ||
			   ary_health_is_frozen(url);

	if (open_shard(topology, url, is_optional, shard, &address->err) != ARY_OK) {
		free(shard);
		return;
	}
	size_t i = find_store(topology, shard);
	if (i == topology->count && !is_meant(topology, shard, route)) {
		address->foreign_id = shard->id;
		address->has_no_map = shard->map.count == 0;
		discard(shard);
		return;
	}
	if (i == topology->count)
		widen(topology, shard, route);
	if (admit(topology, shard, i, &address->err) == ARY_OK)
		address->shard = topology->shards[i];
}

void ary_topology_follow_route(struct ary_topology *topology, const struct ary_placement *route)
{
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++) {
		const struct ary_topology_address *address = find_address(topology, url);

		if (!topology->is_thorough && find_by_address(topology, route) != NULL)
			return;
		/* A store that is foreign to one route may be the shard of another. */
		if (address == NULL || (address->foreign_id != 0 &&
					(route->store == 0 || route->store == address->foreign_id)))
			visit(topology, route, (const char *)url.data);
	}
}

/* Follows what the note of shard number I names. */
static void follow_note(struct ary_topology *topology, size_t i)
{
	const struct ary_topology_note *note = &topology->notes[i];
	const struct ary_placement given =
		ary_address_set_route(&note->given, topology->shards[i]->id);

	ary_topology_follow_route(topology, &given);
	for (size_t j = 0; j < note->backup.count; j++) {
		size_t named = ary_topology_find(topology, &note->backup.all[j]);

		/* If all shards are restored at new addresses, the old ones do not matter. */
		if (named == topology->count || topology->notes[named].given.count == 0)
			ary_topology_follow_route(topology, &note->backup.all[j]);
	}
}

static bool is_silent(const struct ary_topology *topology, const struct ary_placement *route)
{
	return ary_placement_url(route, 0).size > 0 &&
	       ary_topology_find(topology, route) == topology->count;
}

void ary_topology_follow(struct ary_topology *topology)
{
	for (size_t i = 0; i < topology->count; i++) {
		for (size_t j = 0; j < topology->shards[i]->map.count; j++)
			ary_topology_follow_route(topology, &topology->shards[i]->map.all[j]);
		if (topology->is_thorough)
			follow_note(topology, i);
	}
	topology->is_incomplete = topology->count == 0;
	for (size_t i = 0; i < topology->count; i++)
		for (size_t j = 0; j < topology->shards[i]->map.count; j++)
			if (is_silent(topology, &topology->shards[i]->map.all[j]))
				topology->is_incomplete = true;
}

enum ary_status ary_topology_refresh(struct ary_topology *topology, bool *has_changed_out,
				     struct ary_error *err)
{
	struct ary_buf before = {.size = 0};
	enum ary_status status = ARY_OK;

	*has_changed_out = false;
	for (size_t i = 0; status == ARY_OK && i < topology->count; i++) {
		struct ary_shard_client *shard = topology->shards[i];
		uint64_t revision = shard->revision;

		before.size = 0;
		status = ary_buf_append(&before, ary_buf_view(&shard->text))
				 ? ary_shard_refresh(shard, err)
				 : ary_fail(err, ARY_NO_MEMORY, "no memory for a placement map");
		read_backup(topology, i);
		if ((shard->knows_ids && shard->revision != revision) ||
		    !ary_bytes_equal(ary_buf_view(&before), ary_buf_view(&shard->text)))
			*has_changed_out = true;
	}
	ary_buf_release(&before);
	return status;
}

/* ---- Reports ---- */

/* Says why the shard that ROUTE names has not answered at ADDRESS. */
static void report_address(const struct ary_topology_address *address,
			   const struct ary_placement *route)
{
	const struct ary_shard_client *shard = address->shard;

	if (shard == NULL && address->foreign_id == 0 && route->store != 0)
		ary_warn("shard %" PRIu64 ": %s", route->store, address->err.text);
	else if (shard == NULL && address->foreign_id == 0)
		ary_warn("%s", address->err.text);
	else if (shard != NULL ? shard->map.count == 0 : address->has_no_map)
		ary_warn("%s " ARY_TOPOLOGY_NO_MAP, address->url);
	else
		ary_warn("%s is shard %" PRIu64 ", but a route expects shard %" PRIu64
			 " there; correct the route with places --set, or after a restore "
			 "with places --replace",
			 address->url, shard != NULL ? shard->id : address->foreign_id,
			 route->store);
}

bool ary_topology_report_route(const struct ary_topology *topology,
			       const struct ary_placement *route)
{
	bool has_foreign = false;
	struct ary_bytes url;

	for (size_t i = 0; (url = ary_placement_url(route, i)).size > 0; i++) {
		struct ary_topology_address *address = find_address(topology, url);
		enum ary_topology_reply reply = ary_topology_reply_at(topology, route, url);

		has_foreign = has_foreign || reply == ARY_TOPOLOGY_FOREIGN;
		if (reply == ARY_TOPOLOGY_NAMED || address == NULL || address->is_reported)
			continue;
		address->is_reported = true;
		report_address(address, route);
	}
	return !has_foreign && find_by_address(topology, route) != NULL;
}

void ary_topology_report_silent(const struct ary_topology *topology)
{
	for (size_t i = 0; i < topology->count; i++)
		for (size_t j = 0; j < topology->shards[i]->map.count; j++)
			if (is_silent(topology, &topology->shards[i]->map.all[j]))
				(void)ary_topology_report_route(topology,
								&topology->shards[i]->map.all[j]);
}

void ary_topology_run(const struct ary_config *config, const char *url, struct ary_topology *out)
{
	struct ary_error err;

	*out = (struct ary_topology){.config = config};
	if (ary_topology_add(out, url, false, 0, &err) != ARY_OK)
		ary_warn("%s", err.text);
	ary_topology_follow(out);
	ary_topology_report_silent(out);
}

/* ---- Owners ---- */

bool ary_topology_owns(const struct ary_topology *topology, const struct ary_shard_client *shard,
		       struct ary_bytes key)
{
	return (shard->map.count > 0 || topology->count == 1) && ary_shard_owns(shard, key);
}

struct ary_shard_client *ary_topology_owner(const struct ary_topology *topology,
					    struct ary_bytes key)
{
	struct ary_shard_client *owner = NULL;

	for (size_t i = 0; i < topology->count; i++) {
		if (!ary_topology_owns(topology, topology->shards[i], key))
			continue;
		if (owner != NULL)
			return NULL;
		owner = topology->shards[i];
	}
	return owner;
}

void ary_topology_close(struct ary_topology *topology)
{
	for (size_t i = 0; i < ARY_TOPOLOGY_SHARDS_MAX; i++) {
		ary_placement_map_free(&topology->notes[i].backup);
		ary_address_set_release(&topology->notes[i].given);
	}
	while (topology->count > 0)
		discard(topology->shards[--topology->count]);
	while (topology->addresses != NULL) {
		struct ary_topology_address *address = topology->addresses;

		topology->addresses = address->next;
		free(address->url);
		free(address);
	}
}
