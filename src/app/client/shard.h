/* SPDX-License-Identifier: MIT */
/* Client of one shard: reads and changes its placement map, and knows its identity and
 * addresses. */
#ifndef ARY_APP_CLIENT_SHARD_H
#define ARY_APP_CLIENT_SHARD_H

#include "app/transfer/transfer.h"
#include "base/hash.h"
#include "log/placement_map.h"

/* A connection to a shard. The caller allocates this, and does not move it. */
struct ary_shard_client {
	struct ary_endpoint server;
	struct ary_transfer transfer;
	struct ary_placement_map map; /* the shard's placement map when it was opened */
	struct ary_buf text;	      /* the reply that `map` was parsed from */
	uint64_t revision; /* of `map`, for If-Match; 0: it has none, or the server is too old */
	uint64_t id;	   /* the shard ID, by which routes name the shard; 0: unknown */
	uint64_t store_id; /* differs from `id` after a restore; 0: unknown */
	/* Whether the server checks Aryavarth-Store, and knows routes with several addresses. */
	bool knows_ids;
	bool is_cluster;
	/* A fingerprint of the shard's access tokens, or "none" if it has no tokens. Empty if our
	 * own token is not an admin's, or if the server is too old to report a fingerprint. Such an
	 * old server also cannot test its routes to other shards (ary_shards_check_route). */
	char tokens[2 * ARY_SHA256_BYTES + 1];
};

/* Connects to the server URL, one address or several, and reads its placement map. Addresses
 * without a user or password get those of the shard CREDENTIALS, which may be NULL. All later
 * requests name the shard's ID, so that no other store answers them. Close OUT only after OK. Fails
 * like ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_shard_open(const struct ary_config *config, const char *url,
					      const struct ary_shard_client *credentials,
					      struct ary_shard_client *out, struct ary_error *err);

/* Sets `map`, `text`, `id` and `store_id` of SHARD by other requests than GET /places. */
typedef enum ary_status (*ary_shard_identify)(void *context, struct ary_shard_client *shard,
					      struct ary_error *err);

struct ary_shard_options {
	const char *urls; /* NULL: those of `route` */
	/* If this has a shard ID, another store at its addresses is refused. */
	const struct ary_placement *route;
	const struct ary_server_url *credentials; /* may be NULL */
	/* The command can do without this shard, so a frozen address costs only a ping. */
	bool is_optional;
	ary_shard_identify identify; /* may be NULL */
	void *context;
};

/* As ary_shard_open, with OPTIONS. */
ARY_MUST_CHECK enum ary_status ary_shard_open_with(const struct ary_config *config,
						   const struct ary_shard_options *options,
						   struct ary_shard_client *out,
						   struct ary_error *err);

/* As ary_shard_open, for the other shard that ROUTE names. CREDENTIALS must not be NULL. */
static inline enum ary_status ary_shard_open_route(const struct ary_config *config,
						   const struct ary_placement *route,
						   const struct ary_shard_client *credentials,
						   struct ary_shard_client *out,
						   struct ary_error *err)
{
	const struct ary_shard_options options = {.route = route,
						  .credentials = &credentials->server.url};

	return ary_shard_open_with(config, &options, out, err);
}

/* Returns the first address of SHARD, by which messages name it; borrowed from SHARD. */
static inline const char *ary_shard_name(const struct ary_shard_client *shard)
{
	return shard->server.addresses.urls[0].base;
}

/* Reads the placement map of SHARD again. Placements from its old map are invalid afterwards. Fails
 * like ary_transfer_run, and then keeps the old map. */
ARY_MUST_CHECK enum ary_status ary_shard_refresh(struct ary_shard_client *shard,
						 struct ary_error *err);

/* As ary_shard_refresh, but fails with MOVING if the map has changed. A reply of SHARD may then
 * lack keys that have moved away. */
ARY_MUST_CHECK enum ary_status ary_shard_check_unmoved(struct ary_shard_client *shard,
						       struct ary_error *err);

/* Whether STATUS, of a request to a shard, may mean that a node is down or has no leader. */
static inline bool ary_shard_is_outage(enum ary_status status)
{
	return status == ARY_IO || status == ARY_UNCERTAIN || status == ARY_BUSY ||
	       status == ARY_NOT_LEADER || status == ARY_SHUTDOWN;
}

/* Checks that the addresses of SHARD fit into a route, and that each leads to the same store.
 * Unless ALL_MUST_REPLY, only warns of an address that is down, and makes it the last. Fails with
 * INVALID if they do not fit, with CONFLICT if two stores reply, and otherwise like
 * ary_transfer_run. */
ARY_MUST_CHECK enum ary_status ary_shard_check_urls(struct ary_shard_client *shard,
						    bool all_must_reply, struct ary_error *err);

/* Moves the ADDRESSES that have failed to the end, because the proxy of an older server uses only
 * the first address of a route. */
void ary_shard_demote_failed(struct ary_address_set *addresses);

/* Adds to SHARD the addresses that the routes of MAP have for its ID, as far as they fit into a
 * route. A single node that has moved to another address does not get its old one. */
void ary_shard_learn_urls(struct ary_shard_client *shard, const struct ary_placement_map *map);

/* Whether ROUTE has one of the addresses of SHARD, whatever store ROUTE means. */
bool ary_shard_shares_url(const struct ary_shard_client *shard, const struct ary_placement *route);

/* Whether ROUTE names SHARD: by an ID if both have one, else by an address. */
bool ary_shard_is_named(const struct ary_shard_client *shard, const struct ary_placement *route);

/* Whether A and B are connections to one store. */
bool ary_shard_is_same(const struct ary_shard_client *a, const struct ary_shard_client *b);

/* Returns a route to SHARD: the state AWAY with `at`, `also` and `store`, borrowed from SHARD. */
struct ary_placement ary_shard_route(const struct ary_shard_client *shard);

/* Sends STEP, one step of a prefix migration, to SHARD (PUT /places). Sets *SEQ_OUT to the revision
 * of the step. Fails like ary_transfer_run: with MOVING if the target's copy of the prefix is
 * behind, and with CONFLICT if the step is not allowed now. */
ARY_MUST_CHECK enum ary_status ary_shard_step(struct ary_shard_client *shard,
					      const struct ary_placement *step, uint64_t *seq_out,
					      struct ary_error *err);

/* As ary_shard_step, for a STEP whose further placements are exemptions. */
ARY_MUST_CHECK enum ary_status ary_shard_put(struct ary_shard_client *shard,
					     const struct ary_placement_map *step,
					     uint64_t *seq_out, struct ary_error *err);

/* Returns the placement of KEY in SHARD's map. NULL: no prefix matches, so SHARD owns KEY. */
const struct ary_placement *ary_shard_lookup(const struct ary_shard_client *shard,
					     struct ary_bytes key);

/* Whether SHARD owns the keys that begin with PREFIX. */
bool ary_shard_owns(const struct ary_shard_client *shard, struct ary_bytes prefix);

void ary_shard_close(struct ary_shard_client *shard);

#endif
