/* SPDX-License-Identifier: MIT */
#include "index/arena.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/check.h"
#include "base/number.h"
#include "env/pages.h"

/* Up to this many units, each size has its own size class, so keys of up to 1 KiB waste only the
 * rounding to 8 bytes. Above, each class is an eighth larger than the one before. */
enum { EXACT_UNITS_MAX = 160 };

/* The beginning of a chunk that is USED or a VICTIM. Each chunk has its own free lists, so that the
 * free blocks of a victim can be withdrawn without reading them. */
struct header {
	uint32_t live_units;
	uint32_t free_blocks[ARY_ARENA_CLASSES_MAX]; /* the first handle of each list; 0: empty */
	uint16_t next_chunks[ARY_ARENA_CLASSES_MAX]; /* the links of the lists `class_chunks` */
};

enum {
	/* No block begins at unit 0, so 0 is free to be the null handle. */
	HEADER_UNITS = (sizeof(struct header) + ARY_ARENA_UNIT_BYTES - 1) / ARY_ARENA_UNIT_BYTES,
	/* Evacuation begins when the free units exceed the live units divided by this. */
	WASTE_DIVISOR = 4,
	/* One evacuation moves at most the live units divided by this, or one chunk. The victims
	 * are freed only at its end, so that much memory may be needed twice. */
	MOVED_DIVISOR = 16,
};

_Static_assert(ARY_ARENA_CHUNKS_MAX <= UINT16_MAX, "a link to a chunk has 16 bits");

static struct header *header_of(const struct ary_arena *arena, uint32_t number)
{
	return (struct header *)arena->chunks[number];
}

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
	*arena = (struct ary_arena){.gap_units_max = UINT64_MAX};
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
	for (uint32_t i = 0; i < arena->chunk_end; i++) {
		if (arena->states[i] != ARY_CHUNK_VACANT)
			ary_arena_free_chunk(i, arena->chunks[i]);
	}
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
	uint32_t number = handle >> ARY_ARENA_CHUNK_SHIFT;
	struct header *header = header_of(arena, number);

	if (header->free_blocks[class] == 0) {
		header->next_chunks[class] = arena->class_chunks[class];
		arena->class_chunks[class] = (uint16_t)(number + 1);
		arena->class_bits[class / 64] |= UINT64_C(1) << (class % 64);
	}
	*(uint32_t *)ary_arena_at(arena, handle) = header->free_blocks[class];
	header->free_blocks[class] = handle;
}

/* Removes the chunk that LINK names from the list of the chunks with a free block of CLASS. */
static void unlink_chunk(struct ary_arena *arena, uint32_t class, uint16_t *link)
{
	*link = header_of(arena, *link - 1U)->next_chunks[class];
	if (arena->class_chunks[class] == 0)
		arena->class_bits[class / 64] &= ~(UINT64_C(1) << (class % 64));
}

static uint32_t pop(struct ary_arena *arena, uint32_t class)
{
	if (arena->class_chunks[class] == 0)
		return 0;
	struct header *header = header_of(arena, arena->class_chunks[class] - 1U);
	uint32_t handle = header->free_blocks[class];

	header->free_blocks[class] = *(const uint32_t *)ary_arena_at(arena, handle);
	if (header->free_blocks[class] == 0)
		unlink_chunk(arena, class, &arena->class_chunks[class]);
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

/* The lowest number of a chunk in STATE; ARY_ARENA_CHUNKS_MAX if there is none. */
static uint32_t find_chunk(const struct ary_arena *arena, enum ary_chunk_state state)
{
	const uint8_t *found = memchr(arena->states, (int)state, sizeof(arena->states));

	return found != NULL ? (uint32_t)(found - arena->states) : ARY_ARENA_CHUNKS_MAX;
}

static bool add_spare(struct ary_arena *arena)
{
	uint32_t number = find_chunk(arena, ARY_CHUNK_VACANT);

	if (number == ARY_ARENA_CHUNKS_MAX)
		return false;
	arena->chunks[number] = ary_arena_try_alloc_chunk(number);
	if (arena->chunks[number] == NULL)
		return false;
	arena->states[number] = ARY_CHUNK_SPARE;
	arena->spare_count++;
	if (arena->chunk_end <= number)
		arena->chunk_end = number + 1;
	atomic_fetch_add_explicit(&arena->chunk_count, 1, memory_order_relaxed);
	return true;
}

static void remove_chunk(struct ary_arena *arena, uint32_t number)
{
	ary_arena_free_chunk(number, arena->chunks[number]);
	arena->chunks[number] = NULL;
	arena->states[number] = ARY_CHUNK_VACANT;
	atomic_fetch_sub_explicit(&arena->chunk_count, 1, memory_order_relaxed);
}

/* Frees all spare chunks but KEEP. */
static void trim_to(struct ary_arena *arena, uint32_t keep)
{
	for (uint32_t end = arena->chunk_end; arena->spare_count > keep; end--) {
		if (arena->states[end - 1] != ARY_CHUNK_SPARE)
			continue;
		remove_chunk(arena, end - 1);
		arena->spare_count--;
	}
}

/* A lower bound for the units that can still be allocated, whatever the block sizes. The end of
 * each chunk may be wasted, by up to the size of the largest block. Free lists are not counted. */
static uint64_t units_available(const struct ary_arena *arena)
{
	uint64_t spare = arena->spare_count;
	uint64_t units = spare * (ARY_ARENA_CHUNK_UNITS - HEADER_UNITS - ARY_ARENA_BLOCK_UNITS_MAX);

	if (arena->units_left > ARY_ARENA_BLOCK_UNITS_MAX)
		units += arena->units_left - ARY_ARENA_BLOCK_UNITS_MAX;
	return units;
}

bool ary_arena_ensure(struct ary_arena *arena, uint64_t units)
{
	uint32_t before = arena->spare_count;

	while (units_available(arena) < units) {
		if (!add_spare(arena)) {
			trim_to(arena, before);
			return false;
		}
	}
	return true;
}

void ary_arena_trim(struct ary_arena *arena)
{
	trim_to(arena, 1);
}

static void begin_chunk(struct ary_arena *arena)
{
	uint32_t number = find_chunk(arena, ARY_CHUNK_SPARE);

	ARY_CHECK(number < ARY_ARENA_CHUNKS_MAX);
	push_span(arena, arena->next_unit, arena->units_left);
	memset(header_of(arena, number), 0, sizeof(struct header));
	arena->states[number] = ARY_CHUNK_USED;
	arena->spare_count--;
	arena->next_unit = (number << ARY_ARENA_CHUNK_SHIFT) + HEADER_UNITS;
	arena->units_left = ARY_ARENA_CHUNK_UNITS - HEADER_UNITS;
}

/* Takes UNITS at the bump pointer. */
static uint32_t bump(struct ary_arena *arena, uint32_t units)
{
	if (arena->units_left < units)
		begin_chunk(arena);
	uint32_t handle = arena->next_unit;

	arena->next_unit += units;
	arena->units_left -= units;
	return handle;
}

uint32_t ary_arena_alloc(struct ary_arena *arena, size_t size)
{
	uint32_t class = class_of_size(arena, size);
	uint32_t units = arena->class_units[class];
	uint32_t handle = pop(arena, class);

	if (handle == 0 && arena->units_left < units)
		handle = cut_larger(arena, units);
	if (handle == 0)
		handle = bump(arena, units);
	header_of(arena, handle >> ARY_ARENA_CHUNK_SHIFT)->live_units += units;
	arena->live_units += units;
	return handle;
}

void ary_arena_free(struct ary_arena *arena, uint32_t handle, size_t size)
{
	uint32_t class = class_of_size(arena, size);
	uint32_t units = arena->class_units[class];

	header_of(arena, handle >> ARY_ARENA_CHUNK_SHIFT)->live_units -= units;
	arena->live_units -= units;
	if (ary_arena_is_in_victim(arena, handle))
		arena->victim_units -= units;
	else
		push(arena, class, handle);
}

/* ---- Evacuation ---- */

static bool is_wasteful(const struct ary_arena *arena)
{
	return ary_arena_gap_units(arena) >
	       arena->live_units / WASTE_DIVISOR + ARY_ARENA_CHUNK_UNITS;
}

/* Picks chunks with at most UNITS_MAX live units as victims, as long as all victims have at most
 * MOVED_MAX. Leaves out the chunk of the bump pointer. Returns how many it has picked. */
static uint32_t pick_below(struct ary_arena *arena, uint32_t units_max, uint64_t moved_max)
{
	uint32_t current = (arena->next_unit - 1) >> ARY_ARENA_CHUNK_SHIFT;
	uint32_t count = 0;

	for (uint32_t i = 0; i < arena->chunk_end; i++) {
		if (arena->states[i] != ARY_CHUNK_USED || i == current)
			continue;
		uint32_t units = header_of(arena, i)->live_units;

		if (units > units_max || arena->victim_units + units > moved_max)
			continue;
		arena->states[i] = ARY_CHUNK_VICTIM;
		arena->victim_units += units;
		count++;
	}
	return count;
}

static void withdraw_victims(struct ary_arena *arena, uint32_t class)
{
	uint16_t *link = &arena->class_chunks[class];

	while (*link != 0) {
		if (arena->states[*link - 1] == ARY_CHUNK_VICTIM)
			unlink_chunk(arena, class, link);
		else
			link = &header_of(arena, *link - 1U)->next_chunks[class];
	}
}

/* Picks the sparsest chunks first, in steps of a hundredth of a chunk, up to PERCENT_MAX. */
static void pick_victims(struct ary_arena *arena, uint32_t percent_max)
{
	uint64_t moved_max = ary_min_u64(arena->live_units / MOVED_DIVISOR, arena->gap_units_max);

	moved_max = ary_max_u64(moved_max, ARY_ARENA_CHUNK_UNITS);
	for (uint32_t percent = 0; percent <= percent_max; percent++)
		arena->victim_count +=
			pick_below(arena, ARY_ARENA_CHUNK_UNITS * percent / 100, moved_max);
	for (uint32_t class = 0; class < arena->class_count; class ++)
		withdraw_victims(arena, class);
}

static void free_victims_if_empty(struct ary_arena *arena)
{
	for (; arena->victim_units == 0 && arena->victim_count > 0; arena->victim_count--)
		remove_chunk(arena, find_chunk(arena, ARY_CHUNK_VICTIM));
}

bool ary_arena_evacuate(struct ary_arena *arena, bool is_cramped)
{
	/* Freeing these victims may end the shortage. */
	is_cramped = is_cramped && arena->victim_count == 0;
	free_victims_if_empty(arena);
	if (arena->victim_count == 0 && (is_cramped || is_wasteful(arena))) {
		/* A wasteful arena has a chunk that is at most 80 % full. */
		pick_victims(arena, is_cramped ? 99 : 100 * WASTE_DIVISOR / (WASTE_DIVISOR + 1));
		free_victims_if_empty(arena);
	}
	return arena->victim_count > 0;
}

uint32_t ary_arena_move(struct ary_arena *arena, uint32_t handle, size_t size)
{
	uint32_t moved = ary_arena_alloc(arena, size);

	memcpy(ary_arena_at(arena, moved), ary_arena_at(arena, handle), size);
	ary_arena_free(arena, handle, size);
	return moved;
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
