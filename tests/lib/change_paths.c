/* SPDX-License-Identifier: MIT */
#include "lib/change_paths.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "change/plain_line.h"

static bool are_same(struct ary_change *a, struct ary_change *b)
{
	struct ary_bytes *texts_a[ARY_ATTRIBUTE_TEXTS], *texts_b[ARY_ATTRIBUTE_TEXTS];

	ary_attributes_texts(&a->attributes, texts_a);
	ary_attributes_texts(&b->attributes, texts_b);
	for (size_t i = 0; i < ARY_ATTRIBUTE_TEXTS; i++)
		if (!ary_bytes_equal(*texts_a[i], *texts_b[i]))
			return false;
	return a->op == b->op && a->seq == b->seq && a->time_ms == b->time_ms &&
	       ary_bytes_equal(a->key, b->key) && ary_bytes_equal(a->value, b->value) &&
	       a->has_if_seq == b->has_if_seq && a->if_seq == b->if_seq && a->ttl_s == b->ttl_s &&
	       a->attributes.expires_ms == b->attributes.expires_ms &&
	       a->large.count == b->large.count && a->expired == b->expired;
}

static void disagree(struct ary_bytes text)
{
	fprintf(stderr, "the paths disagree: %.*s\n", (int)text.size, (const char *)text.data);
	abort();
}

bool change_paths_check(struct ary_bytes line)
{
	struct ary_buf fast_scratch = {0}, slow_scratch = {0};
	struct ary_change fast, slow;

	ARY_CHECK(ary_buf_reserve(&fast_scratch, line.size) &&
		  ary_buf_reserve(&slow_scratch, line.size));
	const size_t capacity = fast_scratch.capacity;
	bool is_fast = ary_plain_line_decode(line, &fast_scratch, &fast);

	ARY_CHECK(fast_scratch.capacity == capacity);
	if (is_fast && (ary_plain_line_decode_json(line, &slow_scratch, &slow, NULL) != ARY_OK ||
			!are_same(&fast, &slow)))
		disagree(line);
	ary_buf_release(&fast_scratch);
	ary_buf_release(&slow_scratch);
	return is_fast;
}

/* Returns a buffer that earlier elements have used, with exactly ROOM bytes left. */
static struct ary_buf used_scratch(size_t room)
{
	enum { USED_BYTES = 3 };

	return (struct ary_buf){.data = ary_alloc(USED_BYTES + room),
				.size = USED_BYTES,
				.capacity = USED_BYTES + room};
}

bool change_paths_check_element(struct ary_bytes text)
{
	struct ary_buf fast_scratch = used_scratch(text.size);
	struct ary_buf slow_scratch = used_scratch(text.size);
	uint8_t *body = memcpy(ary_alloc(text.size), text.data, text.size);
	struct ary_bytes fast_rest = {body, text.size}, slow_rest = text;
	struct ary_change fast, slow;
	bool is_fast = ary_plain_line_take(&fast_rest, &fast_scratch, &fast);

	/* A server frees the body before the commit. */
	memset(body, 0, text.size);
	free(body);
	if (is_fast &&
	    (ary_plain_line_take_json(&slow_rest, &slow_scratch, &slow, NULL) != ARY_OK ||
	     !are_same(&fast, &slow)))
		disagree(text);
	if (fast_rest.size != slow_rest.size || fast_scratch.size != slow_scratch.size ||
	    fast_scratch.capacity != slow_scratch.capacity)
		disagree(text);
	ary_buf_release(&fast_scratch);
	ary_buf_release(&slow_scratch);
	return is_fast;
}
