/* SPDX-License-Identifier: MIT */
/* Promise: DNS rebinding fails: a web page whose name was made to resolve to this host reads and
 * changes nothing. A request that calls the server by a name that is not its own is 421, whatever
 * it asks for. */
/* Tier: tsan_soak */
#include <stdio.h>
#include <string.h>

#include "lib/http/rest.h"
#include "lib/http/wire.h"
#include "lib/test.h"

#define EVIL "evil.example"
#define OWN "kv.example"

/* Sends METHOD of TARGET as a page of HOST does, which the browser takes for the server's own. */
static void expect(struct rest *rest, const char *host, const char *method, const char *target,
		   int status)
{
	bool is_put = strcmp(method, "PUT") == 0;
	struct wire_reply reply;
	char bytes[512];
	int fd = wire_open(rest->server->port);

	assert_true(fd >= 0);
	snprintf(bytes, sizeof(bytes),
		 "%s %s HTTP/1.1\r\nHost: %s:%d\r\nOrigin: http://%s:%d\r\n"
		 "Sec-Fetch-Site: same-origin\r\nContent-Length: %d\r\n\r\n%s",
		 method, target, host, rest->server->port, host, rest->server->port, is_put ? 4 : 0,
		 is_put ? "evil" : "");
	assert_true(wire_send(fd, bytes, strlen(bytes)));
	if (wire_receive(fd, strcmp(method, "HEAD") != 0, WIRE_TIMEOUT_MS, &reply) != status)
		fail_msg("%s %s of %s is answered %d, not %d", method, target, host, reply.status,
			 status);
	if (status == 421 && reply.body_size > 0)
		assert_non_null(strstr(reply.data, "/problems/host-not-served"));
	wire_reply_release(&reply);
	wire_close(fd);
}

/* Starts a server that was given NAMES and listens at ADDRESS. */
static struct rest *start(const char *names, const char *address)
{
	const char *const options[] = {"--host-names", names,	"--insecure",
				       "--listen",     address, NULL};
	struct rest *rest = rest_start(options);

	rest_expect_put(rest, "/keys/k", "mine", 4, 201);
	return rest;
}

TEST(foreign_host_gets_421_on_every_route)
{
	static const struct {
		const char *method;
		const char *target;
	} rows[] = {
		{"GET", "/keys/k"},
		{"HEAD", "/keys/k"},
		{"GET", "/keys?include=value"},
		{"PUT", "/keys/k"},
		{"PUT", "/keys/new"},
		{"DELETE", "/keys/k"},
		{"DELETE", "/keys?prefix=&confirm"},
		{"POST", "/keys"},
		{"POST", "/compact"},
		{"OPTIONS", "/keys/k"},
		{"OPTIONS", "*"},
		{"PATCH", "/keys/k"},
		{"BREW", "/keys/k"},
		{"GET", "/"},
		{"GET", "/livez"},
		{"GET", "/readyz"},
		{"GET", "/stats"},
		{"GET", "/nothing"},
		{"GET", "/keys/%"},
	};
	struct rest *rest = start("", "127.0.0.1:0");

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect(rest, EVIL, rows[i].method, rows[i].target, 421);
	rest_expect_value(rest, "/keys/k", "mine", 4);
	rest_expect(rest, "GET", "/keys/new", 404);
	expect(rest, "localhost", "PUT", "/keys/k", 204);
	rest_end(rest);
}

TEST(configured_host_name_is_served)
{
	struct rest *rest = start(OWN, "127.0.0.1:0");

	expect(rest, OWN, "PUT", "/keys/k", 204);
	expect(rest, EVIL, "GET", "/keys/k", 421);
	rest_end(rest);
}

/* In a network of containers the server cannot know what it is called. */
TEST(public_listener_checks_the_host_only_if_names_are_configured)
{
	struct rest *rest = start("", "0.0.0.0:0");

	expect(rest, OWN, "GET", "/keys/k", 200);
	rest_end(rest);
	rest = start(OWN, "0.0.0.0:0");
	expect(rest, OWN, "GET", "/keys/k", 200);
	expect(rest, EVIL, "GET", "/keys/k", 421);
	rest_end(rest);
}

/* RFC 9112 section 3.2.2. */
TEST(host_in_an_absolute_url_overrides_the_host_header)
{
	struct rest *rest = start("*.example, .corp", "127.0.0.1:0");

	expect(rest, "elsewhere", "GET", "http://" OWN "/keys/k", 200);
	expect(rest, OWN, "GET", "http://elsewhere/keys/k", 421);
	expect(rest, OWN, "GET", "http://elsewhere.corp:80/keys/k", 200);
	rest_end(rest);
}
