/* SPDX-License-Identifier: MIT */
#include "app/commands/watch_exec.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "app/transfer/endpoint.h"
#include "base/base64.h"
#include "env/process.h"

enum { VARIABLES = 8 + ARY_ENDPOINT_VARIABLES, CHUNK_BYTES = 256 * 1024 };

const char *ary_watch_exec_change_name(const struct ary_change *change)
{
	if (change->op == ARY_CHANGE_RESET)
		return "reset";
	if (change->op == ARY_CHANGE_SET)
		return "set";
	return change->expired ? "expire" : "rm";
}

/* ---- Environment variables ---- */

static bool put(struct ary_buf *text, const char *name, struct ary_bytes value)
{
	return ary_buf_printf(text, "ARYAVARTH_%s=", name) && ary_buf_append(text, value) &&
	       ary_buf_append_nul(text);
}

static bool put_number(struct ary_buf *text, const char *name, uint64_t number)
{
	return number == 0 ? put(text, name, ary_bytes_of(""))
			   : ary_buf_printf(text, "ARYAVARTH_%s=%" PRIu64 "%c", name, number, '\0');
}

static bool put_key(struct ary_buf *text, struct ary_bytes key)
{
	bool fits = key.size == 0 || memchr(key.data, 0, key.size) == NULL;
	size_t size = ary_base64_size(key.size);

	if (!put(text, "KEY", fits ? key : ary_bytes_of("")) ||
	    !ary_buf_append(text, ary_bytes_of("ARYAVARTH_KEY_B64=")) ||
	    !ary_buf_reserve(text, size + 1))
		return false;
	ary_base64_encode(key, text->data + text->size);
	text->size += size;
	text->data[text->size++] = '\0';
	return true;
}

/* Writes to TEXT the environment variables that describe CHANGE to the --exec command. If you add
 * or remove one, adjust the constant VARIABLES, which counts them. */
static bool describe(const struct ary_config *config, const struct ary_change *change,
		     struct ary_buf *text)
{
	text->size = 0;
	return put(text, "CHANGE", ary_bytes_of(ary_watch_exec_change_name(change))) &&
	       put_key(text, change->key) && put_number(text, "SEQ", change->seq) &&
	       put(text, "TYPE", change->attributes.type) &&
	       put(text, "ENCODING", change->attributes.encoding) &&
	       put_number(text, "EXPIRES", change->attributes.expires_ms) &&
	       put(text, "META", change->attributes.meta) &&
	       ary_endpoint_put_variables(config, text);
}

/* ---- Passing a change's value to the command ---- */

enum ary_status ary_watch_exec_add_part(struct ary_watch_exec *runner,
					const struct ary_change *part, struct ary_error *err)
{
	enum ary_status status = ARY_OK;

	if (!runner->has_parts) {
		status = ary_temp_file_open(&runner->parts, err);
		runner->has_parts = status == ARY_OK;
	} else if (part->part == 0) {
		status = ary_temp_file_truncate(&runner->parts, 0, err);
	}
	return status == ARY_OK ? ary_temp_file_append(&runner->parts, part->value, err) : status;
}

/* Writes the spooled parts of CHANGE's value to the standard input of PROCESS. */
static enum ary_status write_parts(struct ary_watch_exec *runner, struct ary_process *process,
				   const struct ary_change *change, struct ary_error *err)
{
	struct ary_buf chunk = {.size = 0};
	enum ary_status status = ARY_OK;

	if (!runner->has_parts || runner->parts.size != change->large.size)
		return ary_fail(err, ARY_CORRUPT, "a part of a value is missing");
	for (uint64_t at = 0; status == ARY_OK && at < change->large.size; at += chunk.size) {
		uint64_t left = change->large.size - at;

		chunk.size = 0;
		status = ary_temp_file_read(&runner->parts, at,
					    left < CHUNK_BYTES ? (size_t)left : CHUNK_BYTES, &chunk,
					    err);
		if (status == ARY_OK)
			status = ary_process_write(process, ary_buf_view(&chunk), err);
	}
	ary_buf_release(&chunk);
	return status;
}

enum ary_status ary_watch_exec_run(struct ary_watch_exec *runner, const struct ary_change *change,
				   struct ary_error *err)
{
	const char *variables[VARIABLES];
	struct ary_process *process = NULL;
	enum ary_status status;
	size_t at = 0;
	int code;

	if (!describe(runner->config, change, &runner->text))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for a change");
	for (size_t i = 0; i < VARIABLES; i++) {
		variables[i] = (const char *)runner->text.data + at;
		at += strlen(variables[i]) + 1;
	}
	status = ary_process_start(runner->config->exec, variables, VARIABLES, &process, err);
	if (status != ARY_OK)
		return status;
	status = change->large.count > 0 ? write_parts(runner, process, change, err)
					 : ary_process_write(process, change->value, err);
	code = ary_process_wait(process);
	if (status == ARY_OK && code != 0)
		return ary_fail(err, ARY_CANCELLED, "the command ended with status %d", code);
	return status;
}

void ary_watch_exec_release(struct ary_watch_exec *runner)
{
	ary_buf_release(&runner->text);
	if (runner->has_parts)
		ary_temp_file_close(&runner->parts);
	runner->has_parts = false;
}
