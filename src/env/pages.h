/* SPDX-License-Identifier: MIT */
/* Memory in whole pages, for large and long-lived data that is read at scattered places.
 *
 * Threads: any. */
#ifndef ARY_ENV_PAGES_H
#define ARY_ENV_PAGES_H

#include <stddef.h>

#include "base/attr.h"

/* The size of a large page on common processors. Memory taken here begins at a multiple of it. */
enum { ARY_PAGES_HUGE_BYTES = 2 * 1024 * 1024 };

/* BYTES zeroed bytes; returns owned (ary_pages_free), or NULL. BYTES is a multiple of
 * ARY_PAGES_HUGE_BYTES. A page takes no memory before it is touched. Tests can make this fail,
 * like the tries of base/alloc.h. */
ARY_MUST_CHECK void *ary_pages_try_alloc(size_t bytes);

/* Asks the system to use large pages for the BYTES at PAGES, which nobody has touched yet. A
 * processor remembers where a few thousand pages are. For any other page it must first look that up
 * in memory. */
void ary_pages_prefer_huge(void *pages, size_t bytes);

/* Takes the BYTES at PAGES, and gives their memory back to the system. */
void ary_pages_free(void *pages, size_t bytes);

/* Tells malloc to keep a few MiB of freed memory for reuse. By default it returns the buffers of a
 * large value to the system, and the next request pays a page fault for every 4 KiB. Call it before
 * threads start. */
void ary_pages_retain_freed(void);

#endif
