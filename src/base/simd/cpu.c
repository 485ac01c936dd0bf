/* SPDX-License-Identifier: MIT */
#include "base/simd/cpu.h"

#if ARY_SIMD && !defined(__x86_64__)
#include <sys/auxv.h>
#endif

unsigned ary_cpu_features;

#if defined(__x86_64__)

/* The compiler's test for AVX2 also checks that the operating system saves the wide registers. */
__attribute__((constructor)) static void detect(void)
{
	unsigned features = 0;

	__builtin_cpu_init();
	if (__builtin_cpu_supports("sse4.2"))
		features |= ARY_CPU_CRC | (__builtin_cpu_supports("pclmul") ? ARY_CPU_CLMUL : 0);
	if (__builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") &&
	    __builtin_cpu_supports("popcnt"))
		features |= ARY_CPU_VECTORS;
	if (features == (ARY_CPU_CRC | ARY_CPU_CLMUL | ARY_CPU_VECTORS) &&
	    __builtin_cpu_supports("vpclmulqdq"))
		features |= ARY_CPU_VCLMUL;
	ary_cpu_features = features;
}

#elif ARY_SIMD

/* Every arm64 processor has NEON. */
__attribute__((constructor)) static void detect(void)
{
	ary_cpu_features = ARY_CPU_VECTORS;
	if ((getauxval(AT_HWCAP) & HWCAP_CRC32) != 0)
		ary_cpu_features |= ARY_CPU_CRC;
}

#endif
