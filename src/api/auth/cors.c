/* SPDX-License-Identifier: MIT */
#include "api/auth/cors.h"

#include <string.h>
#include <strings.h>

#include "api/message/context.h"
#include "api/message/response.h"
#include "api/message/route.h"

/* The request headers that this server understands and that are not CORS-safelisted. Every
 * preflight allows all of them, so that one cached preflight covers later requests. */
#define REQUEST_HEADERS                                                                            \
	"Aryavarth-Durability, Aryavarth-TTL, Content-Digest, Content-Encoding, Content-Type, "    \
	"If-Match, If-Modified-Since, If-None-Match, If-Range, If-Unmodified-Since, Prefer, "      \
	"Range, Repr-Digest, Want-Content-Digest, Want-Repr-Digest, X-Request-Id"

/* A CORS preflight allows REQUEST_HEADERS, and also any other header that the page asks for:
 * metadata can have any name, and libraries and proxies need their own headers. This constant
 * limits the total size of those other header names in the response. */
enum { REQUESTED_BYTES_MAX = 512 };

/* The value of Access-Control-Expose-Headers. `*` exposes all headers to a request without
 * credentials, and this server never allows credentials. The explicit names are for browsers that
 * do not know `*`, and for proxies that allow credentials. */
#define RESPONSE_HEADERS                                                                           \
	"*, Accept-Ranges, Allow, Aryavarth-Durability, Aryavarth-Expires, Aryavarth-Seq, "        \
	"Content-Digest, Content-Encoding, Content-Location, Content-Range, Date, ETag, Link, "    \
	"Location, Preference-Applied, Repr-Digest, Retry-After, Server-Timing, Vary, "            \
	"X-Request-Id, Aryavarth-History-Except"

/* The response to a preflight depends on these fields. */
#define PREFLIGHT_VARY "Origin, Access-Control-Request-Method, Access-Control-Request-Headers"

static bool ends_with(struct ary_bytes bytes, const char *end)
{
	size_t size = strlen(end);

	return bytes.size >= size && memcmp(bytes.data + bytes.size - size, end, size) == 0;
}

/* Takes the next origin off the comma-separated *ORIGINS. Returns false at the end. An origin
 * copied from an address bar may end with a slash or the default port. Browsers send neither, so
 * both are removed. */
static bool take_origin(const char **origins, struct ary_bytes *out)
{
	*origins += strspn(*origins, ", ");
	*out = (struct ary_bytes){(const uint8_t *)*origins, strcspn(*origins, ", ")};
	*origins += out->size;
	if (ends_with(*out, "/") && !ends_with(*out, "//"))
		out->size--;
	if (ary_bytes_start_with(*out, ary_bytes_of("https://")) && ends_with(*out, ":443"))
		out->size -= strlen(":443");
	else if (ary_bytes_start_with(*out, ary_bytes_of("http://")) && ends_with(*out, ":80"))
		out->size -= strlen(":80");
	return out->size > 0;
}

/* Returns the position of ORIGIN in the comma-separated ORIGINS, from 1; 0: it is not listed. They
 * are compared as bytes, because browsers send each origin in one form only. */
static uint32_t position_of(const char *origins, struct ary_bytes origin)
{
	struct ary_bytes listed;

	for (uint32_t position = 1; take_origin(&origins, &listed); position++)
		if (ary_bytes_equal(listed, origin))
			return position;
	return 0;
}

/* Whether ORIGIN has the form scheme://host[:port]. ORIGIN must lie in a NUL-terminated string. */
static bool is_origin(struct ary_bytes origin)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789.-+_:[]";
	const char *text = (const char *)origin.data;
	size_t scheme = strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789+.-");

	if (scheme == 0 || scheme + 3 >= origin.size || memcmp(text + scheme, "://", 3) != 0)
		return false;
	return scheme + 3 + strspn(text + scheme + 3, allowed) >= origin.size;
}

bool ary_cors_are_origins(const char *text)
{
	struct ary_bytes origin;

	if (strcmp(text, "*") == 0)
		return true;
	while (take_origin(&text, &origin))
		if (!is_origin(origin) && !ary_bytes_equal(origin, ary_bytes_of("null")))
			return false;
	return true;
}

uint32_t ary_cors_variant(const char *origins, const struct ary_call *call)
{
	if (origins == NULL || !ary_call_has(call, ARY_FIELD_ORIGIN))
		return 0;
	return strcmp(origins, "*") == 0
		       ? 1
		       : position_of(origins, *ary_call_field(call, ARY_FIELD_ORIGIN));
}

/* Whether ORIGIN has the same host and port as CALL's request. The scheme is not compared, because
 * a reverse proxy may have terminated TLS. */
static bool is_own(const struct ary_call *call, struct ary_bytes origin)
{
	struct ary_bytes rest = origin;

	(void)ary_bytes_cut(rest, ':', &rest);
	if (rest.size < 2 || memcmp(rest.data, "//", 2) != 0)
		return false;
	rest.data += 2;
	rest.size -= 2;
	return rest.size > 0 && ary_bytes_equal(rest, call->authority);
}

/* Decides by Sec-Fetch-Site (Fetch Metadata) if the request has it, because that header stays
 * correct even if a proxy changes Host. Older browsers send only Origin. */
bool ary_cors_is_foreign(const char *origins, const struct ary_call *call)
{
	const struct ary_bytes *origin, *site;

	origin = ary_call_field(call, ARY_FIELD_ORIGIN);
	site = ary_call_field(call, ARY_FIELD_SEC_FETCH_SITE);
	if (origin == NULL && site == NULL)
		return false;
	if (ary_cors_variant(origins, call) != 0)
		return false;
	if (site != NULL)
		return !ary_bytes_equal(*site, ary_bytes_of("same-origin")) &&
		       !ary_bytes_equal(*site, ary_bytes_of("none"));
	return !is_own(call, *origin);
}

/* Whether CALL is a CORS preflight that was not refused. */
static bool is_preflight(const struct ary_call *call)
{
	return call->response.status == 204 && call->method == ARY_OPTIONS &&
	       ary_call_has(call, ARY_FIELD_ORIGIN) &&
	       ary_call_has(call, ARY_FIELD_ACCESS_CONTROL_REQUEST_METHOD);
}

static bool is_always_allowed(struct ary_bytes name)
{
	struct ary_bytes list = ary_bytes_of(REQUEST_HEADERS);

	while (list.size > 0) {
		struct ary_bytes one = ary_bytes_trim(ary_bytes_cut(list, ',', &list));

		if (one.size == name.size &&
		    strncasecmp((const char *)one.data, (const char *)name.data, one.size) == 0)
			return true;
	}
	return false;
}

/* Appends the header names in LIST to TEXT, each after a comma. *LEFT is how many bytes may still
 * be added. Skips a name that is invalid, is always allowed anyway, or does not fit. */
static bool allow_requested(struct ary_bytes list, size_t *left, struct ary_buf *text)
{
	while (list.size > 0) {
		struct ary_bytes name = ary_bytes_trim(ary_bytes_cut(list, ',', &list));

		if (!ary_field_is_token(name) || name.size + 2 > *left || is_always_allowed(name))
			continue;
		*left -= name.size + 2;
		if (!ary_buf_append(text, ary_bytes_of(", ")) || !ary_buf_append(text, name))
			return false;
	}
	return true;
}

static void allow_headers(struct ary_call *call)
{
	struct ary_response *response = &call->response;
	size_t left = REQUESTED_BYTES_MAX;
	bool written;

	ary_response_begin_field(response, "Access-Control-Allow-Headers");
	written = ary_buf_append(&response->text, ary_bytes_of(REQUEST_HEADERS));
	for (size_t i = 0; i < call->request.field_count && written; i++) {
		const struct ary_field *field = &call->request.fields[i];

		if (field->id == ARY_FIELD_ACCESS_CONTROL_REQUEST_HEADERS)
			written = allow_requested(field->value, &left, &response->text);
	}
	ary_response_end_field(response, written);
}

static void apply_preflight(struct ary_api *api, struct ary_call *call)
{
	struct ary_response *response = &call->response;
	char methods[ARY_ALLOW_BYTES];

	ary_route_allow(api->routes, call->route, methods);
	ary_response_plain(response, "Access-Control-Allow-Methods", ary_bytes_of(methods));
	allow_headers(call);
	ary_response_constant(response, "Access-Control-Max-Age", "7200");
}

void ary_cors_apply(struct ary_api *api, const char *origins, struct ary_call *call)
{
	struct ary_response *response = &call->response;
	struct ary_bytes allowed;
	bool any = strcmp(origins, "*") == 0;

	if (call->method == ARY_OPTIONS)
		ary_response_constant(response, "Vary", PREFLIGHT_VARY);
	else if (!any)
		ary_response_constant(response, "Vary", "Origin");
	if (ary_cors_variant(origins, call) == 0)
		return;
	allowed = any ? ary_bytes_of("*") : *ary_call_field(call, ARY_FIELD_ORIGIN);
	ary_response_plain(response, "Access-Control-Allow-Origin", allowed);
	if (call->begun_ns > 0)
		ary_response_plain(response, "Timing-Allow-Origin", allowed);
	if (is_preflight(call))
		apply_preflight(api, call);
	else
		ary_response_constant(response, "Access-Control-Expose-Headers", RESPONSE_HEADERS);
}

enum ary_step ary_cors_options(struct ary_api *api, struct ary_call *call)
{
	char allow[ARY_ALLOW_BYTES];

	ary_response_release(&call->response);
	call->response.status = 204;
	ary_route_allow(api->routes, call->route, allow);
	ary_response_plain(&call->response, "Allow", ary_bytes_of(allow));
	return ARY_STEP_RESPOND;
}
