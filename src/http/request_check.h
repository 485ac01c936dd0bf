/* SPDX-License-Identifier: MIT */
/* Refuses requests that libmicrohttpd accepts although RFC 9110 and RFC 9112 forbid them.
 *
 * This prevents request smuggling: a proxy and this server could parse such a request differently.
 * Threads: any; works on the caller's memory. */
#ifndef ARY_HTTP_REQUEST_CHECK_H
#define ARY_HTTP_REQUEST_CHECK_H

#include <stdbool.h>

#include "api/message/call.h"
#include "base/bytes.h"

/* Why a request is refused. The strings are static. */
struct ary_request_error {
	unsigned status;
	const char *slug; /* the name of a problem, see api/message/problem.h */
	const char *detail;
};

/* How the body of a valid request is framed, according to its head. */
struct ary_request_framing {
	bool is_chunked;
	bool has_length;
	uint64_t length;
	bool expects_continue; /* the client waits for `100 Continue` before it sends the body */
};

/* Checks the head REQUEST (method, target, fields) of a message of VERSION ("HTTP/1.1"). True:
 * *FRAMING is filled. False: *ERROR says what is wrong. */
bool ary_request_check(const struct ary_request *request, struct ary_bytes version,
		       struct ary_request_framing *framing, struct ary_request_error *error);

/* A request head as parsed by libmicrohttpd; the strings point into its receive buffer. */
struct ary_request_layout {
	const struct ary_request *request; /* has the method, target and fields */
	/* Where the request target began in the receive buffer. Use only the address: the bytes may
	 * have been overwritten. */
	const char *target_start;
	struct ary_bytes version;
};

/* Finds three faults in a request head that libmicrohttpd hides: a NUL byte, a folded field, and a
 * field without a name. They show in LAYOUT, the addresses of the head's strings in libmicrohttpd's
 * receive buffer. Call this after ary_request_check has accepted the head. Returns false and fills
 * *ERROR if there is a fault. */
bool ary_request_check_layout(const struct ary_request_layout *layout,
			      struct ary_request_error *error);

#endif
