/* SPDX-License-Identifier: MIT */
/* Authentication by bearer token, and authorization by key prefix. Both are off unless the server
 * has a token file (api/auth/tokens.h). This folder also has CORS.
 *
 * A *grant* holds the permissions of one caller. A request is authorized before its body is read:
 * the grant must have the permission that the route needs, for the key or prefix that the request
 * names.
 *
 * Invariants: a handler that works on several keys touches only the keys that ary_access_keys
 * returns. A refusal never reveals whether a key exists. */
#ifndef ARY_API_AUTH_AUTHORIZE_H
#define ARY_API_AUTH_AUTHORIZE_H

#include "api/api.h"
#include "api/auth/tokens.h"
#include "api/message/permission.h"
#include "api/message/problem.h"

struct ary_need {
	enum ary_permission permission;
	enum ary_scope scope;
	struct ary_bytes name; /* the key or the prefix */
};

enum ary_access {
	ARY_ACCESS_GRANTED,
	ARY_ACCESS_OUT_OF_SCOPE, /* the caller has the permission only for other keys */
	ARY_ACCESS_NO_PERMISSION,
};

/* Decides whether GRANT satisfies NEED. */
enum ary_access ary_access_decide(const struct ary_grant *grant, const struct ary_need *need);

/* Finds the token in FIELD, the value of an Authorization header. The token is a Bearer token, or a
 * Basic password, which sets *IS_PASSWORD. The Basic user name is ignored. *OUT borrows from FIELD
 * or STORAGE. Fails with INVALID if there is no token, or with NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_access_read_token(struct ary_bytes field, bool *is_password,
						     struct ary_buf *storage,
						     struct ary_bytes *out);

/* Authenticates the caller, and sets call->grant. Returns RESPOND if the token is refused (401), or
 * cannot be checked (503). Returns PARK if a JWT must wait for call->awaited_keys. After that wait,
 * drop the reference, and call this again. The grant is not yet narrowed (proxy_access.h).
 * A server without tokens admits everybody, and warns of the first request through a proxy. */
enum ary_step ary_access_authenticate(struct ary_api *api, struct ary_call *call);

/* Returns the WWW-Authenticate value for a 401 to CALL. The challenge is Basic only for a browser
 * navigation, a sign-in, or a client that is not a browser. For a page's own fetch, Basic would
 * open a password dialog over the page. */
const char *ary_access_challenge(const struct ary_call *call);

/* Returns the action that says which permission CALL needs. For a proxied call, this is the
 * original action, not the proxy action. */
static inline const struct ary_action *ary_access_action(const struct ary_call *call)
{
	return call->proxied_action != NULL ? call->proxied_action : call->action;
}

/* Authorizes CALL, whose action is already known. Returns RESPOND if CALL is refused (401, 403). */
enum ary_step ary_access_check(struct ary_call *call);

/* Authenticates and authorizes CALL again if its grant has been revoked or has expired. The
 * head of the request must still be readable. Returns RESPOND if CALL is now refused. */
enum ary_step ary_access_recheck(struct ary_api *api, struct ary_call *call);

/* The problem to report if the caller lacks the permission for a key in the body of CALL: 401
 * without a token, otherwise 403. */
enum ary_problem_kind ary_access_problem(const struct ary_call *call);

/* Returns the key prefixes for which the caller has PERMISSION, or NULL (all keys) if the server
 * has no tokens. The result is borrowed until the call ends or ary_access_recheck runs. */
static inline const struct ary_prefixes *ary_access_keys(const struct ary_call *call,
							 enum ary_permission permission)
{
	return call->grant != NULL ? &call->grant->keys[permission] : NULL;
}

/* Proposes WRITE and the rest of its batch with ary_replica_propose. The records get the name of
 * the caller's token as their author. The name is borrowed until the write is done. */
void ary_access_propose(struct ary_api *api, const struct ary_call *call, struct ary_write *write);

/* Whether the caller has PERMISSION for KEY. Permissions are by prefix, so KEY may also be a
 * prefix: true then means that the caller has PERMISSION for all keys that begin with it. */
bool ary_access_has(const struct ary_call *call, enum ary_permission permission,
		    struct ary_bytes key);

/* Whether the caller has PERMISSION for all keys. */
static inline bool ary_access_has_all(const struct ary_call *call, enum ary_permission permission)
{
	return ary_access_has(call, permission, (struct ary_bytes){NULL, 0});
}

#endif
