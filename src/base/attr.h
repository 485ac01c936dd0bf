/* SPDX-License-Identifier: MIT */
/* Macros for compiler attributes. */
#ifndef ARY_BASE_ATTR_H
#define ARY_BASE_ATTR_H

/* The caller must use the result. */
#define ARY_MUST_CHECK __attribute__((warn_unused_result))
/* Checks a printf-style format. TEXT and FIRST are the positions of the format and of its first
 * argument. */
#define ARY_PRINTF(text, first) __attribute__((format(printf, text, first)))
/* Never returns. */
#define ARY_NORETURN __attribute__((noreturn))
/* Marks a function as rarely called. The compiler moves it, and the branches that call it, out of
 * the hot path. A compact hot path matters: system calls evict it from the instruction cache, so it
 * is fetched again for each request. */
#define ARY_COLD __attribute__((cold))

/* Exempts a SIMD function from ThreadSanitizer, whose check of each vector load is very slow. The
 * copies and system calls that fill and send the same buffers are still checked. */
#define ARY_NO_RACE_CHECK __attribute__((no_sanitize("thread")))

/* Lock contracts, which clang checks with -Wthread-safety. Other compilers ignore them. */
#if defined(__clang__)
#define ARY_CAPABILITY(name) __attribute__((capability(name)))
#define ARY_REQUIRES(lock) __attribute__((requires_capability(lock)))
#define ARY_ACQUIRES(lock) __attribute__((acquire_capability(lock)))
#define ARY_RELEASES(lock) __attribute__((release_capability(lock)))
#define ARY_NO_LOCK_CHECK __attribute__((no_thread_safety_analysis))
#else
#define ARY_CAPABILITY(name)
#define ARY_REQUIRES(lock)
#define ARY_ACQUIRES(lock)
#define ARY_RELEASES(lock)
#define ARY_NO_LOCK_CHECK
#endif

#endif
