/* SPDX-License-Identifier: MIT */
/* Promise: only versions of the HTTP library that were tested are trusted to work as those do, and
 * all from 1.0 on are told to be strict. */
/* Tier: asan */
#include <string.h>

#include "http/loop.h"
#include "lib/test.h"

static const struct {
	const char *version;
	bool is_tested;
	bool is_strict;
} rows[] = {
	{"0.9.75", true, false},    {"0.9.76", false, false}, {"0.9.7", false, false},
	{"0.9.75.1", false, false}, {"1.0.0", false, true},   {"1.0.1", true, true},
	{"1.0.10", false, true},    {"1.1.0", false, true},   {"2.0.0", false, true},
	{"10.9.75", false, true},
};

TEST(libmicrohttpd_version_decides_if_it_counts_as_tested_and_as_safe_from_smuggling)
{
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ary_library library = ary_loop_library_of(rows[i].version);

		if (library.is_tested != rows[i].is_tested ||
		    library.is_strict != rows[i].is_strict)
			fail_msg("%s", rows[i].version);
	}
}
