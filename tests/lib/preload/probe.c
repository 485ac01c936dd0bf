/* SPDX-License-Identifier: MIT */
/* A preloaded library that counts what a server holds and does, for the ageing test:
 *
 *   LD_PRELOAD=.../probe.so PROBE_FILE=FILE PROGRAM...
 *
 * FILE is a struct counters, in memory that the server shares with the test (tests/ageing). So the
 * test reads the counters without a request. The heap is counted in the bytes that were asked for,
 * which depend neither on fragmentation nor on the caches of malloc.
 *
 * The threads that watch files poll when the test allows it, instead of once a second. So a reload
 * takes milliseconds, and no poll disturbs a measurement.
 * Limits: needs glibc, and a program without sanitizers. */
#ifndef _GNU_SOURCE
#define _GNU_SOURCE
#endif
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

enum { SIZES = 4096, NAP_NS = 10 * 1000 * 1000, SECOND_NS = 1000 * 1000 * 1000 };

struct counters {
	_Atomic int64_t polls_allowed; /* for each thread that watches files; the test writes it */
	_Atomic int64_t heap_bytes;
	_Atomic int64_t heap_blocks;
	_Atomic int64_t allocations;
	_Atomic int64_t allocated_bytes;
	_Atomic int64_t file_reads;	  /* reads at an offset, and entries read from folders */
	_Atomic int64_t blocks_of[SIZES]; /* by size; the last counts all larger blocks too */
};

/* glibc's own functions, which dlsym cannot give, because it allocates. */
void *libc_malloc(size_t size) __asm__("__libc_malloc");
void *libc_calloc(size_t count, size_t size) __asm__("__libc_calloc");
void *libc_realloc(void *block, size_t size) __asm__("__libc_realloc");
void *libc_memalign(size_t alignment, size_t size) __asm__("__libc_memalign");
void libc_free(void *block) __asm__("__libc_free");
int libc_mallopt(int parameter, int value) __asm__("__libc_mallopt");

/* Libraries allocate before the constructor runs. */
static struct counters early;
static struct counters *counters = &early;

static int (*next_timedwait)(pthread_cond_t *, pthread_mutex_t *, const struct timespec *);
static ssize_t (*next_pread)(int, void *, size_t, off_t);
static ssize_t (*next_preadv2)(int, const struct iovec *, int, off_t, int);
static struct dirent *(*next_readdir)(DIR *);

__attribute__((constructor)) static void share_counters(void)
{
	const char *path = getenv("PROBE_FILE");
	int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
	void *shared = mmap(NULL, sizeof(early), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

	if (shared == MAP_FAILED)
		abort();
	close(fd);
	counters = memcpy(shared, &early, sizeof(early));
	*(void **)&next_timedwait = dlsym(RTLD_NEXT, "pthread_cond_timedwait");
	*(void **)&next_pread = dlsym(RTLD_NEXT, "pread");
	*(void **)&next_preadv2 = dlsym(RTLD_NEXT, "preadv2");
	*(void **)&next_readdir = dlsym(RTLD_NEXT, "readdir");
}

/* ---- The heap ---- */

/* The last word of each block has the size that was asked for. */
static size_t *size_word(void *block)
{
	return (size_t *)block + malloc_usable_size(block) / sizeof(size_t) - 1;
}

static size_t with_size_word(size_t size)
{
	return size > SIZE_MAX - sizeof(size_t) ? SIZE_MAX : size + sizeof(size_t);
}

static void count_blocks(size_t size, int64_t blocks)
{
	counters->heap_bytes += blocks * (int64_t)size;
	counters->heap_blocks += blocks;
	counters->blocks_of[size < SIZES ? size : SIZES - 1] += blocks;
}

/* Returns BLOCK, which may be NULL. */
static void *count_new(void *block, size_t size)
{
	if (block != NULL) {
		*size_word(block) = size;
		count_blocks(size, 1);
		counters->allocations++;
		counters->allocated_bytes += (int64_t)size;
	}
	return block;
}

void *malloc(size_t size)
{
	return count_new(libc_malloc(with_size_word(size)), size);
}

void *calloc(size_t count, size_t size)
{
	size_t bytes = size > 0 && count > SIZE_MAX / size ? SIZE_MAX : count * size;

	return count_new(libc_calloc(1, with_size_word(bytes)), bytes);
}

void *aligned_alloc(size_t alignment, size_t size)
{
	return count_new(libc_memalign(alignment, with_size_word(size)), size);
}

void *memalign(size_t alignment, size_t size)
{
	return aligned_alloc(alignment, size);
}

int posix_memalign(void **out, size_t alignment, size_t size)
{
	*out = aligned_alloc(alignment, size);
	return *out == NULL ? ENOMEM : 0;
}

void *realloc(void *block, size_t size)
{
	if (block == NULL)
		return malloc(size);
	size_t before = *size_word(block);
	void *moved = libc_realloc(block, with_size_word(size));

	if (moved != NULL)
		count_blocks(before, -1);
	return count_new(moved, size);
}

void free(void *block)
{
	if (block != NULL)
		count_blocks(*size_word(block), -1);
	libc_free(block);
}

/* With one arena, what malloc keeps for reuse is in [heap], and not in anonymous mappings. */
int mallopt(int parameter, int value)
{
	return libc_mallopt(parameter, parameter == M_ARENA_MAX ? 1 : value);
}

/* ---- Files ---- */

ssize_t pread(int fd, void *out, size_t size, off_t offset)
{
	counters->file_reads++;
	return next_pread(fd, out, size, offset);
}

ssize_t preadv2(int fd, const struct iovec *parts, int count, off_t offset, int flags)
{
	counters->file_reads++;
	return next_preadv2(fd, parts, count, offset, flags);
}

struct dirent *readdir(DIR *dir)
{
	counters->file_reads++;
	return next_readdir(dir);
}

/* ---- Polls ---- */

static bool is_file_watcher(void)
{
	char name[16] = "";

	(void)prctl(PR_GET_NAME, name);
	return strcmp(name, "tokens") == 0 || strcmp(name, "jwks") == 0 ||
	       strcmp(name, "certificate") == 0 || strcmp(name, "ca") == 0;
}

/* A file watcher polls after a timeout, and waits again after a spurious wakeup. */
int pthread_cond_timedwait(pthread_cond_t *cond, pthread_mutex_t *mutex,
			   const struct timespec *deadline)
{
	static _Thread_local int64_t polls;
	struct timespec soon;

	if (!is_file_watcher())
		return next_timedwait(cond, mutex, deadline);
	if (polls < counters->polls_allowed) {
		polls++;
		return ETIMEDOUT;
	}
	(void)clock_gettime(CLOCK_MONOTONIC, &soon);
	soon.tv_sec += (soon.tv_nsec + NAP_NS) / SECOND_NS;
	soon.tv_nsec = (soon.tv_nsec + NAP_NS) % SECOND_NS;
	(void)next_timedwait(cond, mutex, &soon);
	return 0;
}
