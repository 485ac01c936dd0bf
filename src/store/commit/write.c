/* SPDX-License-Identifier: MIT */
/* Builds a struct ary_write. */
#include "store/store.h"

#include "change/change.h"

void ary_write_pin(struct ary_write *write, const uint64_t *seq)
{
	write->if_match = write->if_none_match = (struct ary_match_set){.kind = ARY_MATCH_NONE};
	if (*seq == 0)
		write->if_none_match.kind = ARY_MATCH_ANY;
	else
		write->if_match = (struct ary_match_set){ARY_MATCH_LIST, seq, 1};
}

struct ary_write ary_write_of(const struct ary_change *change)
{
	static const enum ary_write_op ops[] = {
		[ARY_CHANGE_SET] = ARY_WRITE_SET,
		[ARY_CHANGE_RM] = ARY_WRITE_REMOVE,
		[ARY_CHANGE_CHECK] = ARY_WRITE_CHECK,
	};
	struct ary_write write = {
		.op = ops[change->op],
		.key = change->key,
		.value = change->value,
		.attributes = change->attributes,
		.ttl_ms = change->ttl_s * 1000,
		.source_seq = change->seq,
	};
	write.attributes.type = ary_bytes_trim(write.attributes.type);
	if (change->has_if_seq)
		ary_write_pin(&write, &change->if_seq);
	return write;
}
