/* SPDX-License-Identifier: MIT */
/* The contents of the file SNAPSHOT (store/recovery/snapshot.h), in the byte order of the machine:
 *
 * - A head: `aryavarth VERSION snapshot 1`, a newline and zeros, 32 bytes. Then 192 random bytes,
 *   the secret for all hashes in this file (XXH3, 64 bits), the sizes of the other parts, the last
 *   seq, the highest that is forgotten, the store's times, and a hash.
 * - The keys: blocks of about 1 MiB, each with its size and hash. They have the place and the seq
 *   of each value in a listed log, and when it expires.
 * - The facts: for each log its number, its size and a hash of its last 4,096 bytes; for a listed
 *   one also its figures; in a cluster the terms; for each large value where its parts are.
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
	uint64_t keys;	       /* how many there are */
	uint64_t keys_bytes;   /* of their blocks, which follow this head */
	uint64_t footer_bytes; /* after the blocks; the file ends with them */
	uint64_t footer_hash;
	uint64_t segment_count; /* the facts begin with them */
	uint64_t listed_count;	/* the first of them: their keys are in the blocks */
	uint64_t term_count; /* struct ary_term_run; they follow the logs. The uploads are last */
	uint64_t seq;	     /* of the last record when the file was complete */
	uint64_t purged_seq; /* as in ary_store, and so are the others */
	uint64_t last_ms;
	uint64_t latest_ms;
	uint64_t is_sharded;
	uint64_t term_seq;
	uint64_t members_seq;
	struct ary_members members;
	uint64_t hash; /* of the fields above */
};

void ary_snapshot_head_finish(struct ary_snapshot_head *head);

/* Whether this version of the program wrote HEAD, and it is intact. */
bool ary_snapshot_head_is_valid(const struct ary_snapshot_head *head);

/* A log when the file was complete: the fields of ary_segment_entry, and what identifies it. */
struct ary_snapshot_segment {
	uint64_t number;
	uint64_t base;
	uint64_t bytes;
	uint64_t tail_hash; /* of the end of these bytes */
	/* Only of a listed log: */
	uint64_t seq_first;
	uint64_t seq_last; /* no record has a higher one */
	uint64_t lines;
	uint64_t cleaned;
	uint64_t tombstone_bytes;
	uint64_t removed_ms;
	uint64_t mark_bytes;
	uint64_t overhead_bytes;
	uint32_t is_merged;
	uint32_t is_replicated;
};

/* Hashes the end of the first BYTES of SEGMENT. The hash distinguishes this log from others. IO. */
ARY_MUST_CHECK enum ary_status ary_snapshot_tail_hash(struct ary_segment *segment, uint64_t bytes,
						      const struct ary_hash_secret *secret,
						      uint64_t *out, struct ary_error *err);

/* `bytes` of keys follow. */
struct ary_snapshot_block {
	uint64_t bytes;
	uint64_t hash;
};

/* Where the value of a key is. If it expires, the time follows, 8 bytes; then the key. */
struct ary_snapshot_key {
	uint64_t seq_and_flag;	   /* twice the seq, and 1 more if the value expires */
	uint64_t offset_key_bytes; /* the offset times 2^16, and the size of the key */
	uint32_t size;
	uint32_t segment_index; /* its place in the list */
};

/* An upload with parts in listed logs. The parts follow. */
struct ary_snapshot_upload {
	uint64_t upload;  /* the seq of its first part */
	uint64_t set_seq; /* of the Set that names it, and is in a listed log; 0: none */
	struct ary_record_large large; /* as that Set says */
	uint64_t part_count;
};

struct ary_snapshot_part {
	uint64_t number;
	uint64_t offset;
	uint32_t size;
	uint32_t segment_index;
};

#endif
