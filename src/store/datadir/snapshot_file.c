/* SPDX-License-Identifier: MIT */
#include "store/datadir/snapshot_file.h"

#include <stddef.h>
#include <string.h>

/* The magic includes the version of the program, because another version may use another layout.
 * Its last number keeps a program that does not know the Jump record from skipping segments that
 * have one. */
static const char magic[ARY_SNAPSHOT_MAGIC_BYTES] = "aryavarth " PACKAGE_VERSION " snapshot 2\n";

/* SNAPSHOT recognizes a segment by a hash of this many bytes at the segment's end. */
enum { TAIL_BYTES = 4096 };

static uint64_t head_hash(const struct ary_snapshot_head *head)
{
	const struct ary_bytes bytes = {(const uint8_t *)head,
					offsetof(struct ary_snapshot_head, hash)};
	return ary_hash(&head->secret, bytes);
}

void ary_snapshot_head_finish(struct ary_snapshot_head *head)
{
	memcpy(head->magic, magic, sizeof(magic));
	head->hash = head_hash(head);
}

bool ary_snapshot_head_is_valid(const struct ary_snapshot_head *head)
{
	return memcmp(head->magic, magic, sizeof(magic)) == 0 && head->hash == head_hash(head);
}

enum ary_status ary_snapshot_tail_hash(struct ary_segment *segment, uint64_t bytes,
				       const struct ary_hash_secret *secret, uint64_t *out,
				       struct ary_error *err)
{
	uint8_t tail[TAIL_BYTES];
	size_t wanted = bytes < sizeof(tail) ? (size_t)bytes : sizeof(tail);
	size_t size = 0;
	enum ary_status status = ary_file_read_at(ary_segment_file(segment), bytes - wanted, tail,
						  wanted, &size, err);
	if (status == ARY_OK)
		*out = ary_hash(secret, (struct ary_bytes){tail, size});
	return status;
}
