/* SPDX-License-Identifier: MIT */
/* Decides what a caller may do, if the server has a file of tokens (api/auth/tokens.h).
 *
 * A request is decided by its head: who sends it, the right that its route needs, and the key or
 * the prefix that it names. A handler that works on several keys touches only those that
 * ary_access_keys returns. Refusals say nothing about keys that exist. */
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
	ARY_ACCESS_OUT_OF_SCOPE, /* the caller has the right, but for other keys */
	ARY_ACCESS_NO_PERMISSION,
};

/* Whether GRANT is enough for NEED. */
enum ary_access ary_access_decide(const struct ary_grant *grant, const struct ary_need *need);

/* Finds out who sends CALL. RESPOND: the token is unknown (401). */
enum ary_step ary_access_authenticate(struct ary_api *api, struct ary_call *call);

/* The WWW-Authenticate of a 401 to CALL. It asks for a password only if a person has typed the
 * address, or if the client is a program. The browser would open its box over a page. */
const char *ary_access_challenge(const struct ary_call *call);

/* The action whose permission CALL needs, also if CALL is proxied. */
static inline const struct ary_action *ary_access_action(const struct ary_call *call)
{
	return call->proxied_action != NULL ? call->proxied_action : call->action;
}

/* Decides CALL, whose action is known. RESPOND: it is refused (401, 403). */
enum ary_step ary_access_check(struct ary_call *call);

/* Decides CALL once more if the file of tokens has changed for its caller since. The head of the
 * request must still be there. RESPOND: as for the functions above. */
enum ary_step ary_access_recheck(struct ary_api *api, struct ary_call *call);

/* The problem of a caller who has no right to a key in the body of CALL. */
enum ary_problem_kind ary_access_problem(const struct ary_call *call);

/* The keys for which the caller has PERMISSION. NULL: all of them, because there are no tokens.
 * Returns borrowed until the call ends or is renewed. */
static inline const struct ary_prefixes *ary_access_keys(const struct ary_call *call,
							 enum ary_permission permission)
{
	return call->grant != NULL ? &call->grant->keys[permission] : NULL;
}

/* Proposes WRITE, and all of its batch, as ary_replica_propose does. Their records get the name of
 * the caller's token, which is borrowed until the write is done. */
void ary_access_propose(struct ary_api *api, const struct ary_call *call, struct ary_write *write);

/* Whether the caller has PERMISSION for KEY, and so also for all keys that begin with KEY. A
 * request for a prefix for which this is false may leave out keys. */
bool ary_access_has(const struct ary_call *call, enum ary_permission permission,
		    struct ary_bytes key);

/* Whether the caller has PERMISSION without a prefix. */
static inline bool ary_access_has_all(const struct ary_call *call, enum ary_permission permission)
{
	return ary_access_has(call, permission, (struct ary_bytes){NULL, 0});
}

#endif
