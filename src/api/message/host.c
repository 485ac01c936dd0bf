/* SPDX-License-Identifier: MIT */
#include "api/message/host.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "api/message/problem.h"
#include "api/message/uri.h"
#include "base/charclass.h"

/* ---- Host names ---- */

bool ary_host_is_valid(struct ary_bytes host)
{
	bool is_in_brackets = false;
	bool has_port = false;
	size_t i = 0;

	/* Fast path: skip a host name and its port. Usually nothing follows. */
	while (i < host.size && ary_byte_is(host.data[i], ARY_BYTE_HOST))
		i++;
	if (i < host.size && host.data[i] == ':') {
		has_port = true;
		i++;
		while (i < host.size && ary_byte_is_digit(host.data[i]))
			i++;
	}
	for (; i < host.size; i++) {
		uint8_t byte = host.data[i];

		if (byte == '[' || byte == ']')
			is_in_brackets = byte == '[';
		else if (has_port && !ary_byte_is_digit(byte))
			return false;
		else if (byte == ':')
			has_port = !is_in_brackets;
		else if (!ary_byte_is(byte, ARY_BYTE_HOST))
			return false;
	}
	return !is_in_brackets;
}

/* Returns HOST without its port and without a trailing dot. */
static struct ary_bytes bare(struct ary_bytes host)
{
	size_t size = host.size;

	while (size > 0 && ary_byte_is_digit(host.data[size - 1]))
		size--;
	if (size > 0 && host.data[size - 1] == ':')
		host.size = size - 1;
	if (host.size > 0 && host.data[host.size - 1] == '.')
		host.size--;
	return host;
}

/* Whether HOST is a dotted-quad IPv4 address. Browsers normalize every IPv4 address to this
 * form. */
static bool is_ipv4(struct ary_bytes host)
{
	unsigned dots = 0;
	unsigned number = 0;
	bool has_digit = false;

	for (size_t i = 0; i < host.size; i++) {
		if (host.data[i] == '.' && has_digit) {
			dots++;
			number = 0;
			has_digit = false;
			continue;
		}
		if (!ary_byte_is_digit(host.data[i]))
			return false;
		number = number * 10 + host.data[i] - '0';
		has_digit = true;
		if (number > 255)
			return false;
	}
	return dots == 3 && has_digit;
}

/* Whether HOST is an IPv6 literal. No DNS name has brackets or a colon, so this check is enough. */
static bool is_ipv6(struct ary_bytes host)
{
	return host.size > 2 && host.data[0] == '[' && host.data[host.size - 1] == ']' &&
	       memchr(host.data, ':', host.size) != NULL;
}

static bool are_caseless(struct ary_bytes a, struct ary_bytes b)
{
	return a.size == b.size &&
	       strncasecmp((const char *)a.data, (const char *)b.data, a.size) == 0;
}

/* Returns the rest of BYTES, from OFFSET on. */
static struct ary_bytes behind(struct ary_bytes bytes, size_t offset)
{
	return (struct ary_bytes){bytes.data + offset, bytes.size - offset};
}

/* Whether HOST is in DOMAIN, which begins with a dot. For ".a.org", that is "a.org" and every name
 * that ends with ".a.org". */
static bool is_in(struct ary_bytes host, struct ary_bytes domain)
{
	if (host.size < domain.size)
		return are_caseless(host, behind(domain, 1));
	return are_caseless(behind(host, host.size - domain.size), domain);
}

/* Glob match: whether HOST matches PATTERN, in which a star stands for any characters. On a
 * mismatch, backtracks so that the last star takes one more character. */
static bool matches(struct ary_bytes pattern, struct ary_bytes host)
{
	size_t at = 0, behind_star = 0, taken = 0;

	for (size_t i = 0; i < host.size;) {
		if (at < pattern.size && pattern.data[at] == '*') {
			behind_star = ++at;
			taken = i;
		} else if (at < pattern.size &&
			   tolower(pattern.data[at]) == tolower(host.data[i])) {
			at++;
			i++;
		} else if (behind_star > 0) {
			at = behind_star;
			i = ++taken;
		} else {
			return false;
		}
	}
	while (at < pattern.size && pattern.data[at] == '*')
		at++;
	return at == pattern.size;
}

static bool is_listed(struct ary_bytes names, struct ary_bytes host)
{
	while (names.size > 0) {
		struct ary_bytes name = bare(ary_bytes_trim(ary_bytes_cut(names, ',', &names)));

		if (name.size > 0 && name.data[0] == '.' ? is_in(host, name) : matches(name, host))
			return true;
	}
	return false;
}

bool ary_host_are_names(const char *text)
{
	struct ary_bytes names = ary_bytes_of(text);

	while (names.size > 0) {
		struct ary_bytes name = bare(ary_bytes_trim(ary_bytes_cut(names, ',', &names)));

		if (!ary_bytes_are_all(name, ARY_BYTE_HOST))
			return false;
	}
	return true;
}

bool ary_host_is_served(const char *names, struct ary_bytes host)
{
	host = bare(host);
	return names == NULL || host.size == 0 || is_ipv4(host) || is_ipv6(host) ||
	       is_in(host, ary_bytes_of(".localhost")) || is_listed(ary_bytes_of(names), host);
}

/* The host that CALL asks for. If the target names one, the Host field does not count (RFC 9112
 * section 3.2.2). */
static struct ary_bytes find_authority(const struct ary_call *call)
{
	const struct ary_bytes *host = ary_call_field(call, ARY_FIELD_HOST);
	struct ary_bytes raw = call->request.target;
	struct ary_target target;

	if (raw.size > 0 && raw.data[0] != '/' && ary_target_split(raw, &target) == ARY_OK &&
	    target.authority.size > 0)
		return target.authority;
	return host != NULL ? *host : (struct ary_bytes){NULL, 0};
}

enum ary_step ary_host_check(const char *names, struct ary_call *call)
{
	call->authority = find_authority(call);
	if (ary_host_is_served(names, call->authority))
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_HOST_NOT_SERVED,
				   "--host-names does not include %.*s", (int)call->authority.size,
				   (const char *)call->authority.data);
}

/* ---- Behind a reverse proxy ---- */

static bool is_plain_path(struct ary_bytes path)
{
	return path.size > 0 && path.size <= ARY_FORWARDED_PREFIX_BYTES_MAX &&
	       path.data[0] == '/' && ary_bytes_are_all(path, ARY_BYTE_PATH) &&
	       memmem(path.data, path.size, "//", 2) == NULL && !ary_path_has_dot_segment(path);
}

struct ary_bytes ary_forwarded_prefix(struct ary_call *call)
{
	const enum ary_field_id id = ARY_FIELD_X_FORWARDED_PREFIX;
	const struct ary_bytes none = ary_bytes_of("");
	struct ary_bytes prefix;

	if (!ary_call_has(call, id) || ary_call_field_count(call, id) > 1)
		return none;
	prefix = ary_bytes_trim(*ary_call_field(call, id));
	if (!is_plain_path(prefix))
		return none;
	prefix.size -= prefix.data[prefix.size - 1] == '/';
	call->has_forwarded_prefix = prefix.size > 0;
	return prefix;
}

/* Whether HOST has only the characters of a plain host name or IP address, with or without a port.
 * The URL syntax allows more characters in a host, but those could have a special meaning to a
 * shell or in HTML. */
static bool is_plain_host(struct ary_bytes host)
{
	for (size_t i = 0; i < host.size; i++) {
		if ((!ary_byte_is(host.data[i], ARY_BYTE_PATH) || host.data[i] == '/' ||
		     host.data[i] == '~') &&
		    memchr(":[]", host.data[i], 3) == NULL)
			return false;
	}
	return host.size > 0;
}

bool ary_forwarded_append_url(struct ary_call *call, bool is_encrypted, struct ary_buf *out)
{
	const struct ary_bytes *scheme = ary_call_field(call, ARY_FIELD_X_FORWARDED_PROTO);
	bool is_https = scheme != NULL ? ary_bytes_are_caseless(*scheme, "https") : is_encrypted;

	if (!is_plain_host(call->authority))
		return true;
	return ary_buf_append(out, ary_bytes_of(is_https ? "https://" : "http://")) &&
	       ary_buf_append(out, call->authority) &&
	       ary_buf_append(out, ary_forwarded_prefix(call));
}
