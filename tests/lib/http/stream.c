/* SPDX-License-Identifier: MIT */
#include "lib/http/stream.h"

#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#include "lib/http/wire.h"
#include "lib/server_process.h"

/* The next byte of the connection; -1: none came until END_MS. */
static int next_byte(struct stream *stream, long long end_ms)
{
	struct pollfd wait = {.fd = stream->fd, .events = POLLIN};
	long long rest_ms = end_ms - test_now_ms();
	ssize_t got;

	if (stream->from < stream->to)
		return (unsigned char)stream->bytes[stream->from++];
	if (poll(&wait, 1, rest_ms > 0 ? (int)rest_ms : 0) <= 0)
		return -1;
	got = recv(stream->fd, stream->bytes, sizeof(stream->bytes), 0);
	if (got <= 0) {
		stream->is_complete = stream->is_complete || (got == 0 && !stream->is_chunked);
		return -1;
	}
	stream->from = 1;
	stream->to = (size_t)got;
	return (unsigned char)stream->bytes[0];
}

/* Reads into `line` up to the next newline, by NEXT. Returns its length; -1: it did not end. */
static long read_line(struct stream *stream, long long end_ms,
		      int (*next)(struct stream *stream, long long end_ms))
{
	size_t size = 0;
	int byte;

	while ((byte = next(stream, end_ms)) >= 0) {
		if (size + 1 >= stream->line_capacity) {
			size_t capacity = 2 * stream->line_capacity + 256;
			char *line = realloc(stream->line, capacity);

			if (line == NULL)
				return -1;
			stream->line = line;
			stream->line_capacity = capacity;
		}
		if (byte == '\n') {
			stream->line[size] = '\0';
			return (long)size;
		}
		stream->line[size++] = (char)byte;
	}
	return -1;
}

/* Reads the line between two chunks. */
static void begin_chunk(struct stream *stream, long long end_ms)
{
	char *line = stream->line;
	size_t capacity = stream->line_capacity;
	long size;

	/* The line of the text that this chunk continues stays as it is. */
	stream->line = NULL;
	stream->line_capacity = 0;
	do
		size = read_line(stream, end_ms, next_byte);
	while (size == 1); /* the end of the chunk before */
	if (size > 1) {
		stream->chunk_left = strtoul(stream->line, NULL, 16);
		stream->is_complete = stream->line[0] == '0';
	}
	free(stream->line);
	stream->line = line;
	stream->line_capacity = capacity;
}

/* The next byte of the body. */
static int next_of_body(struct stream *stream, long long end_ms)
{
	if (stream->is_complete)
		return -1;
	if (!stream->is_chunked) {
		int byte = next_byte(stream, end_ms);

		if (byte >= 0 && stream->length_left > 0)
			stream->is_complete = --stream->length_left == 0;
		return byte;
	}
	if (stream->chunk_left == 0)
		begin_chunk(stream, end_ms);
	if (stream->chunk_left == 0)
		return -1;
	stream->chunk_left--;
	return next_byte(stream, end_ms);
}

/* The next byte of the body, without its Content-Encoding. */
static int next_of_text(struct stream *stream, long long end_ms)
{
	while (stream->decoded.size == 0) {
		int next = next_of_body(stream, end_ms);
		uint8_t byte = (uint8_t)next;
		struct ary_bytes packed = {&byte, 1};

		stream->body_bytes += next >= 0;
		if (next < 0 || stream->gunzip == NULL)
			return next;
		if (ary_gunzip_inflate(stream->gunzip, &packed, &stream->decoded, NULL) != ARY_OK)
			return -1;
	}
	stream->decoded.size--;
	return *stream->decoded.data++;
}

static void read_head(struct stream *stream)
{
	long long end_ms = test_now_ms() + WIRE_TIMEOUT_MS;
	size_t size = 0;
	long more;

	while ((more = read_line(stream, end_ms, next_byte)) > 1) {
		char *head = realloc(stream->head, size + (size_t)more + 2);

		if (head == NULL)
			return;
		stream->head = head;
		memcpy(head + size, stream->line, (size_t)more);
		size += (size_t)more;
		head[size++] = '\n';
		head[size] = '\0';
	}
	if (more != 1 || stream->head == NULL ||
	    sscanf(stream->head, "HTTP/1.1 %d", &stream->status) != 1)
		return;
	stream->is_chunked = strstr(stream->head, "\nTransfer-Encoding: chunked\r") != NULL;
	if (strstr(stream->head, "\nContent-Encoding: gzip\r") != NULL)
		stream->gunzip = ary_gunzip_open();
	const char *length = strstr(stream->head, "\nContent-Length:");
	stream->length_left = length != NULL ? strtoul(strchr(length, ':') + 1, NULL, 10) : 0;
}

static bool ask(struct stream *stream, int port, const char *request)
{
	memset(stream, 0, sizeof(*stream));
	stream->fd = wire_open(port);
	return stream->fd >= 0 && wire_send_on(stream->fd, request, strlen(request));
}

void stream_open_with(struct stream *stream, int port, const char *request)
{
	if (ask(stream, port, request))
		read_head(stream);
}

void stream_open_half(struct stream *stream, int port, const char *request)
{
	if (ask(stream, port, request) && shutdown(stream->fd, SHUT_WR) == 0)
		read_head(stream);
}

void stream_open(struct stream *stream, int port, const char *target, const char *headers)
{
	char request[2048];

	snprintf(request, sizeof(request), "GET %s HTTP/1.1\r\nHost: localhost\r\n%s\r\n", target,
		 headers);
	stream_open_with(stream, port, request);
}

void stream_close(struct stream *stream)
{
	wire_close(stream->fd);
	ary_gunzip_close(stream->gunzip);
	free(stream->head);
	free(stream->line);
}

const char *stream_next(struct stream *stream, int timeout_ms)
{
	return read_line(stream, test_now_ms() + timeout_ms, next_of_text) >= 0 ? stream->line
										: NULL;
}
