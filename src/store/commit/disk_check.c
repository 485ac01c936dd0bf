/* SPDX-License-Identifier: MIT */
#include "store/commit/disk_check.h"

#include "base/number.h"
#include "store/commit/precondition.h"
#include "store/core/replicator.h"
#include "store/core/upload.h"
#include "store/space/admission.h"

/* About the size of a record beside its key and value. */
enum { RECORD_BYTES = 128 };

/* Checks BYTES that may use the reserve. This node's own disk refuses them only in the append. */
static enum ary_status check_deletes(struct ary_store *store, uint64_t bytes, struct ary_error *err)
{
	const struct ary_room_need need = {ARY_ROOM_FOR_DELETES,
					   .disk_bytes = store->committer.lines.size + bytes};
	if (bytes == 0 || need.disk_bytes <= store->committer.quorum.entry_bytes)
		return ARY_OK;
	(void)ary_fail(err, ARY_NO_SPACE, "no quorum has room, not even for deletes");
	return ary_replicator_explain_refusal(store, need, false, err);
}

/* Checks BYTES of values, after which COMING_BYTES of an upload are announced. */
static enum ary_status check_values(struct ary_store *store, uint64_t bytes, uint64_t coming_bytes,
				    struct ary_error *err)
{
	const struct ary_quorum_room *quorum = &store->committer.quorum;
	bytes += store->committer.lines.size;
	const struct ary_room_need need = {ARY_ROOM_FOR_VALUES, .disk_bytes = bytes + coming_bytes};
	if (ary_space_check(store, bytes, err) != ARY_OK ||
	    (coming_bytes > 0 && ary_space_check_upload(store, need.disk_bytes, err) != ARY_OK))
		return ary_replicator_explain_refusal(store, need, true, err);
	if (ary_max_u64(need.disk_bytes, ARY_ROOM_SHORT_BYTES) <= quorum->value_bytes)
		return ARY_OK;
	(void)ary_fail(err, ARY_NO_SPACE, "no quorum has room for this write, %s",
		       quorum->entry_bytes > 0 ? "but deletes are accepted" : "nor for deletes");
	return ary_replicator_explain_refusal(store, need, false, err);
}

enum ary_status ary_disk_check_write(struct ary_store *store, struct ary_write *write,
				     uint64_t bytes)
{
	if (ary_commit_uses_reserve(store, write))
		return check_deletes(store, bytes > 0 ? bytes : write->key.size + RECORD_BYTES,
				     &write->error);
	uint64_t coming_bytes =
		write->following_bytes > 0 ? ary_upload_following_space(store, write) : 0;
	return check_values(store, bytes, coming_bytes, &write->error);
}

enum ary_status ary_disk_check_batch(struct ary_store *store, struct ary_write *first,
				     uint64_t bytes)
{
	if (bytes > 0)
		return check_values(store, bytes, 0, &first->error);
	for (const struct ary_write *write = first; write != NULL; write = write->batch_next) {
		if (write->op == ARY_WRITE_REMOVE && write->replaced)
			bytes += write->key.size + RECORD_BYTES;
	}
	return check_deletes(store, bytes, &first->error);
}

bool ary_disk_check_blocks(struct ary_store *store, struct ary_error *err)
{
	store->committer.quorum = ary_replicator_quorum_room(store);
	return store->committer.quorum.entry_bytes == 0 &&
	       check_deletes(store, RECORD_BYTES, err) != ARY_OK;
}
