/* SPDX-License-Identifier: MIT */
/* What the tests in rest/ share: one server and one client per test, made by setup, ended by
 * teardown. */
#ifndef TESTS_LIB_HTTP_REST_H
#define TESTS_LIB_HTTP_REST_H

#include "lib/http/client.h"
#include "lib/server_process.h"

struct rest {
	struct server *server;
	struct client *client;
};

/* Starts a server with OPTIONS, and a client for it, or fails the test. Returns owned. */
struct rest *rest_start(const char *const *options);

/* Replaces the client with a new one, after the server has restarted. */
void rest_reconnect(struct rest *rest);

/* Stops the server and frees REST, which may be NULL. Fails the test unless the server exits
 * cleanly. In a sanitizer build, this is how leaks are reported. */
void rest_end(struct rest *rest);

/* For cmocka: the setup starts a server with default options in *STATE, and the teardown ends
 * it. */
int rest_setup(void **state);
int rest_teardown(void **state);

/* Fails the test unless METHOD TARGET gets a response with STATUS. */
void rest_expect(struct rest *rest, const char *method, const char *target, long status);

/* rest_expect_put fails the test unless a PUT of the SIZE bytes at BODY gets STATUS.
 * rest_expect_value fails it unless a GET gets 200 and exactly these bytes. */
void rest_expect_put(struct rest *rest, const char *target, const void *body, size_t size,
		     long status);
void rest_expect_value(struct rest *rest, const char *target, const void *body, size_t size);

/* Repeats a GET of TARGET until the response has Last-Modified. The server sends that header only
 * after the second in which the value was written. Release REPLY. */
void rest_await_modified(struct rest *rest, const char *target, struct client_reply *reply);

/* How many bytes GET /stats says are in flight. */
unsigned long long rest_flight_bytes(struct rest *rest);

/* Waits until GET /stats reports BYTES in flight. Fails the test on a timeout. */
void rest_expect_flight(struct rest *rest, unsigned long long bytes);

#endif
