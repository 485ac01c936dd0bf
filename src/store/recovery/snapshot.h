/* SPDX-License-Identifier: MIT */
/* SNAPSHOT is Bitcask's hint file, not a Raft snapshot: it has the location of each key's value in
 * the sealed segments, which it "lists". The next start loads the index from it, and replays only
 * the other segments, whatever the size of the values. It is a cache: other programs and versions
 * do not read it, and nothing depends on it.
 *
 * It is written after a segment is sealed and after a compaction, if the next start would otherwise
 * read at least `--checkpoint-bytes-min` and 8 times the memory of the index. A store outside a
 * cluster also writes it at a clean shutdown. The factor is then 1 instead of 8, and the active
 * segment is sealed first, so that it is listed, too.
 *
 * It is a fuzzy checkpoint: a key that changes while the file is written may have its old location
 * there, or be missing. That is harmless, because the change is in a later segment, which the next
 * start replays. So that segment is synced before the file is renamed into place.
 *
 * A start uses the file only if each segment that it describes is unchanged, or was replaced by a
 * merge that took all writes up to the file's last seq into account. Unlisted segments may have
 * grown. The start replays the new merged segments and the unlisted ones.
 *
 * If a start cannot use the file, it logs the reason and replays all segments. It also removes the
 * file before the first write. Otherwise segments that were restored from an older backup could
 * grow until they seem to match the file. Versions that do not know the file leave it there.
 *
 * A start does not read the listed segments, so damage to them does not stop it. The scrub verifies
 * them in the background (scrub.c), and each line is verified again when it is read. If a segment
 * is damaged, SNAPSHOT is removed, so that the next start replays all segments. That start refuses
 * the store, or in a cluster fetches the missing data from the peers. A full compaction also
 * removes SNAPSHOT, because it has the names of keys that were deleted since.
 *
 * Threads: the compaction thread writes the file, so no merge changes the segments meanwhile. The
 * thread that opens the store reads it. */
#ifndef ARY_STORE_RECOVERY_SNAPSHOT_H
#define ARY_STORE_RECOVERY_SNAPSHOT_H

#include "store/core/rate_limit.h"
#include "store/core/state.h"
#include "store/datadir/inventory.h"
#include "store/datadir/log_reader.h"
#include "store/datadir/snapshot_file.h"
#include "store/recovery/loader.h"

/* ---- Writing SNAPSHOT ---- */

/* Writes a new hint file SNAPSHOT, if that would save the next start much more reading than the
 * file itself costs. PACER limits the speed, and writing stops early once *CANCELLED is true. PACER
 * and CANCELLED are NULL only while the store closes. Failures are logged and otherwise ignored. */
void ary_snapshot_write_if_due(struct ary_store *store, struct ary_pacer *pacer,
			       const atomic_bool *cancelled);

/* For closing the store, after all other threads have ended. Call ary_snapshot_seal_active before
 * the closing Mark is written, so that SNAPSHOT can list the active segment, too.
 * ary_snapshot_write_at_close then works like ary_snapshot_write_if_due. Both do nothing in a
 * replicated store. */
void ary_snapshot_seal_active(struct ary_store *store);
void ary_snapshot_write_at_close(struct ary_store *store);

/* Removes SNAPSHOT durably. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_snapshot_remove(struct ary_store *store, struct ary_error *err);

/* Call this when a segment is damaged. Removes SNAPSHOT and prevents a new one, so that the next
 * start replays all segments and finds the damage. Threads: any. */
void ary_snapshot_disable(struct ary_store *store);

/* ---- Reading SNAPSHOT ---- */

struct ary_snapshot {
	struct ary_file *file; /* NULL: there is no usable SNAPSHOT */
	struct ary_snapshot_head head;
	uint8_t *footer; /* the bytes of the file's footer; owned */
	/* An array with the segment table entry of each segment whose keys SNAPSHOT has. An item is
	 * NULL if a merge has replaced that segment since; recovery then reads the keys from the
	 * merged segment. Owned. */
	struct ary_segment_entry **entries;
	/* An array with one item for each segment on disk. The item is the segment's last seq if
	 * SNAPSHOT lets recovery skip the segment, or 0 if the segment must be replayed. Owned. */
	uint64_t *seqs;
	uint64_t bytes; /* total size of the segments that recovery need not replay */
};

/* Opens and validates the hint file SNAPSHOT. If the file is usable, recovery can skip the segments
 * whose keys it has. All segments up to the last such one are then added to the segment table of
 * STORE. */
void ary_snapshot_open(struct ary_store *store, const struct ary_inventory *inventory,
		       struct ary_snapshot *out);

/* Loads the hint file SNAPSHOT. Passes its keys to LOADER, and the parts of its large values to
 * READER. Adds the uploads of these large values to the list HELD (store/core/parts.h). Fails with
 * CORRUPT if the file has changed since it was opened, or with IO or NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_snapshot_load(struct ary_store *store,
						 struct ary_snapshot *snapshot,
						 struct ary_log_reader *reader,
						 struct ary_loader *loader,
						 struct ary_upload **held, struct ary_error *err);

void ary_snapshot_close(struct ary_snapshot *snapshot);

#endif
