/* SPDX-License-Identifier: MIT */
/* The load generator of script/bench: the same keys and values for each server, in its protocol.
 * Every function ends the process if it fails. */
#ifndef ARY_TESTS_BENCH_LOAD_LOAD_H
#define ARY_TESTS_BENCH_LOAD_LOAD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { LOAD_KEY_BYTES_MAX = 64, LOAD_STAMP_BYTES = 16, LOAD_HEAD_BYTES_MAX = 4096 };
enum { LOAD_CONNECTIONS_MAX = 1000 };

/* main.c explains each setting. */
struct load_settings {
	const char *protocol, *prefix, *kind, *distribution, *token, *tokens, *origin;
	uint64_t port, tls, keys, users, bytes, ttl, page;
	uint64_t connections, ms, writes, pause_us, rate, seed, timing;
};

/* A request for one key. The buffers have load_buffer_bytes. */
struct load_exchange {
	uint64_t key;
	bool is_write;
	char *request, *reply;
	size_t request_size, reply_size;
};

struct load_protocol {
	const char *name;
	void (*format)(struct load_exchange *exchange);
	/* Returns whether the reply is complete. A wrong reply ends the process. */
	bool (*check)(const struct load_exchange *exchange);
};

extern struct load_settings load_settings;

__attribute__((noreturn, format(printf, 1, 2))) void load_die(const char *format, ...);

/* Returns owned zeros. */
void *load_alloc(size_t size);

/* Enough for any request or reply, also if its value is escaped. */
size_t load_buffer_bytes(void);

/* Prepares the values and the key distribution. Call it before the functions below. */
void load_init_data(void);

/* Returns the key at POSITION of a scattered order in which each key comes once. */
uint64_t load_scatter(uint64_t position);

/* Chooses the key by the distribution, and whether to write it. */
void load_draw(struct load_exchange *exchange);

/* Returns the token for requests about KEY, borrowed for ever. NULL: there is none. */
const char *load_token(uint64_t key);

void load_name(uint64_t key, char name[LOAD_KEY_BYTES_MAX]);

/* Writes the value of KEY, which depends only on the key and the settings. */
void load_value(uint64_t key, char *value);

bool load_is_value(uint64_t key, const char *value, size_t size);

/* Returns the protocol of the settings, borrowed for ever. */
const struct load_protocol *load_find_protocol(void);

/* Sends requests and prints the result. IS_FILL: one request for each key, without a time
 * limit. */
void load_run(bool is_fill);

/* Sends requests at a fixed rate, and prints a line for each. */
void load_run_open(void);

#endif
