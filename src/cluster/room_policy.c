/* SPDX-License-Identifier: MIT */
#include "cluster/room_policy.h"

#include "base/memory/budgets.h"
#include "base/number.h"
#include "cluster/timeouts.h"

enum {
	/* A leader yields only to nodes that have this much more room than it needs. Equal boxes
	 * differ by about that, because the nodes compact at different times. */
	VALUE_SLACK_BYTES = 2 << 20,
	ENTRY_SLACK_BYTES = 256 << 10,
	/* A copy needs this much beside the live data: for control records, and a new segment. */
	COPY_SLACK_BYTES = 1 << 20,
	/* A voluntary copy also leaves the reserve, up to this fraction of a small volume. */
	COPY_RESERVE_DIVISOR = 4,
};

struct ary_room ary_room_policy_assume(bool is_full)
{
	return (struct ary_room){
		.stop = is_full ? ARY_ROOM_STOP_DISK : ARY_ROOM_NO_STOP,
		.value_bytes = UINT64_MAX,
		.entry_bytes = UINT64_MAX,
		.keys_bytes_max = UINT64_MAX,
	};
}

/* The keys of an older store may exceed the sender's bounds. If the sender runs, so does an equal
 * node. */
struct ary_room ary_room_policy_of_new_node(uint64_t disk_bytes, uint64_t memory_bytes,
					    uint64_t sender_bytes)
{
	bool is_as_large = sender_bytes != 0 && memory_bytes >= sender_bytes;

	return (struct ary_room){
		.capacity_bytes = disk_bytes,
		.keys_bytes_fatal = is_as_large ? UINT64_MAX
						: ary_budgets_fatal_bytes(memory_bytes),
	};
}

enum ary_room_level ary_room_policy_level(const struct ary_room *room, struct ary_room_need need)
{
	bool is_delete = need.level == ARY_ROOM_FOR_DELETES;

	if (room->stop != ARY_ROOM_NO_STOP || room->entry_bytes == 0 ||
	    (is_delete && room->entry_bytes < need.disk_bytes))
		return ARY_ROOM_FOR_NOTHING;
	if (room->value_bytes < ary_max_u64(need.disk_bytes, ARY_ROOM_SHORT_BYTES))
		return ARY_ROOM_FOR_DELETES;
	return ary_max_u64(need.keys_bytes, room->keys_bytes) > room->keys_bytes_max
		       ? ARY_ROOM_FOR_VALUES
		       : ARY_ROOM_FOR_KEYS;
}

/* Returns the index of the highest of NUMBERS that WANTED of the COUNT reach. */
static size_t find_reached(const uint64_t *numbers, size_t count, size_t wanted)
{
	size_t best = SIZE_MAX;

	for (size_t i = 0; i < count; i++) {
		size_t reaching = 0;

		for (size_t other = 0; other < count; other++)
			reaching += numbers[other] >= numbers[i];
		if (reaching >= wanted && (best == SIZE_MAX || numbers[i] > numbers[best]))
			best = i;
	}
	return best;
}

struct ary_quorum_room ary_room_policy_admit(const struct ary_voter_rooms *voters, size_t leader)
{
	uint64_t values[ARY_MEMBERS_MAX] = {0}, entries[ARY_MEMBERS_MAX] = {0};
	uint64_t bounds[ARY_MEMBERS_MAX] = {0};
	size_t count = voters->count, wanted = voters->quorum - 1;

	if (voters->quorum <= 1 || count < voters->quorum)
		return ARY_QUORUM_ROOM_UNLIMITED;
	for (size_t i = 0; i < count; i++) {
		const struct ary_room *room = &voters->all[i];

		if (i == leader || room->stop != ARY_ROOM_NO_STOP)
			continue;
		entries[i] = room->entry_bytes;
		values[i] = room->value_bytes;
		/* A new key needs the disk and the memory of the same nodes. */
		bounds[i] = room->value_bytes >= ARY_ROOM_SHORT_BYTES ? room->keys_bytes_max : 0;
	}
	size_t bounding = find_reached(bounds, count, wanted);
	return (struct ary_quorum_room){
		.value_bytes = values[find_reached(values, count, wanted)],
		.entry_bytes = entries[find_reached(entries, count, wanted)],
		/* Without a quorum of disks, the refusal is to name the disks. */
		.keys_bytes_max = bounds[bounding] > 0 ? bounds[bounding] : UINT64_MAX,
		.margin_bytes = voters->all[bounding].margin_bytes,
	};
}

bool ary_room_policy_is_unfit(const struct ary_voter_rooms *voters, size_t voter,
			      struct ary_room_need need)
{
	size_t better = 0;

	/* A node that lags has fewer keys only for now. */
	for (size_t i = 0; i < voters->count; i++)
		need.keys_bytes = ary_max_u64(need.keys_bytes, voters->all[i].keys_bytes);
	enum ary_room_level level = ary_room_policy_level(&voters->all[voter], need);
	for (size_t i = 0; i < voters->count; i++) {
		struct ary_room room = voters->all[i];

		room.entry_bytes = ary_less_u64(room.entry_bytes, ENTRY_SLACK_BYTES);
		room.value_bytes = ary_less_u64(room.value_bytes, VALUE_SLACK_BYTES);
		room.keys_bytes_max = ary_less_u64(room.keys_bytes_max, room.margin_bytes);
		better += ary_room_policy_level(&room, need) > level;
	}
	return better >= voters->quorum;
}

enum ary_room_stop ary_room_policy_fit_copy(const struct ary_room *own,
					    const struct ary_room *leader)
{
	if (leader->live_bytes > ary_less_u64(own->capacity_bytes, COPY_SLACK_BYTES))
		return ARY_ROOM_STOP_DISK;
	return leader->keys_bytes > own->keys_bytes_fatal ? ARY_ROOM_STOP_MEMORY : ARY_ROOM_NO_STOP;
}

/* The follower's history and stale data do not count as room. If they did, a disk that another
 * program fills for a moment would cost the follower its history. */
bool ary_room_policy_prefers_copy(const struct ary_room *own, const struct ary_room *leader,
				  uint64_t stopped_ms)
{
	uint64_t reserve_bytes =
		ary_min_u64(own->reserve_bytes, own->capacity_bytes / COPY_RESERVE_DIVISOR);
	/* Entries leave the slack free, so only another program takes it. */
	bool is_crowded = own->free_bytes < COPY_SLACK_BYTES / 2;

	if (own->stop == ARY_ROOM_NO_STOP ||
	    stopped_ms < (is_crowded ? ARY_COPY_CROWDED_MS : ARY_COPY_STOPPED_MS) ||
	    ary_room_policy_fit_copy(own, leader) != ARY_ROOM_NO_STOP)
		return false;
	if (own->stop == ARY_ROOM_STOP_MEMORY)
		return leader->keys_bytes <= own->keys_bytes_max;
	return leader->live_bytes + COPY_SLACK_BYTES + reserve_bytes <=
	       own->live_bytes + own->free_bytes;
}
