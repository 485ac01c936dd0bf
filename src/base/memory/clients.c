/* SPDX-License-Identifier: MIT */
#include "base/memory/clients.h"

#include <stdatomic.h>

#include "base/memory/memory.h"
#include "base/number.h"

static _Atomic uint64_t client_bytes;
static _Atomic uint64_t queued_bytes;
static _Atomic uint64_t pooled_body_bytes; /* beyond the floor of the bodies */
static _Atomic uint64_t socket_bytes, socket_count;

/* If BYTES is less than BEFORE, the unsigned sums wrap around to the right values. */
static void change(uint64_t before, uint64_t bytes)
{
	ary_memory_note_client_bytes(atomic_fetch_add(&client_bytes, bytes - before) + bytes -
				     before);
}

void ary_clients_charge(uint32_t *charge, uint64_t bytes)
{
	uint32_t before = *charge;

	*charge = (uint32_t)ary_min_u64(bytes, UINT32_MAX);
	if (*charge != before)
		change(before, *charge);
}

void ary_clients_change_queued(uint64_t before, uint64_t bytes)
{
	if (bytes == before)
		return;
	atomic_fetch_add(&queued_bytes, bytes - before);
	change(before, bytes);
}

void ary_clients_note_bodies(uint64_t bytes)
{
	uint64_t pooled = ary_less_u64(bytes, ary_budgets_floor(ARY_MEMORY_BODIES));

	if (pooled != pooled_body_bytes)
		pooled_body_bytes = pooled;
}

void ary_clients_set_socket_bytes(uint64_t bytes)
{
	socket_bytes = bytes;
}

uint64_t ary_clients_socket_bytes(void)
{
	return socket_bytes;
}

void ary_clients_note_sockets(uint64_t count)
{
	socket_count = count;
}

uint64_t ary_clients_kernel_bytes(void)
{
	return queued_bytes + socket_count * socket_bytes;
}

uint64_t ary_clients_bytes(void)
{
	return client_bytes;
}

uint64_t ary_clients_queued_bytes(void)
{
	return queued_bytes;
}

uint64_t ary_clients_room(void)
{
	return ary_less_u64(ary_memory_cap(ARY_MEMORY_CLIENTS), client_bytes + pooled_body_bytes);
}

enum ary_clients_level ary_clients_level(void)
{
	uint64_t room = ary_clients_room();

	if (room >= ARY_BUDGETS_RESERVE_BYTES)
		return room >= client_bytes + pooled_body_bytes ? ARY_CLIENTS_ROOMY
								: ARY_CLIENTS_HALF;
	if (room >= ARY_CLIENTS_CROWDED_BYTES)
		return ARY_CLIENTS_SHORT;
	return room > 0 ? ARY_CLIENTS_CROWDED : ARY_CLIENTS_FULL;
}

uint64_t ary_clients_excess(void)
{
	return ary_less_u64(client_bytes, ary_memory_cap(ARY_MEMORY_CLIENTS));
}
