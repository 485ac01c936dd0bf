/* SPDX-License-Identifier: MIT */
/* Topology discovery: finds the shards of one store by following the routes in their placement
 * maps. This is the only walker of routes.
 *
 * Threads: one. Limits: ARY_TOPOLOGY_SHARDS_MAX shards. */
#ifndef ARY_APP_SHARDS_TOPOLOGY_H
#define ARY_APP_SHARDS_TOPOLOGY_H

#include "app/client/shard.h"

enum { ARY_TOPOLOGY_SHARDS_MAX = 100 };

/* What follows the address of a store that has probably lost its data. */
#define ARY_TOPOLOGY_NO_MAP \
	"has no placement map, though another shard names it; was its disk lost?"

/* What a topology knows about a shard, besides its placement map. */
struct ary_topology_note {
	struct ary_placement_map backup; /* of a restored shard; owned. Empty: it is not known */
	struct ary_address_set given;	 /* the addresses that the operator gave */
	uint64_t old_id; /* routes with this shard ID mean the shard, too; 0: none */
};

/* An address that the discovery has tried. Each is tried once. */
struct ary_topology_address {
	struct ary_topology_address *next;
	char *url;
	struct ary_shard_client *shard; /* that answers there; NULL: none of the topology */
	uint64_t foreign_id;		/* of another store that answers there; 0: none does */
	bool has_no_map;		/* that store has no placement map */
	struct ary_error err;		/* if nothing answers there */
	bool is_reported;
};

/* For ary_topology_add, the caller sets `config`, perhaps the next four fields, and zeroes the
 * rest. */
struct ary_topology {
	const struct ary_config *config;
	/* Tries every address of a route, and follows the routes in a restored shard's backup. */
	bool is_thorough;
	const struct ary_server_url *credentials; /* borrowed; NULL: those of the first shard */
	/* For a token that may only read keys. Then only the store IDs tell stores apart, and the
	 * topology cannot be refreshed. May be NULL. */
	ary_shard_identify identify;
	void *context;
	/* owned; the first is the one at which the discovery began */
	struct ary_shard_client *shards[ARY_TOPOLOGY_SHARDS_MAX];
	struct ary_topology_note notes[ARY_TOPOLOGY_SHARDS_MAX];
	size_t count;
	bool is_incomplete;			/* a shard has not replied */
	struct ary_topology_address *addresses; /* private */
};

/* Fills OUT with the shard at URL, and all that it names, directly or through others. Says on
 * standard error which shards do not reply. Always close OUT. */
void ary_topology_run(const struct ary_config *config, const char *url, struct ary_topology *out);

/* Adds the shard at URLS, one address or several, unless TOPOLOGY has it already. If IS_GIVEN, URLS
 * and OLD_ID go into the shard's note. Fails like ary_shard_open, with TOO_LARGE, with INVALID
 * if given URLS do not fit into a route, and with CONFLICT if the shard was given before. */
ARY_MUST_CHECK enum ary_status ary_topology_add(struct ary_topology *topology, const char *urls,
						bool is_given, uint64_t old_id,
						struct ary_error *err);

/* Adds the shard that ROUTE names, if it replies at an address of ROUTE. */
void ary_topology_follow_route(struct ary_topology *topology, const struct ary_placement *route);

/* Adds all shards that those of TOPOLOGY name, directly or through others. Sets `is_incomplete`. */
void ary_topology_follow(struct ary_topology *topology);

/* Reads all placement maps again, and sets *HAS_CHANGED_OUT. Fails like ary_shard_refresh. */
ARY_MUST_CHECK enum ary_status ary_topology_refresh(struct ary_topology *topology,
						    bool *has_changed_out, struct ary_error *err);

/* Returns the index of the shard that ROUTE names. `count`: that shard has not replied. */
size_t ary_topology_find(const struct ary_topology *topology, const struct ary_placement *route);

/* Whether ary_topology_find would return I. Faster, if ROUTE has an ID. */
bool ary_topology_names(const struct ary_topology *topology, const struct ary_placement *route,
			size_t i);

enum ary_topology_reply { ARY_TOPOLOGY_SILENT, ARY_TOPOLOGY_NAMED, ARY_TOPOLOGY_FOREIGN };

/* Returns who has answered at URL: nobody, the shard that ROUTE names, or another store. */
enum ary_topology_reply ary_topology_reply_at(const struct ary_topology *topology,
					      const struct ary_placement *route,
					      struct ary_bytes url);

/* Says on standard error at which addresses of ROUTE its shard has not answered, once for each
 * address. Returns false if it has answered at none, or if another store has answered at one. */
bool ary_topology_report_route(const struct ary_topology *topology,
			       const struct ary_placement *route);

/* Calls ary_topology_report_route for each route to a shard that has not replied. */
void ary_topology_report_silent(const struct ary_topology *topology);

/* Whether SHARD, one of TOPOLOGY, owns KEY. A shard without a placement map among others has lost
 * its data, and owns nothing. */
bool ary_topology_owns(const struct ary_topology *topology, const struct ary_shard_client *shard,
		       struct ary_bytes key);

/* Returns the shard that owns KEY. NULL: none of TOPOLOGY does, or several do. */
struct ary_shard_client *ary_topology_owner(const struct ary_topology *topology,
					    struct ary_bytes key);

void ary_topology_close(struct ary_topology *topology);

#endif
