/* SPDX-License-Identifier: MIT */
/* Promise: any text is a .env file of Compose or is refused with a line number. If the format env
 * accepts a text with LF line ends and names no variable, both formats give the same values. */
/* Tier: asan */
#include "app/formats/compose.h"
#include "app/formats/env.h"
#include "base/charclass.h"
#include "fuzz/fuzz.h"
#include "lib/reading.h"

const char fuzz_name[] = "compose";
const unsigned long fuzz_runs = 5000;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct ary_bytes input = {data, size};
	const struct ary_bytes text = {data, ary_utf8_span(input, ARY_STOPS_NONE)};
	struct reading compose = {.text = text, .chunk_bytes = size % 7};
	struct reading env = {.text = text};
	enum ary_status status = reading_run(&compose, ary_compose_format());

	ARY_CHECK(status == ARY_OK ||
		  ((status == ARY_CORRUPT || status == ARY_TOO_LARGE) && compose.line > 0));
	if (reading_run(&env, ary_env_format()) == ARY_OK && env.omitted.size == 0 &&
	    status == ARY_OK && size > 0 && memchr(data, '\r', size) == NULL)
		ARY_CHECK(ary_bytes_equal(ary_buf_view(&env.lines), ary_buf_view(&compose.lines)));
	reading_release(&compose);
	reading_release(&env);
	return 0;
}
