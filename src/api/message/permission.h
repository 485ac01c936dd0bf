/* SPDX-License-Identifier: MIT */
/* The permission that a request needs: a right, and the keys that the right must cover. api/auth
 * decides whether a caller has it. */
#ifndef ARY_API_MESSAGE_PERMISSION_H
#define ARY_API_MESSAGE_PERMISSION_H

/* Each right includes those after it. The strongest comes first, so that whatever names no right
 * needs that one. */
enum ary_permission {
	ARY_PERMISSION_ADMIN,
	ARY_PERMISSION_WRITE,
	ARY_PERMISSION_READ,
	ARY_PERMISSION_GET, /* of keys whose names the client knows */
	ARY_PERMISSION_STATS,
	ARY_PERMISSION_COUNT,
	ARY_PERMISSION_NONE = ARY_PERMISSION_COUNT, /* whoever may reach the server has it */
};

/* The keys for which a request needs its right. The widest comes first, so that a route that says
 * nothing needs the right for all keys. */
enum ary_scope {
	ARY_SCOPE_ALL,	  /* every key */
	ARY_SCOPE_KEY,	  /* the key in the path */
	ARY_SCOPE_PREFIX, /* every key below `prefix` */
	/* those below `prefix` for which the caller has it; there could be some */
	ARY_SCOPE_FILTERED,
	ARY_SCOPE_BODY, /* those in the body, which the handler checks */
};

#endif
