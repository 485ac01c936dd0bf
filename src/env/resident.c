/* SPDX-License-Identifier: MIT */
#include "env/resident.h"

#include <fcntl.h>
#include <malloc.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/number.h"
#include "env/pages.h"
#include "env/thread.h"

#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
#define IS_SANITIZED true
#elif defined(__has_feature)
#define IS_SANITIZED (__has_feature(address_sanitizer) || __has_feature(thread_sanitizer))
#else
#define IS_SANITIZED false
#endif

/* The first fields of /proc/self/statm, in pages. */
enum { MAPPED, RESIDENT, FILE_BACKED, FIELDS };

static int statm = -1;

/* 0 if the file cannot be read, so that no request is refused for that. */
static uint64_t resident_bytes(void)
{
	uint8_t text[128];
	uint64_t pages[FIELDS];
	ssize_t size = pread(statm, text, sizeof(text), 0);
	struct ary_bytes rest = {text, size > 0 ? (size_t)size : 0};

	for (size_t i = 0; i < FIELDS; i++) {
		if (!ary_parse_u64(ary_bytes_cut(rest, ' ', &rest), &pages[i]))
			return 0;
	}
	return ary_less_u64(pages[RESIDENT], pages[FILE_BACKED]) * (uint64_t)getpagesize();
}

const struct ary_pressure_system *ary_resident_open(void)
{
	static const struct ary_pressure_system system = {
		.resident_bytes = resident_bytes,
		.block_bytes = malloc_usable_size,
		.trim = ary_pages_trim,
		.sleep = ary_thread_sleep,
	};

#if !IS_SANITIZED
	if (statm < 0)
		statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
#endif
	return statm >= 0 ? &system : NULL;
}
