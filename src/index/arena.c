/* SPDX-License-Identifier: MIT */
#include "index/arena.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "env/pages.h"

/* Up to this many units, each size has its own size class, so keys of up to 1 KiB waste only the
 * rounding to 8 bytes. Above, each class is an eighth larger than the one before. */
enum { EXACT_UNITS_MAX = 160 };

static uint32_t next_class_units(uint32_t units)
{
	if (units < EXACT_UNITS_MAX)
		return units + 1;
	units += units / 8;
	return units < ARY_ARENA_BLOCK_UNITS_MAX ? units : ARY_ARENA_BLOCK_UNITS_MAX;
}

_Static_assert((int)ARY_ARENA_CHUNK_BYTES % (int)ARY_PAGES_HUGE_BYTES == 0,
	       "chunks are made of large pages");

void ary_arena_init(struct ary_arena *arena)
{
	*arena = (struct ary_arena){0};
	arena->chunks = ary_alloc(ARY_ARENA_CHUNKS_MAX * sizeof(*arena->chunks));
	for (uint32_t units = 0; units < ARY_ARENA_BLOCK_UNITS_MAX;) {
		units = next_class_units(units);
		ARY_CHECK(arena->class_count < ARY_ARENA_CLASSES_MAX);
		arena->class_units[arena->class_count++] = units;
	}
}

/* The arena's chunks use huge pages. Look-ups read scattered addresses, so small pages would add
 * TLB misses, and a growing index would take a page fault for each page. Only chunk 0 comes from
 * malloc, because a small index touches little of it. A program that opens many stores would
 * otherwise spend most of its time mapping that chunk. */
void *ary_arena_try_alloc_chunk(uint32_t number)
{
	if (number == 0)
		return ary_try_alloc(ARY_ARENA_CHUNK_BYTES);
	void *chunk = ary_pages_try_alloc(ARY_ARENA_CHUNK_BYTES);

	if (chunk != NULL)
		ary_pages_prefer_huge(chunk, ARY_ARENA_CHUNK_BYTES);
	return chunk;
}

void ary_arena_free_chunk(uint32_t number, void *chunk)
{
	if (number == 0)
		free(chunk);
	else
		ary_pages_free(chunk, ARY_ARENA_CHUNK_BYTES);
}

void ary_arena_release(struct ary_arena *arena)
{
	for (uint32_t i = 0; i < arena->chunk_count; i++)
		ary_arena_free_chunk(i, arena->chunks[i]);
	free(arena->chunks);
	*arena = (struct ary_arena){0};
}

/* The smallest size class that holds UNITS. */
static uint32_t class_above(const struct ary_arena *arena, uint32_t units)
{
	if (units <= EXACT_UNITS_MAX)
		return units - 1;
	uint32_t class = EXACT_UNITS_MAX;

	while (arena->class_units[class] < units)
		class ++;
	return class;
}

/* The largest size class that fits into UNITS. */
static uint32_t class_below(const struct ary_arena *arena, uint32_t units)
{
	if (units >= ARY_ARENA_BLOCK_UNITS_MAX)
		return arena->class_count - 1;
	uint32_t class = class_above(arena, units);

	return arena->class_units[class] == units ? class : class - 1;
}

static uint32_t class_of_size(const struct ary_arena *arena, size_t size)
{
	ARY_CHECK(size > 0 && size <= ARY_ARENA_BLOCK_BYTES_MAX);
	return class_above(arena,
			   (uint32_t)((size + ARY_ARENA_UNIT_BYTES - 1) / ARY_ARENA_UNIT_BYTES));
}

uint32_t ary_arena_block_units(const struct ary_arena *arena, size_t size)
{
	return arena->class_units[class_of_size(arena, size)];
}

static void push(struct ary_arena *arena, uint32_t class, uint32_t handle)
{
	*(uint32_t *)ary_arena_at(arena, handle) = arena->class_head[class];
	arena->class_head[class] = handle;
	arena->class_bits[class / 64] |= UINT64_C(1) << (class % 64);
}

static uint32_t pop(struct ary_arena *arena, uint32_t class)
{
	uint32_t handle = arena->class_head[class];

	if (handle == 0)
		return 0;
	arena->class_head[class] = *(const uint32_t *)ary_arena_at(arena, handle);
	if (arena->class_head[class] == 0)
		arena->class_bits[class / 64] &= ~(UINT64_C(1) << (class % 64));
	return handle;
}

/* Adds UNITS of unused memory at HANDLE to the free lists, in blocks as large as possible. */
static void push_span(struct ary_arena *arena, uint32_t handle, uint32_t units)
{
	while (units > 0) {
		uint32_t class = class_below(arena, units);

		push(arena, class, handle);
		handle += arena->class_units[class];
		units -= arena->class_units[class];
	}
}

/* The first size class from CLASS on that has a free block; `class_count` if there is none. */
static uint32_t class_with_block(const struct ary_arena *arena, uint32_t class)
{
	while (class < arena->class_count) {
		uint64_t bits = arena->class_bits[class / 64] >> (class % 64);

		if (bits != 0)
			return class + (uint32_t)__builtin_ctzll(bits);
		class = (class / 64 + 1) * 64;
	}
	return arena->class_count;
}

static uint32_t cut_larger(struct ary_arena *arena, uint32_t units)
{
	uint32_t class = class_with_block(arena, class_above(arena, units));

	if (class == arena->class_count)
		return 0;
	uint32_t handle = pop(arena, class);

	push_span(arena, handle + units, arena->class_units[class] - units);
	return handle;
}

static bool add_chunk(struct ary_arena *arena)
{
	uint32_t count = atomic_load_explicit(&arena->chunk_count, memory_order_relaxed);

	if (count == ARY_ARENA_CHUNKS_MAX)
		return false;
	arena->chunks[count] = ary_arena_try_alloc_chunk(count);
	if (arena->chunks[count] == NULL)
		return false;
	atomic_store_explicit(&arena->chunk_count, count + 1, memory_order_relaxed);
	return true;
}

static void trim_to(struct ary_arena *arena, uint32_t keep)
{
	uint32_t count = atomic_load_explicit(&arena->chunk_count, memory_order_relaxed);

	while (count > keep) {
		count--;
		ary_arena_free_chunk(count, arena->chunks[count]);
		arena->chunks[count] = NULL;
	}
	atomic_store_explicit(&arena->chunk_count, count, memory_order_relaxed);
}

/* A lower bound for the units that can still be allocated, whatever the block sizes. The end of
 * each chunk may be wasted, by up to the size of the largest block. Free lists are not counted. */
static uint64_t units_available(const struct ary_arena *arena)
{
	uint64_t spare = arena->chunk_count - arena->chunk_used;
	uint64_t units = spare * (ARY_ARENA_CHUNK_UNITS - ARY_ARENA_BLOCK_UNITS_MAX);

	if (arena->units_left > ARY_ARENA_BLOCK_UNITS_MAX)
		units += arena->units_left - ARY_ARENA_BLOCK_UNITS_MAX;
	return units;
}

bool ary_arena_ensure(struct ary_arena *arena, uint64_t units)
{
	uint32_t before = arena->chunk_count;

	while (units_available(arena) < units) {
		if (!add_chunk(arena)) {
			trim_to(arena, before);
			return false;
		}
	}
	return true;
}

void ary_arena_trim(struct ary_arena *arena)
{
	if (arena->chunk_count > arena->chunk_used + 1)
		trim_to(arena, arena->chunk_used + 1);
}

static void begin_chunk(struct ary_arena *arena)
{
	push_span(arena, arena->next_unit, arena->units_left);
	arena->next_unit = arena->chunk_used << ARY_ARENA_CHUNK_SHIFT;
	arena->units_left = ARY_ARENA_CHUNK_UNITS;
	if (arena->chunk_used == 0) {
		/* Skip unit 0, because 0 is the null handle. */
		arena->next_unit++;
		arena->units_left--;
	}
	arena->chunk_used++;
}

uint32_t ary_arena_alloc(struct ary_arena *arena, size_t size)
{
	uint32_t class = class_of_size(arena, size);
	uint32_t units = arena->class_units[class];
	uint32_t handle = pop(arena, class);

	if (handle == 0 && arena->units_left < units)
		handle = cut_larger(arena, units);
	if (handle != 0)
		return handle;
	if (arena->units_left < units) {
		ARY_CHECK(arena->chunk_used < arena->chunk_count);
		begin_chunk(arena);
	}
	handle = arena->next_unit;
	arena->next_unit += units;
	arena->units_left -= units;
	return handle;
}

void ary_arena_free(struct ary_arena *arena, uint32_t handle, size_t size)
{
	push(arena, class_of_size(arena, size), handle);
}

uint64_t ary_arena_memory_bytes(const struct ary_arena *arena)
{
	return ARY_ARENA_CHUNKS_MAX * sizeof(*arena->chunks) +
	       atomic_load_explicit(&arena->chunk_count, memory_order_relaxed) *
		       (uint64_t)ARY_ARENA_CHUNK_BYTES;
}

_Static_assert(sizeof(struct ary_blob) == 24, "the memory target counts on 24 bytes an entry");
_Static_assert(sizeof(struct ary_blob) + ARY_INDEX_KEY_BYTES_MAX <= ARY_ARENA_BLOCK_BYTES_MAX,
	       "every key fits into a block");

uint32_t ary_blob_create(struct ary_arena *arena, struct ary_bytes key,
			 const struct ary_entry *entry)
{
	uint32_t handle = ary_arena_alloc(arena, ary_blob_bytes(key.size));
	struct ary_blob *blob = ary_blob_at(arena, handle);

	blob->key_size = (uint16_t)key.size;
	if (key.size > 0)
		memcpy(blob->key, key.data, key.size);
	ary_blob_write(blob, entry);
	return handle;
}

void ary_blob_destroy(struct ary_arena *arena, uint32_t handle)
{
	ary_arena_free(arena, handle, ary_blob_bytes(ary_blob_at(arena, handle)->key_size));
}

void ary_blob_read(const struct ary_blob *blob, struct ary_entry *out)
{
	out->seq = ary_blob_seq(blob);
	out->has_ttl = ary_blob_has_timer(blob);
	out->location.offset = (uint64_t)blob->offset_high << 32 | blob->offset_low;
	out->location.size = blob->size;
	out->location.slot = blob->slot;
	out->expiry = (struct ary_instant){{0, 0}};
}

void ary_blob_write(struct ary_blob *blob, const struct ary_entry *entry)
{
	ARY_CHECK(entry->location.offset >> 48 == 0 && entry->seq >> 62 == 0);
	atomic_store_explicit(&blob->seq_and_flags,
			      entry->seq << 2 | (entry->has_ttl ? ARY_BLOB_HAS_TTL : 0),
			      memory_order_relaxed);
	blob->offset_low = (uint32_t)entry->location.offset;
	blob->offset_high = (uint16_t)(entry->location.offset >> 32);
	blob->size = entry->location.size;
	blob->slot = entry->location.slot;
}
