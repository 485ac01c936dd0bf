/* SPDX-License-Identifier: MIT */
/* Promise: a cached response is found only by its own seq, until another one takes its slot. The
 * cache stays within its size, and leaks no response. */
/* Tier: asan */
#include "http/reply_cache.h"
#include "lib/test.h"

enum { SLOTS = 8, MODIFIED_MS = 1000, NOW_MS = 2000 };

static char body[] = "x";
static unsigned freed;

static void count_freed(void *context)
{
	(void)context;
	freed++;
}

static struct MHD_Response *make(void)
{
	struct MHD_Response *made =
		MHD_create_response_from_buffer_with_free_callback_cls(1, body, count_freed, NULL);

	assert_non_null(made);
	return made;
}

static void keep(struct ary_reply_cache *replies, uint64_t seq, struct MHD_Response *made)
{
	const struct ary_reply_cache_entry cached = {.seq = seq,
						     .modified_ms = MODIFIED_MS,
						     .has_last_modified = true,
						     .made = made};

	ary_reply_cache_put(replies, &cached);
}

TEST(cached_response_is_looked_up_by_the_revision_of_its_value)
{
	struct MHD_Response *first = make();
	struct MHD_Response *second = make();
	struct ary_reply_cache replies = {0};

	freed = 0;
	ary_reply_cache_resize(&replies, SLOTS * ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	assert_null(ary_reply_cache_find(&replies, 0, NOW_MS));
	assert_null(ary_reply_cache_find(&replies, 3, NOW_MS));
	keep(&replies, 3, first);
	keep(&replies, 4, second);
	assert_ptr_equal(ary_reply_cache_find(&replies, 3, NOW_MS), first);
	assert_ptr_equal(ary_reply_cache_find(&replies, 4, NOW_MS), second);
	assert_null(ary_reply_cache_find(&replies, 3 + SLOTS, NOW_MS));
	ary_reply_cache_release(&replies);
	assert_int_equal(freed, 2);
	assert_null(ary_reply_cache_find(&replies, 3, NOW_MS));
}

TEST(colliding_response_evicts_the_earlier_one)
{
	struct MHD_Response *later = make();
	struct ary_reply_cache replies = {0};

	freed = 0;
	ary_reply_cache_resize(&replies, SLOTS * ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	keep(&replies, 5, make());
	keep(&replies, 5 + SLOTS, later);
	assert_int_equal(freed, 1);
	assert_null(ary_reply_cache_find(&replies, 5, NOW_MS));
	assert_ptr_equal(ary_reply_cache_find(&replies, 5 + SLOTS, NOW_MS), later);
	ary_reply_cache_release(&replies);
}

TEST(response_is_cached_only_on_the_second_read_so_scans_evict_nothing)
{
	struct MHD_Response *hot = make();
	struct ary_reply_cache replies = {0};

	ary_reply_cache_resize(&replies, SLOTS * ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	assert_false(ary_reply_cache_admit(&replies, 5));
	assert_false(ary_reply_cache_admit(&replies, 6));
	assert_true(ary_reply_cache_admit(&replies, 5));
	keep(&replies, 5, hot);
	/* A scan does not evict it. */
	for (uint64_t seq = 7; seq < 100; seq++)
		assert_false(ary_reply_cache_admit(&replies, seq));
	assert_ptr_equal(ary_reply_cache_find(&replies, 5, NOW_MS), hot);
	ary_reply_cache_release(&replies);
}

/* Whatever is put in, no more than this many stay. */
static unsigned answers_cached(uint64_t bytes_max)
{
	struct ary_reply_cache replies = {0};
	unsigned cached;

	freed = 0;
	ary_reply_cache_resize(&replies, bytes_max);
	for (uint64_t seq = 1; seq <= 100 && ary_reply_cache_fits(&replies, 1, 7); seq++)
		keep(&replies, seq, make());
	cached = ary_reply_cache_fits(&replies, 1, 7) ? 100 - freed : 0;
	ary_reply_cache_release(&replies);
	assert_int_equal(freed, cached > 0 ? 100 : 0);
	return cached;
}

TEST(entry_count_is_bounded_by_the_cache_size)
{
	assert_int_equal(answers_cached(0), 0);
	assert_int_equal(answers_cached(ARY_REPLY_CACHE_ENTRY_BYTES_MAX - 1), 0);
	assert_int_equal(answers_cached(ARY_REPLY_CACHE_ENTRY_BYTES_MAX), 1);
	assert_int_equal(answers_cached(8 * ARY_REPLY_CACHE_ENTRY_BYTES_MAX - 1), 4);
	assert_int_equal(answers_cached(8 * ARY_REPLY_CACHE_ENTRY_BYTES_MAX), 8);
}

/* One without a Last-Modified is of no more use when the value has one, and the other way round
 * when the clock is set back. */
TEST(entry_misses_when_its_last_modified_header_is_outdated)
{
	struct ary_reply_cache_entry cached = {.seq = 1, .modified_ms = MODIFIED_MS};
	struct ary_reply_cache replies = {0};

	ary_reply_cache_resize(&replies, ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	keep(&replies, 1, make());
	assert_null(ary_reply_cache_find(&replies, 1, MODIFIED_MS - 1));
	assert_non_null(ary_reply_cache_find(&replies, 1, NOW_MS));
	cached.made = make();
	ary_reply_cache_put(&replies, &cached);
	assert_non_null(ary_reply_cache_find(&replies, 1, MODIFIED_MS - 1));
	assert_null(ary_reply_cache_find(&replies, 1, NOW_MS));
	ary_reply_cache_release(&replies);
}

TEST(large_responses_are_not_cached)
{
	struct ary_reply_cache replies = {0};

	ary_reply_cache_resize(&replies, ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	assert_true(ary_reply_cache_fits(&replies, 1024, 7));
	assert_false(ary_reply_cache_fits(&replies, ARY_REPLY_CACHE_ENTRY_BYTES_MAX, 7));
	assert_false(ary_reply_cache_fits(&replies, UINT64_MAX, 7));
	/* Each field costs, however short it is. */
	assert_false(ary_reply_cache_fits(&replies, 1024, 40));
	ary_reply_cache_release(&replies);
}

TEST(resize_frees_entries_only_if_the_slot_count_changes)
{
	struct ary_reply_cache replies = {0};

	freed = 0;
	ary_reply_cache_resize(&replies, 2 * ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	keep(&replies, 3, make());
	ary_reply_cache_resize(&replies, 3 * ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	assert_int_equal(freed, 0);
	ary_reply_cache_resize(&replies, ARY_REPLY_CACHE_ENTRY_BYTES_MAX);
	assert_int_equal(freed, 1);
	assert_null(ary_reply_cache_find(&replies, 3, NOW_MS));
	ary_reply_cache_release(&replies);
}
