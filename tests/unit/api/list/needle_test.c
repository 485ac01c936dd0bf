/* SPDX-License-Identifier: MIT */
/* Promise: a needle is found exactly where it occurs, whatever the case of its ASCII letters. */
/* Tier: tsan_soak */
#include "api/list/needle.h"

#include <ctype.h>

#include "lib/test.h"

/* Spells the bits of NUMBER below its highest one with the two LETTERS. */
static struct ary_bytes spell(unsigned number, const char *letters, char out[16])
{
	size_t size = 0;

	for (; number > 1; number /= 2)
		out[size++] = letters[number % 2];
	out[size] = '\0';
	return ary_bytes_of(out);
}

TEST(substring_search_matches_strcasestr_on_all_short_two_letter_strings)
{
	char text[16], key[16];

	for (unsigned i = 1; i < 1 << 8; i++) {
		struct ary_needle *needle = ary_needle_create(spell(i, "aB", text));

		for (unsigned j = 1; j < 1 << 11; j++) {
			bool is_found = ary_needle_is_in(needle, spell(j, "Ab", key));

			assert_int_equal(is_found, strcasestr(key, text) != NULL);
		}
		free(needle);
	}
}

TEST(substring_search_ignores_case_only_for_ascii_letters)
{
	for (unsigned i = 0; i <= UINT8_MAX; i++) {
		const uint8_t text = (uint8_t)i;
		struct ary_needle *needle = ary_needle_create((struct ary_bytes){&text, 1});

		for (unsigned j = 0; j <= UINT8_MAX; j++) {
			const uint8_t key = (uint8_t)j;

			assert_int_equal(ary_needle_is_in(needle, (struct ary_bytes){&key, 1}),
					 tolower(text) == tolower(key));
		}
		free(needle);
	}
}
