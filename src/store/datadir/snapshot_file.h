/* SPDX-License-Identifier: MIT */
/* The layout of SNAPSHOT, the hint file (store/recovery/snapshot.h), in the byte order of the host:
 *
 * - The head: `aryavarth VERSION snapshot 1`, a newline and zeros, 32 bytes. Then 192 random bytes,
 *   the secret for all hashes in this file (XXH3, 64 bits). Then the sizes of the other sections,
 *   the last seq, the purged seq, the store's times, and a hash.
 * - The keys: blocks of about 64 KiB, each with its size and hash. They have the location, seq and
 *   expiry time of each value in a listed segment. A segment is "listed" if the file has its keys.
 * - The footer: for each segment its number, its size and a hash of its last 4,096 bytes; for a
 *   listed segment also its statistics; in a cluster the Raft terms; for each large value the
 *   locations of its parts.
 *
 * A file is used only if every byte matches its hash, and the layout is that of this program.
 *
 * Threads: any. */
#ifndef ARY_STORE_DATADIR_SNAPSHOT_FILE_H
#define ARY_STORE_DATADIR_SNAPSHOT_FILE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/status.h"
#include "log/members.h"
#include "log/record.h"
#include "log/segment.h"

enum { ARY_SNAPSHOT_MAGIC_BYTES = 32 };

/* The first bytes of the file. All hashes are made by base/hash.h with `secret`. */
struct ary_snapshot_head {
	char magic[ARY_SNAPSHOT_MAGIC_BYTES];
	struct ary_hash_secret secret;
	uint64_t keys;	       /* number of keys */
	uint64_t keys_bytes;   /* size of the key blocks, which follow this head */
	uint64_t footer_bytes; /* size of the footer, which follows the blocks and ends the file */
	uint64_t footer_hash;
	/* number of struct ary_snapshot_segment entries, with which the footer begins */
	uint64_t segment_count;
	/* This file has the keys of the first `listed_count` segments in the footer. */
	uint64_t listed_count;
	/* number of struct ary_term_run entries. In the footer they follow the segments, and
	 * precede the uploads of large values. */
	uint64_t term_count;
	uint64_t seq;	     /* seq of the last record when the file was completed */
	uint64_t purged_seq; /* from here to `members`: copied from the store's state */
	uint64_t last_ms;
	uint64_t latest_ms;
	uint64_t is_sharded;
	uint64_t term_seq;
	uint64_t members_seq;
	struct ary_members members;
	uint64_t hash; /* hash of the fields above */
};

void ary_snapshot_head_finish(struct ary_snapshot_head *head);

/* Whether HEAD is intact, and was written by this version of the program. */
bool ary_snapshot_head_is_valid(const struct ary_snapshot_head *head);

/* One segment as it was when SNAPSHOT was completed: fields that identify the segment, and a copy
 * of its entry in the segment table. */
struct ary_snapshot_segment {
	uint64_t number;
	uint64_t base;
	uint64_t bytes;
	/* identifies the segment: a hash of its last 4,096 bytes before offset `bytes` */
	uint64_t tail_hash;
	/* Valid only if SNAPSHOT lists the keys of this segment: */
	uint64_t seq_first;
	uint64_t seq_last; /* no record of the segment has a higher seq */
	uint64_t lines;
	uint64_t cleaned;
	uint64_t tombstone_bytes;
	uint64_t removed_ms;
	uint64_t mark_bytes;
	uint64_t overhead_bytes;
	uint32_t is_merged;
	uint32_t is_replicated;
};

/* Hashes the last 4,096 bytes before offset BYTES in SEGMENT. The hash distinguishes this segment
 * from others. Fails with IO. */
ARY_MUST_CHECK enum ary_status ary_snapshot_tail_hash(struct ary_segment *segment, uint64_t bytes,
						      const struct ary_hash_secret *secret,
						      uint64_t *out, struct ary_error *err);

/* The header of a block of keys. The block follows: `bytes` bytes of struct ary_snapshot_key
 * entries, each with its key. */
struct ary_snapshot_block {
	uint64_t bytes;
	uint64_t hash;
};

/* The location of a key's value. An expiry time of 8 bytes follows if the value has a TTL; then the
 * key follows. */
struct ary_snapshot_key {
	uint64_t seq_and_flag; /* seq << 1, plus 1 if the value has a TTL */
	/* the record's offset in its segment << 16, plus the size of the key */
	uint64_t offset_key_bytes;
	uint32_t size;
	/* the record's segment, as an index into the footer's list of segments */
	uint32_t segment_index;
};

/* A large value, or an unfinished upload of one, with parts in the segments that SNAPSHOT lists.
 * `part_count` entries of struct ary_snapshot_part follow. */
struct ary_snapshot_upload {
	uint64_t upload; /* the upload's ID: the seq of its first part */
	/* seq of the Set that refers to the upload; 0 unless SNAPSHOT lists the keys of that Set's
	 * segment */
	uint64_t set_seq;
	struct ary_record_large large; /* the parts' description, from the Set `set_seq` */
	uint64_t part_count;
};

struct ary_snapshot_part {
	uint64_t number;
	uint64_t offset;
	uint32_t size;
	uint32_t segment_index;
};

#endif
