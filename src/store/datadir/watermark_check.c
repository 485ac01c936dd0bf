/* SPDX-License-Identifier: MIT */
#include "store/datadir/watermark_check.h"

#include <inttypes.h>

#include "base/diag.h"
#include "log/filename.h"

/* The hint for an operator who changed the segments on purpose. */
#define REMEDY " (if logs were cut or replaced on purpose, remove " ARY_FILENAME_WATERMARK ")"

/* Decodes the contents of WATERMARK. A damaged file counts as missing: a crash may have torn it,
 * and the records carry watermarks of their own. */
static enum ary_status decode(struct ary_bytes bytes, struct ary_watermark *out,
			      struct ary_error *err)
{
	char quoted[ARY_DIAG_QUOTED_BYTES];
	struct ary_error why;
	enum ary_status status = ary_watermark_decode(bytes, out, &why);

	if (status == ARY_NO_MEMORY)
		return ary_fail(err, status, "%s: %s", ARY_FILENAME_WATERMARK, why.text);
	if (status != ARY_OK)
		ary_diag(ARY_DIAG_INFO, "watermark_ignored", "reason=%s",
			 ary_diag_quote(why.text, quoted));
	return ARY_OK;
}

enum ary_status ary_watermark_check_read(struct ary_dir *root, struct ary_watermark *out,
					 struct ary_error *err)
{
	uint8_t bytes[ARY_WATERMARK_BYTES];
	struct ary_file *file;
	size_t size = 0;

	*out = (struct ary_watermark){.durable_bytes = 0};
	enum ary_status status =
		ary_file_open(root, ARY_FILENAME_WATERMARK, ARY_OPEN_READ, &file, err);
	if (status == ARY_NOT_FOUND)
		return ARY_OK;
	if (status != ARY_OK)
		return status;
	status = ary_file_read_at(file, 0, bytes, sizeof(bytes), &size, err);
	ary_file_close(file, NULL);
	return status == ARY_OK ? decode((struct ary_bytes){bytes, size}, out, err) : status;
}

enum ary_status ary_watermark_check_highest(const struct ary_watermark *mark,
					    const uint64_t *highest, struct ary_error *err)
{
	if (mark->durable_bytes == 0 || (highest != NULL && mark->log <= *highest))
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT,
			"%" PRIu64 ".log is missing: %" PRIu64 " bytes of it, up to seq %" PRIu64
			", are confirmed by " ARY_FILENAME_WATERMARK REMEDY,
			mark->log, mark->durable_bytes, mark->seq);
}

enum ary_status ary_watermark_check_end(const struct ary_watermark *mark, uint64_t number,
					uint64_t end, uint64_t seq_last, struct ary_error *err)
{
	if (mark->log != number || mark->durable_bytes <= end)
		return ARY_OK;
	return ary_fail(err, ARY_CORRUPT,
			"%" PRIu64 ".log: damaged at offset %" PRIu64 ", after seq %" PRIu64
			": %" PRIu64 " bytes, up to seq %" PRIu64
			", are confirmed by " ARY_FILENAME_WATERMARK REMEDY,
			number, end, seq_last, mark->durable_bytes, mark->seq);
}
