/* SPDX-License-Identifier: MIT */
/* Promise: a command looks up the server's name for each new connection, and waits for no name
 * server beyond a timeout. It sends no write on a connection that the server has closed. A long
 * write waits for a busy server. */
/* Tier: tsan */
#include "app/transfer/transfer.h"

#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <stdio.h>
#include <string.h>

#include "lib/http/stub.h"
#include "lib/test.h"

#define NAME "server.invalid"
#define SLOW_NAME "slow.invalid"

enum { TIMEOUT_MS = 20000 };

static const struct ary_config config = {.tls_ca = "", .client_cert = "", .client_key = ""};
static atomic_uint lookups;
static sem_t may_resolve, has_resolved; /* SLOW_NAME */

/* Replaces the resolver of the C library, and counts the lookups of NAME. */
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		struct addrinfo **out)
{
	union {
		void *symbol;
		int (*call)(const char *, const char *, const struct addrinfo *,
			    struct addrinfo **);
	} real = {.symbol = dlsym(RTLD_NEXT, "getaddrinfo")};

	if (name != NULL && strcmp(name, SLOW_NAME) == 0) {
		while (sem_wait(&may_resolve) != 0)
			continue;
		sem_post(&has_resolved);
		return EAI_AGAIN;
	}
	if (name == NULL || strcmp(name, NAME) != 0)
		return real.call(name, service, hints, out);
	atomic_fetch_add(&lookups, 1);
	return real.call("127.0.0.1", service, hints, out);
}

/* Closes each connection after its second request. */
static void answer(void *context, const struct stub_request *request, struct stub_reply *reply)
{
	(void)context;
	stub_respond(reply, "200 OK", request->on_connection == 2 ? "Connection: close\r\n" : "",
		     "");
}

TEST(each_new_connection_repeats_the_dns_lookup)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/"};
	struct stub *stub = stub_start(answer, NULL);
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint server;
	char url[64];

	snprintf(url, sizeof(url), "http://" NAME ":%d", stub_port(stub));
	assert_int_equal(ary_endpoint_open(&config, url, TIMEOUT_MS, &server, NULL), ARY_OK);
	server.direct = true;
	for (unsigned i = 0; i < 6; i++) {
		assert_int_equal(ary_transfer_run(&transfer, &server, &request, NULL), ARY_OK);
		assert_int_equal(atomic_load(&lookups), i / 2 + 1);
	}
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	stub_end(stub);
}

TEST(request_times_out_during_a_slow_dns_lookup)
{
	const struct ary_transfer_request request = {.method = ARY_GET, .path = "/"};
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_endpoint server;
	struct ary_error err;

	assert_int_equal(sem_init(&may_resolve, 0, 0) | sem_init(&has_resolved, 0, 0), 0);
	assert_int_equal(ary_endpoint_open(&config, "http://" SLOW_NAME, 500, &server, NULL),
			 ARY_OK);
	server.direct = true;
	assert_int_equal(ary_transfer_run(&transfer, &server, &request, &err), ARY_IO);
	assert_int_equal(err.os_errno, ETIMEDOUT);
	ary_transfer_release(&transfer);
	sem_post(&may_resolve);
	while (sem_wait(&has_resolved) != 0)
		continue;
	ary_endpoint_close(&server);
}

/* Closes the idle connection with last words, as TLS does with its close_notify. */
static void answer_and_close(void *context, const struct stub_request *request,
			     struct stub_reply *reply)
{
	(void)context;
	(void)request;
	stub_respond(reply, "204 No Content", "", "");
	reply->drips = 1;
	reply->drip_ms = 100;
	reply->closes = true;
}

TEST(write_reconnects_if_the_server_closed_the_idle_connection)
{
	const struct ary_transfer_request request = {.method = ARY_DELETE, .path = "/"};
	struct stub *stub = stub_start(answer_and_close, NULL);
	struct ary_transfer transfer = {.curl = NULL};
	struct pollfd idle = {.events = POLLRDHUP};
	struct ary_endpoint server;
	char url[64];

	snprintf(url, sizeof(url), "http://127.0.0.1:%d", stub_port(stub));
	assert_int_equal(ary_endpoint_open(&config, url, TIMEOUT_MS, &server, NULL), ARY_OK);
	server.direct = true;
	assert_int_equal(ary_transfer_run(&transfer, &server, &request, NULL), ARY_OK);
	/* If the last words came with the reply, libcurl may have closed the connection itself. */
	curl_easy_getinfo(transfer.curl, CURLINFO_ACTIVESOCKET, &idle.fd);
	assert_true(idle.fd == CURL_SOCKET_BAD || poll(&idle, 1, TIMEOUT_MS) == 1);
	assert_int_equal(ary_transfer_run(&transfer, &server, &request, NULL), ARY_OK);
	assert_int_equal(stub_requests(stub), 2);
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	stub_end(stub);
}

static void answer_only_pings(void *context, const struct stub_request *request,
			      struct stub_reply *reply)
{
	if (strcmp(request->target, "/livez") != 0) {
		reply->hangs = true;
		return;
	}
	stub_respond(reply,
		     atomic_fetch_add((atomic_uint *)context, 1) == 0 ? "200 OK"
								      : "502 Bad Gateway",
		     "", "");
}

/* Returns how many pings a streamed write sends until it times out. Only the first succeeds. */
static unsigned count_pings(bool has_timeout_flag)
{
	struct ary_buf body = {0};
	const struct ary_transfer_request request = {
		.method = ARY_POST,
		.path = "/changes",
		.sink = ary_transfer_append,
		.sink_context = &body,
	};
	atomic_uint pings = 0;
	struct stub *stub = stub_start(answer_only_pings, &pings);
	struct ary_transfer transfer = {.curl = NULL};
	struct ary_config own = config;
	struct ary_endpoint server;
	char url[64];

	own.timeout_ms = 1900;
	own.is_set[ARY_OPTION_timeout_ms] = has_timeout_flag;
	snprintf(url, sizeof(url), "http://127.0.0.1:%d", stub_port(stub));
	assert_int_equal(ary_endpoint_open(&own, url, own.timeout_ms, &server, NULL), ARY_OK);
	server.direct = true;
	assert_int_equal(ary_transfer_run(&transfer, &server, &request, NULL), ARY_UNCERTAIN);
	ary_transfer_release(&transfer);
	ary_endpoint_close(&server);
	stub_end(stub);
	return atomic_load(&pings);
}

TEST(liveness_pings_extend_the_default_timeout_but_not_an_explicit_one)
{
	assert_int_equal(count_pings(false), 2);
	assert_int_equal(count_pings(true), 0);
}

static bool end_lookup(void *context)
{
	bool *has_ended = context;

	if (!*has_ended)
		sem_post(&may_resolve);
	*has_ended = true;
	return false;
}

TEST(dns_prefetch_waits_for_the_lookup_beyond_the_request_timeout)
{
	struct ary_endpoint server;
	bool has_ended = false;

	assert_int_equal(sem_init(&may_resolve, 0, 0) | sem_init(&has_resolved, 0, 0), 0);
	assert_int_equal(ary_endpoint_open(&config, "http://" SLOW_NAME, 1, &server, NULL), ARY_OK);
	server.direct = true;
	ary_endpoint_prefetch(&server, end_lookup, &has_ended);
	assert_int_equal(sem_trywait(&has_resolved), 0);
	ary_endpoint_close(&server);
}
