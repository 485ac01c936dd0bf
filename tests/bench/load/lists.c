/* SPDX-License-Identifier: MIT */
/* The protocols of the load generator for many keys at once. Values must be text. All but the count
 * have as many keys as the setting `page` says.
 *
 *   http-multiget, resp-multiget   different keys with their values: GET /keys?key=, or MGET
 *   http-list                      the first page of a list, without values
 *   http-range, http-range-values  a page that starts at a random key, without or with values
 *   http-count                     the number of keys below PREFIX/000/
 *   http-batch, resp-batch         a transaction that writes different keys: POST /changes, or MSET
 *   http-batch-checked             the same with a TTL and a type for each value, and ten Checks */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/load/protocols.h"

/* GROUPS is the number of folders below the prefix; see load_name. */
enum { GROUPS = 1000, CHECKS = 10, ITEM_BYTES_MAX = 4 * LOAD_KEY_BYTES_MAX };

/* The part of a reply that is not checked yet. A NUL follows it. */
struct reader {
	const struct load_exchange *exchange;
	const char *at;
};

static void take(struct reader *reader, const char *text)
{
	size_t size = strlen(text);

	load_expect(reader->exchange, strncmp(reader->at, text, size) == 0);
	reader->at += size;
}

/* Takes the object of KEY, number I of a page, up to and including its size. */
static void take_key(struct reader *reader, unsigned i, uint64_t key)
{
	char text[LOAD_KEY_BYTES_MAX];

	take(reader, i == 0 ? "{\"keys\":[{\"key\":\"" : "},{\"key\":\"");
	load_name(key, text);
	take(reader, text);
	take(reader, "\",\"seq\":");
	reader->at += strspn(reader->at, "0123456789");
	snprintf(text, sizeof(text), ",\"size\":%" PRIu64, load_settings.bytes);
	take(reader, text);
}

/* Returns the value of KEY as the contents of a JSON string, borrowed until the next call. */
static const char *escaped_value(uint64_t key)
{
	static char *escaped;

	if (escaped == NULL)
		escaped = load_alloc(load_buffer_bytes());
	*load_escape_value(key, escaped) = '\0';
	return escaped;
}

static void take_value(struct reader *reader, uint64_t key)
{
	take(reader, ",\"value\":\"");
	take(reader, escaped_value(key));
	take(reader, "\"");
}

/* Returns key I of the multi-get or transaction of EXCHANGE. Each comes from its own slice of all
 * keys, because a server may answer a repeated key only once. */
static uint64_t key_at(const struct load_exchange *exchange, unsigned i)
{
	uint64_t slice = load_settings.page > 0 ? load_settings.keys / load_settings.page : 0;

	if (slice == 0)
		load_die("page must be from 1 to keys");
	return i * slice + load_mix(exchange->key * load_settings.page + i) % slice;
}

static void format_multiget(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_add(exchange, "GET /keys?include=value");
	for (unsigned i = 0; i < load_settings.page; i++) {
		load_name(key_at(exchange, i), name);
		load_add(exchange, "&key=%s", name);
	}
	load_add_head(exchange, 0);
}

static bool check_multiget(const struct load_exchange *exchange)
{
	struct load_http_reply reply;

	if (!load_parse_http(exchange, &reply))
		return false;
	struct reader reader = {exchange, reply.body};

	for (unsigned i = 0; i < load_settings.page; i++) {
		take_key(&reader, i, key_at(exchange, i));
		take_value(&reader, key_at(exchange, i));
	}
	return load_expect(exchange, strcmp(reader.at, "}],\"prefixes\":[],\"next\":null}\n") == 0);
}

static void format_mget(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_add(exchange, "*%" PRIu64 "\r\n$4\r\nMGET\r\n", load_settings.page + 1);
	for (unsigned i = 0; i < load_settings.page; i++) {
		load_name(key_at(exchange, i), name);
		load_add(exchange, "$%zu\r\n%s\r\n", strlen(name), name);
	}
}

static bool check_mget(const struct load_exchange *exchange)
{
	struct reader reader = {exchange, exchange->reply};
	const char *end = exchange->reply + exchange->reply_size;
	char count[24], length[24];
	size_t count_size =
		(size_t)snprintf(count, sizeof(count), "*%" PRIu64 "\r\n", load_settings.page);
	size_t length_size =
		(size_t)snprintf(length, sizeof(length), "$%" PRIu64 "\r\n", load_settings.bytes);

	if (exchange->reply_size < count_size)
		return false;
	take(&reader, count);
	/* A missing key makes the reply short, so a part of a reply is checked too. */
	for (unsigned i = 0; i < load_settings.page; i++) {
		if ((size_t)(end - reader.at) < length_size + load_settings.bytes + 2)
			return !load_expect(exchange, strstr(reader.at, "$-1\r\n") == NULL);
		take(&reader, length);
		load_expect(exchange,
			    load_is_value(key_at(exchange, i), reader.at, load_settings.bytes));
		reader.at += load_settings.bytes;
		take(&reader, "\r\n");
	}
	return load_expect(exchange, reader.at == end);
}

static void format_list(struct load_exchange *exchange)
{
	load_add(exchange, "GET /keys?prefix=%s/&limit=%" PRIu64, load_settings.prefix,
		 load_settings.page);
	load_add_head(exchange, 0);
}

/* Checks a page that begins with KEY, and is not the last. */
static bool check_page(const struct load_exchange *exchange, uint64_t key, bool has_values)
{
	struct load_http_reply reply;

	if (!load_parse_http(exchange, &reply))
		return false;
	struct reader reader = {exchange, reply.body};

	for (unsigned i = 0; i < load_settings.page; i++) {
		take_key(&reader, i, key);
		if (has_values)
			take_value(&reader, key);
		key = key + GROUPS < load_settings.keys ? key + GROUPS : key % GROUPS + 1;
	}
	take(&reader, "}],\"prefixes\":[],\"next\":\"");
	return true;
}

static bool check_list(const struct load_exchange *exchange)
{
	return check_page(exchange, 0, false);
}

/* Returns the first key of the range of EXCHANGE. More than a page of keys follows it. */
static uint64_t start_of(const struct load_exchange *exchange)
{
	uint64_t group = exchange->key % GROUPS;

	if (load_settings.keys < 2 * (GROUPS + load_settings.page))
		load_die("a range needs more keys");
	return exchange->key - group +
	       group % (GROUPS - 2 - load_settings.page / (load_settings.keys / GROUPS));
}

static void add_range(struct load_exchange *exchange, const char *parameters)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_name(start_of(exchange), name);
	load_add(exchange, "GET /keys?start=%s&limit=%" PRIu64 "%s", name, load_settings.page,
		 parameters);
	load_add_head(exchange, 0);
}

static void format_range(struct load_exchange *exchange)
{
	add_range(exchange, "");
}

static bool check_range(const struct load_exchange *exchange)
{
	return check_page(exchange, start_of(exchange), false);
}

static void format_range_values(struct load_exchange *exchange)
{
	add_range(exchange, "&include=value");
}

static bool check_range_values(const struct load_exchange *exchange)
{
	return check_page(exchange, start_of(exchange), true);
}

static void format_count(struct load_exchange *exchange)
{
	load_add(exchange, "GET /keys?count&prefix=%s/000/", load_settings.prefix);
	load_add_head(exchange, 0);
}

static bool check_count(const struct load_exchange *exchange)
{
	struct load_http_reply reply;
	char expected[ITEM_BYTES_MAX];

	snprintf(expected, sizeof(expected), "{\"count\":%" PRIu64 "}\n",
		 (load_settings.keys + GROUPS - 1) / GROUPS);
	return load_parse_http(exchange, &reply) &&
	       load_expect(exchange, strcmp(reply.body, expected) == 0);
}

/* Each Set gets the members FIELDS. The Checks require that some locks do not exist. */
static void add_batch(struct load_exchange *exchange, const char *fields, unsigned check_count)
{
	static struct load_exchange body;
	char name[LOAD_KEY_BYTES_MAX];

	if (body.request == NULL)
		body.request = load_alloc(load_buffer_bytes());
	body.request_size = 0;
	for (unsigned i = 0; i < load_settings.page; i++) {
		load_name(key_at(exchange, i), name);
		load_add(&body, "%c{\"cmd\":\"Set\",\"key\":\"%s\",%s\"value\":\"%s\"}",
			 i == 0 ? '[' : ',', name, fields, escaped_value(key_at(exchange, i)));
	}
	for (unsigned i = 0; i < check_count; i++)
		load_add(&body, ",{\"cmd\":\"Check\",\"key\":\"lock/%" PRIu64 "\",\"if_seq\":0}",
			 key_at(exchange, i));
	load_add(&body, "]");
	load_add(exchange, "POST /changes");
	load_add_head(exchange, body.request_size);
	load_add(exchange, "%s", body.request);
}

/* Each Set has a later revision than the one before. A Check has none. */
static bool check_seqs(const struct load_exchange *exchange, unsigned check_count)
{
	struct load_http_reply reply;
	uint64_t last_seq = 0;

	if (!load_parse_http(exchange, &reply))
		return false;
	struct reader reader = {exchange, reply.body};

	for (unsigned i = 0; i < load_settings.page; i++) {
		uint64_t seq;

		take(&reader, i == 0 ? "{\"seqs\":[" : ",");
		seq = strtoull(reader.at, NULL, 10);
		load_expect(exchange, seq > last_seq);
		last_seq = seq;
		reader.at += strspn(reader.at, "0123456789");
	}
	for (unsigned i = 0; i < check_count; i++)
		take(&reader, ",null");
	return load_expect(exchange, strcmp(reader.at, "]}\n") == 0);
}

static void format_batch(struct load_exchange *exchange)
{
	add_batch(exchange, "", 0);
}

static bool check_batch(const struct load_exchange *exchange)
{
	return check_seqs(exchange, 0);
}

static void format_checked_batch(struct load_exchange *exchange)
{
	add_batch(exchange, "\"ttl\":86400,\"type\":\"application/json\",", CHECKS);
}

static bool check_checked_batch(const struct load_exchange *exchange)
{
	return check_seqs(exchange, CHECKS);
}

static void format_mset(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_add(exchange, "*%" PRIu64 "\r\n$4\r\nMSET\r\n", 2 * load_settings.page + 1);
	for (unsigned i = 0; i < load_settings.page; i++) {
		load_name(key_at(exchange, i), name);
		load_add(exchange, "$%zu\r\n%s\r\n$%" PRIu64 "\r\n%.*s\r\n", strlen(name), name,
			 load_settings.bytes, (int)load_settings.bytes,
			 load_value_of(key_at(exchange, i)));
	}
}

static bool check_mset(const struct load_exchange *exchange)
{
	return strchr(exchange->reply, '\n') != NULL &&
	       load_expect(exchange, strcmp(exchange->reply, "+OK\r\n") == 0);
}

const struct load_protocol *load_find_list_protocol(void)
{
	static const struct load_protocol protocols[] = {
		{"http-multiget", format_multiget, check_multiget},
		{"resp-multiget", format_mget, check_mget},
		{"http-list", format_list, check_list},
		{"http-range", format_range, check_range},
		{"http-range-values", format_range_values, check_range_values},
		{"http-count", format_count, check_count},
		{"http-batch", format_batch, check_batch},
		{"http-batch-checked", format_checked_batch, check_checked_batch},
		{"resp-batch", format_mset, check_mset},
	};

	for (size_t i = 0; i < sizeof(protocols) / sizeof(protocols[0]); i++) {
		if (strcmp(protocols[i].name, load_settings.protocol) != 0)
			continue;
		if (load_settings.keys <= load_settings.page)
			load_die("%s needs more than %" PRIu64 " keys", protocols[i].name,
				 load_settings.page);
		return &protocols[i];
	}
	return NULL;
}

size_t load_list_bytes(void)
{
	static size_t bytes = SIZE_MAX;

	if (bytes == SIZE_MAX)
		bytes = load_find_list_protocol() != NULL
				? load_settings.page * (ITEM_BYTES_MAX + 2 * load_settings.bytes)
				: 0;
	return bytes;
}
