/* SPDX-License-Identifier: MIT */
#include "app/shards/stale_routes.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/admin/report.h"
#include "app/options/console.h"
#include "app/options/shell_words.h"
#include "app/shards/desired_map.h"
#include "base/number.h"
#include "env/thread.h"

enum {
	ASK_MS = 2000,
	/* A new node closes its port for a moment, when it opens its copy of the store. */
	NEW_NODE_TRIES = 5,
	NEW_NODE_DELAY_MS = 200,
};

/* ---- The URLs of a cluster's members ---- */

struct search {
	const struct ary_endpoint *server; /* its current address has told `state` */
	const struct ary_cluster_state *state;
	struct ary_member_change change;
	const struct ary_address_set *known; /* further addresses to try */
	struct ary_address_set found;
	const char *missing; /* a member that was not found; NULL: none */
};

/* Reads the members as the node at URL sees them. CREDENTIALS may be NULL. Fails with DENIED if an
 * Aryavarth server wants a token. */
static enum ary_status get_members(const struct ary_config *config, const char *url,
				   const struct ary_server_url *credentials,
				   struct ary_cluster_state *out)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/cluster"};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint node;
	struct ary_error err;
	enum ary_status status = ary_endpoint_open(config, url, ASK_MS, &node, &err);

	if (status != ARY_OK)
		return status;
	if (credentials != NULL)
		ary_endpoint_inherit_credentials(&node, credentials);
	if (ary_transfer_run(&transfer, &node, &request, &err) == ARY_OK)
		status = ary_report_read_cluster(&transfer.reply, out, &err);
	else
		status = transfer.reply.is_known && transfer.status / 100 == 4 ? ARY_DENIED
									       : ARY_IO;
	ary_transfer_release(&transfer);
	ary_endpoint_close(&node);
	return status;
}

/* As get_members, with the credentials of SERVER. Returns whether a member has replied. */
static bool ask_members(const struct ary_endpoint *server, const char *url,
			struct ary_cluster_state *out)
{
	return get_members(server->config, url, &server->url, out) == ARY_OK &&
	       out->self < out->count;
}

/* Adds URL to `found`, if the member with the peer ADDRESS answers there. */
static bool try_url(struct search *search, const char *url, const char *address)
{
	struct ary_cluster_state state;

	if (ary_address_set_has(&search->found, url) || !ask_members(search->server, url, &state) ||
	    strcmp(state.members[state.self].address, address) != 0)
		return false;
	ary_address_set_add_base(&search->found, url);
	return true;
}

/* Returns the port at the end of TEXT, or OTHERWISE. */
static long port_of(const char *text, long otherwise)
{
	const char *colon = strrchr(text, ':');
	uint64_t port;

	return colon != NULL && ary_parse_u64(ary_bytes_of(colon + 1), &port) && port <= UINT16_MAX
		       ? (long)port
		       : otherwise;
}

/* Whether an Aryavarth server replies at URL. Sends no token: URL is a guess, and may be that of
 * any other service. */
static bool is_ours(const struct ary_config *config, const char *url)
{
	struct ary_config anonymous = *config;
	struct ary_cluster_state state;

	anonymous.token = NULL;
	anonymous.token_file = "";
	enum ary_status status = get_members(&anonymous, url, NULL, &state);
	return status == ARY_OK || status == ARY_DENIED;
}

/* Tries the host of the peer ADDRESS, at the same distance between the ports as the asked node. */
static bool try_host(struct search *search, const char *address)
{
	const struct ary_cluster_state *state = search->state;
	const char *asked = search->server->url.base, *colon = strrchr(address, ':');
	bool is_tls = ary_bytes_start_with(ary_bytes_of(asked), ary_bytes_of("https:"));
	long port = port_of(asked, is_tls ? 443 : 80);
	char url[ARY_MEMBER_ADDRESS_BYTES + 32];

	if (colon == NULL)
		return false;
	if (state->self < state->count)
		port += port_of(address, 0) - port_of(state->members[state->self].address, 0);
	snprintf(url, sizeof(url), "http%s://%.*s:%ld", is_tls ? "s" : "", (int)(colon - address),
		 address, port);
	return is_ours(search->server->config, url) && try_url(search, url, address);
}

static void find_member(struct search *search, const char *address, int tries)
{
	bool is_found = false;

	while (!is_found && tries-- > 0) {
		is_found = try_host(search, address);
		for (size_t i = 0; !is_found && i < search->known->count; i++)
			is_found = try_url(search, search->known->urls[i].base, address);
		if (!is_found && tries > 0)
			ary_thread_sleep(NEW_NODE_DELAY_MS);
	}
	if (!is_found)
		search->missing = address;
}

static bool is_same(const char *address, const char *other)
{
	return other != NULL && strcmp(address, other) == 0;
}

static void find_members(struct search *search)
{
	const struct ary_member_change *change = &search->change;

	for (size_t i = 0; i < search->state->count; i++) {
		const char *address = search->state->members[i].address;

		if (!is_same(address, change->removed) && !is_same(address, change->added))
			find_member(search, address, 1);
	}
	if (change->added != NULL)
		find_member(search, change->added, NEW_NODE_TRIES);
}

/* ---- The line ---- */

/* Prints the command that gives the shard ID the addresses that SEARCH has found. */
static void print_line(uint64_t id, const struct search *search)
{
	fprintf(stderr, "    aryavarth places --set %" PRIu64, id);
	ary_shell_print_addresses(stderr, &search->found);
	fputs(" --server", stderr);
	ary_shell_print_word(stderr, ary_bytes_of(search->found.urls[0].base));
	ary_shell_print_connection_flags(stderr, search->server->config);
	fputc('\n', stderr);
	if (search->missing != NULL)
		ary_warn("that line lacks the node %s, which is down or has another URL; add its "
			 "URL when it responds",
			 search->missing);
}

/* ---- After a change of members ---- */

/* Sets *ID_OUT to the shard ID of the cluster at URLS, or to 0 if it is not a shard. */
static enum ary_status fetch_id(const struct ary_endpoint *server, const char *urls,
				uint64_t *id_out, struct ary_error *err)
{
	struct ary_config config = *server->config;
	const struct ary_shard_options options = {.urls = urls, .credentials = &server->url};
	struct ary_shard_client shard;

	config.timeout_ms = server->timeout_ms;
	enum ary_status status = ary_shard_open_with(&config, &options, &shard, err);
	if (status != ARY_OK)
		return status;
	*id_out = shard.map.count > 0 ? shard.id : 0;
	ary_shard_close(&shard);
	return ARY_OK;
}

void ary_stale_routes_advise(const struct ary_endpoint *server,
			     const struct ary_cluster_state *state,
			     const struct ary_member_change *change)
{
	struct search search = {.server = server,
				.state = state,
				.change = *change,
				.known = &server->addresses};
	struct ary_error err;
	uint64_t id = 0;
	enum ary_status status = fetch_id(server, server->url.base, &id, &err);

	if (status == ARY_UNSUPPORTED || (status == ARY_OK && id == 0))
		return;
	find_members(&search);
	char *urls = ary_address_set_join(&search.found);
	/* The node that was asked may be the one that has just left. */
	if (status != ARY_OK && search.found.count > 0)
		status = fetch_id(server, urls, &id, &err);
	if (id != 0 && search.found.count > 0) {
		ary_warn("this cluster is a shard. Unless the routes to it name a load balancer, "
			 "correct them%s:",
			 change->added != NULL ? " when the new node has joined" : "");
		print_line(id, &search);
	} else if (id != 0 || status != ARY_OK) {
		ary_warn("if this cluster is a shard, run 'aryavarth places' at a node that stays, "
			 "to check the routes to it");
	}
	free(urls);
	ary_address_set_release(&search.found);
}

/* ---- In a topology ---- */

/* How the routes to one shard fare. */
struct verdict {
	bool has_dead_address;
	bool has_dead_route; /* the shard answers at none of its addresses */
};

static struct verdict judge(const struct ary_topology *topology, size_t shard)
{
	struct verdict verdict = {.has_dead_route = false};
	struct ary_bytes url;

	for (size_t i = 0; i < topology->count; i++) {
		const struct ary_placement_map *map = &topology->shards[i]->map;

		for (const struct ary_placement *route = map->all; route < map->all + map->count;
		     route++) {
			size_t k = 0, dead = 0;

			if (!ary_topology_names(topology, route, shard))
				continue;
			for (; (url = ary_placement_url(route, k)).size > 0; k++)
				dead += ary_topology_reply_at(topology, route, url) !=
					ARY_TOPOLOGY_NAMED;
			verdict.has_dead_address |= dead > 0;
			verdict.has_dead_route |= dead > 0 && dead == k;
		}
	}
	return verdict;
}

/* Adds to OUT the addresses of routes at which shard number I has answered, or else its own. */
static void collect_answering(const struct ary_topology *topology, size_t i,
			      struct ary_address_set *out)
{
	const struct ary_placement route = ary_shard_route(topology->shards[i]);
	struct ary_address_set all = {.count = 0};

	ary_desired_map_collect_addresses(topology, i, &all);
	for (size_t j = 0; j < all.count; j++)
		if (ary_topology_reply_at(topology, &route, ary_bytes_of(all.urls[j].base)) ==
		    ARY_TOPOLOGY_NAMED)
			ary_address_set_add(out, &all.urls[j]);
	if (out->count == 0)
		ary_address_set_add(out, &topology->shards[i]->server.url);
	ary_address_set_release(&all);
}

static void report_shard(const struct ary_topology *topology, size_t i)
{
	const struct ary_shard_client *shard = topology->shards[i];
	struct verdict verdict = judge(topology, i);
	struct ary_address_set answering = {.count = 0};
	struct ary_cluster_state state;
	struct search search = {.server = &shard->server, .state = &state, .known = &answering};

	if (!verdict.has_dead_address || shard->map.count == 0)
		return;
	collect_answering(topology, i, &answering);
	if (shard->is_cluster && ask_members(&shard->server, shard->server.url.base, &state))
		find_members(&search);
	/* One dead address among others may be that of a member that is down. */
	if (verdict.has_dead_route || (search.found.count > 0 && search.missing == NULL)) {
		if (search.found.count == 0)
			search.found = ary_address_set_copy(&answering);
		ary_warn("shard %" PRIu64 " responds, but routes to it have stale addresses; "
			 "correct them:",
			 shard->id);
		print_line(shard->id, &search);
	}
	ary_address_set_release(&search.found);
	ary_address_set_release(&answering);
}

static bool is_unanswered(const struct ary_topology *topology, const struct ary_placement *route)
{
	struct ary_bytes url;
	size_t i = 0;

	for (; (url = ary_placement_url(route, i)).size > 0; i++)
		if (ary_topology_reply_at(topology, route, url) != ARY_TOPOLOGY_SILENT)
			return false;
	return i > 0 && ary_topology_find(topology, route) == topology->count;
}

bool ary_stale_routes_may_hide_shard(const struct ary_topology *topology)
{
	for (size_t i = 0; i < topology->count; i++)
		for (size_t j = 0; j < topology->shards[i]->map.count; j++)
			if (is_unanswered(topology, &topology->shards[i]->map.all[j]))
				return true;
	return false;
}

void ary_stale_routes_report(const struct ary_topology *topology)
{
	for (size_t i = 0; i < topology->count; i++)
		report_shard(topology, i);
	if (ary_stale_routes_may_hide_shard(topology))
		ary_warn("a shard does not reply. It may only have other addresses, as after "
			 "'cluster replace': run places with --server at one of its present "
			 "nodes, which then prints the --set line. If none of its nodes runs, "
			 "start them; only if their disks are lost, restore it");
}
