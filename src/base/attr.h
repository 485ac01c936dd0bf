/* SPDX-License-Identifier: MIT */
/* Compiler attributes under one set of names. */
#ifndef ARY_BASE_ATTR_H
#define ARY_BASE_ATTR_H

/* The caller must look at the result. */
#define ARY_MUST_CHECK __attribute__((warn_unused_result))
/* printf-style: parameter number TEXT is the format, number FIRST the first of its values. */
#define ARY_PRINTF(text, first) __attribute__((format(printf, text, first)))
/* Never returns. */
#define ARY_NORETURN __attribute__((noreturn))
/* Rarely called. The compiler places such functions, and the code that leads to them, apart. The
 * code that a usual request runs is then close together. That helps because the kernel's code
 * replaces it in the processor's cache, so it is fetched again for each request. */
#define ARY_COLD __attribute__((cold))

/* Not checked by ThreadSanitizer, which takes very long for each vector that a codec loads. The
 * copies and system calls that fill and send the same buffers are checked. */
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
