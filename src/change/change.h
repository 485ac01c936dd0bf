/* SPDX-License-Identifier: MIT */
/* A change as programs and people write it: a line of JSON, or an element of an array
 * (array.h). Pure functions.
 *
 * A line has one of these forms:
 * - `{"cmd":"Set","key":"k","value":"v"}`, with the fields in any order. Set, Rm and Get may be in
 *   lower case, too.
 * - `{"Set":{"key":"k","value":"v"}}`.
 * - Lines of our own log. Their checksum must be right. An Expire removes its key. Control lines
 *   change nothing, except a Mark (below).
 * - `{"seq":0,"time":T,"cmd":"Reset","prefix":"P","crc":"..."}`, which is in no log: a feed begins
 *   with it if it has the whole content below a prefix. After it, the next Mark says that the
 *   content is complete.
 *
 * The encoder writes the first form. A value may be in Part lines, as in our own log
 * (docs/FORMAT.md, "Large values"). Their `upload` is any number that tells apart values whose
 * lines are mixed. Parts that no Set names change nothing.
 *
 * Threads: any. Limits: a line may be as long as memory allows; the caller sets the limit. */
#ifndef ARY_CHANGE_CHANGE_H
#define ARY_CHANGE_CHANGE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "log/record.h"

enum ary_change_op {
	ARY_CHANGE_SET,
	ARY_CHANGE_RM,
	ARY_CHANGE_CHECK, /* in an array only: changes nothing, but its condition must hold */
	ARY_CHANGE_PART,  /* a piece of a value; a later Set names it */
	ARY_CHANGE_RESET, /* the whole content below a prefix follows, up to the next Mark */
	ARY_CHANGE_MARK,  /* a feed was up to date here; logs have Marks as well */
	ARY_CHANGE_NONE,  /* changes nothing: a Get, another control line, a blank line */
};

struct ary_change {
	enum ary_change_op op;
	uint64_t seq;	      /* of a line of our own log; otherwise 0 */
	uint64_t time_ms;     /* the same */
	struct ary_bytes key; /* Set, Rm, Check: at least 1 byte, any bytes. Reset: the prefix,
				 * which may be empty */
	/* Conditions, and what the store makes of them: */
	bool has_if_seq;
	uint64_t if_seq; /* the seq that the key must have; 0: it must not exist */
	uint64_t ttl_s;	 /* Set: the value expires so many seconds after the commit; or 0 */
	/* Set, Part: */
	struct ary_bytes value; /* any bytes */
	struct ary_attributes attributes;
	struct ary_record_large large; /* where the value is, if it is in Part lines */
	uint64_t upload;	       /* Part: the upload that it belongs to */
	uint64_t part;		       /* Part: its number in the upload, from 0 on */
	bool expired;		       /* Rm: the value had expired; only known of our own log */
	uint64_t store;		       /* Mark: identifies the store of the feed; 0: not stated */
	bool partial;		       /* Mark: the feed lacks keys that its reader may not read */
	bool elsewhere;		       /* Mark: the feed lacks keys that other shards own */
};

/* A line with the largest key and value that any store accepts is not longer than this. */
enum { ARY_CHANGE_LINE_BYTES_MAX = 32 * 1024 * 1024 };

/* Reads LINE, newline included. Views in OUT borrow from LINE or from SCRATCH. SCRATCH is emptied
 * first and must outlive these views; the next line may use it again.
 * CORRUPT: the line has none of these forms, or its checksum is wrong; the text says how.
 * UNSUPPORTED: a later version of this program wrote it. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_change_decode(struct ary_bytes line, struct ary_buf *scratch,
						 struct ary_change *out, struct ary_error *err);

/* Appends the line of a Set, Rm or Part to OUT, newline included. Bytes are written as text if they
 * are UTF-8 without U+0000, otherwise in base64. False: out of memory, and OUT is unchanged. */
ARY_MUST_CHECK bool ary_change_encode(const struct ary_change *change, struct ary_buf *out);

#endif
