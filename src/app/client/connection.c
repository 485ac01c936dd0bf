/* SPDX-License-Identifier: MIT */
#include "app/client/connection.h"

#include <inttypes.h>
#include <stdio.h>

#include "api/message/uri.h"
#include "app/options/console.h"

/* Aryavarth never sends a longer page, so a longer reply is from some other web server. */
enum { PAGE_BYTES_MAX = 16 * 1024 * 1024 };

enum ary_exit ary_connection_open(const struct ary_config *config, enum ary_local_use use,
				  struct ary_connection *out)
{
	*out = (struct ary_connection){.path = {.size = 0}};
	return ary_inner_server_reach(config, use, &out->server);
}

void ary_connection_close(struct ary_connection *connection)
{
	ary_transfer_release(&connection->transfer);
	ary_buf_release(&connection->page);
	ary_buf_release(&connection->query);
	ary_buf_release(&connection->path);
	ary_endpoint_close(&connection->server);
}

void ary_connection_add(struct ary_connection *connection, const char *name, struct ary_bytes value)
{
	struct ary_buf *query = &connection->query;

	if (!ary_buf_printf(query, "%c%s=", query->size == 0 ? '?' : '&', name) ||
	    !ary_percent_encode(value, query))
		connection->lacks_memory = true;
}

void ary_connection_add_number(struct ary_connection *connection, const char *name, int64_t number)
{
	char text[sizeof("-9223372036854775808")];

	(void)snprintf(text, sizeof(text), "%" PRId64, number);
	ary_connection_add(connection, name, ary_bytes_of(text));
}

enum ary_status ary_connection_request(struct ary_connection *connection, const char *path,
				       const struct ary_transfer_request *request,
				       struct ary_error *err)
{
	struct ary_transfer_request complete = *request;
	struct ary_buf *target = &connection->path;

	target->size = 0;
	if (connection->lacks_memory || !ary_buf_append(target, ary_bytes_of(path)) ||
	    !ary_buf_append(target, ary_buf_view(&connection->query)) ||
	    !ary_buf_append_nul(target))
		return ary_fail(err, ARY_NO_MEMORY, "no memory for an HTTP request");
	connection->query.size = 0;
	complete.path = (const char *)target->data;
	return ary_transfer_run(&connection->transfer, &connection->server, &complete, err);
}

enum ary_status ary_connection_request_key(struct ary_connection *connection, struct ary_bytes key,
					   const struct ary_transfer_request *request,
					   struct ary_error *err)
{
	struct ary_buf path = {.size = 0};
	enum ary_status status;

	/* With an empty key, the path would be /keys/, which names all keys. */
	if (key.size == 0)
		return ary_fail(err, ARY_NOT_FOUND, "a key has at least one byte");
	status = ary_server_url_key_path(key, &path, err);
	if (status == ARY_OK)
		status = ary_connection_request(connection, (const char *)path.data, request, err);
	ary_buf_release(&path);
	return status;
}

static bool append_chunk(void *context, struct ary_bytes bytes)
{
	struct ary_buf *page = context;

	return bytes.size <= PAGE_BYTES_MAX - page->size && ary_buf_append(page, bytes);
}

void ary_connection_collect(struct ary_connection *connection, struct ary_transfer_request *request)
{
	connection->page.size = 0;
	request->sink = append_chunk;
	request->sink_context = &connection->page;
}

bool ary_connection_got(const struct ary_connection *connection, enum ary_problem_kind kind)
{
	return ary_reply_is(&connection->transfer.reply, kind);
}

enum ary_exit ary_connection_report(const struct ary_connection *connection, const char *feature,
				    struct ary_error *err)
{
	if (feature != NULL && (ary_connection_got(connection, ARY_PROBLEM_METHOD_NOT_ALLOWED) ||
				ary_connection_got(connection, ARY_PROBLEM_UNKNOWN_PARAMETER)))
		return ary_complain(ARY_EXIT_STORE,
				    "%.100s: the server lacks %s; upgrade the server",
				    connection->server.url.base, feature);
	ary_transfer_note_foreign(&connection->transfer, err);
	return ary_local_refused(err);
}

enum ary_exit ary_connection_report_change(const struct ary_connection *connection,
					   const struct ary_change *change, const char *feature,
					   struct ary_error *err)
{
	if (ary_connection_got(connection, ARY_PROBLEM_KEY_NOT_FOUND))
		return ary_console_miss("Key not found", change->key);
	if (ary_connection_got(connection, ARY_PROBLEM_PRECONDITION_FAILED))
		return ary_local_conflict(change->key, change->if_seq);
	return ary_connection_report(connection, feature, err);
}

enum ary_exit ary_connection_report_foreign(const struct ary_connection *connection)
{
	return ary_complain(ARY_EXIT_STORE, "%.100s: " ARY_OTHER_SERVER,
			    connection->server.url.base);
}

const char *ary_connection_condition(uint64_t if_seq, char out[ARY_CONDITION_FIELD_BYTES])
{
	if (if_seq == 0)
		return "If-None-Match: *";
	(void)snprintf(out, ARY_CONDITION_FIELD_BYTES, "If-Match: \"%" PRIu64 "\"", if_seq);
	return out;
}
