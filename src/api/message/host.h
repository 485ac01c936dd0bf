/* SPDX-License-Identifier: MIT */
/* How clients reach this server: by which host names (RFC 9110 section 7.2), and below which path
 * of a reverse proxy.
 *
 * The Host check prevents DNS rebinding. An attacker can make the host name of a web page resolve
 * to this server's address. A browser then treats this server as the page's own origin, and lets
 * the page read and write everything. But the page cannot change the Host header, which still has
 * the attacker's name.
 *
 * A reverse proxy names the path prefix that it stripped (X-Forwarded-Prefix) and the scheme
 * (X-Forwarded-Proto). Any client can forge these headers, so they affect only the links in the
 * response to the same request. Threads: any. */
#ifndef ARY_API_MESSAGE_HOST_H
#define ARY_API_MESSAGE_HOST_H

#include <stdbool.h>

#include "api/api.h"
#include "api/message/call.h"
#include "base/bytes.h"

/* Whether HOST is a valid Host value: a name, an address in brackets, or nothing, followed by an
 * optional `:port`. */
bool ary_host_is_valid(struct ary_bytes host);

/* Whether TEXT is a valid list of allowed host names: empty, or names with optional ports,
 * separated by commas. */
bool ary_host_are_names(const char *text);

/* Whether the server serves requests for HOST. Ports are ignored. It serves:
 * - an IP address, because DNS rebinding needs a name
 * - localhost and names below it, because they always resolve to loopback (RFC 6761 section 6.3)
 * - an empty HOST, because no browser sends one
 * - one of NAMES, which are separated by commas (NULL: any host)
 *
 * In NAMES, a star stands for any characters, including dots. `.example.com` stands for example.com
 * and all names below it. */
bool ary_host_is_served(const char *names, struct ary_bytes host);

/* Sets call->authority. Returns GO_ON if the server serves that host (see ary_host_is_served), and
 * otherwise RESPOND with 421. */
enum ary_step ary_host_check(const char *names, struct ary_call *call);

/* A longer X-Forwarded-Prefix is ignored. Every response head has room for a prefix of this
 * length. */
enum { ARY_FORWARDED_PREFIX_BYTES_MAX = 128 };

/* The path prefix for links in the response: X-Forwarded-Prefix without a trailing slash, or empty.
 * The header is ignored unless it is one path of letters, digits and `-._~/`, without an empty
 * segment or a dot segment. Records in CALL that the response depends on the prefix. Returns
 * borrowed until the call ends. */
struct ary_bytes ary_forwarded_prefix(struct ary_call *call);

/* Appends the server's base URL as CALL's client sees it, without a trailing slash. The scheme
 * comes from X-Forwarded-Proto, or else is https if IS_ENCRYPTED. Appends nothing if CALL names no
 * host, or if the host has characters that HTML or a shell could interpret. Returns false if out of
 * memory. */
ARY_MUST_CHECK bool ary_forwarded_append_url(struct ary_call *call, bool is_encrypted,
					     struct ary_buf *out);

#endif
