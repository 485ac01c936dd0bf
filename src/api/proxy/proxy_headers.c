/* SPDX-License-Identifier: MIT */
#include "api/proxy/proxy_headers.h"

#include <strings.h>

#include "api/message/host.h"
#include "api/message/response.h"
#include "api/proxy/identity.h"
#include "base/number.h"

/* The most headers copied from a reply. Leaves room for the headers that this server adds. */
enum { FIELDS_MAX = ARY_RESPONSE_FIELDS_MAX + ARY_RESPONSE_MORE_MAX - 12 };

static const char *const hop_fields[] = {
	"Connection",
	"Keep-Alive",
	"Proxy-Authenticate",
	"Proxy-Authentication-Info",
	"Proxy-Authorization",
	"Proxy-Connection",
	"TE",
	"Trailer",
	"Upgrade",
	NULL,
};

/* Reply headers that are not copied: this server sends its own, or they describe the other shard's
 * host. */
static const char *const own_reply_fields[] = {
	"Transfer-Encoding",
	"Date",
	"X-Request-Id",
	"Server-Timing",
	"Timing-Allow-Origin",
	"Access-Control-Allow-Credentials",
	"Access-Control-Allow-Origin",
	"Access-Control-Expose-Headers",
	"Alt-Svc",
	"Strict-Transport-Security",
	ARY_IDENTITY_MISMATCH,
	NULL,
};

/* Header names that are dropped from the Vary of a proxied reply, because the other shard does not
 * get the client's values of these headers. This server adds the names to Vary itself if its
 * response depends on them. */
static const char *const own_vary_names[] = {"Origin", "X-Forwarded-Prefix", NULL};

static const char *const path_fields[] = {"Location", "Content-Location", "Link", NULL};

/* The entry of NAMES that equals NAME, or NULL. */
static const char *find(struct ary_bytes name, const char *const *names)
{
	while (*names != NULL && !ary_bytes_are_caseless(name, *names))
		names++;
	return *names;
}

/* Whether LIST, whose items are separated by commas, has NAME. */
static bool has_item(struct ary_bytes list, struct ary_bytes name)
{
	while (list.size > 0) {
		struct ary_bytes item = ary_bytes_trim(ary_bytes_cut(list, ',', &list));

		if (item.size > 0 && item.size == name.size &&
		    strncasecmp((const char *)item.data, (const char *)name.data, name.size) == 0)
			return true;
	}
	return false;
}

/* ---- The request ---- */

uint64_t ary_proxy_headers_hops(const struct ary_call *call)
{
	const struct ary_bytes *field = ary_call_field(call, ARY_FIELD_ARYAVARTH_PASSES);
	uint64_t hops = 0;

	return field == NULL || ary_parse_u64(*field, &hops) ? hops : ARY_PROXY_HOPS_MAX;
}

bool ary_proxy_headers_is_hop(const struct ary_call *call, const struct ary_field *field)
{
	if (field->id != ARY_FIELD_OTHER)
		return false;
	for (size_t i = 0; i < call->request.field_count; i++) {
		const struct ary_field *other = &call->request.fields[i];

		if (ary_bytes_are_caseless(other->name, "Connection") &&
		    has_item(other->value, field->name))
			return true;
	}
	return find(field->name, hop_fields) != NULL;
}

/* ---- The reply ---- */

/* Takes the next header off *HEAD, and returns its name. */
static struct ary_bytes take_field(struct ary_bytes *head, struct ary_bytes *value_out)
{
	struct ary_bytes name = ary_bytes_cut(ary_bytes_cut(*head, '\0', head), ':', value_out);

	*value_out = ary_bytes_trim(*value_out);
	return name;
}

struct ary_bytes ary_proxy_headers_find(const struct ary_buf *lines, const char *name)
{
	struct ary_bytes head = ary_buf_view(lines), value;

	while (head.size > 0)
		if (ary_bytes_are_caseless(take_field(&head, &value), name))
			return value;
	return head;
}

struct ary_bytes ary_proxy_headers_path(struct ary_bytes url)
{
	(void)ary_bytes_cut(url, '/', &url);
	(void)ary_bytes_cut(url, '/', &url);
	(void)ary_bytes_cut(url, '/', &url);
	return url;
}

/* Appends the values of all Connection headers in HEAD to OUT. They name the hop-by-hop headers.
 * Returns false if out of memory. */
static bool collect_connection(struct ary_bytes head, struct ary_buf *out)
{
	struct ary_bytes value;
	bool fits = true;

	while (fits && head.size > 0)
		if (ary_bytes_are_caseless(take_field(&head, &value), "Connection"))
			fits = ary_buf_append(out, value) && ary_buf_append(out, ary_bytes_of(","));
	return fits;
}

static void add_vary(struct ary_response *response, struct ary_bytes list)
{
	while (list.size > 0 && response->field_count < FIELDS_MAX) {
		struct ary_bytes name = ary_bytes_trim(ary_bytes_cut(list, ',', &list));

		if (name.size > 0 && find(name, own_vary_names) == NULL)
			ary_response_plain(response, "Vary", name);
	}
	response->incomplete = response->incomplete || list.size > 0;
}

/* Adds header NAME to the response. If VALUE is a path, or a Link to one, replaces the other
 * shard's path prefix OWNER_PATH with the client's X-Forwarded-Prefix. */
static void add_path(struct ary_call *call, const char *name, struct ary_bytes value,
		     struct ary_bytes owner_path)
{
	struct ary_response *response = &call->response;
	struct ary_bytes bracket = {value.data, ary_bytes_start_with(value, ary_bytes_of("<"))};
	struct ary_bytes path = ary_bytes_skip(value, bracket.size);

	if (!ary_bytes_start_with(path, ary_bytes_of("/"))) {
		ary_response_plain(response, name, value);
		return;
	}
	if (owner_path.size > 0 && path.size > owner_path.size + 1 &&
	    ary_bytes_start_with(ary_bytes_skip(path, 1), owner_path) &&
	    path.data[owner_path.size + 1] == '/')
		path = ary_bytes_skip(path, owner_path.size + 1);
	ary_response_begin_field(response, name);
	ary_response_end_field(response, ary_buf_append(&response->text, bracket) &&
						 ary_buf_append(&response->text,
								ary_forwarded_prefix(call)) &&
						 ary_buf_append(&response->text, path));
}

bool ary_proxy_headers_copy(struct ary_call *call, const struct ary_upstream_request *outgoing,
			    struct ary_bytes owner_path, uint64_t *length)
{
	struct ary_response *response = &call->response;
	struct ary_bytes head = ary_buf_view(&outgoing->head), value;
	struct ary_buf connection = {0};
	bool fits = collect_connection(head, &connection);

	while (fits && head.size > 0 && response->field_count < FIELDS_MAX) {
		struct ary_bytes name = take_field(&head, &value);
		const char *path_field = find(name, path_fields);

		if (ary_bytes_are_caseless(name, "Content-Length")) {
			if (!ary_parse_u64(value, length))
				*length = ARY_LENGTH_UNKNOWN;
		} else if (find(name, hop_fields) != NULL || find(name, own_reply_fields) != NULL ||
			   has_item(ary_buf_view(&connection), name)) {
			continue;
		} else if (ary_bytes_are_caseless(name, "Vary")) {
			add_vary(response, value);
		} else if (path_field != NULL) {
			add_path(call, path_field, value, owner_path);
		} else {
			ary_response_named(response, "", name, value);
		}
	}
	ary_buf_release(&connection);
	return fits && head.size == 0 && !response->incomplete;
}
