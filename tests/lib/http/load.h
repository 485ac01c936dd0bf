/* SPDX-License-Identifier: MIT */
/* Writers that keep a server busy and remember which writes it acknowledged, to detect lost writes.
 * A write without a response may or may not have been applied.
 *
 * Threads: call all functions from one thread. Each writer is a thread with its own keys. */
#ifndef TESTS_LIB_HTTP_LOAD_H
#define TESTS_LIB_HTTP_LOAD_H

#include <stddef.h>

struct load;

/* Makes WRITERS writers with random choices that follow from SEED and values of less than
 * VALUE_BYTES_MAX bytes. Returns owned. */
struct load *load_create(int writers, size_t value_bytes_max, unsigned seed);
/* Destroys LOAD, which must be stopped. */
void load_destroy(struct load *load);

/* Starts a thread for each writer. A writer sets and removes its keys at PORT until it is stopped,
 * or a request is refused or gets no response. May be called again after load_stop and
 * load_check. */
void load_go_on(struct load *load, int port);
/* Makes writers of short values and starts them. Returns owned. */
struct load *load_start(int port, int writers);

/* Ends the writers and waits for them. Returns how many writes were acknowledged. */
size_t load_stop(struct load *load);

/* Waits until WRITES writes were acknowledged. Fails the test if that takes a minute. */
void load_await(struct load *load, size_t writes);

/* How many writes were acknowledged so far. */
size_t load_acknowledged(struct load *load);

/* How many writes were refused or got no response so far. Each such write stopped its writer. */
size_t load_failed(struct load *load);
/* How many writes the server has refused so far. */
size_t load_refused(struct load *load);

/* Fails the test unless every key at PORT has the result of its last acknowledged write, or of a
 * later write that got no response. Also fails if the seqs that a writer got did not rise. */
void load_check(struct load *load, int port);

#endif
