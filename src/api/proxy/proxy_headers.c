/* SPDX-License-Identifier: MIT */
#include "api/proxy/proxy_headers.h"

#include <strings.h>

#include "api/message/host.h"
#include "api/message/response.h"
#include "api/proxy/identity.h"
#include "base/number.h"

/* The most headers copied from a reply. Leaves room for the headers that this server adds. */
enum { FIELDS_MAX = ARY_RESPONSE_FIELDS_MAX + ARY_RESPONSE_MORE_MAX - 12 };

#define NAME(literal) {(const uint8_t *)(literal), sizeof(literal) - 1}

static const struct ary_bytes hop_fields[] = {
	NAME("Connection"),
	NAME("Keep-Alive"),
	NAME("Proxy-Authenticate"),
	NAME("Proxy-Authentication-Info"),
	NAME("Proxy-Authorization"),
	NAME("Proxy-Connection"),
	NAME("TE"),
	NAME("Trailer"),
	NAME("Upgrade"),
	{NULL, 0},
};

/* Reply headers that are not copied: this server sends its own, or they describe the other shard's
 * host. */
static const struct ary_bytes own_reply_fields[] = {
	NAME("Transfer-Encoding"),
	NAME("Date"),
	NAME("X-Request-Id"),
	NAME("Server-Timing"),
	NAME("Timing-Allow-Origin"),
	NAME("Access-Control-Allow-Credentials"),
	NAME("Access-Control-Allow-Origin"),
	NAME("Access-Control-Expose-Headers"),
	NAME("Alt-Svc"),
	NAME("Strict-Transport-Security"),
	NAME(ARY_IDENTITY_MISMATCH),
	{NULL, 0},
};

/* Header names that are dropped from the Vary of a proxied reply, because the other shard does not
 * get the client's values of these headers. This server adds the names to Vary itself if its
 * response depends on them. */
static const struct ary_bytes own_vary_names[] = {
	NAME("Origin"),
	NAME("X-Forwarded-Prefix"),
	{NULL, 0},
};

static const struct ary_bytes path_fields[] = {
	NAME("Location"),
	NAME("Content-Location"),
	NAME("Link"),
	{NULL, 0},
};

static bool is_same(struct ary_bytes a, struct ary_bytes b)
{
	return a.size == b.size &&
	       strncasecmp((const char *)a.data, (const char *)b.data, a.size) == 0;
}

/* The entry of NAMES that equals NAME, or NULL. */
static const char *find(struct ary_bytes name, const struct ary_bytes *names)
{
	while (names->data != NULL && !is_same(name, *names))
		names++;
	return (const char *)names->data;
}

/* Whether LIST, whose items are separated by commas, has NAME. */
static bool has_item(struct ary_bytes list, struct ary_bytes name)
{
	while (list.size > 0) {
		struct ary_bytes item = ary_bytes_trim(ary_bytes_cut(list, ',', &list));

		if (item.size > 0 && is_same(item, name))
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

/* Takes the next header off *HEAD, and returns its name. *VALUE_OUT is not trimmed. */
static struct ary_bytes take_field(struct ary_bytes *head, struct ary_bytes *value_out)
{
	return ary_bytes_cut(ary_bytes_cut(*head, '\0', head), ':', value_out);
}

struct ary_bytes ary_proxy_headers_find(const struct ary_buf *lines, const char *name)
{
	struct ary_bytes head = ary_buf_view(lines), value;

	while (head.size > 0)
		if (ary_bytes_are_caseless(take_field(&head, &value), name))
			return ary_bytes_trim(value);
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
		if (is_same(take_field(&head, &value), ary_bytes_of("Connection")))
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

		value = ary_bytes_trim(value);
		if (is_same(name, ary_bytes_of("Content-Length"))) {
			if (!ary_parse_u64(value, length))
				*length = ARY_LENGTH_UNKNOWN;
		} else if (find(name, hop_fields) != NULL || find(name, own_reply_fields) != NULL ||
			   has_item(ary_buf_view(&connection), name)) {
			continue;
		} else if (is_same(name, ary_bytes_of("Vary"))) {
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
