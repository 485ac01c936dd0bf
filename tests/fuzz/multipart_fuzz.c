/* SPDX-License-Identifier: MIT */
/* Promise: the file extracted from any multipart form is the same at any chunk size, is contiguous
 * in the form, and contains no boundary.
 *
 * The first byte sets the size of the chunks; the rest is the form, whose boundary is `b`. */
/* Tier: asan */
#include <string.h>

#include "api/keys/multipart.h"
#include "fuzz/fuzz.h"

const char fuzz_name[] = "multipart";
const unsigned long fuzz_runs = 50000;

static enum ary_status take(struct ary_bytes form, size_t cut, struct ary_buf *file)
{
	struct ary_multipart multipart = {0};
	size_t file_bytes = 0;
	enum ary_status status =
		ary_multipart_begin(&multipart, ary_bytes_of("x; boundary=b"), NULL);

	while (status == ARY_OK && form.size > 0) {
		ARY_CHECK(ary_buf_append(file, fuzz_take(&form, cut)));
		status = ary_multipart_take(&multipart, file, &file_bytes, NULL);
		ARY_CHECK(file_bytes <= file->size);
	}
	if (status == ARY_OK)
		status = ary_multipart_end(&multipart, NULL);
	ARY_CHECK(status == ARY_INVALID || status == ARY_UNSUPPORTED || file->size == file_bytes);
	ary_multipart_release(&multipart);
	return status;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct ary_bytes form = {data, size};
	size_t cut = 1 + (size_t)fuzz_take_byte(&form);
	struct ary_buf whole = {0}, cut_up = {0};

	enum ary_status status = take(form, FUZZ_INPUT_BYTES_MAX, &whole);
	ARY_CHECK(take(form, cut, &cut_up) == status);
	if (status == ARY_OK) {
		ARY_CHECK(ary_bytes_equal(ary_buf_view(&whole), ary_buf_view(&cut_up)));
		if (whole.size > 0) {
			ARY_CHECK(memmem(form.data, form.size, whole.data, whole.size));
			ARY_CHECK(!memmem(whole.data, whole.size, "\r\n--b", 5));
		}
	}
	ary_buf_release(&whole);
	ary_buf_release(&cut_up);
	return 0;
}
