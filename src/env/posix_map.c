/* SPDX-License-Identifier: MIT */
/* Read-only memory maps that survive I/O errors. If the kernel cannot read a mapped page, it sends
 * SIGBUS, which would end the program. The handler here replaces the page by a zero page and marks
 * the map as broken. A reader checks `is_broken` after it has copied, and then falls back to a
 * system call, which reports the error. */
#include "env/posix_private.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/budget.h"
#include "base/check.h"
#include "base/number.h"

/* An item of the list `maps`. The SIGBUS handler may walk the list at any time, so no item is ever
 * freed. An unused item has a `base` of NULL, and is reused for the next map. */
struct posix_map {
	uint8_t *_Atomic base;
	_Atomic size_t bytes;
	atomic_bool is_broken;
	struct posix_map *next; /* never changes once the item is in the list */
};

static struct posix_map *_Atomic maps;
static pthread_mutex_t maps_lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_once_t prepare_once = PTHREAD_ONCE_INIT;
static struct ary_budget address_space; /* address space that all maps together may take */
static struct sigaction action_before;
static size_t page_bytes;

/* Marks every memory map that may contain ADDRESS as broken. Returns the start of the page of
 * ADDRESS, or NULL if ADDRESS is in no map.
 *
 * While another thread registers or unregisters a map, two maps may seem to contain ADDRESS.
 * Marking the wrong one too is harmless: its file is then read with system calls. */
static uint8_t *mark_maps(uintptr_t address)
{
	uint8_t *page = NULL;

	for (struct posix_map *map = atomic_load(&maps); map != NULL; map = map->next) {
		uint8_t *base = atomic_load(&map->base);
		uintptr_t offset = address - (uintptr_t)base;

		if (base == NULL || address < (uintptr_t)base || offset >= atomic_load(&map->bytes))
			continue;
		atomic_store(&map->is_broken, true);
		page = base + offset - offset % page_bytes;
	}
	return page;
}

/* Replaces the unreadable mapped page at ADDRESS by a page of zeros. Sets the map's `is_broken`
 * first, so that a thread that reads the zeros also sees the flag. */
static bool replace_page(uintptr_t address)
{
	uint8_t *page = mark_maps(address);

	return page != NULL && mmap(page, page_bytes, PROT_READ,
				    MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) != MAP_FAILED;
}

/* Handles SIGBUS. If the signal is not about one of our maps, restores the previous handler, which
 * then gets the signal: a fault repeats by itself after the return, and a signal that a process has
 * sent is raised again here. */
static void handle_sigbus(int number, siginfo_t *info, void *context)
{
	int errno_before = errno;
	bool is_sent = info->si_code <= 0;

	(void)context;
	if (is_sent || !replace_page((uintptr_t)info->si_addr))
		(void)sigaction(number, &action_before, NULL);
	if (is_sent)
		(void)pthread_kill(pthread_self(), number);
	errno = errno_before;
}

static void install_handler(void)
{
	struct sigaction action;

	memset(&action, 0, sizeof(action));
	action.sa_sigaction = handle_sigbus;
	action.sa_flags = SA_SIGINFO;
	sigemptyset(&action.sa_mask);
	page_bytes = (size_t)sysconf(_SC_PAGESIZE);
	ARY_CHECK(sigaction(SIGBUS, &action, &action_before) == 0);
}

/* Returns half the size of the process's address space. Memory maps may use that much, and the
 * other half is left for allocations. Maps need a limit because each is as long as its file may
 * become, and some kernels give a process only 256 GiB.
 *
 * The size is derived from an address on the main stack (AT_RANDOM), which lies at the top of the
 * address space. */
static uint64_t address_space_bytes(void)
{
	uint64_t last = getauxval(AT_RANDOM);

	return last == 0 ? 0 : UINT64_C(1) << 63 >> __builtin_clzll(last);
}

static void prepare(void)
{
	ary_budget_init(&address_space, address_space_bytes());
	install_handler();
}

static struct posix_map *find_free_locked(void)
{
	struct posix_map *map = atomic_load(&maps);

	while (map != NULL && atomic_load(&map->base) != NULL)
		map = map->next;
	return map;
}

/* Puts [BASE, BASE + BYTES) into a free or new item of the list `maps`. */
static struct posix_map *register_map(uint8_t *base, size_t bytes)
{
	ARY_CHECK(pthread_mutex_lock(&maps_lock) == 0);
	struct posix_map *map = find_free_locked();
	bool is_new = map == NULL;

	if (is_new) {
		map = ARY_NEW(struct posix_map);
		map->next = atomic_load(&maps);
	}
	atomic_store(&map->is_broken, false);
	atomic_store(&map->bytes, bytes);
	atomic_store(&map->base, base);
	if (is_new)
		atomic_store(&maps, map);
	ARY_CHECK(pthread_mutex_unlock(&maps_lock) == 0);
	return map;
}

/* Whether the address space is 64-bit and unlimited, so that maps cannot starve allocations. */
static bool has_address_space(void)
{
	struct rlimit limit;

	return SIZE_MAX > UINT32_MAX && getrlimit(RLIMIT_AS, &limit) == 0 &&
	       limit.rlim_cur == RLIM_INFINITY;
}

struct posix_map *ary_posix_map_create(int fd, size_t bytes)
{
	if (!has_address_space())
		return NULL;
	ARY_CHECK(pthread_once(&prepare_once, prepare) == 0);
	if (!ary_budget_take(&address_space, bytes))
		return NULL;
	void *base = mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, 0);

	if (base == MAP_FAILED) {
		ary_budget_give(&address_space, bytes);
		return NULL;
	}
	/* Turn readahead off, because reads are random. This is only a hint, so a failure is
	 * ignored. */
	(void)madvise(base, bytes, MADV_RANDOM);
	return register_map(base, bytes);
}

static void unregister_map(struct posix_map *map)
{
	ARY_CHECK(pthread_mutex_lock(&maps_lock) == 0);
	atomic_store(&map->base, NULL);
	ARY_CHECK(pthread_mutex_unlock(&maps_lock) == 0);
}

void ary_posix_map_release(struct posix_map *map)
{
	if (map == NULL)
		return;
	uint8_t *base = atomic_load(&map->base);
	size_t bytes = atomic_load(&map->bytes);

	/* Unregisters before munmap, because the freed addresses may be reused at once. */
	unregister_map(map);
	ARY_CHECK(munmap(base, bytes) == 0);
	ary_budget_give(&address_space, bytes);
}

bool ary_posix_map_read(struct posix_map *map, uint64_t offset, void *data, size_t size)
{
	size_t bytes = atomic_load_explicit(&map->bytes, memory_order_relaxed);

	/* Do not read from a map that has already had a SIGBUS (`is_broken`): each unreadable page
	 * would cost another SIGBUS and another mapping. */
	if (offset > bytes || size > bytes - offset ||
	    atomic_load_explicit(&map->is_broken, memory_order_relaxed))
		return false;
	memcpy(data, atomic_load_explicit(&map->base, memory_order_relaxed) + offset, size);
	/* Keeps the processor from reading `is_broken` before the copy. */
	atomic_thread_fence(memory_order_acquire);
	return !atomic_load_explicit(&map->is_broken, memory_order_relaxed);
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

bool ary_posix_map_is_resident(struct posix_map *map, int fd, uint64_t offset, size_t size)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);
	uint64_t first = offset - offset % page;
	size_t bytes = (size_t)(offset - first) + size;

	if (map != NULL && offset + size <= atomic_load(&map->bytes) &&
	    !atomic_load(&map->is_broken))
		return are_resident(atomic_load(&map->base) + first, bytes, page);
	/* A temporary map for mincore. It is never touched, so it causes no disk read. */
	void *start = mmap(NULL, bytes, PROT_READ, MAP_SHARED, fd, (off_t)first);

	if (start == MAP_FAILED)
		return false;
	bool is_resident = are_resident(start, bytes, page);

	ARY_CHECK(munmap(start, bytes) == 0);
	return is_resident;
}
