/* SPDX-License-Identifier: MIT */
/* How the load generator asks each server, and which replies it accepts. */
#include "bench/load/protocols.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

void load_add(struct load_exchange *exchange, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	exchange->request_size += (size_t)vsnprintf(exchange->request + exchange->request_size,
						    load_buffer_bytes() - exchange->request_size,
						    format, arguments);
	va_end(arguments);
}

static void add_value(struct load_exchange *exchange)
{
	load_value(exchange->key, exchange->request + exchange->request_size);
	exchange->request_size += load_settings.bytes;
}

const char *load_value_of(uint64_t key)
{
	static char *value;

	if (value == NULL)
		value = load_alloc(load_settings.bytes);
	load_value(key, value);
	return value;
}

bool load_expect(const struct load_exchange *exchange, bool is_correct)
{
	if (!is_correct)
		load_die("wrong reply for key %" PRIu64 ": %.600s", exchange->key, exchange->reply);
	return true;
}

void load_add_head(struct load_exchange *exchange, size_t body_size)
{
	load_add(exchange, " HTTP/1.1\r\nHost: 127.0.0.1\r\n");
	if (load_token(exchange->key) != NULL)
		load_add(exchange, "Authorization: Bearer %s\r\n", load_token(exchange->key));
	if (load_settings.origin != NULL)
		load_add(exchange, "Origin: %s\r\n", load_settings.origin);
	if (exchange->is_write && load_settings.timing > 0)
		load_add(exchange, "Prefer: server-timing\r\n");
	if (body_size > 0)
		load_add(exchange, "Content-Length: %zu\r\n", body_size);
	load_add(exchange, "\r\n");
}

static bool allows_origin(const char *head, size_t size)
{
	static char field[LOAD_HEAD_BYTES_MAX];

	if (field[0] == '\0')
		snprintf(field, sizeof(field), "\r\nAccess-Control-Allow-Origin: %s\r\n",
			 load_settings.origin);
	return memmem(head, size, field, strlen(field)) != NULL;
}

bool load_parse_http(const struct load_exchange *exchange, struct load_http_reply *reply)
{
	static const char field[] = "\r\nContent-Length:";
	const char *end = memmem(exchange->reply, exchange->reply_size, "\r\n\r\n", 4);
	const char *length;
	size_t head_size;

	if (end == NULL)
		return false;
	reply->body = end + 4;
	head_size = (size_t)(reply->body - exchange->reply);
	reply->status = strtol(exchange->reply + strlen("HTTP/1.1"), NULL, 10);
	length = memmem(exchange->reply, head_size, field, strlen(field));
	load_expect(exchange, reply->status == 204 || (reply->status / 100 == 2 && length != NULL));
	if (load_settings.origin != NULL)
		load_expect(exchange, allows_origin(exchange->reply, head_size));
	reply->size = length != NULL ? strtoul(length + strlen(field), NULL, 10) : 0;
	return exchange->reply_size >= head_size + reply->size;
}

static void format_http(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_name(exchange->key, name);
	load_add(exchange, "%s /keys/%s", exchange->is_write ? "PUT" : "GET", name);
	if (exchange->is_write && load_settings.ttl > 0)
		load_add(exchange, "?ttl=%" PRIu64, load_settings.ttl);
	load_add_head(exchange, exchange->is_write ? load_settings.bytes : 0);
	if (exchange->is_write)
		add_value(exchange);
}

static void format_shared(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_name(0, name);
	load_add(exchange, "GET /keys/%s", name);
	load_add_head(exchange, 0);
}

static bool check_http_value(const struct load_exchange *exchange, uint64_t key)
{
	struct load_http_reply reply;

	return load_parse_http(exchange, &reply) &&
	       load_expect(exchange,
			   exchange->is_write || load_is_value(key, reply.body, reply.size));
}

static bool check_http(const struct load_exchange *exchange)
{
	return check_http_value(exchange, exchange->key);
}

/* bare_http has one reply for all keys. */
static bool check_bare(const struct load_exchange *exchange)
{
	return check_http_value(exchange, 0);
}

static void format_resp(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];
	char ttl[24];

	load_name(exchange->key, name);
	if (!exchange->is_write) {
		load_add(exchange, "*2\r\n$3\r\nGET\r\n$%zu\r\n%s\r\n", strlen(name), name);
		return;
	}
	load_add(exchange, "*%d\r\n$3\r\nSET\r\n$%zu\r\n%s\r\n$%" PRIu64 "\r\n",
		 load_settings.ttl > 0 ? 5 : 3, strlen(name), name, load_settings.bytes);
	add_value(exchange);
	load_add(exchange, "\r\n");
	if (load_settings.ttl > 0) {
		int size = snprintf(ttl, sizeof(ttl), "%" PRIu64, load_settings.ttl);

		load_add(exchange, "$2\r\nEX\r\n$%d\r\n%s\r\n", size, ttl);
	}
}

static bool check_resp(const struct load_exchange *exchange)
{
	const char *reply = exchange->reply;
	const char *end = memchr(reply, '\n', exchange->reply_size);
	size_t size = load_settings.bytes;

	if (end == NULL)
		return false;
	if (exchange->is_write)
		return load_expect(exchange, strcmp(reply, "+OK\r\n") == 0);
	load_expect(exchange, reply[0] == '$' && strtoul(reply + 1, NULL, 10) == size);
	return exchange->reply_size >= (size_t)(end + 1 - reply) + size + 2 &&
	       load_expect(exchange, load_is_value(exchange->key, end + 1, size));
}

static void format_http_incr(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_name(exchange->key, name);
	load_add(exchange, "POST /keys/%s?incr", name);
	load_add_head(exchange, 0);
}

static bool check_http_incr(const struct load_exchange *exchange)
{
	struct load_http_reply reply;

	return load_parse_http(exchange, &reply) &&
	       load_expect(exchange, strtol(reply.body, NULL, 10) > 0);
}

static void format_resp_incr(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_name(exchange->key, name);
	load_add(exchange, "*2\r\n$4\r\nINCR\r\n$%zu\r\n%s\r\n", strlen(name), name);
}

static bool check_resp_incr(const struct load_exchange *exchange)
{
	return memchr(exchange->reply, '\n', exchange->reply_size) != NULL &&
	       load_expect(exchange, exchange->reply[0] == ':');
}

/* Only writes. A slash would end the key. */
static void format_webdis(struct load_exchange *exchange)
{
	load_add(exchange, "PUT /SET/%s-%011" PRIu64, load_settings.prefix, exchange->key);
	load_add_head(exchange, load_settings.bytes);
	add_value(exchange);
}

static bool check_webdis(const struct load_exchange *exchange)
{
	struct load_http_reply reply;

	return load_parse_http(exchange, &reply) &&
	       load_expect(exchange, strstr(reply.body, "\"OK\"") != NULL);
}

/* A gRPC message begins with a flag for compression, and its size in four bytes. */
enum { GRPC_PREFIX_BYTES = 5 };

/* Begins a length-delimited field of Protocol Buffers. */
static void begin_field(struct load_exchange *exchange, int number, size_t size)
{
	exchange->request[exchange->request_size++] = (char)(number << 3 | 2);
	for (; size >= 0x80; size >>= 7)
		exchange->request[exchange->request_size++] = (char)(size | 0x80);
	exchange->request[exchange->request_size++] = (char)size;
}

/* A PutRequest, or a RangeRequest for one key, which is linearizable by default. */
static void format_etcd(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];
	uint32_t size;

	load_name(exchange->key, name);
	exchange->request_size = GRPC_PREFIX_BYTES;
	begin_field(exchange, 1, strlen(name));
	load_add(exchange, "%s", name);
	if (exchange->is_write) {
		begin_field(exchange, 2, load_settings.bytes);
		add_value(exchange);
	}
	size = htonl((uint32_t)(exchange->request_size - GRPC_PREFIX_BYTES));
	exchange->request[0] = 0;
	memcpy(exchange->request + 1, &size, sizeof(size));
}

/* The reply is complete, and grpc.c has checked its status. */
static bool check_etcd(const struct load_exchange *exchange)
{
	if (exchange->is_write)
		return load_expect(exchange, exchange->reply_size > GRPC_PREFIX_BYTES);
	return load_expect(exchange,
			   memmem(exchange->reply, exchange->reply_size,
				  load_value_of(exchange->key), load_settings.bytes) != NULL);
}

char *load_escape_value(uint64_t key, char *out)
{
	const char *value = load_value_of(key);

	for (size_t i = 0; i < load_settings.bytes; i++) {
		if (value[i] == '"' || value[i] == '\n')
			*out++ = '\\';
		*out++ = (char)(value[i] == '\n' ? 'n' : value[i]);
	}
	return out;
}

/* A line for POST /changes, of a value that is text. */
static void format_line(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];
	char *end;

	load_name(exchange->key, name);
	load_add(exchange, "{\"cmd\":\"Set\",\"key\":\"%s\",", name);
	/* Each key expires in a millisecond of its own. */
	if (load_settings.ttl > 0)
		load_add(exchange, "\"expires\":%" PRIu64 ",",
			 ((uint64_t)time(NULL) + load_settings.ttl) * 1000 + exchange->key);
	load_add(exchange, "\"value\":\"");
	end = load_escape_value(exchange->key, exchange->request + exchange->request_size);
	exchange->request_size = (size_t)(end - exchange->request);
	load_add(exchange, "\"}\n");
}

static bool check_line(const struct load_exchange *exchange)
{
	return load_expect(exchange, false);
}

const struct load_protocol *load_find_protocol(void)
{
	static const struct load_protocol protocols[] = {
		{"http", format_http, check_http},
		{"http-shared", format_shared, check_bare},
		{"bare", format_http, check_bare},
		{"resp", format_resp, check_resp},
		{"webdis", format_webdis, check_webdis},
		{"etcd", format_etcd, check_etcd},
		{"lines", format_line, check_line},
		{"http-incr", format_http_incr, check_http_incr},
		{"resp-incr", format_resp_incr, check_resp_incr},
	};

	for (size_t i = 0; i < sizeof(protocols) / sizeof(protocols[0]); i++) {
		if (strcmp(protocols[i].name, load_settings.protocol) == 0)
			return &protocols[i];
	}
	if (load_find_list_protocol() == NULL)
		load_die("there is no protocol %s", load_settings.protocol);
	return load_find_list_protocol();
}
