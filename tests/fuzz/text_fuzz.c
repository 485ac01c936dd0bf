/* SPDX-License-Identifier: MIT */
/* Promise: importing any bytes is safe, and gives the same changes at any chunk size and on both
 * paths of the decoder. Reading the bytes as a batch is safe too, and both paths agree.
 *
 * The first byte says how long the chunks are; the rest is the text. */
/* Tier: asan */
#include <string.h>

#include "change/array.h"
#include "change/change.h"
#include "change/object_splitter.h"
#include "change/transcode.h"
#include "fuzz/fuzz.h"
#include "lib/change_paths.h"

const char fuzz_name[] = "text";
const unsigned long fuzz_runs = 20000;

/* Recodes INPUT, CHUNK bytes at a time, and appends the text to OUT. */
static enum ary_status recode(struct ary_bytes input, size_t chunk, struct ary_buf *out)
{
	struct ary_transcoder recode = {.form = ARY_TRANSCODE_UNKNOWN};
	enum ary_status status = ARY_OK;

	while (input.size > 0 && status == ARY_OK) {
		struct ary_bytes part = fuzz_take(&input, chunk);
		struct ary_bytes text = part;

		while (status == ARY_OK && (part.size > 0 || text.size > 0)) {
			status = ary_transcode_next(&recode, &part, &text, NULL);
			if (status == ARY_OK)
				ARY_CHECK(ary_buf_append(out, text));
		}
	}
	if (status == ARY_OK)
		status = ary_transcode_finish(&recode, NULL);
	ary_transcode_release(&recode);
	ARY_CHECK(status == ARY_OK || status == ARY_CORRUPT);
	return status;
}

/* Returns the size of the object at the front of TEXT, which comes CHUNK bytes at a time. */
static size_t scan(struct ary_bytes text, size_t chunk, struct ary_object_scan *out)
{
	struct ary_object_scan scan = {.has_ended = false};
	size_t size = 0;

	while (!scan.has_ended && size < text.size) {
		size_t left = text.size - size;
		size_t taken = ary_object_scan(
			&scan, (struct ary_bytes){text.data + size, chunk < left ? chunk : left});

		ARY_CHECK(taken > 0 || scan.has_ended);
		size += taken;
	}
	*out = scan;
	return size;
}

/* Reads TEXT, an object or what should be one, as a line. */
static void decode(struct ary_bytes text, struct ary_buf *line, struct ary_buf *scratch)
{
	struct ary_error err = {.text = ""};
	struct ary_change foreign;

	line->size = 0;
	ARY_CHECK(ary_buf_append(line, text) && ary_buf_append(line, ary_bytes_of("\n")));
	enum ary_status status = ary_change_decode(ary_buf_view(line), scratch, &foreign, &err);
	ARY_CHECK(status == ARY_OK || err.text[0] != '\0');
	(void)change_paths_check(ary_buf_view(line));
	(void)change_paths_check_element(text);
}

/* Reads TEXT as the array of a batch, and compares the paths at each element. */
static void decode_batch(struct ary_bytes text)
{
	struct ary_buf scratch = {0};
	struct ary_change_array array = {.rest = text, .scratch = &scratch};
	struct ary_error err = {.text = ""};
	enum ary_status status = ARY_OK;
	bool has_ended = false;

	ARY_CHECK(ary_buf_reserve(&scratch, text.size));
	const size_t capacity = scratch.capacity;
	while (status == ARY_OK && !has_ended) {
		const struct ary_bytes separated = ary_bytes_skip_space(array.rest);
		struct ary_change change;

		if (separated.size > 1)
			(void)change_paths_check_element(ary_bytes_skip(separated, 1));
		status = ary_change_array_next(&array, &change, &has_ended, &err);
		ARY_CHECK(scratch.capacity == capacity);
		ARY_CHECK(scratch.size <= text.size - array.rest.size);
	}
	ARY_CHECK(status == ARY_OK || err.text[0] != '\0');
	ary_buf_release(&scratch);
}

/* Converted as a whole file, INPUT must become TEXT if it is UTF-16, and else stay unchanged. */
static void check_whole(struct ary_bytes input, struct ary_bytes text, enum ary_status status)
{
	struct ary_buf whole = {0};

	ARY_CHECK(ary_buf_append(&whole, input) && ary_transcode_utf16(&whole));
	if (!ary_bytes_are_utf16(input))
		ARY_CHECK(ary_bytes_equal(ary_buf_view(&whole), input));
	else if (status == ARY_OK)
		ARY_CHECK(ary_bytes_equal(ary_buf_view(&whole), text));
	ary_buf_release(&whole);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_bytes input = {data, size};
	size_t chunk = 1 + fuzz_take_byte(&input) % 16u;
	struct ary_buf text = {0}, other = {0}, line = {0}, scratch = {0};

	enum ary_status status = recode(input, SIZE_MAX, &text);
	ARY_CHECK(recode(input, chunk, &other) == status);
	ARY_CHECK(status != ARY_OK || ary_bytes_equal(ary_buf_view(&text), ary_buf_view(&other)));
	check_whole(input, ary_buf_view(&text), status);
	decode_batch(input);
	struct ary_bytes rest = ary_buf_view(&text);
	while (rest.size > 0) {
		struct ary_object_scan whole, cut;
		size_t taken = scan(rest, SIZE_MAX, &whole);

		ARY_CHECK(taken > 0 && scan(rest, chunk, &cut) == taken);
		ARY_CHECK(whole.has_ended == cut.has_ended && whole.newlines == cut.newlines);
		decode(fuzz_take(&rest, taken), &line, &scratch);
	}
	ary_buf_release(&text);
	ary_buf_release(&other);
	ary_buf_release(&line);
	ary_buf_release(&scratch);
	return 0;
}
