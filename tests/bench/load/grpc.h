/* SPDX-License-Identifier: MIT */
/* Unary gRPC calls to etcd, through nghttp2. Each load_connection is a stream, and all share one
 * socket. Every function ends the process if it fails. */
#ifndef ARY_TESTS_BENCH_LOAD_GRPC_H
#define ARY_TESTS_BENCH_LOAD_GRPC_H

#include "bench/load/connection.h"

/* Starts HTTP/2 on the connected socket FD, which stays open until the process ends. */
void load_grpc_start(int fd);

bool load_grpc_is_started(void);

/* Queues the request of STREAM. */
void load_grpc_submit(struct load_connection *stream);

/* Sends what is queued, in as few packets as possible: that costs etcd the least. */
void load_grpc_flush(void);

/* Reads from the socket. Returns the number of EVENTS, one for each call that has succeeded. */
int load_grpc_receive(struct epoll_event events[LOAD_EVENTS_MAX]);

#endif
