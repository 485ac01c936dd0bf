/* SPDX-License-Identifier: MIT */
/* Promise: a reused upstream request has nothing of its earlier use, and the memory that spare
 * requests keep is bounded. */
/* Tier: asan */
#include "api/proxy/spares.h"

#include "lib/test.h"

struct embedding {
	struct ary_upstream_request request;
	int own;
};

static void fill(struct ary_buf *buf, size_t size)
{
	assert_true(ary_buf_reserve(buf, size));
	memset(buf->data, 'x', size);
	buf->size = size;
}

TEST(pooled_request_is_cleared_and_keeps_only_its_small_buffers)
{
	struct ary_spares spares;

	ary_spares_init(&spares, sizeof(struct embedding));
	for (size_t size = ARY_SPARE_BYTES_MAX; size <= ARY_SPARE_BYTES_MAX + 1; size++) {
		struct ary_upstream_request *request = ary_spares_get(&spares);
		struct ary_buf *bufs[] = {&request->route,  &request->url,  &request->target,
					  &request->fields, &request->head, &request->body};

		for (size_t i = 0; i < sizeof(bufs) / sizeof(bufs[0]); i++)
			fill(bufs[i], size);
		request->status = 200;
		((struct embedding *)request)->own = 1;
		ary_spares_put(&spares, request);
		assert_ptr_equal(ary_spares_get(&spares), request);
		for (size_t i = 0; i < sizeof(bufs) / sizeof(bufs[0]); i++) {
			assert_int_equal(bufs[i]->size, 0);
			assert_int_equal(bufs[i]->capacity, size > ARY_SPARE_BYTES_MAX ? 0 : size);
		}
		assert_int_equal(request->status, 0);
		assert_int_equal(((struct embedding *)request)->own, 0);
		ary_spares_put(&spares, request);
	}
	ary_spares_release(&spares);
}

TEST(request_pool_keeps_no_more_than_its_limit)
{
	struct ary_upstream_request *requests[ARY_SPARES_MAX + 1];
	struct ary_spares spares;

	ary_spares_init(&spares, sizeof(struct embedding));
	for (size_t i = 0; i <= ARY_SPARES_MAX; i++)
		requests[i] = ary_spares_get(&spares);
	for (size_t i = 0; i <= ARY_SPARES_MAX; i++)
		ary_spares_put(&spares, requests[i]);
	assert_int_equal(spares.count, ARY_SPARES_MAX);
	ary_spares_release(&spares);
}
