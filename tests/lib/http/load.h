/* SPDX-License-Identifier: MIT */
/* Writers that keep a server busy and remember what it acknowledged. A request without an answer
 * may have been carried out or not. Either is right, anything else is a loss.
 *
 * Threads: all functions belong to one; each writer is a thread with its own keys. */
#ifndef TESTS_LIB_HTTP_LOAD_H
#define TESTS_LIB_HTTP_LOAD_H

#include <stddef.h>

struct load;

/* Makes WRITERS writers with random choices that follow from SEED and values of less than
 * VALUE_BYTES_MAX bytes. Returns owned. */
struct load *load_create(int writers, size_t value_bytes_max, unsigned seed);
/* Takes LOAD, which was stopped. */
void load_destroy(struct load *load);

/* Starts a thread for each writer. It sets and removes its keys at PORT until it is stopped or a
 * request is refused or not answered. After a stop and a check the writers can go on. */
void load_go_on(struct load *load, int port);
/* Makes writers of short values and starts them. Returns owned. */
struct load *load_start(int port, int writers);

/* Ends the writers and waits for them. Returns how many writes were acknowledged. */
size_t load_stop(struct load *load);

/* Waits until WRITES writes were acknowledged. Fails the test if that takes a minute. */
void load_await(struct load *load, size_t writes);

/* How many writes were acknowledged so far. */
size_t load_acknowledged(struct load *load);

/* How many writes were refused or not answered so far; each ended its writer. */
size_t load_failed(struct load *load);
/* How many of them were refused. */
size_t load_refused(struct load *load);

/* Fails the test unless every key at PORT is as its last acknowledged write left it, or as a write
 * that was sent after it and not answered would have, and no sequence number came twice. */
void load_check(struct load *load, int port);

#endif
