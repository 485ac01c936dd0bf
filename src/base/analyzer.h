/* SPDX-License-Identifier: MIT */
/* Silences false findings of gcc's analyzer, which script/analyze runs. Threads: any. */
#ifndef ARY_BASE_ANALYZER_H
#define ARY_BASE_ANALYZER_H

/* Put these around code that calls dup2 or dup3. The analyzer takes the result for a new
 * descriptor, which then leaks. */
#if __GNUC__ >= 13
#define ARY_DUP_BEGIN \
	_Pragma("GCC diagnostic push") _Pragma("GCC diagnostic ignored \"-Wanalyzer-fd-leak\"")
#define ARY_DUP_END _Pragma("GCC diagnostic pop")
#else
#define ARY_DUP_BEGIN
#define ARY_DUP_END
#endif

#endif
