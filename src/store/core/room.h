/* SPDX-License-Identifier: MIT */
/* A node's *room*: how much more it can hold on disk and in memory. The store measures it, and the
 * cluster decides by the rooms of all nodes (cluster/room_policy.h). */
#ifndef ARY_STORE_CORE_ROOM_H
#define ARY_STORE_CORE_ROOM_H

#include <stdint.h>

/* A node without room for a write of this size counts as having none. */
enum { ARY_ROOM_SHORT_BYTES = 4096 };

/* What a node has room for. Each level includes the lower ones. */
enum ary_room_level {
	ARY_ROOM_FOR_NOTHING,
	ARY_ROOM_FOR_DELETES,
	ARY_ROOM_FOR_VALUES,
	ARY_ROOM_FOR_KEYS,
};

/* Why a follower takes no more entries. */
enum ary_room_stop { ARY_ROOM_NO_STOP, ARY_ROOM_STOP_DISK, ARY_ROOM_STOP_MEMORY, ARY_ROOM_STOPS };

struct ary_room {
	uint64_t seq; /* the node's last entry when it measured */
	enum ary_room_stop stop;
	/* The disk. The first two count what is reclaimable. */
	uint64_t value_bytes; /* for values, which leave the reserve */
	uint64_t entry_bytes; /* for deletes, which use the reserve */
	uint64_t free_bytes;
	uint64_t capacity_bytes;
	uint64_t reserve_bytes;
	uint64_t live_bytes;
	/* The memory of the keys (store/commit/key_memory.h). A bound of UINT64_MAX: none. */
	uint64_t keys_bytes;
	uint64_t keys_bytes_max;   /* the bound for new keys */
	uint64_t margin_bytes;	   /* beyond that bound, for TTLs and locks */
	uint64_t keys_bytes_fatal; /* the kernel would soon kill a node with more */
};

/* What the followers of a quorum can hold; the fields are as in struct ary_room. */
struct ary_quorum_room {
	uint64_t value_bytes;
	uint64_t entry_bytes;
	uint64_t keys_bytes_max;
	uint64_t margin_bytes;
};

#define ARY_QUORUM_ROOM_UNLIMITED ((struct ary_quorum_room){UINT64_MAX, UINT64_MAX, UINT64_MAX, 0})

/* What a write needs. */
struct ary_room_need {
	enum ary_room_level level;
	uint64_t disk_bytes;
	uint64_t keys_bytes; /* the memory of all keys after the write */
};

#endif
