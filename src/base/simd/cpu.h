/* SPDX-License-Identifier: MIT */
/* Run-time dispatch: which optional instructions the processor has. Each codec has a portable
 * version, and asks ARY_CPU_HAS before it calls a kernel of simd.h.
 *
 * Threads: any. The features are detected before main. */
#ifndef ARY_BASE_SIMD_CPU_H
#define ARY_BASE_SIMD_CPU_H

enum {
	ARY_CPU_CRC = 1,     /* an instruction for CRC-32C: SSE4.2, or the CRC extension of arm64 */
	ARY_CPU_CLMUL = 2,   /* PCLMULQDQ; implies ARY_CPU_CRC */
	ARY_CPU_VECTORS = 4, /* AVX2 with BMI1 and POPCNT, or NEON */
	ARY_CPU_VCLMUL = 8,  /* VPCLMULQDQ; implies all other features */
};

#if defined(__x86_64__) || (defined(__AARCH64EL__) && defined(__ARM_NEON))
#define ARY_SIMD 1
#else
#define ARY_SIMD 0
#endif

/* The features in use. Only tests change it: they clear bits to run the fallback code. */
extern unsigned ary_cpu_features;

/* Whether the processor has FEATURE. A macro, so that a build without SIMD has no reference to a
 * SIMD kernel, even without optimisation. */
#define ARY_CPU_HAS(feature) (ARY_SIMD && (ary_cpu_features & (feature)) != 0)

#endif
