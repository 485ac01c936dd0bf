/* SPDX-License-Identifier: MIT */
/* A slow name server:
 *
 *   LD_PRELOAD=.../slow_dns.so SLOW_DNS_ADDRESS=ADDRESS PROGRAM...
 *
 * Every name has ADDRESS, after 3.5 s. That exceeds the program's short timeouts, and leaves a busy
 * host time within the long ones. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <ctype.h>
#include <dlfcn.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

int getaddrinfo(const char *name, const char *service, const struct addrinfo *req,
		struct addrinfo **pai)
{
	__typeof__(getaddrinfo) *real;

	*(void **)&real = dlsym(RTLD_NEXT, "getaddrinfo");
	/* The program binds localhost as this address, which tests must not share. */
	if (name != NULL && strcmp(name, "127.0.0.1") == 0)
		name = getenv("SLOW_DNS_ADDRESS");
	if (name == NULL || !isalpha((unsigned char)name[0]))
		return real(name, service, req, pai);
	nanosleep(&(struct timespec){.tv_sec = 3, .tv_nsec = 500000000}, NULL);
	return real(getenv("SLOW_DNS_ADDRESS"), service, req, pai);
}
