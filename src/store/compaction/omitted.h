/* SPDX-License-Identifier: MIT */
/* Decides which of the lines that a merge drops are omitted from the archive:
 *
 * - All lines of excepted keys (store/archive/horizons.h).
 * - The Parts of an upload that was abandoned without a Set.
 * - Migrated values, so that a migration frees disk space. A value is *migrated* if it is stale,
 *   and its key is hidden (ary_placements_is_hidden). No history query can need it: only a later
 *   migration brings the key back, and the key's history then begins anew. The archive gets a
 *   placeholder for the Set (store/archive/archive.h), and none of its Parts.
 *
 * A Part has no key, and precedes its Set. So the inputs of a merge are read once before it, and
 * the later segments as far as their uploads reach. That also tells how much room the archive
 * needs. The store also remembers its latest abandoned and excepted uploads (store/core/parts.h).
 * A Part that neither source explains is archived.
 *
 * Threads: the compaction thread's. Memory: 16 bytes for each stale Part and omitted upload. */
#ifndef ARY_STORE_COMPACTION_OMITTED_H
#define ARY_STORE_COMPACTION_OMITTED_H

#include "store/archive/writer.h"
#include "store/compaction/merge.h"

/* The omitted lines in the inputs of one merge. All zero: none were found. */
struct ary_omitted {
	uint64_t bytes;			     /* how much smaller the archive file is without them */
	struct ary_buf uploads;		     /* private: the large values among them, sorted */
	struct ary_buf line;		     /* private: the last placeholder */
	struct ary_horizons_summary summary; /* private */
};

/* Fills OMITTED, which must be all zero, for MERGE. Release it in any case. NO_MEMORY, BUSY,
 * CANCELLED. An unreadable segment only ends the search, because the merge reports its inputs. */
ARY_MUST_CHECK enum ary_status ary_omitted_find(struct ary_omitted *omitted,
						struct ary_store *store,
						const struct ary_merge *merge,
						struct ary_error *err);

/* As ary_archive_writer_add, but omits what the archive does not need. */
ARY_MUST_CHECK enum ary_status ary_omitted_archive(struct ary_omitted *omitted,
						   struct ary_archive_writer *writer,
						   const struct ary_scan_line *line,
						   struct ary_error *err);

void ary_omitted_release(struct ary_omitted *omitted);

#endif
