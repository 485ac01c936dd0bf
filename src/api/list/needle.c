/* SPDX-License-Identifier: MIT */
#include "api/list/needle.h"

#include "base/alloc.h"

/* State N: the last N bytes were the first N bytes of the needle. */
struct state {
	uint8_t expected; /* in lower case */
	size_t fallback;  /* the highest lower state that holds too */
};

struct ary_needle {
	size_t size;
	struct state states[];
};

static uint8_t to_lower(uint8_t byte)
{
	return byte >= 'A' && byte <= 'Z' ? (uint8_t)(byte | 0x20) : byte;
}

static inline size_t next_state(const struct ary_needle *needle, size_t state, uint8_t byte)
{
	while (needle->states[state].expected != to_lower(byte)) {
		if (state == 0)
			return 0;
		state = needle->states[state].fallback;
	}
	return state + 1;
}

struct ary_needle *ary_needle_create(struct ary_bytes text)
{
	struct ary_needle *needle =
		ary_try_alloc(sizeof(*needle) + text.size * sizeof(needle->states[0]));
	size_t fallback = 0;

	if (needle == NULL)
		return NULL;
	needle->size = text.size;
	for (size_t i = 0; i < text.size; i++) {
		needle->states[i] = (struct state){to_lower(text.data[i]), fallback};
		if (i > 0)
			fallback = next_state(needle, fallback, text.data[i]);
	}
	return needle;
}

bool ary_needle_is_in(const struct ary_needle *needle, struct ary_bytes bytes)
{
	size_t state = 0;

	for (size_t i = 0; i < bytes.size && state < needle->size; i++)
		state = next_state(needle, state, bytes.data[i]);
	return state == needle->size;
}
