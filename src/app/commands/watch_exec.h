/* SPDX-License-Identifier: MIT */
/* `watch --exec`: runs the user's shell command for each change. The command gets the value on
 * standard input, and these environment variables:
 *
 *   ARYAVARTH_CHANGE    set, rm, expire or reset
 *   ARYAVARTH_KEY       the key, or the prefix of a reset; empty if it contains a zero byte
 *   ARYAVARTH_KEY_B64   the key or prefix in base64, always
 *   ARYAVARTH_SEQ       the revision of the change
 *   ARYAVARTH_TYPE, ARYAVARTH_ENCODING, ARYAVARTH_EXPIRES, ARYAVARTH_META
 *                       the value's attributes, as in GET /changes; empty if absent
 *   ARYAVARTH_SERVER and the other variables of ary_endpoint_put_variables
 *
 * Threads: one. Limits: a value in parts is spooled to a temporary file until its key is known. */
#ifndef ARY_APP_COMMANDS_WATCH_EXEC_H
#define ARY_APP_COMMANDS_WATCH_EXEC_H

#include <stdbool.h>

#include "app/client/temp_file.h"
#include "app/options/config.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"

struct ary_watch_exec {
	/* borrowed; names the command to run, the server, and the TLS files */
	const struct ary_config *config;
	/* Private. */
	struct ary_buf text; /* the environment variables, each NUL-terminated */
	struct ary_temp_file parts;
	bool has_parts; /* `parts` is open */
};

/* Returns the name of CHANGE, a Set, Rm or Reset: "set", "rm", "expire" or "reset". */
const char *ary_watch_exec_change_name(const struct ary_change *change);

/* Appends PART to a temporary file, which collects the next large value. Fails like
 * ary_temp_file_open and ary_temp_file_append. */
ARY_MUST_CHECK enum ary_status ary_watch_exec_add_part(struct ary_watch_exec *runner,
						       const struct ary_change *part,
						       struct ary_error *err);

/* Runs the command for CHANGE and waits until it exits. Fails with CANCELLED if its exit status is
 * not 0; the text of ERR has that status. Also fails with NO_MEMORY or IO. */
ARY_MUST_CHECK enum ary_status ary_watch_exec_run(struct ary_watch_exec *runner,
						  const struct ary_change *change,
						  struct ary_error *err);

void ary_watch_exec_release(struct ary_watch_exec *runner);

#endif
