/* SPDX-License-Identifier: MIT */
/* The protocols of the load generator that ask for many keys at once. Values must be text.
 *
 *   http-multiget, resp-multiget   100 different keys with their values: GET /keys?key=, or MGET
 *   http-list                      the first page of 100 keys, without values
 *   http-count                     the number of keys below PREFIX/000/ */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "bench/load/protocols.h"

/* GROUPS is the number of folders below the prefix; see load_name. */
enum { PAGE_KEYS = 100, GROUPS = 1000, ITEM_BYTES_MAX = 2 * LOAD_KEY_BYTES_MAX };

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

/* Returns key I of the multi-get of EXCHANGE. Each comes from its own hundredth of all keys,
 * because a server may answer a repeated key only once. */
static uint64_t key_at(const struct load_exchange *exchange, unsigned i)
{
	uint64_t slice = load_settings.keys / PAGE_KEYS;

	return i * slice + load_mix(exchange->key * PAGE_KEYS + i) % slice;
}

static void format_multiget(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_add(exchange, "GET /keys?include=value");
	for (unsigned i = 0; i < PAGE_KEYS; i++) {
		load_name(key_at(exchange, i), name);
		load_add(exchange, "&key=%s", name);
	}
	load_add_head(exchange, 0);
}

static bool check_multiget(const struct load_exchange *exchange)
{
	static char *escaped;
	struct load_http_reply reply;

	if (!load_parse_http(exchange, &reply))
		return false;
	struct reader reader = {exchange, reply.body};

	if (escaped == NULL)
		escaped = load_alloc(load_buffer_bytes());
	for (unsigned i = 0; i < PAGE_KEYS; i++) {
		take_key(&reader, i, key_at(exchange, i));
		take(&reader, ",\"value\":\"");
		*load_escape_value(key_at(exchange, i), escaped) = '\0';
		take(&reader, escaped);
		take(&reader, "\"");
	}
	return load_expect(exchange, strcmp(reader.at, "}],\"prefixes\":[],\"next\":null}\n") == 0);
}

static void format_mget(struct load_exchange *exchange)
{
	char name[LOAD_KEY_BYTES_MAX];

	load_add(exchange, "*%d\r\n$4\r\nMGET\r\n", PAGE_KEYS + 1);
	for (unsigned i = 0; i < PAGE_KEYS; i++) {
		load_name(key_at(exchange, i), name);
		load_add(exchange, "$%zu\r\n%s\r\n", strlen(name), name);
	}
}

static bool check_mget(const struct load_exchange *exchange)
{
	struct reader reader = {exchange, exchange->reply};
	const char *end = exchange->reply + exchange->reply_size;
	char count[24], length[24];
	size_t count_size = (size_t)snprintf(count, sizeof(count), "*%d\r\n", PAGE_KEYS);
	size_t length_size =
		(size_t)snprintf(length, sizeof(length), "$%" PRIu64 "\r\n", load_settings.bytes);

	if (exchange->reply_size < count_size)
		return false;
	take(&reader, count);
	/* A missing key makes the reply short, so a part of a reply is checked too. */
	for (unsigned i = 0; i < PAGE_KEYS; i++) {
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
	load_add(exchange, "GET /keys?prefix=%s/&limit=%d", load_settings.prefix, PAGE_KEYS);
	load_add_head(exchange, 0);
}

static bool check_list(const struct load_exchange *exchange)
{
	struct load_http_reply reply;
	uint64_t key = 0;

	if (!load_parse_http(exchange, &reply))
		return false;
	struct reader reader = {exchange, reply.body};

	for (unsigned i = 0; i < PAGE_KEYS; i++) {
		take_key(&reader, i, key);
		key = key + GROUPS < load_settings.keys ? key + GROUPS : key % GROUPS + 1;
	}
	take(&reader, "}],\"prefixes\":[],\"next\":\"");
	return true;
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

const struct load_protocol *load_find_list_protocol(void)
{
	static const struct load_protocol protocols[] = {
		{"http-multiget", format_multiget, check_multiget},
		{"resp-multiget", format_mget, check_mget},
		{"http-list", format_list, check_list},
		{"http-count", format_count, check_count},
	};

	for (size_t i = 0; i < sizeof(protocols) / sizeof(protocols[0]); i++) {
		if (strcmp(protocols[i].name, load_settings.protocol) != 0)
			continue;
		if (load_settings.keys <= PAGE_KEYS)
			load_die("%s needs more than %d keys", protocols[i].name, PAGE_KEYS);
		return &protocols[i];
	}
	return NULL;
}

size_t load_list_bytes(void)
{
	static size_t bytes = SIZE_MAX;

	if (bytes == SIZE_MAX)
		bytes = load_find_list_protocol() != NULL
				? PAGE_KEYS * (ITEM_BYTES_MAX + 2 * load_settings.bytes)
				: 0;
	return bytes;
}
