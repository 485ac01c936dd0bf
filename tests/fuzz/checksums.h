/* SPDX-License-Identifier: MIT */
/* For the fuzzers of files whose lines have checksums, which a fuzzer would never guess. */
#ifndef ARY_TESTS_FUZZ_CHECKSUMS_H
#define ARY_TESTS_FUZZ_CHECKSUMS_H

#include "base/check.h"
#include "log/record.h"

/* Appends the lines of REST to OUT. Each gets a checksum, unless it begins with '!'. */
static inline void fuzz_add_checksums(struct ary_bytes rest, struct ary_buf *out)
{
	while (rest.size > 0) {
		struct ary_bytes line = ary_bytes_cut(rest, '\n', &rest);
		bool is_raw = ary_bytes_start_with(line, ary_bytes_of("!"));
		size_t start = out->size;

		ARY_CHECK(ary_buf_append(out, is_raw ? ary_bytes_skip(line, 1) : line) &&
			  ary_buf_reserve(out, ARY_RECORD_TRAILER_BYTES));
		if (!is_raw)
			out->size = (size_t)(ary_record_put_trailer(out->data + out->size,
								    out->data + start) -
					     out->data);
	}
}

#endif
