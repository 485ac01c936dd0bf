/* SPDX-License-Identifier: MIT */
/* A whole service in this process: a store on a simulated disk, the api layer, and one event loop
 * that runs only when the test steps it. Connections are socket pairs.
 *
 * A failed setup ends the test program. Threads: one, besides the store's own. */
#ifndef ARY_TESTS_LIB_HTTP_SERVICE_H
#define ARY_TESTS_LIB_HTTP_SERVICE_H

#include <stdbool.h>
#include <stdint.h>

#include "api/api.h"
#include "http/loop.h"
#include "lib/sim/env.h"

enum { SERVICE_TIMEOUT_MS = 20000 };

struct service_options {
	uint64_t slots;		   /* connections that are served; further ones only for probes */
	uint64_t flight_bytes_max; /* limit for the bytes in flight */
	uint64_t hot_bytes_max;	   /* size of the reply cache; 0: no cache */
	uint64_t watchers_max;	   /* limit for clients of the change feed; 0: none are allowed */
	unsigned connections_max;  /* connections that the loop accepts; 0: four */
	uint64_t part_bytes;	   /* size of a large value's parts; 0: the default */
	uint64_t stored_bytes_max; /* limit for values stored without HTTP; 0: as with HTTP */
	bool is_library_unknown;   /* pretend that libmicrohttpd has an untested version */
};

struct service {
	struct sim_env sim;
	struct ary_store *store;
	struct ary_replica *replica;
	struct ary_api *api;
	struct ary_wait_group flight;
	struct ary_slots slots;
	struct ary_watchers *watchers; /* NULL if `watchers_max` is 0 */
	struct ary_loop *loop;
};

/* Starts SERVICE. Values have at most 1,000 bytes, and keys at most 32. The timeouts are too long
 * to matter. */
void service_start(struct service *service, const struct service_options *options);

/* Stops SERVICE. Aborts if a request is still in progress, or a slot or bytes in flight are still
 * held. */
void service_stop(struct service *service);

/* Opens a connection to SERVICE. Returns the client's socket, non-blocking and owned. */
int service_connect(struct service *service);

#endif
