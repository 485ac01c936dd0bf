/* SPDX-License-Identifier: MIT */
#include "store/raftlog/capacity.h"

#include "base/number.h"
#include "store/commit/key_memory.h"
#include "store/raftlog/raft_log_private.h"
#include "store/space/admission.h"

struct ary_room ary_capacity_measure(struct ary_store *store)
{
	struct ary_room room = {.seq = store->committer.seq};
	ary_key_memory_measure_room(store, &room);
	ary_space_measure_room(store, &room);
	return room;
}

/* Memory comes first, so that no history yields to entries that are refused anyway. */
bool ary_capacity_admit(struct ary_store *store, struct ary_bytes lines)
{
	const struct ary_committer *committer = &store->committer;
	uint64_t unapplied_bytes = committer->active == NULL
					   ? 0
					   : ary_segment_bytes(committer->active->segment) -
						     committer->raft_log->offset;
	return ary_key_memory_admit_entries(store, lines, unapplied_bytes) &&
	       ary_space_admit_entries(store, lines.size);
}

/* Takes the entries of one segment to have equal sizes. */
uint64_t ary_capacity_bytes_after(const struct ary_store *store, uint64_t seq)
{
	const struct ary_segment_table *table = &store->segments;
	uint64_t last = store->committer.seq_stored;
	uint64_t bytes = 0;
	for (size_t i = table->count; i > 0 && last > seq; i--) {
		const struct ary_segment_entry *entry = table->ordered[i - 1];
		uint64_t first = entry->seq_first;
		if (first == 0 || first > last)
			continue;
		uint64_t missed = last - ary_max_u64(seq, first - 1);
		bytes += (uint64_t)((double)atomic_load(&entry->bytes) * (double)missed /
				    (double)(last - first + 1));
		last = first - 1;
	}
	return bytes;
}

uint64_t ary_capacity_tombstone_bytes(struct ary_store *store)
{
	struct ary_segment_table *table = &store->segments;
	uint64_t bytes = 0;
	ary_rwlock_read(&table->lock);
	for (size_t i = 0; i < table->count; i++)
		bytes += atomic_load(&table->ordered[i]->tombstone_bytes);
	ary_rwlock_unlock(&table->lock);
	return bytes;
}
