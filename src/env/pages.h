/* SPDX-License-Identifier: MIT */
/* Page-level allocation with mmap, for large and long-lived data with random access.
 *
 * Threads: any. */
#ifndef ARY_ENV_PAGES_H
#define ARY_ENV_PAGES_H

#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"

/* The size of a huge page on common processors. Allocations here are aligned to it. */
enum { ARY_PAGES_HUGE_BYTES = 2 * 1024 * 1024 };

/* Allocates BYTES zeroed bytes. Returns owned (ary_pages_free), or NULL. BYTES is a multiple of
 * ARY_PAGES_HUGE_BYTES. A page takes no memory before it is touched. Tests can make this fail, like
 * the ary_try_* functions of base/alloc.h. */
ARY_MUST_CHECK void *ary_pages_try_alloc(size_t bytes);

/* Asks the kernel to use transparent huge pages for the BYTES at PAGES, which must be untouched.
 * This saves TLB misses: the TLB covers only a few thousand pages. */
void ary_pages_prefer_huge(void *pages, size_t bytes);

/* Turns transparent huge pages off for this process. With them, a thread's stack or a chunk that is
 * just begun may take 2 MiB. */
void ary_pages_forbid_huge(void);

/* Gives the whole pages within the BYTES at DATA back to the system. They stay usable, but lose
 * their contents. */
void ary_pages_discard(void *data, size_t bytes);

/* Takes the BYTES at PAGES, and gives their memory back to the system. */
void ary_pages_free(void *pages, size_t bytes);

/* Limits the number of malloc's arenas to COUNT. Call it before threads start. */
void ary_pages_set_arenas(unsigned count);

/* Tells malloc to keep a few MiB of freed memory for reuse, but about BYTES_MAX at most. By default
 * it returns the buffers of a large value to the system, and the next request pays a page fault for
 * every 4 KiB. With a BYTES_MAX below UINT64_MAX, also returns the memory that is free now. */
void ary_pages_retain_freed(uint64_t bytes_max);

/* Gives the memory that is free in malloc back to the system. */
void ary_pages_trim(void);

#endif
