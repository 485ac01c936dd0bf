/* SPDX-License-Identifier: MIT */
/* How clients reach this server: by which host names (RFC 9110 section 7.2), and below which path
 * of a proxy.
 *
 * The check of host names prevents DNS rebinding. The owner of a web page can make its host name
 * resolve to this machine. A browser then takes this server for the page's own server, and lets the
 * page read and write everything. But the page cannot change the Host field, which still has the
 * page's name.
 *
 * A proxy in front of the server names the path that it cut off (X-Forwarded-Prefix) and the scheme
 * (X-Forwarded-Proto). Any client can send these fields. That is why they change only the links in
 * the response to the same request. Threads: any. */
#ifndef ARY_API_MESSAGE_HOST_H
#define ARY_API_MESSAGE_HOST_H

#include <stdbool.h>

#include "api/api.h"
#include "api/message/call.h"
#include "base/bytes.h"

/* Whether HOST can be the host of a request: a name, an address in brackets, or nothing; then a
 * colon and digits, or nothing. */
bool ary_host_is_valid(struct ary_bytes host);

/* Whether TEXT can be used as NAMES below: it is empty, or each entry is a name, with or without a
 * port. */
bool ary_host_are_names(const char *text);

/* Whether the server serves requests for HOST. Ports are ignored. It serves:
 * - an IP address, because that is not a name that could resolve to another machine
 * - localhost and names below it, because no look-up resolves them to another machine (RFC 6761
 *   section 6.3)
 * - an empty HOST, because no browser sends one
 * - one of NAMES, which are separated by commas (NULL: any host)
 *
 * In NAMES, a star stands for any characters, including dots. `.example.com` stands for example.com
 * and all names below it. */
bool ary_host_is_served(const char *names, struct ary_bytes host);

/* Notes which host CALL asks for. GO_ON: the server serves it. RESPOND: 421. */
enum ary_step ary_host_check(const char *names, struct ary_call *call);

/* A longer prefix is ignored. The head of every response has room for one of this length. */
enum { ARY_FORWARDED_PREFIX_BYTES_MAX = 128 };

/* The prefix of our paths in links: X-Forwarded-Prefix without a slash at its end, or nothing. The
 * field is ignored unless it is one path of letters, digits and `-._~/`, without an empty segment
 * or a dot segment. Notes in CALL that the response depends on the prefix. Returns borrowed until
 * the call ends. */
struct ary_bytes ary_forwarded_prefix(struct ary_call *call);

/* Appends the URL of the server as CALL's client knows it, without a slash at its end.
 * IS_ENCRYPTED: it begins with https, unless a proxy says otherwise. Appends nothing if CALL names
 * no host, or if the host has characters that HTML or a shell could interpret. False: out of
 * memory. */
ARY_MUST_CHECK bool ary_forwarded_append_url(struct ary_call *call, bool is_encrypted,
					     struct ary_buf *out);

#endif
