/* SPDX-License-Identifier: MIT */
/* Promise: the buffers of each socket count, at any limit and also after it is closed. While memory
 * is short, stalled clients are reset, the youngest first. Waiters yield only to the keys. */
/* Tier: tsan */
#include "net/meter.h"

#include <netinet/tcp.h>
#include <sys/socket.h>

#include "base/memory/clients.h"
#include "base/memory/memory.h"
#include "base/memory/shortage.h"
#include "env/thread.h"
#include "lib/http/wire.h"
#include "lib/test.h"
#include "net/buffers.h"
#include "net/socket.h"

enum { KIB = 1024, MIB = 1024 * KIB, LINKS = 12, TRIES = 4000 };

struct link {
	int client;
	int fd; /* -1: closed */
	struct ary_meter meter;
};

static struct link links[LINKS];
static uint32_t charge;
static int listen_fd;
static uint16_t port;

static void open_link(struct link *link)
{
	const int bytes = 16 * KIB;

	*link = (struct link){.client = wire_open(port)};
	assert_int_equal(setsockopt(link->client, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof(bytes)), 0);
	while (ary_net_accept(listen_fd, &link->fd) != ARY_OK)
		continue;
	ary_meter_open(&link->meter, link->fd, true);
}

static void close_server_side(struct link *link)
{
	ary_meter_close(&link->meter);
	ary_net_close(link->fd);
	link->fd = -1;
}

static int setup(void **state)
{
	const struct ary_address address = {.host = "127.0.0.1"};
	struct ary_address bound;

	(void)state;
	ary_memory_set_limit(1024 * MIB, 0);
	ary_meter_allow_lingering(LINKS);
	assert_int_equal(ary_net_listen(&address, &listen_fd, &bound, NULL), ARY_OK);
	port = bound.port;
	for (int i = 0; i < LINKS; i++)
		open_link(&links[i]);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	for (int i = 0; i < LINKS; i++) {
		close_server_side(&links[i]);
		wire_close(links[i].client);
	}
	ary_meter_allow_lingering(0);
	ary_clients_charge(&charge, 0);
	ary_net_close(listen_fd);
	return ary_clients_bytes() != 0 || ary_clients_queued_bytes() != 0;
}

EACH(setup, teardown);

/* Sends until the socket is full, but about BYTES_MAX at most. Returns how many bytes it took. */
static size_t fill(struct link *link, size_t bytes_max)
{
	static const char bytes[16 * KIB];
	size_t total = 0, sent;

	while (total < bytes_max && ary_net_send_some(link->fd, bytes, sizeof(bytes), &sent) &&
	       sent > 0) {
		ary_meter_note_sent(&link->meter, sent);
		total += sent;
	}
	return total;
}

/* Returns once a whole check has begun and ended. */
static void check(void)
{
	ary_thread_sleep(30);
	ary_meter_check_soon();
}

static void leave_room(uint64_t bytes)
{
	ary_clients_charge(&charge, charge + ary_clients_room() - bytes);
}

static void await_stall(const struct link *link)
{
	while (ary_net_tcp_info(link->fd).tcpi_last_data_sent < ARY_METER_STALLED_MS ||
	       ary_net_tcp_info(link->fd).tcpi_last_data_recv < ARY_METER_STALLED_MS)
		ary_thread_sleep(10);
}

/* Returns the bytes that the client of LINK gets before EOF, or -1 after a reset. */
static ssize_t read_all(const struct link *link)
{
	static char bytes[64 * KIB];
	ssize_t total = 0, got;

	while ((got = recv(link->client, bytes, sizeof(bytes), 0)) > 0)
		total += got;
	return got == 0 ? total : -1;
}

TEST(unread_bytes_count_in_ample_memory_without_a_check)
{
	size_t sent = fill(&links[0], MIB);

	assert_true(sent > 256 * KIB);
	assert_in_range(ary_clients_queued_bytes(), sent - 64 * KIB, 2 * sent);
}

TEST(response_is_charged_in_advance_until_the_next_check)
{
	ary_meter_expect(&links[0].meter, UINT64_MAX);
	assert_int_equal(ary_clients_queued_bytes(), 4 * MIB);
	check();
	assert_int_equal(ary_clients_queued_bytes(), 0);
}

TEST(socket_is_bounded_only_once_half_of_the_room_is_used)
{
	ary_meter_expect(&links[0].meter, MIB);
	assert_true(fill(&links[0], MIB) > 4 * ARY_BUFFERS_RESTRAINED_BYTES);
	leave_room(100 * MIB);
	ary_meter_expect(&links[1].meter, MIB);
	assert_in_range(fill(&links[1], MIB), 1, 2 * ARY_BUFFERS_RESTRAINED_BYTES);
}

TEST(closed_socket_counts_until_its_client_has_all_bytes_and_eof)
{
	size_t sent = fill(&links[0], 256 * KIB);

	close_server_side(&links[0]);
	check();
	assert_true(ary_clients_queued_bytes() > sent / 2);
	assert_int_equal(read_all(&links[0]), sent);
	for (int i = 0; i < TRIES && ary_clients_queued_bytes() > 0; i++)
		check();
	assert_int_equal(ary_clients_queued_bytes(), 0);
}

TEST(socket_does_not_linger_if_it_is_reset_or_descriptors_are_short)
{
	size_t sent = fill(&links[0], 256 * KIB);

	(void)fill(&links[1], 256 * KIB);
	ary_net_reset_on_close(links[1].fd);
	close_server_side(&links[1]);
	ary_meter_allow_lingering(0);
	close_server_side(&links[0]);
	assert_int_equal(ary_clients_queued_bytes(), 0);
	assert_int_equal(read_all(&links[0]), sent);
	assert_int_equal(read_all(&links[1]), -1);
}

TEST(client_that_sends_to_a_closed_socket_is_reset)
{
	for (int i = 0; i < 2; i++)
		(void)fill(&links[i], 256 * KIB);
	assert_true(wire_send_on(links[0].client, "before", 6));
	while (!ary_net_is_readable(links[0].fd))
		continue;
	for (int i = 0; i < 2; i++)
		close_server_side(&links[i]);
	assert_true(wire_send_on(links[1].client, "after", 5));
	for (int i = 0; i < 2; i++) {
		for (int n = 0; n < TRIES && !ary_net_has_peer_closed(links[i].client); n++)
			check();
		assert_int_equal(read_all(&links[i]), -1);
	}
}

TEST(stalled_clients_are_reset_youngest_first_only_while_memory_is_short)
{
	uint64_t before = ary_shortage_count(ARY_SHORTAGE_EVICTION);

	for (int i = 1; i < LINKS; i++)
		(void)fill(&links[i], 256 * KIB);
	for (int i = 0; i < LINKS; i++)
		await_stall(&links[i]);
	close_server_side(&links[2]);
	check();
	leave_room(3 * MIB);
	check();
	ary_memory_set_limit(1024 * MIB, ARY_MEMORY_OPTION_CONNECTIONS);
	leave_room(MIB);
	check();
	assert_int_equal(ary_shortage_count(ARY_SHORTAGE_EVICTION), before);
	ary_memory_set_limit(1024 * MIB, 0);
	check();
	assert_in_range(ary_clients_queued_bytes(), MIB / 2, MIB);
	assert_false(ary_net_has_peer_closed(links[0].fd) || ary_net_has_peer_closed(links[1].fd));
	assert_int_equal(read_all(&links[2]), -1);
	assert_int_equal(read_all(&links[LINKS - 1]), -1);
}

TEST(large_buffers_are_reset_at_once_when_the_keys_take_their_memory)
{
	for (int i = 0; i < LINKS; i++)
		(void)fill(&links[i], 2 * MIB);
	assert_true(ary_clients_queued_bytes() > 9 * MIB);
	ary_memory_set_limit(64 * MIB, 0);
	(void)ary_memory_set_index_bytes(33 * MIB);
	check();
	assert_int_equal(ary_clients_excess(), 0);
}

TEST(youngest_waiters_yield_to_the_keys_but_not_to_other_clients)
{
	for (int i = 1; i < LINKS; i++)
		ary_meter_set_waiting(&links[i].meter, MIB);
	ary_clients_charge(&charge, 1000 * MIB);
	check();
	assert_false(ary_meter_admits_waiter(1) || ary_net_has_peer_closed(links[LINKS - 1].fd));
	ary_memory_set_limit(64 * MIB, 0);
	(void)ary_memory_set_index_bytes(33 * MIB);
	check();
	check();
	for (int i = 0; i < LINKS; i++)
		assert_int_equal(ary_net_has_peer_closed(links[i].fd), i > 5);
}

static void churn(void *context)
{
	struct link *link = context;
	uint32_t own = 0;

	for (int i = 0; i < 300; i++) {
		ary_clients_charge(&own, (uint64_t)(i % 2) * 300 * MIB);
		ary_meter_expect(&link->meter, MIB);
		(void)fill(link, 16 * KIB);
		ary_meter_set_waiting(&link->meter, (uint64_t)i % 2);
		ary_meter_check_soon();
		ary_meter_close(&link->meter);
		ary_meter_open(&link->meter, link->fd, false);
	}
	ary_clients_charge(&own, 0);
}

TEST(counts_and_caps_are_exact_after_threads_have_changed_them_at_once)
{
	struct ary_thread threads[3];

	for (int i = 0; i < 3; i++)
		assert_int_equal(ary_thread_start(&threads[i], "churn", churn, &links[i], NULL),
				 ARY_OK);
	for (int i = 0; i < 300; i++) {
		(void)ary_memory_set_index_bytes((uint64_t)(i % 2) * 400 * MIB);
		ary_memory_change_limit((uint64_t)(2048 - i % 2 * 1024) * MIB);
		ary_meter_read(&links[3].meter);
	}
	for (int i = 0; i < 3; i++)
		ary_thread_join(&threads[i]);
	assert_int_equal(ary_clients_bytes(), ary_clients_queued_bytes());
	assert_int_equal(ary_memory_cap(ARY_MEMORY_CLIENTS) / MIB, 397);
}
