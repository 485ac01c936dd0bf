/* SPDX-License-Identifier: MIT */
#include "api/webdav/webdav.h"

#include "api/message/problem.h"
#include "api/message/route.h"
#include "api/proxy/placement.h"

/* The size limit of the XML that lists the wanted properties. The body is not parsed. */
enum { PROPFIND_BYTES_MAX = 64 * 1024 };

enum ary_step ary_webdav_check(struct ary_api *api, struct ary_call *call)
{
	if (ary_placement_may_be_cache(api, call))
		return ARY_STEP_GO_ON;
	return ary_problem_respond(call, ARY_PROBLEM_UNKNOWN_METHOD,
				   "only a cache answers %s; for sccache, start a server with "
				   "--cache-bytes",
				   ary_method_name(call->method));
}

static enum ary_step find_properties(struct ary_api *api, struct ary_call *call)
{
	(void)api;
	return ary_problem_respond(call, ARY_PROBLEM_NO_SUCH_RESOURCE,
				   "there are no WebDAV properties; GET or HEAD finds a key");
}

static enum ary_step make_collection(struct ary_api *api, struct ary_call *call)
{
	(void)api;
	call->response.status = 201;
	return ARY_STEP_RESPOND;
}

/* Both actions touch no key. So the permission may be for any prefix: the client of a token for
 * `a/b/` also asks for the folder `a/`. */
static const struct ary_action propfind = {
	.permission = ARY_PERMISSION_GET,
	.scope = ARY_SCOPE_BODY,
	.takes_body = true,
	.body_bytes_max = PROPFIND_BYTES_MAX,
	.ignores_query = true,
	.begin = find_properties,
};

static const struct ary_action mkcol = {
	.permission = ARY_PERMISSION_WRITE,
	.scope = ARY_SCOPE_BODY,
	.ignores_query = true,
	.begin = make_collection,
};

const struct ary_action *ary_webdav_action(const struct ary_call *call)
{
	if (!ary_bytes_start_with(ary_bytes_of(call->route->path), ary_bytes_of("/keys")))
		return NULL;
	return call->method == ARY_PROPFIND ? &propfind : &mkcol;
}
