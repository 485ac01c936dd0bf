/* SPDX-License-Identifier: MIT */
#include "http/reply_cache.h"

#include <stdlib.h>

#include "api/message/date.h"
#include "base/alloc.h"
#include "base/check.h"

/* The memory of a reply apart from its body and its header values: the library's record of the
 * reply, and of each field with its name. */
enum { NOTES_BYTES = 512, FIELD_NOTES_BYTES = 128 };

/* A larger cache would be slower than reading the value again. */
enum { COUNT_MAX = 1 << 20 };

void ary_reply_cache_init(struct ary_reply_cache *replies, uint64_t bytes_max)
{
	uint64_t count_max = bytes_max / ARY_REPLY_CACHE_ANSWER_BYTES_MAX;
	size_t count = 1;

	*replies = (struct ary_reply_cache){0};
	if (count_max == 0)
		return;
	while (count * 2 <= count_max && count < COUNT_MAX)
		count *= 2;
	replies->answers = ary_alloc(count * sizeof(replies->answers[0]));
	replies->count = count;
}

bool ary_reply_cache_fits(const struct ary_reply_cache *replies, uint64_t bytes, size_t field_count)
{
	return replies->count > 0 && bytes <= ARY_REPLY_CACHE_ANSWER_BYTES_MAX &&
	       bytes + NOTES_BYTES + field_count * FIELD_NOTES_BYTES <=
		       ARY_REPLY_CACHE_ANSWER_BYTES_MAX;
}

static struct ary_reply_cache_answer *place_of(const struct ary_reply_cache *replies, uint64_t seq)
{
	return &replies->answers[seq & (replies->count - 1)];
}

struct MHD_Response *ary_reply_cache_find(const struct ary_reply_cache *replies, uint64_t seq,
					  uint64_t now_ms)
{
	const struct ary_reply_cache_answer *answer;

	if (replies->count == 0)
		return NULL;
	answer = place_of(replies, seq);
	if (answer->seq != seq ||
	    answer->may_tell_modified != ary_date_may_tell(answer->modified_ms, now_ms))
		return NULL;
	return answer->made;
}

bool ary_reply_cache_admit(struct ary_reply_cache *replies, uint64_t seq)
{
	struct ary_reply_cache_answer *answer = place_of(replies, seq);
	bool is_repeated = answer->candidate_seq == seq;

	answer->candidate_seq = seq;
	return is_repeated;
}

static void forget(struct ary_reply_cache_answer *answer)
{
	if (answer->made != NULL)
		MHD_destroy_response(answer->made);
	*answer = (struct ary_reply_cache_answer){0};
}

void ary_reply_cache_keep(struct ary_reply_cache *replies,
			  const struct ary_reply_cache_answer *kept)
{
	struct ary_reply_cache_answer *answer;

	ARY_CHECK(replies->count > 0 && kept->seq != 0);
	answer = place_of(replies, kept->seq);
	forget(answer);
	*answer = *kept;
}

uint64_t ary_reply_cache_body_bytes(const struct ary_reply_cache *replies, uint64_t seq)
{
	return place_of(replies, seq)->body_bytes;
}

void ary_reply_cache_release(struct ary_reply_cache *replies)
{
	for (size_t i = 0; i < replies->count; i++)
		forget(&replies->answers[i]);
	free(replies->answers);
	*replies = (struct ary_reply_cache){0};
}
