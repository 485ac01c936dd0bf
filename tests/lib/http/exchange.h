/* SPDX-License-Identifier: MIT */
/* Records the HTTP requests and responses of a test, for the contract tests. Each becomes a JSON
 * line in a file of this process, in the folder $EXCHANGES. After the tests, tests/contract checks
 * every response against openapi/aryavarth.yaml. Without $EXCHANGES nothing is written.
 *
 * Bytes are written as Latin-1 characters, so that any byte fits into JSON. Threads: any. */
#ifndef TESTS_LIB_HTTP_EXCHANGE_H
#define TESTS_LIB_HTTP_EXCHANGE_H

#include <stddef.h>

/* SIZE bytes at DATA, which may be NULL where SIZE is 0. */
struct exchange_bytes {
	const void *data;
	size_t size;
};

struct exchange_record {
	const char *how; /* "client": over a socket; "api": without one */
	struct exchange_bytes method;
	struct exchange_bytes target;
	struct exchange_bytes sent; /* the request's header lines */
	unsigned status;
	struct exchange_bytes head; /* the response's header lines, perhaps after a status line */
	struct exchange_bytes body; /* as received: none for HEAD */
};

/* Records EXCHANGE (borrowed). A file that cannot be written ends the process. */
void exchange_write(const struct exchange_record *exchange);

/* Record the events of raw socket FD: it was opened; DATA is sent to it; a response was read from
 * it. The reader of the file matches the responses to the requests. */
void exchange_opened(int fd);
void exchange_sends(int fd, struct exchange_bytes data);
void exchange_got(int fd, struct exchange_bytes head, struct exchange_bytes body);

#endif
