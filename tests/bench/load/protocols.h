/* SPDX-License-Identifier: MIT */
/* What the files with the protocols of the load generator share. */
#ifndef ARY_TESTS_BENCH_LOAD_PROTOCOLS_H
#define ARY_TESTS_BENCH_LOAD_PROTOCOLS_H

#include "bench/load/load.h"

struct load_http_reply {
	long status;
	const char *body;
	size_t size;
};

/* Appends to the request. */
__attribute__((format(printf, 2, 3))) void load_add(struct load_exchange *exchange,
						    const char *format, ...);

/* Ends the request line, and adds the header fields. */
void load_add_head(struct load_exchange *exchange, size_t body_size);

/* Ends the process unless the reply IS_CORRECT. Returns true. */
bool load_expect(const struct load_exchange *exchange, bool is_correct);

/* Returns whether the reply is complete. */
bool load_parse_http(const struct load_exchange *exchange, struct load_http_reply *reply);

/* Returns the value of KEY, borrowed until the next call. */
const char *load_value_of(uint64_t key);

/* Writes the value of KEY, which is text, as the contents of a JSON string. Returns their end. */
char *load_escape_value(uint64_t key, char *out);

/* Returns a hash of BITS (data.c). */
uint64_t load_mix(uint64_t bits);

/* ---- Requests for many keys (lists.c) ---- */

/* Returns the protocol of the settings, borrowed for ever. NULL: it is for one key. */
const struct load_protocol *load_find_list_protocol(void);

/* The room that the keys and values of such a request or reply need; 0 for other protocols. */
size_t load_list_bytes(void);

#endif
