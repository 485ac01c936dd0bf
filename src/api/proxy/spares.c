/* SPDX-License-Identifier: MIT */
#include "api/proxy/spares.h"

#include <stdlib.h>

#include "base/alloc.h"

void ary_spares_init(struct ary_spares *spares, size_t size)
{
	*spares = (struct ary_spares){.size = size};
	ary_mutex_init(&spares->lock);
}

static void free_request(struct ary_upstream_request *request)
{
	ary_upstream_request_release(request);
	free(request);
}

void ary_spares_release(struct ary_spares *spares)
{
	while (spares->count > 0)
		free_request(spares->requests[--spares->count]);
	ary_mutex_release(&spares->lock);
}

struct ary_upstream_request *ary_spares_get(struct ary_spares *spares)
{
	struct ary_upstream_request *request = NULL;

	ary_mutex_lock(&spares->lock);
	if (spares->count > 0)
		request = spares->requests[--spares->count];
	ary_mutex_unlock(&spares->lock);
	return request != NULL ? request : ary_try_alloc_zeroed(spares->size);
}

/* Takes BUF, and returns it empty. A small buffer keeps its memory. */
static struct ary_buf emptied(struct ary_buf buf)
{
	if (buf.capacity > ARY_SPARE_BYTES_MAX)
		ary_buf_release(&buf);
	buf.size = 0;
	return buf;
}

void ary_spares_put(struct ary_spares *spares, struct ary_upstream_request *request)
{
	const struct ary_upstream_request before = *request;

	ary_block_clear(request, spares->size);
	request->route = emptied(before.route);
	request->url = emptied(before.url);
	request->target = emptied(before.target);
	request->fields = emptied(before.fields);
	request->head = emptied(before.head);
	request->body = emptied(before.body);
	ary_mutex_lock(&spares->lock);
	bool has_room = spares->count < ARY_SPARES_MAX;
	if (has_room)
		spares->requests[spares->count++] = request;
	ary_mutex_unlock(&spares->lock);
	if (!has_room)
		free_request(request);
}
