/* SPDX-License-Identifier: MIT */
/* An HTTP client with keep-alive, over libcurl. It sends the target without normalizing it.
 *
 * Threads: any, each with its own client. Nothing here fails a test: status 0 means no response. */
#ifndef TESTS_LIB_HTTP_CLIENT_H
#define TESTS_LIB_HTTP_CLIENT_H

#include <stdbool.h>
#include <stddef.h>

struct client;

struct client_reply {
	long status;	     /* 0: no response */
	char *head;	     /* all header lines, NUL-terminated */
	unsigned char *body; /* NUL-terminated; may also contain NULs */
	size_t body_size;
	long connections_opened; /* for this request; 0 if a connection was reused */
};

struct client_request {
	const char *method;
	const char *target;	    /* "/keys/a%2Fb" */
	const char *const *headers; /* "Name: value", NULL-terminated; may be NULL */
	const void *body;
	size_t body_size;
	bool has_body;
	bool is_chunked; /* send the body without a Content-Length */
};

/* Creates a client of the server at 127.0.0.1:PORT. Returns owned. NULL: out of memory. */
struct client *client_create(int port);
void client_destroy(struct client *client);

/* Sends REQUEST, receives the response into REPLY, and returns its status. Release REPLY in any
 * case. */
long client_send(struct client *client, const struct client_request *request,
		 struct client_reply *reply);
void client_reply_release(struct client_reply *reply);

/* Short forms of client_send: client_ask sends no body, client_put a PUT with BODY. HEADER is one
 * more header line, or NULL. */
long client_ask(struct client *client, const char *method, const char *target, const char *header,
		struct client_reply *reply);
long client_put(struct client *client, const char *target, const void *body, size_t body_size,
		const char *header, struct client_reply *reply);

/* As client_ask and client_put, but they return only the status and drop the response. */
long client_status(struct client *client, const char *method, const char *target);
long client_put_status(struct client *client, const char *target, const char *text);

enum { CLIENT_HEADER_BYTES = 1024 };

/* The value of header NAME copied to OUT; NULL when there is none. */
const char *client_header(const struct client_reply *reply, const char *name,
			  char out[CLIENT_HEADER_BYTES]);

#endif
