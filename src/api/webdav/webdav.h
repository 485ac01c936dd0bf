/* SPDX-License-Identifier: MIT */
/* As much of WebDAV (RFC 4918) as sccache needs, for a store that is a cache.
 *
 * Before a PUT, sccache asks with PROPFIND whether the folders of the path exist, and creates the
 * missing ones with MKCOL. Keys need no folders. So PROPFIND always gets 404, and MKCOL always gets
 * 201 and stores nothing. This is not a WebDAV server: `Allow` names neither method. */
#ifndef ARY_API_WEBDAV_WEBDAV_H
#define ARY_API_WEBDAV_WEBDAV_H

#include "api/api.h"

static inline bool ary_webdav_is_method(enum ary_method method)
{
	return method == ARY_PROPFIND || method == ARY_MKCOL;
}

/* Refuses CALL, which has a WebDAV method and has been routed, with 501 unless it may be for a
 * cache. Returns GO_ON or RESPOND. */
enum ary_step ary_webdav_check(struct ary_api *api, struct ary_call *call);

/* Returns the action for CALL, which has a WebDAV method. NULL: its path is neither a key nor the
 * collection of keys. */
const struct ary_action *ary_webdav_action(const struct ary_call *call);

#endif
