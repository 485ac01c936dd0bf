/* SPDX-License-Identifier: MIT */
#include "log/json_guard.h"

#include <jansson.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/memory/memory.h"

static _Thread_local bool has_failed;
static _Thread_local bool is_guarded;
static _Thread_local uint64_t allocations_left;

static void *alloc_for_json(size_t size)
{
	void *pointer = is_guarded && (has_failed || allocations_left-- == 0) ? NULL
									      : ary_try_alloc(size);

	has_failed = has_failed || pointer == NULL;
	return pointer;
}

/* Runs before main, because jansson's allocator must be set before any thread uses it. */
__attribute__((constructor)) static void set_allocator(void)
{
	json_set_alloc_funcs(alloc_for_json, free);
}

void ary_json_guard_begin(void)
{
	has_failed = false;
	is_guarded = true;
	allocations_left = UINT64_MAX;
}

/* An allocation has about 100 bytes, and the tree gets at most 100 MiB. */
void ary_json_guard_limit_change(void)
{
	allocations_left = ary_memory_fit(ARY_MEMORY_JSON_TREE, UINT64_C(100) << 20) / 100;
}

void ary_json_guard_end(void)
{
	is_guarded = false;
}

bool ary_json_guard_has_failed(void)
{
	return has_failed;
}
