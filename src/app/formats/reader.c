/* SPDX-License-Identifier: MIT */
#include "app/formats/reader.h"

#include <stdlib.h>

#include "base/alloc.h"

enum ary_status ary_reader_step(const struct ary_format *format, struct ary_reader *reader,
				struct ary_error *err)
{
	if (reader->state == NULL)
		reader->state = ary_alloc(format->state_bytes);
	/* A format may recover from an error, which must not reach the caller then. */
	struct ary_error step_err = {.status = ARY_OK};
	enum ary_status status = format->step(reader, &step_err);
	if (status != ARY_OK && err != NULL)
		*err = step_err;
	return status;
}

void ary_reader_skip(const struct ary_reader *reader, const char *what, struct ary_bytes key)
{
	reader->omit(reader->context, what, key);
	if (reader->skip != NULL)
		reader->skip(reader->context, key);
}

void ary_reader_release(const struct ary_format *format, struct ary_reader *reader)
{
	if (reader->state != NULL)
		format->release(reader->state);
	free(reader->state);
	reader->state = NULL;
}
