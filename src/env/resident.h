/* SPDX-License-Identifier: MIT */
/* Measures the resident anonymous memory of this process, for base/memory/pressure.h. */
#ifndef ARY_ENV_RESIDENT_H
#define ARY_ENV_RESIDENT_H

#include "base/memory/pressure.h"

/* Returns static. NULL without /proc, or under a sanitizer, whose own memory would count. Keeps one
 * descriptor open. Call it before threads start. */
const struct ary_pressure_system *ary_resident_open(void);

#endif
