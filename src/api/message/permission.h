/* SPDX-License-Identifier: MIT */
/* The permission that a request needs: a right, and the keys that the right must cover. api/auth
 * decides whether a caller has it. */
#ifndef ARY_API_MESSAGE_PERMISSION_H
#define ARY_API_MESSAGE_PERMISSION_H

/* Each right includes those after it. The strongest comes first, so that whatever names no right
 * needs that one. */
enum ary_right {
	ARY_RIGHT_ADMIN,
	ARY_RIGHT_WRITE,
	ARY_RIGHT_READ,
	ARY_RIGHT_GET, /* of keys whose names the client knows */
	ARY_RIGHT_STATS,
	ARY_RIGHT_COUNT,
	ARY_RIGHT_NONE = ARY_RIGHT_COUNT, /* whoever may reach the server has it */
};

/* The keys for which a request needs its right. The widest comes first, so that a route that says
 * nothing needs the right for all keys. */
enum ary_reach {
	ARY_REACH_ALL,	 /* every key */
	ARY_REACH_KEY,	 /* the key in the path */
	ARY_REACH_BELOW, /* every key below `prefix` */
	ARY_REACH_SHOWN, /* those below `prefix` for which the caller has it; there could be some */
	ARY_REACH_BODY,	 /* those in the body, which the handler checks */
};

#endif
