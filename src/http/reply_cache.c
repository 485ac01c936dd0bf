/* SPDX-License-Identifier: MIT */
#include "http/reply_cache.h"

#include <stdlib.h>

#include "api/message/date.h"
#include "base/alloc.h"
#include "base/check.h"

/* The memory of a reply apart from its body and its header values: libmicrohttpd's struct for the
 * reply, and its struct and name for each header. */
enum { OVERHEAD_BYTES = 512, FIELD_OVERHEAD_BYTES = 128 };

/* The most entries of the cache. A look-up in a larger cache would be slower than reading the value
 * again. */
enum { COUNT_MAX = 1 << 20 };

void ary_reply_cache_resize(struct ary_reply_cache *replies, uint64_t bytes_max)
{
	size_t count = COUNT_MAX;

	while (count > bytes_max / ARY_REPLY_CACHE_ENTRY_BYTES_MAX)
		count /= 2;
	if (count == replies->count)
		return;
	ary_reply_cache_release(replies);
	if (count > 0)
		replies->entries = ary_try_alloc_zeroed(count * sizeof(replies->entries[0]));
	replies->count = replies->entries != NULL ? count : 0;
}

bool ary_reply_cache_fits(const struct ary_reply_cache *replies, uint64_t bytes, size_t field_count)
{
	return replies->count > 0 && bytes <= ARY_REPLY_CACHE_ENTRY_BYTES_MAX &&
	       bytes + OVERHEAD_BYTES + field_count * FIELD_OVERHEAD_BYTES <=
		       ARY_REPLY_CACHE_ENTRY_BYTES_MAX;
}

static struct ary_reply_cache_entry *slot_of(const struct ary_reply_cache *replies, uint64_t seq)
{
	return &replies->entries[seq & (replies->count - 1)];
}

struct MHD_Response *ary_reply_cache_find(const struct ary_reply_cache *replies, uint64_t seq,
					  uint64_t now_ms)
{
	const struct ary_reply_cache_entry *entry;

	if (replies->count == 0)
		return NULL;
	entry = slot_of(replies, seq);
	if (entry->seq != seq ||
	    entry->has_last_modified != ary_date_may_send(entry->modified_ms, now_ms))
		return NULL;
	return entry->made;
}

bool ary_reply_cache_admit(struct ary_reply_cache *replies, uint64_t seq)
{
	struct ary_reply_cache_entry *entry = slot_of(replies, seq);
	bool is_repeated = entry->candidate_seq == seq;

	entry->candidate_seq = seq;
	return is_repeated;
}

static void evict(struct ary_reply_cache_entry *entry)
{
	if (entry->made != NULL)
		MHD_destroy_response(entry->made);
	*entry = (struct ary_reply_cache_entry){0};
}

void ary_reply_cache_put(struct ary_reply_cache *replies,
			 const struct ary_reply_cache_entry *cached)
{
	struct ary_reply_cache_entry *entry;

	ARY_CHECK(replies->count > 0 && cached->seq != 0);
	entry = slot_of(replies, cached->seq);
	evict(entry);
	*entry = *cached;
}

uint64_t ary_reply_cache_body_bytes(const struct ary_reply_cache *replies, uint64_t seq)
{
	return slot_of(replies, seq)->body_bytes;
}

void ary_reply_cache_release(struct ary_reply_cache *replies)
{
	for (size_t i = 0; i < replies->count; i++)
		evict(&replies->entries[i]);
	free(replies->entries);
	*replies = (struct ary_reply_cache){0};
}
