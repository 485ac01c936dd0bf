/* SPDX-License-Identifier: MIT */
#include "api/quota/proxy_limits.h"

#include <inttypes.h>

#include "api/auth/proxy_access.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "base/number.h"

#define USER "jwt"

bool ary_proxy_limits_cover(const struct ary_grant *grant, struct ary_bytes name)
{
	if (grant == NULL || !grant->has_limits)
		return false;
	for (size_t i = 0; i < grant->quota_count; i++) {
		const struct ary_quota *line = &grant->quotas[i];

		if (line->limits.keys_max == ARY_UNLIMITED &&
		    line->limits.value_bytes_max == ARY_UNLIMITED &&
		    ary_bytes_start_with(name, ary_buf_view(&line->prefix)))
			return false;
	}
	return true;
}

bool ary_proxy_limits_are_of_user(const struct ary_call *call)
{
	for (size_t i = 0; i <= call->proxy_grant_count; i++) {
		const struct ary_grant *grant = ary_proxy_limits_source(call, i);

		if (grant != NULL && grant->is_user)
			return true;
	}
	return false;
}

/* ---- At the proxying shard ---- */

/* The key that CALL writes, or the prefix of the key that the owner generates. Empty if the keys
 * are in the body. */
static struct ary_bytes name_of(const struct ary_call *call)
{
	struct ary_bytes name = call->key;

	if (!call->route->has_key && name.size > 0)
		name.size -= ARY_GENERATED_KEY_BYTES;
	return name;
}

/* Whether the owner must know the limits of GRANT for CALL. */
static bool must_send(const struct ary_call *call, const struct ary_grant *grant)
{
	if (grant == NULL || call->is_read_post ||
	    (call->method != ARY_PUT && call->method != ARY_POST && call->method != ARY_PATCH))
		return false;
	return ary_proxy_limits_cover(grant, name_of(call)) ||
	       (grant->is_user && ary_route_is_changes(call));
}

bool ary_proxy_limits_exist(const struct ary_call *call)
{
	for (size_t i = 0; i <= call->proxy_grant_count; i++) {
		if (must_send(call, ary_proxy_limits_source(call, i)))
			return true;
	}
	return false;
}

static bool append_number(uint64_t number, struct ary_buf *out)
{
	return number == ARY_UNLIMITED ? ary_buf_append(out, ary_bytes_of(":"))
				       : ary_buf_printf(out, "%" PRIu64 ":", number);
}

/* Appends the lines of GRANT that overlap NAME, as number SOURCE. */
static bool append_source(const struct ary_grant *grant, size_t source, struct ary_bytes name,
			  struct ary_buf *out)
{
	const struct ary_limits *last = NULL;
	bool fits = !grant->is_user ||
		    ary_buf_printf(out, "," ARY_PROXY_LIMIT "=%zu:" USER, source);

	for (size_t i = 0; fits && i < grant->quota_count; i++) {
		const struct ary_quota *line = &grant->quotas[i];
		struct ary_bytes prefix = ary_buf_view(&line->prefix);

		/* NOLINTNEXTLINE(readability-suspicious-call-argument): both ways are meant */
		if (!ary_bytes_start_with(name, prefix) && !ary_bytes_start_with(prefix, name))
			continue;
		if (last != NULL && prefix.size > 0 && last->keys_max == line->limits.keys_max &&
		    last->value_bytes_max == line->limits.value_bytes_max)
			fits = ary_buf_append(out, ary_bytes_of(" "));
		else
			fits = ary_buf_printf(out, "," ARY_PROXY_LIMIT "=%zu:", source) &&
			       append_number(line->limits.keys_max, out) &&
			       append_number(line->limits.value_bytes_max, out);
		fits = fits && ary_percent_encode(prefix, out);
		last = &line->limits;
	}
	/* Limits without a line for NAME allow nothing. The owner must learn that too. */
	if (last == NULL && ary_proxy_limits_cover(grant, name))
		return fits && ary_buf_printf(out, "," ARY_PROXY_LIMIT "=%zu:0:0:", source) &&
		       ary_percent_encode(name, out);
	return fits;
}

bool ary_proxy_limits_append(const struct ary_call *call, struct ary_buf *out)
{
	size_t source = 0;
	bool fits = true;

	for (size_t i = 0; fits && i <= call->proxy_grant_count; i++) {
		const struct ary_grant *grant = ary_proxy_limits_source(call, i);

		if (must_send(call, grant))
			fits = append_source(grant, source++, name_of(call), out);
	}
	return fits;
}

/* ---- At the owning shard ---- */

/* Takes a number and its colon off *TEXT. */
static bool take_number(struct ary_bytes *text, uint64_t *out)
{
	size_t size = text->size;
	struct ary_bytes digits = ary_bytes_cut(*text, ':', text);

	*out = ARY_UNLIMITED;
	return digits.size < size && (digits.size == 0 || ary_parse_u64(digits, out));
}

/* Adds a line to GRANT for each part of PREFIX that the caller may write. With a line for all of
 * PREFIX, a client could find out how many keys other clients have. False: out of memory. */
static bool add_lines(const struct ary_call *call, struct ary_grant *grant, struct ary_bytes prefix,
		      struct ary_limits limits)
{
	const struct ary_grant *own = ary_grant_root(call->grant);
	struct ary_bytes part;
	size_t at = 0;
	bool fits = own != NULL || ary_grant_add(grant, ARY_PERMISSION_WRITE, prefix, limits);

	while (own != NULL && fits &&
	       ary_prefixes_next_below(&own->keys[ARY_PERMISSION_WRITE], prefix, &at, &part))
		fits = ary_grant_add(grant, ARY_PERMISSION_WRITE, part, limits);
	/* Even without a line, so that the source allows nothing. */
	grant->has_limits = true;
	return fits;
}

static size_t count_lines(const struct ary_call *call)
{
	size_t count = 0;

	for (size_t i = 0; i < call->proxy_grant_count; i++)
		count += call->proxy_grants[i]->quota_count;
	return count;
}

/* Reads TEXT, the value of one item. INVALID, NO_MEMORY. */
static enum ary_status read_item(struct ary_call *call, struct ary_bytes text)
{
	struct ary_buf storage = {0};
	struct ary_limits limits;
	enum ary_status status;
	uint64_t source;

	if (!take_number(&text, &source) || source > call->proxy_grant_count ||
	    source >= ARY_CALL_PROXY_GRANTS_MAX)
		return ARY_INVALID;
	if (source == call->proxy_grant_count) {
		call->proxy_grants[source] = ary_grant_create();
		if (call->proxy_grants[source] == NULL)
			return ARY_NO_MEMORY;
		call->proxy_grant_count++;
	}
	if (ary_bytes_equal(text, ary_bytes_of(USER))) {
		call->proxy_grants[source]->is_user = true;
		return ARY_OK;
	}
	if (!take_number(&text, &limits.keys_max) || !take_number(&text, &limits.value_bytes_max))
		return ARY_INVALID;
	do {
		struct ary_bytes prefix = ary_bytes_cut(text, ' ', &text);

		status = ary_percent_decode(prefix, &storage, &prefix);
		if (status == ARY_OK &&
		    !add_lines(call, call->proxy_grants[source], prefix, limits))
			status = ARY_NO_MEMORY;
	} while (status == ARY_OK && text.size > 0 &&
		 count_lines(call) <= ARY_PROXY_LIMITS_LINES_MAX);
	ary_buf_release(&storage);
	return status;
}

enum ary_step ary_proxy_limits_read(struct ary_call *call, struct ary_bytes items)
{
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && items.size > 0) {
		struct ary_bytes item = ary_bytes_trim(ary_bytes_cut(items, ',', &items)), text;

		if (ary_bytes_equal(ary_bytes_cut(item, '=', &text), ary_bytes_of(ARY_PROXY_LIMIT)))
			status = read_item(call, text);
		if (count_lines(call) > ARY_PROXY_LIMITS_LINES_MAX)
			return ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST,
						   "Aryavarth-Permissions has more than %d limits",
						   ARY_PROXY_LIMITS_LINES_MAX);
	}
	if (status == ARY_INVALID)
		return ary_problem_respond(call, ARY_PROBLEM_BAD_REQUEST,
					   "a limit in Aryavarth-Permissions must be "
					   "SOURCE:KEYS:BYTES:PREFIX");
	return status == ARY_OK ? ARY_STEP_GO_ON : ary_problem_respond_status(call, status, NULL);
}
