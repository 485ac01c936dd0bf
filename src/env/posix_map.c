/* SPDX-License-Identifier: MIT */
/* The memory maps of a file. mincore needs one to tell which pages are in the page cache. A map for
 * each question would triple the cost of a read, so a file keeps its maps. They have two uses:
 * - On file systems without RWF_NOWAIT, a cached read asks mincore first. That touches no page, and
 *   so holds no memory.
 * - ary_file_find_mapped hands out the pages of hot chunks. It asks mincore once a second for each
 *   chunk that is in use, and maps the cached pages at once. So only a shortage of memory can evict
 *   a page between that check and a copy. */
#include "env/posix_private.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/budget.h"
#include "base/check.h"
#include "base/number.h"
#include "env/mapped_copy.h"

enum {
	MAP_BYTES_MIN = 1 << 20,
	CHUNK_PAGES = 64,
	/* A chunk is hot after so many reads. Mapping it costs about as much as they did. */
	HOT_READS = 16,
};

/* CHUNK_PAGES pages of a map. A race between threads costs another check. */
struct chunk {
	_Atomic uint64_t mapped;    /* a bit for each page that the last check has found */
	_Atomic uint32_t checked_s; /* the second of that check, plus 1; 0: none */
	_Atomic uint32_t reads;	    /* up to HOT_READS */
};

/* A map of the first `bytes` of a file, which may be shorter. A read beyond the map adds a map of
 * at least twice the size. The shorter one stays, because other threads may still use it. */
struct posix_map {
	uint8_t *base;
	size_t bytes;
	struct posix_map *shorter; /* owned; may be NULL */
	struct chunk chunks[];
};

static pthread_once_t prepare_once = PTHREAD_ONCE_INIT;
static struct ary_budget address_space; /* address space that all maps together may take */
static unsigned page_shift;		/* the page size is 2 to this power */

/* Returns half the size of the process's address space. Memory maps may use that much, and the
 * other half is left for allocations. Maps need a limit because some kernels give a process only
 * 256 GiB.
 *
 * The size is derived from an address on the main stack (AT_RANDOM), which lies at the top of the
 * address space. */
static uint64_t address_space_bytes(void)
{
	uint64_t last = getauxval(AT_RANDOM);

	return last == 0 ? 0 : UINT64_C(1) << 63 >> __builtin_clzll(last);
}

/* Whether the address space is 64-bit and unlimited, so that maps cannot starve allocations. */
static bool has_address_space(void)
{
	struct rlimit limit;

	return SIZE_MAX > UINT32_MAX && getrlimit(RLIMIT_AS, &limit) == 0 &&
	       limit.rlim_cur == RLIM_INFINITY;
}

static void prepare(void)
{
	ary_budget_init(&address_space, has_address_space() ? address_space_bytes() : 0);
	page_shift = (unsigned)__builtin_ctzl((unsigned long)sysconf(_SC_PAGESIZE));
}

static size_t chunk_count(uint64_t map_bytes)
{
	return (size_t)(((map_bytes >> page_shift) + CHUNK_PAGES - 1) / CHUNK_PAGES);
}

/* Maps at least the first END bytes of FD. Returns owned; NULL: the system refuses, or the maps
 * would take too many addresses. */
static struct posix_map *create(int fd, uint64_t end)
{
	uint64_t bytes = MAP_BYTES_MIN;

	ARY_CHECK(pthread_once(&prepare_once, prepare) == 0);
	while (bytes < end && bytes <= address_space.max)
		bytes *= 2;
	if (!ary_budget_take(&address_space, bytes))
		return NULL;
	struct posix_map *map =
		ary_try_alloc_zeroed(sizeof(*map) + chunk_count(bytes) * sizeof(struct chunk));
	void *base = map != NULL ? mmap(NULL, (size_t)bytes, PROT_READ, MAP_SHARED, fd, 0)
				 : MAP_FAILED;

	if (base == MAP_FAILED) {
		ary_budget_give(&address_space, bytes);
		free(map);
		return NULL;
	}
	/* No page fault may start a readahead. */
	(void)madvise(base, (size_t)bytes, MADV_RANDOM);
	map->base = base;
	map->bytes = (size_t)bytes;
	return map;
}

void ary_posix_map_drop_pages(struct posix_map *map)
{
	if (map == NULL)
		return;
	for (size_t i = 0; i < chunk_count(map->bytes); i++) {
		atomic_store(&map->chunks[i].reads, 0);
		atomic_store(&map->chunks[i].checked_s, 0);
		atomic_store(&map->chunks[i].mapped, 0);
	}
	(void)madvise(map->base, map->bytes, MADV_DONTNEED);
}

void ary_posix_map_release(struct posix_map *map)
{
	while (map != NULL) {
		struct posix_map *shorter = map->shorter;

		ARY_CHECK(munmap(map->base, map->bytes) == 0);
		ary_budget_give(&address_space, map->bytes);
		free(map);
		map = shorter;
	}
}

/* Returns a map of at least the first END bytes of FILE, borrowed until FILE is closed. NULL: there
 * is none for now. */
static struct posix_map *map_up_to(struct posix_file *file, uint64_t end)
{
	struct posix_map *longest = atomic_load(&file->map);

	if (longest != NULL && end <= longest->bytes)
		return longest;
	struct posix_map *map = create(file->fd, end);

	atomic_store(&file->lacks_map, map == NULL);
	if (map == NULL)
		return NULL;
	map->shorter = longest;
	if (atomic_compare_exchange_strong(&file->map, &longest, map)) {
		ary_posix_map_drop_pages(longest);
		return map;
	}
	/* Another thread was faster. */
	map->shorter = NULL;
	ary_posix_map_release(map);
	return NULL;
}

/* Whether the BYTES bytes at START are all in the page cache. START is page-aligned, and PAGE is
 * the page size. */
static bool are_resident(uint8_t *start, size_t bytes, size_t page)
{
	unsigned char states[256];

	for (size_t done = 0; done < bytes; done += sizeof(states) * page) {
		size_t size = (size_t)ary_min_u64(bytes - done, sizeof(states) * page);

		if (mincore(start + done, size, states) != 0)
			return false;
		for (size_t i = 0; i * page < size; i++)
			if ((states[i] & 1) == 0)
				return false;
	}
	return true;
}

bool ary_posix_map_is_resident(struct posix_file *file, uint64_t offset, size_t size)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	uint64_t first = offset - offset % page;
	size_t bytes = (size_t)(offset - first) + size;
	const struct posix_map *map = map_up_to(file, offset + size);

	if (map != NULL)
		return are_resident(map->base + first, bytes, page);
	void *start = mmap(NULL, bytes, PROT_NONE, MAP_SHARED, file->fd, (off_t)first);

	if (start == MAP_FAILED)
		return false;
	bool is_resident = are_resident(start, bytes, page);

	ARY_CHECK(munmap(start, bytes) == 0);
	return is_resident;
}

/* ---- Hot chunks ---- */

/* Maps the cached pages of the chunk NUMBER, and returns their bits. The pages in KNOWN are mapped
 * already. */
static uint64_t map_cached_pages(const struct posix_map *map, size_t number, uint64_t known)
{
	size_t first = number * CHUNK_PAGES;
	size_t pages = (size_t)ary_min_u64((map->bytes >> page_shift) - first, CHUNK_PAGES);
	uint8_t *start = map->base + (first << page_shift);
	unsigned char states[CHUNK_PAGES];
	uint64_t mapped = 0;

	if (mincore(start, pages << page_shift, states) != 0)
		return 0;
	for (size_t i = 0; i < pages; i++) {
		uint8_t byte;

		if ((states[i] & 1) == 0)
			continue;
		if ((known >> i & 1) == 0 && !ary_mapped_copy(&byte, start + (i << page_shift), 1))
			break;
		mapped |= UINT64_C(1) << i;
	}
	return mapped;
}

/* Counts a read of the chunk NUMBER, and returns the bits of its pages that may be read now. */
static uint64_t mapped_pages(struct posix_map *map, size_t number, uint32_t now_s)
{
	struct chunk *chunk = &map->chunks[number];

	if (atomic_load(&chunk->checked_s) == now_s)
		return atomic_load(&chunk->mapped);
	if (atomic_load(&chunk->reads) < HOT_READS) {
		atomic_fetch_add(&chunk->reads, 1);
		return 0;
	}
	uint64_t mapped = map_cached_pages(map, number, atomic_load(&chunk->mapped));

	atomic_store(&chunk->mapped, mapped);
	atomic_store(&chunk->checked_s, now_s);
	return mapped;
}

const uint8_t *ary_posix_map_find(struct posix_file *file, uint64_t offset, size_t size)
{
	struct posix_map *map = atomic_load(&file->lacks_map) ? NULL
							      : map_up_to(file, offset + size);
	struct timespec now;

	if (map == NULL || clock_gettime(CLOCK_MONOTONIC_COARSE, &now) != 0)
		return NULL;
	size_t last = (size_t)((offset + size - 1) >> page_shift);

	for (size_t page = (size_t)(offset >> page_shift); page <= last; page++) {
		uint64_t mapped = mapped_pages(map, page / CHUNK_PAGES, (uint32_t)now.tv_sec + 1);

		if ((mapped >> page % CHUNK_PAGES & 1) == 0)
			return NULL;
	}
	return map->base + offset;
}
