/* SPDX-License-Identifier: MIT */
#include "cluster/raft/raft_memory.h"

#ifdef ARY_HAS_CLUSTER

#include <raft.h>
#include <stdint.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/check.h"

char ary_raft_batch;

static void *get(void *data, size_t size)
{
	(void)data;
	return ary_alloc(size);
}

static void *get_many(void *data, size_t count, size_t size)
{
	(void)data;
	ARY_CHECK(size == 0 || count <= SIZE_MAX / size);
	return ary_alloc(count * size);
}

static void *resize(void *data, void *block, size_t size)
{
	void *resized = ary_try_realloc(block, size);

	(void)data;
	ARY_CHECK(resized != NULL);
	return resized;
}

static void give_back(void *data, void *block)
{
	(void)data;
	if (block != &ary_raft_batch)
		free(block);
}

void ary_raft_prepare_memory(void)
{
	/* The core of libraft aligns nothing. */
	static struct raft_heap heap = {.malloc = get,
					.calloc = get_many,
					.realloc = resize,
					.free = give_back};

	raft_heap_set(&heap);
}

#endif
