/* SPDX-License-Identifier: MIT */
/* The command set. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "api/message/response.h"
#include "app/client/connection.h"
#include "app/command.h"
#include "app/formats/value_kind.h"
#include "app/options/console.h"
#include "app/options/key_arguments.h"
#include "base/number.h"

enum {
	/* Standard input is read in such steps. A longer value is sent as it is read. */
	STEP_BYTES = 1024 * 1024,
	TTL_FIELD_BYTES = 48,
};

/* ---- The value ---- */

/* The value, from the argument or from standard input. */
struct input {
	struct ary_bytes head; /* the bytes in memory */
	bool has_more;	       /* more may follow on standard input */
	bool was_streamed;     /* bytes after `head` were read */
	struct ary_buf buf;
	uint64_t bytes; /* of the value so far */
	uint64_t bytes_max;
	struct ary_error err; /* why a read failed */
};

/* Reads the next SIZE bytes of standard input into OUT. Reads fewer only at its end. */
static bool read_some(struct input *input, size_t size, struct ary_buf *out)
{
	if (ary_console_read_some(size, out, &input->err) != ARY_OK)
		return false;
	input->bytes += out->size;
	if (input->bytes <= input->bytes_max)
		return true;
	(void)ary_fail(&input->err, ARY_TOO_LARGE,
		       "standard input has more than %" PRIu64 " bytes (--max-value-bytes)",
		       input->bytes_max);
	return false;
}

/* Extends INPUT's `head` until it has the whole value, or more than SIZE bytes. */
static enum ary_exit read_head(struct input *input, uint64_t size)
{
	struct ary_buf step = {.size = 0};
	bool is_read = true;

	size = ary_min_u64(size, input->bytes_max);
	while (is_read && input->has_more && input->buf.size <= size) {
		size_t wanted = (size_t)ary_min_u64(size - input->buf.size, STEP_BYTES) + 1;

		is_read = read_some(input, wanted, &step);
		input->has_more = step.size == wanted;
		if (is_read && !ary_buf_append(&input->buf, ary_buf_view(&step))) {
			(void)ary_fail(&input->err, ARY_NO_MEMORY, "no memory for the value");
			is_read = false;
		}
		input->head = ary_buf_view(&input->buf);
	}
	ary_buf_release(&step);
	return is_read ? ARY_EXIT_OK : ary_local_refused(&input->err);
}

/* Fills OUT from the second argument, or from standard input if that is "-". */
static enum ary_exit open_input(const struct ary_config *config, struct input *out)
{
	out->bytes_max = config->on_server ? UINT64_MAX : config->max_value_bytes;
	out->has_more = strcmp(config->arguments[1], "-") == 0;
	if (out->has_more)
		return read_head(out, STEP_BYTES);
	out->head = ary_bytes_of(config->arguments[1]);
	if (out->head.size > out->bytes_max)
		return ary_complain(ARY_EXIT_USAGE,
				    "the value has %zu bytes, and --max-value-bytes is %" PRIu64,
				    out->head.size, out->bytes_max);
	return ARY_EXIT_OK;
}

/* The source of a request's body after `head`. */
static bool read_rest(void *context, void *out, size_t size, size_t *size_out)
{
	struct input *input = context;
	struct ary_buf buf = {.size = 0};
	bool is_read = read_some(input, size, &buf);

	input->was_streamed = true;
	if (is_read && buf.size > 0)
		memcpy(out, buf.data, buf.size);
	if (is_read)
		*size_out = buf.size;
	ary_buf_release(&buf);
	return is_read;
}

/* ---- The write ---- */

static bool discard_body(void *context, struct ary_bytes bytes)
{
	(void)context;
	(void)bytes;
	return false;
}

/* Whether the server that accepted the PUT of KEY is Aryavarth. The reply's ETag shows that. If a
 * proxy has removed the ETag, a GET of KEY decides. */
static bool was_stored_by_ours(struct ary_connection *remote, struct ary_bytes key)
{
	struct ary_transfer_request request = {.method = ARY_GET, .sink = discard_body};

	if (ary_transfer_is_ours(&remote->transfer))
		return true;
	return ary_connection_request_key(remote, key, &request, NULL) != ARY_NO_MEMORY &&
	       ary_transfer_is_ours(&remote->transfer);
}

/* Sends the key, type, TTL and precondition of CHANGE, with the value in INPUT. */
static enum ary_status send_change(struct ary_connection *remote, const struct ary_change *change,
				   struct input *input, struct ary_error *err)
{
	char ttl[TTL_FIELD_BYTES];
	char condition[ARY_CONDITION_FIELD_BYTES];
	struct ary_transfer_request request = {
		.method = ARY_PUT,
		.body = input->head,
		.source = input->has_more ? read_rest : NULL,
		.source_context = input,
		.type = change->attributes.type,
	};

	if (change->ttl_s > 0) {
		(void)snprintf(ttl, sizeof(ttl), "Aryavarth-TTL: %" PRIu64, change->ttl_s);
		request.fields[0] = ttl;
	}
	if (change->has_if_seq)
		request.fields[1] = ary_connection_condition(change->if_seq, condition);
	return ary_connection_request_key(remote, change->key, &request, err);
}

/* Sends CHANGE, a Set, so that the server's --default-ttl does not apply. An older server refuses
 * `ttl=none` from the head of the request, and stores nothing. Such a server has no default TTL, so
 * it gets the Set without the parameter. */
static enum ary_status send_without_ttl(struct ary_connection *remote,
					const struct ary_change *change, struct input *input,
					struct ary_error *err)
{
	enum ary_status status;

	ary_connection_add(remote, "ttl", ary_bytes_of("none"));
	status = send_change(remote, change, input, err);
	if (status != ARY_INVALID || !ary_connection_got(remote, ARY_PROBLEM_INVALID_PARAMETER))
		return status;
	/* A proxy has taken the body before the server has refused it. */
	if (input->was_streamed)
		return ary_fail(
			err, ARY_UNSUPPORTED,
			"the server lacks ttl=none; leave out --ttl, or upgrade the server");
	return send_change(remote, change, input, err);
}

static enum ary_exit store(struct ary_connection *remote, const struct ary_change *change,
			   struct input *input)
{
	struct ary_error err = {.status = ARY_OK};
	bool has_no_ttl = remote->server.config->is_set[ARY_OPTION_ttl_seconds] &&
			  change->ttl_s == 0;
	enum ary_status status = has_no_ttl ? send_without_ttl(remote, change, input, &err)
					    : send_change(remote, change, input, &err);

	if (status != ARY_OK)
		return ary_connection_report_change(remote, change, NULL,
						    remote->transfer.source_failed ? &input->err
										   : &err);
	return was_stored_by_ours(remote, change->key) ? ARY_EXIT_OK
						       : ary_connection_report_foreign(remote);
}

/* ---- The type ---- */

/* Reads the type that KEY has now into OUT. Without a type, without the key, or if the server
 * refuses to tell, OUT is empty. Fails with the server's own failure, or if there is no reply. */
static enum ary_status fetch_type(struct ary_connection *remote, struct ary_bytes key,
				  char out[ARY_RECORD_TYPE_BYTES_MAX + 1], struct ary_error *err)
{
	struct ary_transfer_request request = {
		.method = ARY_GET,
		.fields = {"Accept: application/x-ndjson"},
	};
	struct ary_bytes rest;

	ary_connection_add(remote, "key", key);
	ary_connection_add(remote, "include", ary_bytes_of("meta"));
	ary_connection_collect(remote, &request);
	enum ary_status status = ary_connection_request(remote, "/keys", &request, err);
	struct ary_reply line =
		ary_reply_parse(ary_bytes_cut(ary_buf_view(&remote->page), '\n', &rest));
	unsigned http_status = remote->transfer.status;

	(void)snprintf(out, ARY_RECORD_TYPE_BYTES_MAX + 1, "%s",
		       status == ARY_OK ? ary_reply_text(&line, "type", "") : "");
	ary_reply_release(&line);
	return http_status >= 300 && http_status < 500 ? ARY_OK : status;
}

/* Stores CHANGE with the type that its key has now, if that is JSON or text and fits the value. */
static enum ary_exit store_as_before(struct ary_connection *remote, struct ary_change change,
				     struct input *input)
{
	char type[ARY_RECORD_TYPE_BYTES_MAX + 1];
	struct ary_error why = {.status = ARY_OK};
	bool is_known = fetch_type(remote, change.key, type, &why) == ARY_OK;
	enum ary_value_kind kind = ary_value_kind_of(type);
	enum ary_exit code = ARY_EXIT_OK;

	/* The write would wait as long again. After a reply, it may succeed: it replaces a damaged
	 * value, for example. */
	if (!is_known && remote->transfer.status == 0)
		return ary_connection_report(remote, NULL, &why);
	if (kind == ARY_VALUE_KIND_JSON || kind == ARY_VALUE_KIND_TEXT)
		code = read_head(input, ARY_VALUE_KIND_BYTES_MAX);
	if (code != ARY_EXIT_OK)
		return code;
	bool is_lost = kind != ARY_VALUE_KIND_NONE &&
		       ary_value_kind_check(kind, input->head, &why) != ARY_OK;

	if (kind != ARY_VALUE_KIND_NONE && !is_lost)
		change.attributes.type = ary_bytes_of(type);
	code = store(remote, &change, input);
	if (code == ARY_EXIT_OK && is_lost)
		ary_warn("stored, but the key's type %s is gone: %s; --text, --json or --type "
			 "gives it one",
			 type, why.text);
	if (code == ARY_EXIT_OK && !is_known)
		ary_warn("stored without a type, because the old one could not be read: %s",
			 why.text);
	return code;
}

/* Sets the type of CHANGE from --type, --json or --text, and checks the value in INPUT for it. */
static enum ary_exit apply_type_flag(const struct ary_config *config, struct input *input,
				     struct ary_change *change)
{
	struct ary_error err;

	if (!config->set_json && !config->set_text)
		return ARY_EXIT_OK;
	const char *type = config->set_json ? ARY_TYPE_JSON : ARY_TYPE_TEXT;
	enum ary_exit code = read_head(input, ARY_VALUE_KIND_BYTES_MAX);

	change->attributes.type = ary_bytes_of(type);
	if (code == ARY_EXIT_OK &&
	    ary_value_kind_check(ary_value_kind_of(type), input->head, &err) != ARY_OK)
		code = ary_complain(ARY_EXIT_USAGE, "%s; %s", err.text,
				    err.status == ARY_TOO_LARGE ? "--type stores it unchecked"
								: "nothing was stored");
	return code;
}

static enum ary_exit check_type_flags(const struct ary_config *config, struct ary_bytes type)
{
	if (config->is_set[ARY_OPTION_type] + config->set_json + config->set_text > 1)
		return ary_complain(ARY_EXIT_USAGE, "--type, --json and --text exclude each other");
	if (type.size > ARY_RECORD_TYPE_BYTES_MAX)
		return ary_complain(ARY_EXIT_USAGE, "--type takes at most %d bytes",
				    ARY_RECORD_TYPE_BYTES_MAX);
	return ARY_EXIT_OK;
}

/* ---- The command ---- */

static enum ary_exit connect_and_store(const struct ary_config *config,
				       const struct ary_change *change, struct input *input)
{
	bool has_type = config->is_set[ARY_OPTION_type] || change->attributes.type.size > 0;
	bool is_new = change->has_if_seq && change->if_seq == 0;
	struct ary_connection remote;
	enum ary_exit code = ary_connection_open(
		config, change->if_seq == 0 ? ARY_LOCAL_CREATE : ARY_LOCAL_WRITE, &remote);

	if (code != ARY_EXIT_OK)
		return code;
	code = has_type || is_new ? store(&remote, change, input)
				  : store_as_before(&remote, *change, input);
	ary_connection_close(&remote);
	return code;
}

enum ary_exit ary_cmd_set(const struct ary_config *config)
{
	struct ary_change set = {
		.op = ARY_CHANGE_SET,
		.attributes.type = ary_bytes_trim(ary_bytes_of(config->type)),
		.ttl_s = config->ttl_seconds,
	};
	struct input input = {.bytes = 0};
	enum ary_exit code = ary_key_arguments_read(config, &set);

	if (code == ARY_EXIT_OK)
		code = check_type_flags(config, set.attributes.type);
	/* Before the directory is opened, which the writer of the pipe may have open still. */
	if (code == ARY_EXIT_OK)
		code = open_input(config, &input);
	if (code == ARY_EXIT_OK)
		code = apply_type_flag(config, &input, &set);
	if (code == ARY_EXIT_OK)
		code = connect_and_store(config, &set, &input);
	ary_buf_release(&input.buf);
	return code;
}
