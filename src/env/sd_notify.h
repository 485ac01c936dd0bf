/* SPDX-License-Identifier: MIT */
/* Reports the program's state to the service manager (systemd), as sd_notify(3) does. */
#ifndef ARY_ENV_SD_NOTIFY_H
#define ARY_ENV_SD_NOTIFY_H

#include "base/status.h"

/* Sends STATE, such as "READY=1", to the socket that NOTIFY_SOCKET names. Does nothing if there is
 * no such variable. INVALID: the variable names no socket. */
enum ary_status ary_sd_notify(const char *state, struct ary_error *err);

#endif
