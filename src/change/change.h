/* SPDX-License-Identifier: MIT */
/* src/change is the interchange format of imports, restores, batches and change feeds: JSON Lines
 * with one change in each line, or a JSON array of changes (array.h). Pure functions. Unlike the
 * records of src/log, this input comes from programs and people, so the parser accepts several
 * forms. It refuses fields that would be misunderstood, and lines whose checksum is wrong.
 *
 * A line has one of these forms:
 * - `{"cmd":"Set","key":"k","value":"v"}`, with the fields in any order. Set, Rm and Get may be in
 *   lower case, too.
 * - `{"Set":{"key":"k","value":"v"}}`.
 * - A record of our own log. Its checksum must be right. An Expire removes its key. Control records
 *   change nothing, except a Mark (below).
 * - `{"seq":0,"time":T,"cmd":"Reset","prefix":"P","crc":"..."}`, which is never in the log. A feed
 *   begins with it if it sends a full snapshot of the keys with a prefix. The next Mark ends that
 *   snapshot.
 *
 * The encoder writes the first form. A value may be split into Part lines, as in our own log
 * (FORMAT.md, "Large values"). Their `upload` is any number that tells interleaved values
 * apart. Parts that no Set refers to change nothing.
 *
 * Threads: any. Limits: a line may be as long as memory allows; the caller sets the limit. */
#ifndef ARY_CHANGE_CHANGE_H
#define ARY_CHANGE_CHANGE_H

#include <stdint.h>

#include "base/bytes.h"
#include "base/status.h"
#include "change/feed_line.h"
#include "log/record.h"

enum ary_change_op {
	ARY_CHANGE_SET,
	ARY_CHANGE_RM,
	ARY_CHANGE_CHECK, /* only in a batch: changes nothing, but its precondition must hold */
	ARY_CHANGE_PART,  /* a chunk of a large value; a later Set refers to it */
	ARY_CHANGE_RESET, /* a snapshot of all keys with a prefix follows, up to the next Mark */
	/* in a change feed: all changes up to this seq were sent. Also a Mark record of the log */
	ARY_CHANGE_MARK,
	ARY_CHANGE_NONE, /* changes nothing: a Get, another control line, a blank line */
};

struct ary_change {
	enum ary_change_op op;
	uint64_t seq;	      /* the line's seq, if it is a log record or a Mark; otherwise 0 */
	uint64_t time_ms;     /* if the line is a log record or a Mark; otherwise 0 */
	struct ary_bytes key; /* Set, Rm, Check: at least 1 byte, any bytes. Reset: the prefix,
				 * which may be empty */
	/* The precondition (compare-and-swap) and the TTL, which the store evaluates: */
	bool has_if_seq;
	uint64_t if_seq; /* the seq that the key must have; 0: it must not exist */
	uint64_t ttl_s;	 /* Set: the value expires this many seconds after the commit; 0: no TTL */
	struct ary_bytes ignored; /* Set, Rm: the names of unknown fields, each followed by a NUL */
	/* For a Set or a Part: */
	struct ary_bytes value; /* any bytes */
	struct ary_attributes attributes;
	struct ary_record_large large; /* replaces `value` if the value is in Part lines */
	uint64_t upload;	       /* Part: the upload that it belongs to */
	uint64_t part;	/* in a Part line: the part's number within its large value, from 0 */
	bool expired;	/* Rm: the line was an Expire record of our own log */
	uint64_t store; /* Mark: identifies the store of the feed; 0: not stated */
	struct ary_feed_position position; /* Mark: where it stands in a backup folder */
	uint64_t timeline;		   /* Mark: the timeline that has `seq`; 0: not stated */
	bool partial;	/* Mark: the feed omits keys, for lack of permission or of history */
	bool elsewhere; /* Mark: the feed lacks keys that other shards own */
};

/* The maximum line length. It fits the largest key and value that any store accepts. */
enum { ARY_CHANGE_LINE_BYTES_MAX = 32 * 1024 * 1024 };

/* Parses LINE, newline included. Views in OUT borrow from LINE or from SCRATCH. SCRATCH is emptied
 * first and must outlive these views; the next line may use it again.
 * CORRUPT if LINE has none of the forms at the top of this file, or a wrong checksum; ERR says
 * which. UNSUPPORTED if a later version of this program wrote it. NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_change_decode(struct ary_bytes line, struct ary_buf *scratch,
						 struct ary_change *out, struct ary_error *err);

/* Whether LINE, of a feed, is an intact Mark. If so, decodes it to OUT. Cheap for other lines. */
bool ary_change_read_mark(struct ary_bytes line, struct ary_change *out);

/* Appends the line of a Set, Rm or Part to OUT, newline included. Bytes are written as text if they
 * are UTF-8 without U+0000, otherwise in base64. False: out of memory, and OUT is unchanged. */
ARY_MUST_CHECK bool ary_change_encode(const struct ary_change *change, struct ary_buf *out);

#endif
