/* SPDX-License-Identifier: MIT */
/* What a request needs to be authorized: a permission, and a scope of keys that the permission must
 * cover. api/auth checks both against the caller's grant. */
#ifndef ARY_API_MESSAGE_PERMISSION_H
#define ARY_API_MESSAGE_PERMISSION_H

/* Each permission implies those after it. The strongest is 0, so that an action that names no
 * permission needs admin. */
enum ary_permission {
	ARY_PERMISSION_ADMIN,
	ARY_PERMISSION_WRITE,
	ARY_PERMISSION_READ,
	ARY_PERMISSION_GET, /* read a key by name, but not list or watch keys */
	ARY_PERMISSION_STATS,
	ARY_PERMISSION_COUNT,
	ARY_PERMISSION_NONE = ARY_PERMISSION_COUNT, /* for a request that needs no token */
};

/* The keys for which a request needs its permission. The widest scope is 0, so that an action that
 * names no scope needs the permission for all keys. */
enum ary_scope {
	ARY_SCOPE_ALL,	  /* every key */
	ARY_SCOPE_KEY,	  /* the key in the path */
	ARY_SCOPE_NAMED,  /* each key that a multi-get names; see api/message/key_query.h */
	ARY_SCOPE_PREFIX, /* every key that begins with the parameter `prefix` */
	/* some keys under the parameter `prefix`; the handler omits those that the caller lacks the
	 * permission for */
	ARY_SCOPE_FILTERED,
	ARY_SCOPE_BODY, /* the keys in the body, which the handler checks */
};

#endif
