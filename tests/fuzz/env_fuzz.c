/* SPDX-License-Identifier: MIT */
/* Promise: any text is a .env file or is refused with a line number, however it is split. */
/* Tier: asan */
#include "app/formats/env.h"
#include "base/charclass.h"
#include "fuzz/fuzz.h"
#include "lib/reading.h"

const char fuzz_name[] = "env";
const unsigned long fuzz_runs = 5000;

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	const struct ary_bytes input = {data, size};
	const struct ary_bytes text = {data, ary_utf8_span(input, ARY_STOPS_NONE)};
	struct reading whole = {.text = text};
	struct reading split = {.text = text, .chunk_bytes = 1 + size % 7};
	enum ary_status status = reading_run(&whole, ary_env_format());

	(void)ary_env_detect(input);
	ARY_CHECK(status == ARY_OK || (status == ARY_CORRUPT && whole.line > 0));
	ARY_CHECK(reading_run(&split, ary_env_format()) == status && split.line == whole.line);
	ARY_CHECK(ary_bytes_equal(ary_buf_view(&whole.lines), ary_buf_view(&split.lines)));
	reading_release(&whole);
	reading_release(&split);
	return 0;
}
