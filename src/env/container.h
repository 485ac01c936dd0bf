/* SPDX-License-Identifier: MIT */
/* Detects whether the process runs in a container.
 *
 * Threads: any. */
#ifndef ARY_ENV_CONTAINER_H
#define ARY_ENV_CONTAINER_H

#include <stdbool.h>

/* Whether Docker, Podman or Kubernetes has left its mark, a file or a variable. That is a guess:
 * use it for hints only. */
bool ary_is_in_container(void);

#endif
