/* SPDX-License-Identifier: MIT */
/* The arena allocator of an index. Blocks are addressed by 32-bit handles, which are half the size
 * of a pointer. Blocks hold the nodes of the B+-tree, and the index entries.
 * An entry's block is called a "blob": a header of 24 bytes, and then the key.
 *
 * A handle is an offset in units of 8 bytes, across chunks of 2 MiB; 0 is the null handle. A freed
 * block goes to the free list of its size class and is used again. If that list is empty, a larger
 * free block is split before a new chunk is begun.
 *
 * Free blocks are not coalesced. Memory returns to the system by evacuation, as in a garbage
 * collector with regions: the arena picks sparse chunks as victims, and allocates nothing more in
 * them. The owner of the blocks moves them out (reclaim.c), and then the victims are freed.
 * Threads: one writer. Any thread may call ary_arena_memory_bytes, and ary_arena_at for a handle
 * that it got under a lock.
 * Limits: 32 GiB; a block has at most ARY_ARENA_BLOCK_BYTES_MAX. */
#ifndef ARY_INDEX_ARENA_H
#define ARY_INDEX_ARENA_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/attr.h"
#include "base/bytes.h"
#include "index/index.h"

enum {
	ARY_ARENA_UNIT_BYTES = 8,
	ARY_ARENA_CHUNK_SHIFT = 18,
	ARY_ARENA_CHUNK_UNITS = 1 << ARY_ARENA_CHUNK_SHIFT,
	ARY_ARENA_CHUNK_BYTES = ARY_ARENA_CHUNK_UNITS * ARY_ARENA_UNIT_BYTES,
	ARY_ARENA_CHUNKS_MAX = 1 << (32 - ARY_ARENA_CHUNK_SHIFT),
	ARY_ARENA_BLOCK_UNITS_MAX = 8200,
	ARY_ARENA_BLOCK_BYTES_MAX = ARY_ARENA_BLOCK_UNITS_MAX * ARY_ARENA_UNIT_BYTES,
	ARY_ARENA_CLASSES_MAX = 256,
};

enum ary_chunk_state {
	ARY_CHUNK_VACANT, /* not allocated */
	ARY_CHUNK_SPARE,  /* allocated for a reservation, and untouched */
	ARY_CHUNK_USED,
	ARY_CHUNK_VICTIM, /* is being evacuated */
};

struct ary_arena {
	uint64_t **chunks;	      /* ARY_ARENA_CHUNKS_MAX pointers; NULL: not allocated */
	_Atomic uint32_t chunk_count; /* chunks that are not VACANT */
	uint32_t chunk_end;	      /* all chunks from this number on are VACANT */
	uint32_t spare_count;
	uint32_t victim_count;
	uint32_t next_unit;	/* bump pointer: the first unused unit of the newest chunk */
	uint32_t units_left;	/* from `next_unit` to the end of its chunk */
	uint64_t live_units;	/* of all allocated blocks */
	uint64_t victim_units;	/* of the allocated blocks in victims */
	uint64_t gap_units_max; /* see ary_index_confine; also bounds what one evacuation moves */
	uint32_t class_count;
	uint32_t class_units[ARY_ARENA_CLASSES_MAX]; /* block sizes, ascending */
	/* For each size class, the list of the USED chunks that have a free block of it: the number
	 * of the first chunk, plus 1. 0: empty. */
	uint16_t class_chunks[ARY_ARENA_CLASSES_MAX];
	uint64_t class_bits[ARY_ARENA_CLASSES_MAX / 64]; /* a bit for each non-empty list */
	uint8_t states[ARY_ARENA_CHUNKS_MAX];		 /* enum ary_chunk_state */
};

/* Initializes an empty ARENA. Aborts if there is no memory for the fixed-size list of chunks. */
void ary_arena_init(struct ary_arena *arena);
void ary_arena_release(struct ary_arena *arena);

/* How many 8-byte units a block of SIZE bytes takes, rounded up to its size class. */
uint32_t ary_arena_block_units(const struct ary_arena *arena, size_t size);

/* Reserves room, so that allocating blocks of UNITS in total (a sum of ary_arena_block_units)
 * cannot fail. False: out of memory, or the arena would get too large; nothing changed. */
ARY_MUST_CHECK bool ary_arena_ensure(struct ary_arena *arena, uint64_t units);

/* Frees the chunks that were reserved but never used, except one. */
void ary_arena_trim(struct ary_arena *arena);

/* Allocates a block of SIZE bytes, not zeroed, aligned to 8. The caller must have reserved room
 * with ary_arena_ensure. */
uint32_t ary_arena_alloc(struct ary_arena *arena, size_t size);

/* Frees the block HANDLE, which was allocated with SIZE. No reader may still see it. */
void ary_arena_free(struct ary_arena *arena, uint32_t handle, size_t size);

uint64_t ary_arena_memory_bytes(const struct ary_arena *arena);

/* The units of the free blocks, and of the headers of the chunks. */
static inline uint64_t ary_arena_gap_units(const struct ary_arena *arena)
{
	uint64_t chunks = arena->chunk_count - arena->spare_count;

	return chunks * ARY_ARENA_CHUNK_UNITS - arena->units_left - arena->live_units;
}

/* Advances the evacuation: frees the victims once all are empty. Then picks new victims, if the
 * gaps exceed a quarter of the allocated blocks by more than a chunk. With IS_CRAMPED, it picks
 * victims however small the gaps are. Returns whether victims have
 * blocks that the caller must move. */
bool ary_arena_evacuate(struct ary_arena *arena, bool is_cramped);

static inline bool ary_arena_is_in_victim(const struct ary_arena *arena, uint32_t handle)
{
	return arena->states[handle >> ARY_ARENA_CHUNK_SHIFT] == ARY_CHUNK_VICTIM;
}

/* Copies the block HANDLE of SIZE bytes to a new block, and frees the old one. Returns the new
 * handle. The caller must have reserved room, and must keep readers out until it has replaced every
 * use of HANDLE. */
uint32_t ary_arena_move(struct ary_arena *arena, uint32_t handle, size_t size);

/* Allocates ARY_ARENA_CHUNK_BYTES, not zeroed, for the NUMBER-th chunk of an arena or an expiry
 * queue. Returns NULL if out of memory. The caller owns the chunk, and must free it with
 * ary_arena_free_chunk and the same NUMBER. */
ARY_MUST_CHECK void *ary_arena_try_alloc_chunk(uint32_t number);
void ary_arena_free_chunk(uint32_t number, void *chunk);

/* Returns the address of the allocated block HANDLE. It is valid until the block is freed. */
static inline void *ary_arena_at(const struct ary_arena *arena, uint32_t handle)
{
	return arena->chunks[handle >> ARY_ARENA_CHUNK_SHIFT] +
	       (handle & (ARY_ARENA_CHUNK_UNITS - 1));
}

enum { ARY_BLOB_HAS_TTL = 1, ARY_BLOB_REFERENCED = 2 };

/* An index entry with its key, packed as it is stored in the arena.
 * Threads: `key` and `key_size` never change while the block lives. A thread may read them under
 * the lock of either the tree or the hash table stripe; both keep the block alive. The other fields
 * need the stripe's lock. So `key_size` must not share a bit field with them. */
struct ary_blob {
	/* The seq, shifted left by two, and the ARY_BLOB_ flags. Atomic, because threads change
	 * ARY_BLOB_REFERENCED under the stripe's read lock. */
	_Atomic uint64_t seq_and_flags;
	uint32_t offset_low;
	/* Without a TTL: the size of the record. With a TTL: the number of the entry's timer in the
	 * expiry queue, and the timer holds the size. So an entry can gain or lose a TTL in place,
	 * and entries without a TTL need no extra memory. */
	uint32_t size;
	uint32_t slot;
	uint16_t offset_high;
	uint16_t key_size;
	uint8_t key[];
};

static inline size_t ary_blob_bytes(size_t key_size)
{
	return sizeof(struct ary_blob) + key_size;
}

static inline struct ary_blob *ary_blob_at(const struct ary_arena *arena, uint32_t handle)
{
	return ary_arena_at(arena, handle);
}

static inline uint64_t ary_blob_seq(const struct ary_blob *blob)
{
	return atomic_load_explicit(&blob->seq_and_flags, memory_order_relaxed) >> 2;
}

static inline bool ary_blob_has_flag(const struct ary_blob *blob, uint64_t flag)
{
	return (atomic_load_explicit(&blob->seq_and_flags, memory_order_relaxed) & flag) != 0;
}

static inline bool ary_blob_has_timer(const struct ary_blob *blob)
{
	return ary_blob_has_flag(blob, ARY_BLOB_HAS_TTL);
}

/* Returns the key of the index entry (blob) HANDLE, borrowed until that entry is freed. */
static inline struct ary_bytes ary_blob_key(const struct ary_arena *arena, uint32_t handle)
{
	const struct ary_blob *blob = ary_blob_at(arena, handle);

	return (struct ary_bytes){blob->key, blob->key_size};
}

/* Allocates a blob, the block of an index entry, and fills it with ENTRY and a copy of KEY. Returns
 * its handle. The caller must have reserved room with ary_arena_ensure. */
uint32_t ary_blob_create(struct ary_arena *arena, struct ary_bytes key,
			 const struct ary_entry *entry);

void ary_blob_destroy(struct ary_arena *arena, uint32_t handle);

/* ary_blob_read unpacks BLOB into OUT, and ary_blob_write packs ENTRY into BLOB. Both copy `size`
 * unchanged. With a TTL, a blob's `size` is the number of its expiry timer, not the size of the
 * record; the caller must convert it. ary_blob_write clears the reference bit. */
void ary_blob_read(const struct ary_blob *blob, struct ary_entry *out);
void ary_blob_write(struct ary_blob *blob, const struct ary_entry *entry);

#endif
