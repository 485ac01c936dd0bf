/* SPDX-License-Identifier: MIT */
#include "api/auth/proxy_access.h"

#include <inttypes.h>

#include "api/auth/authorize.h"
#include "api/jwt/ranges.h"
#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/message/uri.h"
#include "base/check.h"
#include "base/number.h"

#define HEADER "Aryavarth-Permissions: "
#define RANGES "ranges="

/* The default of --max-header-bytes, less the headers that are added later. A request of this size
 * is sent without ranges, so that an owner of any release understands it. */
enum { PLAIN_HEADERS_BYTES_MAX = 16 * 1024 - 512 };

/* Reads the segments of the token of CALL, as ary_ranges_init does. An owner without a token file
 * has not looked at the token yet. */
static bool read_ranges(const struct ary_call *call, struct ary_ranges *out)
{
	const struct ary_bytes *field = ary_call_field(call, ARY_FIELD_AUTHORIZATION);
	struct ary_bytes token;
	struct ary_buf login = {0};
	bool is_password;
	enum ary_status status =
		field != NULL ? ary_access_read_token(*field, &is_password, &login, &token)
			      : ARY_INVALID;
	bool fits = ary_ranges_init(out, status == ARY_OK ? token : ary_bytes_of("")) &&
		    status != ARY_NO_MEMORY;

	ary_buf_release(&login);
	return fits;
}

/* ---- At the proxying shard ---- */

/* Whether the owning shard may have to filter its reply to CALL by the caller's permissions. */
static bool is_filtered(const struct ary_call *call)
{
	const struct ary_action *action = ary_access_action(call);

	if (action->scope != ARY_SCOPE_FILTERED)
		return false;
	/* A change feed, and a list with `include=by`, show the author of a change only to callers
	 * who may write that key. So they are filtered unless the caller may write all keys. */
	return !ary_access_has_all(call,
				   ary_route_is_changes(call) || ary_query_has(call, "include")
					   ? ARY_PERMISSION_WRITE
					   : action->permission);
}

/* The `prefix` parameter of CALL; may borrow from STORAGE. If decoding fails, returns the empty
 * prefix, which covers all keys. */
static struct ary_bytes prefix_of(const struct ary_call *call, struct ary_buf *storage)
{
	struct ary_bytes text, prefix;

	if (ary_query_find(call->query, ary_bytes_of("prefix"), &text) &&
	    ary_form_decode(text, storage, &prefix) == ARY_OK)
		return prefix;
	return ary_bytes_of("");
}

bool ary_proxy_access_is_limited(const struct ary_call *call)
{
	struct ary_buf storage = {0};
	bool is_limited = is_filtered(call) &&
			  !ary_access_has(call, ary_access_action(call)->permission,
					  prefix_of(call, &storage));

	ary_buf_release(&storage);
	return is_limited;
}

/* Tells another shard what the client of CALL may access. Appends `,permission=prefix` to OUT for
 * each prefix on which the client has PERMISSION, if it overlaps the requested prefix ASKED. */
static bool append_items(const struct ary_call *call, enum ary_permission permission,
			 struct ary_bytes asked, struct ary_buf *out)
{
	const struct ary_prefixes *keys = ary_access_keys(call, permission);
	bool fits = true;

	/* Only a call with a grant is filtered. */
	ARY_CHECK(keys != NULL);
	for (size_t i = 0; fits && i < keys->count; i++) {
		struct ary_bytes own = ary_buf_view(&keys->items[i].text);
		bool is_implied = permission != ARY_PERMISSION_WRITE &&
				  ary_access_has(call, ARY_PERMISSION_WRITE, own);

		/* NOLINTNEXTLINE(readability-suspicious-call-argument): both ways are meant */
		if (!is_implied &&
		    (ary_bytes_start_with(own, asked) || ary_bytes_start_with(asked, own)))
			fits = ary_buf_printf(out, ",%s=", ary_permission_name(permission)) &&
			       ary_percent_encode(own, out);
	}
	return fits;
}

/* Appends the header with PERMISSIONS and LIMITS, which have a comma before each item. */
static bool append_header(const struct ary_call *call, struct ary_bytes permissions,
			  struct ary_bytes limits, struct ary_buf *out)
{
	struct ary_ranges ranges = {.count = 0};
	bool fits = (out->size + permissions.size + limits.size <= PLAIN_HEADERS_BYTES_MAX ||
		     read_ranges(call, &ranges)) &&
		    ary_buf_append(out, ary_bytes_of(HEADER));

	if (ranges.count > 0)
		fits = fits && ary_buf_printf(out, RANGES "%" PRIu32, ranges.checksum) &&
		       ary_ranges_shorten(&ranges, permissions, false, out) &&
		       ary_ranges_shorten(&ranges, limits, true, out);
	else
		fits = fits &&
		       ary_buf_append(out, ary_bytes_skip(permissions, permissions.size > 0)) &&
		       ary_buf_append(out, limits);
	ary_ranges_release(&ranges);
	return fits && ary_buf_append_nul(out);
}

bool ary_proxy_access_append(const struct ary_call *call, struct ary_bytes limits,
			     struct ary_buf *out)
{
	struct ary_buf storage = {0}, items = {0};
	struct ary_bytes prefix;
	bool fits;

	if (!is_filtered(call))
		return limits.size == 0 ||
		       append_header(call, ary_bytes_of(",write="), limits, out);
	prefix = prefix_of(call, &storage);
	/* `items`, the header's list of permissions, cannot end up empty: the caller was authorized
	 * for at least some keys with the prefix. */
	fits = append_items(call, ARY_PERMISSION_WRITE, prefix, &items) &&
	       append_items(call, ARY_PERMISSION_READ, prefix, &items) &&
	       append_header(call, ary_buf_view(&items), limits, out);
	ary_buf_release(&items);
	ary_buf_release(&storage);
	return fits;
}

/* ---- At the owning shard ---- */

/* Expands FIELD, which begins with RANGES, into the empty OUT. Fails as ary_ranges_expand does. */
static enum ary_status expand(const struct ary_call *call, struct ary_bytes field,
			      struct ary_buf *out)
{
	struct ary_bytes rest, first = ary_bytes_cut(field, ',', &rest);
	enum ary_status status = ARY_INVALID;
	struct ary_ranges ranges;
	uint64_t checksum;

	if (!read_ranges(call, &ranges))
		status = ARY_NO_MEMORY;
	else if (ary_parse_u64(ary_bytes_skip(first, sizeof(RANGES) - 1), &checksum) &&
		 checksum == ranges.checksum && rest.size > 0)
		status = ary_ranges_expand(&ranges, ary_bytes_skip(field, first.size), out);
	ary_ranges_release(&ranges);
	return status;
}

/* Sets *OUT to the items of the header, with their ranges expanded. */
static enum ary_step read_items(struct ary_call *call, struct ary_buf *storage,
				struct ary_bytes *out)
{
	enum ary_status status;

	*out = *ary_call_field(call, ARY_FIELD_ARYAVARTH_PERMISSIONS);
	if (!ary_bytes_start_with(*out, ary_bytes_of(RANGES)))
		return ARY_STEP_GO_ON;
	status = expand(call, *out, storage);
	if (status == ARY_INVALID)
		return ary_problem_respond(
			call, ARY_PROBLEM_BAD_REQUEST,
			"the ranges in Aryavarth-Permissions do not fit the token");
	if (status == ARY_TOO_LARGE)
		return ary_problem_respond(
			call, ARY_PROBLEM_HEADERS_TOO_LARGE,
			"Aryavarth-Permissions stands for more than %d prefixes or %d bytes",
			ARY_RANGES_ITEMS_MAX, ARY_RANGES_BYTES_MAX);
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, NULL);
	*out = ary_bytes_skip(ary_buf_view(storage), 1);
	return ARY_STEP_GO_ON;
}

/* Adds the permission FIRST and all weaker ones on PREFIX to GRANT, but only as far as its parent
 * grant has them. False: out of memory. */
static bool add_permission(struct ary_grant *grant, enum ary_permission first,
			   struct ary_bytes prefix)
{
	const struct ary_grant *parent = grant->parent;
	bool fits = true;

	for (unsigned permission = first; fits && permission < ARY_PERMISSION_COUNT; permission++) {
		struct ary_bytes part;
		size_t at = 0;

		if (parent == NULL)
			fits = ary_prefixes_add(&grant->keys[permission], prefix);
		while (parent != NULL && fits &&
		       ary_prefixes_next_below(&parent->keys[permission], prefix, &at, &part))
			fits = ary_prefixes_add(&grant->keys[permission], part);
	}
	return fits;
}

/* Adds the permissions in ITEMS, the value of Aryavarth-Permissions, to GRANT. Fails with INVALID
 * or NO_MEMORY. */
static enum ary_status add_permissions(struct ary_grant *grant, struct ary_bytes items)
{
	struct ary_buf storage = {0};
	enum ary_status status = ARY_OK;

	while (status == ARY_OK && items.size > 0) {
		struct ary_bytes item = ary_bytes_trim(ary_bytes_cut(items, ',', &items)), prefix;
		struct ary_bytes name = ary_bytes_cut(item, '=', &prefix);
		enum ary_permission permission;

		if (ary_bytes_equal(name, ary_bytes_of(ARY_PROXY_LIMIT)))
			continue;
		if (name.size == item.size || !ary_permission_find(name, &permission)) {
			status = ARY_INVALID;
			break;
		}
		status = ary_percent_decode(prefix, &storage, &prefix);
		if (status == ARY_OK && !add_permission(grant, permission, prefix))
			status = ARY_NO_MEMORY;
	}
	ary_buf_release(&storage);
	return status;
}

static enum ary_step narrow(struct ary_call *call, struct ary_bytes items)
{
	const struct ary_bytes limited = ary_bytes_of(ARY_PROXY_LIMITED);
	struct ary_grant *grant = ary_grant_create();
	enum ary_status status = ARY_NO_MEMORY;

	if (grant == NULL)
		return ary_problem_respond_status(call, status, NULL);
	grant->parent = call->grant;
	call->grant = grant;
	if (ary_call_field_count(call, ARY_FIELD_ARYAVARTH_PERMISSIONS) > 1)
		status = ARY_INVALID;
	else if (ary_buf_append(&grant->name, ary_grant_name(grant->parent)))
		status = add_permissions(grant, items);
	if (status == ARY_INVALID)
		return ary_problem_respond(
			call, ARY_PROBLEM_BAD_REQUEST,
			"Aryavarth-Permissions must be one list of PERMISSION=PREFIX");
	if (status != ARY_OK)
		return ary_problem_respond_status(call, status, NULL);
	if (ary_bytes_start_with(call->query, limited))
		call->query = ary_bytes_skip(call->query, limited.size);
	return ARY_STEP_GO_ON;
}

enum ary_step ary_proxy_access_narrow(struct ary_call *call, struct ary_buf *storage,
				      struct ary_bytes *items_out)
{
	enum ary_step step = read_items(call, storage, items_out);

	return step == ARY_STEP_GO_ON ? narrow(call, *items_out) : step;
}
