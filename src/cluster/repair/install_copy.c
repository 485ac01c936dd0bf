/* SPDX-License-Identifier: MIT */
#include "cluster/repair/install_copy.h"

#include "base/diag.h"
#include "cluster/repair/kept_file.h"
#include "log/filename.h"

struct sweep {
	struct ary_dir *dir;
	bool keeps_segments;
	enum ary_status status;
	struct ary_error *err;
};

static bool remove_segment(void *context, const char *name)
{
	struct sweep *sweep = context;
	uint64_t number;
	enum ary_filename_kind kind = ary_filename_parse(name, &number);
	if (kind != ARY_FILENAME_FOREIGN &&
	    !(kind == ARY_FILENAME_SEGMENT && sweep->keeps_segments))
		sweep->status = ary_dir_unlink(sweep->dir, name, sweep->err);
	return sweep->status == ARY_OK;
}

/* Removes the files that describe the segments. Removes the segments too, unless KEEPS_SEGMENTS. */
static enum ary_status clear(struct ary_dir *root, struct ary_dir *logs, bool keeps_segments,
			     struct ary_error *err)
{
	static const char *const names[] = {ARY_FILENAME_WATERMARK, ARY_FILENAME_CHECKPOINT};
	struct sweep sweep = {.dir = logs, .keeps_segments = keeps_segments, .err = err};
	enum ary_status status = ary_dir_list(logs, remove_segment, &sweep, err);
	if (status == ARY_OK)
		status = sweep.status;
	for (size_t i = 0; status == ARY_OK && i < sizeof(names) / sizeof(*names); i++)
		status = ary_dir_unlink_if_there(root, names[i], err);
	/* Sync the removals: if the old files came back after a power failure, the new segments
	 * would seem damaged. */
	return status == ARY_OK ? ary_dir_sync_if_able(root, err) : status;
}

enum ary_status ary_install_copy_begin(struct ary_dir *root, struct ary_dir *logs, uint64_t head,
				       uint64_t source_id, struct ary_node *node,
				       struct ary_surviving_tail *tail, struct ary_error *err)
{
	struct ary_node next = *node;
	bool resumes = source_id != 0 && node->is_copying && !node->has_own_log;
	uint64_t first = tail->first;
	enum ary_status status = ARY_OK;
	if (!node->is_copying)
		status = first > 0 ? ary_surviving_tail_keep(root, logs, tail, head, &first, err)
				   : ary_kept_file_remove(root, err);
	/* Set `is_copying` in the file NODE, so that the store cannot be opened until the copy is
	 * complete. Write it on every attempt: an earlier attempt may have failed after it had
	 * cleared the flag there. */
	next.is_copying = true;
	next.has_own_log = false;
	next.source_id = source_id;
	if (status == ARY_OK)
		status = ary_node_write(root, &next, err);
	if (status != ARY_OK)
		return status;
	*node = next;
	tail->first = first;
	return clear(root, logs, resumes, err);
}

enum ary_status ary_install_copy_finish(struct ary_dir *root, struct ary_dir *logs,
					uint64_t cluster, struct ary_node *node,
					struct ary_error *err)
{
	const struct ary_node next = {.id = node->id, .cluster = cluster};
	struct ary_error own;
	enum ary_status status = ary_kept_file_restore(root, logs, err);
	if (status == ARY_OK)
		status = ary_node_write(root, &next, err);
	if (status != ARY_OK)
		return status;
	*node = next;
	/* A failure here is harmless: the store is complete, and the next start removes KEPT,
	 * too. */
	if (ary_kept_file_remove(root, &own) != ARY_OK)
		ary_diag_failure(ARY_DIAG_WARN, "kept_not_removed", &own);
	return ARY_OK;
}
