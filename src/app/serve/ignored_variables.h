/* SPDX-License-Identifier: MIT */
/* Warns of environment variables ARYAVARTH_* that `serve` does not read. A typo such as
 * ARYAVARTH_TOKNES would otherwise leave a server without tokens, unnoticed.
 *
 * Threads: any. */
#ifndef ARY_APP_SERVE_IGNORED_VARIABLES_H
#define ARY_APP_SERVE_IGNORED_VARIABLES_H

#include "app/options/config.h"

/* Logs a warning for each such variable, with the name that was probably meant. Skips variables
 * that are meant for another program. Never logs a value, because it may be a secret. */
void ary_ignored_variables_warn(const struct ary_config *config);

#endif
