/* SPDX-License-Identifier: MIT */
/* A name server that is stale after two nodes have swapped their addresses:
 *
 *   LD_PRELOAD=.../stale_dns.so STALE_DNS_FILE=FILE PROGRAM...
 *
 * While FILE exists, port 7072 resolves to 7073, and 7073 to 7072. The nodes of a test share a
 * host, so their ports stand for their IP addresses. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
		struct addrinfo **pai)
{
	const char *file = getenv("STALE_DNS_FILE");
	__typeof__(getaddrinfo) *real;

	*(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
	if (service != NULL && file != NULL && access(file, F_OK) == 0) {
		if (strcmp(service, "7072") == 0)
			service = "7073";
		else if (strcmp(service, "7073") == 0)
			service = "7072";
	}
	return real(name, service, req, pai);
}
