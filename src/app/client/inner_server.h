/* SPDX-License-Identifier: MIT */
/* One way to a store: a command sends the same requests with --dir as with --server. For --dir, a
 * server runs inside the process. Socket pairs lead to it, so nobody else can reach it. It has no
 * timeouts, and no limits but the store's. It never joins a cluster or proxies to a shard.
 *
 * The functions print their errors. Threads: the command's. */
#ifndef ARY_APP_CLIENT_INNER_SERVER_H
#define ARY_APP_CLIENT_INNER_SERVER_H

#include "app/client/local.h"
#include "app/transfer/endpoint.h"

/* Opens CONFIG's directory for USE, and serves it. Does nothing if CONFIG names a server, or the
 * inner server runs already. Borrows CONFIG until the stop. */
enum ary_exit ary_inner_server_start(const struct ary_config *config, enum ary_local_use use);

/* As ary_inner_server_start, and opens OUT for that server, or for CONFIG's. */
enum ary_exit ary_inner_server_reach(const struct ary_config *config, enum ary_local_use use,
				     struct ary_endpoint *out);

/* Returns the inner server's store, borrowed until the stop. NULL: the server does not run. */
struct ary_store *ary_inner_server_store(void);

/* Stops the inner server if it runs, as each command's end does. Returns as ary_local_close. */
enum ary_exit ary_inner_server_stop(enum ary_exit code);

#endif
