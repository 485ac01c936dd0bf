/* SPDX-License-Identifier: MIT */
/* A streaming client of GET /changes, which reads the response line by line as it arrives.
 * It decodes gzip.
 *
 * Threads: any, each with its own stream. Nothing here fails a test: the results report errors. */
#ifndef TESTS_LIB_HTTP_STREAM_H
#define TESTS_LIB_HTTP_STREAM_H

#include <stdbool.h>
#include <stddef.h>

#include "base/gzip.h"

struct stream {
	int fd;
	char *head; /* of the response, NUL-terminated; NULL: no response came */
	int status; /* 0: no response came */
	bool is_chunked;
	size_t chunk_left;	   /* bytes of the present chunk that were not read yet */
	size_t length_left;	   /* the same for Content-Length */
	bool is_complete;	   /* the last chunk came, or an unchunked response has ended */
	size_t body_bytes;	   /* read so far, as they were sent */
	struct ary_gunzip *gunzip; /* NULL: the body is not gzip */
	struct ary_bytes decoded;  /* from `gunzip`, and not read yet */
	char *line;
	size_t line_capacity;
	char bytes[4096]; /* received, and not read yet */
	size_t from;
	size_t to;
};

/* Connects to PORT, and asks by HTTP/1.1 for TARGET. HEADERS: whole lines, or "". Reads the head of
 * the reply. Close STREAM in any case. */
void stream_open(struct stream *stream, int port, const char *target, const char *headers);

/* As stream_open, but sends the raw bytes of REQUEST. */
void stream_open_with(struct stream *stream, int port, const char *request);

/* As stream_open_with; then ends the sending side of the connection. */
void stream_open_half(struct stream *stream, int port, const char *request);

void stream_close(struct stream *stream);

/* Returns the next line of the body, without its newline; borrowed until the next call. NULL: the
 * response has ended, or nothing came within TIMEOUT_MS. */
const char *stream_next(struct stream *stream, int timeout_ms);

#endif
