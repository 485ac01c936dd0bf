/* SPDX-License-Identifier: MIT */
/* Raw sockets to a server on this host, for requests that no HTTP client would send.
 *
 * Threads: any, each with its own socket. Nothing here fails a test: the results report errors. */
#ifndef TESTS_LIB_HTTP_WIRE_H
#define TESTS_LIB_HTTP_WIRE_H

#include <stdbool.h>
#include <stddef.h>

enum { WIRE_TIMEOUT_MS = 20000 };

/* One response as received. */
struct wire_reply {
	int status;	  /* 0: EOF or a timeout came before a whole response */
	char *data;	  /* the head, NUL-terminated, and then the body; owned */
	size_t head_size; /* including the empty line */
	size_t body_size;
	bool is_closed; /* the connection ended */
};

/* Connects to PORT. Returns the socket, or -1. */
int wire_open(int port);
/* As wire_open, for a client that does not read: the buffers hold kilobytes, not megabytes. */
int wire_open_narrow(int port);
void wire_close(int fd);

/* Sends all of DATA. False: the peer does not take it. */
bool wire_send(int fd, const void *data, size_t size);
/* As wire_send, but DATA is not recorded for the contract tests (lib/http/exchange.h). For bytes
 * that follow a refusal, and so get no response. */
bool wire_send_on(int fd, const void *data, size_t size);

/* Reads one response; an interim (1xx) response counts as one. HAS_BODY is false for the response
 * to a HEAD. Returns the status, or 0 if no whole response came. Release REPLY in either case. */
int wire_receive(int fd, bool has_body, int timeout_ms, struct wire_reply *reply);
void wire_reply_release(struct wire_reply *reply);

/* Connects, sends DATA, reads one response, and closes. Returns as wire_receive. */
int wire_ask(int port, const void *data, size_t size, struct wire_reply *reply);

/* Whether the peer ends the connection within TIMEOUT_MS; what it sends before is dropped. */
bool wire_is_closed_within(int fd, int timeout_ms);

/* The value of response header NAME copied to OUT; NULL when there is none. */
const char *wire_header(const struct wire_reply *reply, const char *name, char *out, size_t size);

#endif
