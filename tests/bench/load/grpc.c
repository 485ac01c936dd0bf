/* SPDX-License-Identifier: MIT */
#include "bench/load/grpc.h"

#include <errno.h>
#include <nghttp2/nghttp2.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

enum { BUFFER_BYTES = 256 << 10, WINDOW_BYTES = 1 << 30 };

static nghttp2_session *session;
static FILE *output;

/* The streams that have closed during one load_grpc_receive. */
static struct epoll_event *closed;
static int closed_count;

static void check_http2(ssize_t result)
{
	if (result < 0)
		load_die("HTTP/2: %s", nghttp2_strerror((int)result));
}

static ssize_t read_request(nghttp2_session *from, int32_t id, uint8_t *bytes, size_t room,
			    uint32_t *flags, nghttp2_data_source *source, void *context)
{
	struct load_connection *stream = nghttp2_session_get_stream_user_data(from, id);
	size_t left = stream->exchange.request_size - stream->call.sent_bytes;
	size_t size = left < room ? left : room;

	(void)source;
	(void)context;
	memcpy(bytes, stream->exchange.request + stream->call.sent_bytes, size);
	stream->call.sent_bytes += size;
	if (left <= room)
		*flags |= NGHTTP2_DATA_FLAG_EOF;
	return (ssize_t)size;
}

static int on_header(nghttp2_session *from, const nghttp2_frame *frame, nghttp2_rcbuf *name_buffer,
		     nghttp2_rcbuf *value_buffer, uint8_t flags, void *context)
{
	struct load_connection *stream =
		nghttp2_session_get_stream_user_data(from, frame->hd.stream_id);
	const char *name = (const char *)nghttp2_rcbuf_get_buf(name_buffer).base;
	const char *value = (const char *)nghttp2_rcbuf_get_buf(value_buffer).base;

	(void)flags;
	(void)context;
	if (strcmp(name, "grpc-status") == 0)
		stream->call.is_ok = strcmp(value, "0") == 0;
	if (strcmp(name, "grpc-message") == 0 && *value != '\0')
		load_die("gRPC: %s", value);
	return 0;
}

static int on_data(nghttp2_session *from, uint8_t flags, int32_t id, const uint8_t *bytes,
		   size_t size, void *context)
{
	struct load_connection *stream = nghttp2_session_get_stream_user_data(from, id);
	struct load_exchange *exchange = &stream->exchange;

	(void)flags;
	(void)context;
	if (exchange->reply_size + size >= load_buffer_bytes())
		load_die("a reply is too long");
	memcpy(exchange->reply + exchange->reply_size, bytes, size);
	exchange->reply_size += size;
	exchange->reply[exchange->reply_size] = '\0';
	return 0;
}

static int on_close(nghttp2_session *from, int32_t id, uint32_t error, void *context)
{
	struct load_connection *stream = nghttp2_session_get_stream_user_data(from, id);

	(void)context;
	if (!stream->call.is_ok)
		load_die("a gRPC call has failed (HTTP/2: %s)", nghttp2_http2_strerror(error));
	closed[closed_count++].data.ptr = stream;
	return 0;
}

void load_grpc_start(int fd)
{
	static char buffer[BUFFER_BYTES];
	const nghttp2_settings_entry window = {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_BYTES};
	nghttp2_session_callbacks *callbacks;

	output = fdopen(fd, "w");
	if (output == NULL)
		load_die("fdopen: %s", strerror(errno));
	setvbuf(output, buffer, _IOFBF, sizeof(buffer));
	check_http2(nghttp2_session_callbacks_new(&callbacks));
	nghttp2_session_callbacks_set_on_header_callback2(callbacks, on_header);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
	check_http2(nghttp2_session_client_new(&session, callbacks, NULL));
	nghttp2_session_callbacks_del(callbacks);
	check_http2(nghttp2_submit_settings(session, 0, &window, 1));
	check_http2(nghttp2_session_set_local_window_size(session, 0, 0, WINDOW_BYTES));
}

bool load_grpc_is_started(void)
{
	return session != NULL;
}

/* nghttp2 wants strings that are not const. */
#define FIELD(name, value) \
	((nghttp2_nv){(uint8_t[]){name}, (uint8_t[]){value}, strlen(name), strlen(value), 0})

void load_grpc_submit(struct load_connection *stream)
{
	const nghttp2_data_provider body = {.read_callback = read_request};
	const nghttp2_nv fields[] = {
		FIELD(":method", "POST"),
		FIELD(":scheme", "http"),
		stream->exchange.is_write ? FIELD(":path", "/etcdserverpb.KV/Put")
					  : FIELD(":path", "/etcdserverpb.KV/Range"),
		FIELD(":authority", "127.0.0.1"),
		FIELD("content-type", "application/grpc"),
		FIELD("te", "trailers"),
	};

	stream->call = (struct load_call){0};
	check_http2(nghttp2_submit_request(session, NULL, fields,
					   sizeof(fields) / sizeof(fields[0]), &body, stream));
}

void load_grpc_flush(void)
{
	const uint8_t *bytes;
	ssize_t size;

	while ((size = nghttp2_session_mem_send(session, &bytes)) > 0)
		fwrite(bytes, 1, (size_t)size, output);
	check_http2(size);
	if (fflush(output) != 0 || ferror(output))
		load_die("send: %s", strerror(errno));
}

int load_grpc_receive(struct epoll_event events[LOAD_EVENTS_MAX])
{
	static uint8_t bytes[BUFFER_BYTES];
	ssize_t size = recv(fileno(output), bytes, sizeof(bytes), 0);

	if (size <= 0)
		load_die("the server closed the connection");
	closed = events;
	closed_count = 0;
	check_http2(nghttp2_session_mem_recv(session, bytes, (size_t)size));
	return closed_count;
}
