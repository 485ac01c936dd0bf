/* SPDX-License-Identifier: MIT */
/* What the tests of listings share: a service in *STATE, keys that are hard to list, and listings
 * of them. Threads: one. */
#ifndef ARY_TESTS_LIB_LIST_SUPPORT_H
#define ARY_TESTS_LIB_LIST_SUPPORT_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "lib/http/api_fixture.h"
#include "lib/store/write_batch.h"

enum { BODY_BYTES = 64 * 1024 };

static inline void put_all(struct api_fixture *fixture, const char *const *keys)
{
	for (; *keys != NULL; keys++) {
		char target[128];

		(void)snprintf(target, sizeof(target), "/keys/%s", *keys);
		assert_int_equal(api_put(fixture, target, "v"), 201);
	}
}

/* Sets COUNT keys to "v": PREFIX and a number of DIGITS digits, from 0 on. They expire at
 * EXPIRES_MS, unless that is 0. Concurrent writes share their commits, which is much faster. */
static inline void put_numbered(struct api_fixture *fixture, const char *prefix, int digits,
				unsigned count, uint64_t expires_ms)
{
	for (unsigned next = 0; next < count;) {
		struct write_batch *batch = write_batch_create();

		for (; next < count && batch->count < WRITE_BATCH_MAX; next++) {
			char key[WRITE_BATCH_TEXT_BYTES];

			(void)snprintf(key, sizeof(key), "%s%0*u", prefix, digits, next);
			write_batch_add(batch, key, "v")->attributes.expires_ms = expires_ms;
		}
		write_batch_submit(batch, fixture->store, 0);
		write_batch_wait(batch);
		for (size_t i = 0; i < batch->count; i++)
			assert_int_equal(batch->writes[i].status, ARY_OK);
		write_batch_destroy(batch);
	}
}

/* Sends a GET of TARGET with the Accept header ACCEPT (NULL: none). Release REQUEST. */
static inline unsigned get(struct api_fixture *fixture, const char *target, const char *accept,
			   struct api_request *request)
{
	api_request_init(request, "GET", target);
	if (accept != NULL)
		api_request_header(request, "Accept", accept);
	return api_request_send(fixture, request);
}

/* Keys that are hard to list; the last is NULL. */
static inline const char *const *tree(void)
{
	static const char *const names[] = {"a",     "a%00", "a/",     "a//d", "a/b",  "a/b/1",
					    "a/b/2", "a/c",  "a0",     "b",    "b%ff", "b%ffc",
					    "c+d",   "%ff",  "%ff%ff", NULL};

	return names;
}

/* A listing of the keys of tree(): its request target, and the expected text. */
struct listing {
	const char *target;
	const char *lines;
};

/* Returns listing INDEX, counted from 0, or NULL after the last one. */
static inline const struct listing *listing_at(size_t index)
{
	static const struct listing listings[] = {
		{"/keys?limit=20",
		 "a\na%00\na/\na//d\na/b\na/b/1\na/b/2\na/c\na0\nb\nb%FF\nb%FFc\nc%2Bd\n%FF\n"
		 "%FF%FF\n"},
		{"/keys?reverse",
		 "%FF%FF\n%FF\nc%2Bd\nb%FFc\nb%FF\nb\na0\na/c\na/b/2\na/b/1\na/b\na//d\na/\n"
		 "a%00\na\n"},
		{"/keys?prefix=a/", "a/\na//d\na/b\na/b/1\na/b/2\na/c\n"},
		{"/keys?prefix=a%2Fb", "a/b\na/b/1\na/b/2\n"},
		{"/keys?prefix=b%ff", "b%FF\nb%FFc\n"},
		{"/keys?prefix=%ff", "%FF\n%FF%FF\n"},
		{"/keys?prefix=%ff&reverse", "%FF%FF\n%FF\n"},
		{"/keys?prefix=c%2B", "c%2Bd\n"},
		{"/keys?prefix=zz", ""},
		{"/keys?prefix=",
		 "a\na%00\na/\na//d\na/b\na/b/1\na/b/2\na/c\na0\nb\nb%FF\nb%FFc\nc%2Bd\n%FF\n"
		 "%FF%FF\n"},
		{"/keys?start=b", "b\nb%FF\nb%FFc\nc%2Bd\n%FF\n%FF%FF\n"},
		{"/keys?after=b", "b%FF\nb%FFc\nc%2Bd\n%FF\n%FF%FF\n"},
		{"/keys?start=a1&end=b%ff", "b\n"},
		{"/keys?start=b&end=b", ""},
		{"/keys?after=b&end=b", ""},
		{"/keys?end=a/", "a\na%00\n"},
		{"/keys?end=a/&reverse", "a%00\na\n"},
		{"/keys?end=%00", ""},
		{"/keys?start=a/b&end=a/c&reverse=1", "a/b/2\na/b/1\na/b\n"},
		{"/keys?after=a/b&end=a/c&reverse=true", "a/b/2\na/b/1\n"},
		{"/keys?prefix=a/&start=a/b/", "a/b/1\na/b/2\na/c\n"},
		{"/keys?prefix=a/&after=a/", "a//d\na/b\na/b/1\na/b/2\na/c\n"},
		{"/keys?prefix=a/&start=0", "a/\na//d\na/b\na/b/1\na/b/2\na/c\n"},
		{"/keys?prefix=a/&after=a", "a/\na//d\na/b\na/b/1\na/b/2\na/c\n"},
		{"/keys?prefix=a/&end=z", "a/\na//d\na/b\na/b/1\na/b/2\na/c\n"},
		{"/keys?prefix=a/&end=a", ""},
		{"/keys?prefix=a/&start=b", ""},
		{"/keys?limit=2", "a\na%00\n"},
		{"/keys?limit=2&reverse", "%FF%FF\n%FF\n"},
		{"/keys?delimiter=/", "a\na%00\na/\na0\nb\nb%FF\nb%FFc\nc%2Bd\n%FF\n%FF%FF\n"},
		{"/keys?delimiter=/&prefix=a/", "a/\na//\na/b\na/b/\na/c\n"},
		{"/keys?delimiter=/&prefix=a/&reverse", "a/c\na/b/\na/b\na//\na/\n"},
		{"/keys?delimiter=/&limit=3", "a\na%00\na/\n"},
		{"/keys?delimiter=/&start=a/c", "a/\na0\nb\nb%FF\nb%FFc\nc%2Bd\n%FF\n%FF%FF\n"},
		{"/keys?delimiter=/&start=a/c&reverse",
		 "%FF%FF\n%FF\nc%2Bd\nb%FFc\nb%FF\nb\na0\na/\n"},
		{"/keys?delimiter=%ff",
		 "a\na%00\na/\na//d\na/b\na/b/1\na/b/2\na/c\na0\nb\nb%FF\nc%2Bd\n%FF\n"},
		{"/keys?delimiter=%ff&reverse",
		 "%FF\nc%2Bd\nb%FF\nb\na0\na/c\na/b/2\na/b/1\na/b\na//d\na/\na%00\na\n"},
		{"/keys?delimiter=b/&prefix=a", "a\na%00\na/\na//d\na/b\na/b/\na/c\na0\n"},
		{"/keys?delimiter=nowhere&prefix=b", "b\nb%FF\nb%FFc\n"},
		{"/keys?contains=C", "a/c\nb%FFc\nc%2Bd\n"},
		{"/keys?contains=C&reverse", "c%2Bd\nb%FFc\na/c\n"},
		{"/keys?contains=c&after=a/c&end=c", "b%FFc\n"},
		{"/keys?contains=%00", "a%00\n"},
		{"/keys?contains=%df", ""},
		{"/keys?contains=A/B/&prefix=a/b", "a/b/1\na/b/2\n"},
		{"/keys?contains=&prefix=c", "c%2Bd\n"},
		{"/keys?contains=d&delimiter=/", "a/\nc%2Bd\n"},
		{"/keys?contains=1&delimiter=/&prefix=a/&reverse", "a/b/\n"},
	};

	return index < sizeof(listings) / sizeof(listings[0]) ? &listings[index] : NULL;
}

#endif
