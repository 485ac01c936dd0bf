/* SPDX-License-Identifier: MIT */
#include "cluster/raft/raft_memory.h"

#ifdef ARY_HAS_CLUSTER

#include <raft.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"

char ary_raft_batch;

static void *heap_malloc(void *data, size_t size)
{
	(void)data;
	return ary_alloc(size);
}

static void *heap_calloc(void *data, size_t count, size_t size)
{
	(void)data;
	ARY_CHECK(size == 0 || count <= SIZE_MAX / size);
	return ary_alloc(count * size);
}

static void *heap_realloc(void *data, void *block, size_t size)
{
	void *resized = ary_try_realloc(block, size);

	(void)data;
	ARY_CHECK(resized != NULL);
	return resized;
}

static void heap_free(void *data, void *block)
{
	(void)data;
	if (block != &ary_raft_batch)
		free(block);
}

void ary_raft_memory_init(void)
{
	/* The core of libraft makes no aligned allocations, so those functions stay NULL. */
	static struct raft_heap heap = {.malloc = heap_malloc,
					.calloc = heap_calloc,
					.realloc = heap_realloc,
					.free = heap_free};

	raft_heap_set(&heap);
}

#endif
