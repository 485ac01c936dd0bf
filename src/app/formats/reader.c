/* SPDX-License-Identifier: MIT */
#include "app/formats/reader.h"

#include <stdlib.h>

#include "base/alloc.h"

enum ary_status ary_reader_step(const struct ary_format *format, struct ary_reader *reader,
				struct ary_error *err)
{
	if (reader->state == NULL)
		reader->state = ary_alloc(format->state_bytes);
	return format->step(reader, err);
}

void ary_reader_release(const struct ary_format *format, struct ary_reader *reader)
{
	if (reader->state != NULL)
		format->release(reader->state);
	free(reader->state);
	reader->state = NULL;
}
