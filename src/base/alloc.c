/* SPDX-License-Identifier: MIT */
#include "base/alloc.h"

#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/memory/pressure.h"

/* Counts down to the allocation that must fail; 0: none fails. Only tests set it. */
static atomic_ulong fail_countdown;
static atomic_bool fail_forever;
static atomic_bool failed;

static _Thread_local unsigned long long own_count;

unsigned long long ary_alloc_count(void)
{
	return own_count;
}

void ary_alloc_fail_at(unsigned long n, int forever)
{
	if (n > 0)
		atomic_store(&failed, false);
	atomic_store(&fail_forever, forever != 0);
	atomic_store(&fail_countdown, n);
}

bool ary_alloc_failed(void)
{
	return atomic_load(&failed);
}

/* Fault injection: counts one allocation, and returns whether a test wants it to fail. */
static bool must_fail(void)
{
	unsigned long left = atomic_load_explicit(&fail_countdown, memory_order_relaxed);

	while (left != 0) {
		if (left == 1 && atomic_load(&fail_forever))
			return true;
		if (atomic_compare_exchange_weak(&fail_countdown, &left, left - 1))
			return left == 1;
	}
	return false;
}

void *ary_alloc(size_t size)
{
	void *pointer = calloc(1, size > 0 ? size : 1);

	own_count++;
	ARY_CHECK(pointer != NULL);
	return pointer;
}

void *ary_try_alloc(size_t size)
{
	return ary_try_realloc(NULL, size);
}

bool ary_alloc_try_fails(void)
{
	bool fails = must_fail();

	own_count++;
	if (fails)
		atomic_store(&failed, true);
	return fails;
}

void *ary_try_alloc_zeroed(size_t size)
{
	if (ary_alloc_try_fails())
		return NULL;
	if (size > ARY_PRESSURE_BLOCK_BYTES)
		return ary_pressure_calloc(size);
	return calloc(1, size > 0 ? size : 1);
}

void *ary_try_realloc(void *pointer, size_t size)
{
	if (ary_alloc_try_fails())
		return NULL;
	if (size > ARY_PRESSURE_BLOCK_BYTES)
		return ary_pressure_realloc(pointer, size);
	/* On some systems a size of 0 would free POINTER. */
	return realloc(pointer, size > 0 ? size : 1);
}

char *ary_strdup(const char *text)
{
	char *copy = strdup(text);

	own_count++;
	ARY_CHECK(copy != NULL);
	return copy;
}

/* Never inlined or specialised, not even by LTO: with a constant SIZE, gcc would replace the call
 * by a slow x86 string instruction. */
#if __has_attribute(noipa)
#define OPAQUE __attribute__((noipa))
#else
#define OPAQUE
#endif

OPAQUE void ary_block_clear(void *block, size_t size)
{
	memset(block, 0, size);
}

OPAQUE void ary_block_copy(void *to, const void *from, size_t size)
{
	memcpy(to, from, size);
}
