/* SPDX-License-Identifier: MIT */
/* Memory allocation, and fast ways to clear and to copy a struct.
 *
 * There are two kinds of allocators. If the program chooses the size, the allocator aborts when
 * memory runs out. If a client or a file chooses the size (bodies, values, keys, scan buffers), use
 * the ary_try_ functions. These return a failure, which tests can inject. Near the memory limit,
 * they also fail for large blocks (memory/pressure.h). */
#ifndef ARY_BASE_ALLOC_H
#define ARY_BASE_ALLOC_H

#include <stdbool.h>
#include <stddef.h>

#include "base/attr.h"

/* Allocates SIZE zeroed bytes. Returns owned (free with free()). Aborts if memory runs out. */
void *ary_alloc(size_t size);

/* Allocates one zeroed TYPE, as ary_alloc. Returns owned. */
#define ARY_NEW(type) ((type *)ary_alloc(sizeof(type)))

/* Allocates SIZE bytes, not zeroed. Returns owned; NULL: out of memory. SIZE 0 gives a pointer
 * that can be freed. */
ARY_MUST_CHECK void *ary_try_alloc(size_t size);

/* As ary_try_alloc, zeroed. */
ARY_MUST_CHECK void *ary_try_alloc_zeroed(size_t size);

/* Resizes POINTER, or allocates if it is NULL. NULL: out of memory, and POINTER is unchanged. */
ARY_MUST_CHECK void *ary_try_realloc(void *pointer, size_t size);

/* Copies TEXT. Returns owned. Aborts if memory runs out. */
char *ary_strdup(const char *text);

/* memset to zero, and memcpy (FROM and TO must not overlap), for structs of a few hundred bytes.
 * Faster than a struct assignment: gcc compiles that to an x86 string instruction (`rep`), whose
 * startup costs as much as a cache miss. Threads: any. */
void ary_block_clear(void *block, size_t size);
void ary_block_copy(void *to, const void *from, size_t size);

/* Fault injection: counts one allocation, and returns whether a test wants it to fail. For code
 * that gets memory without the ary_try_ functions. */
bool ary_alloc_try_fails(void);

/* Fault injection, for tests: makes the N-th ary_try_ allocation from now fail (1 is the next), and
 * all later ones too if FOREVER. An N of 0 turns injection off. Counts the allocations of all
 * threads. */
void ary_alloc_fail_at(unsigned long n, int forever);

/* For tests: how often the calling thread has called an allocator of this file. */
unsigned long long ary_alloc_count(void);

/* For tests: whether an allocation was made to fail since ary_alloc_fail_at turned injection on. */
bool ary_alloc_failed(void);

#endif
