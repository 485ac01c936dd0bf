/* SPDX-License-Identifier: MIT */
/* Promise: a slow or dead name server fails at most the first requests for a name, of the proxy and
 * of a command alike. A changed address is taken up. Connections have TCP keepalive. */
/* Tier: tsan */
#include "http/upstream/dial.h"

#include <dlfcn.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "env/env.h"
#include "env/thread.h"
#include "http/upstream/client.h"
#include "lib/http/stub.h"
#include "lib/test.h"

enum { TIMEOUT_MS = 20000, FDS_MAX = 64 };

/* The stand-in for the name server. Lookups wait while their number is above `allowed`. */
static atomic_uint begun, allowed;
static atomic_int failure;
static const char *_Atomic address;

int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints,
		struct addrinfo **out)
{
	union {
		void *symbol;
		int (*call)(const char *, const char *, const struct addrinfo *,
			    struct addrinfo **);
	} real = {.symbol = dlsym(RTLD_NEXT, "getaddrinfo")};

	if (name == NULL || strstr(name, ".invalid") == NULL)
		return real.call(name, service, hints, out);
	for (unsigned number = ++begun; number > allowed;)
		ary_thread_sleep(1);
	int result = failure;
	return result != 0 ? result : real.call(address, service, hints, out);
}

static void answer_with(const char *new_address, int new_failure)
{
	address = new_address;
	failure = new_failure;
	allowed = UINT32_MAX;
}

/* Whether a query for NAME gives EXPECTED. NULL: a failure. */
static bool resolves_to(const char *name, const char *expected)
{
	struct ary_resolver_query query = {.lookup = 0};
	char found[ARY_RESOLVER_ADDRESSES_BYTES];
	enum ary_status status;

	snprintf(query.name, sizeof(query.name), "%s", name);
	while ((status = ary_resolver_poll(&query, found, NULL)) == ARY_BUSY)
		ary_thread_sleep(1);
	return expected == NULL ? status == ARY_IO
				: status == ARY_OK && strcmp(found, expected) == 0;
}

/* On a busy host, any lookup may be slow enough for a stale answer. */
static void await_answer(const char *name, const char *expected)
{
	uint64_t end_ms = ary_monotonic_ms(ary_env_posix()) + TIMEOUT_MS;

	while (!resolves_to(name, expected))
		assert_true(ary_monotonic_ms(ary_env_posix()) < end_ms);
}

TEST(cached_address_is_kept_until_dns_changes_or_drops_the_name)
{
	answer_with("127.0.0.1", 0);
	assert_true(resolves_to("a.invalid", "127.0.0.1"));
	answer_with("127.0.0.1", EAI_AGAIN);
	assert_true(resolves_to("a.invalid", "127.0.0.1"));
	answer_with("::1", 0);
	await_answer("a.invalid", "[::1]");
	answer_with("::1", EAI_NONAME);
	await_answer("a.invalid", NULL);
}

TEST(full_dns_cache_evicts_the_oldest_name)
{
	char name[32];

	answer_with("127.0.0.1", 0);
	for (int i = 0; i <= ARY_RESOLVER_NAMES_MAX; i++) {
		snprintf(name, sizeof(name), "%d.invalid", i);
		assert_true(resolves_to(name, "127.0.0.1"));
	}
	answer_with("127.0.0.1", EAI_AGAIN);
	assert_true(resolves_to(name, "127.0.0.1"));
	assert_true(resolves_to("0.invalid", NULL));
}

TEST(ip_addresses_and_localhost_need_no_dns_lookup)
{
	struct ary_dial dial;

	assert_false(ary_dial_init(&dial, "http://127.0.0.1:1"));
	assert_false(ary_dial_init(&dial, "http://[::1]:1"));
	assert_false(ary_dial_init(&dial, "http://localhost"));
	assert_false(ary_dial_init(&dial, "http://a.LOCALHOST./x"));
	assert_true(ary_dial_init(&dial, "https://localhost.invalid/x"));
	assert_string_equal(dial.port, "443");
}

/* Whether a socket of this process sends two keepalive probes within half a minute. */
static bool has_keepalive(void)
{
	for (int fd = 0; fd < FDS_MAX; fd++) {
		int is_on = 0, idle = 0, interval = 0;
		socklen_t size = sizeof(int);

		if (getsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &is_on, &size) == 0 && is_on &&
		    getsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, &size) == 0 &&
		    getsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &interval, &size) == 0 &&
		    idle + interval < 30)
			return true;
	}
	return false;
}

static void answer(void *context, const struct stub_request *request, struct stub_reply *reply)
{
	bool is_right = strstr(request->head, ".invalid") != NULL && has_keepalive();

	(void)context;
	stub_respond(reply, is_right ? "200 OK" : "400 Bad Request", "Connection: close\r\n", "");
}

static bool get_blocking(const char *url, uint64_t timeout_ms)
{
	char reason[CURL_ERROR_SIZE];
	struct ary_dial_request request = {.url = url, .connect_ms = timeout_ms, .reason = reason};
	CURL *curl = curl_easy_init();

	curl_easy_setopt(curl, CURLOPT_URL, url);
	curl_easy_setopt(curl, CURLOPT_FAILONERROR, 1L);
	CURLcode code = ary_dial_perform(curl, &request);
	curl_easy_cleanup(curl);
	return code == CURLE_OK;
}

static void leave(void *context)
{
	ary_wait_group_leave(context);
}

static bool get_proxied(const char *url, uint64_t timeout_ms)
{
	struct ary_upstream *upstream;
	struct ary_wait_group pending;

	ary_wait_group_init(&pending);
	assert_int_equal(ary_upstream_start(&upstream, NULL), ARY_OK);
	struct ary_upstream_request *request = upstream->create(upstream);
	assert_true(ary_buf_printf(&request->url, "%s%c", url, 0));
	assert_true(ary_buf_printf(&request->target, "/%c", 0));
	assert_true(ary_buf_printf(&request->fields, "Expect:%c", 0));
	request->method = ARY_GET;
	request->timeout_ms = timeout_ms;
	request->is_last = true;
	request->wake = leave;
	request->wake_context = &pending;
	ary_wait_group_enter(&pending);
	upstream->submit(request);
	assert_true(ary_wait_group_wait(&pending, TIMEOUT_MS));
	bool is_ok = request->status == 200;
	upstream->destroy(request);
	ary_upstream_stop(upstream);
	ary_wait_group_release(&pending);
	return is_ok;
}

/* Only one lookup of NAME ever ends, and only after its request has given up. */
static void expect_late_answer_to_serve(const char *name, bool (*get)(const char *, uint64_t))
{
	struct stub *stub = stub_start(answer, NULL);
	unsigned before = begun;
	char url[64];

	assert_int_equal(unsetenv("http_proxy") | unsetenv("all_proxy") | unsetenv("ALL_PROXY"), 0);
	snprintf(url, sizeof(url), "http://%s:%d", name, stub_port(stub));
	answer_with("127.0.0.1", 0);
	allowed = before;
	while (begun == before)
		assert_false(get(url, 1000));
	allowed = before + 1;
	for (int i = 0; i < 4 || begun < before + 2; i++)
		assert_true(get(url, TIMEOUT_MS));
	assert_int_equal(begun, before + 2);
	answer_with("127.0.0.1", EAI_NONAME);
	await_answer(name, NULL);
	assert_false(get(url, TIMEOUT_MS));
	stub_end(stub);
}

TEST(late_dns_answer_serves_later_proxied_requests)
{
	expect_late_answer_to_serve("proxied.invalid", get_proxied);
}

TEST(late_dns_answer_serves_later_blocking_requests)
{
	expect_late_answer_to_serve("blocking.invalid", get_blocking);
}

TEST(http_proxy_gets_the_unresolved_host_name)
{
	struct stub *stub = stub_start(answer, NULL);
	char proxy[64];

	answer_with("127.0.0.1", EAI_NONAME);
	snprintf(proxy, sizeof(proxy), "http://127.0.0.1:%d", stub_port(stub));
	assert_int_equal(setenv("http_proxy", proxy, 1) | setenv("no_proxy", "other", 1), 0);
	assert_true(get_blocking("http://inner.invalid", TIMEOUT_MS));
	stub_end(stub);
}
