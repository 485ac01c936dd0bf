/* SPDX-License-Identifier: MIT */
/* Asks mincore whether bytes of a file are in the page cache, on file systems without RWF_NOWAIT.
 *
 * mincore needs a memory map. A map for each question would triple the cost of a read, so a file
 * keeps its maps. They are PROT_NONE: they cause no page fault, and hold no memory. */
#include "env/posix_private.h"

#include <pthread.h>
#include <stdlib.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/budget.h"
#include "base/check.h"
#include "base/number.h"

enum { MAP_BYTES_MIN = 1 << 20 };

/* A map of the first `bytes` of a file, which may be shorter. A read beyond the map adds a map of
 * at least twice the size. The shorter one stays, because other threads may still use it. */
struct posix_map {
	uint8_t *base;
	size_t bytes;
	struct posix_map *shorter; /* owned; may be NULL */
};

static pthread_once_t prepare_once = PTHREAD_ONCE_INIT;
static struct ary_budget address_space; /* address space that all maps together may take */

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
	void *base = mmap(NULL, (size_t)bytes, PROT_NONE, MAP_SHARED, fd, 0);

	if (base == MAP_FAILED) {
		ary_budget_give(&address_space, bytes);
		return NULL;
	}
	struct posix_map *map = ARY_NEW(struct posix_map);

	*map = (struct posix_map){.base = base, .bytes = (size_t)bytes};
	return map;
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
static const struct posix_map *map_up_to(struct posix_file *file, uint64_t end)
{
	struct posix_map *longest = atomic_load(&file->map);

	if (longest != NULL && end <= longest->bytes)
		return longest;
	struct posix_map *map = create(file->fd, end);

	if (map == NULL)
		return NULL;
	map->shorter = longest;
	if (atomic_compare_exchange_strong(&file->map, &longest, map))
		return map;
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
