/* SPDX-License-Identifier: MIT */
/* The file SNAPSHOT: where the value of each key is, for logs that are sealed. The next start
 * takes these places from it, and reads only the other logs, whatever the size of the values. It
 * is a cache: other programs and versions do not read it, and nothing depends on it.
 *
 * It is written when a log is sealed and after a compaction, if the next start would otherwise
 * have to read at least `--checkpoint-bytes-min` and 8 times the memory of the index. At an
 * orderly stop that memory itself is enough, and the active log is sealed before, so that it is
 * listed, too.
 *
 * Keys that change while the file is written may be in it with their old value, or not at all.
 * That does no harm, because the change is in a later log, which the next start reads. So that log
 * is synced before the file gets its name.
 *
 * A start uses the file only if each of its logs is unchanged, or is in a merge whose `cleaned` is
 * not below the last seq of the file. The logs that were not listed may have grown. It reads the
 * merges and the logs that are not listed. If it cannot use the file, it logs the reason, removes
 * the file before the first write, and reads all logs. Otherwise older logs that somebody put in
 * the place of the present ones could grow until they seem to belong to the file. Versions that do
 * not know the file leave it there.
 *
 * A start does not read the listed logs, so damage to them does not stop it. They are verified in
 * the background (scrub.c), and each line again when it is read. If one is damaged, the file is
 * removed, so that the next start reads all logs. It then refuses the store, or gets what is
 * missing from the other machines of a cluster. A full compaction removes
 * it, too, because it has the names of keys that were removed since.
 *
 * Threads: the compaction thread writes the file, so no merge changes the logs meanwhile. Open's
 * thread reads it. */
#ifndef ARY_STORE_RECOVERY_SNAPSHOT_H
#define ARY_STORE_RECOVERY_SNAPSHOT_H

#include "store/core/rate_limit.h"
#include "store/core/state.h"
#include "store/datadir/inventory.h"
#include "store/datadir/log_reader.h"
#include "store/datadir/snapshot_file.h"
#include "store/recovery/loader.h"

/* ---- Writing it ---- */

/* Writes a new one if the next start would otherwise read much more than that takes to write.
 * PACER limits the speed, and the writing ends early once *CANCELLED is true. Both are NULL only at
 * a close. Failures are logged and otherwise ignored. */
void ary_snapshot_write_if_due(struct ary_store *store, struct ary_pacer *pacer,
			       const atomic_bool *cancelled);

/* As ary_snapshot_write_if_due, but for a close, when all other threads have ended. Call
 * ary_snapshot_seal_active before the closing Mark, so that the file can list the active log,
 * too. */
void ary_snapshot_seal_active(struct ary_store *store);
void ary_snapshot_write_at_close(struct ary_store *store);

/* Removes the file, durably. Threads: any. */
ARY_MUST_CHECK enum ary_status ary_snapshot_remove(struct ary_store *store, struct ary_error *err);

/* A log is damaged. Removes the file, and lets none be written, so that the next start reads all
 * logs and finds the damage. Threads: any. */
void ary_snapshot_disable(struct ary_store *store);

/* ---- Reading it ---- */

struct ary_snapshot {
	struct ary_file *file; /* NULL: there is none that can be used */
	struct ary_snapshot_head head;
	uint8_t *footer; /* owned */
	/* the listed logs; NULL: merged since, so it is read. Owned */
	struct ary_segment_entry **entries;
	uint64_t *seqs; /* by place in the inventory: the last seq of a log that need not
				  * be read; 0: it is read. Owned */
	uint64_t bytes; /* of the logs that are not read */
};

/* If the file can be used, adds the logs up to the last one that is not read to STORE's table. */
void ary_snapshot_open(struct ary_store *store, const struct ary_inventory *inventory,
		       struct ary_snapshot *out);

/* Gives LOADER the keys of SNAPSHOT, and READER the parts of large values. Adds the uploads to the
 * list HELD (store/core/parts.h). IO: the file has changed since it was opened.
 * NO_MEMORY. */
ARY_MUST_CHECK enum ary_status ary_snapshot_load(struct ary_store *store,
						 struct ary_snapshot *snapshot,
						 struct ary_log_reader *reader,
						 struct ary_loader *loader,
						 struct ary_upload **held, struct ary_error *err);

void ary_snapshot_close(struct ary_snapshot *snapshot);

#endif
