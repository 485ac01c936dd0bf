/* SPDX-License-Identifier: MIT */
#include "env/pages.h"

#include <malloc.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"

/* munmap fails if it must split a mapping, and the process is at its limit of mappings. Then this
 * frees only the memory, and the addresses stay mapped. */
static void unmap(uint8_t *from, size_t bytes)
{
	if (bytes > 0 && munmap(from, bytes) != 0)
		(void)madvise(from, bytes, MADV_DONTNEED);
}

void *ary_pages_try_alloc(size_t bytes)
{
	size_t room = bytes + ARY_PAGES_HUGE_BYTES;

	ARY_CHECK(bytes > 0 && bytes % ARY_PAGES_HUGE_BYTES == 0);
	if (ary_alloc_try_fails())
		return NULL;
	uint8_t *base =
		mmap(NULL, room, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (base == MAP_FAILED)
		return NULL;
	size_t before = (ARY_PAGES_HUGE_BYTES - (uintptr_t)base % ARY_PAGES_HUGE_BYTES) %
			ARY_PAGES_HUGE_BYTES;

	unmap(base, before);
	unmap(base + before + bytes, room - before - bytes);
	return base + before;
}

/* MADV_HUGEPAGE is only a hint, and not every system has it. */
void ary_pages_prefer_huge(void *pages, size_t bytes)
{
#if defined(MADV_HUGEPAGE)
	(void)madvise(pages, bytes, MADV_HUGEPAGE);
#else
	(void)pages;
	(void)bytes;
#endif
}

void ary_pages_forbid_huge(void)
{
	(void)prctl(PR_SET_THP_DISABLE, 1, 0, 0, 0);
}

void ary_pages_discard(void *data, size_t bytes)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	size_t before = (page - (uintptr_t)data % page) % page;

	if (bytes > before)
		(void)madvise((uint8_t *)data + before, (bytes - before) / page * page,
			      MADV_DONTNEED);
}

void ary_pages_free(void *pages, size_t bytes)
{
	unmap(pages, bytes);
}

/* Only glibc has these malloc settings. */
#if defined(M_MMAP_THRESHOLD) && defined(M_TRIM_THRESHOLD) && defined(M_ARENA_MAX)
enum { RETAINED_BYTES_MIN = 128 << 10, RETAINED_BYTES_MAX = 8 << 20 };

static unsigned arenas = 1;

/* NOLINTBEGIN(concurrency-mt-unsafe): each setting is one word, and any of its values is safe */
void ary_pages_set_arenas(unsigned count)
{
	arenas = count;
	(void)mallopt(M_ARENA_MAX, (int)count);
}

void ary_pages_retain_freed(uint64_t bytes_max)
{
	int each = (int)ary_min_u64(ary_max_u64(bytes_max / arenas, RETAINED_BYTES_MIN),
				    RETAINED_BYTES_MAX);

	(void)mallopt(M_MMAP_THRESHOLD, each / 2);
	(void)mallopt(M_TRIM_THRESHOLD, each);
	if (bytes_max < UINT64_MAX)
		ary_pages_trim();
}

void ary_pages_trim(void)
{
	(void)malloc_trim(0);
}
/* NOLINTEND(concurrency-mt-unsafe) */
#else
void ary_pages_set_arenas(unsigned count)
{
	(void)count;
}

void ary_pages_retain_freed(uint64_t bytes_max)
{
	(void)bytes_max;
}

void ary_pages_trim(void)
{
}
#endif
