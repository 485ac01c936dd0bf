/* SPDX-License-Identifier: MIT */
#include "change/restoring.h"

#include "log/record.h"

/* Takes LABEL and the digits after it off TEXT. False: either is missing. */
static bool skip_number(struct ary_bytes *text, struct ary_bytes label)
{
	size_t end = label.size;

	if (!ary_bytes_start_with(*text, label))
		return false;
	while (end < text->size && text->data[end] >= '0' && text->data[end] <= '9')
		end++;
	*text = ary_bytes_skip(*text, end);
	return end > label.size;
}

bool ary_restoring_names_backup(struct ary_bytes value)
{
	return skip_number(&value, ary_bytes_of("revision ")) &&
	       skip_number(&value, ary_bytes_of(" of store ")) && value.size == 0;
}

bool ary_restoring_line_names_backup(struct ary_bytes line)
{
	struct ary_buf scratch = {.size = 0};
	struct ary_record record;
	bool names_backup = ary_record_decode(line, &scratch, &record, NULL) != ARY_OK ||
			    ary_restoring_names_backup(record.value);

	ary_buf_release(&scratch);
	return names_backup;
}
