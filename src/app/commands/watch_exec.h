/* SPDX-License-Identifier: MIT */
/* Runs a command of the user for each change. The value is its standard input, and variables say
 * the rest:
 *
 *   ARYAVARTH_CHANGE    set, rm, expire or reset
 *   ARYAVARTH_KEY       the key, or the prefix of a reset; empty if it contains a zero byte
 *   ARYAVARTH_KEY_B64   the same in base64, always
 *   ARYAVARTH_SEQ       the number of the change
 *   ARYAVARTH_TYPE, ARYAVARTH_ENCODING, ARYAVARTH_EXPIRES, ARYAVARTH_META
 *                       about the value, as GET /changes has them; empty if there is none
 *   ARYAVARTH_SERVER, ARYAVARTH_TLS_CA, ARYAVARTH_CLIENT_CERT, ARYAVARTH_CLIENT_KEY
 *                       the server and the files for TLS, for `aryavarth` in the command
 *
 * Threads: one. Limits: a value in parts is kept in a temporary file until its key is known. */
#ifndef ARY_APP_COMMANDS_WATCH_EXEC_H
#define ARY_APP_COMMANDS_WATCH_EXEC_H

#include <stdbool.h>

#include "app/client/temp_file.h"
#include "app/options/config.h"
#include "base/bytes.h"
#include "base/status.h"
#include "change/change.h"

struct ary_watch_exec {
	const struct ary_config *config; /* borrowed; has the command, and what it needs */
	/* Private. */
	struct ary_buf text; /* the variables, each with a terminator */
	struct ary_temp_file parts;
	bool has_parts; /* `parts` is open */
};

/* The word for CHANGE, a Set, Rm or Reset: set, rm, expire or reset. */
const char *ary_watch_exec_change_name(const struct ary_change *change);

/* Keeps PART, a piece of the next value. Errors as ary_temp_file_open and ary_temp_file_append. */
ARY_MUST_CHECK enum ary_status ary_watch_exec_add_part(struct ary_watch_exec *runner,
						       const struct ary_change *part,
						       struct ary_error *err);

/* Runs the command for CHANGE and waits for its end. CANCELLED: it failed; the text has its exit
 * status. NO_MEMORY, IO. */
ARY_MUST_CHECK enum ary_status ary_watch_exec_run(struct ary_watch_exec *runner,
						  const struct ary_change *change,
						  struct ary_error *err);

void ary_watch_exec_release(struct ary_watch_exec *runner);

#endif
