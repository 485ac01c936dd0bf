/* SPDX-License-Identifier: MIT */
/* Table-driven tests with raw HTTP requests (probes) that are malformed or unusual, and must do no
 * harm. A probe that writes uses /keys/probe. A request that it tries to smuggle writes
 * /keys/inner.
 *
 * Threads: one at a time. Any failure fails the running test, with the probe's name. */
#ifndef TESTS_LIB_HTTP_PROBE_H
#define TESTS_LIB_HTTP_PROBE_H

#include "lib/http/rest.h"

struct probe {
	const char *name;
	const char *bytes;
	size_t size;
	int status;    /* expected; 0: any refusal, or a close without a response */
	bool is_clear; /* its framing is unambiguous, so the connection may stay open */
};

/* Table rows: PROBE for a request with ambiguous framing, CLEAR for one whose end is known. BYTES
 * is a string literal, and may contain NULs. */
#define PROBE(name, status, bytes) { name, bytes, sizeof(bytes) - 1, status, false }
#define CLEAR(name, status, bytes) { name, bytes, sizeof(bytes) - 1, status, true }

#define PROBE_PUT "PUT /keys/probe HTTP/1.1\r\nHost: h\r\n"
#define PROBE_BODY "Content-Length: 1\r\n\r\na"
#define PROBE_CHUNKS "3\r\nabc\r\n0\r\n\r\n"
#define PROBE_INNER "PUT /keys/inner HTTP/1.1\r\nHost: h\r\n" PROBE_BODY

/* Sends PROBE, and fails the test unless:
 * - within WIRE_TIMEOUT_MS the server refuses it (4xx, 501 or 505) or closes the connection;
 * - the status is the probe's `status`, if that is not 0;
 * - the server closes the connection, if the framing is ambiguous;
 * - nothing was stored. */
void probe_refused(struct rest *rest, const struct probe *probe);

/* Sends PROBE, which is unusual but valid. Fails the test unless the response has the probe's
 * `status`, and TARGET then has VALUE. Deletes TARGET afterwards. */
void probe_taken(struct rest *rest, const struct probe *probe, const char *target,
		 const char *value);

/* As probe_taken, but the server may also refuse PROBE and store nothing: versions of libmicrohttpd
 * differ. */
void probe_taken_or_refused(struct rest *rest, const struct probe *probe, const char *target,
			    const char *value);

#endif
