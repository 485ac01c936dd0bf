/* SPDX-License-Identifier: MIT */
/* The keys and values of the load generator, and the order in which it asks for them. */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "bench/load/protocols.h"

/* A value is a stamp with the number of its key, and then one of some bodies. Together the bodies
 * are too long for a branch predictor to learn, and short enough to compare replies quickly. */
enum { BODIES_BYTES = 2 << 20, ITEM_BYTES_MAX = 512 };

static const double zipf_theta = 0.99; /* as in YCSB */

static uint64_t random_state;
static char *bodies;
static size_t body_count, body_bytes;
static bool is_zipfian;
static double zipf_zeta, zipf_eta;

uint64_t load_mix(uint64_t bits)
{
	bits = (bits ^ (bits >> 30)) * 0xbf58476d1ce4e5b9;
	bits = (bits ^ (bits >> 27)) * 0x94d049bb133111eb;
	return bits ^ (bits >> 31);
}

/* SplitMix64 */
static uint64_t next_random(void)
{
	return load_mix(random_state += 0x9e3779b97f4a7c15);
}

static unsigned random_below(unsigned limit)
{
	return (unsigned)(next_random() % limit);
}

static const char *random_word(void)
{
	static const char *const words[] = {
		"open",	   "paid",  "shipped", "blue", "kitchen", "lamp",
		"express", "north", "garden",  "oak",  "small",	  "gift",
	};

	return words[random_below(sizeof(words) / sizeof(words[0]))];
}

/* A member of a JSON object. About every fifth byte is a quote. */
static size_t make_json_item(char *item)
{
	const char *state = random_word(), *tag = random_word(), *name = random_word();
	unsigned id = random_below(1000000), cents = random_below(50000);

	return (size_t)snprintf(
		item, ITEM_BYTES_MAX,
		"\"o%u\":{\"state\":\"%s\",\"cents\":%u,\"tags\":[\"%s\"],\"name\":\"%s\"},", id,
		state, cents, tag, name);
}

/* A word of Devanagari consonants and vowel signs, three bytes each, and a space or a newline. */
static size_t make_hindi_item(char *item)
{
	unsigned letters = 2 + random_below(5);
	size_t size = 0;

	for (unsigned i = 0; i < letters; i++) {
		unsigned point = i % 2 ? 0x93e + random_below(5) : 0x915 + random_below(36);

		item[size++] = (char)0xe0;
		item[size++] = (char)(0x80 | (point >> 6));
		item[size++] = (char)(0x80 | (point & 0x3f));
	}
	item[size++] = random_below(12) ? ' ' : '\n';
	return size;
}

/* Whole items as long as they fit, and then letters. Returns the size of the items. */
static size_t fill_with_items(char *body, size_t size, size_t (*make_item)(char *))
{
	char item[ITEM_BYTES_MAX];
	size_t filled = 0;

	for (size_t next = make_item(item); filled + next <= size; next = make_item(item)) {
		memcpy(body + filled, item, next);
		filled += next;
	}
	for (size_t i = filled; i < size; i++)
		body[i] = (char)('a' + random_below(26));
	return filled;
}

static void make_json(char *body)
{
	static const char last[] = {'"', 'n', 'o', 't', 'e', '"', ':', '"'};
	size_t filled = fill_with_items(body, body_bytes - sizeof(last) - 2, make_json_item);

	memmove(body + filled + sizeof(last), body + filled,
		body_bytes - sizeof(last) - 2 - filled);
	memcpy(body + filled, last, sizeof(last));
	body[body_bytes - 2] = '"';
	body[body_bytes - 1] = '}';
}

static void make_body(char *body)
{
	if (strcmp(load_settings.kind, "json") == 0) {
		make_json(body);
	} else if (strcmp(load_settings.kind, "hindi") == 0) {
		fill_with_items(body, body_bytes, make_hindi_item);
	} else if (strcmp(load_settings.kind, "binary") == 0) {
		for (size_t i = 0; i < body_bytes; i++)
			body[i] = (char)next_random();
	} else {
		load_die("kind must be json, hindi or binary");
	}
}

/* The method of Gray et al., "Quickly generating billion-record synthetic databases". */
static void init_zipfian(void)
{
	for (uint64_t rank = 1; rank <= load_settings.keys; rank++)
		zipf_zeta += pow((double)rank, -zipf_theta);
	zipf_eta = (1 - pow(2 / (double)load_settings.keys, 1 - zipf_theta)) /
		   (1 - (1 + pow(2, -zipf_theta)) / zipf_zeta);
}

static uint64_t draw_zipfian(void)
{
	double u = (double)(next_random() >> 11) * 0x1p-53;

	if (u * zipf_zeta < 1)
		return 0;
	if (u * zipf_zeta < 1 + pow(2, -zipf_theta))
		return 1;
	return (uint64_t)((double)load_settings.keys *
			  pow(zipf_eta * (u - 1) + 1, 1 / (1 - zipf_theta)));
}

static char **tokens;
static size_t token_count;

/* Reads a token for each key, or all tokens if there are fewer. */
static void read_tokens(void)
{
	FILE *file = fopen(load_settings.tokens, "r");
	size_t size = 0;
	char *line = NULL;

	tokens = load_alloc(load_settings.keys * sizeof(*tokens));
	while (file != NULL && token_count < load_settings.keys && getline(&line, &size, file) > 0)
		tokens[token_count++] = strndup(line, strcspn(line, "\n"));
	if (token_count == 0)
		load_die("%s has no token", load_settings.tokens);
	free(line);
	fclose(file);
}

const char *load_token(uint64_t key)
{
	return token_count > 0 ? tokens[key % token_count] : load_settings.token;
}

void load_init_data(void)
{
	if (load_settings.tokens != NULL)
		read_tokens();
	body_bytes = load_settings.bytes - LOAD_STAMP_BYTES;
	body_count = BODIES_BYTES / body_bytes + 1;
	bodies = load_alloc(body_count * body_bytes);
	for (size_t i = 0; i < body_count; i++)
		make_body(bodies + i * body_bytes);
	random_state = load_settings.seed << 32;
	is_zipfian = strcmp(load_settings.distribution, "zipfian") == 0;
	if (is_zipfian)
		init_zipfian();
	else if (strcmp(load_settings.distribution, "uniform") != 0)
		load_die("distribution must be uniform or zipfian");
}

uint64_t load_scatter(uint64_t position)
{
	/* A prime above any number of keys. */
	return position * 2654435761 % load_settings.keys;
}

void load_draw(struct load_exchange *exchange)
{
	/* Twice, or the popular keys would be neighbours in the log. */
	exchange->key = is_zipfian ? load_scatter(load_scatter(draw_zipfian()))
				   : next_random() % load_settings.keys;
	exchange->is_write = random_below(100) < load_settings.writes;
}

void load_name(uint64_t key, char name[LOAD_KEY_BYTES_MAX])
{
	if (token_count > 0)
		snprintf(name, LOAD_KEY_BYTES_MAX, "%s/%u/doc", load_settings.prefix,
			 (unsigned)key);
	else if (load_settings.users > 0)
		snprintf(name, LOAD_KEY_BYTES_MAX, "%s/%u/%07u", load_settings.prefix,
			 (unsigned)(key % load_settings.users), (unsigned)key);
	else
		snprintf(name, LOAD_KEY_BYTES_MAX, "%s/%03u/%07u", load_settings.prefix,
			 (unsigned)(key % 1000), (unsigned)key);
}

static void write_stamp(uint64_t key, char *stamp)
{
	static const char empty[LOAD_STAMP_BYTES + 1] = "{\"id\":\"0000000\",";

	memcpy(stamp, empty, LOAD_STAMP_BYTES);
	for (char *digit = stamp + LOAD_STAMP_BYTES - 3; key > 0; key /= 10)
		*digit-- = (char)('0' + key % 10);
}

void load_value(uint64_t key, char *value)
{
	write_stamp(key, value);
	memcpy(value + LOAD_STAMP_BYTES, bodies + key % body_count * body_bytes, body_bytes);
}

bool load_is_value(uint64_t key, const char *value, size_t size)
{
	char stamp[LOAD_STAMP_BYTES];

	write_stamp(key, stamp);
	return size == load_settings.bytes && memcmp(value, stamp, sizeof(stamp)) == 0 &&
	       memcmp(value + sizeof(stamp), bodies + key % body_count * body_bytes, body_bytes) ==
		       0;
}
