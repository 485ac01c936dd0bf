/* SPDX-License-Identifier: MIT */
/* An ordered set of server addresses, such as those of the nodes of a cluster. Commands hold each
 * list of addresses in this form. It converts from and to the text that people type, and the routes
 * of a placement map. app/transfer/health.h remembers which addresses have failed.
 *
 * In text, commas divide the addresses (server_url.h). A password or a path may have commas too. So
 * a comma divides only before http:// or https://, or if the whole text has neither `@` nor `/`.
 *
 * Threads: one for each set. Limits: a search takes linear time, as a set has few addresses. */
#ifndef ARY_APP_OPTIONS_ADDRESS_SET_H
#define ARY_APP_OPTIONS_ADDRESS_SET_H

#include "app/options/server_url.h"
#include "log/placement_map.h"

/* A zeroed set is empty. The strings of an address stay valid until release. */
struct ary_address_set {
	struct ary_server_url *urls; /* owned; no two have the same `base` */
	size_t count;
	/* Private: each `base` and a NUL, as a route has them. */
	char *packed;
	size_t packed_bytes;
};

/* Parses TEXT, one address or several. An address without credentials gets those of the first
 * address that has a password. Release OUT only after OK. Fails like ary_server_url_parse. */
ARY_MUST_CHECK enum ary_status ary_address_set_parse(const char *text, struct ary_address_set *out,
						     struct ary_error *err);

/* Returns a copy of SET, with its credentials; owned. */
struct ary_address_set ary_address_set_copy(const struct ary_address_set *set);

/* Leaves SET empty. */
void ary_address_set_release(struct ary_address_set *set);

/* Appends a copy of URL to SET, unless SET has its `base`. */
void ary_address_set_add(struct ary_address_set *set, const struct ary_server_url *url);

/* As ary_address_set_add, for BASE without credentials. */
void ary_address_set_add_base(struct ary_address_set *set, const char *base);

/* Adds the addresses of ROUTE. */
void ary_address_set_add_route(struct ary_address_set *set, const struct ary_placement *route);

/* Returns the index of BASE in SET, or its `count`. */
size_t ary_address_set_find(const struct ary_address_set *set, const char *base);

static inline bool ary_address_set_has(const struct ary_address_set *set, const char *base)
{
	return ary_address_set_find(set, base) < set->count;
}

/* Makes address number I the last one of SET. */
void ary_address_set_demote(struct ary_address_set *set, size_t i);

/* Fails with INVALID if SET has too many addresses for a route, or one that is too long. */
ARY_MUST_CHECK enum ary_status ary_address_set_check_route(const struct ary_address_set *set,
							   struct ary_error *err);

/* Returns a route with the state AWAY to the shard STORE at the addresses of SET. The route borrows
 * from SET until that changes. */
struct ary_placement ary_address_set_route(const struct ary_address_set *set, uint64_t store);

/* Returns SET as text, without credentials; owned. */
char *ary_address_set_join(const struct ary_address_set *set);

#endif
