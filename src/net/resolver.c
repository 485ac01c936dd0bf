/* SPDX-License-Identifier: MIT */
#include "net/resolver.h"

#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/queue.h>

#include "base/alloc.h"
#include "env/env.h"
#include "env/thread.h"

/* How long a lookup may take before stale addresses serve; and that time after a slow lookup. */
enum { WAIT_MS = 1000, SHORT_WAIT_MS = 100 };

struct host {
	TAILQ_ENTRY(host) link;
	char name[ARY_RESOLVER_NAME_BYTES];
	char addresses[ARY_RESOLVER_ADDRESSES_BYTES];
	struct ary_thread thread;
	uint64_t running;  /* the number of the running lookup; 0: none */
	uint64_t begun_ms; /* of that lookup */
	uint64_t ended;	   /* the number of the last lookup that has ended */
	int result;	   /* its result */
	bool was_slow;
};

static struct ary_mutex lock = ARY_MUTEX_INIT; /* guards all below, and the hosts */
/* least recently used first */
static TAILQ_HEAD(host_list, host) hosts = TAILQ_HEAD_INITIALIZER(hosts);
static size_t host_count;
static uint64_t lookups;

static uint64_t elapsed_ms(const struct host *host)
{
	return ary_monotonic_ms(ary_env_posix()) - host->begun_ms;
}

static void set_addresses(struct host *host, const struct addrinfo *info)
{
	char text[INET6_ADDRSTRLEN];
	size_t size = 0;

	host->addresses[0] = '\0';
	for (; info != NULL && size + sizeof(text) + sizeof(",[]") < sizeof(host->addresses);
	     info = info->ai_next) {
		if (getnameinfo(info->ai_addr, info->ai_addrlen, text, sizeof(text), NULL, 0,
				NI_NUMERICHOST) != 0 ||
		    strchr(text, '%') != NULL)
			continue;
		size += (size_t)snprintf(host->addresses + size, sizeof(host->addresses) - size,
					 info->ai_family == AF_INET6 ? "%s[%s]" : "%s%s",
					 size > 0 ? "," : "", text);
	}
}

static void look_up(void *context)
{
	const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
	struct host *host = context;
	struct addrinfo *found = NULL;
	int result = getaddrinfo(host->name, NULL, &hints, &found);

	ary_mutex_lock(&lock);
	if (result == 0) {
		set_addresses(host, found);
		freeaddrinfo(found);
	} else if (result == EAI_NONAME || result == EAI_NODATA) {
		host->addresses[0] = '\0';
	}
	host->result = result;
	host->was_slow = elapsed_ms(host) >= WAIT_MS;
	host->ended = host->running;
	host->running = 0;
	ary_mutex_unlock(&lock);
}

/* A host with a running lookup stays, because its thread uses it. */
static void make_room(void)
{
	for (struct host *host = TAILQ_FIRST(&hosts), *next;
	     host != NULL && host_count >= ARY_RESOLVER_NAMES_MAX; host = next) {
		next = TAILQ_NEXT(host, link);
		if (host->running != 0)
			continue;
		TAILQ_REMOVE(&hosts, host, link);
		host_count--;
		free(host);
	}
}

/* Finds or adds the host of QUERY. NULL: out of memory. */
static struct host *host_of(const struct ary_resolver_query *query)
{
	struct host *host = TAILQ_FIRST(&hosts);

	while (host != NULL && strcmp(host->name, query->name) != 0)
		host = TAILQ_NEXT(host, link);
	if (host != NULL) {
		TAILQ_REMOVE(&hosts, host, link);
	} else {
		make_room();
		host = ary_try_alloc_zeroed(sizeof(*host));
		if (host == NULL)
			return NULL;
		memcpy(host->name, query->name, sizeof(host->name));
		host_count++;
	}
	TAILQ_INSERT_TAIL(&hosts, host, link);
	return host;
}

static void start_lookup(struct host *host)
{
	host->begun_ms = ary_monotonic_ms(ary_env_posix());
	if (ary_thread_start(&host->thread, "resolver", look_up, host, NULL) != ARY_OK) {
		host->result = EAI_AGAIN;
		return;
	}
	ary_thread_detach(&host->thread);
	host->running = ++lookups;
}

static enum ary_status advance(struct ary_resolver_query *query, struct host *host,
			       struct ary_error *err)
{
	bool has_addresses = host->addresses[0] != '\0';

	if (query->lookup == 0 || query->lookup > host->ended) {
		if (host->running == 0)
			start_lookup(host);
		query->lookup = host->running;
	}
	if (query->lookup > host->ended &&
	    (!has_addresses || elapsed_ms(host) < (host->was_slow ? SHORT_WAIT_MS : WAIT_MS)))
		return ARY_BUSY;
	if (has_addresses || host->result == 0)
		return ARY_OK;
	return ary_fail(err, ARY_IO, "Could not resolve host: %s", host->name);
}

enum ary_status ary_resolver_poll(struct ary_resolver_query *query,
				  char addresses_out[ARY_RESOLVER_ADDRESSES_BYTES],
				  struct ary_error *err)
{
	ary_mutex_lock(&lock);
	struct host *host = host_of(query);
	enum ary_status status =
		host != NULL ? advance(query, host, err)
			     : ary_fail(err, ARY_NO_MEMORY, "no memory for a DNS lookup");

	if (host != NULL && status == ARY_OK)
		memcpy(addresses_out, host->addresses, sizeof(host->addresses));
	ary_mutex_unlock(&lock);
	return status;
}
