/* SPDX-License-Identifier: MIT */
/* What released servers say only in the words of a problem's detail. No other file matches English
 * text. A new case gets a problem type or a member instead.
 *
 * Threads: any. */
#ifndef ARY_API_REPLY_RELEASED_H
#define ARY_API_REPLY_RELEASED_H

#include "api/reply/reply.h"

enum ary_released_phrase {
	ARY_RELEASED_STALE_HINT, /* the node could answer a stale read */
	ARY_RELEASED_PUT_HINT,	 /* the value is too large for an update, but not for a PUT */
	ARY_RELEASED_NO_JUMP,	 /* the leader lacks the entry Jump */
	ARY_RELEASED_NO_QUOTAS,	 /* the shard takes a quota for a malformed permission */
	ARY_RELEASED_NO_BYTES,	 /* the shard does not know `include=bytes` */
};

/* What follows the address of a shard that has replied with NO_BYTES. */
#define ARY_RELEASED_NO_BYTES_TEXT "is too old to count bytes; upgrade it"

/* Whether the detail of REPLY has PHRASE. */
bool ary_released_says(const struct ary_reply *reply, enum ary_released_phrase phrase);

/* Cuts the text of ERR off before HINT, which is for HTTP clients. Returns whether it had HINT. */
bool ary_released_cut(struct ary_error *err, enum ary_released_phrase hint);

#endif
